package search

import (
	"context"
	"fmt"
	"sync"
	"time"

	"senkei/internal/batch/tally"
	"senkei/internal/run/proof"
	"senkei/internal/run/recording"
	"senkei/internal/run/systems"
)

// OpenScenario builds sys to play a scenario's file, and returns its trial. The caller must close the search.
func OpenScenario(ctx context.Context, run *recording.Run, sys systems.System, o Options) (*Search, proof.Trial, error) {
	scenario, err := run.KeptScenario()
	if err != nil {
		return nil, proof.Trial{}, err
	}
	s, err := newFor(ctx, sys, scenario.Test, o)
	if err != nil {
		return nil, proof.Trial{}, err
	}
	return s, s.newTrial(run, *scenario), nil
}

// Trial returns the trial of a failed run. It repeats the run, to learn whether this is the failing
// build. If so, and the run has no scenario yet, it spends up to the given time on choosing one.
func (s *Search) Trial(ctx context.Context, run *recording.Run, recorded *Run, within time.Duration) (proof.Trial, error) {
	failure := run.Failure()
	scenario, err := run.KeptScenario()
	if err != nil {
		return proof.Trial{}, err
	}
	again, err := s.try(ctx, recorded.Test, recorded.Schedule)
	if err != nil {
		return proof.Trial{}, err
	}
	if err := s.keepIfCrossCheckFailed(ctx, again, false); err != nil {
		return proof.Trial{}, err
	}
	repeat := proof.NewTry(again.Result, failure)
	repeat.Seed = recorded.Test.Seed
	isExact := again.Record.Digest == recorded.Record.Digest
	hasBaseline := scenario != nil && scenario.Before.Found > 0
	samples := &sampler{Search: s}
	switch {
	case hasBaseline:
	case repeat.CameBack:
		s.Progress(fmt.Sprintf("The recorded seed fails on this build. Choosing a scenario that fails often, for at most %v.",
			within.Round(time.Second)))
		scenario, err = samples.chooseScenario(ctx, again, failure, time.Now().Add(within))
	default:
		scenario, err = wholeScenario(recorded, failure)
	}
	if err == nil && repeat.Outcome != tally.Passed && !isExact {
		err = s.keep(ctx, again, false)
		repeat.Dir = again.Dir
	}
	if err != nil {
		return proof.Trial{}, err
	}
	trial := s.newTrial(run, *scenario)
	trial.Repeat = &repeat
	trial.Samples = samples.otherFailures
	trial.IsFailingBuild = repeat.CameBack && (isExact || !hasBaseline)
	return trial, nil
}

// newTrial returns a trial that keeps one run of each kind that does not pass.
func (s *Search) newTrial(run *recording.Run, scenario recording.Scenario) proof.Trial {
	s.Progress(fmt.Sprintf("Playing the scenario on fresh seeds: %v.", scenario))
	scenario.Test.Recover = recording.TimeToRecover(scenario.Test, s.system)
	run.Setup.RecordInputs(&scenario.Test, s.system)
	type kind struct {
		outcome   tally.Outcome
		signature string
	}
	var mu sync.Mutex
	kept := map[kind]bool{{outcome: tally.Passed}: true}
	play := func(ctx context.Context, seed uint64) (proof.Try, error) {
		r, try, err := s.play(ctx, scenario, seed)
		if err != nil {
			return try, err
		}
		mu.Lock()
		defer mu.Unlock()
		k := kind{try.Outcome, try.Signature}
		if kept[k] {
			r.discard()
			return try, nil
		}
		kept[k] = true
		err = s.keep(ctx, r, false)
		try.Dir = r.Dir
		return try, err
	}
	return proof.Trial{Failure: scenario.Failure, Before: scenario.Before, Play: play, Jobs: s.Jobs, Keep: run.Keeper(scenario)}
}

// play plays a scenario on one seed. The caller must keep or discard the run.
func (s *Search) play(ctx context.Context, scenario recording.Scenario, seed uint64) (*Run, proof.Try, error) {
	t := scenario.Test
	t.Seed = seed
	t.Replay = ""
	r, err := s.try(ctx, t, scenario.Faults)
	if err != nil {
		return nil, proof.Try{}, err
	}
	if err := s.keepIfCrossCheckFailed(ctx, r, false); err != nil {
		return nil, proof.Try{}, err
	}

	try := proof.NewTry(r.Result, scenario.Failure)
	try.Seed = seed
	try.RequireFaults(r.Result, scenario.Faults.Kinds())
	return r, try, nil
}
