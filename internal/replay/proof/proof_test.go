package proof

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"math/bits"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/record"
	"senkei/harness/record/signature"
	"senkei/harness/runner"
	"senkei/internal/dev/testlevel"
	"senkei/internal/run/experiment"
	"senkei/internal/run/experiment/experimenttest"
)

type outcome = experimenttest.Outcome

var (
	pass      = experimenttest.Passes()
	starved   = experimenttest.IsInconclusive()
	undecided = experimenttest.Undecided("12 answers were not understood")
	same      = experimenttest.Fails(signature.Signature{Property: "durability"})
	other     = experimenttest.Fails(signature.Signature{Property: "node"})

	target = experiment.Target{Line: "durability"}
)

func knowing(known ...string) experiment.Target { return experiment.Target{Known: known} }

// tryOf returns the try of a run with the given outcome.
func tryOf(o outcome, seed uint64) Try {
	return newTry(&experiment.Run{Spec: experiment.Spec{}.WithSeed(seed), Result: o.Result}, target)
}

// loopOn returns a loop on a fake store.
func loopOn(store func(experiment.Spec) outcome) *experiment.Loop {
	return &experiment.Loop{Runner: &experimenttest.Runner{Store: store}}
}

// run runs a trial whose seeds take turns among the outcomes, unless it has its own runner.
func run(t *testing.T, trial FixCheck, limits Limits, outcomes ...outcome) *Result {
	trial.Target.Line = target.Line
	trial.SaveBaseline = func(experiment.Spec, record.Replays) error { return nil }
	trial.Loop = cmp.Or(trial.Loop, &experiment.Loop{})
	if trial.Loop.Runner == nil {
		inTurn := func(spec experiment.Spec) outcome { return outcomes[int(spec.Test.Seed)%len(outcomes)] }
		trial.Loop.Runner = &experimenttest.Runner{Store: inTurn}
	}

	r, err := trial.Run(t.Context(), limits, func(*Result) {})
	require.NoError(t, err)
	return r
}

func TestLuckAgreesWithBruteForce(t *testing.T) {
	const runs = 12
	for before := range runs + 1 {
		for found := range before + 1 {
			all, early := 0.0, 0.0
			for failures := range uint(1 << runs) {
				if bits.OnesCount(failures) != found {
					continue
				}
				all++
				if failures>>before == 0 {
					early++
				}
			}
			require.InDelta(t, early/all, Luck(record.Replays{Tries: before, Found: found}, record.Replays{Tries: runs - before}), 1e-12)
		}
	}
}

func TestStoppingAsSoonAsPossibleSeldomConfirmsAnUnchangedBuild(t *testing.T) {
	testlevel.Slow(t, testlevel.Campaign)
	const trials = 2000
	rng := rand.New(rand.NewPCG(1, 1))
	play := func(experiment.Spec) outcome {
		if rng.IntN(5) == 0 {
			return same
		}
		return pass
	}
	for _, limits := range []Limits{{}, {Count: 24}} {
		confirmed := 0
		for range trials {
			measured := run(t, FixCheck{IsFailingBuild: true, Loop: loopOn(play)}, limits)
			r := run(t, FixCheck{Before: measured.Before, Loop: loopOn(play)}, Limits{Count: min(100, measured.PassesNeeded())})
			if r.Verdict().Status == checker.Valid {
				confirmed++
			}
		}
		require.Less(t, float64(confirmed), 1.5*luckMax*trials) // with room for the error of sampling
	}
}

