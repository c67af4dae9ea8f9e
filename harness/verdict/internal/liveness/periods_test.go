package liveness

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/harness/record/polling"
	"senkei/history"
	"senkei/internal/dev/golden"
	"senkei/nemesis"
)

var five = []history.NodeID{"n1", "n2", "n3", "n4", "n5"}

func on(names ...history.NodeID) nemesis.Targets { return nemesis.Targets{Names: names} }

func TestPeriodHealth(t *testing.T) {
	for name, c := range map[string]struct {
		faults []nemesis.Fault
		want   Health
	}{
		"nothing in force":            {nil, Healthy},
		"a minority down":             {[]nemesis.Fault{nemesis.Kill{Targets: on("n1", "n2")}}, Healthy},
		"a majority down":             {[]nemesis.Fault{nemesis.Kill{Targets: on("n1", "n2", "n3")}}, Lost},
		"two faults that add up":      {[]nemesis.Fault{nemesis.Kill{Targets: on("n1", "n2")}, nemesis.Pause{Targets: on("n3")}}, Lost},
		"a majority on one side":      {[]nemesis.Fault{nemesis.Partition{Shape: nemesis.Halves, Groups: [][]history.NodeID{{"n1", "n2"}, {"n3", "n4", "n5"}}}}, Healthy},
		"a majority on no side":       {[]nemesis.Fault{nemesis.Partition{Shape: nemesis.Halves, Groups: [][]history.NodeID{{"n1", "n2"}, {"n3", "n4"}, {"n5"}}}}, Lost},
		"a ring":                      {[]nemesis.Fault{nemesis.Partition{Shape: nemesis.Ring}}, Unclear},
		"a leader that hears nobody":  {[]nemesis.Fault{nemesis.Partition{Shape: nemesis.OneWay, Direction: nemesis.In, Targets: on("n1")}}, Healthy},
		"some messages cut":           {[]nemesis.Fault{nemesis.Partition{Shape: nemesis.Halves, Groups: [][]history.NodeID{{"n1", "n2"}, {"n3", "n4"}, {"n5"}}, Messages: []string{"Vote"}}}, Unclear},
		"all links slow":              {[]nemesis.Fault{nemesis.Delay{Route: nemesis.Route{Targets: on(five...)}, Delay: nemesis.Duration(time.Second)}}, Unclear},
		"a majority slow":             {[]nemesis.Fault{nemesis.CPU{Targets: on("n1", "n2", "n3"), Percent: 10}}, Unclear},
		"a majority with full disks":  {[]nemesis.Fault{nemesis.Disk{Targets: on("n1", "n2", "n3"), Trouble: cluster.DiskFull}}, Unclear},
		"links that come and go":      {[]nemesis.Fault{nemesis.Flap{Route: nemesis.Route{Targets: on(five...)}}}, Unclear},
		"members removed, and a kill": {[]nemesis.Fault{nemesis.Member{Targets: on("n1", "n2")}, nemesis.Kill{Targets: on("n3")}}, Healthy},
	} {
		var s nemesis.Schedule
		for _, f := range c.faults {
			s = append(s, nemesis.Step{At: time.Second, For: time.Second, Fault: f})
		}
		periods := periodsOf(s, five, 3*time.Second)
		require.Equal(t, c.want, periods[min(1, len(periods)-1)].Health, name)
		require.Equal(t, Healthy, periods[0].Health, name)
		require.Equal(t, 3*time.Second, periods[len(periods)-1].To, name)
	}
}

