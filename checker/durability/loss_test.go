package durability_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/durability"
	"senkei/checker/linearizable"
	"senkei/checker/models"
	"senkei/history"
)

// withoutEvidence is a property whose verdicts have no core.
type withoutEvidence struct{ checker.Keyed }

func (e withoutEvidence) CheckKey(
	ctx context.Context, key string, h history.History, lim checker.Limits,
) checker.Verdict {
	v := e.Keyed.CheckKey(ctx, key, h, lim)
	v.Evidence = nil
	return v
}

func TestALossIsDescribedWithoutACore(t *testing.T) {
	h := history.History{Ops: []history.Op{
		{In: history.Input{F: history.Write, Value: "1"}, Outcome: history.OK, Complete: 1},
		{ID: 1, In: history.Input{F: history.Read}, Outcome: history.OK, Invoke: 2, Complete: 3,
			Start: time.Minute, End: time.Minute},
	}}
	v := durability.Replicas{}.Check(t.Context(), withoutEvidence{linearizable.Of(models.Register{})}, "", h, checker.Limits{})
	require.Equal(t, checker.Invalid, v.Status)
	require.Contains(t, v.Reason, "it found nothing")
}

func TestAWatchIsNoAcknowledgedWrite(t *testing.T) {
	for f, want := range map[history.Func]checker.Status{history.Watch: checker.Valid, history.Write: checker.Invalid} {
		h := history.History{Ops: []history.Op{
			{In: history.Input{F: f, Value: "0"}, Outcome: history.OK, Complete: 1},
			{ID: 1, In: history.Input{F: history.Read}, Outcome: history.Failed, Err: history.Gone, Invoke: 2, Complete: 3},
		}}
		require.Equal(t, want, durability.Replicas{}.Check(t.Context(), nil, "", h, checker.Limits{}).Status, f)
	}
}
