package recovery

import (
	"maps"
	"slices"
	"time"

	"senkei/history"
	"senkei/workloads"
)

// On a real clock, a probe begins the scripts of further old keys only for oldKeysTime. That bounds its cost to a
// healthy run.
const oldKeysTime = 2 * time.Second

// Probe is a generator that demands again what a [Baseline] has seen the store do. It has two stages:
//
//  1. On new keys, each kind of operation has an effect through each node that owes it.
//  2. Each lasting watch delivers a new change, and each kind of operation has an effect on the workload's keys.
//
// The second stage begins only once the first is complete, so that one failure is not reported for every key.
//
// A probe overwrites the workload's keys. It must therefore follow the final reads and stay out of the history, where it
// could cover up a lost write.
type Probe struct {
	baseline *Baseline
	scripts  []*script // those that have begun, and are not done
	open     map[history.Process]*script

	isSecondStage bool
	oldKeys       []string      // those whose scripts have not begun
	oldKeysUntil  time.Duration // when they are given up

	updater      int // the position in Clients.Nodes of the node that last stored something
	hasStored    bool
	lastProgress time.Duration
	isStopped    bool
}

// NewProbe returns a probe that begins at the given time. The baseline takes no further operations.
func (b *Baseline) NewProbe(now time.Duration) *Probe {
	p := &Probe{baseline: b, open: map[history.Process]*script{}, lastProgress: now}
	switch {
	case b.isDataGone:
		// Operations on what is gone fail for good. Whether the store's promise allows that is judged elsewhere.
		p.isSecondStage = true
	case !b.HasStored() && b.failedUpdate.F != "":
		// The run proves nothing. One more update tells whether the faults or the requests are to blame.
		p.begin(&script{steps: []step{{kind: kindOf(b.failedUpdate)}}})
		p.isSecondStage = true
	default:
		p.beginNodes()
	}
	return p
}

// beginNodes begins the scripts of the first stage.
func (p *Probe) beginNodes() {
	b := p.baseline
	for i, n := range b.clients.Nodes {
		if steps := b.steps(); b.pin(steps, n) {
			p.begin(&script{steps: steps, via: i})
		}
	}
	if len(p.scripts) == 0 {
		p.begin(&script{steps: b.steps()})
	}

	// A follower need not serve, but it must not hang.
	reads := b.readSteps()
	if len(reads) == 0 || b.clients.AskLeader || b.sharing.isShared(reads[0].kind) || !b.sharing.followersAnswer() {
		return
	}
	for _, n := range b.clients.Nodes {
		p.begin(&script{steps: []step{{kind: reads[0].kind, node: n, needsOnlyAnswer: true}}})
	}
}

// beginWatches begins a script for each lasting watch on a node whose watches have delivered a change.
func (p *Probe) beginWatches() {
	b := p.baseline
	write, follow := kind(history.Write), kind(history.Follow)
	for _, id := range slices.Sorted(maps.Keys(b.watches)) {
		w := b.watches[id]
		if b.kinds[write] == nil || !b.served(follow, w.node) {
			continue
		}
		steps := []step{{kind: write}, {kind: follow}}
		b.pin(steps[1:], w.node)
		p.begin(&script{steps: steps, watch: w, via: max(0, slices.Index(b.clients.Nodes, w.node))})
	}
}

// beginOldKey begins the script of the next old key.
func (p *Probe) beginOldKey() {
	b := p.baseline
	s := &script{oldKey: p.oldKeys[0], via: p.updater}
	p.oldKeys = p.oldKeys[1:]
	if b.sharing.updates.isShared {
		s.via = len(p.oldKeys) % len(b.clients.Nodes) // so that all clients have work
	}

	// The key may have been damaged since its final read, on any node, and an update could repair it.
	var reads []step
	for _, n := range b.clients.Nodes {
		if steps := b.readSteps(); b.pin(steps, n) {
			reads = append(reads, steps...)
		}
	}
	if len(reads) == 0 {
		reads = b.readSteps()
	}

	// Updating every key through every node would take too long. A node is singled out only if it has left a failure on
	// this key.
	var updates []step
	for _, n := range b.clients.Nodes {
		if steps := b.steps(); b.keys[s.oldKey].hasFailureOn(n) && b.pin(steps, n) {
			updates = append(updates, steps...)
		}
	}
	if len(updates) == 0 {
		updates = b.steps()
	}

	s.steps = append(reads, updates...)
	s.mayBeHeld = b.keys[s.oldKey].holders > 0
	p.begin(s)
}

