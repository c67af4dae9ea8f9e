package report

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"senkei/checker"
	"senkei/harness/record"
	recorded "senkei/harness/record/facts"
	"senkei/history"
)

// lanesOf returns the lanes of the whole run as text, by their names. Times are in seconds.
func lanesOf(r Report) map[string]string {
	all := map[string]string{}
	for _, l := range newPage(r).data.Lanes {
		var texts []string
		for _, s := range l.Stripes {
			texts = append(texts, fmt.Sprintf("%s %g-%g", s.Labels[len(s.Labels)-1], float64(s.From)/1e6, float64(s.To)/1e6))
		}
		all[l.Name] = strings.Join(texts, ", ")
	}
	return all
}

func aimed(kind string, targets history.Value, from, to float64) history.FaultInterval {
	f := fault(kind, kind, from, to)
	f.Targets = targets
	return f
}

func answer(node history.NodeID, outcome history.Outcome, from, to float64) history.Op {
	return history.Op{Node: node, In: history.Input{F: history.Read}, Outcome: outcome, Start: seconds(from), End: seconds(to)}
}

// runOf returns a run of 20 s with these faults and operations.
func runOf(faults []history.FaultInterval, ops ...history.Op) Report {
	h := history.History{Faults: faults, Ops: ops}
	number(&h)
	return Report{History: h, Duration: 20 * time.Second}
}

func TestAKilledNodeIsDownUntilItAnswers(t *testing.T) {
	buffered := answer("n2", history.OK, 5, 5)
	buffered.In.F = history.Follow
	r := runOf(
		[]history.FaultInterval{
			aimed("kill", `["n1","n2","unpolled"]`, 2, 3),
			aimed("pause", `["n1"]`, 10, 11),
			aimed("kill", `["n2"]`, 12, 13),
		},
		answer("n2", history.OK, 1, 2.5), answer("n2", history.Failed, 4, 4), buffered, answer("n2", history.OK, 8, 9),
	)
	r.AnsweredPolls = []NodePeriod{{"n2", 0, 0}, {"n1", seconds(5), seconds(5)}}

	require.Equal(t, map[string]string{
		"n1":       "killed 2-5, paused 10-11",
		"n2":       "killed 2-9, killed 12-20",
		"unpolled": "killed 2-3",
	}, lanesOf(r))
	require.Equal(t, "9.000 s", newPage(r).Faults[0].To, "the table has the last node's time")
}

func TestAnUnpolledNodeIsDownOnlyWhileRequestsFail(t *testing.T) {
	standby := answer("n3", history.Failed, 4, 4)
	standby.ErrKind = history.NotLeader
	r := runOf(
		[]history.FaultInterval{aimed("kill", `["n1","n2","n3"]`, 2, 3)},
		answer("n1", history.Failed, 4, 5), answer("n1", history.OK, 9, 9), answer("n1", history.Failed, 15, 15),
		answer("n2", history.OK, 19, 19),
		standby, answer("n3", history.Failed, 15, 15),
	)
	require.Equal(t, map[string]string{"n1": "killed 2-5", "n2": "killed 2-3", "n3": "killed 2-3"}, lanesOf(r))

	r.History.Leaders = []history.LeaderChange{leader("n1", 2, 4)}
	require.Equal(t, "2 4-20, killed 2-3", lanesOf(r)["n1"], "a leader is up")
}

func TestACrashEndsATermAndTheWaitForAnEarlierRestart(t *testing.T) {
	r := runOf([]history.FaultInterval{aimed("kill", `["n1"]`, 2, 3), aimed("power", `["n1"]`, 5, 6)}, answer("n2", history.OK, 1, 1))
	r.AnsweredPolls = []NodePeriod{{"n1", seconds(8), seconds(8)}}
	r.History.Leaders = []history.LeaderChange{leader("n1", 7, 0)}
	require.Equal(t, "7 0-2, killed 2-5, power cut 5-8", lanesOf(r)["n1"])

	r.History.Leaders[0].Term = 0
	require.Contains(t, lanesOf(r)["n1"], "leader 0-2, leader 8-20", "a fixed primary")
}

