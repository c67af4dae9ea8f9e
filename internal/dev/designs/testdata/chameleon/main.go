// Chameleon is a small replicated store whose flags choose a design and a defect. Without a defect, every design is
// linearizable.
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
)

var (
	designs = []string{forward, redirect, refuse, fixed}
	defects = []string{none, noDisk, leaderReads, followerReads, commitsAlone, allMustAck, noCatchUp, deletedReturn, waitsForPeer}
)

type config struct {
	self           int      // an index into peers
	peers          []string // the addresses of all nodes
	design, defect string
	election       time.Duration
}

func main() {
	var c config
	flag.IntVar(&c.self, "self", 0, "this node's position in -peers, from 0")
	flag.StringVar(&c.design, "design", forward, strings.Join(designs, ", "))
	flag.StringVar(&c.defect, "defect", none, strings.Join(defects, ", "))
	flag.DurationVar(&c.election, "election", time.Second, "the shortest election timeout")
	clientAddr := flag.String("client", "", "the address at which to listen for clients")
	peerAddr := flag.String("peer", "", "the address at which to listen for peers")
	peers := flag.String("peers", "", "the peer addresses of all nodes, separated by commas")
	flag.Parse()

	c.peers = strings.Split(*peers, ",")
	if !slices.Contains(designs, c.design) || !slices.Contains(defects, c.defect) {
		log.Fatalf("unknown design %q or defect %q", c.design, c.defect)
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
