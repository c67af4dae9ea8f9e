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

// The full script of a register has ten steps or more, so a workload with short-lived keys would be outweighed by its
// probe. Therefore only fullKeysMin registers get that script, or one for every opsPerFullKey operations of the workload if
// that is more. The others get [Baseline.briefKeySteps].
const fullKeysMin, opsPerFullKey = 10, 100

// Probe is a generator that demands again what a [Baseline] has seen the store do. It has four stages:
//
//  1. If necessary, surveys find out whether all nodes serve, or only the leader.
//  2. On new keys, each kind of operation has an effect through each node that owes it.
//  3. If some of the workload's keys seemed full, an update finds out whether they are.
//  4. Each lasting watch delivers a new change, and each kind of operation has an effect on the workload's keys. If those
//     are very many, most are read, and get only a write, or the updates again that have failed on them.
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

	oldKeys      []string      // those whose scripts have not begun
	oldKeysUntil time.Duration // when they are given up, on a real clock
	fullKeysLeft int           // how many more of them get the full script

	updater      int // the position in Clients.Nodes of a node that has stored something
	hasStored    bool
	lastProgress time.Duration
	isStopped    bool

	intermittence intermittence
}

// NewProbe returns a probe that begins at the given time. The baseline takes no further operations.
func (b *Baseline) NewProbe(now time.Duration) *Probe {
	b.restrictions = b.findRestrictions()
	p := &Probe{baseline: b, open: map[history.Process]*script{}, lastProgress: now}
	p.intermittence.lastServed = now

	switch {
	case b.isDataGone:
		// Operations on what is gone fail for good. Whether the store's promise allows that is judged elsewhere.
	case !b.HasStored() && b.failedUpdate.F != "":
		// The run proves nothing. One more update tells whether the faults or the requests are to blame.
		p.begin(&script{steps: []step{{kind: kindOf(b.failedUpdate)}}})
	default:
		p.stages = []func(time.Duration){p.beginSurveys, p.beginNodes, p.beginFullKeys, p.beginWatchesAndOldKeys}
	}
	return p
}

func (p *Probe) beginSurveys(time.Duration) {
	for _, v := range p.baseline.surveys() {
		p.begin(v.script())
	}
}

func (p *Probe) beginNodes(time.Duration) {
	b := p.baseline
	p.hasStored = false // a store may accept the survey's updates, and no more

	p.beginThroughEachNode(b.newKeySteps)
	p.beginThroughEachNode(b.multiKeySteps)

	// The workload leaves locks held. Whether their refusals can be judged depends on whether they can be freed.
	lock := b.stepsOf(kind(history.Acquire), kind(history.Release))
	if len(lock) == 2 && b.clients.Object != history.OnLease && b.clients.Count > 1 {
		lock[1].isForced = true
		p.begin(&script{steps: lock})
	}

	// A follower need not serve, but it must not hang.
	for _, k := range b.kindsToAnswer() {
		for _, n := range b.clients.Nodes {
			p.begin(&script{steps: []step{{kind: k, node: n, needsOnlyAnswer: true}}})
		}
	}
}

// beginThroughEachNode begins a script for each node that owes one of its steps. If none does, any node may serve them.
func (p *Probe) beginThroughEachNode(stepsThrough func(history.NodeID) []step) {
	isPinned := func(s step) bool { return s.node != "" }

	before := len(p.scripts)
	for i, n := range p.baseline.clients.Nodes {
		if steps := stepsThrough(n); slices.ContainsFunc(steps, isPinned) {
			p.begin(&script{steps: steps, via: i})
		}
	}
	if len(p.scripts) == before {
		p.begin(&script{steps: stepsThrough("")})
	}
}

// beginFullKeys tries one update on a few of the keys that seemed full. An election that happens to fail the last updates
// of a key looks the same in the history, and must not exempt all old keys from updates.
func (p *Probe) beginFullKeys(time.Duration) {
	b := p.baseline
	updates := b.stepsOf(storingKinds...)
	if len(updates) == 0 || updates[0].kind.is(history.Acquire) { // a lock holds nothing that could fill it
		return
	}
	update := step{kind: updates[0].kind, mayBeFull: true}

	keys := b.keysThatSeemFull()
	for _, key := range keys[:min(len(keys), b.clients.Count)] {
		// The reads come first, because the update could repair the key.
		p.begin(&script{steps: append(b.oldKeyReads(key), update), oldKey: key, via: p.updater})
	}
}

