package why

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/harness/record"
	"senkei/harness/record/diagnosis"
	"senkei/harness/record/facts"
	"senkei/harness/record/signature"
	"senkei/internal/gosim/trace"
	"senkei/internal/run/experiment"
	"senkei/internal/run/experiment/experimenttest"
)

// The fake run has stepCount steps, and its failure is certain from decisiveStep on.
const stepCount, decisiveStep = 1000, 700

var panicked = signature.Signature{Property: signature.Node, Symptom: signature.Panic, Fault: signature.Kill}

// fakeStore is a store whose run fails, and whose branches fail from decisiveStep on.
type fakeStore struct {
	dir     harness.Dir   // of all runs
	digest  func() string // of each run that does not branch
	isFixed bool
	takes   time.Duration // a branch

	isChangedByTrace bool
}

func (s fakeStore) run(spec experiment.Spec) experimenttest.Outcome {
	p := spec.Probe
	isBranch := p != nil && p.Salt != 0

	o := experimenttest.Fails(panicked)
	if s.isFixed || (isBranch && p.BranchAfter < decisiveStep) {
		o = experimenttest.Passes()
	}
	if isBranch {
		o.Takes = s.takes
	}
	o.Edit = func(r *experiment.Run) {
		r.Dir = s.dir
		r.Digest = s.digest()
		if s.isChangedByTrace && p != nil && p.Trace {
			r.Digest += ", traced"
		}
		r.Trace.Steps = stepCount
		r.Trace.Stacks = []string{""}
	}
	return o
}

// diagnose investigates a run with the digest "recorded".
func (s fakeStore) diagnose(t *testing.T, loop *experiment.Loop) (investigated *experiment.Run, _ diagnosis.Diagnosis, _ error) {
	s.dir = harness.Dir(t.TempDir())
	require.NoError(t, os.WriteFile(s.dir.History(), nil, 0o644))
	loop.Runner = &experimenttest.Runner{Store: s.run}

	recorded := &experiment.Run{Dir: s.dir, Digest: "recorded", Result: experimenttest.Fails(panicked).Result}
	recorded.Spec.Test.Runtime = record.GoSim
	return Diagnose(t.Context(), loop, recorded, nil)
}

func always(digest string) func() string { return func() string { return digest } }

func TestBranchesCloseInOnTheDecisiveStep(t *testing.T) {
	_, d, err := fakeStore{digest: always("recorded")}.diagnose(t, &experiment.Loop{Jobs: 3})
	require.NoError(t, err)

	failures := map[uint64]int{}
	for _, share := range d.Shares {
		failures[share.Step] = share.Failed
	}
	require.Contains(t, failures, uint64(decisiveStep-1))
	require.Zero(t, failures[decisiveStep-1])
	require.GreaterOrEqual(t, failures[decisiveStep], finalFailures)
}

func TestARunThatFailsOnAnotherCourseIsInvestigatedThere(t *testing.T) {
	investigated, d, err := fakeStore{digest: always("changed")}.diagnose(t, &experiment.Loop{})
	require.NoError(t, err)
	require.Equal(t, "changed", investigated.Digest)
	require.Greater(t, d.Runs, finalFailures)
}

func TestARunThatPassesOnAnotherCourseIsNotInvestigated(t *testing.T) {
	investigated, _, err := fakeStore{digest: always("changed"), isFixed: true}.diagnose(t, &experiment.Loop{})
	require.ErrorIs(t, err, ErrGone)
	require.Equal(t, "recorded", investigated.Digest)
}

func TestARunThatNeverRepeatsIsNotBranched(t *testing.T) {
	digest := ""
	_, _, err := fakeStore{digest: func() string {
		digest += "x"
		return digest
	}}.diagnose(t, &experiment.Loop{})
	require.ErrorIs(t, err, ErrDiffers)
}

func TestARunThatDiffersOnlyWhenTracedIsNotBlamed(t *testing.T) {
	for _, digest := range []string{"recorded", "changed"} {
		investigated, _, err := fakeStore{digest: always(digest), isChangedByTrace: true}.diagnose(t, &experiment.Loop{})
		require.ErrorIs(t, err, ErrTraceDiffers)
		require.Equal(t, digest, investigated.Digest)
	}
}