func TestARollingRestartTakesDownOneNodeAtATime(t *testing.T) {
	restart := aimed("restart", `["n1","n2","unpolled"]`, 2, 8)
	r := runOf([]history.FaultInterval{restart}, answer("unpolled", history.OK, 1, 1))
	r.History.Faults[0].Seen, r.History.Faults[0].SeenAt = r.History.Faults[0].To, seconds(8)
	for node, times := range map[history.NodeID][]float64{"n1": {1, 2, 5, 6, 7, 8}, "n2": {1, 2, 3, 4, 5, 8}} {
		for _, at := range times {
			r.AnsweredPolls = append(r.AnsweredPolls, NodePeriod{node, seconds(at), seconds(at)})
		}
	}

	require.Equal(t, map[string]string{"n1": "restarted 2-5", "n2": "restarted 5-8", "unpolled": "restarted 2-8"}, lanesOf(r))
	require.Equal(t, classOther, newPage(r).data.Lanes[2].Stripes[0].Class, "it may have been up for most of that time")
}

func TestAFaultWhoseTextLeavesItsTargetsOpenGoesToNoNode(t *testing.T) {
	r := runOf(
		[]history.FaultInterval{
			fault("partition", `[:isolated {"n1" #{"n2"}, "n2" #{"n1"}}]`, 1, 2), fault("kill", `{"n1" :killed, "n…`, 3, 4),
		},
		answer("n1", history.OK, 1, 1), answer("n2", history.OK, 1, 1),
	)
	require.Equal(t, map[string]string{"n1": "", "n2": "", "cluster": "cut off 1-2, killed 3-4"}, lanesOf(r))
}

func TestLongNamesKeepWhatTellsThemApart(t *testing.T) {
	lanes := arrangeLanes([]history.NodeID{"cassandra-datacenter-a1", "cassandra-datacenter-a2"}, nil, true)
	require.Equal(t, []string{"…a1", "…a2"}, []string{lanes[0].ShortName, lanes[1].ShortName})
}

func TestANodeThatExitsByItselfIsDown(t *testing.T) {
	r := runOf([]history.FaultInterval{aimed("kill", `["n1"]`, 2, 3)}, answer("n1", history.OK, 5, 6))
	r.AnsweredPolls = []NodePeriod{{"n1", seconds(9.5), seconds(9.5)}}
	r.Downtimes = []NodePeriod{{"n1", seconds(3), seconds(6.2)}, {"n1", seconds(10), seconds(12)}}
	require.Equal(t, "killed 2-6, down 9.5-12", lanesOf(r)["n1"], "the slow restart is drawn once")
}

func TestStripesOfOneTrackNeverOverlap(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var stripes []stripe
		for i := range rapid.IntRange(1, maxTracks).Draw(t, "stripes") {
			from := eventAt(rapid.Int64Range(0, 9).Draw(t, "from"))
			to := eventAt(from.us + rapid.Int64Range(0, 9).Draw(t, "length"))
			class := classCut
			if i == 0 {
				class = classLeader
			}
			stripes = append(stripes, newStripe("n1", class, [4]event{from, from, to, to}))
		}

		drawn := arrangeLanes([]history.NodeID{"n1"}, stripes, rapid.Bool().Draw(t, "shared"))[0].Stripes
		require.Len(t, drawn, len(stripes))
		for i, a := range drawn {
			for _, b := range drawn[:i] {
				require.False(t, a.Track == b.Track && max(a.From, b.From) < min(a.To, b.To), "%v hides %v", a, b)
			}
		}
	})
}

func TestADeposedLeaderKeepsItsStripe(t *testing.T) {
	r := runOf(nil, answer("n1", history.OK, 1, 2))
	r.History.Leaders = []history.LeaderChange{leader("n1", 7, 0), leader("n2", 8, 2)}
	require.Equal(t, map[string]string{"n1": "7 0-2", "n2": "8 2-20"}, lanesOf(r), "without polls, leaders take turns")

	r.Leaderships = []Leadership{
		{Node: "n1", Term: 7, To: seconds(3), Latest: seconds(4)},
		{Node: "n2", Earliest: seconds(1), From: seconds(2), To: seconds(9), Latest: seconds(10)},
	}
	require.Equal(t, map[string]string{"n1": "7 0-4", "n2": "leader 1-10"}, lanesOf(r))
}

func TestAnOldRunsFaultsFindTheirNodesByTheirTexts(t *testing.T) {
	r := runOf(
		[]history.FaultInterval{fault("partition", "partition: n3 cut off from n1, n10", 1, 2), fault("pause", "pause n10", 3, 4)},
		answer("n10", history.OK, 1, 1), answer("n3", history.OK, 1, 1), answer("n1", history.Failed, 1, 1),
	)
	require.Equal(t, map[string]string{"n1": "", "n3": "cut off 1-2", "n10": "paused 3-4"}, lanesOf(r))
	require.Equal(t, "n10", newPage(r).data.Lanes[2].Name)
}

