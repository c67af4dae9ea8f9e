package seedsearch

import (
	"fmt"
	"os"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/record"
	"senkei/harness/record/signature"
	"senkei/internal/run/experiment"
	"senkei/internal/run/experiment/experimenttest"
)

var lostWrite = signature.Signature{Property: signature.Durability, Symptom: signature.MissingWrites}

// withHistory gives a run the files that a probe reads: one write of "text" with the given end, and a read.
func withHistory(t *testing.T, o outcome, writeEnd, read string) outcome {
	const events = `{"process":0,"type":"invoke","f":"write","key":"k","value":"text","time":1}
{"process":0,"type":%q,"f":"write","key":"k","value":"text","time":2}
{"process":1,"type":"invoke","f":"read","key":"k","time":3}
{"process":1,"type":"ok","f":"read","key":"k","value":%q,"time":4}
`
	o.Edit = func(r *experiment.Run) {
		r.Dir = harness.Dir(t.TempDir())
		if err := r.Dir.WriteTest(record.Record{Test: r.Spec.Test}); err != nil {
			t.Error(err)
		}
		if err := os.WriteFile(r.Dir.History(), fmt.Appendf(nil, events, writeEnd, read), 0o644); err != nil {
			t.Error(err)
		}
	}
	return o
}

func TestOnlyValuesThatDoNotFitAreLeftOut(t *testing.T) {
	pass := withHistory(t, experimenttest.Passes(), "ok", "text")
	refuse := withHistory(t, experimenttest.IsInconclusive(), "fail", "")
	damage := withHistory(t, experimenttest.Fails(lostWrite), "ok", "te")

	overstay := outcome{Edit: func(r *experiment.Run) { r.MarkOverstayed("") }}

	for name, c := range map[string]struct {
		short, long, longAfterKill outcome
		wantViolation, wantLeftOut bool
	}{
		"the store takes them":         {pass, pass, pass, false, false},
		"it refuses them":              {pass, refuse, refuse, false, true},
		"it damages them":              {pass, damage, damage, true, false},
		"it loses them in a kill":      {pass, pass, damage, true, false},
		"a short text overstays":       {overstay, damage, damage, true, false},
		"it takes no text for a value": {damage, damage, damage, false, true},
	} {
		w, sys := newSweep(t, 1, 12)
		w.Setup.ValueBytes = 0
		reported, err := play(t, w, sys, &experiment.Loop{}, func(spec experiment.Spec) outcome {
			switch {
			case spec.Test.ValueBytes == 0:
				return experimenttest.Passes()
			case spec.Test.ValueBytes == shortTextBytes:
				return c.short
			case len(spec.Faults) == 0:
				return c.long
			}
			return c.longAfterKill
		})
		require.NoError(t, err, name)

		has := func(test func(*SeedRun) bool) bool { return slices.ContainsFunc(reported, test) }
		require.Equal(t, c.wantViolation, has(func(r *SeedRun) bool { return r.Result.Checks.Status == checker.Invalid }), name)
		require.Equal(t, c.wantLeftOut, has(func(r *SeedRun) bool { return len(r.Untested) > 0 }), name)
		require.Equal(t, !c.wantLeftOut, has(func(r *SeedRun) bool { return r.Spec.Test.ValueBytes > 0 }), name)
	}
}
