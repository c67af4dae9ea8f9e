// Package backup keeps registers on two nodes. The first is the primary, which carries out what
// clients ask for, and answers a write once the disks of both nodes hold it. The other is the backup.
// It answers reads too, and sends clients with writes to the primary.
//
// It is the smallest example of a node for simtest: see backup_test.go.
package backup

import (
	"encoding/json"
	"time"

	"senkei/history"
	"senkei/machine"
)

// Copy is what both nodes store, and what the primary sends to the backup.
type Copy struct {
	Number uint64 // counts the changes
	Values map[string]history.Value
}

// Node is either of the two. Its disk holds its copy under one key.
type Node struct {
	// Hasty is a mistake: the primary answers a write when its own disk holds it, and the backup
	// goes on to answer reads.
	Hasty bool

	primary, backup string
	leads           bool // it is the primary
	copy            Copy
	durable         uint64 // the changes up to this one are on the own disk

	// Of the primary:
	confirmed uint64            // the changes up to this one are on the backup's disk
	waiting   []machine.Request // which it carries out one after the other
	changes   bool              // the first of them has changed the copy, and is not answered yet
	answer    history.Output    // to that one

	coming Copy // of the backup: what its disk will hold next
}

// New makes a node from its disk.
func New(s machine.Start) *Node {
	n := &Node{primary: s.Members[0], backup: s.Members[1], copy: Copy{Values: map[string]history.Value{}}}
	if stored, found := s.Disk["copy"]; found {
		decode(stored, &n.copy)
	}
	n.leads, n.durable, n.coming = s.ID == n.primary, n.copy.Number, n.copy
	return n
}

// Step implements machine.Node.
func (n *Node) Step(_ time.Duration, e machine.Event) (a machine.Answer) {
	if !n.leads {
		n.follow(e, &a)
		return a
	}
	switch e := e.(type) {
	case machine.Request:
		n.waiting = append(n.waiting, e)
	case machine.Written:
		n.durable = e.ID
		n.sendCopy(&a)
	case machine.Message: // the backup confirms what it has
		var number uint64
		decode(e.Data, &number)
		n.confirmed = max(n.confirmed, number)
	case machine.Tick:
		n.sendCopy(&a) // the one before may be lost
	}
	n.serve(&a)
	return a
}

// safe reports whether the primary may show its copy to clients.
func (n *Node) safe() bool {
	if n.Hasty {
		return n.durable == n.copy.Number
	}
	return n.confirmed == n.copy.Number
}

// serve carries out what waits, as long as nothing has to be made safe first.
func (n *Node) serve(a *machine.Answer) {
	for len(n.waiting) > 0 && n.safe() {
		first := n.waiting[0]
		if !n.changes {
			n.answer, n.changes = n.carryOut(first)
			if n.changes {
				a.Write = append(a.Write, n.copy.write())
				continue
			}
		}
		a.Reply = append(a.Reply, machine.Reply{ID: first.ID, Output: n.answer})
		n.waiting, n.changes = n.waiting[1:], false
	}
}

// carryOut does what a client asks for in the copy, and reports whether that has changed.
func (n *Node) carryOut(r machine.Request) (history.Output, bool) {
	held := n.copy.Values[r.Key]
	if r.F == history.Read || r.F == history.CAS && held != r.Expect {
		return history.Output{Value: held}, false
	}
	n.copy.Values[r.Key] = r.Value
	n.copy.Number++
	return history.Output{Swapped: r.F == history.CAS}, true
}

// sendCopy sends to the backup what it lacks, once that is durable here: so no number ever stands
// for two different changes.
func (n *Node) sendCopy(a *machine.Answer) {
	if n.confirmed < n.copy.Number && n.durable == n.copy.Number {
		a.Send = append(a.Send, machine.Send{To: n.backup, Data: encode(n.copy), Kind: "copy"})
	}
}

// follow is the backup's Step.
func (n *Node) follow(e machine.Event, a *machine.Answer) {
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
		if newer.Number > n.coming.Number {
			n.coming = newer
			a.Write = append(a.Write, newer.write())
		}
		n.confirm(a)
	case machine.Written:
		if e.ID == n.coming.Number {
			n.copy = n.coming
		}
		n.confirm(a)
	}
}

// confirm tells the primary what the backup's disk holds.
func (n *Node) confirm(a *machine.Answer) {
	a.Send = append(a.Send, machine.Send{To: n.primary, Data: encode(n.copy.Number), Kind: "confirm"})
}

func (c Copy) write() machine.Write {
	return machine.Write{ID: c.Number, Put: map[string][]byte{"copy": encode(c)}}
}

func encode(v any) []byte {
	text, err := json.Marshal(v) // which sorts the keys of maps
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