func TestOnlyEnoughCleanPassesConfirmAFix(t *testing.T) {
	before := record.Replays{Tries: 24, Found: 8, Build: "old"}
	withOthers := record.Replays{Tries: 24, Found: 8, Other: 24}
	for says, c := range map[string]struct {
		trial FixCheck
		count int
		tries []outcome
		want  checker.Status
	}{
		"0 of 40 now. A rate of up to 8% is not ruled out, at 95% confidence. The chance that this is luck is 1 in 6,018.": {
			FixCheck{Before: before}, 40, []outcome{pass}, checker.Valid,
		},
		"0 of 28 now":                      {FixCheck{Before: before, Loop: &experiment.Loop{Jobs: 3}}, 0, []outcome{pass}, checker.Valid},
		"takes 16 passes":                  {FixCheck{Before: before}, 15, []outcome{pass}, checker.Unknown},
		"takes 10 passes":                  {FixCheck{Before: record.Replays{Tries: 50, Found: 50}}, 3, []outcome{pass}, checker.Unknown},
		"is not known":                     {FixCheck{}, 0, []outcome{pass}, checker.Unknown},
		"the build that failed":            {FixCheck{Before: before, Build: "old"}, 40, []outcome{pass}, checker.Unknown},
		"hardly served":                    {FixCheck{Before: before}, 80, []outcome{pass, starved}, checker.Unknown},
		"(0 passed, 20 tested too little)": {FixCheck{Before: before}, 0, []outcome{starved}, checker.Unknown},
		"stayed undecided":                 {FixCheck{Before: before}, 80, []outcome{pass, undecided}, checker.Unknown},
		"3 of 5 now":                       {FixCheck{Before: before, Target: knowing("durability")}, 0, []outcome{pass, same}, checker.Invalid},
		"recorded seed still fails":        {FixCheck{Before: before, Repeat: new(tryOf(same, 0))}, 40, []outcome{pass}, checker.Invalid},
		"in another way: node":             {FixCheck{Before: before}, 80, []outcome{pass, other}, checker.Invalid},
		"in a known way: node":             {FixCheck{Before: withOthers, Target: knowing("node")}, 80, []outcome{pass, other}, checker.Valid},
		"may hide the failure":             {FixCheck{Before: before, Target: knowing("node")}, 80, []outcome{pass, other}, checker.Unknown},
		"1 run stayed undecided":           {FixCheck{Before: before, Repeat: &Try{Seed: 99}}, 40, []outcome{pass}, checker.Unknown},
	} {
		r := run(t, c.trial, Limits{Count: c.count}, c.tries...)
		assert.Equal(t, c.want, r.Verdict().Status, says)
		assert.Contains(t, fmt.Sprint(r, r.Verdict().Reason, r.OtherFailures()), says)
	}
}

func TestTheCountsIncludeEveryTry(t *testing.T) {
	measured := run(t, FixCheck{IsFailingBuild: true}, Limits{Count: 10}, same, other, other, other, other, other, other, pass, starved, undecided)
	require.Equal(t, "The violation came back in 1 of 10 tries (1 passed, 6 failed in other ways, 1 tested too little, 1 had no verdict).",
		measured.String())

	r := run(t, FixCheck{Before: measured.Before}, Limits{Count: 12}, other)
	require.Equal(t, "1 of 10 failed this way before, 0 of 12 now (0 passed, 12 failed in other ways).", r.String())
}

func TestOtherFailuresOutsideTheTriesAreCountedApart(t *testing.T) {
	trial := FixCheck{Repeat: new(tryOf(other, 99)), Samples: []Try{tryOf(other, ReservedSeed)}}
	require.Equal(t, []string{
		"2 runs on fresh seeds failed in another way: node",
		"1 run that chose the scenario failed in another way: node",
		"1 run on the recorded seed failed in another way: node",
	}, run(t, trial, Limits{Count: 4}, same, other).OtherFailures())
}

func TestFixingOnlyAnotherBugSeldomConfirmsAFix(t *testing.T) {
	const trials = 200
	rng := rand.New(rand.NewPCG(3, 3))
	storeThatOtherwise := func(o outcome) *experiment.Loop {
		return loopOn(func(experiment.Spec) outcome {
			if rng.IntN(10) == 0 {
				return same
			}
			return o
		})
	}

	for _, limits := range []Limits{{}, {Count: passesMin}} {
		confirmed := 0
		for range trials {
			measured := run(t, FixCheck{IsFailingBuild: true, Loop: storeThatOtherwise(other)}, Limits{Count: 100})
			r := run(t, FixCheck{Before: measured.Before, Loop: storeThatOtherwise(pass)}, limits)
			if r.Verdict().Status == checker.Valid {
				confirmed++
			}
		}
		assert.LessOrEqual(t, confirmed, int(luckMax*trials), limits)
	}
}

func TestABugWithTwoSignaturesIsConfirmedOnceBothAreGone(t *testing.T) {
	before := run(t, FixCheck{IsFailingBuild: true}, Limits{}, same, other, other, other).Before
	require.Equal(t, checker.Valid, run(t, FixCheck{Before: before}, Limits{}, pass).Verdict().Status)
	require.Equal(t, checker.Invalid, run(t, FixCheck{Before: before}, Limits{}, pass, other).Verdict().Status)
}

func TestAFrequentOtherBugDoesNotCutAMeasurementShort(t *testing.T) {
	outcomes := append(slices.Repeat([]outcome{other}, 14), same)
	require.Equal(t, baselineFailures, run(t, FixCheck{IsFailingBuild: true}, Limits{}, outcomes...).Before.Found)
}

