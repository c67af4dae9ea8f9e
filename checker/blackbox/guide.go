package blackbox

import (
	"slices"
	"sort"
)

// A moment is a guess about when operations take effect.
type moment uint8

const (
	atReturn moment = iota // replies are fast, and requests wait
	atCall                 // requests are fast, and replies wait
	halfway
	moments // the number of moments
)

// A guide lists the operations of a partition in the order in which they would take effect if each did so at the same
// moment of its interval. That order respects real time. It leaves out the operations that probably timed out.
//
// The list is built on demand, because most guides are abandoned after a few operations.
type guide struct {
	*timeline
	moment moment
	order  []int32
	called int // how many of timeline.calls have been sorted into order
	final  int // no later call can change order[:final]
}

// at returns the i-th operation, or "none" if the guide has no more than i.
func (g *guide) at(i int) int32 {
	if i >= g.final {
		g.extend(i)
		if i >= g.final {
			return none
		}
	}
	return g.order[i]
}

// extend sorts in further calls until order[i] is final, or no call is left.
func (g *guide) extend(i int) {
	for ; g.final <= i && g.called < len(g.calls); g.called++ {
		op := g.calls[g.called]
		for g.final < len(g.order) && g.timeOf(g.order[g.final]) <= g.ops[op].Call {
			g.final++
		}
		if g.seemsTimedOut(op) {
			continue
		}
		open, time := g.order[g.final:], g.timeOf(op)
		later := sort.Search(len(open), func(j int) bool { return g.timeOf(open[j]) > time })
		g.order = slices.Insert(withRoom(g.order, 1), g.final+later, op)
	}
	if g.called == len(g.calls) {
		g.final = len(g.order)
	}
}

// add appends an operation that the guide has left out. All of the guide must have been read.
func (g *guide) add(op int32) {
	g.order = append(g.order, op)
	g.final++
}

// timeOf returns the time at which the guide expects op to take effect.
func (g *guide) timeOf(op int32) int64 {
	call, ret := g.ops[op].Call, g.ops[op].Return
	switch g.moment {
	case atCall:
		return call
	case atReturn:
		return ret
	default:
		return call + int64(uint64(ret-call)/2) // the difference can exceed an int64
	}
}
