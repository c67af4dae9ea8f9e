package report

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
)

func TestADeposedLeaderIsASecondBand(t *testing.T) {
	r := cycleReport(2, false) // from 0 to 5 ms
	r.Leaderships = []Leadership{
		{Node: "n2", Term: 8, Earliest: ms(1), From: ms(2), To: ms(20), Latest: ms(21)},
		{Node: "n1", Term: 7, To: ms(3), Latest: ms(4)},
		{Node: "n3", Term: 9, Earliest: ms(30), From: ms(31), To: ms(40), Latest: ms(40)},
	}
	c := newClock(r.History, r.Duration)
	view := newEvidenceView(r, c).explanation.View
	require.Len(t, view.Bands, 3, "two leaders and the fault; n3 led later")
	deposed, successor := view.Bands[0], view.Bands[1]
	require.Equal(t, []string{"n1 · term 7", "n2 · term 8"}, []string{deposed.Text, successor.Text})
	require.Less(t, deposed.Y, successor.Y)
	require.Less(t, successor.Y, view.Bands[2].Y)
	require.Less(t, successor.X+successor.Begun, deposed.EndingX(), "both certainly led from 2 to 3 ms")
	require.Positive(t, deposed.Ending)
	require.Zero(t, successor.Ending)

	var lanes []int
	for _, b := range timelineLeaders(r, c) {
		lanes = append(lanes, b.Lane)
	}
	require.Equal(t, []int{0, 1, 0}, lanes)
}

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