func TestLuckAllowsForLaterFailures(t *testing.T) {
	// Fisher's lady tastes eight cups, and gets at least three of four right in 17 of 70 ways.
	require.InDelta(t, 17.0/70, Luck(record.Replays{Tries: 4, Found: 3}, record.Replays{Tries: 4, Found: 1}), 1e-12)
}

func TestTheRateBoundIsThatOfClopperAndPearson(t *testing.T) {
	require.InDelta(t, 1-math.Pow(0.05, 1.0/20), rateBound(record.Replays{Tries: 20}), 1e-6)
	require.InDelta(t, 0.2161, rateBound(record.Replays{Tries: 20, Found: 1}), 1e-4)
	require.InDelta(t, 1, rateBound(record.Replays{}), 1e-6)
	require.Equal(t, "1 in 334", formatRate(rateBound(record.Replays{Tries: 1000})))
}

func TestAFailureInAnotherGuiseIsSeldomConfirmedAsFixed(t *testing.T) {
	testlevel.Slow(t, testlevel.Campaign)
	const trials = 200
	rng := rand.New(rand.NewPCG(2, 2))
	// play yields each try at its rate, and otherwise a pass.
	type share struct {
		try  outcome
		rate float64
	}
	play := func(shares ...share) func(experiment.Spec) outcome {
		return func(experiment.Spec) outcome {
			x := rng.Float64()
			for _, s := range shares {
				if x -= s.rate; x < 0 {
					return s.try
				}
			}
			return pass
		}
	}

	for name, c := range map[string]struct {
		before, after []share
		least, most   int // confirmations
	}{
		"it now starves":        {[]share{{same, 0.1}}, []share{{starved, 0.1}}, 0, 2},
		"it is now known":       {[]share{{same, 0.5}}, []share{{other, 0.5}}, 0, 2},
		"fixed, as many starve": {[]share{{same, 0.4}, {starved, 0.1}}, []share{{starved, 0.1}}, 160, trials},
		"fixed, as many known":  {[]share{{same, 0.4}, {other, 0.1}}, []share{{other, 0.1}}, 160, trials},
	} {
		confirmed := 0
		for range trials {
			measured := run(t, FixCheck{IsFailingBuild: true, Loop: loopOn(play(c.before...))}, Limits{})
			r := run(t, FixCheck{Before: measured.Before, Target: knowing("node"), Loop: loopOn(play(c.after...))}, Limits{})
			if r.Verdict().Status == checker.Valid {
				confirmed++
			}
		}
		assert.True(t, c.least <= confirmed && confirmed <= c.most, "%s: %d of %d confirmed", name, confirmed, trials)
	}
}

func TestTriesWithoutAVerdictGetAReasonAndAnExample(t *testing.T) {
	r := run(t, FixCheck{IsFailingBuild: true}, Limits{Count: 8}, same, undecided, starved, starved)
	require.Equal(t, []string{
		"2 runs had no verdict. For example, store/seed-1: 12 answers were not understood",
		"4 runs tested too little. For example, store/seed-2: the store hardly served",
	}, r.Doubts())

	r = run(t, FixCheck{Repeat: new(tryOf(undecided, 7))}, Limits{Count: 1}, pass)
	require.Equal(t, []string{"1 run had no verdict. For example, seed 7: 12 answers were not understood"}, r.Doubts())
}

func TestATrialKeepsOneRunOfEachKindThatDoesNotPass(t *testing.T) {
	trial := FixCheck{Loop: &experiment.Loop{}}
	run(t, trial, Limits{Count: 40}, pass, same, other, starved)
	require.Len(t, trial.Loop.Runner.(*experimenttest.Runner).Kept(), 3)
}

func TestOneSlowSeedDoesNotCostATrialItsRate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		loop := loopOn(func(spec experiment.Spec) outcome {
			o := same
			o.Takes = time.Second
			if spec.Test.Seed == 2 {
				o.Takes = 24 * time.Hour
			}
			return o
		})
		loop.Jobs = 2
		loop.Deadline = time.Now().Add(3 * time.Minute)
		spec := experiment.Spec{Test: harness.Test{Runtime: record.GoSim}}

		r := run(t, FixCheck{Loop: loop, Spec: spec, IsFailingBuild: true}, Limits{})
		require.Equal(t, loop.Deadline, time.Now())
		require.Equal(t, baselineFailures-1, r.Before.Found)
		require.Equal(t, []string{"1 run had no verdict. For example, store/seed-2: seed 2 exceeded the budget, and was " +
			"ended after 3m0s; its busiest node was n2"}, r.Doubts())
	})
}

