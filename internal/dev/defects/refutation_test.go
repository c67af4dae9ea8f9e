package defects

import (
	"fmt"
	"slices"
	"strings"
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
		for _, p := range sample(promises, 0) {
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
			Workload: w.Name, PromisedModel: promised, Nodes: nodes, Clients: 6, Keys: 1, OpsPerKey: 100, Rate: 30, Seed: 1,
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

func TestTheProbeRepeatsTheWorkloadsOwnArguments(t *testing.T) {
	const crash = RunTime - time.Second
	failing := func(f history.Func, matches func(Request) bool, err error) func(*Store, Request) (history.Output, error) {
		return func(s *Store, r Request) (history.Output, error) {
			if r.F == f && r.At > crash && matches(r) {
				return history.Output{}, err
			}
			return s.Do(r)
		}
	}
	has := func(text string) func(Request) bool {
		return func(r Request) bool { return strings.Contains(string(r.Value), text) }
	}

	for name, c := range map[string]struct {
		workload workloads.Workload
		serve    func(*Store, Request) (history.Output, error)
		reason   string
	}{
		"an old log cannot seek": {workloads.Log(), func(s *Store, r Request) (history.Output, error) {
			isOld := func(r Request) bool {
				return r.Key == "k1" && r.Value != "0" && len(tail(s.changes["k1"], r.Value)) > 1
			}
			return failing(history.Poll, isOld, errStopped)(s, r)
		}, "from a certain offset"},
		"only new offsets work": {workloads.Log(), failing(history.Poll, func(r Request) bool {
			return r.Value == "1" || r.Value == "2"
		}, errStopped), "from a certain offset"},
		"one account is dead": {workloads.Bank(), failing(history.Transfer, has(`"to":3`), errStopped), "between certain accounts"},
		"one group is dead":   {workloads.LastingWatch(), failing(history.Batch, has("kb3_"), errStopped), "batch"},
		"keys have a quota": {workloads.Set(), func(s *Store, r Request) (history.Output, error) {
			isNew := func(r Request) bool { return r.At > RunTime && s.changes[r.Key] == nil }
			return failing(history.Add, isNew, cluster.ErrNoEffect)(s, r)
		}, "limits the number of keys"},
		"swaps are dropped": {workloads.Register(), func(s *Store, r Request) (history.Output, error) {
			if r.F == history.CAS && r.At > RunTime && s.replay(r, true).value == r.Expect {
				return history.Output{Swapped: true}, nil
			}
			return s.Do(r)
		}, "a new update"},
		"the past is empty": {workloads.LastingWatch(), func(s *Store, r Request) (history.Output, error) {
			if r.F == history.Range && r.At > RunTime && !has(",0]")(r) {
				return history.Output{Value: history.List()}, nil
			}
			return s.Do(r)
		}, "did not find"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := NewStore(None)
			store := newCluster(s)
			store.serve = func(r Request) (history.Output, error) { return c.serve(s, r) }

			test := harness.Test{Rate: 250, OpsPerKey: 50, With: c.workload.Extras, StaleReads: true}
			got := store.run(t, test, c.workload, kill(crash, "n2")).Checks
			require.NotEqual(t, checker.Valid, got.Status)
			require.Contains(t, got.Reason, c.reason)
			t.Log(got.Status, got.Reason)
		})
	}
}
