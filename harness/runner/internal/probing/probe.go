package probing

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"senkei/harness/record/recovery"
	"senkei/history"
	"senkei/workloads"
)

// On a real clock, a probe begins the scripts of further old keys only for oldKeysTime. That bounds its cost to a
// healthy run. It does not apply to the keys on which a failure is left.
const oldKeysTime = 2 * time.Second

// groupsMax bounds the groups of batches' keys that a probe reads.
const groupsMax = 100

// Probe is a generator that demands again what a [Baseline] has seen the store do. It has five stages:
//
//  1. If the history leaves it open, surveys find out whether all nodes serve, or only the leader.
//  2. On new keys, each plain form of request has an effect through each node that owes it.
//  3. Each lasting watch delivers a new change, and the workload's keys are read and updated.
//  4. The variants, batches and range reads have an effect through each node that owes them.
//  5. The requests for single parts of the data work again; see repeats.go.
//
// A stage begins only once the one before is complete, so that one failure is not reported for every key.
//
// A probe overwrites the workload's keys. It must therefore follow the final reads and stay out of the history, where it
// could cover up a lost write.
type Probe struct {
	baseline *Baseline
	stages   []func(now time.Duration) // those that have not begun
	scripts  []*script                 // those that have begun, and are not done
	open     map[history.Process]*script

	waiting      []func() *script // the scripts of the workload's keys that have not begun
	waitingUntil time.Duration    // when they are given up, on a real clock
	suspects     int              // how many of them, from the first, are never given up
	hasRead      map[string]bool  // the workload's keys whose scripts have had a success

	updater       int // the position in Clients.Nodes of a node that has stored something
	hasStored     bool
	lastProgress  time.Duration
	hasServed     map[history.NodeID]bool
	intermittence intermittence

	isStopped bool
	failed    []*script // those that were failing when the probe was stopped
}

// NewProbe returns a probe that begins at the given time. The baseline takes no further operations.
func (b *Baseline) NewProbe(now time.Duration) *Probe {
	b.copies = b.countCopies()
	p := &Probe{
		baseline: b, open: map[history.Process]*script{}, lastProgress: now, hasServed: map[history.NodeID]bool{},
		hasRead: map[string]bool{}, intermittence: intermittence{failedAt: map[stepAttempt]time.Duration{}, lastServed: now},
	}

	switch {
	case b.isDataGone:
		// Operations on what is gone fail for good. Whether the store's promise allows that is judged elsewhere.
	case !b.HasStored() && b.failedUpdate.F != "":
		// The run proves nothing. One more update tells whether the faults or the requests are to blame.
		p.begin(&script{steps: []step{{form: form{function: b.failedUpdate.F}}}})
	default:
		p.stages = []func(time.Duration){p.beginSurveys, p.beginNewKeys, p.beginOldKeys, p.beginVariants, p.beginRepeats}
	}
	return p
}

func (p *Probe) beginSurveys(time.Duration) {
	b := p.baseline
	for _, requests := range [][]step{b.stepsOf(reading...), b.stepsOf(storing...)} {
		if len(requests) == 0 || b.clients.AskLeader || len(b.clients.Nodes) == 1 {
			continue
		}
		s := &script{steps: b.surveySteps(requests[0]), survey: b.sharingOf(requests[0].form)}
		if s.survey.isShared && !s.survey.hasFollowers() {
			continue
		}

		// An old leader may have passed requests on for a while, and so made a streak with the new one.
		s.survey.isShared = false
		clear(s.survey.streaks)

		// Some stores take the read of a new key for an error.
		isWritten := func(key string) bool { return b.keys[key].updates > 0 }
		if i := slices.IndexFunc(b.order, isWritten); i >= 0 && requests[0].isReadOnly() && !b.readsEmptyKeys {
			s.oldKey = b.order[i]
		}
		p.begin(s)
	}
}