func TestFaultsOfUnknownNodesShareALane(t *testing.T) {
	r := runOf([]history.FaultInterval{fault("start", "cut the network in half", 1, 2)}, answer("", history.OK, 1, 1))
	require.Equal(t, map[string]string{"cluster": "start 1-2"}, lanesOf(r))
	require.False(t, newPage(byHand()).HasLanes, "it has neither nodes nor faults")
}

func TestLanesSayWhatTheyLeaveOut(t *testing.T) {
	var faults []history.FaultInterval
	for i := range maxStripes + 1 {
		faults = append(faults, aimed("pause", history.Value(fmt.Sprintf(`["n%d"]`, i%31+1)), float64(i), float64(i)+0.5))
	}
	require.Equal(t,
		[]string{"Faults and leaders from 3000.000 s on are not drawn.", "The first 30 of 31 nodes."},
		newPage(runOf(faults, answer("n1", history.OK, 1, 1))).LaneNotes)
}

// viewsOf returns the explanation of a report's violation.
func viewsOf(r Report) *explanation { return newPage(r).Explanation }

// summaries returns the words for each lane of a drawing.
func summaries(v *violationView) (all []string) {
	for _, l := range v.Lanes {
		all = append(all, l.Name+": "+l.Summary)
	}
	return all
}

func TestAViolationsLanesShareItsAxis(t *testing.T) {
	view := viewsOf(staleRead()).View
	n3 := view.Lanes[2]
	require.Equal(t, "n3: leader, term 4; cut off from n1, n2, n4, n5", summaries(view)[2])
	require.True(t, n3.IsInvolved)
	require.False(t, view.Lanes[0].IsInvolved)

	write, read, cut := view.Bars[0], view.Bars[len(view.Bars)-1], n3.Stripes[0] // the widest
	require.Greater(t, cut.X, write.X+write.W, "n3 was cut off after the write")
	require.Greater(t, cut.X+cut.W, read.X+read.W, "and still was after the read")
	require.NotEmpty(t, n3.Served)
}

func TestAFaultKeepsItsOrderAmongOperationsOfTheSameTime(t *testing.T) {
	r := byHand()
	r.History.Ops[2].Invoke, r.History.Ops[2].Complete = 6, 7
	for i := range r.History.Ops {
		r.History.Ops[i].Node, r.History.Ops[i].Start, r.History.Ops[i].End = "n1", time.Second, time.Second
	}
	r.History.Faults = []history.FaultInterval{{Kind: "pause", Targets: `["n1"]`, From: 4, To: 5, Start: time.Second, End: time.Second}}
	checker.CoreOf(r.Verdict.Evidence).Culprit = r.History.Ops[2]

	view := viewsOf(r).View
	pause := view.Lanes[0].Stripes[0]
	require.Greater(t, pause.X, view.Bars[1].X+view.Bars[1].W)
	require.Less(t, pause.X+pause.W, view.Bars[2].X)
}

func TestANodeThatStillAnswersIsOnlyBeingKilled(t *testing.T) {
	for confirmed, want := range map[int]string{0: "killed", 9: "being killed"} {
		r := byHand()
		for i := range r.History.Ops {
			op := &r.History.Ops[i]
			op.Node, op.Invoke, op.Complete = "n1", op.Invoke+1, op.Complete+1
		}
		r.History.Faults = []history.FaultInterval{{Kind: "kill", Targets: `["n1"]`, Seen: confirmed, To: 10}}
		checker.CoreOf(r.Verdict.Evidence).Culprit = r.History.Ops[2]

		require.Equal(t, want, viewsOf(r).View.Lanes[0].Stripes[0].Label)
	}
}

func TestAViolationInALargeClusterDrawsTheNodesThatMatter(t *testing.T) {
	r := staleRead()
	for i := 6; i <= 40; i++ {
		r.Nodes = slices.Insert(r.Nodes, 0, history.NodeID(fmt.Sprint("n", i)))
	}
	view := viewsOf(r).View
	require.LessOrEqual(t, len(view.Lanes), maxViewLanes)
	require.True(t, slices.ContainsFunc(view.Lanes, func(l viewLane) bool { return l.Name == "n3" }))
	require.Contains(t, view.Omitted, fmt.Sprintf("leaves out %d other nodes", 40-len(view.Lanes)))
}