func TestASlowBranchDoesNotDefeatTheBudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		loop := &experiment.Loop{Deadline: time.Now().Add(3 * time.Minute)}
		_, d, err := fakeStore{digest: always("recorded"), takes: 24 * time.Hour}.diagnose(t, loop)
		require.NoError(t, err)
		require.True(t, loop.HasTimeFor(0))
		require.NotEmpty(t, d.Summary)
	})
}

func TestAFailureIsNotCertainIfContinuationsEndOtherwise(t *testing.T) {
	for other, isCertain := range map[int]bool{0: true, 8: false} {
		in := investigation{failure: experiment.NewTarget(nil, nil).MovedTo(panicked), isExact: true, code: newCode(nil)}
		in.run = &experiment.Run{}
		in.before = diagnosis.Share{Step: 9, Passed: 4}
		in.after = diagnosis.Share{Step: 10, Failed: finalFailures, Other: other}

		d := in.conclude([]diagnosis.Share{in.before, in.after}, nil)
		require.Equal(t, isCertain, strings.Contains(d.Summary[0], "certain"), d.Summary[0])
	}
}

func TestAnInterruptedSearchDoesNotAskForMoreTime(t *testing.T) {
	for _, shares := range [][]diagnosis.Share{nil, {{Step: 9, Passed: 1}}} {
		for _, isInterrupted := range []bool{false, true} {
			in := investigation{failure: experiment.NewTarget(nil, nil).MovedTo(panicked), isInterrupted: isInterrupted}
			in.run = &experiment.Run{}
			require.Equal(t, !isInterrupted, strings.Contains(in.conclude(shares, nil).Summary[0], "--budget"))
		}
	}
}

// diagnoseDeath investigates a run of a minute, in which a node dies after four seconds. A branch takes the given time.
func diagnoseDeath(t *testing.T, loop *experiment.Loop, result harness.Result, takes time.Duration) (diagnosis.Diagnosis, []experiment.Spec) {
	const diedAt = 4 * time.Second
	traceback := []string{"goroutine 7 [running]:", "main.apply()", "\tstore/main.go:3"}
	result.Facts = &facts.Facts{Deaths: []facts.Death{{Node: "n1", At: diedAt, Trace: traceback}}}

	dir := harness.Dir(t.TempDir())
	require.NoError(t, os.WriteFile(dir.History(), nil, 0o644))

	var branches []experiment.Spec
	loop.Runner = &experimenttest.Runner{Store: func(spec experiment.Spec) experimenttest.Outcome {
		o := experimenttest.Outcome{Result: result, Edit: func(r *experiment.Run) {
			turn := trace.Event{Kind: trace.HarnessTurn, Step: decisiveStep, At: diedAt}
			r.Trace = trace.Trace{Steps: stepCount, Stacks: []string{""}, Events: []trace.Event{turn}, BranchedAt: diedAt}
		}}
		if spec.Probe.Salt != 0 {
			o.Takes = takes
			branches = append(branches, spec)
		}
		return o
	}}

	recorded := &experiment.Run{Dir: dir, Result: result}
	recorded.Spec.Test = harness.Test{Runtime: record.GoSim, Time: harness.Duration(time.Minute)}
	_, d, err := Diagnose(t.Context(), loop, recorded, nil)
	require.NoError(t, err)
	return d, branches
}

func TestContinuationsEndSoonAfterADeath(t *testing.T) {
	_, branches := diagnoseDeath(t, &experiment.Loop{}, experimenttest.Fails(panicked).Result, 0)
	require.NotEmpty(t, branches)
	for _, spec := range branches {
		require.EqualValues(t, 5*time.Second, spec.Test.Time)
	}
}

