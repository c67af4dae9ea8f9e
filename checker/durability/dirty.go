package durability

import (
	"fmt"
	"slices"

	"senkei/history"
	"senkei/internal/textfmt"
)

// Dirty describes a suspected dirty read. Clients read a value whose write was never acknowledged, and a
// later read returned an older value. If the value really vanished, those clients saw a change that was later
// rolled back.
type Dirty struct {
	Value history.Value
	Reads []history.Op // the reads that returned Value, including refused compare-and-sets
	// Certain is true if the value provably vanished. If it is false, the later reads may merely have been
	// stale.
	Certain bool
	// Sentences tells the user why this looks like a dirty read: one read returned Value, and a later read
	// returned an older value.
	Sentences []string
	Named     []history.Op // the operations that Sentences mentions
}

// DirtyReads finds the certain and the possible dirty reads in the history of one register with the given
// initial value. It returns nil if h has any operation other than a read, write or compare-and-set.
//
// It looks for a value that was read and then vanished. For example, write(1) is acknowledged, write(2) times
// out, a read returns 2, and a later read returns 1. A value v is reported if:
//
//   - No write of v was acknowledged.
//   - No acknowledged compare-and-set replaced v.
//   - After the last read of v, another read began and returned a value from before v was written.
//
// A value that was derived from an old value counts as old too. In the example, the later read might return the
// 3 from cas(1, 3), which also shows that the 2 was gone.
//
// The later read might merely be stale. Dirty.Certain is set only if the history rules that out.
func DirtyReads(initial history.Value, h history.History) []Dirty {
	r := newRegister(initial, h.Ops)
	if r == nil {
		return nil
	}
	var all []Dirty
	for _, v := range r.valuesRead {
		acknowledged := func(op *history.Op) bool { return op.Outcome == history.OK }
		if len(r.stored[v]) == 0 || r.replaced[v] || slices.ContainsFunc(r.stored[v], acknowledged) {
			continue
		}
		lastRead := slices.MaxFunc(r.reads[v], func(a, b history.Op) int { return a.Complete - b.Complete })
		if olderRead, chain, certain := r.findOlderRead(v, lastRead, lastHeal(h.Faults)); olderRead != nil {
			d := Dirty{Value: v, Reads: r.reads[v], Certain: certain}
			d.describe(h, *r.stored[v][0], lastRead, *olderRead, chain)
			all = append(all, d)
		}
	}
	return all
}

// findOlderRead looks for a sign that the value `suspect` vanished from the register: a read that began after
// lastRead, the last read of `suspect`, and returned an older value. It returns that read, or nil, along with
// the origin of the older value.
//
// The read may just be stale, so `certain` reports whether the history rules that out. One way to rule it out
// uses the reads after `healed`, the position in the history at which the last fault was healed.
func (r *register) findOlderRead(
	suspect history.Value, lastRead history.Op, healed int,
) (found *history.Op, foundChain casChain, certain bool) {
	firstWrite := slices.MinFunc(r.stored[suspect], func(a, b *history.Op) int { return a.Invoke - b.Invoke }).Invoke
	nodesWithout := map[history.NodeID]bool{}
	for i := range r.allReads {
		read := &r.allReads[i]
		chain, known := r.casChainOf(read.Out.Value)
		// Decide whether this read returned something older than the suspect value. A value that a
		// compare-and-set stored is as old as the value that it replaced. For example, say that the register
		// held 1, and then the suspect 2 was written. A read of the 3 from cas(1, 3) is as good as a read of 1,
		// because the compare-and-set found 1 and not 2.
		isOlder := known && chain.originCompleted <= firstWrite && !slices.Contains(chain.values, suspect)
		if read.Invoke < lastRead.Complete || !isOlder {
			continue
		}
		if found == nil {
			found, foundChain = read, chain
		}
		if read.Node == "" {
			continue
		}
		// One node that lacks the suspect value may just be lagging. But if every node lacks it after the
		// faults have healed and the nodes have had settleTime to catch up, the value is really gone. So
		// collect these nodes.
		if read.Invoke > healed && read.Start-lastRead.End >= settleTime {
			nodesWithout[read.Node] = true
		}
		// The suspect value is really gone if the node that once returned it has moved on without it. For
		// example, n1 returns the suspect 2, then cas(1, 3) begins, and then n1 returns 3. n1 cannot be
		// lagging, because it has applied a newer update, and yet that update found 1 and not 2.
		sameNodeMovedOn := read.Node == lastRead.Node && chain.lastInvoked > lastRead.Complete
		if sameNodeMovedOn || len(nodesWithout) == len(r.nodes) {
			return read, chain, true
		}
	}
	return found, foundChain, false
}