func TestAvailabilityReportsGapsAndQuorumViolations(t *testing.T) {
	applied := nemesis.Schedule{
		{At: 2 * time.Second, For: 2 * time.Second, Fault: nemesis.Kill{Targets: on("n1")}},
		{At: 6 * time.Second, For: 4 * time.Second, Fault: nemesis.Kill{Targets: on("n1", "n2", "n3")}},
	}
	var said golden.Sentences
	judge := func(voters bool, ops ...history.Op) checker.Verdict {
		p := Availability{Nodes: five, Applied: applied, Periods: periodsOf(applied, five, 12*time.Second), Within: 1500 * time.Millisecond, Voters: voters}
		return scan(p, history.History{Ops: ops})
	}
	served := []history.Op{
		write(1, 1.1, history.OK), write(1.5, 1.6, history.OK), write(2, 2.5, history.OK), write(3, 3.1, history.OK), write(3.9, 4.2, history.OK),
		write(4.5, 4.6, history.OK), write(5.3, 5.4, history.OK), write(5.8, 5.9, history.OK), write(9, 9.1, history.Failed), write(10, 10.7, history.OK), write(11, 11.5, history.OK),
	}
	v := judge(true, append(served, write(0, 0.1, history.OK))...)
	require.Equal(t, checker.Valid, v.Status, v.Reason)
	e := checker.AvailabilityOf(v)
	require.Equal(t, 1, e.Lost.Asked)
	require.Zero(t, e.Lost.Acknowledged)
	var took []time.Duration
	for i, r := range e.Recoveries {
		took = append(took, r.Took)
		require.Equal(t, i == 2, r.Impaired, "only the second kill leaves no majority")
	}
	const ms = time.Millisecond
	require.Equal(t, []time.Duration{500 * ms, 400 * ms, 4700 * ms, 700 * ms}, took)
	said.Add("valid", strings.Join(v.Because(), "\n    "))

	v = judge(true, append(served, write(0, 0.1, history.OK), write(9, 9.5, history.OK))...)
	require.Equal(t, checker.Invalid, v.Status)
	said.Add("invalid", v.Reason)
	require.Equal(t, checker.Valid, judge(false, append(served, write(0, 0.1, history.OK), write(9, 9.5, history.OK))...).Status, "a store may do without")

	v = judge(true, write(0, 0.1, history.OK), write(2.5, 2.6, history.Unknown), write(11, 11.1, history.OK))
	require.Equal(t, checker.Unknown, v.Status)
	said.Add("unknown", v.Reason)
	said.Equal(t, "availability")
}

func TestAvailabilityOfSingleNode(t *testing.T) {
	one := []history.NodeID{"n1"}
	applied := nemesis.Schedule{{At: 2 * time.Second, For: 4 * time.Second, Fault: nemesis.Kill{Targets: on("n1")}}}
	p := Availability{Nodes: one, Applied: applied, Periods: periodsOf(applied, one, 8*time.Second), Within: time.Minute}
	v := scan(p, history.History{Ops: []history.Op{write(0, 0.1, history.OK), write(4, 4.1, history.Failed), write(7, 7.1, history.OK)}})
	golden.Equal(t, "single", strings.Join(v.Because(), "\n")+"\n")
}

func TestFaultCountsFromItsInjection(t *testing.T) {
	// The fault is confirmed at 4 s, long after the next leader began to answer.
	kill := nemesis.Schedule{{Begun: 3 * time.Second, At: 4 * time.Second, For: 2 * time.Second, Fault: nemesis.Kill{Targets: on("n1")}}}
	p := Availability{Nodes: five, Applied: kill, Periods: periodsOf(kill, five, 8*time.Second), Within: time.Minute}
	v := scan(p, history.History{Ops: []history.Op{write(3, 3.1, history.OK), write(3.2, 3.6, history.OK), write(3.9, 4, history.OK), write(4.1, 4.2, history.OK)}})
	require.Equal(t, 500*time.Millisecond, checker.AvailabilityOf(v).Recoveries[0].Took)

	kill[0].Fault = nemesis.Kill{Targets: on("n1", "n2", "n3")}
	var health []Health
	for _, p := range periodsOf(kill, five, 8*time.Second) {
		health = append(health, p.Health)
	}
	require.Equal(t, []Health{Healthy, Unclear, Lost, Healthy}, health, "nobody knows when a majority died before it was seen dead")
}

func TestHarnessStallIsNotDowntime(t *testing.T) {
	ops := history.History{Ops: []history.Op{write(0, 0.1, history.OK), write(2, 2.1, history.Unknown), write(11, 11.1, history.OK)}}
	p := Availability{Periods: periodsOf(nil, five, 12*time.Second), Within: 3 * time.Second}
	for at := time.Duration(0); at < 12*time.Second; at += 500 * time.Millisecond {
		p.Observations = append(p.Observations, polling.Observation{SentAt: at})
	}
	require.Equal(t, checker.Unknown, scan(p, ops).Status)
	p.Observations = append(p.Observations[:4], p.Observations[20:]...) // none from 2 s to 10 s
	v := scan(p, ops)
	require.Equal(t, checker.Valid, v.Status, v.Reason)
	golden.Says(t, append(v.Because(), v.Reason))
}