func TestTheFailingBuildIsKnownByItsRecordedSeed(t *testing.T) {
	baseline := record.Replays{Tries: 9, Found: 9}
	for name, c := range map[string]struct {
		now                  outcome
		digest               string
		before               record.Replays
		isFailing, isExample bool
	}{
		"it repeats":                   {same, "recorded", baseline, true, false},
		"it fails on another course":   {same, "other", record.Replays{}, true, true},
		"the same, after a baseline":   {same, "other", baseline, false, true},
		"it passes":                    {pass, "other", record.Replays{}, false, false},
		"it fails, but in another way": {other, "other", record.Replays{}, false, true},
	} {
		c.now.Edit = func(r *experiment.Run) { r.Digest = c.digest }
		trial := &FixCheck{Target: target, Before: c.before, Loop: loopOn(func(experiment.Spec) outcome { return c.now })}

		_, err := trial.RepeatRecorded(t.Context(), &experiment.Run{Digest: "recorded"})
		require.NoError(t, err)
		assert.Equal(t, c.isFailing, trial.IsFailingBuild, name)
		assert.Equal(t, c.isExample, trial.Repeat.Dir != "", name)
	}
}

func TestABaselineCountsNeitherTheRecordedSeedNorAnySeedTwice(t *testing.T) {
	trial := FixCheck{IsFailingBuild: true, Repeat: &Try{Seed: 3}}
	for _, step := range []struct {
		limits Limits
		tries  int
	}{{Limits{First: 1, Last: 10}, 9}, {Limits{First: 5, Last: 8}, 9}, {Limits{Count: 5}, 14}, {Limits{First: 1, Last: 20}, 19}} {
		trial.Before = run(t, trial, step.limits, same).Before
		require.Equal(t, step.tries, trial.Before.Tries)
	}
}

func TestAViolationOutranksAnErrorInALaterTry(t *testing.T) {
	for first, want := range map[*outcome]error{&same: nil, &pass: runner.ErrDiskFull} {
		store := func(spec experiment.Spec) outcome {
			if spec.Test.Seed > 1 {
				return outcome{Err: runner.ErrDiskFull}
			}
			return *first
		}
		_, err := FixCheck{Loop: loopOn(store)}.Run(t.Context(), Limits{Count: 3}, func(*Result) {})
		require.ErrorIs(t, err, want)
	}
}

func TestAnInterruptedTrialConfirmsNothing(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	trial := FixCheck{Target: target, Before: record.Replays{Tries: 9, Found: 9}}
	trial.Loop = loopOn(func(experiment.Spec) outcome { return pass })
	r, err := trial.Run(ctx, Limits{Count: 99}, func(r *Result) {
		if len(r.Tries) == 50 {
			interrupt()
		}
	})
	require.NoError(t, err)
	require.Equal(t, checker.Unknown, r.Verdict().Status)
}

func TestADoubtBesideAKnownFailureIsNoViolation(t *testing.T) {
	doubtful := experimenttest.Fails(signature.Signature{Property: "node"}, signature.Unchecked)
	r := run(t, FixCheck{Before: record.Replays{Tries: 9, Found: 9}, Target: knowing("node")}, Limits{Count: 40}, pass, doubtful)
	require.Equal(t, checker.Unknown, r.Verdict().Status)
}

func TestAFailureComesBackAfterAMilderCrashOrUnderItsReleasedLine(t *testing.T) {
	s := signature.Signature{Property: signature.Node, Symptom: signature.Panic, Fault: signature.Kill}
	r := &experiment.Run{Result: experimenttest.Fails(s).Result}
	for recorded, want := range map[string]bool{
		"node: panic": true, "node: panic, after a power cut": true, "node: panic, with no crash before": false,
	} {
		require.Equal(t, want, newTry(r, experiment.Target{Line: recorded}).CameBack, recorded)
	}
}

func TestAnOutdatedBaselineConfirmsNoFixUntilItIsMeasuredAgain(t *testing.T) {
	outdated := FixCheck{Outdated: record.Replays{Tries: 200, Found: 10}, MeasureCommand: "senkei replay lost.yaml --save lost.yaml"}

	r := run(t, outdated, Limits{}, pass)
	require.Equal(t, checker.Unknown, r.Verdict().Status)
	require.Contains(t, r.Verdict().Reason, outdated.MeasureCommand)
	require.Greater(t, len(r.Tries), 100, "a rare failure gets enough tries to come back")

	measured := run(t, outdated, Limits{}, same)
	require.Equal(t, checker.Invalid, measured.Verdict().Status)
	require.Equal(t, checker.Valid, run(t, FixCheck{Before: measured.Before}, Limits{}, pass).Verdict().Status)
}
