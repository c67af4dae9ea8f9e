package untested

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/cluster/traits"
	"senkei/harness/record"
	"senkei/harness/report"
	"senkei/harness/runner/internal/situation"
	"senkei/history"
	"senkei/nemesis"
	"senkei/nemesis/scenes"
)

// wholeRun returns a default run that has tested everything. Its first fault stops all nodes.
func wholeRun() Run {
	nodes := []history.NodeID{"n1", "n2", "n3"}
	return Run{
		Setup: situation.Setup{Nodes: nodes, ReportsLeader: true}, IsDescribed: true, ComparesReplicas: true,
		UsesRegisters: true,

		Faults:  nemesis.Profile{Nodes: nodes, Kinds: nemesis.Kinds(), Duration: time.Minute, Skip: nemesis.Skip{swapScene}},
		Profile: nemesis.DefaultMix, Clients: 10, ClientsMin: 6, CanTestMajority: true, Scenes: []string{"a", "b"},

		Basics: situation.Basics{Failover: true, MissedWrites: true, BareMajority: true, NeededReturnedNode: true, Refusal: true},
		Applied: nemesis.Schedule{
			{Fault: nemesis.Kill{Targets: nemesis.Targets{Names: nodes}}},
			{Fault: nemesis.Power{}}, {Fault: nemesis.Disk{Trouble: cluster.DiskSlow}},
			{Fault: nemesis.Partition{}}, {Fault: nemesis.Pause{}}, {Fault: nemesis.Delay{}},
		},
		MetCrashPoint: true,
		Played:        []string{"a", "b"}, Snapshots: 1, Succeeded: map[history.Func]bool{history.CAS: true, history.Delete: true},
	}
}

func TestEachOmissionHasTheRemedyForItsCause(t *testing.T) {
	require.Empty(t, wholeRun().List())

	for name, c := range map[string]struct {
		change          func(r *Run)
		summary, advice string
	}{
		"short faults":   {func(r *Run) { r.Failover, r.LongestWait = false, 3*time.Second }, "failover", "`times.hold`"},
		"short steps":    {func(r *Run) { r.Failover, r.LongestWait, r.HasSchedule, r.Profile = false, time.Second, true, "" }, "failover", "--profile=default"},
		"two nodes":      {func(r *Run) { r.Failover, r.LongestWait, r.Nodes = false, time.Second, r.Nodes[:2] }, "failover", "--nodes 3"},
		"a slow standby": {func(r *Run) { r.Failover, r.LongestWait, r.Nodes = false, time.Second, r.Nodes[:2] }, "failover", "`times.hold`"},
		"a short step for a standby": {
			func(r *Run) {
				r.Failover, r.LongestWait, r.Nodes, r.HasSchedule = false, time.Second, r.Nodes[:2], true
			}, "failover", "the fault and the run",
		},
		"a spared leader": {func(r *Run) { r.Failover, r.Profile = false, "" }, "failover", "--profile=default"},
		"an unknown one":  {func(r *Run) { r.Failover, r.ReportsLeader = false, false }, "perhaps failover", "`leader`"},
		"few clients":     {func(r *Run) { r.Failover, r.Clients = false, 1 }, "failover", "--clients=6"},
		"a short run":     {func(r *Run) { r.Applied, r.Faults.Duration = r.Applied[1:], time.Second }, "restart of all nodes", "without `--time`"},
		"skipped kills":   {func(r *Run) { r.Applied, r.Faults.Skip = r.Applied[1:], nemesis.Skip{"kill"} }, "restart of all nodes", "--skip"},
		"endpoints":       {func(r *Run) { r.Applied, r.Runtime.External = r.Applied[:5], true }, "delays", "`faults`"},
		"a promise": {
			func(r *Run) { r.NeededReturnedNode, r.PromisesMajority = false, true }, `the promise "available"`, scenes.Availability,
		},
		"unset choices":     {func(r *Run) { r.Snapshots, r.ShortLog = 0, []string{"--set=snap=20"} }, "snapshots", "--set=snap=20"},
		"unseen snapshots":  {func(r *Run) { r.Snapshots = 0 }, "perhaps snapshots", "cannot see"},
		"no replicas":       {func(r *Run) { r.ComparesReplicas = false }, "replicas", "`replicas`"},
		"failed conflicts":  {func(r *Run) { r.Refusal, r.FailedCAS = false, true }, "refusals of cas", "`refused`"},
		"failed deletes":    {func(r *Run) { r.Succeeded, r.SendsDeletes = nil, true }, "deletes", "No delete succeeded"},
		"unused deletes":    {func(r *Run) { r.Succeeded = nil }, "deletes", "`--workload delete` does"},
		"denied deletes":    {func(r *Run) { r.DeleteObstacle = "it ended with 403" }, "deletes", "403"},
		"late deletes":      {func(r *Run) { r.FirstDelete = time.Minute }, "restart after a delete", "kill-all-twice"},
		"taken elements":    {func(r *Run) { r.Undelivered = 2 }, "the loss of 2 elements", "unknown outcome"},
		"slow scenes":       {func(r *Run) { r.Played = r.Played[:1] }, "1 of 2 scenes", "without `--time`"},
		"slower scenes":     {func(r *Run) { r.Played, r.Faults.Duration = r.Played[:1], 3*time.Minute }, "1 of 2 scenes", "--time=5m"},
		"skipped crashes":   {func(r *Run) { r.MetCrashPoint, r.Faults.Skip = false, append(r.Faults.Skip, "crash") }, "crash points", "--skip"},
		"no crash for good": {func(r *Run) { r.Faults.CrashStop, r.Applied = true, r.Applied[3:] }, "the loss of a node", "kill-leader-hold-locks"},
		"a failed scene":    {func(r *Run) { r.Played, r.EndedByItself = r.Played[:1], true }, "1 of 2 scenes", "`senkei hunt`"},
		"only a full disk":  {func(r *Run) { r.Applied[2].Fault = nemesis.Disk{Trouble: cluster.DiskFull} }, "slow disks", "`senkei hunt`"},
		"no crash point":    {func(r *Run) { r.MetCrashPoint = false }, "crash points", "`senkei hunt`"},
	} {
		r := wholeRun()
		c.change(&r)
		all := r.List()
		require.Len(t, all, 1, name)
		require.Equal(t, c.summary, all[0].Summary, name)
		require.Contains(t, all[0].Advice, c.advice, name)
		require.False(t, all[0].Recommended && len(all[0].Flags) == 0, "%s: only flags suit every store", name)
	}
}

