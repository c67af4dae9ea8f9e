package verdict

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/record"
	"senkei/harness/record/facts"
	"senkei/harness/record/polling"
	"senkei/harness/record/recovery"
	"senkei/harness/verdict/internal/timeline"
	"senkei/history"
	"senkei/nemesis"
)

func TestASlowStartOrEndDoesNotHideThatTheClientsStoppedEarly(t *testing.T) {
	whole := record.Record{
		Test:    record.Test{Time: record.Duration(time.Minute), Started: time.Unix(1, 0)},
		Outcome: record.Outcome{Began: time.Unix(100, 0), Ended: time.Unix(170, 0)},
	}
	for name, change := range map[string]func(*record.Record){
		"a violation":  func(t *record.Record) { t.FailFast = true },
		"an interrupt": func(t *record.Record) { t.Interrupted, t.Runtime = true, record.GoSim },
		"an error":     func(t *record.Record) { t.Ended = time.Unix(107, 0) },
	} {
		stopped := whole
		change(&stopped)
		require.True(t, endedEarly(stopped), name)
	}

	whole.FailFast, whole.Healed = true, whole.Time
	require.False(t, endedEarly(whole))
}

func TestTheLogExcerptCoversTheTimeWhenThingsWentWrong(t *testing.T) {
	const s = time.Second
	j := runChecker{test: record.Record{Outcome: record.Outcome{BrokenAt: record.Duration(13 * s)}}}
	for name, f := range map[string]*facts.Facts{
		"an invariant": {Window: j.windowOf(t.Context(), checker.Verdict{Kind: record.BrokenInvariant}, nil, nil)},
		"an outage":    {Outage: &facts.Window{From: 13 * s, To: 14 * s}},
	} {
		from, to := excerptPeriod(f, []history.FaultInterval{{Start: s}, {Start: 12 * s}, {Start: 60 * s}}, 90*s)
		require.Equal(t, 12*s-excerptLead, from, name)
		require.Less(t, to, 20*s, name)
	}
}

func TestTheTimelineGivesAnEndOnlyToAFaultThatLasted(t *testing.T) {
	const s = time.Second
	line := timeline.New(0)
	addFaults(line, facts.Run{Faults: []history.FaultInterval{
		{Text: "n1 is asked to hand over", Start: s, End: s}, {Text: "cut the power of n2", Start: 2 * s, End: 3 * s},
	}}, nil)

	require.Equal(t, []string{
		"   1.000000s FAULT      n1 is asked to hand over",
		"   2.000000s FAULT      begin: cut the power of n2",
		"   3.000000s FAULT      end: cut the power of n2",
	}, line.Excerpt(0, 3*s))
}

func TestARestartedNodeIsDownUntilItAnswers(t *testing.T) {
	const ms = time.Millisecond
	killFragile := nemesis.Kill{Targets: nemesis.Targets{Names: []history.NodeID{"n1"}}}
	applied := nemesis.Schedule{{At: 100 * ms, For: 100 * ms, Fault: killFragile}}
	polls := []polling.Observation{{SentAt: 300 * ms, Unresponsive: true}, {SentAt: 300 * ms}, {SentAt: 400 * ms, ReceivedAt: 410 * ms}}
	polls[0].Node, polls[1].Node, polls[2].Node = "n1", "n2", "n1"

	require.Equal(t, []recovery.Downtime{{Node: "n1", From: 200 * ms, To: 410 * ms}}, briefStartups(record.Record{}, applied, polls))
	require.Empty(t, briefStartups(record.Record{}, applied, polls[:2]), "a node that stays silent excuses no outage")
}
