// Package etcdraft keeps keys on etcd's own Raft library, go.etcd.io/raft, through its RawNode.
// README.md says how to run its tests, and what three mistakes with that library lead to.
//
//   - store.go   Node: events, clients and the keys
//   - library.go what the library wants done, in its order, and what a restart finds
//   - tells.go   what the node reports about itself, for the rules of Raft and the diagram
package etcdraft

import (
	"encoding/binary"
	"encoding/json"
	"math/rand/v2"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"senkei/history"
	"senkei/machine"
)

// Mistakes are three that are easily made with the library. Each of them loses or takes back what
// clients were told.
type Mistakes struct {
	// AppliesBeforeSaving applies committed entries, answers clients and calls Advance while the entries
	// of a Ready are still on their way to the disk, and goes on with the next Ready.
	AppliesBeforeSaving bool
	// ReadsWithoutIndex answers reads from the leader's keys without asking the others, by
	// ReadIndex, whether it still leads.
	ReadsWithoutIndex bool
	// SendsBeforeSaving ignores the order of a Ready: its messages leave before its HardState and
	// entries are on disk.
	SendsBeforeSaving bool
}

const (
	electionTimeout = 200 * time.Millisecond // to twice as much
	heartbeat       = 50 * time.Millisecond
)

// Node is one node of the store.
type Node struct {
	Mistakes
	id      uint64 // its place in members, from 1, as the library wants it
	members []string
	life    uint64 // of no other node, and of no other life
	rand    *rand.Rand

	raft    *raft.RawNode
	storage *raft.MemoryStorage // what of the log is on disk, as the library reads it
	saving  []*raft.Ready       // whose entries are on their way to the disk: one, without mistakes
	saved   uint64              // writes
	last    uint64              // the last entry on disk
	tells   tells

	campaign, beat time.Duration // when to campaign, and to send heartbeats, unless something comes between

	keys    map[string]history.Value
	applied uint64
	reads   map[uint64]read // by request
}

// read is one that has begun.
type read struct {
	request machine.Request
	index   uint64 // up to which the keys must have been applied; 0 while that is not known
}

// command is what an entry of the log holds.
type command struct {
	Life, Request uint64 // whose client waits
	Input         history.Input
}

// Step implements machine.Node.
func (n *Node) Step(now time.Duration, e machine.Event) machine.Answer {
	var a machine.Answer
	switch e := e.(type) {
	case machine.Tick:
		n.tick(now)
	case machine.Message:
		var m pb.Message
		must(m.Unmarshal(e.Data))
		if fromLeader(m.Type) && m.Term >= n.raft.BasicStatus().Term {
			n.waitAnew(now)
		}
		_ = n.raft.Step(m) // what it refuses is lost, as messages may be
	case machine.Written:
		n.written(&a)
	case machine.Request:
		n.asked(e, &a)
	}
	n.proceed(&a)
	return a
}

func fromLeader(t pb.MessageType) bool {
	return t == pb.MsgApp || t == pb.MsgHeartbeat || t == pb.MsgSnap
}

// tick campaigns after a silence of the leader's. The library could do that, but draws its timeouts from the
// system's random numbers, so that no run could be repeated.
func (n *Node) tick(now time.Duration) {
	leads := n.raft.BasicStatus().RaftState == raft.StateLeader
	if leads && now >= n.beat {
		n.beat = now + heartbeat
		n.raft.Tick()
	}
	if leads {
		n.waitAnew(now)
	} else if now >= n.campaign {
		n.waitAnew(now)
		_ = n.raft.Campaign()
	}
}

func (n *Node) waitAnew(now time.Duration) {
	n.campaign = now + electionTimeout + time.Duration(n.rand.Int64N(int64(electionTimeout)))
}

// asked takes what a client asks for, if this is the leader.
func (n *Node) asked(r machine.Request, a *machine.Answer) {
	status := n.raft.BasicStatus()
	if status.RaftState != raft.StateLeader {
		a.Reply = append(a.Reply, machine.Reply{ID: r.ID, Refused: "not the leader", Leader: n.name(status.Lead)})
		return
	}
	switch {
	case r.F == history.Read && n.ReadsWithoutIndex:
		n.reads[r.ID] = read{r, n.applied}
	case r.F == history.Read:
		n.reads[r.ID] = read{request: r}
		n.raft.ReadIndex(binary.BigEndian.AppendUint64(nil, r.ID))
	default:
		data, err := json.Marshal(command{n.life, r.ID, r.Input})
		must(err)
		if n.raft.Propose(data) != nil {
			a.Reply = append(a.Reply, machine.Reply{ID: r.ID, Refused: "not the leader any more"})
		}
	}
}

// apply carries out a committed entry, and answers the client if that waits here.
func (n *Node) apply(e pb.Entry, a *machine.Answer) {
	n.applied = e.Index
	if len(e.Data) == 0 {
		return // with which a new leader begins
	}
	var c command
	must(json.Unmarshal(e.Data, &c))
	out, held := history.Output{}, n.keys[c.Input.Key]
	if c.Input.F == history.CAS && held != c.Input.Expect {
		out.Value = held
	} else {
		n.keys[c.Input.Key], out.Swapped = c.Input.Value, c.Input.F == history.CAS
	}
	if c.Life == n.life {
		a.Reply = append(a.Reply, machine.Reply{ID: c.Request, Output: out})
	}
}

// answerReads answers those whose index has been applied.
func (n *Node) answerReads(a *machine.Answer) {
	for _, id := range sorted(n.reads) {
		if r := n.reads[id]; r.index > 0 && r.index <= n.applied {
			delete(n.reads, id)
			a.Reply = append(a.Reply, machine.Reply{ID: id, Output: history.Output{Value: n.keys[r.request.Key]}})
		}
	}
}

func (n *Node) name(id uint64) string {
	if id == raft.None {
		return ""
	}
	return n.members[id-1]
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}