func TestALateFaultLeavesEarlierOnesOfItsKindTested(t *testing.T) {
	early := nemesis.Step{At: 2 * time.Second, For: time.Second, Fault: nemesis.Kill{Targets: on("n1")}, Led: "n1"}
	for late, want := range map[string]checker.Status{"kill": checker.Valid, "pause": checker.Unknown} {
		step := nemesis.Step{At: 5 * time.Second, For: time.Second, Fault: nemesis.Kill{Targets: on("n2")}, Led: "n1"}
		if late == "pause" {
			step.Fault = nemesis.Pause{Targets: on("n2")}
		}
		applied := nemesis.Schedule{early, step}
		p := Availability{
			Nodes: five, Applied: applied, Periods: periodsOf(applied, five, 4*time.Second), Within: time.Second,
			ClientsEnd: 4 * time.Second,
		}
		v := scan(p, history.History{Ops: []history.Op{write(2.5, 2.6, history.OK), write(3.5, 3.6, history.OK)}})
		require.Equal(t, want, v.Status, "%s: %s", late, v.Reason)
	}
}

func TestHitsAreCountedByRole(t *testing.T) {
	isolate := func(n history.NodeID) nemesis.Fault { return nemesis.Partition{Shape: nemesis.Isolate, Targets: on(n)} }
	for _, c := range []struct {
		role  string
		fault nemesis.Fault
	}{
		{"leader", isolate("n1")},
		{"followers", isolate("n2")},
		{"followers", nemesis.Kill{Targets: on("n2", "n3")}},
		{"leader", nemesis.Delay{Route: nemesis.Route{Targets: on("n1")}, Delay: nemesis.Duration(time.Second)}},
		{"majority", nemesis.Power{Targets: on("n2", "n3", "n4")}},
		{"all", nemesis.Pause{Targets: on(five...)}},
	} {
		applied := nemesis.Schedule{{At: 2 * time.Second, For: time.Second, Fault: c.fault, Led: "n1"}}
		p := Availability{Nodes: five, Applied: applied, Periods: periodsOf(applied, five, 4*time.Second), Within: time.Second}
		v := scan(p, history.History{Ops: []history.Op{write(2.5, 2.6, history.OK), write(3.5, 3.6, history.OK)}})
		require.Equal(t, []checker.Hit{{Kind: c.fault.Kind(), Role: c.role, Times: 1, Operations: 1}}, checker.AvailabilityOf(v).Hits, "%s", c.fault)
		require.Equal(t, checker.Valid, v.Status, v.Reason)
		givenUp := write(0.5, 1.5, history.Unknown)
		givenUp.In.F, givenUp.Complete = history.Read, history.Never
		v = scan(p, history.History{Ops: []history.Op{givenUp, write(3.5, 3.6, history.OK)}})
		require.Equal(t, checker.Unknown, v.Status)
		targets := strings.Replace("the "+c.role, "the all", "all nodes", 1)
		require.Equal(t, fmt.Sprintf("no operation ran while the %s fault hit %s", c.fault.Kind(), targets), v.Reason)
	}
}

func TestNoGapWithoutSuccessfulWrite(t *testing.T) {
	p := Availability{Nodes: five, Periods: periodsOf(nil, five, 2*time.Second), Within: time.Minute}
	v := scan(p, history.History{Ops: []history.Op{write(0, 1, history.Unknown)}})
	golden.Says(t, v.Because())
}

func TestAPromptRestartIsTestedByTheOperationsAfterIt(t *testing.T) {
	ops := history.History{Ops: []history.Op{write(0, 0.1, history.OK), write(2.5, 2.6, history.OK)}}
	for down, want := range map[time.Duration]checker.Status{100 * time.Millisecond: checker.Valid, time.Second: checker.Unknown} {
		applied := nemesis.Schedule{{At: time.Second, For: down, Fault: nemesis.Kill{Targets: on("n1")}}}
		p := Availability{Nodes: five, Applied: applied, Periods: periodsOf(applied, five, 3*time.Second), Within: time.Minute}
		require.Equal(t, want, scan(p, ops).Status, down)
	}
}

// periodsOf returns the periods of a cluster whose nodes have no roles.
func periodsOf(applied nemesis.Schedule, nodes []history.NodeID, end time.Duration) []Period {
	return Periods(applied, cluster.Roles{}.For(nodes), end)
}
