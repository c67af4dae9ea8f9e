package harness

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/harness/record/recovery"
	"senkei/harness/runner"
	"senkei/history"
	"senkei/internal/base/logline"
	"senkei/nemesis"
	"senkei/workloads"
)

// fragileStore is a fake cluster whose node n1 has trouble. Times that are 0 mean never.
type fragileStore struct {
	*pausableFake
	single        bool
	exitsAt       time.Duration
	exitsUntil    time.Duration // until then, it exits before it is ready
	hangsUntil    time.Duration
	lifetime      time.Duration // after each restart
	readOnlyUntil time.Duration // from the first restart on
	stuck         bool          // n2 finds no key
	deadlocked    bool          // n2 answers no client, from the first restart on
	neverServes   bool          // n1 answers no client
	needsPeer     bool          // n2 exits at its start while n1 hangs
	needsRole     bool          // n2 is held back for as long as n1 exits
	killed        bool          // see cluster.ExitError
	log           string
	interruptAt   time.Duration
	noticedBy     time.Duration // from then on, the run slows down until the online check has found a violation

	restarted bool
}

func (s *fragileStore) Start(context.Context, cluster.System, history.Object, []history.NodeID) (cluster.Cluster, error) {
	return s, nil
}

func (s *fragileStore) Nodes() []history.NodeID {
	if s.single {
		return []history.NodeID{"n1"}
	}
	return s.fake.Nodes()
}

func (s *fragileStore) exit() {
	s.down["n1"] = true
	s.exitsAt = 0

	exit := cluster.ExitError{Node: "n1", Text: "n1 exited on its own", Killed: s.killed}
	if s.log != "" {
		clause, line := logline.QuoteFatal(func(int) string { return strings.TrimSpace(s.log) })
		exit.Text, exit.Line = exit.Text+"; "+clause, line
	}
	s.closing = errors.Join(s.closing, exit)
}

func (s *fragileStore) hangs(n history.NodeID) bool {
	return n == "n1" && s.restarted && s.now < s.hangsUntil
}

func (s *fragileStore) Await(ctx context.Context, until time.Duration) (cluster.Completion, bool) {
	if s.exitsAt > 0 && s.now >= s.exitsAt {
		s.exit()
	}
	return s.fake.Await(ctx, until)
}

func (s *fragileStore) Restart(_ context.Context, nodes ...history.NodeID) error {
	s.restarted = true
	for _, n := range nodes {
		delete(s.down, n)
	}
	switch {
	case s.needsPeer && s.hangs("n1") && slices.Contains(nodes, "n2"):
		s.down["n2"] = true
		s.closing = errors.Join(s.closing, cluster.ExitError{Node: "n2", Text: "n2 exited on its own"})
		return cluster.ErrExited
	case s.needsRole && s.now < s.exitsUntil && slices.Equal(nodes, []history.NodeID{"n2"}):
		s.down["n2"] = true
		return cluster.ErrHeldBack
	case s.now < s.exitsUntil:
		if s.needsRole {
			s.down["n2"] = true
		}
		s.exit()
		return cluster.ErrExited
	case s.hangs("n1"):
		return cluster.ErrSilent
	case s.lifetime > 0:
		s.exitsAt = s.now + s.lifetime
	}
	return nil
}

func (s *fragileStore) Status(ctx context.Context, n history.NodeID) (cluster.Status, error) {
	if s.hangs(n) {
		return cluster.Status{}, errors.New("no answer")
	}
	return s.fake.Status(ctx, n)
}

func (s *fragileStore) Invoke(p history.Process, n history.NodeID, in history.Input) {
	s.dead = s.hangs(n) || s.restarted && s.now < s.readOnlyUntil && !in.ReadOnly()
	if s.deadlocked && s.restarted && n == "n2" {
		s.dead = true
		s.refusal = context.DeadlineExceeded
	}
	s.dead = s.dead || s.neverServes && n == "n1"
	if s.stuck && n == "n2" && in.ReadOnly() {
		in.Key = "none"
	}
	s.fake.Invoke(p, n, in)
}

func (s *fragileStore) Log(_ context.Context, _ history.NodeID, w io.Writer) error {
	_, err := io.WriteString(w, s.log)
	return err
}

