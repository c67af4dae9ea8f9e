package replay

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"senkei/harness/record"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/textfmt"
	"senkei/internal/campaign/fingerprint"
	"senkei/internal/replay/proof"
	"senkei/internal/replay/recording"
	"senkei/internal/run/experiment"
)

// This file prepares the fix check that tests a fix. The kinds of recording differ in what is played, and in how the fix check
// knows the build that failed:
//
//	recording              each try plays                     the baseline is in  the failing build is known by
//	a run on real nodes    its faults, with new operations    scenario.yaml       a fingerprint of its files
//	the same, verbatim     its operations and faults          replays.json        a fingerprint of its files
//	a simulated run        a scenario that fails often        scenario.yaml       repeating the recorded seed
//	a plan                 the plan, with new latencies       replays.json        repeating the recorded seed
//	the file of a scenario that scenario                      that file           (it is taken for another build)

// The budgets of a fix check that is to make as many tries as it takes.
const (
	simulatedTrialTime = 10 * time.Minute
	liveTrialTime      = 30 * time.Minute
)

// TrialTime returns the default budget for testing a fix of r.
func TrialTime(r *recording.Recording) time.Duration {
	if r.Kind == recording.Live {
		return liveTrialTime
	}
	return simulatedTrialTime
}

// FixCheckOptions say how a fix check is prepared.
type FixCheckOptions struct {
	// Budget is how long the fix check may take, with its preparation. 0 is no limit.
	Budget time.Duration
	// Operations applies only to a run on real nodes.
	Operations Operations
}

// Operations says which operations the tries of a run on real nodes get. The two kinds fail at different rates, so each has
// its own baseline.
type Operations uint8

const (
	// AnyOperations means NewOperations, unless only RecordedOperations have a baseline to compare this build with.
	AnyOperations Operations = iota
	// NewOperations are drawn from each try's seed. Only such a scenario fits in a small file.
	NewOperations
	// RecordedOperations are those of the run.
	RecordedOperations
)

// CheckFix returns the fix check that plays the recorded failure many times. For a simulated run or a plan, it first repeats
// the recorded seed.
func (s *Session) CheckFix(ctx context.Context, o FixCheckOptions) (*proof.FixCheck, error) {
	if err := s.Recording.CheckPromise(ctx, s.system); err != nil {
		return nil, err
	}

	s.SetBudget(o.Budget)
	t := &proof.FixCheck{Loop: s.Loop, Target: s.Recording.Target(), Bug: s.bug}
	t.Caveats = s.versionCaveats(s.Recording.Test.Version)

	r := s.Recording
	if r.Kind == recording.Planned {
		return t, s.preparePlan(ctx, t)
	}
	if r.Kind == recording.Live {
		t.Build = s.identifyBuild(ctx)
	}
	if r.Kind == recording.Live && r.Scenario == nil {
		switch isVerbatim, err := s.repeatsOperations(t, o.Operations); {
		case err != nil:
			return nil, err
		case isVerbatim:
			return t, s.prepareVerbatim(t)
		}
	}

	// Choosing a scenario gets a quarter of the time.
	if err := s.prepareScenario(ctx, t, cmp.Or(o.Budget, simulatedTrialTime)/4); err != nil {
		return nil, err
	}
	if t.SampleCount > 0 {
		s.options.Aside(fmt.Sprintf("The choice took %s, which the counts below leave out.", textfmt.Count(t.SampleCount, "run")))
	}
	s.options.Progress(fmt.Sprintf("Playing the scenario on fresh seeds: %v.", recording.Scenario{Spec: t.Spec}))
	return t, nil
}

// repeatsOperations reports whether t is to repeat the recorded operations of a run on real nodes.
func (s *Session) repeatsOperations(t *proof.FixCheck, wanted Operations) (bool, error) {
	if wanted != AnyOperations {
		return wanted == RecordedOperations, nil
	}

	kept, err := s.Recording.KeptScenario()
	if err != nil || kept != nil && kept.Before.Found > 0 || !s.hasCountsFor(t.Target) {
		return false, err
	}

	// While the failing build is still here, measure the scenario, whose rate can be saved too. After that, the counts of
	// plain replays are the only way to a proof.
	counts, err := s.Recording.Dir.ReadReplays()
	isFailingBuild := t.Build != "" && t.Build == counts.Build
	return counts.Found > 0 && !isFailingBuild, err
}

// hasCountsFor reports whether the run's replays.json applies. It counts the run's first failure, on its own runtime.
func (s *Session) hasCountsFor(target experiment.Target) bool {
	isFirstFailure := !target.IsZero() && target.Signature() == s.Recorded.Result.Signature
	return isFirstFailure && !s.Recording.ChangesRuntime()
}

// prepareVerbatim makes t repeat the operations and the faults of a run on real nodes.
func (s *Session) prepareVerbatim(t *proof.FixCheck) error {
	t.Spec = s.Recorded.Spec
	s.options.Progress(fmt.Sprintf("Repeating on %s: %v", t.Spec.Test.Runtime, t.Spec.Recorded()))

	if !s.hasCountsFor(t.Target) {
		return nil
	}
	return s.useCountsOfRun(t)
}

