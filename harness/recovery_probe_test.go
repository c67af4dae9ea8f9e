package harness

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/harness/record/recovery"
	"senkei/harness/verdict"
	"senkei/history"
	"senkei/nemesis"
	"senkei/workloads"
)

// soakTime is how long a run on a real clock watches its nodes after a restart.
const soakTime = 5 * time.Second

// damagedStore is a fake cluster that a kill leaves damaged. The tables of package defects try far more kinds of damage.
// These tests are about what the verdict then says.
type damagedStore struct {
	*fake
	// fails says which requests fail, given the time since the restart.
	fails func(since time.Duration, n history.NodeID, in history.Input) bool
	// forgets says when reads find nothing.
	forgets func(since time.Duration) bool
	// deadlocked is a node that answers no poll after the restart of another.
	deadlocked history.NodeID

	restartedAt time.Duration
}

func (s *damagedStore) Start(context.Context, cluster.System, history.Object, []history.NodeID) (cluster.Cluster, error) {
	return s, nil
}

func (s *damagedStore) Restart(ctx context.Context, nodes ...history.NodeID) error {
	s.restartedAt = s.now
	return s.fake.Restart(ctx, nodes...)
}

func (s *damagedStore) Status(ctx context.Context, n history.NodeID) (cluster.Status, error) {
	if n == s.deadlocked && s.restartedAt > 0 && s.now > s.restartedAt+time.Second {
		return cluster.Status{}, context.DeadlineExceeded
	}
	return s.fake.Status(ctx, n)
}

func (s *damagedStore) Invoke(p history.Process, n history.NodeID, in history.Input) {
	isRestarted, since := s.restartedAt > 0, s.now-s.restartedAt
	s.dead, s.refusal = isRestarted && s.fails != nil && s.fails(since, n, in), errors.New("500 bad checksum")
	if isRestarted && s.forgets != nil && s.forgets(since) && in.ReadOnly() {
		in.Key = "none"
	}
	s.fake.Invoke(p, n, in)
}

// run returns the result of [runWithAKill] with one client for each node.
func (s *damagedStore) run(t *testing.T, runtime string) (Dir, Result) {
	s.fake = newFake()
	return runWithAKill(t, s, s.Nodes(), runtime, 3)
}

// runWithAKill returns the result of a run as if on the named runtime, in which n1 is down from 2 s to 3 s.
func runWithAKill(t *testing.T, s cluster.Runtime, nodes []history.NodeID, runtime string, clients int) (Dir, Result) {
	return runWithKeysOf(t, s, nodes, runtime, clients, 30)
}

// runWithKeysOf is like runWithAKill, with so many operations on each key.
func runWithKeysOf(
	t *testing.T, s cluster.Runtime, nodes []history.NodeID, runtime string, clients, opsPerKey int,
) (Dir, Result) {
	test := Test{
		Runtime: runtime, Nodes: nodes, Clients: clients, Keys: 1, OpsPerKey: opsPerKey, Rate: 60, Seed: 1,
		Time: Duration(4 * time.Second), Recover: Duration(20 * time.Second),
	}
	parts := Parts{
		Runtime: s, Workload: workloads.Register(),
		Schedule: nemesis.Schedule{{At: 2 * time.Second, For: time.Second, Fault: killFragile}},
	}
	parts.Workload.Timeline = nil // to save time

	dir, err := NewDir(t.TempDir(), "damaged", time.Now())
	require.NoError(t, err)
	require.NoError(t, Run(t.Context(), test, parts, dir))
	r, err := Judge(t.Context(), dir, parts.Workload, RunProperties(), checker.Limits{})
	require.NoError(t, err)
	return dir, r
}

