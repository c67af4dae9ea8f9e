package search

import (
	"context"
	"senkei/checker/linearizable/engine"
	"senkei/history"
)

// Depth is a depth-first search for a legal order. It linearizes just in time, which means that it delays
// each operation for as long as it can. When it reaches the completion of an operation that has not taken
// effect, it applies that operation, possibly after some other open ones (Lowe, "Testing for
// linearizability", Concurrency and Computation 29, 2017, section 3.2, after Wing and Gong, 1993).
//
// The search remembers the states that it has visited. Each of them is small, however long the history is,
// because it needs bits only for the operations that are still running.
type Depth struct {
	*walker
	seen        *configSet // visited configurations; each has its event in the high half of word 0
	stack       []frame
	choices     []option // the options of all frames, concatenated
	scratch     configuration
	started     bool
	deepest     int        // the furthest event that any configuration reached
	recordsPath bool       // whether to record the path to the deepest configuration
	bestPath    []pathStep // that path, saved when the search backtracks from it
	isBest      bool       // whether the stack currently holds that path
}

// frame is one configuration on the search's current path, together with its options. An option is one way to
// continue from the configuration; see nextOption.
//
// The options of all frames are stored back to back in Depth.choices. A frame's options end where those of
// the next frame start.
type frame struct {
	config        int32 // index in Depth.seen
	from          int32 // index in Depth.choices of its first option
	next          int32 // index in Depth.choices of its first untried option
	stage         int8  // the next options to generate: see nextOption
	offeredWanted bool  // whether stage 1 already offered the completing operation
}

// pathStep records that the search applied one operation, and at which point in the history.
type pathStep struct {
	// op identifies the operation, normally as an index into Timeline.Ops. Operations that never complete are
	// grouped with identical ones, and are identified only by group: the negative value ^n means the first
	// operation in the group Timeline.crashed[n] that has not been applied yet.
	op int32
	// `at` is an index into Timeline.Events. The operation took effect just before that event.
	at int
}

// NewDepth returns a depth-first search of t.
func NewDepth(o engine.Object, t *Timeline) *Depth {
	w := newWalker(o, t)
	return &Depth{walker: w, seen: newConfigSet(w.layout), scratch: w.initialConfig()}
}

func (d *Depth) Name() string { return "depth-first search" }
func (d *Depth) Reached() int { return d.deepest }

// bytes estimates the memory that the search holds, excluding the timeline.
func (d *Depth) bytes() int64 {
	if len(d.choices) > engine.CountMax {
		return engine.Beyond
	}
	return d.walker.bytes() + d.seen.bytes() + int64(cap(d.stack))*16 + int64(cap(d.choices))*8
}

// Turn implements engine.Engine. It continues the backtracking search for about the given number of steps.
// The answer is Legal as soon as the search gets to the end of the history, and Illegal once it has tried
// every alternative.
func (d *Depth) Turn(ctx context.Context, steps int, bytes int64) engine.Answer {
	if !d.started {
		d.started = true
		if !d.pushNext() {
			return engine.Legal
		}
	}
	until := d.steps + steps
	for n := 1; len(d.stack) > 0; n++ {
		if n%engine.Between == 0 {
			if a := engine.Spent(ctx, d.bytes(), bytes); a != engine.Undecided {
				return a
			}
			if d.steps >= until {
				return engine.Undecided
			}
		}
		o, ok := d.nextOption()
		if !ok {
			d.saveBestPath()
			d.choices = d.choices[:d.stack[len(d.stack)-1].from]
			d.stack = d.stack[:len(d.stack)-1]
			continue
		}
		d.steps++ // charge a step even if the option does not call the model
		if o.op == applyNothing {
			d.passCompletion(d.scratch, d.slot[d.Events[d.at].Op])
		} else {
			d.apply(d.scratch, o)
		}
		if !d.pushNext() {
			return engine.Legal
		}
	}
	return engine.Illegal
}

// nextOption returns the next untried way to continue from the search state on top of the stack, and copies
// that state to d.scratch. It returns false if all ways have been tried.
func (d *Depth) nextOption() (option, bool) {
	f := &d.stack[len(d.stack)-1]
	c := d.seen.at(int(f.config))
	d.rewind(int(c[0] >> 32))
	copy(d.scratch, c)
	// The search stands at the completion of the operation `wanted`, and has to get past it. Generate the
	// ways to do so in three stages, because the cheap early ones often suffice.
	for wanted := d.Events[d.at].Op; int(f.next) == len(d.choices); f.stage++ {
		switch slot := d.slot[wanted]; f.stage {
		case 0:
			// Move on without applying `wanted`, if it does not have to take effect.
			if !has(d.must(c), slot) {
				d.choices = append(d.choices, option{op: applyNothing})
			}
		case 1:
			// Apply `wanted` right away. On a register, leave that to the next stage, which first tries any
			// compare-and-set that needs the current value.
			if d.isCell || !has(d.may(c), slot) {
				break
			}
			if next, ok := d.try(c, wanted); ok {
				d.choices = append(d.choices, option{wanted, next})
				f.offeredWanted = true
			}
		case 2:
			// Try all remaining operations that could take effect next.
			for _, o := range d.candidates(c, wanted) {
				if !f.offeredWanted || o.op != wanted {
					d.choices = append(d.choices, o)
				}
			}
		default:
			return option{}, false
		}
	}
	f.next++
	return d.choices[f.next-1], true
}

// pushNext moves the search state in d.scratch forward through the history, until there is a choice to make.
// It then pushes the state on the stack, unless the search has already visited a state that is at least as
// good. pushNext returns false if it reaches the end of the history.
func (d *Depth) pushNext() bool {
	d.scratch[0] = d.scratch[0] << 32 >> 32
	if !d.advance(d.scratch) {
		return false
	}
	d.scratch[0] |= uint64(d.at) << 32
	n, isNew := d.seen.add(d.scratch)
	if !isNew {
		return true
	}
	if d.at > d.deepest {
		d.deepest, d.isBest = d.at, true
	}
	from := int32(len(d.choices))
	d.stack = append(d.stack, frame{config: int32(n), from: from, next: from})
	return true
}

// saveBestPath copies the search's current sequence of choices to d.bestPath, if that sequence got further
// through the history than any other. It must be called before the search backtracks.
func (d *Depth) saveBestPath() {
	if d.recordsPath && d.isBest {
		d.bestPath = d.path()
	}
	d.isBest = false
}

// The method `path` returns the operations that the search applied to get from the start of the timeline to
// the top of the stack.
func (d *Depth) path() []pathStep {
	var list []pathStep
	for _, f := range d.stack {
		if f.next == f.from {
			continue // nothing has been tried there
		}
		if o := d.choices[f.next-1].op; o != applyNothing {
			list = append(list, pathStep{op: o, at: int(d.seen.at(int(f.config))[0] >> 32)})
		}
	}
	return list
}

// Order returns the legal order that the search found, as indices into d.Ops.
func (d *Depth) Order() []int32 {
	return linearize(d.object, d.Timeline, d.path(), len(d.Events))
}

// Furthest runs a depth-first search for about the given number of steps. It returns the partial
// linearization that got furthest through the history, as indices into ops.
func Furthest(ctx context.Context, o engine.Object, ops []history.Op, steps int, bytes int64) []int32 {
	o = o.Prepared(ops)
	t := NewTimeline(ops, o.Kind)
	d := NewDepth(o, t)
	d.recordsPath = true
	d.Turn(ctx, steps, bytes)
	d.saveBestPath()
	return linearize(o, t, d.bestPath, d.deepest)
}