func (p *Probe) beginNewKeys(time.Duration) {
	b := p.baseline
	p.hasStored = false // a store may accept the survey's updates, and no more

	stepsThrough := func(n history.NodeID) []step { return append(b.readSteps("", true, n), b.updateSteps("", n, n)...) }
	for i, steps := range throughEach(b.clients.Nodes, stepsThrough) {
		p.begin(&script{steps: steps, via: i})
	}

	// The workload leaves locks held. Whether their refusals can be judged depends on whether they can be freed.
	lock := b.stepsOf(history.Acquire, history.Release)
	if len(lock) == 2 && b.clients.Object != history.OnLease && b.clients.Count > 1 {
		lock[1].demand = anyResult
		p.begin(&script{steps: lock})
	}
}

func (p *Probe) beginOldKeys(now time.Duration) {
	b, nodes := p.baseline, p.baseline.clients.Nodes
	p.waitingUntil = now + oldKeysTime

	for _, id := range slices.Sorted(maps.Keys(b.watches)) {
		w, steps := b.watches[id], b.stepsOf(history.Write, history.Follow)
		if len(steps) == 2 && b.served(history.Follow, w.node) {
			w.cursor.After = min(w.cursor.After, cmp.Or(w.abandoned, w.cursor.After))
			if b.reads.isShared && !b.clients.AskLeader {
				steps[1].node = w.node
			}
			p.begin(&script{steps: steps, watch: w, via: max(0, slices.Index(nodes, w.node))})
		}
	}

	// The keys on which a failure is left come first.
	keys := slices.Clone(b.order)
	rank := func(key string) int { return -min(1, len(b.keys[key].failures)) }
	slices.SortStableFunc(keys, func(x, y string) int { return rank(x) - rank(y) })

	for i, key := range keys {
		if len(b.keys[key].failures) > 0 {
			p.suspects++
		}
		p.waiting = append(p.waiting, func() *script {
			return &script{steps: b.oldKeySteps(key, nodes[i%len(nodes)]), oldKey: key, via: p.updater}
		})
	}
}

// beginRereads reads the workload's keys that the probe has not reached, the newest first. A store may show its last
// writes only after a further update, and they would otherwise count as lost. These reads demand nothing.
func (p *Probe) beginRereads(now time.Duration) {
	b := p.baseline
	if !p.hasStored {
		return
	}
	p.waitingUntil, p.suspects = now+oldKeysTime, 0

	for _, key := range slices.Backward(b.order) {
		if p.hasRead[key] {
			continue
		}
		p.waiting = append(p.waiting, func() *script {
			return &script{steps: p.rereadSteps(), oldKey: key}
		})
	}
}

// rereadSteps returns the steps that read a key through each node that serves. One is not enough, because a node may pass
// updates on without applying them.
func (p *Probe) rereadSteps() (steps []step) {
	b := p.baseline
	for _, n := range b.clients.Nodes {
		for _, read := range b.stepsOf(reading...) {
			if p.hasServed[n] {
				read.node = n
				steps = append(steps, read)
			}
		}
	}
	return demanding(anyResult, steps)
}

func (p *Probe) beginVariants(time.Duration) {
	b := p.baseline

	// The groups are read first, because a batch could repair one.
	var reads []step
	for _, prefix := range b.groups[:min(len(b.groups), groupsMax)] {
		reads = append(reads, b.rangeSteps(prefix)...)
	}
	steps := append(b.inTurn(b.clients.Nodes, "", reads), b.inTurn(b.clients.Nodes, "", b.variantSteps())...)
	p.begin(&script{steps: steps, via: p.updater})
}

func (p *Probe) begin(s *script) {
	if !s.isDone() {
		p.scripts = append(p.scripts, s)
	}
}

// Next implements workloads.Generator.
func (p *Probe) Next(v workloads.View) workloads.Next {
	if p.isStopped {
		return workloads.Next{Status: workloads.Pending}
	}
	p.advance(v.Now)
	if len(p.scripts) == 0 {
		return workloads.Next{Status: workloads.Exhausted}
	}

	var wake time.Duration
	for _, s := range p.scripts {
		switch {
		case s.isOpen:
		case s.due > v.Now:
			if wake == 0 || s.due < wake {
				wake = s.due
			}
		default:
			if client, ok := p.clientFor(s, v.Free); ok {
				s.isOpen, s.sender, p.open[client.Process] = true, client, s
				client.Node = p.target(s)
				return workloads.Next{Status: workloads.Ready, Client: client, Input: s.request(p.baseline)}
			}
		}
	}
	return workloads.Next{Status: workloads.Pending, At: wake}
}

