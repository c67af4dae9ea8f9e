package runner

import (
	"context"
	"errors"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/harness/record/recovery"
	"senkei/harness/runner/internal/probing"
	"senkei/nemesis"
	"senkei/workloads"
)

// This file gathers the evidence that package recovery demands, after the final reads. It first gives late failures
// their time to show. Then it runs the probe, and waits until every node has answered a poll.

const (
	// A store may fail only some time after a fault, as when it opens its port before it reads its files. So the nodes
	// run for soakTimeMin after a restart, before the probe begins. On virtual time, where waiting costs only the CPU
	// time of idle nodes, they run for up to soakTimeMax after any fault.
	soakTimeMin, soakTimeMax = 5 * time.Second, 30 * time.Second
	// probeTimeMin is how long a demand of the probe is tried at least, even if the time to recover is over.
	probeTimeMin = 5 * time.Second
)

const (
	phaseSoaking = "watching the nodes"
	phaseProbing = "probing"
)

// newBaseline returns an empty baseline for a run of t with the workload w.
func newBaseline(t record.Record, w workloads.Workload) *probing.Baseline {
	return probing.NewBaseline(probing.Clients{
		Nodes: t.ClientNodes(), Count: t.Clients, AskLeader: t.AsksLeader, Timeout: time.Duration(t.OpTimeout),
		Object: w.Object, Lag: t.PromiseFor(w.Property).Lag, OnVirtualTime: t.Traits().SimulatesPrograms(),
	})
}

// gatherEvidence records in Outcome.Recovery what worked before the faults, and does not work by the deadline. serves says
// whether any final read has succeeded. No operation may follow it.
func (r *run) gatherEvidence(ctx context.Context, serves bool, deadline time.Duration) error {
	if !r.test.MustRecover() {
		return nil
	}
	r.outcome.Recovery.Unreliable = r.baseline.IsUnreliable()

	if err := r.drive(ctx, phaseSoaking, r.lastFaultEnd()+r.soakTime(), r.hasDownNodes); err != nil {
		return err
	}

	// A store that serves nothing, or has lost a node, has failed already. All that it lacks besides would follow
	// from that.
	began := r.cluster.Now()
	probe := r.baseline.NewProbe(began)
	if serves && !r.hasDownNodes() {
		if err := r.runProbe(ctx, probe, deadline); err != nil {
			return err
		}
	}
	return r.awaitAnswers(ctx, probe, began, deadline)
}

// lastFaultEnd returns when the last fault was over. Routine maintenance counts too, although no scene waits for it.
func (r *run) lastFaultEnd() time.Duration {
	end, _ := r.injector.Stalled()
	for _, step := range r.injector.Applied() {
		end = max(end, min(step.At+step.For, r.cluster.Now()))
	}
	return end
}

// soakTime returns how long the nodes run after the last fault before they are probed.
func (r *run) soakTime() time.Duration {
	faults := r.injector.Attempted()
	restarts := func(s nemesis.Step) bool { return slices.Contains(s.Fault.Needs(), cluster.CanKill) }
	switch {
	case r.test.Traits().SimulatesPrograms() && len(faults) > 0:
		// The other half of the time to recover is left for a store that stumbles just then.
		return max(soakTimeMin, min(r.test.RecoveryTime()/2, soakTimeMax))
	case r.inspector != nil && slices.ContainsFunc(faults, restarts):
		return soakTimeMin
	default:
		return 0
	}
}

// renewClients gives each client a new session beside its old ones, if requests have been failing for record.StallTime
// since the given time. The old sessions may have expired while Senkei was idle. It does so only once for each such time.
func (r *run) renewClients(failingSince time.Duration) {
	if now := r.cluster.Now(); r.test.MustRecover() && r.renewedAt <= failingSince && now >= failingSince+record.StallTime {
		r.renewedAt = now
		r.loop.AddProcesses()
	}
}

