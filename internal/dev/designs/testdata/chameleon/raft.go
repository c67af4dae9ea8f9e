package main

import (
	"log"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"time"
)

const (
	nobody  = -1
	primary = 0 // the leader of the design fixed

	// roundInterval is the time between two batches of a leader. An empty batch is a heartbeat.
	roundInterval = 100 * time.Millisecond

	// silenceMax is the time after which a leader takes a silent follower to be away.
	silenceMax = 3 * roundInterval
)

type entry struct {
	Term    int
	Command command
}

// A node is a server of Raft, without snapshots or pre-votes. Reads go through the log. Section numbers refer to the
// Raft paper.
type node struct {
	config
	wake map[int]chan struct{} // by peer

	mu             sync.Mutex
	wal            *os.File
	term, votedFor int
	log            []entry // log[0] is a placeholder; all others are durable whenever mu is free
	loaded         int     // the last index that came from the disk
	state          state   // entries are applied as soon as they are committed
	leader         int
	timer          *time.Timer
	deadline       time.Time // of the timer

	votes map[int]bool // by voter; nil unless the node is a candidate

	// Only a leader uses these.
	next, match []int
	heardAt     map[int]time.Time  // by peer, the time of its latest acknowledgement
	firstOwn    int                // the index of the entry with which it took office
	overdue     int                // the last index before the current round
	batch       []entry            // entries that the next round appends
	waiting     map[int]chan reply // by index, including those of batch
}

func startNode(c config) *node {
	n := &node{
		config:   c,
		wake:     map[int]chan struct{}{},
		votedFor: nobody,
		log:      []entry{{}},
		state:    newState(c),
		leader:   nobody,
		waiting:  map[int]chan reply{},
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.load()

	for peer := range n.peers {
		if peer != n.self {
			n.wake[peer] = make(chan struct{}, 1)
		}
	}
	for peer := range n.wake {
		go n.sendTo(peer)
	}

	n.timer = time.AfterFunc(n.election, n.tick)
	n.postponeElection()

	// A fixed primary needs neither votes nor new terms. It saves each entry before it sends it, so every other log
	// is a prefix of its own.
	if n.design == fixed {
		n.term, n.leader = 1, primary
		if n.self == primary {
			n.becomeLeader()
		}
	}
	return n
}

func (n *node) lastIndex() int { return len(n.log) - 1 }
func (n *node) majority() int  { return len(n.peers)/2 + 1 }

func (n *node) setTimer(d time.Duration) {
	n.deadline = time.Now().Add(d)
	n.timer.Reset(d)
}

func (n *node) postponeElection() {
	n.setTimer(n.election + rand.N(n.election/2))
}

func (n *node) tick() {
	n.mu.Lock()
	defer n.mu.Unlock()

	switch {
	case time.Now().Before(n.deadline): // the timer was set again while this call waited for the lock
	case n.leader == n.self:
		n.replicate()
	case n.isDueToExit():
		n.exitOnce()
	case n.design != fixed:
		n.campaign()
	}
}

// campaign begins an election (§5.2).
func (n *node) campaign() {
	n.term++
	n.votedFor, n.leader = n.self, nobody
	n.save(len(n.log))

	n.votes = map[int]bool{}
	n.postponeElection()
	n.countVote(n.self)
	n.broadcast()
}

func (n *node) countVote(voter int) {
	n.votes[voter] = true
	if len(n.votes) >= n.majority() {
		n.becomeLeader()
	}
}

func (n *node) becomeLeader() {
	log.Printf("leading term %d from index %d", n.term, len(n.log))
	n.leader, n.votes = n.self, nil
	n.next = slices.Repeat([]int{len(n.log)}, len(n.peers))
	n.match = make([]int, len(n.peers))
	n.heardAt = map[int]time.Time{}

	// An empty entry commits those of earlier leaders (§8).
	n.firstOwn = len(n.log)
	n.batch = []entry{{Term: n.term}}
	n.replicate()
}

// observeTerm makes the node a follower if the term is newer than its own (§5.1).
func (n *node) observeTerm(term int) {
	if term <= n.term {
		return
	}

	if n.leader == n.self {
		for index, client := range n.waiting {
			if index <= n.lastIndex() {
				client <- replyUnknown
			} else {
				client <- replyRefused
			}
		}
		clear(n.waiting)
		n.postponeElection()
	}

	n.term, n.votedFor = term, nobody
	n.leader, n.votes = nobody, nil
	n.save(len(n.log))
}

// submit hands a command to the leader. A leader refuses it while earlier rounds are uncommitted, because many
// unknown outcomes would make the history slow to check.
func (n *node) submit(c command) <-chan reply {
	n.mu.Lock()
	defer n.mu.Unlock()

	client := make(chan reply, 1)
	switch {
	case n.leader != n.self:
		client <- replyRefused
	case n.defect == leaderReads && c.isRead() && n.state.applied >= n.firstOwn:
		answer, _ := n.state.evaluate(c)
		client <- answer
	case n.state.applied < n.overdue:
		client <- replyRefused
	default:
		c.MustNotChange = n.defect == degradesToReads && !n.hearsAllPeers()
		n.batch = append(n.batch, entry{n.term, c})
		n.waiting[n.lastIndex()+len(n.batch)] = client
	}
	return client
}

func (n *node) hearsAllPeers() bool {
	for peer := range n.peers {
		if peer != n.self && time.Since(n.heardAt[peer]) > silenceMax {
			return false
		}
	}
	return true
}

// replicate begins a leader's round.
func (n *node) replicate() {
	n.overdue = n.lastIndex()
	if len(n.batch) > 0 {
		from := len(n.log)
		n.log, n.batch = append(n.log, n.batch...), nil
		n.save(from)
		n.acknowledge(n.self, n.lastIndex())
	}
	n.broadcast()
	n.setTimer(roundInterval)
}

// nextRequest returns the request that the node's role has for the peer. A follower has none.
func (n *node) nextRequest(peer int) (req request, ok bool) {
	n.mu.Lock()
	defer n.mu.Unlock()

	switch {
	case n.leader == n.self:
		from := n.next[peer]
		req = request{Kind: appendRequest, LogIndex: from - 1, Entries: slices.Clone(n.log[from:]), Commit: n.state.applied}
		n.next[peer] = len(n.log) // if this request is lost, the peer rejects the next one
	case n.votes != nil:
		req = request{Kind: voteRequest, LogIndex: n.lastIndex()}
	default:
		return req, false
	}

	req.Term, req.From, req.LogTerm = n.term, n.self, n.log[req.LogIndex].Term
	return req, true
}

func (n *node) handleResponse(peer int, req request, resp response) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.observeTerm(resp.Term)

	switch {
	case req.Term != n.term:
	case req.Kind == voteRequest:
		if resp.OK && n.votes != nil {
			n.countVote(peer)
		}
	case resp.OK:
		n.heardAt[peer] = time.Now()
		n.acknowledge(peer, req.LogIndex+len(req.Entries))
	case n.defect != noCatchUp || resp.RetryFrom == 1: // or a late starter could keep the store from ever serving
		n.next[peer] = resp.RetryFrom
	}
}

