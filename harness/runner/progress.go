package runner

import (
	"cmp"
	"errors"
	"os"
	"slices"
	"strings"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/harness/record/nodelog"
	"senkei/harness/record/rundir"
	"senkei/harness/runner/loop"
	"senkei/history"
)

// Snapshot is the state of a run, as shown in a progress display.
type Snapshot struct {
	Phase   string // such as "driving" (the main phase), "healing" or "final reads"
	Elapsed time.Duration
	Counts  history.Counts
	Faults  []string       // active faults
	Led     bool           // whether the nodes report their leader
	Leader  history.NodeID // empty if the latest leader has stepped down, or does not answer
	Term    uint64         // 0 if the store reports none
	// Down lists the nodes that do not answer status polls. If there are no polls, it lists those that do not run.
	Down []history.NodeID
	// Injecting lists the faults that have begun, but are not yet confirmed.
	Injecting []string
	// Injected lists the faults whose injection has ended, and that no earlier snapshot listed. Only ID, Kind, Start
	// and Text are set. The Text also says if the injection failed.
	Injected []history.FaultInterval
	// A description of what the current phase is waiting for, such as "the nodes to agree on a leader". It is
	// empty until the phase has lasted for slowPhaseThreshold.
	Awaits string
	// Healing lists the faults that should have ended, but are not known to be healed. HealErrors describes those whose
	// latest attempt failed.
	Healing, HealErrors []string
	// The Violations field counts all violations found so far. The Noticed field lists only those that are
	// new since the previous snapshot.
	Violations int
	Noticed    []Violation
	// OnlyProgram is set once a workload program has taken the place of Senkei's clients. The Counts then stay zero.
	OnlyProgram bool
	// Scenes says how far the run has got through its scenes. It is zero unless the run is in its main phase.
	Scenes loop.SceneProgress
}

// Violation identifies a key whose history was found invalid while the run was in progress. It is
// only an early warning: the verdict comes from Judge.
type Violation struct {
	Key string `json:"key"`
	// The time, on the cluster's clock, at which the operation that exposed the violation ended.
	At time.Duration `json:"at"`
}

// These are the names of the phases in which a run waits for the store.
const (
	phaseHealing    = "healing"
	phaseRecovering = "recovering"
	phaseFinalReads = "final reads"
)

// progressEvery is how often the progress display is given a new Snapshot.
const progressEvery = 250 * time.Millisecond

// errViolated ends the current phase of a run early, when a violation is found or a node stops on its own. It
// is used only if Test.FailFast is set.
var errViolated = errors.New("a violation was noticed")

// progress is the task that keeps an eye on a run while it executes. It does four things:
//
//   - It updates the progress display a few times a second.
//   - It saves each violation that is found during the run.
//   - If failFast is set, it stops the run at the first violation or crash.
//   - It watches the machine, for stalls and for a full disk.
type progress struct {
	run         *run
	show        func(Snapshot)
	failFast    bool // the first violation ends the phase
	phase       string
	began       time.Duration // start of the phase
	next        time.Duration
	stalled     time.Duration            // by how much the updates were late, in all
	violations  int                      // violations found so far
	nextLogScan time.Duration            // time of the next log scan
	logOffsets  map[history.NodeID]int64 // offset at which each node's log scan resumes
	// searchedRestarts holds, for each node, the beginning of the latest failed restart for which the logs were copied.
	searchedRestarts map[history.NodeID]time.Duration
}

// logScanInterval is the interval between scans of the nodes' logs for fatal errors.
const logScanInterval = 2 * time.Second

// hasCrashed reports whether a server has crashed on its own. Either of two signs is enough:
//
//   - The inspector found the server stopped, and no fault had stopped it. This counts only if the cluster is to
//     be kept as it is. Otherwise the run goes on to find out whether the server can start again.
//   - The server's log has a fatal line.
//
// The logs are scanned regularly if the runtime writes them to the run directory, and otherwise only when a node has
// exited at its restart. They are ignored after a fault that a store need not survive.
func (p *progress) hasCrashed(now time.Duration) bool {
	if w := p.run.inspector; w != nil && w.stopped && !p.run.test.Discard {
		return true
	}
	if now < p.nextLogScan {
		return false
	}
	p.nextLogScan = now + logScanInterval
	return p.logsShowCrash(p.run.dir, p.logOffsets) || p.takeFailedRestarts() && p.runtimeLogsShowCrash()
}

// takeFailedRestarts reports whether a real node has exited at a restart that no earlier call has reported. The run tries
// such a restart again for a long time, and the inspector counts the node as held by its fault meanwhile.
func (p *progress) takeFailedRestarts() (found bool) {
	if p.run.test.Traits().VirtualClock {
		return false // the wait costs little there
	}

	for _, n := range p.run.test.Nodes {
		since, _, failure := p.run.injector.Restarting(n)
		if errors.Is(failure, cluster.ErrExited) && since != p.searchedRestarts[n] {
			p.searchedRestarts[n], found = since, true
		}
	}
	return found
}