func TestMissingEvidenceGetsTheSameVerdictOnAnyClock(t *testing.T) {
	for signature, c := range map[string]struct {
		store damagedStore
		names string
	}{
		"recovery: a key cannot be read": {
			damagedStore{fails: func(_ time.Duration, _ history.NodeID, in history.Input) bool { return in.Key == "k2" }},
			"No node returned k2 at the end of the run",
		},
		"recovery: no cas has an effect": {
			damagedStore{fails: func(_ time.Duration, _ history.NodeID, in history.Input) bool { return in.F == history.CAS }},
			"No cas ",
		},
		"": { // other nodes serve, so n2 may have another role by now
			damagedStore{fails: func(_ time.Duration, n history.NodeID, in history.Input) bool {
				return n == "n2" && !in.ReadOnly()
			}},
			"No write through n2 had an effect",
		},
		"recovery: a node does not answer": {damagedStore{deadlocked: "n3"}, "n3 "},
	} {
		t.Run(signature, func(t *testing.T) {
			for _, runtime := range []string{record.GoSim, "local"} {
				store := c.store
				_, r := store.run(t, runtime)
				require.NotEqual(t, "valid", r.Verdict)
				require.Equal(t, signature != "", r.Verdict == "invalid", r.Reason)
				require.Equal(t, signature, r.Signature.String())
				require.Contains(t, r.Reason, c.names)
			}
		})
	}
}

func TestASwapDoesNotCountAsTheLastWrite(t *testing.T) {
	store := damagedStore{fails: func(_ time.Duration, _ history.NodeID, in history.Input) bool { return in.F == history.Write }}
	dir, r := store.run(t, "local")
	test, err := dir.ReadTest()
	require.NoError(t, err)

	require.Equal(t, recovery.ReadOnly, r.Checks.Kind, r.Reason)
	require.Less(t, test.Recovery.Writes.LastWrite, store.restartedAt+100*time.Millisecond)
	require.Equal(t, test.Recovery.Writes.LastWrite, r.Facts.Outage.From)
}

// lazyStore is a fake cluster that hides its data from its restart until the next update, as a Raft does whose new leader
// appends no empty entry. Its node n3 never serves again, so that the probe gets stuck before the workload's keys.
type lazyStore struct {
	damagedStore
	hasLostData bool // the old keys stay empty
	isApplied   bool
	oldKeys     map[string]bool
	rereads     int // requests for old keys after the first update
}

func (s *lazyStore) Start(context.Context, cluster.System, history.Object, []history.NodeID) (cluster.Cluster, error) {
	return s, nil
}

func (s *lazyStore) Invoke(p history.Process, n history.NodeID, in history.Input) {
	if s.restartedAt == 0 {
		s.oldKeys[in.Key] = true
		s.fake.Invoke(p, n, in)
		return
	}

	s.isApplied = s.isApplied || !in.ReadOnly()
	if s.isApplied && s.oldKeys[in.Key] {
		s.rereads++
	}
	if n == "n3" && in.ReadOnly() || s.oldKeys[in.Key] && (s.hasLostData || !s.isApplied) {
		in.Key = "none"
	}
	s.fake.Invoke(p, n, in)
}

// runLazyStore returns the result of a run of s, in which every node restarts.
func runLazyStore(t *testing.T, s *lazyStore, runtime string) Result {
	s.fake, s.oldKeys = newFake(), map[string]bool{}
	test := Test{
		Runtime: runtime, Nodes: s.Nodes(), Clients: 3, Keys: 1, OpsPerKey: 30, Rate: 60, Seed: 1,
		StaleReads: true, Time: Duration(3 * time.Second), Recover: Duration(5 * time.Second),
	}
	parts := Parts{
		Runtime: s, Workload: workloads.Register(),
		Schedule: nemesis.Schedule{{At: 2 * time.Second, For: 2 * time.Second, Fault: killFragile}},
	}
	parts.Workload.Timeline = nil // to save time

	dir, err := NewDir(t.TempDir(), "lazy", time.Now())
	require.NoError(t, err)
	require.NoError(t, Run(t.Context(), test, parts, dir))
	r, err := Judge(t.Context(), dir, parts.Workload, RunProperties(), checker.Limits{})
	require.NoError(t, err)
	return r
}