func TestAViolationWithoutOperationsShowsTheLanesUpToIt(t *testing.T) {
	r := runOf([]history.FaultInterval{aimed("pause", `["n1"]`, 1, 2), aimed("pause", `["n2"]`, 14, 15)}, answer("n1", history.OK, 9, 9))
	require.Nil(t, newPage(r).Failure, "the run is not invalid")

	r.Verdict = checker.Verdict{Status: checker.Invalid, Summary: "a node crashed"}
	require.Equal(t, []string{"n1: paused", "n2: paused"}, summaries(newPage(r).Failure))

	r.Facts = &recorded.Facts{Window: &recorded.Window{From: seconds(15), To: seconds(16)}}
	view := newPage(r).Failure
	require.Equal(t, []string{"n1: ", "n2: paused"}, summaries(view))
	require.Equal(t, "16.000 s", view.Ticks[len(view.Ticks)-1].Text)
	require.Contains(t, rendered(t, r), "What happened to the nodes")

	r.Facts.Window = &recorded.Window{From: seconds(80), To: seconds(80)}
	require.Equal(t, []string{"n1: ", "n2: paused"}, summaries(newPage(r).Failure), "the history ended long before")
}

func TestTheLanesOfASimulationReachAFailureAtOrAfterItsLastEvent(t *testing.T) {
	r := runOf([]history.FaultInterval{aimed("pause", `["n2"]`, 1, 2), aimed("crash", `["n1"]`, 2, 2)}, answer("n1", history.OK, 1, 1))
	r.History.Faults[1].To = history.Never
	r.Verdict, r.Runtime, r.Duration = checker.Verdict{Status: checker.Invalid, Summary: "n1 panicked"}, "sim", 0

	for _, at := range []float64{2, 3, 62} {
		r.Facts = &recorded.Facts{Window: &recorded.Window{From: seconds(at), To: seconds(at)}}
		view := newPage(r).Failure
		require.Equal(t, []string{"n1: crashed", "n2: paused"}, summaries(view))
		require.Equal(t, at < 10, view.Ticks[len(view.Ticks)-1].Strong, "a long wait would crowd out the faults")

		down, paused := view.Lanes[0].Stripes[0], view.Lanes[1].Stripes[0]
		require.InDelta(t, view.Right, down.X+down.W, 1)
		require.InDelta(t, down.X, paused.X+paused.W, 1, "a healed fault keeps its end")
	}
}

func TestTheHeaderOfASimulationReachesItsFailure(t *testing.T) {
	r := runOf(nil, answer("n1", history.OK, 1, 1))
	r.Runtime, r.Facts = "sim", &recorded.Facts{Window: &recorded.Window{From: seconds(62), To: seconds(62)}}
	require.Contains(t, newPage(r).Subject, fact{"", "62 s"})
}

func TestTheLaneOfTheNodeThatBrokeARuleIsMarked(t *testing.T) {
	r := runOf([]history.FaultInterval{aimed("pause", `["n1"]`, 1, 2)}, answer("n2", history.OK, 3, 3))
	r.Verdict, r.Trace = checker.Verdict{Status: checker.Invalid, Summary: "n2 voted twice"}, &record.Trace{}
	require.NotContains(t, newPage(r).Failure.Omitted, "✕")

	r.Trace.Mark("n2", seconds(3), "n2 voted twice")
	view := newPage(r).Failure
	require.Equal(t, []bool{false, true}, []bool{view.Lanes[0].IsFaulty, view.Lanes[1].IsFaulty})
	require.Contains(t, rendered(t, r), ">n2 ✕</text>")
}

func TestLanesOnANarrowScreenKeepAnAxisAndTheFailure(t *testing.T) {
	for _, at := range []float64{0.2, 7, 16, 20} {
		r := runOf([]history.FaultInterval{aimed("pause", `["n1"]`, 0.1, 19)}, answer("n1", history.OK, 20, 20))
		r.Verdict = checker.Verdict{Status: checker.Invalid, Summary: "a node crashed"}
		r.Facts = &recorded.Facts{Window: &recorded.Window{From: seconds(at), To: seconds(at)}}
		view := newPage(r).Failure

		ticks := view.ListedTicks()
		require.GreaterOrEqual(t, len(ticks), 3)
		require.Equal(t, fmt.Sprintf("%.3f s", at), ticks[len(ticks)-1].Text)
		for i, tick := range ticks[1:] {
			require.Greater(t, tick.X-ticks[i].X, view.Span()/6, "the labels need room")
		}
		require.Contains(t, rendered(t, r), `<li class="axis">`)
	}
}
