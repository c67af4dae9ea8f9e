package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"senkei/checker"
	"senkei/checker/consistency"
	"senkei/checker/promise"
	"senkei/harness/cluster"
	"senkei/harness/cluster/traits"
	"senkei/harness/internal/openfiles"
	"senkei/harness/record"
	"senkei/harness/record/rundir"
	"senkei/harness/runner/internal/online"
	"senkei/harness/runner/internal/probing"
	"senkei/harness/runner/internal/situation"
	"senkei/harness/runner/loop"
	"senkei/history"
	"senkei/internal/base/redact"
	"senkei/nemesis"
	"senkei/workloads"
)

// This file implements Run. One event loop (package loop) drives all phases of a run; see runPhases. Periodic work,
// such as injecting faults or polling the nodes, is a loop.Task, and newRun lists those tasks.

const (
	// healTimeout bounds two waits at the end of the workload: for overdue faults to be injected, and then
	// for all faults to heal. Each wait gets the full timeout.
	//
	// It is longer than the fault injector's own timeout for healing a fault. The injector therefore gives up
	// first, and can report why the healing failed.
	healTimeout = 4 * time.Minute
	// convergenceTimeout bounds the final wait for the nodes' replicated logs to become equal (see
	// awaitConvergence).
	convergenceTimeout = 5 * time.Second
	// logCopyTimeout is the time for copying the log of each node. Docker needs a good part of it after a flood.
	logCopyTimeout = time.Minute
	// logTimesTimeout bounds the reading of the times of all log lines, without which a run can still be judged.
	logTimesTimeout = 20 * time.Second
	// overlapMax bounds the number of concurrent operations when Test.Rate is set.
	overlapMax = 10_000
	// settleTimeout bounds how long a run waits for work in progress after it stops at a violation. That work
	// is the open operations, and any fault that is being injected or healed.
	settleTimeout = 30 * time.Second
)

// Parts holds the components from which [Run] assembles a test. Plain settings, such as the number of clients,
// are in [record.Test].
type Parts struct {
	Runtime  cluster.Runtime    // where the nodes run, such as in Docker
	System   cluster.System     // the store under test
	Workload workloads.Workload // what the clients do
	Schedule nemesis.Schedule   // which faults happen
	Progress func(Snapshot)     // called a few times a second; may be nil
	// AdmitFault, if set, is asked before each fault begins. If it returns false, that fault is dropped.
	AdmitFault func() bool
	// Proxies makes local processes reach each other through proxies, even if no fault needs them.
	Proxies bool
	// Warnings holds the notes that the run begins with, such as those from the build of the store.
	Warnings []string
}

// Run executes the test, and writes its record, the history, the applied faults and the nodes' logs to dir.
// [senkei/harness.Run] says how a run may end early.
func Run(ctx context.Context, test record.Test, p Parts, dir record.Dir) error {
	t, err := newRecord(test, p)
	if err != nil {
		return err
	}
	t.RulesVersion = record.RulesVersion
	p.Workload = t.AdaptWorkload(p.Workload)
	if err := dir.WriteTest(t); err != nil {
		return err
	}

	// Events are written as they happen, so a harness that is killed loses nothing that it has seen.
	files, err := createRunFiles(t, dir)
	if err != nil {
		return err
	}

	// Start the nodes and the clients.
	c, starter, err := startCluster(ctx, t, p)
	if err != nil {
		return errors.Join(err, files.close())
	}
	applyDiskModel(t, c)
	c, stopCollecting, err := collectAssertions(ctx, t, p.System, c, dir)
	if err != nil {
		return errors.Join(err, files.close())
	}
	r := newRun(ctx, t, p, c, dir, files)
	r.loop.StartClients(starter)
	if !t.Traits().InProcess {
		r.outcome.Began = time.Now().Add(-c.Now()).UTC()
	}
	stopMarking := markLogTimes(t, r.outcome.Began, c, dir)

	// Drive the clients under faults, heal the faults, and read the recovered store.
	failure := r.runPhases(ctx, p)
	failure = r.stopTasks(ctx, failure)

	// Collect the logs, remove the nodes, and record how the run ended.
	r.noteError(stopCollecting())
	stopMarking()
	r.finish(p)
	r.recordTested(p)
	return r.saveOutcome(files, failure)
}