func TestThePromiseAvailableNeedsAFailover(t *testing.T) {
	r := wholeRun()
	r.PromisesMajority = true
	require.Empty(t, r.List())

	r.Failover = false
	require.Equal(t, `Not tested: failover, the promise "available"`, report.SummarizeOmissions(r.List()))
}

func TestMoreTimeDoesNotRevealAnUnreportedLeader(t *testing.T) {
	r := wholeRun()
	r.Failover, r.ReportsLeader, r.Played = false, false, nil
	require.Contains(t, r.List()[0].Advice, "`leader`")
}

func TestAWrongGuessCountsOnlyIfTheStoreHasALeader(t *testing.T) {
	r := wholeRun()
	r.ReportsLeader, r.Misaimed = false, 2
	require.Empty(t, r.List())

	r.UnreportedLeader = true
	require.Equal(t, "Not tested: the real leader in 2 planned fault sequences", report.SummarizeOmissions(r.List()))
	require.Contains(t, r.List()[0].Advice, "`leader`")

	r.Misaimed = 0
	require.NotContains(t, report.SummarizeOmissions(r.List()), "the real leader")
}

func TestAStoreThatFailsOverIsAskedForItsLeader(t *testing.T) {
	r := wholeRun()
	r.ReportsLeader, r.UnreportedLeader = false, true

	all := r.List()
	require.Equal(t, "Not tested: perhaps Raft situations", report.SummarizeOmissions(all))
	require.Contains(t, all[0].Advice, "`leader`")
	require.False(t, all[0].Recommended, "the store may be unable to name it")
}

func TestASimulatedScheduleGetsOtherSeedsUnlessItsFaultIsTooShort(t *testing.T) {
	for wait, want := range map[time.Duration]bool{0: false, time.Second: true, 50 * time.Second: false} {
		r := wholeRun()
		r.Runtime, r.HasSchedule, r.Profile = traits.Runtime{VirtualClock: true}, true, ""
		r.Failover, r.LongestWait = false, wait
		require.Equal(t, want, r.List()[0].Recommended, wait)
	}
}

