package seedsearch

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/record/signature"
	"senkei/history"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/experiment"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/tally"
	"senkei/nemesis"
	"senkei/nemesis/scenes"
)

// Many descriptions fit only numbers, and many stores limit the size of a value. Neither is a bug. So before the first
// seed writes long texts, a short run without faults probes the store with them:
//
//	the probe                                              the seeds write
//	passes                                                 long values
//	has a node that fails                                  long values, and the probe counts
//	has its values refused, or only updates unclear        numbers, with a warning
//	fails otherwise, and the store can return a text       long values, and the probe counts
//	fails otherwise, and not even a short text returns     numbers, with a warning
//
// A probe that counts takes the place of the seed that asked for it.
//
// No fault has a say in this, because a bug in the recovery of long values would then switch off the test for it. But few
// seeds combine the longest values with a kill of all nodes, so a probe that passes is followed by such a run, which
// counts too.

const (
	// probeSeed is the seed of every probe, so that the result does not depend on which seed asks first.
	probeSeed = 1
	// shortTextBytes is a length of text that no store refuses for its size.
	shortTextBytes = 8
	// probeOpsPerKey retires keys early, so that a lost write is not overwritten.
	probeOpsPerKey = 10
)

// valueKind identifies the seeds that share one probe.
type valueKind struct {
	workload string
	bytes    int
}

// A valueProbe says how the store takes long values.
type valueProbe struct {
	warning string                         // set if the store or its description does not fit them
	failed  atomic.Pointer[experiment.Run] // the run that counts, until a seed has taken it
}

// probeValues returns a warning if the values of setup do not fit the store. It returns a run if that must be reported in
// the place of the seed.
func (s *sweeper) probeValues(
	ctx context.Context, setup runsetup.Options,
) (failed *experiment.Run, warning string, _ error) {
	// A store that takes the longest values takes all. One that refuses them may still take those of this seed.
	for _, bytes := range []int{runsetup.ValueBytesMax, setup.ValueBytes} {
		kind := valueKind{setup.Workload, bytes}
		once, _ := s.valueProbes.LoadOrStore(kind, sync.OnceValues(func() (*valueProbe, error) {
			return s.newValueProbe(ctx, kind)
		}))
		probe, err := once.(func() (*valueProbe, error))()
		if err != nil {
			return nil, "", err
		}
		if warning = probe.warning; warning == "" {
			return probe.failed.Swap(nil), "", nil
		}
	}
	return nil, warning, nil
}

// newValueProbe plays the probe, and applies the table above.
func (s *sweeper) newValueProbe(ctx context.Context, kind valueKind) (*valueProbe, error) {
	r, values, err := s.playProbe(ctx, kind, nil)
	if err != nil {
		return nil, err
	}

	v := r.Result.Checks
	isRefused := !values.acknowledged || tally.OutcomeOf(v) == tally.Inconclusive
	mayHaveDamaged := values.acknowledged && values.mayBeDamaged
	isUnfit := (isRefused || tally.IsMisunderstood(v)) && !mayHaveDamaged
	switch {
	case v.Status == checker.Valid:
		r.Discard()
		return s.probeRecovery(ctx, kind)
	case showsNodeFailure(r) || values.unsupported || r.TimedOut():
		return failedProbe(r), nil
	case v.Status == checker.Unknown && isUnfit:
		return unfitProbe(r), nil
	case values.readBack:
		return failedProbe(r), nil
	}

	// No value came back whole. Either the store damages long values, or it takes every text for a number, or the
	// description does. A short text tells these apart.
	short, values, err := s.playProbe(ctx, valueKind{kind.workload, shortTextBytes}, nil)
	switch {
	case err != nil:
		return nil, err
	case showsNodeFailure(short) || values.readBack || short.TimedOut(): // in doubt, the failure counts
		r.AddCrossCheck(short)
		return failedProbe(r), nil
	}
	short.Discard()
	return unfitProbe(r), nil
}

// probeRecovery kills all nodes of a store that takes long values, if the sweep's own seeds may do so.
func (s *sweeper) probeRecovery(ctx context.Context, kind valueKind) (*valueProbe, error) {
	faults := experiment.Spec{Test: s.Setup.Test}.Control().Faults
	if s.Setup.Profile != scenes.MixedProfile || len(faults) == 0 || !s.canRestartNodes() {
		return &valueProbe{}, nil
	}

	r, _, err := s.playProbe(ctx, kind, faults)
	if err != nil {
		return nil, err
	}
	if o := tally.OutcomeOf(r.Result.Checks); o == tally.Passed || o == tally.Inconclusive {
		r.Discard()
		return &valueProbe{}, nil
	}
	return failedProbe(r), nil
}

