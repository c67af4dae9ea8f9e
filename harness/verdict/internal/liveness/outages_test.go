package liveness

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/history"
	"senkei/internal/dev/golden"
	"senkei/nemesis"
)

// writesFailing returns ten writes a second until end. They fail in the given intervals, which are in seconds.
func writesFailing(end int, intervals ...[2]int) (ops []history.Op) {
	for tenth := range 10 * end {
		at := time.Duration(tenth) * 100 * time.Millisecond
		op := write(0, 0, history.OK)
		op.Start, op.End = at, at+time.Millisecond
		for _, i := range intervals {
			if 10*i[0] <= tenth && tenth < 10*i[1] {
				op.Outcome = history.Failed
			}
		}
		ops = append(ops, op)
	}
	return ops
}

func measure(applied nemesis.Schedule, end time.Duration, ops []history.Op) *checker.Availability {
	a := Availability{Nodes: five, Applied: applied, Periods: periodsOf(applied, five, end), Within: time.Minute}
	return checker.AvailabilityOf(scan(a, history.History{Ops: ops}))
}

func TestEveryOutageIsReported(t *testing.T) {
	const s = time.Second
	kill := func(at, lasts time.Duration, targets ...history.NodeID) nemesis.Step {
		return nemesis.Step{At: at, For: lasts, Fault: nemesis.Kill{Targets: on(targets...)}}
	}
	var said golden.Sentences
	for _, c := range []struct {
		name    string
		applied nemesis.Schedule
		failing [2]int
		faults  int
	}{
		{"all nodes", nemesis.Schedule{kill(2*s, s, "n1"), kill(6*s, 5*s, five...)}, [2]int{6, 12}, 1},
		{"a majority", nemesis.Schedule{kill(6*s, 5*s, "n1", "n2", "n3")}, [2]int{6, 11}, 1},
		{"faults that add up", nemesis.Schedule{kill(2*s, 9*s, "n1", "n2"), kill(6*s, 2*s, "n3")}, [2]int{6, 9}, 2},
		{"late in a fault", nemesis.Schedule{kill(2*s, 12*s, "n1")}, [2]int{8, 11}, 1},
		{"after a healing", nemesis.Schedule{kill(2*s, 3*s, "n1")}, [2]int{6, 8}, 1},
		{"no fault", nil, [2]int{6, 9}, 0},
		{"to the end", nemesis.Schedule{kill(2*s, s, "n1"), kill(15*s, 5*s, five...)}, [2]int{15, 20}, 1},
	} {
		e := measure(c.applied, 20*s, writesFailing(20, c.failing))
		require.Len(t, e.Outages, 1, c.name)
		o := e.Outages[0]
		require.Equal(t, time.Duration(c.failing[0])*s-100*time.Millisecond, o.At, c.name)
		require.Equal(t, time.Duration(c.failing[1])*s, o.At+o.Took, c.name)
		require.Equal(t, c.failing[1] == 20, o.Unfinished, c.name)
		require.Len(t, o.Faults, c.faults, c.name)

		injections, longest := 0, time.Duration(0)
		for _, r := range e.Recoveries {
			if !r.Healed {
				injections++
				longest = max(longest, r.Took)
			}
		}
		require.Equal(t, len(c.applied), injections, c.name)
		if n := len(c.applied); n > 0 && c.applied[n-1].At == time.Duration(c.failing[0])*s {
			require.InDelta(t, o.Took.Seconds(), longest.Seconds(), 0.2, c.name)
		}
		said.Add(c.name, strings.Join(e.Sentences, "\n    "))
	}
	said.Equal(t, "outages")
}

func TestAnOutageNeedsAClientThatAskedInVain(t *testing.T) {
	rare := []history.Op{write(1, 1.1, history.OK), write(5, 5.1, history.OK)}
	require.Empty(t, measure(nil, 9*time.Second, rare).Outages)

	slowRead := write(1.2, 4.9, history.OK)
	slowRead.In.F = history.Read
	require.Len(t, measure(nil, 9*time.Second, append(rare, slowRead)).Outages, 1)
	require.Empty(t, measure(nil, 9*time.Second, []history.Op{slowRead}).Outages, "nobody ever writes")
}

func TestAnOutageInAnExtendedRunIsReported(t *testing.T) {
	late := nemesis.Schedule{{At: 6 * time.Second, For: 3 * time.Second, Fault: nemesis.Kill{Targets: on(five...)}}}
	e := measure(late, 5*time.Second, writesFailing(9, [2]int{6, 9}))
	require.Len(t, e.Outages, 1)
	require.True(t, e.Outages[0].Unfinished)
}

func TestTheShortestOfManyOutagesAreSummedUp(t *testing.T) {
	var all []checker.Outage
	for i := range describedOutagesMax + 2 {
		all = append(all, checker.Outage{At: time.Duration(i) * time.Minute, Took: time.Duration(i+1) * time.Second})
	}
	sentences := describeOutages(all)
	require.Len(t, sentences, describedOutagesMax+1)
	require.Contains(t, sentences[0], "for 3.00 s")
	require.Equal(t, "2 further outages lasted 3.0 s in all, and none longer than 2.00 s.", sentences[describedOutagesMax])
}

func TestAHeldLockIsNoOutageWithoutAFault(t *testing.T) {
	ops := writesFailing(15, [2]int{6, 11})
	for i := range ops {
		ops[i].In = history.Input{F: history.Acquire}
	}
	require.Empty(t, measure(nil, 15*time.Second, ops).Outages)

	killed := nemesis.Schedule{{At: 6 * time.Second, For: 5 * time.Second, Fault: nemesis.Kill{Targets: on(five...)}}}
	require.Len(t, measure(killed, 15*time.Second, ops).Outages, 1)
}