// newRecord validates a test, and adds the facts about the parts that the verdict will need, since it sees only test.json.
func newRecord(test record.Test, p Parts) (record.Record, error) {
	t := record.Record{Test: test}
	t.Notes = p.Warnings
	if roles := cluster.DeclaredRoles(p.System); len(roles) > 0 {
		t.Roles = roles.For(t.Nodes)
	}
	if err := cmp.Or(t.Validate(), p.Schedule.Offered(p.Runtime.Offers(p.System))); err != nil {
		return t, err
	}

	t.Expect, t.Defined = p.Schedule.Expectations(), p.Schedule.Definitions()
	if prefixer, err := cluster.SystemAs[cluster.KeyPrefixer](p.System); err == nil {
		t.KeyPrefix = prefixer.KeyPrefix()
	}
	t.Plays = playsOf(p.Schedule)
	t.Replicas = hasReplicaState(p.System) && !t.Traits().ChecksInvariants
	t.ReplicasAtRest = replicasAgreeOnlyAtRest(p.System)

	var err error
	if t.Logs, err = logChecksOf(p); err != nil {
		return t, err
	}
	err = notePrograms(&t, p.System)
	return t, err
}

// runFiles holds the files to which a run appends while it goes on.
type runFiles struct {
	history  *history.Recorder
	observed *observationLog // the nodes' answers to status polls
	evidence *rundir.Log     // the probes that confirm faults
}

func createRunFiles(t record.Record, dir record.Dir) (runFiles, error) {
	rec, err := createHistory(t, dir)
	if err != nil {
		return runFiles{}, err
	}
	observed, err := newObservationLog(dir.Files().Observations())
	if err != nil {
		return runFiles{}, errors.Join(err, rec.Close())
	}
	evidence, err := rundir.CreateLog(dir.Files().Evidence(), evidenceBytesMax)
	if err != nil {
		return runFiles{}, errors.Join(err, rec.Close(), observed.Close())
	}
	return runFiles{rec, observed, &evidence}, nil
}

func (f runFiles) logProbe(look loop.Look) error { return f.evidence.Append(newProbeRecord(look)) }

func (f runFiles) close() error {
	return errors.Join(f.history.Close(), f.observed.Close(), f.evidence.Close())
}

// createHistory creates the history file of a run. On virtual time it is buffered, since the seed repeats a killed run.
func createHistory(t record.Record, dir record.Dir) (*history.Recorder, error) {
	if t.Traits().SimulatesPrograms() && !t.Compress {
		return dir.Files().CreateBufferedHistory()
	}
	return dir.Files().CreateHistory(t.Compress)
}

// run holds the state of one call to Run.
type run struct {
	test    record.Record // as planned, before any outcome; never changes
	outcome outcome
	dir     record.Dir
	cluster cluster.Cluster
	secrets *redact.Redactor

	lateRemovals []history.NodeID // see settleRemovals
	phases       workloads.Phases
	loop         *loop.Loop
	injector     *loop.Injector
	faults       *faultFeed
	poller       *poller
	online       *online.Checker
	progress     *progress
	programs     *programWatcher
	runtime      runtimeWatcher
	successes    successes
	baseline     *probing.Baseline
	requests     *rundir.RequestLog
	inspector    *nodeInspector        // nil if the cluster is not an Inspector
	succeeded    map[history.Func]bool // kinds of operation that have succeeded; see replyCounter
	sampler      *replicaSampler       // nil unless the replicas are compared
	lag          *lagWatcher           // nil unless the replicas may lag
	deletes      *deleteTrial          // nil unless the workload adds deletes
	detach       bool                  // leave the nodes running after the run

	situations *situation.Tracker
	recorder   *history.Recorder
	exchanges  traits.ExchangeRecorder // nil if the clients send no real requests
	isRepeated bool                    // the operation that is completing was sent to two nodes

	clientNodes       []history.NodeID // those that serve clients, and have not stopped for good
	upInTheEnd        []history.NodeID // see checkNodesStayUp
	renewedAt         time.Duration    // see renewClients
	needlessSteps     []string         // see stopFaults
	dataDir           string           // see dataDirOf
	violatedWithSpace bool             // the online check found a violation while the temporary directory had space
}

