package workloads

import (
	"math/rand/v2"
	"time"

	"senkei/checker/changes"
	"senkei/history"
)

// LastingWatch is like [Delete], but each node also serves watches of all keys, which stay open while it lags. They
// start at past, current and future revisions, and resume after errors; see [history.Cursor]. If the store supports
// them, batches and range reads take the place of some other operations.
//
// The workload's Property covers only the registers. The rest is checked by one of harness.RunProperties.
func LastingWatch() Workload {
	w := Delete()
	w.Name = "lasting-watch"
	w.Summary = "the same, with watches of all keys that stay open on each node, and must deliver every change in order; " +
		"also batches and range reads, if the store has them"
	w.Functions = append(w.Functions, history.Follow)
	w.Extras = []history.Func{history.Batch, history.Range}
	w.Property = changes.Registers{Watched: true}
	w.Phases = lastingWatchPhases
	return w
}

func lastingWatchPhases(o Options) Phases {
	r := newRegister(o)
	g := &watchers{
		Generator: &deleter{register: r}, openMax: max(1, o.Clients/4), first: map[history.NodeID]int{},
		extras: multiKeyRequests{options: o},
	}

	return Phases{
		Main:       Timed(g, o),
		Final:      func() Generator { return g.extras.finalReads(r.keys(), g.extras.groups) },
		FinalAfter: func(issued []history.Input) Generator { return g.extras.finalReads(keysOf(issued), groupsOf(issued)) },
		Retired:    r.isRetired,
	}
}

// Each node has one watch of each kind.
const (
	currentWatch = iota // starts at the newest revision, and lasts long
	futureWatch         // starts ahead of the store, and lasts until the store gets there
	pastWatch           // starts at an earlier revision, and soon starts again
	watchKinds
)

const (
	followPause  = 200 * time.Millisecond // between two operations of one watch
	watchTimeMax = time.Minute
	errorPenalty = 2 * time.Second // by which each error shortens a watch
	lookBackBits = 9               // a watch starts at most 1<<lookBackBits acknowledged changes ago
)

// watchers adds the operations of lasting watches to those of another generator.
type watchers struct {
	Generator
	watches   []lastingWatch         // by Cursor.Watch
	first     map[history.NodeID]int // the index of each node's first watch
	revisions []uint64               // of the latest acknowledged changes, ascending
	extras    multiKeyRequests

	// The watches must leave most clients and most requests to the other generator.
	open, openMax int
	requestsOwed  int
}

type lastingWatch struct {
	after     uint64
	due       time.Duration // of its next operation
	restartAt time.Duration // when it moves to a new starting revision
	isOpen    bool
}

func (g *watchers) Next(v View) Next {
	if len(v.Free) > 0 && len(g.revisions) > 0 && g.open < g.openMax && g.requestsOwed <= 0 {
		if next := g.follow(v, pick(v.Rand, v.Free)); next.Status == Ready {
			return next
		}
	}
	g.requestsOwed--
	next := g.Generator.Next(v)
	if next.Status == Ready && len(g.revisions) > 0 {
		next.Input = g.extras.substitute(v.Rand, next.Input, g.revisions)
	}
	return next
}

// follow returns the next operation of a random watch on c's node, if that is due.
func (g *watchers) follow(v View, c Client) Next {
	if _, known := g.first[c.Node]; !known {
		g.first[c.Node] = len(g.watches)
		g.watches = append(g.watches, make([]lastingWatch, watchKinds)...)
	}
	kind := v.Rand.IntN(watchKinds)
	id := g.first[c.Node] + kind
	w := &g.watches[id]
	if w.isOpen || v.Now < w.due {
		return Next{Status: Pending}
	}
	if w.restartAt <= w.due { // not v.Now: first collect the changes that have arrived meanwhile
		after, lifetime := g.drawStart(v.Rand, kind)
		w.after, w.restartAt = after, v.Now+followPause+lifetime
	}
	w.isOpen, w.due = true, v.Now+followPause
	g.open++
	g.requestsOwed = 3
	cursor := history.Cursor{Watch: uint64(id), After: w.after}
	return Next{Status: Ready, Client: c, Input: history.Input{F: history.Follow, Key: keyPrefix, Value: cursor.Value()}}
}

// drawStart chooses where a watch starts. Distances come from the revisions seen, since a store may count in any unit.
func (g *watchers) drawStart(rng *rand.Rand, kind int) (after uint64, lifetime time.Duration) {
	newest, past := drawPast(rng, g.revisions, lookBackBits)
	lifetime = watchTimeMax >> rng.IntN(4)
	switch kind {
	case currentWatch:
		return newest, lifetime
	case futureWatch:
		return newest + (newest-past+1)<<rng.IntN(8), lifetime
	default:
		return past, followPause
	}
}

// drawPast returns the newest of the ascending revisions, and one that is fewer than 1<<bits changes older. Short
// distances are the more likely.
func drawPast(rng *rand.Rand, revisions []uint64, bits int) (newest, past uint64) {
	last := len(revisions) - 1
	back := rng.IntN(2 << rng.IntN(bits))
	return revisions[last], revisions[max(0, last-back)]
}

func (g *watchers) Done(op history.Op) {
	if op.In.F != history.Follow {
		if n := len(g.revisions); op.Changed() && op.Out.Revision > 0 && (n == 0 || op.Out.Revision > g.revisions[n-1]) {
			g.revisions = append(g.revisions[max(0, n-1<<lookBackBits):], op.Out.Revision)
		}
		g.Generator.Done(op)
		return
	}
	id := op.In.Value.Cursor().Watch
	w := &g.watches[id]
	w.isOpen = false
	g.open--
	for c := range op.Out.Value.Changes() {
		w.after = c.Revision
		if id%watchKinds == futureWatch {
			w.restartAt = 0
		}
	}
	if oldest := op.Out.Revision; oldest > w.after+1 { // resume at the very edge of the compaction
		w.after, w.restartAt = oldest-1, max(w.restartAt, w.due+time.Second)
	}
	if op.Outcome != history.OK { // resume, but not for ever: the revision may be compacted
		w.due += followPause
		w.restartAt -= errorPenalty
	}
}
