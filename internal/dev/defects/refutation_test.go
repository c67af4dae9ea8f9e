package defects

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/consistency"
	"senkei/harness"
	"senkei/harness/cluster"
	"senkei/history"
	"senkei/workloads"
)

// These tests check that a workload asks the questions that can refute the store's promise.

func TestFinalPollsCoverEveryPage(t *testing.T) {
	const pageLength, intact = 2, 4
	for name, damage := range map[string]func([]history.Value) []history.Value{
		"none":      nil,
		"truncated": func(log []history.Value) []history.Value { return log[:intact] },
		"shifted":   func(log []history.Value) []history.Value { return slices.Delete(log, intact, intact+1) },
		"zeroed":    func(log []history.Value) []history.Value { return slices.Replace(log, intact, intact+1, "0") },
	} {
		for _, p := range promises {
			t.Run(name+"/"+p.name, func(t *testing.T) {
				t.Parallel()
				s := NewStore(None)
				c := newCluster(s)
				c.serve = func(r Request) (history.Output, error) {
					if r.F != history.Poll {
						return s.Do(r)
					}
					log := s.replay(r, true).items
					if damage != nil && r.Key == "k1" && r.At > RunTime {
						log = damage(log)
					}
					log = tail(log, r.Value)
					return history.Output{Value: history.List(log[:min(len(log), pageLength)]...)}, nil
				}

				got := c.run(t, p.test, workloads.Log(), kill(time.Second, "n2")).Checks
				if damage == nil {
					require.Equal(t, checker.Valid, got.Status, got.Reason)
					return
				}
				require.Equal(t, checker.Invalid, got.Status, got.Reason)
				if name == "shifted" {
					require.Contains(t, got.Reason, fmt.Sprintf("append of %s ", s.changes["k1"][intact].Value))
				}
			})
		}
	}
}

func TestClientsReadTheirOwnWritesUnderAWeakPromise(t *testing.T) {
	run := func(promised string) harness.Result {
		// Reads are stale until the final reads, which the writers make too.
		s := NewStore(ReadsStale)
		c := newCluster(s)
		c.serve = func(r Request) (history.Output, error) {
			if r.At >= RunTime {
				s.defect = None
			}
			return s.Do(r)
		}

		w, dir := workloads.Register(), harness.Dir(t.TempDir())
		test := harness.Test{
			Workload: w.Name, Promised: promised, Nodes: nodes, Clients: 6, Keys: 1, OpsPerKey: 100, Rate: 30, Seed: 1,
			Time: harness.Duration(RunTime), Recover: harness.Duration(2 * time.Second),
		}
		require.NoError(t, harness.Run(t.Context(), test, harness.Parts{Runtime: c, Workload: w}, dir))
		result, err := harness.Judge(t.Context(), dir, w, harness.RunProperties(), checker.Limits{})
		require.NoError(t, err)
		return result
	}

	for _, promised := range []string{consistency.Sequential, consistency.Causal} {
		require.Equal(t, checker.Invalid, run(promised).Checks.Status, promised)
	}
	require.Contains(t, run(consistency.Linearizable).Consistency.Summary(), "unbroken but untested: sequential")
}

func TestAWatchMovesAheadOnlyIfItsRevisionIsCompacted(t *testing.T) {
	const crash = RunTime - 500*time.Millisecond
	for _, c := range []struct {
		refusal error
		promise harness.Test
		want    checker.Status
	}{
		{cluster.ErrCompacted, harness.Test{}, checker.Valid},
		{cluster.ErrCompacted, harness.Test{CompactsOnRequest: true}, checker.Invalid},
		{errUnreachable, harness.Test{}, checker.Unknown},
	} {
		s, oldest := NewStore(None), uint64(0)
		store := newCluster(s)
		store.onKill = func() { oldest = s.revision }
		store.serve = func(r Request) (history.Output, error) {
			if r.F == history.Follow && r.Value.Cursor().After < oldest {
				return history.Output{}, c.refusal
			}
			return s.Do(r)
		}

		c.promise.Rate = 100
		got := store.run(t, c.promise, workloads.LastingWatch(), kill(crash, "n2")).Checks
		require.Equal(t, c.want, got.Status, got.Reason)
	}
}
