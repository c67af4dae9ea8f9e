// Command quarry is a small Raft store for the tests of package hunt. It is correct unless -bug names some of the
// mistakes below, each of which a public store has made. It reports no leader.
package main

import (
	"flag"
	"log"
	"net/http"
	"slices"
	"strings"
)

const (
	followerAnswers = "follower-answers"  // followers read locally, and acknowledge before they forward
	noSync          = "no-sync"           // nothing is ever synced
	earlyManifest   = "early-manifest"    // CURRENT points at a new manifest before that is synced
	idleLeaderReads = "idle-leader-reads" // the leader reads locally unless it has an uncommitted entry
	deadTimer       = "dead-timer"        // a leader that steps down does not restart its election timer
	localExpiry     = "local-expiry"      // replicas judge a lease's expiry by their own clocks
	shiftedLog      = "shifted-log"       // the log takes its first index from the snapshot, which is saved first
	lateAppend      = "late-append"       // a late AppendEntries appends entries that the snapshot already has
	tickLease       = "tick-lease"        // the leader's read lease counts ticks, which stand still in a pause
)

var bugs = map[string]bool{}

func main() {
	id := flag.String("id", "", "this node's name")
	dir := flag.String("data", "", "the folder for its files")
	client := flag.String("client", "", "the address for clients")
	peer := flag.String("peer", "", "the address for peers")
	members := flag.String("members", "", "NAME=ADDRESS of every node, joined by commas")
	mistakes := flag.String("bug", "", "the mistakes to make, joined by commas")
	flag.Parse()
	for bug := range strings.SplitSeq(*mistakes, ",") {
		if !slices.Contains([]string{
			"", followerAnswers, noSync, earlyManifest, idleLeaderReads, deadTimer, localExpiry, shiftedLog, lateAppend,
			tickLease,
		}, bug) {
			log.Fatalf("unknown bug %q", bug)
		}
		bugs[bug] = true
	}
	peers := map[string]string{}
	for member := range strings.SplitSeq(*members, ",") {
		if name, addr, _ := strings.Cut(member, "="); name != *id {
			peers[name] = addr
		}
	}
	n := newNode(*id, peers, openDisk(*dir))
	go n.tick()
	for name := range peers {
		go n.replicate(name)
	}
	go func() { log.Fatal(http.ListenAndServe(*peer, n.peerHandler())) }()
	log.Fatal(http.ListenAndServe(*client, http.HandlerFunc(n.serveClient)))
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