func TestAStuckProbeStillFindsTheWritesThatComeBack(t *testing.T) {
	for _, hasLostData := range []bool{false, true} {
		r := runLazyStore(t, &lazyStore{hasLostData: hasLostData}, "local")
		require.Equal(t, hasLostData, hasPart(r, checker.Invalid, checker.LostForGood), r.Reason)
	}
}

func TestAStuckProbeOfASimulationReadsTheKeysAgain(t *testing.T) {
	s := &lazyStore{}
	runLazyStore(t, s, "virtual")
	require.Positive(t, s.rereads)
}

// restrictedStore is a fake cluster that refuses some requests by design, from its start on.
type restrictedStore struct {
	damagedStore
	refuses func(s *fake, n history.NodeID, in history.Input) bool
}

func (s *restrictedStore) Start(context.Context, cluster.System, history.Object, []history.NodeID) (cluster.Cluster, error) {
	return s, nil
}

func (s *restrictedStore) Invoke(p history.Process, n history.NodeID, in history.Input) {
	s.dead = s.refuses(s.fake, n, in)
	s.fake.Invoke(p, n, in)
}

func TestTheProbeDemandsNothingThatNeverWorked(t *testing.T) {
	number := func(key string) int {
		n, err := strconv.Atoi(key[1:])
		require.NoError(t, err)
		return n
	}
	updates := map[string]int{}

	for name, refuses := range map[string]func(*fake, history.NodeID, history.Input) bool{
		"a read of an empty key is an error": func(s *fake, _ history.NodeID, in history.Input) bool {
			return in.ReadOnly() && s.values[in.Key] == history.Absent
		},
		"each key lives on two nodes": func(s *fake, n history.NodeID, in history.Input) bool {
			return n == s.Nodes()[number(in.Key)%3]
		},
		"an old leader passes requests on": func(s *fake, n history.NodeID, _ history.Input) bool {
			return n == "n3" || n == "n2" && s.now < 3*time.Second || n == "n1" && s.now > 5*time.Second
		},
		"only some keys exist": func(_ *fake, _ history.NodeID, in history.Input) bool { return number(in.Key) > 40 },
		"a key can be full": func(_ *fake, _ history.NodeID, in history.Input) bool {
			if !in.ReadOnly() {
				updates[in.Key]++
			}
			return !in.ReadOnly() && updates[in.Key] > 6
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := &restrictedStore{refuses: refuses}
			s.fake = newFake()
			_, r := runWithAKill(t, s, s.Nodes(), record.GoSim, 6)
			for _, v := range r.Checks.Parts {
				// While the old leader passes requests on, n3 is the only follower that does not serve.
				isIdle := v.Property == "service of each node" && name == "an old leader passes requests on"
				require.Equal(t, !isIdle, v.Status == checker.Valid, v.Reason)
			}
		})
	}
}

func TestTheGapsOfAStoreThatHardlyServesProveNothing(t *testing.T) {
	requests := 0
	s := &restrictedStore{refuses: func(*fake, history.NodeID, history.Input) bool {
		requests++
		return requests%17 != 0
	}}
	s.fake = newFake()

	_, r := runWithAKill(t, s, s.Nodes(), record.GoSim, 6)
	require.Equal(t, "unknown", r.Verdict, r.Reason)
	require.True(t, hasPart(r, checker.Unknown, checker.InsufficientCoverage), r.Reason)
}

func TestAStoreHasItsTimeToRecoverEachKey(t *testing.T) {
	s := damagedStore{fails: func(since time.Duration, _ history.NodeID, in history.Input) bool {
		return in.Key == "k2" && since < 15*time.Second
	}}
	_, r := s.run(t, record.GoSim)
	require.Equal(t, "valid", r.Verdict, r.Reason)
}

