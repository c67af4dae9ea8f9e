package proof

import (
	"context"
	"fmt"
	"math"
	"math/bits"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness"
	"senkei/internal/batch/tally"
	"senkei/internal/check/signature"
)

func failed(property string) Try {
	s := harness.Signature{Property: property}
	return NewTry(harness.Result{
		Checks: checker.Verdict{Status: checker.Invalid}, Signature: s, Failures: harness.Failures{{Signature: s}},
	}, "durability")
}

var (
	pass    = Try{Status: checker.Valid, Outcome: tally.Passed}
	starved = Try{Outcome: tally.Starved}
	same    = failed("durability")
	other   = failed("node")
)

// run runs a trial whose seeds take turns among the tries, unless it has its own Play.
func run(t *testing.T, trial Trial, limits Limits, tries ...Try) *Result {
	trial.Failure = "durability"
	trial.Keep = func(harness.Replays) error { return nil }
	if trial.Play == nil {
		trial.Play = func(_ context.Context, seed uint64) (Try, error) { return tries[int(seed)%len(tries)], nil }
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
			require.InDelta(t, early/all, luck(harness.Replays{Tries: before, Found: found}, harness.Replays{Tries: runs - before}), 1e-12)
		}
	}
}

func TestStoppingAsSoonAsPossibleSeldomConfirmsAnUnchangedBuild(t *testing.T) {
	const trials = 2000
	rng := rand.New(rand.NewPCG(1, 1))
	play := func(context.Context, uint64) (Try, error) {
		if rng.IntN(5) == 0 {
			return same, nil
		}
		return pass, nil
	}
	for _, limits := range []Limits{{}, {Count: 24}} {
		confirmed := 0
		for range trials {
			measured := run(t, Trial{IsFailingBuild: true, Play: play}, limits)
			r := run(t, Trial{Before: measured.Before, Play: play}, Limits{Count: min(100, measured.PassesNeeded())})
			if r.Verdict().Status == checker.Valid {
				confirmed++
			}
		}
		require.Less(t, float64(confirmed), 1.5*luckMax*trials) // with room for the error of sampling
	}
}

func TestOnlyEnoughCleanPassesConfirmAFix(t *testing.T) {
	before := harness.Replays{Tries: 24, Found: 8, Build: "old"}
	withOthers := harness.Replays{Tries: 24, Found: 8, Other: 24}
	for says, c := range map[string]struct {
		trial Trial
		count int
		tries []Try
		want  checker.Status
	}{
		"0 of 40 now. A rate of up to 8% is not ruled out, at 95% confidence. The chance that this is luck is 1 in 6,018.": {
			Trial{Before: before}, 40, []Try{pass}, checker.Valid,
		},
		"0 of 28 now":                        {Trial{Before: before, Jobs: 3}, 0, []Try{pass}, checker.Valid},
		"takes 16 passes":                    {Trial{Before: before}, 15, []Try{pass}, checker.Unknown},
		"takes 10 passes":                    {Trial{Before: harness.Replays{Tries: 50, Found: 50}}, 3, []Try{pass}, checker.Unknown},
		"is not known":                       {Trial{}, 0, []Try{pass}, checker.Unknown},
		"the build that failed":              {Trial{Before: before, Build: "old"}, 40, []Try{pass}, checker.Unknown},
		"hardly served":                      {Trial{Before: before}, 80, []Try{pass, starved}, checker.Unknown},
		"20 more tested too little":          {Trial{Before: before}, 0, []Try{starved}, checker.Unknown},
		"stayed undecided":                   {Trial{Before: before}, 80, []Try{pass, {}}, checker.Unknown},
		"3 of 5 now":                         {Trial{Before: before, Known: []string{"durability"}}, 0, []Try{pass, same}, checker.Invalid},
		"recorded seed still fails":          {Trial{Before: before, Repeat: new(same)}, 40, []Try{pass}, checker.Invalid},
		"in another way: node":               {Trial{Before: before}, 80, []Try{pass, other}, checker.Invalid},
		"in a known way: node":               {Trial{Before: withOthers, Known: []string{"node"}}, 80, []Try{pass, other}, checker.Valid},
		"may hide the failure":               {Trial{Before: before, Known: []string{"node"}}, 80, []Try{pass, other}, checker.Unknown},
		"1 run stayed undecided":             {Trial{Before: before, Repeat: &Try{Seed: 99}}, 40, []Try{pass}, checker.Unknown},
		"1 more failed in another way: node": {Trial{IsFailingBuild: true, Samples: []Try{other}}, 5, []Try{same}, checker.Invalid},
	} {
		r := run(t, c.trial, Limits{Count: c.count}, c.tries...)
		assert.Equal(t, c.want, r.Verdict().Status, says)
		assert.Contains(t, fmt.Sprint(r, r.Verdict().Reason, r.OtherFailures()), says)
	}
}

func TestLuckAllowsForLaterFailures(t *testing.T) {
	// Fisher's lady tastes eight cups, and gets at least three of four right in 17 of 70 ways.
	require.InDelta(t, 17.0/70, luck(harness.Replays{Tries: 4, Found: 3}, harness.Replays{Tries: 4, Found: 1}), 1e-12)
}