// newRun connects the cluster, the files and the periodic tasks to a new event loop.
func newRun(ctx context.Context, t record.Record, p Parts, c cluster.Cluster, dir record.Dir, files runFiles) *run {
	r := &run{test: t, outcome: newOutcome(t), dir: dir, cluster: c, phases: p.Workload.Phases(t.WorkloadOptions())}
	r.recorder = files.history
	r.secrets = traits.SecretsOf(p.System)
	r.runtime = newRuntimeWatcher(c)
	r.dataDir = dataDirOf(c)

	// The online check gives no verdict. It shows a violation early, and can end the run there.
	r.online = online.Start(ctx, onlineProperty(t, p.Workload.Property), r.phases.Retired)

	// The poller asks the nodes who leads, and the injector begins and heals each fault when it is due.
	r.poller = newPoller(c, r.recorder, files.observed)
	r.poller.termsMayLag = t.Replicas
	r.faults = &faultFeed{Recorder: r.recorder, leader: r.poller.currentLeader, injecting: map[int]injection{}}
	r.injector = loop.NewInjector(c, r.faults, nil, t.Seed, r.poller.latestLeader)
	r.injector.SetAdmission(p.AdmitFault)
	r.injector.SetNoisy(!t.Traits().VirtualClock)
	r.injector.SetRecoveryTime(t.RecoveryTime())
	if t.Crash == record.CrashStop {
		r.injector.SetCrashStop(r.leaveCrashedNodes)
	}
	r.poller.pauseMax, r.poller.timeout = r.pollPauseMax, r.pollTimeout

	r.situations = r.trackSituations(p.Workload)
	r.progress = &progress{
		run: r, show: p.Progress, failFast: t.FailFast, logOffsets: map[history.NodeID]int64{},
		searchedRestarts: map[history.NodeID]time.Duration{},
	}
	if p.Progress == nil {
		r.progress.show = func(Snapshot) {}
	}

	// The loop runs these tasks between the clients' events.
	tasks := []loop.Task{r.injector, r.poller, r.progress}
	r.programs = &programWatcher{run: r, runner: programRunnerOf(p.System)}
	if r.programs.runner != nil {
		tasks = append(tasks, r.programs)
	}
	if !t.Traits().VirtualClock {
		tasks = append(tasks, r.runtime)
	}
	if r.sampler = newReplicaSampler(t, c, dir); r.sampler != nil {
		tasks = append(tasks, r.sampler)
	}
	if t.Traits().InProcess { // nothing external can interfere with a simulation
		r.injector.Watch(0, files.logProbe)
	} else {
		r.injector.Watch(probeInterval(t), files.logProbe)
		r.inspector = newNodeInspector(r)
		if r.inspector != nil {
			tasks = append(tasks, r.inspector)
		}
	}

	recorder := r.online.Watch(r.recorder)
	if r.deletes = newDeleteTrial(t, p); r.deletes != nil {
		recorder, r.phases.Main = r.deletes.watch(recorder), r.deletes.limit(r.phases.Main)
	}

	// The workload draws from random stream 1 of the seed. Plan draws the fault schedule from an independent
	// stream.
	r.loop = loop.New(c, recorder, rand.New(rand.NewPCG(t.Seed, 1)), tasks...)
	r.loop.OnRedirect(r.recordRedirect)
	r.loop.OnComplete(r.recordCompletion)

	// The later phases depend on what has worked so far, so each completed operation is also kept in these summaries.
	if t.PromiseFor(p.Workload.Property).Lag > 0 {
		r.lag = &lagWatcher{property: p.Workload.Property, latest: map[string]map[history.NodeID]history.Value{}}
	}
	r.succeeded = map[history.Func]bool{}
	r.successes = newSuccesses()
	r.baseline = newBaseline(t, p.Workload)
	r.faults.onBegin = r.baseline.BeginFaults
	r.requests = rundir.NewRequestLog(dir.Files().Requests(), r.secrets.Text)
	r.exchanges, _ = cluster.As[traits.ExchangeRecorder](c)

	r.clientNodes = t.ClientNodes()
	r.loop.Enlist(t.Clients, 0, r.clientNodes)
	if r.exchanges != nil && !t.Traits().VirtualClock {
		r.loop.LimitConnections(openfiles.RequestsMax())
	}
	return r
}

// onlineProperty returns the form of the workload's property p that is checked during the run, or nil if there is none.
func onlineProperty(t record.Record, p checker.Property) checker.Property {
	if keyed, ok := p.(checker.Keyed); ok && t.Guarantees().MayReadStale() {
		p = consistency.StaleReads(keyed)
	}

	needsRecheck := !promise.IsTransactional(p) && (t.Guarantees().IsWeak() || t.Crash == record.KeepsAcknowledged)
	if t.Crash == record.KeepsNothing || needsRecheck {
		return nil // the check could flag behaviour that the store's guarantees allow
	}
	if t.Traits().SimulatesPrograms() {
		return nil // its time limit would never pass on a virtual clock
	}
	return p
}

