package durability

import (
	"fmt"
	"slices"

	"senkei/history"
)

// Dirty is a value that clients read although its write was never acknowledged. Later, clients
// found an older value again, and nobody found this one. If the value vanished, those reads were
// dirty reads: the database term for reading a change that is then rolled back.
type Dirty struct {
	Value history.Value
	Reads []history.Op // that found it, refused compare-and-sets among them
	// Certain is set where it vanished. Else what was found later may be stale.
	Certain bool
	// Sentences describe the last of these reads, and what was found later.
	Sentences []string
	Named     []history.Op // by Sentences
}

// DirtyReads returns the values of one register, which began with initial, that were read dirty, or may have been. What is
// found later goes back, through compare-and-sets alone, to a write that had ended before the value in question was
// asked for: until then the register held nothing else.
//
// It is certain that the value vanished where what was found later cannot be stale. So either it was found on the same
// node, and stored only after the node had shown the other value; or each node shows such a value, with every fault healed.
func DirtyReads(initial history.Value, h history.History) []Dirty {
	r := newRegister(initial, h.Ops)
	if r == nil {
		return nil
	}
	var all []Dirty
	for _, v := range r.shown {
		acknowledged := func(op *history.Op) bool { return op.Outcome == history.OK }
		if len(r.stored[v]) == 0 || r.replaced[v] || slices.ContainsFunc(r.stored[v], acknowledged) {
			continue
		}
		last := slices.MaxFunc(r.reads[v], func(a, b history.Op) int { return a.Complete - b.Complete })
		if later, line, certain := r.older(v, last, lastHeal(h.Faults)); later != nil {
			d := Dirty{Value: v, Reads: r.reads[v], Certain: certain}
			d.tell(h, *r.stored[v][0], last, *later, line)
			all = append(all, d)
		}
	}
	return all
}

// older returns a read of an older value than v, which the given read was the last to find, and whether it shows for
// certain that v has vanished; nil where there is none.
func (r *register) older(v history.Value, last history.Op, healed int) (found *history.Op, of line, certain bool) {
	asked := slices.MinFunc(r.stored[v], func(a, b *history.Op) int { return a.Invoke - b.Invoke }).Invoke
	without := map[history.NodeID]bool{}
	for i := range r.looks {
		later := &r.looks[i]
		line, known := r.line(later.Out.Value)
		if later.Invoke < last.Complete || !known || line.began > asked || slices.Contains(line.values, v) {
			continue
		}
		if found == nil {
			found, of = later, line
		}
		if later.Node == "" {
			continue
		}
		if later.Invoke > healed && later.Start-last.End >= settled {
			without[later.Node] = true
		}
		if later.Node == last.Node && line.newest > last.Complete || len(without) == len(r.nodes) {
			return later, line, true
		}
	}
	return found, of, false
}

// register is what is known of the values of one.
type register struct {
	initial  history.Value
	nodes    map[history.NodeID]bool         // that were asked for anything
	looks    []history.Op                    // that succeeded, by Invoke
	shown    []history.Value                 // what they found, each once, but for the initial value
	reads    map[history.Value][]history.Op  // by what they found
	stored   map[history.Value][]*history.Op // by what they stored, or may have
	replaced map[history.Value]bool          // by an acknowledged compare-and-set, which is a change that rests on them
}

// newRegister returns nil if any operation is not a read, write or compare-and-set.
func newRegister(initial history.Value, ops []history.Op) *register {
	r := &register{initial: initial, nodes: map[history.NodeID]bool{}, reads: map[history.Value][]history.Op{}, stored: map[history.Value][]*history.Op{}, replaced: map[history.Value]bool{}}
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
			if r.looks = append(r.looks, op); v != initial && r.reads[v] == nil {
				r.shown = append(r.shown, v)
			}
			r.reads[v] = append(r.reads[v], op)
		}
	}
	return r
}

// line is a value with those before it, as far back as each was replaced by a compare-and-set.
type line struct {
	values []history.Value
	began  int // when the write of the first one had ended; before everything where that is the initial value
	newest int // when the latest of these changes was asked for
}

// line returns a value with those before it, and false if the history does not tell them.
func (r *register) line(v history.Value) (line, bool) {
	l := line{began: -1, newest: -1}
	for !slices.Contains(l.values, v) {
		l.values = append(l.values, v)
		switch writers := r.stored[v]; {
		case len(writers) == 0:
			return l, v == r.initial
		case len(writers) > 1 || v == r.initial:
			return l, false
		default:
			l.newest = max(l.newest, writers[0].Invoke)
			if writers[0].In.F == history.Write {
				l.began = writers[0].Complete
				return l, true
			}
			v = writers[0].In.Expect
		}
	}
	return l, false
}

// tell describes the last read of a value, and a later read that found an older value.
func (d *Dirty) tell(h history.History, change, read, later history.Op, l line) {
	d.Named = []history.Op{change, read, later}
	first := l.values[len(l.values)-1]
	text := fmt.Sprintf("%s, %s, found %s", later.Subject(), history.Lapse(later.Start-read.End, "later"), later.Out.Value)
	if len(l.values) > 1 {
		text += fmt.Sprintf("; compare-and-sets had led there from %s, and none of them found %s", first, d.Value)
	} else if first != history.Absent {
		text += fmt.Sprintf(", which had been there before anyone asked to store %s", d.Value)
	}
	if d.Certain {
		d.Sentences = []string{
			history.Sentence(fmt.Sprintf("dirty read: %s found %s, which then vanished; %s was never acknowledged", read.Subject(), d.Value, change.Request())),
			history.Sentence(text),
		}
	} else {
		d.Sentences = []string{
			history.Sentence(fmt.Sprintf("%s returned %s, which no later operation returned; %s was never acknowledged", read.Subject(), d.Value, change.Request())),
			history.Sentence(text),
			fmt.Sprintf("So either %s vanished, which makes that a dirty read, or %s was stale.", d.Value, later.Out.Value),
		}
	}
	d.Sentences = append(d.Sentences, around(h, read, later)...)
}
