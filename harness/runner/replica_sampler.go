package runner

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"senkei/checker/replicas"
	"senkei/harness/cluster"
	"senkei/harness/cluster/traits"
	"senkei/harness/record"
	"senkei/harness/record/rundir"
	"senkei/history"
	"senkei/nemesis"
)

// This file asks the replicas for their index and hash during a run. harness/verdict/replicas.go judges
// the answers.

const (
	// sampleEvery and samplePauseMax bound the pause between two rounds of samples.
	sampleEvery    = 200 * time.Millisecond
	samplePauseMax = 8 * time.Second
	// virtualSampleEvery replaces sampleEvery on virtual time, until the final reads are over.
	virtualSampleEvery = time.Second
	// samplePauseFactor is the least ratio of a pause to the time that a node takes to answer. A node may have to read
	// all its data for a hash, and should not spend the run on that.
	samplePauseFactor = 20
	// sampleTimeout bounds a round. A paused node holds up the round for that long, so finalSampleTimeout, which suits
	// a slow hash, applies only after the faults.
	sampleTimeout      = 500 * time.Millisecond
	finalSampleTimeout = 3 * time.Second
)

const phaseComparing = "comparing replicas"

// replicaSampler is a loop.Task that asks all replicas for their state at once, again and again. Asking them at once
// gives the best chance to find two at one index.
type replicaSampler struct {
	cluster    cluster.Cluster
	reader     cluster.ReplicaReader
	path       string
	comparison *replicas.Comparison

	final    bool // the final reads are over
	sampling bool
	next     time.Duration
	pause    time.Duration
	pauseMin time.Duration
	refused  bool // no node reported its state in the latest final round
	answered bool // some node has reported its state
	stopped  bool
	latest   []replicaAnswer // of the latest round
}

// newReplicaSampler returns the sampler for a run, or nil if the run compares no replicas.
func newReplicaSampler(t record.Record, c cluster.Cluster, dir record.Dir) *replicaSampler {
	reader, err := cluster.As[cluster.ReplicaReader](c)
	if err != nil || !t.Replicas {
		return nil
	}
	s := &replicaSampler{
		cluster: c, reader: reader, path: dir.Files().Replicas(), comparison: t.NewComparison(),
		pause: sampleEvery, pauseMin: sampleEvery,
	}
	if t.Traits().SimulatesPrograms() {
		s.pauseMin = virtualSampleEvery
	}
	return s
}

// hasReplicaState reports whether the system's nodes can report their state.
func hasReplicaState(sys cluster.System) bool {
	view, err := cluster.SystemAs[cluster.ReplicaView](sys)
	return err == nil && view.HasReplicaState()
}

func replicasAgreeOnlyAtRest(sys cluster.System) bool {
	view, err := cluster.SystemAs[traits.ReplicaSettler](sys)
	return err == nil && view.ReplicasAgreeOnlyAtRest()
}

// replicaAnswer is the result of asking one node.
type replicaAnswer struct {
	node  history.NodeID
	state cluster.ReplicaState
	err   error
	took  time.Duration
}

// Due implements loop.Task.
func (s *replicaSampler) Due(now time.Duration) (time.Duration, error) {
	if s.sampling || s.stopped {
		return now + sampleEvery, nil
	}
	if now < s.next {
		return s.next, nil
	}
	s.sampling = true
	final, timeout := s.final, sampleTimeout
	if final {
		timeout = finalSampleTimeout
	}
	var answers []replicaAnswer
	nodes := s.comparison.Nodes // one may crash for good during the round
	s.cluster.Act(&cluster.Action{
		Name: "ask every replica for its state", Timeout: timeout,
		Do: func(ctx context.Context) error {
			answers = s.askAll(ctx, nodes)
			return nil
		},
		Done: func(error) error { return s.record(answers, final) },
	})
	return now + sampleEvery, nil
}

func (s *replicaSampler) askAll(ctx context.Context, nodes []history.NodeID) []replicaAnswer {
	answers := make([]replicaAnswer, len(nodes))
	began := s.cluster.Now()
	var asking sync.WaitGroup
	for i, n := range nodes {
		asking.Go(func() {
			state, err := s.reader.ReplicaState(ctx, n)
			answers[i] = replicaAnswer{node: n, state: state, err: err, took: s.cluster.Now() - began}
		})
	}
	asking.Wait()
	return answers
}

