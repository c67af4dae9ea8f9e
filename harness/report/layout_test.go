package report

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
)

func TestKeysStayOutOfTheHeadline(t *testing.T) {
	const lost = "acknowledged writes of 2 keys are lost for good"
	for summary, want := range map[string][2]string{
		"not linearizable; 2 of 6 keys are broken: k1, k3": {"not linearizable", "2 of 6 keys are broken: k1, k3."},
		lost + ": k1, k3":              {lost, "k1, k3"},
		"not serializable: write skew": {"not serializable: write skew", ""},
	} {
		b := newBanner(Report{Verdict: checker.Verdict{Status: checker.Invalid, Summary: summary}})
		require.Equal(t, "Invalid: "+want[0], b.Headline)
		require.Equal(t, want[1], b.Detail)
	}
}

func TestOnlyUnmetExpectationsStandAboveTheTimeline(t *testing.T) {
	for _, status := range []checker.Status{checker.Valid, checker.Invalid, checker.Unknown} {
		r := cycleReport(2, false)
		r.Expectations = []checker.Verdict{{Property: "a leader", Status: status, Reason: "Seen."}}
		page := rendered(t, r)
		require.Equal(t, 1, strings.Count(page, `id="expected"`))
		above := strings.Index(page, `id="expected"`) < strings.Index(page, `id="run"`)
		require.Equal(t, status != checker.Valid, above, status)
	}
}

func TestTheAxisOfRecoveriesFitsTheData(t *testing.T) {
	scale := func(a, b time.Duration) recoveryScale {
		return newRecoveryScale([]pause{{took: a}, {took: b}})
	}
	require.Equal(t, recoveryScale{ms(10), time.Second}, scale(ms(30), ms(700)))
	require.Equal(t, recoveryScale{ms(1), ms(10)}, scale(0, 0))
	require.Equal(t, recoveryScale{100 * time.Second, 1000 * time.Second}, scale(time.Hour, time.Hour))
}