// recordRedirect records that the operation of process p, which is about to complete, went to node n.
func (r *run) recordRedirect(p history.Process, n history.NodeID) {
	r.recorder.Redirect(p, n)
	r.isRepeated = r.situations.CanRepeat
}

// recordCompletion adds a completed operation to the log of requests, and to the summaries of what has worked so far.
func (r *run) recordCompletion(op history.Op) {
	if r.exchanges != nil {
		r.requests.Add(op, r.exchanges.LastExchanges())
	}

	r.situations.AddOp(op, r.isRepeated)
	if r.isRepeated {
		r.outcome.Repeated, r.isRepeated = append(r.outcome.Repeated, op.Start), false
	}

	r.successes.add(op)
	switch {
	case r.deletes != nil && r.deletes.hasTombstone(op.In.Key):
		r.baseline.AddTombstone(op.In.Key)
	case r.test.MustRecover():
		r.baseline.Add(op)
	}
	if r.lag != nil {
		r.lag.add(op)
	}
}

// drive runs the event loop until the cluster's clock reaches the time "until", or done returns true.
// Meanwhile, the progress display shows the given phase name.
func (r *run) drive(ctx context.Context, phase string, until time.Duration, done func() bool) error {
	if r.progress.phase != phase {
		r.progress.phase, r.progress.began = phase, r.cluster.Now()
	}
	return r.loop.Run(ctx, until, done)
}

// wait runs the event loop until the cluster's clock reaches the given time.
func (r *run) wait(ctx context.Context, phase string, until time.Duration) error {
	return r.drive(ctx, phase, until, func() bool { return false })
}

// isOverdue reports whether a deadline of the store has passed. The deadline is put off by the time for which Senkei
// itself has been stalled, up to the default time to recover, because the store was then probably stalled too.
func (r *run) isOverdue(deadline time.Duration) bool {
	return r.cluster.Now() >= deadline+min(r.progress.stalled, record.DefaultRecoveryTime)
}

// awaitConvergence waits for the nodes' replicated logs to become equal, if the schedule expects them to. The
// wait only gives the poller a chance to observe equal logs. Judge decides later whether the expectation was
// met.
func (r *run) awaitConvergence(ctx context.Context) error {
	agree := func(e nemesis.StepExpectation) bool { return e.Of == nemesis.ExpectLogs }
	if !slices.ContainsFunc(r.outcome.Expect, agree) {
		return nil
	}
	read := r.cluster.Now()
	equal := func() bool { return r.poller.hasConverged(read) }
	return r.drive(ctx, "comparing logs", read+convergenceTimeout, equal)
}

// startCluster starts the cluster and then the initial clients, before the run's clock begins.
//
// It also returns a ClientStarter, with which the event loop starts further clients during the run. That
// result is nil if clients start instantly, because the loop then needs no help.
func startCluster(ctx context.Context, t record.Record, p Parts) (cluster.Cluster, cluster.ClientStarter, error) {
	c, err := p.Runtime.Start(startContext(ctx, p), p.System, p.Workload.Object, t.Nodes)
	if err != nil {
		return nil, nil, fmt.Errorf("start the cluster: %w", markFullDisk(err))
	}
	starter, err := cluster.As[cluster.ClientStarter](c)
	if err != nil || t.HasOnlyProgram() {
		return c, nil, nil
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	nodes := t.ClientNodes()
	quick := make([]bool, t.Clients)
	var starting sync.WaitGroup
	for i := range quick {
		starting.Go(func() {
			var err error
			quick[i], err = starter.StartClient(ctx, nodes[i%len(nodes)])
			if err != nil {
				cancel(err) // the other clients would probably fail too
			}
		})
	}
	starting.Wait()
	if err := context.Cause(ctx); err != nil {
		return nil, nil, errors.Join(fmt.Errorf("start the clients: %w", err), c.Close())
	}
	if quick[0] {
		return c, nil, nil
	}
	return c, starter, nil
}

// applyDiskModel gives c the disks that t asks for. Other clusters have no power cuts, or always keep the order.
func applyDiskModel(t record.Record, c cluster.Cluster) {
	if disks, err := cluster.As[traits.JournalKeeper](c); err == nil && t.Disk == record.JournalDisk {
		disks.KeepJournalOrder(0)
	}
}