// record stores the samples of a round, and schedules the next round.
func (s *replicaSampler) record(answers []replicaAnswer, final bool) error {
	now := s.cluster.Now()
	if s.stopped {
		return nil
	}
	s.latest = answers
	var samples []replicas.Sample
	pause := 2 * s.pause // back off while no node answers
	for _, a := range answers {
		if a.err != nil { // expected from a node that is down or paused
			continue
		}
		if len(samples) == 0 || samplePauseFactor*a.took < pause {
			pause = samplePauseFactor * a.took
		}
		sample := replicas.Sample{At: now, Node: a.node, Index: a.state.Index, Hash: a.state.Hash, Final: final}
		samples = append(samples, sample)
		s.comparison.Add(sample)
		s.answered = true
	}
	s.pause = min(max(pause, s.pauseMin), samplePauseMax)
	s.sampling, s.next, s.refused = false, now+s.pause, final && len(samples) == 0
	if final != s.final {
		s.next = now // the final reads ended during this round
	}
	return rundir.AppendLines(s.path, samples)
}

// highestIndex returns the highest index that a node reported in the latest round.
func (s *replicaSampler) highestIndex() (index uint64) {
	for _, a := range s.latest {
		if a.err == nil {
			index = max(index, a.state.Index)
		}
	}
	return index
}

// allAgree reports whether all nodes reported the same state in the latest round.
func (s *replicaSampler) allAgree() bool {
	return !slices.ContainsFunc(s.latest, func(a replicaAnswer) bool { return a.err != nil || a.state != s.latest[0].state })
}

// compareReplicas samples the replicas after the final reads, until each has agreed with another one. If one is behind
// or differs, it waits for as long as it takes to prove a violation. It records the nodes that did not agree in time.
func (r *run) compareReplicas(ctx context.Context) error {
	s := r.sampler
	if s == nil {
		return nil
	}
	c, began := s.comparison, r.cluster.Now()
	s.final, s.next, s.pauseMin = true, began, sampleEvery
	defer func() { s.stopped = true }()
	compared := func() bool { return c.Complete() || c.Violated() || s.refused }
	if err := r.drive(ctx, phaseComparing, began+convergenceTimeout, compared); err != nil {
		return err
	}
	if r.test.Traits().SimulatesPrograms() && len(c.Nodes) > 1 && !s.refused && !c.Violated() {
		if err := r.writeLastEntries(ctx); err != nil {
			return err
		}
	}
	decided := func() bool {
		if c.Violated() || r.hasDownNodes() { // the others may be unable to catch up without that node
			return true
		}
		timeout := c.Within
		if !s.answered { // the request is probably wrong
			timeout = convergenceTimeout
		}
		return !c.Suspect() && len(s.latest) > 0 && (len(s.unsettled()) == 0 || r.isOverdue(began+timeout))
	}
	err := r.drive(ctx, phaseComparing, r.cluster.Now()+2*c.Within+samplePauseMax, decided)
	hadTime := err == nil || r.isOverdue(began+c.Within/2) // an interruption must not hide a long wait
	if hadTime && !r.hasDownNodes() {
		r.outcome.Recovery.Unsettled = s.unsettled()
	}
	return err
}

// unsettled describes each replica that should agree with the others, and does not.
func (s *replicaSampler) unsettled() (clauses []string) {
	for _, a := range s.latest {
		switch {
		case !s.comparison.Unsettled(a.node) || errors.Is(a.err, errors.ErrUnsupported):
		case a.err != nil:
			clauses = append(clauses, fmt.Sprintf("%s did not report its state (%v)", a.node, a.err))
		default:
			clauses = append(clauses, fmt.Sprintf("%s was still at index %d", a.node, a.state.Index))
		}
	}
	return clauses
}

// replicasHaveDiverged reports whether the samples so far prove a violation that no fault excuses.
func (r *run) replicasHaveDiverged() bool {
	if r.sampler == nil || !r.sampler.comparison.Violated() {
		return false
	}
	allowsDifference := func(s nemesis.Step) bool { return record.ExemptionForDifference(s) != "" }
	return !slices.ContainsFunc(r.injector.Attempted(), allowsDifference)
}