func TestTheRateBoundIsThatOfClopperAndPearson(t *testing.T) {
	require.InDelta(t, 1-math.Pow(0.05, 1.0/20), rateBound(harness.Replays{Tries: 20}), 1e-6)
	require.InDelta(t, 0.2161, rateBound(harness.Replays{Tries: 20, Found: 1}), 1e-4)
	require.InDelta(t, 1, rateBound(harness.Replays{}), 1e-6)
	require.Equal(t, "1 in 334", formatRate(rateBound(harness.Replays{Tries: 1000})))
}

func TestAFailureInAnotherGuiseIsSeldomConfirmedAsFixed(t *testing.T) {
	const trials = 200
	rng := rand.New(rand.NewPCG(2, 2))
	// play yields each try at its rate, and otherwise a pass.
	type share struct {
		try  Try
		rate float64
	}
	play := func(shares ...share) func(context.Context, uint64) (Try, error) {
		return func(context.Context, uint64) (Try, error) {
			x := rng.Float64()
			for _, s := range shares {
				if x -= s.rate; x < 0 {
					return s.try, nil
				}
			}
			return pass, nil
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
			measured := run(t, Trial{IsFailingBuild: true, Play: play(c.before...)}, Limits{})
			r := run(t, Trial{Before: measured.Before, Known: []string{"node"}, Play: play(c.after...)}, Limits{})
			if r.Verdict().Status == checker.Valid {
				confirmed++
			}
		}
		assert.True(t, c.least <= confirmed && confirmed <= c.most, "%s: %d of %d confirmed", name, confirmed, trials)
	}
}

func TestTriesWithoutAVerdictGetAReasonAndAnExample(t *testing.T) {
	undecided := Try{Seed: 7, Reason: "12 answers were not understood"}
	kept := Try{Outcome: tally.Starved, Dir: "store/x", Reason: "the store hardly served"}
	r := run(t, Trial{IsFailingBuild: true}, Limits{Count: 8}, same, undecided, starved, kept)
	require.Equal(t, []string{
		"2 runs had no verdict. For example, seed 7: 12 answers were not understood",
		"4 runs tested too little. For example, store/x: the store hardly served",
	}, r.Doubts())
}

func TestABaselineCountsNeitherTheRecordedSeedNorAnySeedTwice(t *testing.T) {
	trial := Trial{IsFailingBuild: true, Repeat: &Try{Seed: 3}}
	for _, step := range []struct {
		limits Limits
		tries  int
	}{{Limits{First: 1, Last: 10}, 9}, {Limits{First: 5, Last: 8}, 9}, {Limits{Count: 5}, 14}, {Limits{First: 1, Last: 20}, 19}} {
		trial.Before = run(t, trial, step.limits, same).Before
		require.Equal(t, step.tries, trial.Before.Tries)
	}
}

func TestAPassWithoutItsFaultsProvesNothing(t *testing.T) {
	for kind, want := range map[string]tally.Outcome{"kill": tally.Passed, "power": tally.Starved} {
		try := pass
		try.RequireFaults(harness.Result{Faults: map[string]int{"kill": 1}}, []string{kind})
		require.Equal(t, want, try.Outcome)
	}
}

func TestAViolationOutranksAnErrorInALaterTry(t *testing.T) {
	for first, want := range map[*Try]error{&same: nil, &pass: harness.ErrDiskFull} {
		play := func(_ context.Context, seed uint64) (Try, error) {
			if seed > 1 {
				return Try{}, harness.ErrDiskFull
			}
			return *first, nil
		}
		_, err := Trial{Play: play}.Run(t.Context(), Limits{Count: 3}, func(*Result) {})
		require.ErrorIs(t, err, want)
	}
}

func TestAnInterruptedTrialConfirmsNothing(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	trial := Trial{Failure: "durability", Before: harness.Replays{Tries: 9, Found: 9}}
	trial.Play = func(context.Context, uint64) (Try, error) { return pass, nil }
	r, err := trial.Run(ctx, Limits{Count: 99}, func(r *Result) {
		if len(r.Tries) == 50 {
			interrupt()
		}
	})
	require.NoError(t, err)
	require.Equal(t, checker.Unknown, r.Verdict().Status)
}

func TestADoubtBesideAKnownFailureIsNoViolation(t *testing.T) {
	try := failed("node")
	try.failures = try.failures.With(signature.Failure{Signature: signature.Unchecked})
	r := run(t, Trial{Before: harness.Replays{Tries: 9, Found: 9}, Known: []string{"node"}}, Limits{Count: 40}, pass, try)
	require.Equal(t, checker.Unknown, r.Verdict().Status)
}

func TestAFailureComesBackAfterAMilderCrashOrUnderItsReleasedLine(t *testing.T) {
	s := harness.Signature{Property: signature.Node, Symptom: signature.Panic, Fault: signature.Kill}
	result := harness.Result{Checks: checker.Verdict{Status: checker.Invalid}, Failures: harness.Failures{{Signature: s}}}
	for recorded, want := range map[string]bool{
		"node: panic": true, "node: panic, after a power cut": true, "node: panic, with no crash before": false,
	} {
		try := NewTry(result, recorded)
		try.excuse(nil)
		require.Equal(t, want, try.CameBack, recorded)
	}
}