func (p *Probe) beginWatchesAndOldKeys(now time.Duration) {
	b := p.baseline
	p.oldKeys, p.oldKeysUntil = b.keysBySuspicion(), now+oldKeysTime
	p.fullKeysLeft = max(fullKeysMin, b.operations/opsPerFullKey)

	write, follow := b.stepsOf(kind(history.Write)), b.stepsOf(kind(history.Follow))
	for _, id := range slices.Sorted(maps.Keys(b.watches)) {
		w := b.watches[id]
		if len(write) > 0 && b.served(kind(history.Follow), w.node) {
			via := max(0, slices.Index(b.clients.Nodes, w.node))
			p.begin(&script{steps: slices.Concat(write, b.pin(w.node, follow)), watch: w, via: via})
		}
	}
}

// beginOldKey begins the script of the next old key.
func (p *Probe) beginOldKey() {
	b := p.baseline
	key := p.oldKeys[0]
	p.oldKeys = p.oldKeys[1:]

	via := p.updater
	if b.sharing.updates.isShared {
		via = len(p.oldKeys) % len(b.clients.Nodes) // so that all nodes have their turn
	}

	var steps []step
	if p.fullKeysLeft > 0 || !b.canProbeBriefly() {
		p.fullKeysLeft--
		steps = b.oldKeySteps(key, b.clients.Nodes[via])
	} else {
		steps = b.briefKeySteps(key, b.clients.Nodes[via])
	}
	p.begin(&script{steps: steps, oldKey: key, via: via, mayBeHeld: b.keys[key].holders > 0})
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
				client.Node = s.target(p.baseline.clients)
				return workloads.Next{Status: workloads.Ready, Client: client, Input: s.request(p.baseline)}
			}
		}
	}
	return workloads.Next{Status: workloads.Pending, At: wake}
}

// advance begins the scripts whose turn has come.
func (p *Probe) advance(now time.Duration) {
	for len(p.scripts) == 0 && len(p.stages) > 0 {
		p.stages[0](now)
		p.stages = p.stages[1:]
	}

	// There are only as many scripts of old keys as clients, so that one that fails has the time for several tries.
	clients := p.baseline.clients
	hasTime := now < p.oldKeysUntil || clients.OnVirtualTime
	for hasTime && len(p.oldKeys) > 0 && p.countOldKeyScripts() < clients.Count {
		p.beginOldKey()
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

// clientFor returns the client that sends the next step of s, if it is free. Its own node may not be the target.
func (p *Probe) clientFor(s *script, free []workloads.Client) (_ workloads.Client, ok bool) {
	clients := p.baseline.clients
	target := s.target(clients)
	hasOwnClient := slices.Contains(clients.Nodes[:min(len(clients.Nodes), clients.Count)], target)

	// A lock is released by the client that holds it, unless the release is forced.
	isRelease, isForced := s.steps[s.at].kind.is(history.Release), s.steps[s.at].isForced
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
	p.baseline.nameClient(&op)

	// A script that has started over must not lose the failure for which the probe was stopped to a read that only lags.
	if p.isStopped && s.isStale(op) {
		return
	}

	if kindOf(op.In).stores() && hadEffect(op) {
		p.hasStored, p.updater = true, s.via
	}
	p.intermittence.add(&s.steps[s.at], op)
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

// Patience returns how long after its last progress a store that has paused in this probe may just be pausing again.
func (p *Probe) Patience() time.Duration { return p.intermittence.patience() }

// IsFailing reports whether some demand has been refused often enough to blame the store, once its time is up.
func (p *Probe) IsFailing() bool {
	return slices.ContainsFunc(p.scripts, func(s *script) bool { return s.failures >= FailuresMin && !s.isWithinLag })
}

// Finish adds the demands that the store has not met to the record. until is when the probe ended.
func (p *Probe) Finish(r *Record, until time.Duration) {
	b := p.baseline
	writes := WriteProbe{LastWrite: b.lastUpdate, Succeeded: p.hasStored, Until: until}

	for _, s := range p.scripts {
		if s.failures == 0 || s.isWithinLag { // the probe ended because of another script
			continue
		}
		gap := s.gap(b, until)
		gap.MayBeChance = p.intermittence.isEvident() && gap.Kind != Silent
		if p.hasStored || !s.failedStep.kind.stores() {
			r.Gaps = Gaps(r.Gaps).With(gap)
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
