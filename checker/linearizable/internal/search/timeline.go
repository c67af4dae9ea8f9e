package search

import (
	"cmp"
	"math/bits"
	"reflect"
	"slices"

	"senkei/checker/model"
	"senkei/history"
)

// Timeline is the history of one key as a sequence of invocations and completions. While an operation is open, it
// occupies a slot: a small index that is reused after the operation completes. The status of all open operations
// therefore fits in a few bits, however long the history is.
//
// Crashed operations, which never complete, can be numerous, so they get no slots. They are grouped into classes of
// interchangeable operations, and the search only counts how many of each class have taken effect.
type Timeline struct {
	Ops     []history.Op // sorted by Invoke
	effects []effect     // by operation
	// class gives the same ID to operations that can stand in for each other while both are open, such as
	// two writes of 1. Read-only operations have "none".
	class     []int32
	slot      []int32 // by operation; none for crashed ones
	Events    []event
	optional  []bool         // by operation: whether it may complete without taking effect; may be nil
	slots     int            // the maximum number of slots in use at once
	crashed   []crashedClass // in order of first invocation
	crashedOf []int32        // by class: its index in crashed, or none
}

// none marks a missing operation, slot, class or state.
const none = int32(-1)

// event is the invocation or completion of an operation.
type event struct {
	Op   int32
	Ends bool
}

// crashedClass is a group of interchangeable operations that never complete. The search only counts how many
// of them have taken effect.
type crashedClass struct {
	members []int32 // operations, by Invoke
	word    int     // with shift, locates the class's counter in a configuration
	shift   uint
	width   uint // of the counter, in bits; the top bit is a guard and stays 0
}

// count returns how many of the operations in c.members have taken effect in one search state. counters is
// the part of that state that holds such counts, packed into bit fields.
func (c *crashedClass) count(counters []uint64) int32 {
	return int32(counters[c.word] >> c.shift & (1<<c.width - 1))
}

// opSignature holds everything about an update that matters to the model. Two updates with the same
// signature, such as two writes of 1, are interchangeable.
type opSignature struct {
	in           history.Input
	out          history.Output
	acknowledged bool
	blind        bool
}

// NewTimeline returns the timeline of ops, which must be sorted by Invoke and contain neither failed
// operations nor reads of unknown outcome.
func NewTimeline(ops []history.Op, kind func(*history.Op) model.Kind) *Timeline {
	t := &Timeline{
		Ops: ops, effects: make([]effect, len(ops)), class: make([]int32, len(ops)),
		slot: make([]int32, len(ops)), Events: make([]event, 0, 2*len(ops)),
	}
	// Give identical updates, such as two writes of 1, the same class number. Preallocate the map, because its
	// keys are large and growing it is slow. But cap the size, because even a long history may have only a few
	// distinct updates.
	classes := make(map[opSignature]int32, min(len(ops), 128))
	for i := range ops {
		op := &ops[i]
		t.effects[i], t.class[i], t.slot[i] = effectOf(kind(op)), none, none
		if t.effects[i] == observes {
			continue
		}
		a := opSignature{in: op.In, out: op.Out, acknowledged: op.Outcome == history.OK}
		if t.effects[i] == overwrites || t.effects[i] == extends {
			a = opSignature{in: op.In, blind: true} // the result is irrelevant
		}
		n, ok := classes[a]
		if !ok {
			n = int32(len(classes))
			classes[a] = n
		}
		t.class[i] = n
	}
	t.crashedOf = slices.Repeat([]int32{none}, len(classes))
	t.Order()
	t.assignSlots()
	t.packCounters()
	return t
}

// The Order method fills t.Events with the invocations and completions, sorted by position. It omits
// read-only operations that never complete, since they constrain nothing. [NewTimeline] calls it.
func (t *Timeline) Order() {
	ends := make([]int32, 0, len(t.Ops))
	for i := range t.Ops {
		if t.Ops[i].Complete != history.Never {
			ends = append(ends, int32(i))
		}
	}
	slices.SortStableFunc(ends, func(a, b int32) int { return cmp.Compare(t.Ops[a].Complete, t.Ops[b].Complete) })
	for i := range t.Ops {
		for len(ends) > 0 && t.Ops[ends[0]].Complete < t.Ops[i].Invoke {
			t.Events = append(t.Events, event{Op: ends[0], Ends: true})
			ends = ends[1:]
		}
		if t.Ops[i].Complete != history.Never || t.effects[i] != observes {
			t.Events = append(t.Events, event{Op: int32(i)})
		}
	}
	for _, i := range ends {
		t.Events = append(t.Events, event{Op: i, Ends: true})
	}
}

// assignSlots decides how a search state keeps track of each operation. An operation that completes gets a
// slot, a bit number that is reused after its completion. An operation that never completes would hold its
// slot forever, so it instead joins a group of identical operations in t.crashed, which share a counter.
func (t *Timeline) assignSlots() {
	var free []int32
	for _, e := range t.Events {
		switch {
		case e.Ends:
			free = append(free, t.slot[e.Op])
		case t.Ops[e.Op].Complete == history.Never:
			n := &t.crashedOf[t.class[e.Op]]
			if *n == none {
				*n = int32(len(t.crashed))
				t.crashed = append(t.crashed, crashedClass{})
			}
			t.crashed[*n].members = append(t.crashed[*n].members, e.Op)
		case len(free) > 0:
			t.slot[e.Op] = free[len(free)-1]
			free = free[:len(free)-1]
		default:
			t.slot[e.Op] = int32(t.slots)
			t.slots++
		}
	}
}

// packCounters lays out the counters in a search state. There is one counter for each group of identical
// operations that never complete, and it says how many of them have taken effect. To keep search states
// small, as many counters as fit share each 64-bit word.
func (t *Timeline) packCounters() {
	word, used := 0, uint(0)
	for i := range t.crashed {
		l := &t.crashed[i]
		l.width = uint(bits.Len(uint(len(l.members)))) + 1
		if used+l.width > 64 {
			word, used = word+1, 0
		}
		l.word, l.shift = word, used
		used += l.width
	}
}

// TimelineBytes returns an upper bound on the memory of a timeline with the given number of operations. The
// bound allows for two copies of the operations: the originals, and the copy that the model's Prune hint
// returns.
func TimelineBytes(ops int) int64 {
	const besides = 80
	return int64(ops) * (2*int64(reflect.TypeFor[history.Op]().Size()) + besides)
}
