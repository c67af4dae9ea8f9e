package why

import (
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/internal/check/diagnosis"
	"senkei/internal/check/signature"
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
	recorded.Spec.Test.Runtime = harness.Virtual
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

func TestASlowBranchDoesNotDefeatTheBudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		loop := &experiment.Loop{Deadline: time.Now().Add(3 * time.Minute)}
		_, d, err := fakeStore{digest: always("recorded"), takes: 24 * time.Hour}.diagnose(t, loop)
		require.NoError(t, err)
		require.True(t, loop.HasTimeFor(0))
		require.NotEmpty(t, d.Summary)
	})
}