// register holds the operations on one register, indexed by the values that they read and wrote.
type register struct {
	initial    history.Value
	nodes      map[history.NodeID]bool         // the nodes that received any request
	allReads   []history.Op                    // successful reads, sorted by Invoke
	valuesRead []history.Value                 // the distinct values read, except the initial one
	reads      map[history.Value][]history.Op  // by value returned
	stored     map[history.Value][]*history.Op // by value written, including writes of unknown outcome
	replaced   map[history.Value]bool          // values that an acknowledged compare-and-set replaced
}

// newRegister indexes ops. It returns nil if any operation is not a read, write or compare-and-set.
func newRegister(initial history.Value, ops []history.Op) *register {
	r := &register{
		initial:  initial,
		nodes:    map[history.NodeID]bool{},
		reads:    map[history.Value][]history.Op{},
		stored:   map[history.Value][]*history.Op{},
		replaced: map[history.Value]bool{},
	}
	for i, op := range ops {
		r.nodes[op.Node] = true
		switch {
		case op.In.F != history.Read && op.In.F != history.Write && op.In.F != history.CAS:
			return nil
		case op.Outcome == history.Failed:
		case !op.Looked():
			r.stored[op.In.Value] = append(r.stored[op.In.Value], &ops[i])
			if op.In.F == history.CAS && op.Outcome == history.OK {
				r.replaced[op.In.Expect] = true
			}
		case op.Outcome == history.OK:
			v := op.Out.Value
			r.allReads = append(r.allReads, op)
			if v != initial && r.reads[v] == nil {
				r.valuesRead = append(r.valuesRead, v)
			}
			r.reads[v] = append(r.reads[v], op)
		}
	}
	return r
}

// A casChain traces a value back through the compare-and-sets that produced it. After write(1), cas(1, 2) and
// cas(2, 3), the chain of 3 is [3, 2, 1].
type casChain struct {
	values          []history.Value
	originCompleted int // completion of the write of the oldest value; -1 for the initial value
	lastInvoked     int // the latest invocation among the writes of these values
}

// casChainOf traces v back through the compare-and-sets that produced it, to a plain write or the initial
// value. It returns false if a value on the way has no source or several possible sources, or if the trace
// runs in a circle.
func (r *register) casChainOf(v history.Value) (casChain, bool) {
	l := casChain{originCompleted: -1, lastInvoked: -1}
	for !slices.Contains(l.values, v) {
		l.values = append(l.values, v)
		switch writers := r.stored[v]; {
		case len(writers) == 0:
			return l, v == r.initial
		case len(writers) > 1 || v == r.initial:
			return l, false
		default:
			l.lastInvoked = max(l.lastInvoked, writers[0].Invoke)
			if writers[0].In.F == history.Write {
				l.originCompleted = writers[0].Complete
				return l, true
			}
			v = writers[0].In.Expect
		}
	}
	return l, false
}

// describe explains the dirty read to the user, in d.Sentences, and lists the three operations involved in
// d.Named:
//
//   - `write` tried to store d.Value, but was never acknowledged.
//   - lastRead returned d.Value anyway.
//   - olderRead then returned an older value, whose origin is given by `chain`.
func (d *Dirty) describe(h history.History, write, lastRead, olderRead history.Op, chain casChain) {
	d.Named = []history.Op{write, lastRead, olderRead}
	first := chain.values[len(chain.values)-1]
	text := fmt.Sprintf("%s, %s, found %s", olderRead.Subject(),
		textfmt.RelativeTime(olderRead.Start-lastRead.End, "later"), olderRead.Out.Value)
	if len(chain.values) > 1 {
		text += fmt.Sprintf("; compare-and-sets had led there from %s, and none of them found %s", first, d.Value)
	} else if first != history.Absent {
		text += fmt.Sprintf(", which had been there before anyone asked to store %s", d.Value)
	}
	if d.Certain {
		d.Sentences = []string{
			textfmt.Sentence(fmt.Sprintf("dirty read: %s found %s, which then vanished; %s was never acknowledged",
				lastRead.Subject(), d.Value, write.Request())),
			textfmt.Sentence(text),
		}
	} else {
		d.Sentences = []string{
			textfmt.Sentence(fmt.Sprintf(
				"%s returned %s, which no later operation returned; %s was never acknowledged",
				lastRead.Subject(), d.Value, write.Request())),
			textfmt.Sentence(text),
			fmt.Sprintf("So either %s vanished, which makes that a dirty read, or %s was stale.",
				d.Value, olderRead.Out.Value),
		}
	}
	d.Sentences = append(d.Sentences, describeContext(h, lastRead, olderRead)...)
}