// run returns the result of a run with one fault, from 2 s to 3 s, and the error of Run.
func (s *fragileStore) run(t *testing.T, test Test, f nemesis.Fault) (Dir, Result, error) {
	s.pausableFake = &pausableFake{newFake(), map[history.NodeID]bool{}}
	test.Nodes = s.Nodes()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	parts := Parts{
		Runtime: s, Workload: workloads.Register(), Schedule: nemesis.Schedule{{At: 2 * time.Second, For: time.Second, Fault: f}},
		Progress: func(now runner.Snapshot) {
			if s.interruptAt > 0 && now.Elapsed >= s.interruptAt {
				cancel()
			}
			if s.noticedBy > 0 && now.Elapsed >= s.noticedBy && now.Violations == 0 {
				time.Sleep(100 * time.Millisecond)
			}
		},
	}
	parts.Workload.Timeline = nil // to save time
	dir, err := NewDir(t.TempDir(), "fragile", time.Now())
	require.NoError(t, err)
	runErr := Run(ctx, test, parts, dir)
	r, err := Judge(t.Context(), dir, parts.Workload, RunProperties(), checker.Limits{})
	require.NoError(t, err)
	return dir, r, runErr
}

var (
	fragileTest = Test{Clients: 3, Keys: 1, OpsPerKey: 100, Rate: 60, Time: Duration(3205 * time.Millisecond), Seed: 1}
	fragileNode = nemesis.Targets{Names: []history.NodeID{"n1"}}
	killFragile = nemesis.Kill{Targets: fragileNode}
)

func hasPart(r Result, status checker.Status, kind checker.Kind) bool {
	return slices.ContainsFunc(r.Checks.Parts, func(v checker.Verdict) bool { return v.Status == status && v.Kind == kind })
}

func TestRuleForRecovery(t *testing.T) {
	const s, ever = time.Second, time.Hour
	const valid, invalid, unknown = checker.Valid, checker.Invalid, checker.Unknown
	for name, c := range map[string]struct {
		store  fragileStore
		status checker.Status
		kind   checker.Kind
	}{
		"correct":                   {fragileStore{}, valid, ""},
		"exits before a kill":       {fragileStore{exitsAt: 1900 * time.Millisecond}, unknown, recovery.Exited},
		"exits after a kill":        {fragileStore{exitsAt: 3100 * time.Millisecond}, unknown, recovery.Exited},
		"waits for a stale lock":    {fragileStore{exitsUntil: 20 * s}, unknown, recovery.Exited},
		"never restarts":            {fragileStore{exitsUntil: ever}, invalid, recovery.NoRestart},
		"opens its port first":      {fragileStore{lifetime: s}, invalid, recovery.NoRestart},
		"finds its port taken":      {fragileStore{exitsUntil: ever, log: "panic: address already in use"}, unknown, recovery.NoRestart},
		"is killed by the kernel":   {fragileStore{exitsUntil: ever, killed: true}, unknown, recovery.NoRestart},
		"starts slowly":             {fragileStore{hangsUntil: 90 * s}, valid, ""},
		"hangs at its restart":      {fragileStore{hangsUntil: ever}, invalid, recovery.NoRestart},
		"read-only for a while":     {fragileStore{readOnlyUntil: 55 * s}, valid, ""},
		"read-only for good":        {fragileStore{readOnlyUntil: ever}, invalid, recovery.ReadOnly},
		"interrupted":               {fragileStore{interruptAt: s}, unknown, checker.Interrupted},
		"interrupted after an exit": {fragileStore{exitsAt: s / 2, interruptAt: s}, unknown, recovery.Exited},
		"interrupted in a restart":  {fragileStore{hangsUntil: ever, interruptAt: 30 * s}, unknown, recovery.Exited},
		"interrupted, read-only":    {fragileStore{readOnlyUntil: ever, interruptAt: 50 * s}, unknown, record.RunHadProblems},
	} {
		for _, variant := range []string{"three nodes", "one node", "fail fast"} {
			t.Run(name+"/"+variant, func(t *testing.T) {
				store, test := c.store, fragileTest
				store.single = variant == "one node"
				test.FailFast = variant == "fail fast"
				test.Discard = true
				dir, r, err := store.run(t, test, killFragile)
				require.NoError(t, err)
				require.Equal(t, c.status, r.Checks.Status, r.Reason)
				require.True(t, hasPart(r, c.status, c.kind), r.Reason)
				if c.status == invalid {
					require.FileExists(t, dir.BugReport())
				} else {
					require.NoFileExists(t, dir.BugReport())
				}
				if store.hangsUntil == 0 {
					require.Less(t, store.now, record.DefaultRecoveryTime+10*s)
				}
			})
		}
	}
}

