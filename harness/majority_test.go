package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/harness/verdict"
	"senkei/history"
	"senkei/nemesis"
	"senkei/nemesis/scenes"
	"senkei/workloads"
)

// electionTime is how long a quorumStore is without a leader after it has lost one.
const electionTime = time.Second

// quorumStore is a linearizable store of registers, queues and locks. Without a defect, it serves with any majority.
type quorumStore struct {
	*fake
	needsAll      bool              // it changes nothing while a node is down, but still answers requests that change nothing
	hangs         bool              // it leaves a write unanswered instead of refusing it
	exits         int               // so many followers exit once, during the election
	exit          cluster.ExitError // how they do so
	blindTime     time.Duration     // for how long it overlooks a kill, and goes on as before
	killedAt      time.Duration
	startTime     time.Duration // for how long a restarted node answers nothing
	opTimeout     time.Duration
	hasLostLeader bool
	leader        history.NodeID
	term          uint64
	electedAt     time.Duration
	readyAt       map[history.NodeID]time.Duration
	queues        map[string][]history.Value
	lockHolders   map[string]history.Process
}

func (s *quorumStore) Start(context.Context, cluster.System, history.Object, []history.NodeID) (cluster.Cluster, error) {
	s.leader, s.term = "n1", 1
	s.readyAt, s.queues, s.lockHolders = map[history.NodeID]time.Duration{}, map[string][]history.Value{}, map[string]history.Process{}
	return s, nil
}

func (s *quorumStore) upNodes() []history.NodeID {
	return slices.DeleteFunc(s.Nodes(), func(n history.NodeID) bool { return s.down[n] || s.now < s.readyAt[n] })
}

// currentLeader returns "" during an election, and without a majority.
func (s *quorumStore) currentLeader() history.NodeID {
	up := s.upNodes()
	if len(up) < 2 {
		s.electedAt = s.now + electionTime
		return ""
	}
	if !slices.Contains(up, s.leader) {
		s.leader, s.term, s.electedAt = up[0], s.term+1, s.now+electionTime
	}
	if s.now < s.electedAt {
		return ""
	}
	return s.leader
}

func (s *quorumStore) Kill(ctx context.Context, nodes ...history.NodeID) error {
	err := s.fake.Kill(ctx, nodes...)
	s.killedAt = s.now
	s.hasLostLeader = s.hasLostLeader || slices.Contains(nodes, s.leader)
	return err
}

func (s *quorumStore) Await(ctx context.Context, until time.Duration) (cluster.Completion, bool) {
	if s.exits > 0 && s.hasLostLeader && s.now >= s.killedAt+electionTime/2 {
		s.exit.Node = s.upNodes()[0]
		s.down[s.exit.Node], s.closing = true, errors.Join(s.closing, s.exit)
		s.exits--
	}
	return s.fake.Await(ctx, until)
}

func (s *quorumStore) Restart(ctx context.Context, nodes ...history.NodeID) error {
	for _, n := range nodes {
		s.readyAt[n] = s.now + s.startTime
	}
	return s.fake.Restart(ctx, nodes...)
}

func (s *quorumStore) Status(_ context.Context, n history.NodeID) (cluster.Status, error) {
	s.looking.Lock() // nodes are polled concurrently
	defer s.looking.Unlock()

	if !slices.Contains(s.upNodes(), n) {
		return cluster.Status{}, errors.New("no answer")
	}
	leader := s.currentLeader()
	return cluster.Status{Node: n, Leader: leader, Term: s.term, IsLeader: n == leader}, nil
}

func (s *quorumStore) Invoke(p history.Process, n history.NodeID, in history.Input) {
	c, took := cluster.Completion{Process: p}, 8*time.Millisecond
	changesData := !in.ReadOnly() && (in.F != history.Dequeue || len(s.queues[in.Key]) > 0)
	isStuck := s.currentLeader() == "" || s.needsAll && len(s.upNodes()) < 3 && changesData
	isStuck = isStuck && s.now >= s.killedAt+s.blindTime

	switch {
	case !slices.Contains(s.upNodes(), n):
		c.Err = cluster.ErrNoEffect
	case isStuck && s.hangs && changesData:
		c.Err, took = context.DeadlineExceeded, s.opTimeout
	case isStuck:
		c.Err = cluster.ErrNoEffect
	default:
		c.Output, c.Err = s.apply(p, in)
	}
	s.due = append(s.due, pending{s.now + took, c})
}

func (s *quorumStore) apply(p history.Process, in history.Input) (out history.Output, _ error) {
	holder, isHeld := s.lockHolders[in.Key]
	switch in.F {
	case history.Read:
		out.Value = s.values[in.Key]
	case history.Write:
		s.values[in.Key] = in.Value
	case history.Txn:
		steps := slices.Collect(in.Value.Micros())
		for i, m := range steps {
			if m.F == history.Read {
				steps[i].Value = s.values[m.Key]
			} else {
				s.values[m.Key] = m.Value
			}
		}
		out.Value = history.Transaction(steps...)
	case history.Enqueue:
		s.queues[in.Key] = append(s.queues[in.Key], in.Value)
	case history.Dequeue:
		if queue := s.queues[in.Key]; len(queue) > 0 {
			out.Value, s.queues[in.Key] = queue[0], queue[1:]
		}
	case history.Acquire:
		if isHeld {
			return out, cluster.ErrNoEffect
		}
		s.lockHolders[in.Key] = p
	case history.Release: // only the holder may, so the lock of a dead node's client stays held
		if !isHeld || holder != p {
			return out, cluster.ErrNoEffect
		}
		delete(s.lockHolders, in.Key)
	}
	return out, nil
}