// runtimeLogsShowCrash is like hasCrashed, for logs that the runtime keeps to itself. It copies them, which is slow.
func (p *progress) runtimeLogsShowCrash() bool {
	temp, err := os.MkdirTemp("", "senkei-logs-")
	if err != nil {
		return false // the run goes on, and its logs are judged at the end
	}
	defer os.RemoveAll(temp)
	copied := record.Dir(temp)
	if err := cmp.Or(os.Mkdir(copied.NodeLogs(), 0o755), p.run.collectLogs(copied)); err != nil {
		return false
	}
	return p.logsShowCrash(copied, map[history.NodeID]int64{})
}

// logsShowCrash searches the nodes' logs in dir for a fatal line. It begins at the given offsets, and advances them.
func (p *progress) logsShowCrash(dir record.Dir, offsets map[history.NodeID]int64) bool {
	allowed, err := nodelog.Compile(p.run.test.Logs.Allow)
	if err != nil || len(record.ExemptNodes(p.run.injector.Attempted(), nil, heldStarts(p.run.cluster))) > 0 {
		return false
	}
	return slices.ContainsFunc(p.run.test.Nodes, func(n history.NodeID) bool {
		found, last, err := nodelog.HasFatal(dir.Files(), n, offsets[n], allowed)
		offsets[n] = last
		return err == nil && found
	})
}

// slowPhaseThreshold is how long a phase must last before the progress display says what the run is waiting
// for.
const slowPhaseThreshold = 10 * time.Second

// describeWait says what a slow phase is waiting for, such as "n2 to serve", for Snapshot.Awaits. It returns
// "" if the phase has not lasted long, or is not waiting for anything.
func (p *progress) describeWait(now time.Duration) string {
	if now-p.began < slowPhaseThreshold {
		return ""
	}
	silent := strings.Join(p.run.poller.silent, ", ")
	switch {
	case p.phase == phaseHealing && len(p.run.injector.Held()) > 0:
		text := strings.Join(p.run.injector.Held(), ", ") + " to be healed"
		if silent != "" {
			text += "; no answer from " + silent
		}
		return text
	case p.phase == phaseLastChecks:
		return "the workload program to exit"
	case p.phase == phaseRecovering && silent != "":
		return silent + " to serve"
	case p.phase == phaseRecovering && p.run.poller.hasRecovered(p.began):
		return "the replicas to catch up"
	case p.phase == phaseRecovering:
		return "the nodes to agree on a leader"
	}
	return ""
}

func (p *progress) Due(now time.Duration) (time.Duration, error) {
	var noticed []Violation
	for _, v := range p.run.online.Take() {
		noticed = append(noticed, Violation(v))
	}
	p.violations += len(noticed)
	if len(noticed) > 0 {
		if err := rundir.AppendLines(p.run.dir.Files().Noticed(), noticed); err != nil {
			return 0, err
		}
	}
	if now >= p.next || len(noticed) > 0 {
		p.stalled += max(0, now-p.next-progressEvery)
		if now >= p.next { // the checker runs in real time, so its findings must not move a simulation's timers
			p.next = now + progressEvery
		}
		if !p.run.test.Traits().SimulatesPrograms() { // there, the check at the end comes soon enough
			p.run.checkFreeSpace()
		}
		p.show(p.snapshot(now, noticed))
	}
	if p.run.outcome.FullDisk != "" {
		return 0, ErrDiskFull
	}
	if p.failFast && (p.violations > 0 || p.hasCrashed(now) || p.run.replicasHaveDiverged() || p.run.programs.hasFailed()) {
		return 0, errViolated
	}
	return p.next, nil
}

// flush shows the faults that no snapshot has listed as injected when the run ends.
func (p *progress) flush() {
	p.run.faults.abandon()
	if len(p.run.faults.injected) > 0 {
		p.show(p.snapshot(p.run.cluster.Now(), nil))
	}
}

func (p *progress) snapshot(now time.Duration, noticed []Violation) Snapshot {
	r := p.run
	s := Snapshot{
		Phase: p.phase, Elapsed: now, Counts: r.loop.Counts(), Awaits: p.describeWait(now),
		Injecting: r.faults.underWay(), Injected: r.faults.take(), Faults: r.injector.Active(),
		Healing: r.injector.Healing(), HealErrors: r.injector.Unhealed(),
		Led: r.poller.leaders, Leader: r.poller.currentLeader(), Term: r.poller.storeTerm(),
		Violations: p.violations, Noticed: noticed, OnlyProgram: r.test.HasOnlyProgram() && r.programs.hasBegun,
	}

	if p.phase == PhaseDriving {
		s.Scenes = r.injector.SceneProgress()
	}

	for _, n := range r.test.Nodes {
		isDown := slices.Contains(r.poller.silent, string(n))
		if r.poller.status == nil && r.inspector != nil {
			isDown = r.inspector.isHalted(n)
		}
		if isDown {
			s.Down = append(s.Down, n)
		}
	}
	return s
}