// preparePlan makes t play a plan. Its operations and faults stay, and each seed draws new latencies and timeouts.
func (s *Session) preparePlan(ctx context.Context, t *proof.FixCheck) error {
	t.Spec = s.Recorded.Spec
	if err := s.useCountsOfRun(t); err != nil {
		return err
	}

	// A plan depends on exact timing, so another version of Senkei may miss the bug on every seed. A fix of the reference
	// store is itself a new version, so there only a change of the rules counts.
	switch {
	case s.hasUserNode:
		s.tieBaseline(t, s.options.Version, cmp.Or(t.Before.Build, s.Recording.Test.Version))
	case s.hasOtherRules:
		s.tieBaseline(t, fmt.Sprint("rules ", record.RulesVersion), t.Before.Build)
	}

	_, err := t.RepeatRecorded(ctx, s.Recorded) // the runs of a plan have no files to discard
	return err
}

// tieBaseline makes t ignore its baseline unless measuredBy is the current simulator, and marks a new baseline with that.
func (s *Session) tieBaseline(t *proof.FixCheck, current, measuredBy string) {
	if t.Before.Found > 0 && measuredBy != current {
		s.options.Aside("Another version of Senkei measured the stored rate. The plan may run differently now, so that rate does not count.")
		t.Before = record.Replays{}
	}

	save := t.SaveBaseline
	t.SaveBaseline = func(spec experiment.Spec, baseline record.Replays) error {
		if baseline.Total() == 0 {
			return nil // the other version can still use its baseline
		}
		baseline.Build = current
		return save(spec, baseline)
	}
}

// useCountsOfRun gives t the baseline in the run's replays.json.
func (s *Session) useCountsOfRun(t *proof.FixCheck) (err error) {
	dir := s.Recording.Dir
	t.SaveBaseline = func(_ experiment.Spec, baseline record.Replays) error { return dir.WriteReplays(baseline) }
	t.Before, err = dir.ReadReplays()
	return err
}

// prepareScenario makes t play the scenario that is kept for the failure, or else a new one. Choosing that may take the
// given time.
func (s *Session) prepareScenario(ctx context.Context, t *proof.FixCheck, within time.Duration) error {
	r := s.Recording
	kept, err := r.KeptScenario()
	if err != nil {
		return err
	}

	// A simulated scenario that has never failed is worth nothing, and another may do better.
	isUsable := kept != nil && (r.Kind == recording.Live || kept.Before.Found > 0)
	if isUsable {
		t.Spec = r.Adapt(kept.Spec, s.system)
		t.Before = kept.Before
	}

	// Further tries are only added to a baseline, so it keeps the version that began it.
	version := s.options.Version
	switch {
	case t.Before.Found == 0:
	case kept.IsOutdated():
		t.Outdated, t.Before = t.Before, record.Replays{}
		t.MeasureCommand = measureCommand(r)
	default:
		version = kept.Version
		t.Caveats = s.versionCaveats(version)
	}
	t.SaveBaseline = func(spec experiment.Spec, baseline record.Replays) error {
		return r.KeepScenario(spec, baseline, version)
	}

	if r.Kind == recording.Live {
		if !isUsable {
			t.Spec = withNewOperations(s.Recorded.Spec, time.Duration(r.Test.StartUp))
		}
		return nil
	}
	if s.Recorded == nil {
		return nil
	}

	again, err := t.RepeatRecorded(ctx, s.Recorded)
	if err != nil {
		return err
	}
	defer again.Discard()

	switch {
	case isUsable:
		return nil
	case t.Repeat.CameBack:
		s.options.Aside(fmt.Sprintf("The recorded seed fails on this build. Choosing a scenario that fails often, for at most %v.",
			within.Round(time.Second)))
		return t.ChooseScenario(ctx, again, within)
	}
	t.Spec, err = proof.WholeScenario(s.Recorded)
	return err
}

// measureCommand returns the command that measures the scenario of r, and stores its rate.
func measureCommand(r *recording.Recording) string {
	command := cmdline.Senkei("replay", r.Name())
	if r.Scenario != nil {
		return command.Flag("save", r.Name()).String()
	}
	return command.Flag("seeds", true).String()
}

// versionCaveats returns a warning if another version of Senkei recorded the failure. It returns none if either
// version is unknown, as it is in a Go test.
func (s *Session) versionCaveats(recordedBy string) []string {
	if recordedBy == "" || s.options.Version == "" || recordedBy == s.options.Version {
		return nil
	}
	return []string{"Senkei " + recordedBy + " recorded this failure, and its scenario may run differently now. " +
		"These passes prove a fix only if the store without the fix still fails with this version."}
}

// withNewOperations turns the spec that repeats a run on real nodes into one whose workload draws the operations. That run
// waited for startUp until its store served. A new one waits by itself, so its faults come earlier by as much.
func withNewOperations(spec experiment.Spec, startUp time.Duration) experiment.Spec {
	spec.Test.Verbatim = false
	spec.Operations = nil
	spec.FinalReads = nil

	faults := slices.Clone(spec.Faults)
	for i, step := range faults {
		faults[i].Onset = 0 // a file cannot hold it
		faults[i].At = max(0, step.At-startUp)
	}
	return spec.WithFaults(faults)
}

// identifyBuild returns a fingerprint of the real store and its settings, or "" if Senkei does not start the nodes.
func (s *Session) identifyBuild(ctx context.Context) string {
	if s.system.IsRunning() {
		return ""
	}

	setup := s.Recording.Setup
	args := slices.Concat([]string{"--system=" + setup.System, "--runtime=" + setup.Runtime}, setup.Binaries, setup.Upgrades)
	for _, file := range setup.Compose {
		args = append(args, "--compose="+file)
	}

	var inputs fingerprint.Set
	inputs.AddValue("files", fingerprint.OfRun(ctx, args))
	inputs.AddValue("vars", fmt.Sprint(setup.Set))
	return inputs.Sum()
}