func TestTheGapsOfAStoreThatServesInBurstsProveNothing(t *testing.T) {
	// It serves for one second in four, and takes a second to answer.
	s := damagedStore{fails: func(since time.Duration, _ history.NodeID, _ history.Input) bool {
		return since > 5*time.Second && since%(4*time.Second) > time.Second
	}}
	s.fake = newFake()
	s.tired = 8 * time.Second

	_, r := runWithAKill(t, &s, s.Nodes(), record.GoSim, 3)
	require.Equal(t, "unknown", r.Verdict, r.Reason)
	require.Contains(t, r.Reason, "failing and serving by turns")
}

func TestAGapSaysWhenTheProbeLastReadItsKey(t *testing.T) {
	isDamaged := false
	s := damagedStore{fails: func(since time.Duration, _ history.NodeID, in history.Input) bool {
		if in.Key == "k2" && since > 5*time.Second && !in.ReadOnly() {
			isDamaged = true
		}
		return isDamaged && in.Key == "k2" && in.ReadOnly()
	}}

	_, r := s.run(t, record.GoSim)
	require.Equal(t, "invalid", r.Verdict, r.Reason)
	require.Contains(t, r.Reason, "on k2")
	require.Contains(t, r.Reason, "The last one succeeded at 13.")
}

// A run of 4 s has 240 operations, and so 40 keys of six operations.
const shortKeyOps, shortKeys = 6, 40

func TestTheProbeReadsAndSwapsEveryShortLivedKey(t *testing.T) {
	s := damagedStore{fake: newFake()}
	dir, r := runWithKeysOf(t, &s, s.Nodes(), record.GoSim, 3, shortKeyOps)
	require.Equal(t, "valid", r.Verdict, r.Reason)

	probe, err := history.ReadFile(dir.Files().Probe())
	require.NoError(t, err)
	readers, isSwapped := map[string]map[history.NodeID]bool{}, map[string]bool{}
	for _, op := range probe.Ops {
		if readers[op.In.Key] == nil {
			readers[op.In.Key] = map[history.NodeID]bool{}
		}
		if op.In.ReadOnly() {
			readers[op.In.Key][op.Node] = true
		} else if op.In.F == history.CAS {
			isSwapped[op.In.Key] = true
		}
	}

	for i := 1; i < shortKeys; i++ {
		key := "k" + strconv.Itoa(i)
		require.Len(t, readers[key], len(s.Nodes()), key)
		require.True(t, isSwapped[key], key)
	}
}

func TestTheProbeWritesEveryShortLivedKey(t *testing.T) {
	// The workload has left this key before the kill, so only the probe can find that it takes no more updates.
	const broken = "k18"
	s := damagedStore{fake: newFake(), fails: func(_ time.Duration, _ history.NodeID, in history.Input) bool {
		return !in.ReadOnly() && in.Key == broken
	}}

	_, r := runWithKeysOf(t, &s, s.Nodes(), record.GoSim, 3, shortKeyOps)
	require.NotEqual(t, "valid", r.Verdict)
	require.Contains(t, r.Reason, broken)
}

func TestTheProbeRepeatsAFailedUpdateOfAnyShortLivedKey(t *testing.T) {
	// Before the last key breaks for good, passing failures make more keys suspect than get the full script.
	const broken = "k38"
	s := damagedStore{fake: newFake(), fails: func(since time.Duration, _ history.NodeID, in history.Input) bool {
		return !in.ReadOnly() && (since < 700*time.Millisecond || in.Key == broken)
	}}

	_, r := runWithKeysOf(t, &s, s.Nodes(), record.GoSim, 3, shortKeyOps)
	require.NotEqual(t, "valid", r.Verdict)
	require.Contains(t, r.Reason, broken)
}