func TestMoreTimeIsNotAdvisedForAStoreThatIsStuck(t *testing.T) {
	for _, basics := range []situation.Basics{{LongestWait: 15 * time.Second}, {Failover: true, LongestOutage: 50 * time.Second}} {
		r := wholeRun()
		r.Basics, r.Played = basics, nil
		for _, o := range r.List() {
			require.Empty(t, o.Flags, o.Name)
		}
	}
}

func TestTheSizeAndThePromiseRuleOutOmissions(t *testing.T) {
	single := wholeRun()
	single.Nodes, single.Faults.Nodes = single.Nodes[:1], single.Nodes[:1]
	single.Basics, single.Snapshots, single.ComparesReplicas = situation.Basics{Refusal: true}, 0, false
	require.Empty(t, single.List())

	crashStop := wholeRun()
	crashStop.Faults.CrashStop, crashStop.Applied, crashStop.NeededReturnedNode = true, slices.Delete(crashStop.Applied, 1, 3), false
	crashStop.MetCrashPoint = false
	require.Empty(t, crashStop.List())
}

func TestARestartOfAllNodesHasThemDownAtOnce(t *testing.T) {
	r := wholeRun()
	for order, want := range map[nemesis.Order]bool{nemesis.Together: true, nemesis.Rolling: false} {
		r.Applied = nemesis.Schedule{{Fault: nemesis.Restart{Targets: nemesis.Targets{Names: r.Nodes}, Order: order}}}
		require.Equal(t, want, r.restartedAllSince(0), order)
	}
	for at, want := range map[time.Duration]bool{time.Second: true, 3 * time.Second: false} {
		r.Applied = nemesis.Schedule{
			{For: 2 * time.Second, Fault: nemesis.Kill{Targets: nemesis.Targets{Names: r.Nodes[:1]}}},
			{At: at, Fault: nemesis.Kill{Targets: nemesis.Targets{Names: r.Nodes[1:]}}},
		}
		require.Equal(t, want, r.restartedAllSince(0), at)
	}
}

func TestASearchLeavesOutOnlyDeletesThatCannotBeTested(t *testing.T) {
	r := wholeRun()
	r.Succeeded = nil
	require.Empty(t, record.SearchFlags(r.List()), "the run has sent none")

	r.DeleteObstacle = "it ended with 403"
	require.Equal(t, []string{"--workload=register"}, record.SearchFlags(r.List()))
	require.False(t, r.List()[0].Recommended, "a run without deletes tests nothing new")
}

func TestTheLineNeedsNoGlossary(t *testing.T) {
	r := wholeRun()
	r.CanTestMajority, r.BareMajority, r.NeededReturnedNode = false, true, false
	r.ComparesReplicas, r.Played = false, r.Played[:1]

	require.Equal(t, "Not tested: a bare majority that needs a rejoined node, agreement of the replicas, "+
		"1 of 2 planned fault sequences", report.SummarizeOmissions(r.List()))
}

func TestManyOmissionsAreAllNamedAndStayOutOfSearches(t *testing.T) {
	r := wholeRun()
	r.Basics, r.Applied, r.Snapshots, r.Succeeded, r.MetCrashPoint = situation.Basics{}, nil, 0, nil, false
	all := append(record.LackingOperations([]history.Func{history.CAS}), r.List()...)

	require.Equal(t, "Not tested: cas, failover, restart of all nodes, partitions, snapshots, bare majority, "+
		"deletes, power cuts, slow disks, crash points, pauses, delays", report.SummarizeOmissions(all))
	require.Len(t, record.SearchNotes(all), 1)
}

func TestACrashPointTestsPowerCutsOnlyIfItCutsThePower(t *testing.T) {
	r := wholeRun()
	r.Applied[1].Fault = nemesis.Crash{Power: true}
	require.Empty(t, r.List())

	r.Applied[1].Fault = nemesis.Crash{}
	require.Len(t, r.List(), 1)
	require.Equal(t, "power cuts", r.List()[0].Summary)
}

func TestARunOnPlainDisksLeadsToAHuntForCrashPoints(t *testing.T) {
	r := wholeRun()
	r.MetCrashPoint, r.Faults.Offers = false, cluster.Offers{}
	require.Len(t, r.List(), 1)
	require.Contains(t, r.List()[0].Advice, "`senkei hunt` tests this")

	r.Runtime.External = true
	require.Contains(t, r.List()[0].Advice, "only if Senkei starts the nodes")
}
