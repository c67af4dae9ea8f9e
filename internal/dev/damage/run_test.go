package damage

import (
	"math/rand/v2"
	"slices"
	"time"

	"senkei/harness"
	"senkei/harness/record"
	"senkei/history"
	"senkei/workloads"
)

// This file records short runs of a correct store.

const (
	clients     = 3
	eventGap    = 5 * time.Millisecond
	recoverTime = 2 * time.Second
)

// run is a recorded run.
type run struct {
	history.History
	workload workloads.Workload
	test     record.Record
	states   []state // every state that the store has had
	executed []int   // by operation: the index of the state that it found

	probe       history.History // the reads that followed the final reads, if any
	hasComeBack bool            // the final reads found an old state, and the probe the latest one
	initial     []history.Op    // imaginary updates before the history, which store the objects' initial values
	isFile      bool            // the history is checked without the rest of the run
}

// isFinal reports whether op is one of the final reads. Of the pages of a log, only a node's last must be up to date.
func (r run) isFinal(op history.Op) bool {
	return !r.isMain(op) && !slices.ContainsFunc(r.Ops[op.ID+1:], func(later history.Op) bool {
		return later.In.F == history.Poll && later.In.Key == op.In.Key && later.Node == op.Node
	})
}

func (r run) isMain(op history.Op) bool { return op.Start < time.Duration(r.test.Time) }

// request is an operation that has been invoked, and has not completed.
type request struct {
	id     int
	in     history.Input
	result *result // nil until it takes effect
}

// recorder plays a run, one event at a time.
type recorder struct {
	run
	rng      *rand.Rand
	builder  *history.Builder
	now      time.Duration
	clients  []workloads.Client
	open     [clients]*request
	requests []history.Input // of all operations so far
	counter  int64           // the latest revision, token or ID
	durable  state           // what is left if a crash takes all that it may
}

// recordRun plays a run of w, of scale times a dozen operations or so.
//
// Each operation takes effect at a random moment between its two events. A few fail, or lose
// their answers. If the promise lets a crash take data, then a crash comes halfway.
func recordRun(rng *rand.Rand, w workloads.Workload, promise harness.Test, scale int) run {
	return recordScript(rng, w, promise, script{scale: scale, keyScale: 1})
}

// A script says how a run differs from the shortest correct one.
type script struct {
	scale    int                                  // multiplies the number of operations
	keyScale int                                  // multiplies the number of operations on each key
	halfway  func(*recorder, workloads.Generator) // is called in the middle of the run, unless it is nil
	ending   ending
}

// An ending says which state the store shows after the main phase.
type ending int

const (
	upToDate  ending = iota
	comesBack        // an old state to the final reads, and the latest one to the probe
	staysLost        // the same old state to both
)

// recordScript is like [record], but follows s.
func recordScript(rng *rand.Rand, w workloads.Workload, promise harness.Test, s script) run {
	r := &recorder{rng: rng, builder: history.NewBuilder(), durable: state{}}
	r.run = run{workload: w, test: record.Record{Test: promise}, states: []state{{}}}
	r.test.Workload, r.test.Clients, r.test.Recover = w.Name, clients, harness.Duration(recoverTime)
	if r.hasWatches() {
		r.test.With, r.test.DeleteRevisions = w.Extras, true
	}
	r.test.Nodes = []history.NodeID{"n1", "n2"}[:1+rng.IntN(2)]
	for slot := range clients {
		node := r.test.Nodes[slot%len(r.test.Nodes)]
		r.clients = append(r.clients, workloads.Client{Slot: slot, Process: history.Process(slot), Node: node})
	}

	half := 5 + rng.IntN(3)
	if w.Object == history.OnStore {
		half = 3
	} else if r.hasWatches() { // it has seven functions
		half = 8
	}
	half *= s.scale

	phases := w.Phases(workloads.Options{
		Clients: clients, Nodes: len(r.test.Nodes), Keys: 1, OpsPerKey: (8 + rng.IntN(8)) * s.keyScale,
		Reads: 0.45, TxnLength: 3, With: r.test.With,
	})
	r.playUntil(phases.Main, half)
	if r.test.Crash == record.KeepsAcknowledged || r.test.Crash == record.KeepsNothing {
		r.crash(phases.Main)
	}
	if s.halfway != nil {
		s.halfway(r, phases.Main)
	}
	r.playUntil(phases.Main, 2*half)
	for slot := range r.open {
		r.finish(phases.Main, slot)
	}
	r.test.Time = harness.Duration(r.tick())

	r.now += recoverTime
	latest := r.current()
	if s.ending != upToDate {
		r.rollBack()
	}
	r.History = r.readEverything(phases)
	r.test.Ended = time.Unix(1, 0)

	if s.ending != upToDate {
		if r.hasComeBack = s.ending == comesBack; r.hasComeBack {
			r.states = append(r.states, latest)
		}
		r.builder = history.NewBuilder()
		r.probe = r.readEverything(phases)
	}
	return r.run
}

// readEverything plays the final reads on each node, and returns the history that ends with them.
func (r *recorder) readEverything(phases workloads.Phases) history.History {
	for slot := range r.test.Nodes {
		for final := phases.Final(); r.invoke(final, slot) != workloads.Exhausted; {
			r.finish(final, slot)
		}
	}
	return r.builder.History(r.now)
}

func (r *recorder) tick() time.Duration {
	r.now += eventGap
	return r.now
}

func (r *recorder) current() state { return r.states[len(r.states)-1] }

