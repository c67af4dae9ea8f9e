package harness

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/history"
	"senkei/internal/base/errmark"
	"senkei/internal/base/exchange"
	"senkei/nemesis"
	"senkei/workloads"
)

// deleteHabits says how a store treats deletes. The zero value carries them out.
type deleteHabits struct {
	denial       error         // the answer to every delete
	ignores      bool          // a delete is acknowledged, and does nothing
	readErr      error         // the answer to a read of a deleted key
	readValue    history.Value // or else the value that it finds
	afterReboot  bool          // a deleted key reads as empty until a node has restarted
	cleanDeletes int           // the first so many deletes leave their keys empty
}

type deletingStore struct {
	*fake
	deleteHabits
	deleted     map[string]bool
	deletes     int
	hasRebooted bool
}

func (s *deletingStore) Start(context.Context, cluster.System, history.Object, []history.NodeID) (cluster.Cluster, error) {
	return s, nil
}

func (s *deletingStore) Restart(ctx context.Context, nodes ...history.NodeID) error {
	s.hasRebooted = true
	return s.fake.Restart(ctx, nodes...)
}

func (s *deletingStore) Invoke(p history.Process, n history.NodeID, in history.Input) {
	answer := func(value history.Value, err error) {
		c := cluster.Completion{Process: p, Output: history.Output{Value: value}, Err: err}
		s.due = append(s.due, pending{s.now + 8*time.Millisecond, c})
	}

	isDeleted := s.deleted[in.Key] && s.values[in.Key] == history.Absent
	switch {
	case s.down[n]:
		s.fake.Invoke(p, n, in)
	case in.F == history.Delete:
		s.deletes++
		if s.denial == nil && !s.ignores {
			s.values[in.Key], s.deleted[in.Key] = history.Absent, s.deletes > s.cleanDeletes
		}
		answer(history.Absent, s.denial)
	case in.F == history.Read && isDeleted && (s.hasRebooted || !s.afterReboot):
		answer(s.readValue, s.readErr)
	default:
		s.fake.Invoke(p, n, in)
	}
}

// runWithDeletes runs workload w under one kill. The workload register gets the deletes of a default run.
func runWithDeletes(t *testing.T, habits deleteHabits, w workloads.Workload) (Result, *deletingStore) {
	s := &deletingStore{fake: newFake(), deleteHabits: habits, deleted: map[string]bool{}}
	test := Test{
		Name: "deletes", Described: true, Workload: w.Name, With: []history.Func{history.CAS, history.Delete},
		Nodes: s.Nodes(), Clients: 6, Keys: 1, OpsPerKey: 100, Rate: 40, Time: Duration(15 * time.Second), Seed: 1,
	}
	dir, err := NewDir(t.TempDir(), test.Name, time.Now())
	require.NoError(t, err)

	kill := nemesis.Schedule{killLeader(8*time.Second, time.Second)}
	require.NoError(t, Run(t.Context(), test, Parts{Runtime: s, Workload: w, Schedule: kill}, dir))
	r, err := Judge(t.Context(), dir, w, RunProperties(), checker.Limits{})
	require.NoError(t, err)
	return r, s
}

var errUnclear = errmark.Mark(fmt.Errorf("no rule fits the answer"), cluster.ErrMayServe)

func TestUnaskedDeletesCountOnlyIfTheyAreBroken(t *testing.T) {
	const tested, untested, invalid = "tested", "not tested", "invalid"

	for name, c := range map[string]struct {
		habits deleteHabits
		want   string
	}{
		"they work":                    {deleteHabits{}, tested},
		"they are denied":              {deleteHabits{denial: cluster.ErrNoEffect}, untested},
		"their answer is unclear":      {deleteHabits{denial: errUnclear}, untested},
		"a deleted key is unclear":     {deleteHabits{readErr: errUnclear}, untested},
		"a deleted key is gone":        {deleteHabits{readErr: errmark.Mark(cluster.ErrNoEffect, cluster.ErrGone)}, untested},
		"a deleted key holds no text":  {deleteHabits{readValue: `""`}, untested},
		"a deleted key is declined":    {deleteHabits{readErr: errmark.Mark(cluster.ErrNoEffect, exchange.ErrDeclined)}, untested},
		"a restart makes one declined": {deleteHabits{readErr: exchange.ErrDeclined, afterReboot: true}, invalid},
		"a deleted key holds a record": {deleteHabits{readValue: `{"deleted_at":1799}`}, untested},
		"they do nothing":              {deleteHabits{ignores: true}, invalid},
		"a deleted key holds a number": {deleteHabits{readValue: "99999"}, invalid},
		"a deleted key breaks reads":   {deleteHabits{readErr: fmt.Errorf("connection reset")}, invalid},
		"a restart fills deleted keys": {deleteHabits{readValue: `""`, afterReboot: true}, invalid},
	} {
		t.Run(name, func(t *testing.T) {
			r, _ := runWithDeletes(t, c.habits, workloads.Register())
			if c.want == invalid {
				require.Equal(t, "invalid", r.Verdict, r.Reason)
				return
			}

			require.Equal(t, "valid", r.Verdict, r.Reason)
			isListed := slices.ContainsFunc(r.NotTested, func(o record.Omission) bool { return o.Name == "deletes" })
			require.Equal(t, c.want == untested, isListed)
			require.Less(t, time.Duration(r.Duration), 30*time.Second, "the run does not wait for a deleted key")
		})
	}
}

func TestGarbageThatOnlySomeDeletesLeaveIsNoTombstone(t *testing.T) {
	r, _ := runWithDeletes(t, deleteHabits{readValue: `"\u0000"`, cleanDeletes: 4}, workloads.Register())
	require.Equal(t, "unknown", r.Verdict)
	require.Contains(t, r.Reason, "add a rule with `is: absent`")
}

func TestUnclearDeletesStop(t *testing.T) {
	_, s := runWithDeletes(t, deleteHabits{denial: errUnclear}, workloads.Register())
	require.Equal(t, 3, s.deletes, "the runner gives up after three")
}

func TestDeletesThatTheUserAskedForMustBeUnderstood(t *testing.T) {
	for _, habits := range []deleteHabits{{denial: errUnclear}, {readErr: errUnclear}} {
		r, _ := runWithDeletes(t, habits, workloads.Delete())
		require.Equal(t, "unknown", r.Verdict)
	}
}
