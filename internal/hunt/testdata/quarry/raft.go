package main

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"sync"
	"time"
)

const (
	tickTime      = 50 * time.Millisecond
	electionTicks = 12 // the shortest election timeout
	snapshotEvery = 150
)

// node is a Raft server. mu guards everything.
type node struct {
	mu    sync.Mutex
	id    string
	peers map[string]string
	disk  *disk

	vote     vote
	snapshot json.RawMessage
	base     entry   // the index and the term of the snapshot
	log      []entry // the entries after base
	state    state

	leader    string
	ticksLeft int // until this node campaigns
	timerDead bool
	match     map[string]int // nil unless this node leads
	next      map[string]int
	silence   map[string]int // ticks since each peer answered
	wake      map[string]chan struct{}
	waiting   map[int]chan reply // by index
}

// message is a request between peers, or its answer.
type message struct {
	From                   string
	Term                   int
	Index, LogTerm, Commit int
	Entries                []entry
	Snapshot               json.RawMessage `json:",omitempty"`
	OK                     bool
}

func newNode(id string, peers map[string]string, d *disk) *node {
	n := &node{id: id, peers: peers, disk: d, wake: map[string]chan struct{}{}}
	for name := range peers {
		n.wake[name] = make(chan struct{}, 1)
	}
	d.load("vote", &n.vote)
	n.restore(d.read("snapshot"))
	n.log = d.loadLog(n.base.Index)
	n.resetTimer()
	return n
}

func (n *node) restore(snapshot json.RawMessage) {
	n.state = state{Values: map[string]string{}, Leases: map[string]lease{}}
	_ = json.Unmarshal(snapshot, &n.state) // a new node has none
	n.snapshot, n.base = snapshot, entry{Index: n.state.Index, Term: n.state.Term}
}

func (n *node) resetTimer() { n.ticksLeft = electionTicks + rand.IntN(electionTicks) }

func (n *node) at(index int) entry {
	if index == n.base.Index {
		return n.base
	}
	return n.log[index-n.base.Index-1]
}

func (n *node) last() entry { return n.at(n.base.Index + len(n.log)) }

func (n *node) isMajority(others int) bool { return 2*(others+1) > len(n.peers)+1 }

// heardWithin reports whether a majority has answered this leader within the given number of ticks.
func (n *node) heardWithin(ticks int) bool {
	heard := 0
	for _, silence := range n.silence {
		if silence < ticks {
			heard++
		}
	}
	return n.isMajority(heard)
}

func (n *node) tick() {
	for range time.Tick(tickTime) {
		n.mu.Lock()
		if n.match != nil {
			for name := range n.peers {
				n.silence[name]++
			}
			n.wakePeers()
		} else if n.ticksLeft--; n.ticksLeft <= 0 && !n.timerDead {
			n.campaign()
		}
		n.mu.Unlock()
	}
}

func (n *node) wakePeers() {
	for _, wake := range n.wake {
		select {
		case wake <- struct{}{}:
		default:
		}
	}
}

// seeTerm steps down if term is newer than this node's.
func (n *node) seeTerm(term int) {
	if term <= n.vote.Term {
		return
	}
	n.timerDead = n.timerDead || bugs[deadTimer] && n.match != nil
	n.vote, n.leader, n.match, n.waiting = vote{Term: term}, "", nil, nil
	n.disk.save("vote", n.vote)
}

func (n *node) campaign() {
	n.vote, n.leader = vote{n.vote.Term + 1, n.id}, ""
	n.disk.save("vote", n.vote)
	n.resetTimer()
	request, granted := message{From: n.id, Term: n.vote.Term, Index: n.last().Index, LogTerm: n.last().Term}, 0
	if n.isMajority(0) {
		n.lead()
	}
	for name := range n.peers {
		go func() {
			var answer message
			err := n.call(name, "/vote", request, &answer)
			n.mu.Lock()
			defer n.mu.Unlock()
			n.seeTerm(answer.Term)
			if err == nil && answer.OK && n.vote.Term == request.Term {
				if granted++; n.isMajority(granted) && n.match == nil {
					n.lead()
				}
			}
		}()
	}
}

func (n *node) handleVote(m message) message {
	n.seeTerm(m.Term)
	last := n.last()
	upToDate := m.LogTerm > last.Term || m.LogTerm == last.Term && m.Index >= last.Index
	grant := m.Term == n.vote.Term && upToDate && (n.vote.For == "" || n.vote.For == m.From)
	if grant {
		n.vote.For = m.From
		n.disk.save("vote", n.vote)
		n.resetTimer()
	}
	return message{Term: n.vote.Term, OK: grant}
}

