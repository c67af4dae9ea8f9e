package liveness

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/harness/record/polling"
	"senkei/history"
)

// withoutOps returns the operations that did not begin between the two times, which are in seconds.
func withoutOps(ops []history.Op, from, to float64) []history.Op {
	return slices.DeleteFunc(ops, func(op history.Op) bool { return from <= op.Start.Seconds() && op.Start.Seconds() < to })
}

// stalled returns the scene with a healthy majority throughout, and without any poll or operation between the two times.
func (s scene) stalled(from, to float64) scene {
	s.periods = []Period{{0, 16 * time.Second, Healthy}}
	s.history.Ops = withoutOps(s.history.Ops, from, to)
	s.observations = slices.DeleteFunc(s.observations, func(o polling.Observation) bool {
		return from < o.SentAt.Seconds() && o.SentAt.Seconds() < to
	})
	return s
}

func TestAStallCountsByItsLength(t *testing.T) {
	const valid, invalid, unknown = checker.Valid, checker.Invalid, checker.Unknown
	outage := func(intervals ...[2]int) scene { return newScene(growing, writesFailing(16, intervals...)...) }
	election := func(until float64) scene { return newScene(electing("n2", until), writesFailing(16)...) }
	frozenLog := func(until float64) scene {
		return newScene(func(n history.NodeID, at float64) cluster.Status {
			if at >= 4 && at < until {
				at = 4
			}
			return growing(n, at)
		})
	}

	for name, c := range map[string]struct {
		what  string
		scene scene
		want  checker.Status
	}{
		"the stall is the smaller part of a gap":   {"available: true", outage([2]int{5, 8}).stalled(6.5, 8), unknown},
		"the stall is the larger part of too much": {"available: true", outage([2]int{4, 10}).stalled(6.5, 10), invalid},
		"another gap has no stall":                 {"available: true", outage([2]int{4, 7}, [2]int{8, 10}).stalled(7.5, 11), invalid},
		"a stall makes the recovery late":          {"recovers-within: 5s", outage([2]int{4, 10}).stalled(5, 6.5), unknown},
		"the recovery is later than that":          {"recovers-within: 5s", outage([2]int{4, 14}).stalled(5, 8), invalid},
		"the first commit comes just after":        {"commits: some", outage([2]int{4, 10}).stalled(8, 10), unknown},
		"no commit comes for long":                 {"commits: some", outage([2]int{4, 15}).stalled(8, 10), invalid},
		"no poll sees the leader":                  {"leader: one", outage().stalled(6.5, 9.5), unknown},
		"polls see that there is none":             {"leader: one", election(11).stalled(8.5, 9.5), invalid},
		"the polls end early":                      {"leader: one", outage().stalled(7.5, 17), unknown},
		"the election lacked half its time":        {"leader: new", election(11).stalled(5, 8), unknown},
		"the election had its time":                {"leader: new", election(11).stalled(5, 6), invalid},
		"a leader had no time to step down":        {"leader: none", newScene(stepsDownAt(7)).stalled(4, 6), unknown},
		"it needed none":                           {"leader: none", newScene(stepsDownAt(5)).stalled(4, 6), valid},
		"it had the time":                          {"leader: none", newScene(stepsDownAt(9)).stalled(4, 6), invalid},
		"the logs grow just after":                 {"logs: equal", frozenLog(11).stalled(5, 8), unknown},
		"the logs stand still for long":            {"logs: equal", frozenLog(15).stalled(5, 8), invalid},
	} {
		v := c.scene.judge(c.what)
		assert.Equal(t, c.want, v.Status, "%s, %s: %s", c.what, name, v.Parts[0].Reason)
	}
}

// stepsDownAt is a cluster that has no leader from the given time on.
func stepsDownAt(until float64) statusFunc {
	return func(n history.NodeID, at float64) cluster.Status {
		s := growing(n, at)
		s.IsLeader = s.IsLeader && at < until
		return s
	}
}