func TestFailFastStopsAtAPanicDuringARestart(t *testing.T) {
	test := fragileTest
	test.Time, test.FailFast = Duration(time.Minute), true
	for _, test.Discard = range []bool{false, true} {
		store := fragileStore{exitsUntil: time.Hour, log: "panic: no snapshot"}
		_, r, err := store.run(t, test, killFragile)
		require.NoError(t, err)
		require.Equal(t, checker.Invalid, r.Checks.Status, r.Reason)
		require.Less(t, store.now, 10*time.Second)
	}
}

func (*fragileStore) ExitAdvice() string { return "Pack the file." }

func TestOnlyANodeThatMayLackAFileOfItsProgramGetsAdvice(t *testing.T) {
	for store, want := range map[*fragileStore]bool{
		{exitsAt: time.Second / 2, neverServes: true}: true,
		{exitsAt: time.Second / 2}:                    false,
		{exitsUntil: time.Hour}:                       false,
	} {
		dir, _, err := store.run(t, fragileTest, killFragile)
		require.NoError(t, err)
		test, err := dir.ReadTest()
		require.NoError(t, err)
		isAdvice := func(n record.Note) bool { return n.Text == store.ExitAdvice() }
		require.Equal(t, want, slices.ContainsFunc(test.TypedNotes(), isAdvice), test.TypedNotes())
	}
}

func TestAnExitSaysWhetherTheNodeStartedAgain(t *testing.T) {
	for want, store := range map[string]fragileStore{
		"The next start of n1 worked": {exitsAt: 1900 * time.Millisecond},
		"A later start of n1 worked":  {exitsUntil: 20 * time.Second},
		"n1 exited on its own":        {exitsAt: time.Second / 2, interruptAt: time.Second},
	} {
		_, r, err := store.run(t, fragileTest, killFragile)
		require.NoError(t, err)
		require.Contains(t, r.Reason, want)
		require.Equal(t, store.interruptAt == 0, strings.Contains(r.Reason, "worked"), r.Reason)
	}
}

func TestAnUnsurvivableFaultExcusesAFailedRecovery(t *testing.T) {
	for _, store := range []fragileStore{{exitsUntil: time.Hour, single: true}, {readOnlyUntil: time.Hour}} {
		dir, _, _ := store.run(t, fragileTest, killFragile)
		test, err := dir.ReadTest()
		require.NoError(t, err)
		test.Recovery.Unsurvivable = "clock of n1"
		require.NoError(t, dir.WriteTest(test))
		r, err := Judge(t.Context(), dir, workloads.Register(), RunProperties(), checker.Limits{})
		require.NoError(t, err)
		require.Equal(t, "unknown", r.Verdict, r.Reason)
		require.NoFileExists(t, dir.BugReport())
	}
}

func TestPausingACrashedNodeDoesNotStallTheRun(t *testing.T) {
	s := fragileStore{exitsAt: time.Second}
	_, r, err := s.run(t, fragileTest, nemesis.Pause{Targets: fragileNode})
	require.NoError(t, err)
	require.True(t, hasPart(r, checker.Unknown, recovery.Exited), r.Reason)
	require.Less(t, s.now, 20*time.Second)
}

func TestAFullDiskIsNoViolation(t *testing.T) {
	s := fragileStore{exitsUntil: time.Hour, log: "panic: write: no space left on device\n"}
	_, r, err := s.run(t, fragileTest, killFragile)
	require.ErrorIs(t, err, runner.ErrDiskFull)
	require.Equal(t, "unknown", r.Verdict, r.Reason)
}

