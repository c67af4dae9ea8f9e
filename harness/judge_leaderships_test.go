package harness

import (
	"bytes"
	"encoding/json"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/harness/expect"
	"senkei/harness/report"
	"senkei/history"
	"senkei/nemesis"
)

func TestLeadershipsFollowANodesOwnAnswers(t *testing.T) {
	period := func(term uint64, earliest, from, to, latest time.Duration) report.Leadership {
		return report.Leadership{Node: "n1", Term: term, Earliest: earliest, From: from, To: to, Latest: latest}
	}
	// Poll i lasts from 10i to 10i+1. A digit is the term that the node leads, "-" a follower, "?" silence.
	for answers, want := range map[string][]report.Leadership{
		"---":    nil,
		"--22-":  {period(2, 10, 21, 30, 41)},
		"-2??2":  {period(2, 0, 11, 40, 41)},
		"-22???": {period(2, 0, 11, 20, 31)},
		"-2233":  {period(2, 0, 11, 20, 31), period(3, 20, 31, 40, 41)},
		"-100-":  {period(1, 0, 11, 30, 41)},
		"-1-1":   {period(1, 0, 11, 11, 21), period(1, 20, 31, 31, 31)},
	} {
		var seen []expect.Observation
		for i, answer := range answers {
			o := expect.Observation{Asked: time.Duration(10 * i), Told: time.Duration(10*i + 1), Silent: answer == '?'}
			other := o
			o.Node, other.Status = "n1", cluster.Status{Node: "n2"}
			if answer >= '0' && answer <= '9' {
				o.Leads, o.Term = true, uint64(answer-'0')
			}
			seen = append(seen, o, other)
		}
		require.Equal(t, want, leadershipPeriods(seen), answers)
	}
}

func TestTwoLeadersOfATermAccuseOnlyTheReferenceStore(t *testing.T) {
	nodes := []history.NodeID{"n1", "n2"}
	replace := nemesis.Schedule{{Fault: nemesis.Replace{Targets: nemesis.Targets{Names: nodes[:1]}}}}
	for _, c := range []struct {
		system  string
		polls   time.Duration
		applied nemesis.Schedule
		status  checker.Status
		reason  string
	}{
		{"node", 1, nil, checker.Invalid, "led term 7"},
		{"node", 1, replace, checker.Valid, "forget its vote"},
		{"store.yaml", 2, nil, checker.Valid, "a bug in the election"},
		{"store.yaml", 1, nil, checker.Valid, ""},
	} {
		var lines bytes.Buffer
		for at := range c.polls {
			for _, n := range nodes {
				status := cluster.Status{Node: n, Leader: n, Leads: true, Term: 7}
				require.NoError(t, json.NewEncoder(&lines).Encode(expect.Observation{Asked: at, Told: at, Status: status}))
			}
		}
		dir := Dir(t.TempDir())
		require.NoError(t, os.WriteFile(dir.files().Observations(), lines.Bytes(), 0o600))
		require.NoError(t, dir.files().WriteSchedule(c.applied))

		p, err := oneLeaderPerTerm(nemesis.Kinds())(Recorded{Dir: dir, Test: Test{System: c.system, Nodes: nodes}})
		require.NoError(t, err)
		if c.reason == "" {
			require.Nil(t, p)
			continue
		}
		v := p.Check(t.Context(), history.History{}, checker.Limits{})
		require.Equal(t, c.status, v.Status)
		require.Contains(t, v.Reason, c.reason)
	}
}
