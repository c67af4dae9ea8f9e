package reproducer

import (
	"context"
	"fmt"
	"slices"
	"time"

	"senkei/harness/reproduce"
	"senkei/internal/run/fingerprint"
	"senkei/internal/run/proof"
	"senkei/internal/run/recording"
)

// Trial builds the store, and returns the trial that repeats the recorded operations and faults.
func (r *Replayer) Trial(ctx context.Context) (proof.Trial, error) {
	if err := r.prepare(ctx); err != nil {
		return proof.Trial{}, err
	}
	r.options.Progress(fmt.Sprintf("Repeating on %s: %v", r.launcher.Runtime.Name, r.Recorded))
	trial := proof.Trial{Failure: r.failure}
	trial.Play = func(ctx context.Context, _ uint64) (proof.Try, error) { return r.try(ctx, r.Recorded) }
	result, _ := r.original.Dir.ReadResult()
	if r.failure == "" || r.failure != result.Signature.String() || r.original.ChangesRuntime() {
		return trial, nil // the stored counts are those of the run's first failure, on its own runtime
	}
	var err error
	trial.Build = r.identifyBuild(ctx)
	trial.Keep = r.original.Dir.WriteReplays
	trial.Before, err = r.original.Dir.ReadReplays()
	return trial, err
}

// ScenarioTrial is like Trial, but each seed draws new operations. Such a scenario fits in a small file.
func (r *Replayer) ScenarioTrial(ctx context.Context) (proof.Trial, error) {
	if err := r.prepare(ctx); err != nil {
		return proof.Trial{}, err
	}
	scenario, err := r.original.KeptScenario()
	if err != nil {
		return proof.Trial{}, err
	}
	if scenario == nil {
		scenario = r.newScenario()
	}
	r.options.Progress(fmt.Sprintf("Playing the scenario on fresh seeds: %v.", scenario))
	play := func(ctx context.Context, seed uint64) (proof.Try, error) {
		run := reproduce.Recorded{Test: scenario.Test, Faults: scenario.Faults}
		run.Test.Seed = seed
		return r.try(ctx, run)
	}
	return proof.Trial{
		Failure: r.failure, Before: scenario.Before, Build: r.identifyBuild(ctx), Play: play, Keep: r.original.Keeper(*scenario),
	}, nil
}

func (r *Replayer) newScenario() *recording.Scenario {
	s := &recording.Scenario{Failure: r.failure, Test: r.Recorded.Test, Faults: slices.Clone(r.Recorded.Faults)}
	for i, step := range s.Faults {
		s.Faults[i].Onset = 0 // a file cannot hold it
		s.Faults[i].At = max(0, step.At-time.Duration(r.original.Test.StartUp))
	}
	recorded := r.original.Test
	s.Test.Verbatim = false
	s.Test.Skew = recorded.Skew
	s.Test.Reads = recorded.Reads
	s.Test.ValueBytes = recorded.ValueBytes
	s.Test.TxnLength = recorded.TxnLength
	s.Test.Defined = recorded.Defined
	r.original.ApplyStore(&s.Test)
	return s
}

// identifyBuild returns a fingerprint of the store and its settings, or "" if Senkei does not start the nodes.
func (r *Replayer) identifyBuild(ctx context.Context) string {
	if r.launcher.System.IsRunning() {
		return ""
	}
	setup := r.original.Setup
	args := slices.Concat([]string{"--system=" + setup.System, "--runtime=" + setup.Runtime}, setup.Binaries, setup.Upgrades)
	for _, file := range setup.Compose {
		args = append(args, "--compose="+file)
	}
	var inputs fingerprint.Set
	inputs.AddValue("files", fingerprint.OfRun(ctx, args))
	inputs.AddValue("vars", fmt.Sprint(setup.Set))
	return inputs.Sum()
}
