// Chameleon is a small replicated store whose flags choose a design, a defect and some harmless habits. It has
// registers, transactions, queues and locks. Without a defect, every design is linearizable.
//
// It is built to be cheap to simulate: it speaks the Redis protocol, replicates in batches, and answers no operation
// at once, so that clients cannot spin.
package main

import (
	"flag"
	"log"
	"net"
	"slices"
	"strings"
	"time"
)

// The designs. The first three elect a leader, and differ in how a follower treats a client.
const (
	forward  = "forward"  // it passes the command to the leader
	redirect = "redirect" // it names the leader
	refuse   = "refuse"   // it answers with an error
	fixed    = "fixed"    // the first node always leads, and the others forward
)

// The defects.
const (
	none          = "none"
	noDisk        = "no-disk"        // a node saves nothing
	leaderReads   = "leader-reads"   // a leader reads without checking that it still leads
	followerReads = "follower-reads" // a follower reads its own copy
	commitsAlone  = "commits-alone"  // a leader waits for no follower
	allMustAck    = "all-must-ack"   // a leader waits for every follower
	noCatchUp     = "no-catch-up"    // a leader never resends entries that a follower has missed
	deletedReturn = "deleted-return" // a restarted node skips the deletes in the log on its disk
	waitsForPeer  = "waits-for-peer" // a node calls one peer at a time, and waits for ever if that peer is silent

	degradesToReads = "degrades-to-reads" // while any node is away, a leader refuses the commands that would change something
	casFindsZero    = "cas-finds-zero"    // some refused compare-and-sets report a placeholder, although the key has a value
	deletesIgnored  = "deletes-ignored"   // a delete is acknowledged, and does nothing
)

// The ways to treat a delete.
const (
	deletesWork      = "work"
	deletesDenied    = "denied"    // with an error
	deletesTombstone = "tombstone" // a read of a deleted key gets an answer of its own, like HTTP's 410
	deletesGone      = "gone"      // that answer is an error
)

var (
	designs = []string{forward, redirect, refuse, fixed}
	defects = []string{
		none, noDisk, leaderReads, followerReads, commitsAlone, allMustAck, noCatchUp, deletedReturn, waitsForPeer,
		degradesToReads, casFindsZero, deletesIgnored,
	}
	deleteHabits = []string{deletesWork, deletesDenied, deletesTombstone, deletesGone}
)

type config struct {
	self           int      // an index into peers
	peers          []string // the addresses of all nodes
	design, defect string
	election       time.Duration

	emptyValue  string
	deletes     string
	dropsWrites bool
	exit        string
}

func main() {
	var c config
	flag.IntVar(&c.self, "self", 0, "this node's position in -peers, from 0")
	flag.StringVar(&c.design, "design", forward, strings.Join(designs, ", "))
	flag.StringVar(&c.defect, "defect", none, strings.Join(defects, ", "))
	flag.DurationVar(&c.election, "election", time.Second, "the shortest election timeout")
	flag.StringVar(&c.emptyValue, "empty-value", "", "the value that a refused CAS reports for an empty key, in place of ABSENT")
	flag.StringVar(&c.deletes, "deletes", deletesWork, strings.Join(deleteHabits, ", "))
	flag.BoolVar(&c.dropsWrites, "drops-writes", false, "never answer a write that cannot be forwarded to a leader")
	flag.StringVar(&c.exit, "exit", "", "how the last node ends, once, as its leader disappears: "+exitByStatus+" or "+exitBySignal)
	clientAddr := flag.String("client", "", "the address at which to listen for clients")
	peerAddr := flag.String("peer", "", "the address at which to listen for peers")
	peers := flag.String("peers", "", "the peer addresses of all nodes, separated by commas")
	flag.Parse()

	c.peers = strings.Split(*peers, ",")
	if !slices.Contains(designs, c.design) || !slices.Contains(defects, c.defect) || !slices.Contains(deleteHabits, c.deletes) {
		log.Fatalf("unknown design %q, defect %q or treatment of deletes %q", c.design, c.defect, c.deletes)
	}

	n := startNode(c)
	go listen(*peerAddr, n.servePeer)
	listen(*clientAddr, n.serveClient)
}

func listen(addr string, serve func(net.Conn)) {
	listener, err := net.Listen("tcp", addr)
	exitOn(err)

	for {
		conn, err := listener.Accept()
		exitOn(err)
		go func() {
			defer conn.Close()
			serve(conn)
		}()
	}
}

func exitOn(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