// playMajority plays the scene of a bare majority on s. The test's unset settings get defaults.
func playMajority(t *testing.T, s quorumStore, test Test) Result {
	s.fake = newFake()
	test.Name, test.Profile, test.Workload = "majority", scenes.Availability, cmp.Or(test.Workload, "register")
	test.Nodes, test.Clients, test.Keys, test.OpsPerKey, test.Seed = s.Nodes(), 6, 2, 400, 1
	test.Without = []history.Func{history.CAS, history.Drain}
	test.Time = Duration(30 * time.Second)
	test.Recover = cmp.Or(test.Recover, Duration(6*time.Second))
	test.OpTimeout = cmp.Or(test.OpTimeout, Duration(time.Second))
	s.opTimeout = time.Duration(test.OpTimeout)

	w, err := workloads.Named(test.Workload)
	require.NoError(t, err)
	schedule, err := Plan(test, nemesis.Kinds(), s.Offers(nil))
	require.NoError(t, err)
	dir, err := NewDir(t.TempDir(), test.Name, time.Now())
	require.NoError(t, err)

	require.NoError(t, Run(t.Context(), test, Parts{Runtime: &s, Workload: w, Schedule: schedule}, dir))
	r, err := verdict.Judge(t.Context(), dir, w, verdict.Options{Properties: RunProperties(), VerdictOnly: true})
	require.NoError(t, err)
	return r
}

func requireUnserved(t *testing.T, r Result) {
	t.Helper()
	require.Equal(t, "invalid", r.Verdict, r.Reason)
	require.Equal(t, "a majority did not serve", r.Checks.Summary)
}

func TestAPromisedMajorityMustWriteUnderEveryWorkload(t *testing.T) {
	for _, workload := range []string{"register", "txn-register", "queue", "lock"} {
		t.Run(workload, func(t *testing.T) {
			promised := Test{MajorityServes: true, Workload: workload, Rate: 30}

			r := playMajority(t, quorumStore{}, promised)
			require.Equal(t, "valid", r.Verdict, r.Reason)

			requireUnserved(t, playMajority(t, quorumStore{needsAll: true}, promised))
		})
	}
}

func TestWritesBeforeTheElectionDoNotKeepThePromise(t *testing.T) {
	promised := Test{MajorityServes: true, Rate: 30}

	r := playMajority(t, quorumStore{blindTime: 800 * time.Millisecond}, promised)
	require.Equal(t, "valid", r.Verdict, r.Reason)

	requireUnserved(t, playMajority(t, quorumStore{blindTime: 800 * time.Millisecond, needsAll: true}, promised))
}

func TestAStoreWithoutThePromiseMayNeedEveryNode(t *testing.T) {
	for _, recover := range []time.Duration{2 * time.Second, 10 * time.Second, time.Minute} {
		r := playMajority(t, quorumStore{needsAll: true}, Test{Recover: Duration(recover), Rate: 30})
		require.Equal(t, "valid", r.Verdict, "%v: %s", recover, r.Reason)
		require.Len(t, r.Warnings(), 1, recover)
		require.Contains(t, fmt.Sprint(r.Warnings()), "available: majority")
	}
}

func TestAMajorityThatGivesUpIsExcusedOnlyByTheMachine(t *testing.T) {
	promised := Test{MajorityServes: true, Rate: 30}

	for _, exit := range []cluster.ExitError{{Text: "was killed", Killed: true}, {Text: "fatal error: out of memory"}} {
		r := playMajority(t, quorumStore{exits: 2, exit: exit}, promised)
		require.Equal(t, "unknown", r.Verdict, r.Reason)
	}

	requireUnserved(t, playMajority(t, quorumStore{exits: 2, exit: cluster.ExitError{Text: "found no leader"}}, promised))
	requireUnserved(t, playMajority(t, quorumStore{needsAll: true, startTime: 4 * time.Second}, promised))
}

func TestClientsThatWaitForLostWritesAccuseNoMajority(t *testing.T) {
	patient := Test{MajorityServes: true, OpTimeout: Duration(12 * time.Second)}

	r := playMajority(t, quorumStore{hangs: true}, patient)
	require.NotEqual(t, "invalid", r.Verdict, r.Reason)

	requireUnserved(t, playMajority(t, quorumStore{hangs: true, needsAll: true}, patient))
}

func TestThePromiseIsNotTestedOnNodesThatRestartEmpty(t *testing.T) {
	test := Test{
		Profile: scenes.Availability, Crash: record.KeepsNothing, Nodes: newFake().Nodes(), Clients: 6, Time: Duration(time.Minute),
	}
	_, err := Plan(test, nemesis.Kinds(), nil)
	require.NoError(t, err)

	test.MajorityServes = true
	_, err = Plan(test, nemesis.Kinds(), nil)
	require.ErrorContains(t, err, "without its data")
}

func TestWithoutAReportedLeaderTheFirstWritesEndNoFault(t *testing.T) {
	test := Test{
		Profile: scenes.Availability, MajorityServes: true, Nodes: newFake().Nodes(), Clients: 6, Time: Duration(time.Minute),
	}

	firstEvent := func(offers cluster.Offers) nemesis.Event {
		schedule, err := Plan(test, nemesis.Kinds(), offers)
		require.NoError(t, err)
		return schedule[1].EndsAfter[0]
	}

	require.Equal(t, nemesis.Takeover, firstEvent(nil))
	require.Equal(t, nemesis.Event("2s"), firstEvent(cluster.Offer(cluster.CanKill, cluster.CanInspect)))
}