func (p *Probe) begin(s *script) {
	s.slot = -1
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
				s.isOpen, s.slot, p.open[client.Process] = true, client.Slot, s
				return workloads.Next{Status: workloads.Ready, Client: client, Input: s.request(p.baseline)}
			}
		}
	}
	return workloads.Next{Status: workloads.Pending, At: wake}
}

// advance begins the scripts whose turn has come.
func (p *Probe) advance(now time.Duration) {
	if len(p.scripts) == 0 && !p.isSecondStage {
		p.isSecondStage = true
		p.oldKeys, p.oldKeysUntil = p.baseline.keysBySuspicion(), now+oldKeysTime
		p.beginWatches()
	}

	// There is one script of an old key for each client, so that a script that fails has the time for several tries.
	running := 0
	for _, s := range p.scripts {
		if s.oldKey != "" {
			running++
		}
	}
	hasTime := now < p.oldKeysUntil || p.baseline.clients.OnVirtualTime
	for ; running < p.baseline.clients.Count && len(p.oldKeys) > 0 && hasTime; running++ {
		p.beginOldKey()
	}
}

// clientFor returns the client that sends the next step of s, if it is free.
func (p *Probe) clientFor(s *script, free []workloads.Client) (_ workloads.Client, ok bool) {
	clients := p.baseline.clients
	target := s.target(clients)
	hasOwnClient := slices.Contains(clients.Nodes[:min(len(clients.Nodes), clients.Count)], target)

	// A lock is released by the client that holds it.
	isRelease := s.steps[s.at].kind.is(history.Release) && s.slot >= 0
	needsHolder := isRelease && clients.Nodes[s.slot%len(clients.Nodes)] == target

	for _, c := range free {
		if needsHolder && c.Slot != s.slot {
			continue
		}
		if c.Node == target || !hasOwnClient {
			c.Node = target
			return c, true
		}
	}
	return workloads.Client{}, false
}

// Done implements workloads.Generator.
func (p *Probe) Done(op history.Op) {
	s := p.open[op.Process]
	delete(p.open, op.Process)

	if kindOf(op.In).stores() && hadEffect(op) {
		p.hasStored, p.updater = true, s.via
	}
	if s.complete(p.baseline, op) {
		p.lastProgress = op.End
	}
	if s.isDone() {
		p.scripts = slices.DeleteFunc(p.scripts, (*script).isDone)
	}
}

// Stop makes the probe issue no further operations. It still takes in those that are open.
func (p *Probe) Stop() { p.isStopped = true }

// LastProgress returns the latest time at which the store did something that it had not yet done in this probe.
func (p *Probe) LastProgress() time.Duration { return p.lastProgress }

// IsFailing reports whether some demand has been refused often enough to blame the store, once its time is up.
func (p *Probe) IsFailing() bool {
	return slices.ContainsFunc(p.scripts, func(s *script) bool { return s.failures >= FailuresMin })
}

// Finish adds the demands that the store has not met to the record. until is when the probe ended.
func (p *Probe) Finish(r *Record, until time.Duration) {
	b := p.baseline
	writes := WriteProbe{LastWrite: b.lastUpdate, Succeeded: p.hasStored, Until: until}

	for _, s := range p.scripts {
		if s.failures == 0 { // the clients were busy with scripts that failed
			continue
		}
		gap := s.gap(until)
		if p.hasStored || !s.failedStep.kind.stores() {
			r.Gaps = r.Gaps.With(gap)
			continue
		}

		// A store that takes no update at all is read-only, whichever kinds were tried through whichever nodes.
		writes.Failures += gap.Failures
		writes.Unclear, writes.Cause = gap.Unclear, gap.Cause
	}

	if writes.Failures > 0 || writes.Succeeded && !b.HasStored() {
		r.Writes = &writes
	}
}