// runProbe runs the probe until the store has met all its demands, or until the deadline.
func (r *run) runProbe(ctx context.Context, probe *probing.Probe, deadline time.Duration) (err error) {
	if r.loop.Open() > 0 {
		r.note(record.SymptomNote, "no write was tried after the faults, because the final reads did not end")
		return nil
	}
	if !r.baseline.HasStored() && len(r.injector.Attempted()) == 0 { // there is nothing to recover from
		deadline = 0
	}

	recorder, err := r.dir.Files().CreateProbe()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, recorder.Close()) }()
	r.loop.Divert(recorder)
	r.loop.Issue(probe)

	// A store that keeps making progress is only slow, and gets more time. If operations take long to fail, there may be
	// too few failures by the deadline, so the probe goes on until there are enough.
	limit := func() time.Duration {
		patience := max(probeTimeMin, min(probe.Patience(), r.test.RecoveryTime()))
		return max(deadline+finalReadsMargin, probe.LastProgress()+patience)
	}
	over := func() bool {
		return r.loop.Exhausted() || r.hasDownNodes() || probe.IsFailing() && r.isOverdue(limit())
	}
	hardLimit := func() time.Duration { return limit() + r.test.RecoveryTime() + healTimeout }
	for err == nil && !over() && r.cluster.Now() < hardLimit() {
		if probe.IsFailing() {
			r.renewClients(probe.LastProgress())
		}
		err = r.drive(ctx, phaseProbing, r.cluster.Now()+record.StallTime/4, over)
	}

	// The store has not had its time if the run ended early. But an interruption must not hide a long wait.
	isFailing, waited := probe.IsFailing(), r.cluster.Now()-probe.LastProgress()
	if err == nil {
		if !over() {
			r.note(record.SymptomNote, "the operations after the final reads did not end")
		}
		err = r.finishProbe(ctx, probe)
	}
	if err != nil && isFailing && waited >= r.test.RecoveryTime()/2 {
		r.notef(record.SymptomNote, "operations had been failing for %v, although no fault was in force", waited.Round(time.Second))
	}
	return err
}

// finishProbe stops the probe, cross-checks its gaps and records them, unless a node is down.
func (r *run) finishProbe(ctx context.Context, probe *probing.Probe) error {
	stop := func() error {
		probe.Stop(r.cluster.Now())
		return r.drive(ctx, phaseProbing, r.cluster.Now()+finalReadsTimeout, func() bool { return r.loop.Open() == 0 })
	}
	if err := stop(); err != nil || r.hasDownNodes() {
		return err
	}

	if r.loop.Open() == 0 {
		r.loop.AddProcesses()
		probe.CrossCheck()
		until := r.cluster.Now() + finalReadsTimeout + time.Duration(probe.CrossChecksMax())*time.Duration(r.test.OpTimeout)
		if err := r.drive(ctx, phaseProbing, until, r.loop.Exhausted); err != nil {
			return err
		}
	}
	probe.Finish(&r.outcome.Recovery)
	return stop()
}

// awaitAnswers waits until each node that has ever answered a poll answers one that began after the time "since".
// Those that do not by the deadline are recorded as silent.
func (r *run) awaitAnswers(ctx context.Context, probe *probing.Probe, since, deadline time.Duration) error {
	r.poller.resetBackoff()
	deadline = max(deadline, since+max(probeTimeMin, 2*time.Duration(r.test.OpTimeout)))
	over := func() bool {
		return len(r.poller.silentSince(since)) == 0 || r.hasDownNodes() || r.isOverdue(deadline)
	}
	if err := r.drive(ctx, phaseProbing, deadline+healTimeout, over); err != nil || r.hasDownNodes() {
		return err
	}

	for _, n := range r.poller.silentSince(since) {
		gap := r.poller.gapOf(n)
		if r.test.Direct && probe.HasServed(n) { // it does not hang, whatever is wrong with its status
			gap.Conclusive = false
		}
		r.outcome.Recovery.Gaps = recovery.Gaps(r.outcome.Recovery.Gaps).With(gap)
	}
	return nil
}