func TestOnlyTheErrorOfWhichANodeDiedExcusesIt(t *testing.T) {
	const ever = time.Hour
	for name, c := range map[string]struct {
		store fragileStore
		want  string
	}{
		"it dies of the heap":   {fragileStore{exitsUntil: ever, log: "java.lang.OutOfMemoryError: Metaspace\n\tat a.B.c(B.java:1)"}, "unknown"},
		"it prints its flags":   {fragileStore{exitsUntil: ever, log: "options: -XX:+ExitOnOutOfMemoryError"}, "invalid"},
		"it dies of its own":    {fragileStore{exitsUntil: ever, log: "too many open files, will retry\nready\nbad index"}, "invalid"},
		"it outlives the lack":  {fragileStore{readOnlyUntil: ever, log: "accept: too many open files"}, "invalid"},
		"it claims a full disk": {fragileStore{readOnlyUntil: ever, log: "append: no space left on device"}, "invalid"},
	} {
		_, r, err := c.store.run(t, fragileTest, killFragile)
		require.NoError(t, err, name)
		require.Equal(t, c.want, r.Verdict, "%s: %s", name, r.Reason)
	}
}

func TestSlowRestartsAreNeitherThinServiceNorTimeWithAQuorum(t *testing.T) {
	test := fragileTest
	test.Time = Duration(40 * time.Second)
	_, r, err := (&fragileStore{single: true, hangsUntil: 39 * time.Second}).run(t, test, killFragile)
	require.NoError(t, err)
	require.Equal(t, "valid", r.Verdict, r.Reason)
	for _, part := range r.Checks.Parts {
		if a, ok := part.Evidence.(*checker.Availability); ok {
			require.Less(t, a.Healthy.Time, 5*time.Second)
		}
	}
}

func TestAStoreThatFaultsKeptDownProvesLittle(t *testing.T) {
	kill := nemesis.Step{At: time.Second, For: 38 * time.Second, Fault: nemesis.Kill{Targets: nemesis.Targets{Spec: nemesis.All}}}
	_, r, _ := runSluggish(t, &sluggishStore{fake: newFake()}, 40*time.Second, nemesis.Schedule{kill})
	require.Equal(t, checker.MoreService, r.Checks.Remedy, r.Reason)
}

func TestAReplicaThatStaysStaleIsNotValid(t *testing.T) {
	test := fragileTest
	test.StaleReads = true
	for stuck, want := range map[bool]string{false: "valid", true: "unknown"} {
		_, r, err := (&fragileStore{stuck: stuck}).run(t, test, killFragile)
		require.NoError(t, err)
		require.Equal(t, want, r.Verdict, r.Reason)
		require.Equal(t, stuck, strings.Contains(r.Reason, "a replica may be stuck"), r.Reason)
	}
}

func TestANodeIsNotBlamedWhileItsPeerIsStarting(t *testing.T) {
	killBoth := nemesis.Kill{Targets: nemesis.Targets{Names: []history.NodeID{"n1", "n2"}}}
	for hangsUntil, want := range map[time.Duration]string{110 * time.Second: "unknown", time.Hour: "invalid"} {
		_, r, err := (&fragileStore{needsPeer: true, hangsUntil: hangsUntil}).run(t, fragileTest, killBoth)
		require.NoError(t, err)
		require.Equal(t, want, r.Verdict, r.Reason)
	}
}

func TestANodeThatIsHeldBackIsNotBlamedAndShieldsNobody(t *testing.T) {
	killBoth := nemesis.Kill{Targets: nemesis.Targets{Names: []history.NodeID{"n1", "n2"}}}
	dir, r, _ := (&fragileStore{needsRole: true, exitsUntil: time.Hour}).run(t, fragileTest, killBoth)
	require.True(t, hasPart(r, checker.Invalid, recovery.NoRestart), r.Reason)

	test, err := dir.ReadTest()
	require.NoError(t, err)
	require.Len(t, test.Recovery.Down, 2)
	for _, down := range test.Recovery.Down {
		require.Equal(t, down.Node == "n1", down.CannotStart(), down.Node)
	}
}

func TestAFullDiskDoesNotEraseAnEarlierViolation(t *testing.T) {
	test := fragileTest
	test.Clients = 9 // so that some read from n2
	test.Time = Duration(30 * time.Second)
	s := fragileStore{stuck: true, noticedBy: 2 * time.Second, exitsAt: 20 * time.Second, log: "no space left on device\n"}
	_, r, err := s.run(t, test, killFragile)
	require.NoError(t, err)
	require.Equal(t, "invalid", r.Verdict, r.Reason)
}