func TestOneReplayGivesPlacesIfTheBudgetEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		loop := &experiment.Loop{Deadline: time.Now().Add(time.Second)}
		d, _ := diagnoseDeath(t, loop, experimenttest.Fails(panicked).Result, time.Hour)
		require.Equal(t, "main.apply", d.Places[0].Site().Function)
	})
}

func TestAnUndecidedRunGetsPlacesWithoutBranches(t *testing.T) {
	d, branches := diagnoseDeath(t, &experiment.Loop{}, experimenttest.Undecided("a node exited").Result, 0)
	require.Empty(t, branches)
	require.Equal(t, "main.apply", d.Places[0].Site().Function)
	require.Contains(t, d.Summary[0], "undecided")
}

func TestAReplayThatRunsOutOfTimeIsAnError(t *testing.T) {
	loop := &experiment.Loop{Deadline: time.Now().Add(-time.Hour)}
	_, _, err := fakeStore{digest: always("recorded")}.diagnose(t, loop)
	require.ErrorIs(t, err, ErrUnfinished)
}

// diagnoseMinute investigates a run of a minute with the given facts. Its node logs a line each second, and deadlocks
// after ten. The traced replays take the given times.
func diagnoseMinute(t *testing.T, f facts.Facts, short, whole time.Duration) (d diagnosis.Diagnosis) {
	recorded := &experiment.Run{Dir: harness.Dir(t.TempDir()), Result: experimenttest.Undecided("no service").Result}
	recorded.Spec.Test.Runtime = record.GoSim
	recorded.Result.Facts = &f
	recorded.Result.Duration = harness.Duration(time.Minute)

	var log []byte
	for second := range 60 {
		log = fmt.Appendf(log, "%11.6fs n1  second %d\n", float64(second), second)
	}
	require.NoError(t, os.WriteFile(recorded.Dir.MergedLog(), log, 0o644))
	require.NoError(t, os.WriteFile(recorded.Dir.History(), nil, 0o644))

	store := func(spec experiment.Spec) experimenttest.Outcome {
		s, takes := newScene(), short
		if spec.Probe.EndAt == 0 {
			s.isExtended, takes = true, whole
			s.hang(trace.Event{At: 10 * time.Second, Stack: s.stack("chan send", "deadlock")})
		}
		return experimenttest.Outcome{Takes: takes, Edit: func(r *experiment.Run) { r.Trace = s.written }}
	}

	synctest.Test(t, func(t *testing.T) {
		loop := &experiment.Loop{Runner: &experimenttest.Runner{Store: store}, Deadline: time.Now().Add(time.Minute)}
		var err error
		_, d, err = Diagnose(t.Context(), loop, recorded, nil)
		require.NoError(t, err)
	})
	return d
}

func TestALateDeadlockIsShownIfTheBudgetAllows(t *testing.T) {
	d := diagnoseMinute(t, facts.Facts{}, time.Second, 15*time.Second)
	require.Equal(t, "main.deadlock", d.Places[0].Site().Function)
	require.Contains(t, d.Sections[0].Title, "when the replay stopped")
	require.NotContains(t, d.Summary[0], "was stopped")
}

func TestASlowHangFallsBackToTheShortReplay(t *testing.T) {
	for short, replays := range map[time.Duration]int{time.Second: 2, 10 * time.Second: 1} {
		d := diagnoseMinute(t, facts.Facts{}, short, time.Hour)
		require.Equal(t, replays, d.Runs)
		require.Len(t, d.Summary, 1, "the remark displaces no conclusion")
		require.Contains(t, d.Summary[0], "The replay was stopped at 4.000 s")
	}
}

func TestTheLogEndsAtTheMomentOfTheFailure(t *testing.T) {
	f := facts.Facts{Window: &facts.Window{To: 30 * time.Second}}
	d := diagnoseMinute(t, f, 0, 0)
	require.Contains(t, d.Log[len(d.Log)-1], "second 30")
	require.Empty(t, d.Places, "it is no hang")

	require.Contains(t, diagnosis.LogTitle(&f), "when the failure showed")
	require.Contains(t, diagnosis.LogTitle(&facts.Facts{}), "last successful operation")
}
