package harness

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/expect"
	"senkei/harness/report"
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