// advance begins the scripts whose turn has come.
func (p *Probe) advance(now time.Duration) {
	clients := p.baseline.clients
	for {
		// There are only as many scripts of old keys as clients, so that one that fails has the time for several tries.
		hasTime := now < p.waitingUntil || clients.OnVirtualTime || p.suspects > 0
		switch {
		case hasTime && len(p.waiting) > 0 && p.countOldKeyScripts() < clients.Count:
			p.begin(p.waiting[0]())
			p.waiting, p.suspects = p.waiting[1:], max(0, p.suspects-1)
		case len(p.scripts) == 0 && len(p.stages) > 0:
			p.stages[0](now)
			p.stages = p.stages[1:]
		default:
			return
		}
	}
}

func (p *Probe) countOldKeyScripts() (count int) {
	for _, s := range p.scripts {
		if s.oldKey != "" {
			count++
		}
	}
	return count
}

// target returns the node to which the next step of s goes.
func (p *Probe) target(s *script) history.NodeID {
	return cmp.Or(s.steps[s.at].node, p.baseline.clients.Nodes[s.via])
}

// clientFor returns the client that sends the next step of s, if it is free. Its own node may not be the target.
func (p *Probe) clientFor(s *script, free []workloads.Client) (_ workloads.Client, ok bool) {
	clients := p.baseline.clients
	target := p.target(s)
	hasOwnClient := slices.Contains(clients.Nodes[:min(len(clients.Nodes), clients.Count)], target)

	// A lock is released by the client that holds it, unless the release is forced.
	isRelease, isForced := s.steps[s.at].function == history.Release, s.forcesRelease()
	needsHolder := isRelease && !isForced && s.sender.Node == target

	for _, c := range free {
		if needsHolder && c.Slot != s.sender.Slot || isForced && c.Slot == s.sender.Slot {
			continue
		}
		if c.Node == target || !hasOwnClient || isForced {
			return c, true
		}
	}
	return workloads.Client{}, false
}

// Done implements workloads.Generator.
func (p *Probe) Done(op history.Op) {
	s := p.open[op.Process]
	delete(p.open, op.Process)
	s.isOpen = false
	if p.isStopped {
		return
	}

	p.baseline.nameClient(&op)
	if op.Outcome == history.OK && op.In.F != history.Follow { // a follow may not have reached the node
		p.hasServed[op.Node] = true
	}
	if op.Outcome == history.OK && s.survey == nil {
		p.hasRead[s.oldKey] = true
	}
	if formOf(op.In).stores() && hadEffect(op) {
		p.hasStored, p.updater = true, s.via
	}

	// A dequeue that makes room is no attempt at a step.
	if s.dequeuesDue > 0 {
		s.completeDequeue(op)
		return
	}

	p.intermittence.add(&s.steps[s.at], op)

	isFurthest := s.at == s.furthest
	progressed := s.complete(p.baseline, op)
	switch {
	case s.gap != nil && isFurthest:
		p.addCrossCheck(s, op, progressed)
	case progressed:
		p.lastProgress = op.End
	}
	p.scripts = slices.DeleteFunc(p.scripts, (*script).isDone)
}

// LastProgress returns the latest time at which the store did something that it had not yet done in this probe.
func (p *Probe) LastProgress() time.Duration { return p.lastProgress }

// HasServed reports whether a request of the probe has succeeded through node n.
func (p *Probe) HasServed(n history.NodeID) bool { return p.hasServed[n] }

// IsFailing reports whether some step has failed often enough to count as a gap, once the store's time is up.
func (p *Probe) IsFailing() bool {
	return slices.ContainsFunc(p.scripts, func(s *script) bool { return s.isFailing() && s.failures >= recovery.FailuresMin })
}
