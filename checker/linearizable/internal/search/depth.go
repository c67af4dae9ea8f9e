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
	seen         *configSet // visited configurations; each has its event in the high half of word 0
	stack        []frame
	frameOptions []option // the options of all frames, concatenated
	scratch      configuration
	started      bool
	deepest      int        // the furthest event that any configuration reached
	recordsPath  bool       // whether to record the path to the deepest configuration
	bestPath     []pathStep // that path, saved when the search backtracks from it
	isBest       bool       // whether the stack currently holds that path
}

// frame is an entry of the depth-first search's stack. It holds a search state to which the search can
// backtrack, and the moves (options) that are left to try from there.
//
// The options of all frames are stored back to back in Depth.frameOptions. A frame's options end where those of
// the next frame start.
type frame struct {
	config            int32 // index in Depth.seen
	from              int32 // index in Depth.frameOptions of its first option
	next              int32 // index in Depth.frameOptions of its first untried option
	stage             int8  // the next options to generate: see nextOption
	offeredCompleting bool  // whether stageApplyNow already offered the completing operation
}

// These are the values of frame.stage. When an operation is about to complete, the search generates its options
// in this order.
const (
	stageSkip     = iota // let the operation complete without applying it
	stageApplyNow        // apply the operation
	stageTryAll          // apply any operation that could take effect next
)

// pathStep records that the search applied one operation, and at which point in the history.
type pathStep struct {
	// op is normally the operation's index in Timeline.Ops.
	//
	// A negative op stands for an operation that never completes. Such operations are kept in groups of
	// identical ones, and ^op is the group's index in Timeline.crashed. The search applies the members of a
	// group in order, so there is no need to say which member it was.
	op int32
	// at is an index into Timeline.Events. The operation took effect just before that event.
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
	if len(d.frameOptions) > engine.CountMax {
		return engine.Beyond
	}
	return d.walker.bytes() + d.seen.bytes() + int64(cap(d.stack))*16 + int64(cap(d.frameOptions))*8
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
			d.frameOptions = d.frameOptions[:d.stack[len(d.stack)-1].from]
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
	// The next event is the completion of an operation that this search state has not applied, so the search
	// has to decide how that operation takes effect. Listing all the possibilities is costly, and one of the
	// obvious ones often works. So list them in stages, and go on to a stage only when the earlier ones have
	// failed.
	for completing := d.Events[d.at].Op; int(f.next) == len(d.frameOptions); f.stage++ {
		switch slot := d.slot[completing]; f.stage {
		case stageSkip:
			// The operation may have taken effect without a trace, like a write that was overwritten at once.
			// In that case, simply let it complete.
			if !has(d.must(c), slot) {
				d.frameOptions = append(d.frameOptions, option{op: applyNothing})
			}
		case stageApplyNow:
			// The obvious move is to apply the completing operation now.
			//
			// Registers skip this stage. A write could destroy the value that a running compare-and-set
			// expects, so it is better to try such a compare-and-set first, as the last stage does.
			if d.isCell || !has(d.may(c), slot) {
				break
			}
			if next, ok := d.try(c, completing); ok {
				d.frameOptions = append(d.frameOptions, option{completing, next})
				f.offeredCompleting = true
			}
		case stageTryAll:
			// Try all remaining operations that could take effect next.
			for _, o := range d.candidates(c, completing) {
				if !f.offeredCompleting || o.op != completing {
					d.frameOptions = append(d.frameOptions, o)
				}
			}
		default:
			return option{}, false
		}
	}
	f.next++
	return d.frameOptions[f.next-1], true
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
	from := int32(len(d.frameOptions))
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

// The method path returns the operations that the search applied to get from the start of the timeline to
// the top of the stack.
func (d *Depth) path() []pathStep {
	var list []pathStep
	for _, f := range d.stack {
		if f.next == f.from {
			continue // nothing has been tried there
		}
		if o := d.frameOptions[f.next-1].op; o != applyNothing {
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
