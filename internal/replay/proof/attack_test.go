package proof

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/record"
	"senkei/internal/run/experiment"
	"senkei/nemesis"
)

var killEveryNode = nemesis.Kill{Targets: nemesis.Targets{Spec: nemesis.All}}

// withSteps returns o as the outcome of a run in which only the given steps fired.
func withSteps(o outcome, steps ...int) outcome {
	o.Edit = func(r *experiment.Run) { r.Result.Fired = steps }
	return o
}

func TestEveryStepThatFiredMustFireAgain(t *testing.T) {
	spec := experiment.Spec{Faults: nemesis.Schedule{
		{Fault: killEveryNode, Times: 2, Every: time.Second},
		{Fault: killEveryNode, After: nemesis.Events{nemesis.Logged("rewriting")}},
	}}
	always, atTimes := []outcome{same, withSteps(same, 1, 1, 2)}, []outcome{withSteps(pass, 1), withSteps(pass, 1), same}

	for name, c := range map[string]struct {
		before, now []outcome
		isOldFile   bool
		missing     string
	}{
		"all fire":                  {always, []outcome{withSteps(pass, 1, 1, 2)}, false, ""},
		"a step is gone":            {always, []outcome{withSteps(pass, 1, 1)}, false, "step 2 (kill all, after log rewriting)"},
		"a repetition is gone":      {always, []outcome{withSteps(pass, 1, 2)}, false, "repetition 2 of the scenario's step 1"},
		"a rare step stays rare":    {atTimes, []outcome{withSteps(pass, 1), withSteps(pass, 1), pass}, false, ""},
		"a rare step is gone":       {atTimes, []outcome{withSteps(pass, 1)}, false, "step 2"},
		"a step never fired":        {[]outcome{withSteps(same, 1)}, []outcome{withSteps(pass, 1)}, false, ""},
		"no step ever fired":        {[]outcome{withSteps(same)}, []outcome{withSteps(pass)}, false, ""},
		"an old file's steps fire":  {always, []outcome{pass}, true, ""},
		"an old file's step is not": {always, []outcome{withSteps(pass, 1, 1)}, true, "step 2"},
	} {
		before := run(t, FixCheck{Spec: spec, IsFailingBuild: true}, Limits{}, c.before...).Before
		if c.isOldFile {
			before.Fired = ""
		}
		v := run(t, FixCheck{Spec: spec, Before: before}, Limits{}, c.now...).Verdict()
		assert.Equal(t, c.missing == "", v.Status == checker.Valid, name)
		assert.Contains(t, v.Reason, c.missing, name)
	}
}

func TestFaultsThatNoLongerDeposeTheLeaderConfirmNothing(t *testing.T) {
	withFailover := func(o outcome) outcome {
		o.Edit = func(r *experiment.Run) { r.Result.Failover = true }
		return o
	}
	before := run(t, FixCheck{IsFailingBuild: true}, Limits{}, withFailover(same)).Before

	require.Equal(t, checker.Valid, run(t, FixCheck{Before: before}, Limits{}, withFailover(pass)).Verdict().Status)
	v := run(t, FixCheck{Before: before}, Limits{}, pass).Verdict()
	require.Equal(t, checker.Unknown, v.Status)
	require.Contains(t, v.Reason, "failover")
}

// trialInFunction returns a trial whose step waits for operation 3 of a function. On the trial's build, the function
// has so many operations, and a fault at the fatal one fails on every other seed.
func trialInFunction(operations, fatal int) FixCheck {
	step := nemesis.Step{Fault: killEveryNode, After: nemesis.Events{nemesis.InFunction("save", 3)}}
	store := func(spec experiment.Spec) outcome {
		o := pass
		if _, count, _ := spec.Faults[0].After[0].Function(); count > operations {
			o = withSteps(undecided)
		} else if count == fatal && spec.Test.Seed%2 == 0 {
			o = same
		}
		o.Takes = time.Second
		return o
	}
	return FixCheck{Spec: experiment.Spec{Faults: nemesis.Schedule{step}}, Before: record.Replays{Tries: 20, Found: 10}, Loop: loopOn(store)}
}

func TestAStepInAFunctionTriesAllItsPlaces(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, fatal := range []int{1, 4, 30} {
			r := run(t, trialInFunction(30, fatal), Limits{})
			require.Equal(t, checker.Invalid, r.Verdict().Status)
			require.Contains(t, r.String(), fmt.Sprintf("operation %d of save", fatal))
		}

		for operations, warnings := range map[int]int{30: 1, 1000: 2} {
			r := run(t, trialInFunction(operations, 0), Limits{})
			require.Equal(t, checker.Valid, r.Verdict().Status)
			require.Len(t, r.Warnings, warnings)
		}
	})
}

func TestAShortenedFunctionIsTriedAtItsRemainingPlaces(t *testing.T) {
	step := nemesis.Step{Fault: killEveryNode, After: nemesis.Events{nemesis.InFunction("save", 5)}}
	for name, c := range map[string]struct {
		operations, fatal int
		isLongOnSeed1     bool
		unfired           outcome
		want              checker.Status
	}{
		"fixed":                   {3, 0, false, pass, checker.Valid},
		"fixed, the only fault":   {3, 0, false, starved, checker.Valid},
		"fatal at the first":      {3, 1, false, pass, checker.Invalid},
		"fatal at the last":       {3, 3, false, starved, checker.Invalid},
		"fails without the fault": {3, 0, false, other, checker.Invalid},
		"never called":            {0, 0, false, pass, checker.Unknown},
		"seldom long":             {3, 0, true, pass, checker.Unknown},
	} {
		store := func(spec experiment.Spec) outcome {
			switch _, count, _ := spec.Faults[0].After[0].Function(); {
			case count == c.fatal && spec.Test.Seed%8 == 0:
				return same
			case count <= c.operations, c.isLongOnSeed1 && spec.Test.Seed == 1:
				return pass
			}
			return withSteps(c.unfired)
		}
		spec := experiment.Spec{Faults: nemesis.Schedule{step}}
		r := run(t, FixCheck{Spec: spec, Before: record.Replays{Tries: 10, Found: 10}, Loop: loopOn(store)}, Limits{})
		assert.Equal(t, c.want, r.Verdict().Status, name)
	}
}

func TestAConfirmationNamesThePlaceThatItDependsOn(t *testing.T) {
	step := nemesis.Step{Fault: killEveryNode, After: nemesis.Events{nemesis.Logged("rewriting")}}
	trial := FixCheck{Spec: experiment.Spec{Faults: nemesis.Schedule{step}}, Before: record.Replays{Tries: 10, Found: 10}}
	require.Contains(t, fmt.Sprint(run(t, trial, Limits{}, pass).Warnings), "waited for the log line 'rewriting'")
	require.Empty(t, run(t, trial, Limits{}, same).Warnings)
}

func TestUntriedPlacesConfirmNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		trial := trialInFunction(30, 30)
		trial.Loop.Deadline = time.Now().Add(time.Minute)
		v := run(t, trial, Limits{}).Verdict()
		require.Equal(t, checker.Unknown, v.Status)
		require.Contains(t, v.Reason, "The budget ended")
	})
}
