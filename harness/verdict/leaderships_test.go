package verdict

import (
	"bytes"
	"encoding/json"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/goccy/go-yaml"
	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/harness/record/polling"
	"senkei/harness/report"
	"senkei/harness/systems/declared/description"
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
		var seen []polling.Observation
		for i, answer := range answers {
			o := polling.Observation{SentAt: time.Duration(10 * i), ReceivedAt: time.Duration(10*i + 1), Unresponsive: answer == '?'}
			other := o
			o.Node, other.Status = "n1", cluster.Status{Node: "n2"}
			if answer >= '0' && answer <= '9' {
				o.IsLeader, o.Term = true, uint64(answer-'0')
			}
			seen = append(seen, o, other)
		}
		require.Equal(t, want, leadershipPeriods(seen), answers)
	}
}

// checkTerms returns the verdict on polls that commas separate. In the answer "127", n1 names n2 as the leader of term 7.
// Poll i is at i seconds.
func checkTerms(t *testing.T, test record.Record, applied nemesis.Schedule, polls string) checker.Verdict {
	var lines bytes.Buffer
	for i, poll := range strings.Split(polls, ",") {
		at := time.Duration(i) * time.Second
		for word := range strings.FieldsSeq(poll) {
			n, leader := history.NodeID("n"+word[:1]), history.NodeID("n"+word[1:2])
			status := cluster.Status{Node: n, Leader: leader, IsLeader: n == leader, Term: uint64(word[2] - '0')}
			require.NoError(t, json.NewEncoder(&lines).Encode(polling.Observation{SentAt: at, ReceivedAt: at, Status: status}))
		}
	}
	dir := record.Dir(t.TempDir())
	require.NoError(t, os.WriteFile(dir.Files().Observations(), lines.Bytes(), 0o600))
	require.NoError(t, dir.Files().WriteSchedule(applied))

	test.Nodes = []history.NodeID{"n1", "n2", "n3"}
	p, err := oneLeaderPerTerm(nemesis.Kinds())(Recorded{Dir: dir, Test: test})
	require.NoError(t, err)
	if p == nil {
		return checker.Verdict{Status: checker.Valid}
	}
	return p.Check(t.Context(), history.History{}, checker.Limits{})
}

const usurpedTerm = "117 217 317, 117 217 317, 117 227 317, 117 227 317"

func TestTwoLeadersOfATermAreNeverValid(t *testing.T) {
	const valid, invalid, unknown = checker.Valid, checker.Invalid, checker.Unknown
	n3 := nemesis.Targets{Names: []history.NodeID{"n3"}}
	at := func(seconds time.Duration, f nemesis.Fault) nemesis.Schedule {
		return nemesis.Schedule{{At: seconds * time.Second, Fault: f}}
	}
	reference := record.Record{Test: record.Test{System: "node"}}
	described := record.Record{Test: record.Test{Described: true}}
	diskless := record.Record{Test: record.Test{Described: true, Crash: record.KeepsNothing}}

	for name, c := range map[string]struct {
		test    record.Record
		applied nemesis.Schedule
		polls   string
		want    checker.Status
	}{
		"the reference store, in one poll": {reference, nil, "117 227", invalid},
		"another store, in one poll":       {described, nil, "117 217, 117 227", valid},
		"another store, in two polls":      {described, nil, usurpedTerm, invalid},
		"the new term comes late":          {described, nil, "117 217 317, 117 217 317, 227 327, 227 327, 228 328", valid},
		"its leader dies before it":        {described, nil, "117 217 317, 117 217 317, 227 327, 227 327, 328", valid},
		"so does its successor's term":     {described, nil, "117 217 317, 117 217 317, 227 327, 227 328, 338, 338, 339", valid},
		"it comes late to a rival":         {described, nil, usurpedTerm + ", 128 228 328", valid},
		"it comes too late for that":       {described, nil, usurpedTerm + ", 117 227 317, 128 228 328", unknown},
		"a disk was lost before":           {reference, at(1, nemesis.Replace{Targets: n3}), usurpedTerm, unknown},
		"a disk was lost afterwards":       {described, at(9, nemesis.Replace{Targets: n3}), usurpedTerm, invalid},
		"a crash took the votes":           {diskless, at(1, nemesis.Kill{Targets: n3}), usurpedTerm, valid},
		"the crash came afterwards":        {diskless, at(9, nemesis.Kill{Targets: n3}), usurpedTerm, invalid},
	} {
		v := checkTerms(t, c.test, c.applied, c.polls)
		require.Equal(t, c.want, v.Status, "%s: %s", name, v.Reason)
		require.Equal(t, c.want == valid, v.Reason == "", name)
	}
}

func TestACandidateThatNamesItsOldLeaderExcusesNoSharedTerm(t *testing.T) {
	for name, polls := range map[string]string{
		"it wins the next term":   "117 217, 117 217, 117 227 327, 117 227 327, 328, 138 238 338",
		"its leader came first":   "117 217 317, 117 217 318, 227, 227",
		"its leader led for long": "117 217, 117 217, 227, 227, 227 327, 227 328",
	} {
		t.Run(name, func(t *testing.T) {
			require.NotEqual(t, checker.Valid, checkTerms(t, record.Record{Test: record.Test{Described: true}}, nil, polls).Status)
		})
	}
}

func TestTheNamedLineSettlesASharedTerm(t *testing.T) {
	const takeover = "117 217 317, 117 217 317, 117 227 327, 117 227 327"
	v := checkTerms(t, record.Record{Test: record.Test{Described: true}}, nil, takeover)
	require.Equal(t, checker.Unknown, v.Status)
	v = checker.Merge("run", withSharedTermFirst([]checker.Verdict{unproved("the nodes did not agree on a leader"), v})...)

	var settled []checker.Status
	for _, line := range regexp.MustCompile("`(terms: .*?)`").FindAllStringSubmatch(v.Reason, -1) {
		var promised description.Promise
		require.NoError(t, yaml.Unmarshal([]byte(line[1]), &promised))
		settled = append(settled, checkTerms(t, record.Record{Test: record.Test{Described: true, Terms: promised.Terms.String()}}, nil, takeover).Status)
	}
	require.Equal(t, []checker.Status{checker.Invalid, checker.Valid}, settled)
}