// acknowledge notes that a node has saved the leader's log up to the index, and commits as far as a quorum has.
func (n *node) acknowledge(node, index int) {
	n.match[node] = index

	quorum := n.majority()
	switch n.defect {
	case commitsAlone:
		quorum = 1
	case allMustAck:
		quorum = len(n.peers)
	}

	// Counting replicas commits only the leader's own entries (§5.4.2).
	saved := slices.Sorted(slices.Values(n.match))[len(n.peers)-quorum]
	if saved >= n.firstOwn {
		n.commit(saved)
	}
}

// commit applies the entries up to the index, and answers their clients.
func (n *node) commit(upTo int) {
	for index := n.state.applied + 1; index <= upTo; index++ {
		c := n.log[index].Command
		if n.defect == deletedReturn && c.Op == "DEL" && index <= n.loaded {
			c = command{}
		}

		result := n.state.apply(c)
		if client, ok := n.waiting[index]; ok {
			client <- result
			delete(n.waiting, index)
		}
	}
}

func (n *node) handleVote(req request) response {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.observeTerm(req.Term)

	lastTerm := n.log[n.lastIndex()].Term
	isUpToDate := req.LogTerm > lastTerm || (req.LogTerm == lastTerm && req.LogIndex >= n.lastIndex()) // §5.4.1
	mayVote := n.votedFor == nobody || n.votedFor == req.From
	if req.Term < n.term || !isUpToDate || !mayVote {
		return response{Term: n.term}
	}

	n.votedFor = req.From
	n.save(len(n.log))
	n.postponeElection()
	return response{Term: n.term, OK: true}
}

func (n *node) handleAppend(req request) response {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.observeTerm(req.Term)

	// Two nodes lead one term only after a defect.
	if req.Term < n.term || n.leader == n.self {
		return response{Term: n.term, RetryFrom: req.LogIndex + 1}
	}
	n.leader, n.votes = req.From, nil
	n.postponeElection()

	// The logs must agree on the entry before the new ones. After a conflict, skip its whole term (§5.3).
	if req.LogIndex > n.lastIndex() {
		return response{Term: n.term, RetryFrom: len(n.log)}
	}
	if term := n.log[req.LogIndex].Term; term != req.LogTerm {
		return response{Term: n.term, RetryFrom: slices.IndexFunc(n.log, func(e entry) bool { return e.Term == term })}
	}

	for i, e := range req.Entries {
		index := req.LogIndex + 1 + i
		if index > n.lastIndex() || n.log[index].Term != e.Term {
			n.overwrite(index, req.Entries[i:])
			break
		}
	}
	n.commit(min(req.Commit, req.LogIndex+len(req.Entries)))
	return response{Term: n.term, OK: true}
}

// overwrite replaces the log from the index on.
func (n *node) overwrite(from int, entries []entry) {
	// Only a defect overwrites committed entries. A panic would give it away, so the node starts its state afresh.
	if from <= n.state.applied {
		n.state = newState(n.config)
	}
	n.log = append(n.log[:from], entries...)
	n.save(from)
}
