// Package backup is the smallest example of a node for package simtest; see backup_test.go.
//
// It replicates registers on two nodes. The first is the primary, which executes client requests and
// acknowledges a write once it is on both disks. The second is the backup, which serves reads and redirects
// writes to the primary.
package backup

import (
	"encoding/json"
	"time"

	"senkei/history"
	"senkei/machine"
)

// Copy is the replicated state. Both nodes store it. After each change, the primary sends the whole Copy to the backup.
type Copy struct {
	Number uint64 // version, incremented by every change
	Values map[string]history.Value
}

// Node is the primary or the backup. It stores its Copy under a single disk key.
type Node struct {
	// Hasty enables a deliberate bug. The primary then acknowledges a write as soon as the write is on the primary's
	// own disk, so the backup can serve stale reads.
	Hasty bool

	primary, backup string
	isPrimary       bool // whether this node is the primary
	copy            Copy
	durable         uint64 // latest version on this node's disk

	// These four fields are used only by the primary.
	confirmed uint64            // latest version on the backup's disk
	waiting   []machine.Request // open requests, executed in order
	changed   bool              // waiting[0] was executed and changed the copy, but has no reply yet
	answer    history.Output    // the output of waiting[0]

	pending Copy // used by the backup: the latest copy that it has begun to write
}

// New creates a node and recovers its state from disk.
func New(s machine.Start) *Node {
	n := &Node{primary: s.Members[0], backup: s.Members[1], copy: Copy{Values: map[string]history.Value{}}}
	if stored, found := s.Disk["copy"]; found {
		decode(stored, &n.copy)
	}
	n.isPrimary = s.ID == n.primary
	n.durable = n.copy.Number
	n.pending = n.copy
	return n
}

// Step implements machine.Node.
func (n *Node) Step(_ time.Duration, e machine.Event) (a machine.Answer) {
	if !n.isPrimary {
		n.stepBackup(e, &a)
		return a
	}
	switch e := e.(type) {
	case machine.Request:
		n.waiting = append(n.waiting, e)
	case machine.Written:
		n.durable = e.ID
		n.sendCopy(&a)
	case machine.Message: // the backup acknowledges a version
		var number uint64
		decode(e.Data, &number)
		n.confirmed = max(n.confirmed, number)
	case machine.Tick:
		n.sendCopy(&a) // the previous message may have been lost
	}
	n.serve(&a)
	return a
}

// isSafe reports whether the primary may reveal its current copy to clients. That is safe once the backup has
// confirmed that it has the same version.
func (n *Node) isSafe() bool {
	if n.Hasty {
		// This is the deliberate bug: the primary waits only for its own disk.
		return n.durable == n.copy.Number
	}
	return n.confirmed == n.copy.Number
}

// serve executes the waiting requests in order, and replies to them.
//
// A request that changes the replicated state gets no reply until the change is safe to reveal (see isSafe).
// The method stops at such a request. A later call sends the reply, and continues with the next request.
func (n *Node) serve(a *machine.Answer) {
	for len(n.waiting) > 0 && n.isSafe() {
		first := n.waiting[0]
		if !n.changed {
			n.answer, n.changed = n.execute(first)
			if n.changed {
				a.Write = append(a.Write, n.copy.write())
				continue
			}
		}
		a.Reply = append(a.Reply, machine.Reply{ID: first.ID, Output: n.answer})
		n.waiting, n.changed = n.waiting[1:], false
	}
}

// execute applies a request to the replicated state, n.copy. It returns the output for the client, and
// whether the state changed.
func (n *Node) execute(r machine.Request) (history.Output, bool) {
	held := n.copy.Values[r.Key]
	casFails := r.F == history.CAS && held != r.Expect
	if r.F == history.Read || casFails {
		return history.Output{Value: held}, false
	}
	n.copy.Values[r.Key] = r.Value
	n.copy.Number++
	return history.Output{Swapped: r.F == history.CAS}, true
}

// sendCopy sends the replicated state to the backup if the backup is behind.
//
// It sends nothing until that state is on the primary's own disk. Otherwise a crash could make the primary
// forget a version that the backup has, and reuse its number for a different change.
func (n *Node) sendCopy(a *machine.Answer) {
	if n.confirmed < n.copy.Number && n.durable == n.copy.Number {
		a.Send = append(a.Send, machine.Send{To: n.backup, Data: encode(n.copy), Kind: "copy"})
	}
}

// stepBackup handles an event at the backup.
func (n *Node) stepBackup(e machine.Event, a *machine.Answer) {
	switch e := e.(type) {
	case machine.Request:
		if e.F == history.Read {
			a.Reply = append(a.Reply, machine.Reply{ID: e.ID, Output: history.Output{Value: n.copy.Values[e.Key]}})
		} else {
			a.Reply = append(a.Reply, machine.Reply{ID: e.ID, Refused: "not the primary", Leader: n.primary})
		}
	case machine.Message:
		var newer Copy
		decode(e.Data, &newer)
		if newer.Number > n.pending.Number {
			n.pending = newer
			a.Write = append(a.Write, newer.write())
		}
		n.confirm(a)
	case machine.Written:
		if e.ID == n.pending.Number {
			n.copy = n.pending
		}
		n.confirm(a)
	}
}

// confirm sends the backup's durable version to the primary.
func (n *Node) confirm(a *machine.Answer) {
	a.Send = append(a.Send, machine.Send{To: n.primary, Data: encode(n.copy.Number), Kind: "confirm"})
}

func (c Copy) write() machine.Write {
	return machine.Write{ID: c.Number, Put: map[string][]byte{"copy": encode(c)}}
}

func encode(v any) []byte {
	text, err := json.Marshal(v) // deterministic, because it sorts map keys
	if err != nil {
		panic(err)
	}
	return text
}

func decode(text []byte, into any) {
	if err := json.Unmarshal(text, into); err != nil {
		panic(err)
	}
}