func failedProbe(r *experiment.Run) *valueProbe {
	probe := &valueProbe{}
	probe.failed.Store(r)
	return probe
}

// unfitProbe discards r.
func unfitProbe(r *experiment.Run) *valueProbe {
	r.Discard()
	return &valueProbe{warning: describeUnfitValues(r)}
}

// valueFacts says what became of the values that a run wrote.
type valueFacts struct {
	acknowledged bool // a write succeeded
	readBack     bool // a read returned a value as it was written
	mayBeDamaged bool // an answer that should have held a value was not understood
	unsupported  bool // the run could not be simulated, and so says nothing about values
}

// playProbe carries out a short run with the settings of the sweep, and none that a seed has drawn. The caller must keep or
// discard it.
func (s *sweeper) playProbe(
	ctx context.Context, kind valueKind, faults nemesis.Schedule,
) (*experiment.Run, valueFacts, error) {
	setup := s.Setup
	setup.Time = harness.Duration(experiment.ControlTime)
	setup.Profile, setup.ScheduleFile = "", ""
	setup.Nemesis = nil
	setup.Seed, setup.Rate, setup.OpsPerKey = probeSeed, rates[0], probeOpsPerKey
	setup.Workload, setup.ValueBytes = kind.workload, kind.bytes
	plan, err := setup.Plan(ctx, s.system)
	if err != nil {
		return nil, valueFacts{}, err
	}
	setup.RecordInputs(&plan.Test, s.system)
	plan.Test.Name += "-long-values" // for the name of its directory

	r, err := s.run(ctx, plan.Spec().WithFaults(faults))
	if err != nil || r.TimedOut() {
		return r, valueFacts{}, err
	}
	text := fmt.Sprintf("This run tried texts of %d bytes as values, ahead of the seeds.", kind.bytes)
	if err := r.AddRemark(text); err != nil {
		return nil, valueFacts{}, err
	}

	ended, err := r.Dir.ReadTest()
	if err != nil || ended.Unsupported != "" {
		return r, valueFacts{unsupported: true}, err
	}
	h, err := history.ReadFile(r.Dir.History())
	return r, valueFactsOf(h.Ops), err
}

func valueFactsOf(ops []history.Op) (facts valueFacts) {
	written := map[history.Value]bool{}
	for _, op := range ops {
		if op.In.F == history.Write {
			written[op.In.Value] = true
			facts.acknowledged = facts.acknowledged || op.Outcome == history.OK
		}
		isUnclearRead := op.In.F == history.Read && op.EndedWith(history.ReplyUnclear)
		facts.mayBeDamaged = facts.mayBeDamaged || isUnclearRead || op.ErrKind.IsUnreadable()
	}
	facts.readBack = slices.ContainsFunc(ops, func(op history.Op) bool {
		return op.In.F == history.Read && op.Outcome == history.OK && written[op.Out.Value]
	})
	return facts
}

// showsNodeFailure reports whether a node of r crashed, exited, or logged a line that the description forbids.
func showsNodeFailure(r *experiment.Run) bool {
	isOfNode := func(f signature.Failure) bool { return f.Signature.IsOf(signature.Node) }
	return r.Result.NodeFailed() || slices.ContainsFunc(r.Result.Failures, isOfNode)
}

// describeUnfitValues returns the warning on a probe whose values the store or its description does not fit.
func describeUnfitValues(r *experiment.Run) string {
	reason := r.Result.Checks.Summary // the explanation of a violation would quote the long values
	if r.Result.Checks.Status == checker.Unknown {
		reason = r.BriefReason()
	}
	flags := cmdline.Command{}.Flag("workload", r.Spec.Test.Workload).Flag("value-bytes", r.Spec.Test.ValueBytes).Flag("nemesis", "none")
	return fmt.Sprintf("Long values were not tested, because they were refused or not understood. A run with %s is %s: %s",
		flags, r.Result.Checks.Status, textfmt.Sentence(reason))
}
