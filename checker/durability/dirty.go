package durability

import (
	"fmt"
	"slices"

	"senkei/history"
	"senkei/internal/base/textfmt"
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
// out, a read returns 2, and a later read returns 1. The value 2 is reported because all of these hold:
//
//   - No write of 2 was acknowledged.
//   - No acknowledged compare-and-set replaced the 2.
//   - After the last read of 2, another read found the register back at a value from before the 2.
//
// It would make no difference if cas(1, 3) had run in between, so that the later read returned 3. That too
// shows that the register was back at 1.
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

// findOlderRead looks for a sign that the write of unackedValue was rolled back: a read that began after
// lastRead, the last read of that value, and returned an older value. It returns that read, or nil if there is
// none. foundChain traces the older value back to the write that it came from.
//
// certain is false if the read may merely have come from a lagging node. healed is the position at which
// the last fault was healed, after which the nodes are expected to catch up.
func (r *register) findOlderRead(
	unackedValue history.Value, lastRead history.Op, healed int,
) (found *history.Op, foundChain casChain, certain bool) {
	byInvoke := func(a, b *history.Op) int { return a.Invoke - b.Invoke }
	firstWrite := slices.MinFunc(r.stored[unackedValue], byInvoke).Invoke
	nodesWithout := map[history.NodeID]bool{}
	for i := range r.allReads {
		read := &r.allReads[i]
		chain, known := r.casChainOf(read.Out.Value)
		// Decide whether this read shows the register as it was before unackedValue was written. Say that the
		// register held 1, and unackedValue is 2. A read of 1 obviously qualifies. So does a read of the 3 from
		// cas(1, 3), because that compare-and-set must have found 1 and not 2. So we trace the value back
		// through any compare-and-sets, and test the age of the write at the start of that chain.
		isOlder := known && chain.originCompleted <= firstWrite && !slices.Contains(chain.values, unackedValue)
		if read.Invoke < lastRead.Complete || !isOlder {
			continue
		}
		if found == nil {
			found, foundChain = read, chain
		}
		if read.Node == "" {
			continue
		}
		// One node that returns an older value may just be lagging. But if every node does so, after the faults
		// have healed and settleTime has passed, then unackedValue is really gone. Add this read's node to the
		// nodes that have done so.
		if read.Invoke > healed && read.Start-lastRead.End >= settleTime {
			nodesWithout[read.Node] = true
		}
		// A single node can also prove the rollback, if it is the node that returned unackedValue. Say that n1
		// returns 2, then cas(1, 3) begins, and then n1 returns 3. The 3 is not a stale value, because it was
		// written after the read of 2. So the register really went back from 2 to 1, where the compare-and-set
		// found it.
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
		case !op.WasReadOnly():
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
// d.Named. In a typical case, they are:
//
//   - write: write(2), which timed out.
//   - lastRead: a read that returned 2 anyway.
//   - olderRead: a later read that returned the earlier value 1.
//
// If olderRead returned a value that compare-and-sets had derived from the 1, chain lists the values in
// between.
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
				"%s returned %s, but a later read found an older value; %s was never acknowledged",
				lastRead.Subject(), d.Value, write.Request())),
			textfmt.Sentence(text),
			fmt.Sprintf("So either %s vanished, which makes that a dirty read, or the later read was stale.", d.Value),
		}
	}
	g := gap{write: lastRead, seen: lastRead, missed: olderRead}
	d.Sentences = append(d.Sentences, g.describeCauses(h, nil, olderRead)...)
}