func (n *node) lead() {
	n.leader, n.waiting = n.id, map[int]chan reply{}
	n.match, n.next, n.silence = map[string]int{}, map[string]int{}, map[string]int{}
	for name := range n.peers {
		n.next[name], n.silence[name] = n.last().Index+1, electionTicks
	}
	n.propose(entry{})
}

// propose appends e to the leader's log. The channel gets the reply if the entry commits in this term.
func (n *node) propose(e entry) chan reply {
	e.Index, e.Term, e.Time = n.last().Index+1, n.vote.Term, time.Now()
	done := make(chan reply, 1)
	n.waiting[e.Index] = done
	n.log = append(n.log, e)
	n.disk.appendLog([]entry{e})
	n.wakePeers()
	n.commitMatched()
	return done
}

// replicate sends entries to one peer whenever it is woken.
func (n *node) replicate(name string) {
	for range n.wake[name] {
		n.mu.Lock()
		if n.match == nil {
			n.mu.Unlock()
			continue
		}
		m := message{From: n.id, Term: n.vote.Term, Index: n.next[name] - 1, Commit: n.state.Index}
		if m.Index < n.base.Index {
			m.Index, m.Snapshot = n.base.Index, n.snapshot
		}
		m.LogTerm, m.Entries = n.at(m.Index).Term, slices.Clone(n.log[m.Index-n.base.Index:])
		n.mu.Unlock()
		// A slow answer does not hold up the next request, so requests can overtake each other.
		answered := make(chan struct{})
		go func() {
			defer close(answered)
			var answer message
			if n.call(name, "/append", m, &answer) == nil {
				n.handleAppendAnswer(name, m, answer)
			}
		}()
		select {
		case <-answered:
		case <-time.After(2 * tickTime):
		}
	}
}

func (n *node) handleAppendAnswer(name string, m, answer message) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.seeTerm(answer.Term)
	if n.vote.Term != m.Term {
		return
	}
	n.silence[name] = 0
	if !answer.OK {
		n.next[name] = min(answer.Index, n.last().Index) + 1
		return
	}
	n.match[name] = max(n.match[name], m.Index+len(m.Entries))
	n.next[name] = n.match[name] + 1
	n.commitMatched()
}

func (n *node) commitMatched() {
	indexes := []int{n.last().Index}
	for name := range n.peers {
		indexes = append(indexes, n.match[name])
	}
	slices.Sort(indexes)
	if index := indexes[(len(indexes)-1)/2]; index > n.state.Index && n.at(index).Term == n.vote.Term {
		n.commit(index)
	}
}

func (n *node) handleAppend(m message) message {
	n.seeTerm(m.Term)
	refusal := message{Term: n.vote.Term, Index: n.state.Index}
	if m.Term < n.vote.Term {
		return refusal
	}
	n.leader = m.From
	n.resetTimer()
	known := m.Index <= n.base.Index || m.Index <= n.last().Index && n.at(m.Index).Term == m.LogTerm
	if !known && m.Snapshot == nil {
		return refusal
	}
	if !known {
		n.restore(m.Snapshot)
		n.compact(nil)
	}
	var fresh []entry
	for _, e := range m.Entries {
		switch {
		case e.Index <= n.base.Index && bugs[lateAppend]:
			e.Index = n.last().Index + 1
		case e.Index <= n.base.Index, e.Index <= n.last().Index && n.at(e.Index).Term == e.Term:
			continue
		case e.Index <= n.last().Index:
			n.log = n.log[:e.Index-n.base.Index-1]
			n.disk.saveLog(n.log)
		}
		n.log, fresh = append(n.log, e), append(fresh, e)
	}
	if len(fresh) > 0 {
		n.disk.appendLog(fresh)
	}
	n.commit(min(m.Commit, m.Index+len(m.Entries)))
	return message{Term: n.vote.Term, OK: true}
}

// commit applies the entries up to index, and takes a snapshot if one is due.
func (n *node) commit(index int) {
	for n.state.Index < index {
		r := n.state.apply(n.at(n.state.Index + 1))
		if done := n.waiting[n.state.Index]; done != nil {
			done <- r
			delete(n.waiting, n.state.Index)
		}
	}
	if applied := n.state.Index - n.base.Index; applied >= snapshotEvery {
		snapshot, err := json.Marshal(n.state)
		must(err)
		n.snapshot, n.base = snapshot, n.at(n.state.Index)
		n.compact(slices.Clone(n.log[applied:]))
	}
}

// compact saves the snapshot, and then the log that follows it.
func (n *node) compact(rest []entry) {
	n.disk.save("snapshot", n.snapshot)
	n.log = rest
	n.disk.saveLog(rest)
}