func TestAKeyThatHasFailedIsProbedHoweverLongTheOthersTake(t *testing.T) {
	// The keys before the broken one keep the probe waiting for longer than it spends on keys without a failure.
	const broken = "k38"
	s := damagedStore{fake: newFake(), fails: func(since time.Duration, _ history.NodeID, in history.Input) bool {
		number, _ := strconv.Atoi(in.Key[1:])
		return !in.ReadOnly() && (number < 38 && since < 12*time.Second || in.Key == broken)
	}}

	_, r := runWithKeysOf(t, &s, s.Nodes(), "local", 3, shortKeyOps)
	require.NotEqual(t, "valid", r.Verdict)
	require.Contains(t, r.Reason, broken)
}

func TestAHealthyRunOnARealClockEndsSoonAfterItsSoak(t *testing.T) {
	s := damagedStore{}
	_, r := s.run(t, "local")
	require.Equal(t, "valid", r.Verdict, r.Reason)
	require.Less(t, s.now, s.restartedAt+soakTime+3*time.Second, "the store's clock")
}

func TestAWrongAnswerToTheProbeIsAViolation(t *testing.T) {
	s := damagedStore{forgets: func(since time.Duration) bool { return since > 4*time.Second }}
	dir, r := s.run(t, "local")
	require.Equal(t, "invalid", r.Verdict, r.Reason)
	require.Equal(t, recovery.WrongAnswer, r.Checks.Kind)
	require.Contains(t, r.Signature.String(), "linearizability: stale read")

	// Earlier releases stored no probe.
	require.NoError(t, os.Remove(dir.Files().Probe()))
	require.Equal(t, "valid", judgeAsOfAnEarlierRelease(t, dir, func(*record.Record) {}).Verdict)
}

// judgeAsOfAnEarlierRelease judges the run in dir again, after an edit, and without the sizes of its files.
func judgeAsOfAnEarlierRelease(t *testing.T, dir Dir, edit func(*record.Record)) Result {
	test, err := dir.ReadTest()
	require.NoError(t, err)
	test.FileSizes = nil
	edit(&test)
	require.NoError(t, dir.WriteTest(test))

	r, err := verdict.Judge(t.Context(), dir, workloads.Register(), verdict.Options{Properties: RunProperties(), VerdictOnly: true})
	require.NoError(t, err)
	return r
}

func TestAGapOfAnEarlierReleaseAccusesOnlyIfItIsAboutAllNodes(t *testing.T) {
	dir, _ := (&damagedStore{}).run(t, record.GoSim)
	for _, nodes := range [][]history.NodeID{nil, {"n2"}, {"n1", "n2", "n3"}} {
		r := judgeAsOfAnEarlierRelease(t, dir, func(test *record.Record) {
			test.Recovery.Gaps = []recovery.Gap{{Kind: recovery.NoEffect, Function: "read", Nodes: nodes, Failures: 60}}
		})
		require.NotEqual(t, checker.Valid, r.Checks.Status)
		require.Equal(t, len(nodes) != 1, r.Checks.Status == checker.Invalid, nodes)
	}
}

func TestAnIncompleteCopyIsRefusedAndLeftAlone(t *testing.T) {
	s := damagedStore{forgets: func(since time.Duration) bool { return since > 4*time.Second }}
	dir, _ := s.run(t, "local")

	for _, path := range []string{dir.History(), dir.Files().Probe(), dir.Files().Observations()} {
		whole, err := os.ReadFile(path)
		require.NoError(t, err)
		firstLine := int64(bytes.IndexByte(whole, '\n') + 1)

		for _, damage := range []func(string) error{func(p string) error { return os.Truncate(p, firstLine) }, os.Remove} {
			require.NoError(t, damage(path))
			_, err = Judge(t.Context(), dir, workloads.Register(), RunProperties(), checker.Limits{})
			require.ErrorContains(t, err, "incomplete: "+filepath.Base(path))
		}
		require.NoError(t, os.WriteFile(path, whole, 0o600))
	}

	stored, err := dir.ReadResult()
	require.NoError(t, err)
	require.Equal(t, "invalid", stored.Verdict)
	require.FileExists(t, dir.BugReport())
}