// playUntil lets random clients take their next steps until the run has the given number of operations.
func (r *recorder) playUntil(g workloads.Generator, operations int) {
	for len(r.executed) < operations {
		slot := r.rng.IntN(clients)
		switch open := r.open[slot]; {
		case r.hasWatches() && r.rng.IntN(60) == 0:
			r.states = append(r.states, r.current().compacted())
			r.test.Compactions = append(r.test.Compactions, history.Period{From: r.tick(), To: r.tick()})
		case open == nil:
			r.invoke(g, slot)
		case r.rng.IntN(20) == 0:
			r.complete(g, slot, history.Unknown)
		case open.result == nil && r.rng.IntN(20) == 0:
			r.complete(g, slot, history.Failed)
		case open.result == nil && r.rng.IntN(2) == 0:
			r.takeEffect(open)
		default:
			r.finish(g, slot)
		}
	}
}

func (r *recorder) invoke(g workloads.Generator, slot int) workloads.Status {
	next := g.Next(workloads.View{Now: r.tick(), Free: r.clients[slot : slot+1], Rand: r.rng})
	if next.Status == workloads.Ready {
		r.builder.Invoke(next.Client.Process, next.Client.Node, next.Input, r.now)
		r.open[slot] = &request{id: len(r.executed), in: next.Input}
		r.executed = append(r.executed, len(r.states)-1)
		r.requests = append(r.requests, next.Input)
	}
	return next.Status
}

func (r *recorder) takeEffect(open *request) {
	choice := 1 + r.rng.Int64N(4)
	if !open.in.ReadOnly() {
		r.counter += 1 + r.rng.Int64N(2)
		choice = r.counter
	}
	open.result = new(execute(r.workload.Object, r.current(), open.in, choice))
	r.executed[open.id] = len(r.states) - 1
	r.states = append(r.states, open.result.next)
}

// finish answers the client's open request, if it has one.
func (r *recorder) finish(g workloads.Generator, slot int) {
	open := r.open[slot]
	if open == nil {
		return
	}
	if open.result == nil {
		r.takeEffect(open)
	}

	outcome := history.OK
	if open.result.isRefused {
		outcome = history.Failed
	}
	r.complete(g, slot, outcome)
}

func (r *recorder) complete(g workloads.Generator, slot int, outcome history.Outcome) {
	out, errText := history.Output{}, "no luck"
	if outcome == history.OK {
		out, errText = r.open[slot].result.out, ""
	}
	op := r.builder.Complete(r.clients[slot].Process, out, outcome, errText, r.tick())
	g.Done(op)

	r.open[slot] = nil
	if outcome == history.Unknown {
		r.clients[slot].Process += clients
	}
	if outcome == history.OK && !isLookup(op) && r.test.Crash == record.KeepsAcknowledged {
		r.durable = r.current()
	}
}

// crash kills all nodes. It mostly takes all the data that the promise lets it take.
func (r *recorder) crash(g workloads.Generator) {
	// Let the open reads see the open updates, which are about to lose their answers.
	for _, open := range r.open {
		if open != nil && open.result == nil && !open.in.ReadOnly() {
			r.takeEffect(open)
		}
	}
	for slot, open := range r.open {
		if open != nil && open.in.ReadOnly() {
			r.finish(g, slot)
		}
	}

	from := r.tick()
	r.builder.Inject(0, "kill", "all nodes killed", from)
	for slot, open := range r.open {
		if open != nil {
			r.complete(g, slot, history.Unknown)
		}
	}
	if r.rng.IntN(3) > 0 {
		r.states = append(r.states, r.durable)
	}
	r.builder.Heal(0, r.tick())

	if r.test.Crash == record.KeepsNothing {
		r.test.Outages = []record.Outage{{From: harness.Duration(from), To: harness.Duration(r.now)}}
	}
}

// isSmall reports whether the specification can try all orders quickly. An update of unknown outcome fits almost anywhere,
// and so does one without a revision in a sequence of changes.
func (r run) isSmall() bool {
	updates := filter(r.Ops, mayHaveUpdated)
	isCertain := func(op history.Op) bool { return succeeded(op) && (op.Out.Revision > 0 || !r.hasWatches()) }
	uncertain := len(updates) - len(filter(updates, isCertain))
	if r.hasWatches() && r.test.Crash == record.KeepsNothing { // the outage makes more of them uncertain
		uncertain++
	}
	return uncertain <= 2
}

// isThorough reports whether the run has all that a longer one is sure to have. Without that, it rightly proves nothing.
func (r run) isThorough() bool {
	main := filter(r.Ops, func(op history.Op) bool { return r.isMain(op) && succeeded(op) })
	overlap := func(a, b history.Op) bool {
		return a.In.Key == b.In.Key && !a.In.F.SpansKeys() && !inRealTime(a, b) && !inRealTime(b, a)
	}
	if !anyPair(main, overlap) || !slices.ContainsFunc(main, mayHaveUpdated) || !succeeded(r.Ops[len(r.Ops)-1]) {
		return false
	}
	for _, f := range slices.Concat(r.workload.Functions, r.test.With) {
		worked := func(op history.Op) bool { return op.In.F == f && (f != history.CAS || op.Out.Swapped) }
		if !slices.ContainsFunc(main, worked) {
			return false
		}
	}
	if r.hasWatches() {
		return !r.hasSilentWatches()
	}

	readsOwnWrite := anyPair(main, func(write, read history.Op) bool {
		return inSession(write, read) && write.Changed() && read.In == history.Input{F: history.Read, Key: write.In.Key}
	})
	return readsOwnWrite || r.workload.Object != history.OnRegister
}

// hasSilentWatches reports whether the run has lasting watches, and none of them has delivered a change.
func (r run) hasSilentWatches() bool {
	return r.hasWatches() && !slices.ContainsFunc(r.Ops, func(op history.Op) bool {
		return op.In.F == history.Follow && len(slices.Collect(op.Out.Value.Changes())) > 0
	})
}
