package simulation

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/harness/record/signature"
	"senkei/harness/runner/loop"
	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/internal/sim"
	"senkei/machine"
	"senkei/nemesis"
	"senkei/node/marks"
	"senkei/workloads"
)

// Options controls how a plan is run, checked and shrunk.
type Options struct {
	// Node is the constructor of the nodes under test. If it is nil, Senkei's reference node is used.
	//
	// An ordinary plan uses faults and settings that only the reference node supports. So if you set Node, call
	// [Profile.ForOwn] to get a profile that leaves those out, and generate the plan from that profile.
	Node   machine.New
	Limits checker.Limits
	// CheckTime limits the real time spent on checking one history; 0 means no limit. If the check times out,
	// its verdict is unknown. This limit is the only way in which the machine's speed can affect a run's
	// result.
	CheckTime time.Duration
	Blind     bool // skip the invariants, and check only the behaviour that real nodes expose
	// The classes of rules (safety, liveness, design) that the simulator checks on the nodes; 0 means all.
	// Regardless of this setting, a run fails if its history is invalid, a node panics, or the nodes flood
	// the network.
	Rules sim.RuleClass
	// StopAtFirst ends a run at the first safety or liveness violation. This saves time if the caller does not need to
	// know how the violation affects clients.
	StopAtFirst bool
	Marks       *marks.Counts // accumulates the nodes' coverage marks; may be nil
	Trace       *sim.Trace    // records every message; may be nil
	Reached     Reached       // records when the run first reached each situation; may be nil
	// ShrinkRuns limits the number of runs in Shrink; 0 means no limit. Unlike a time limit, it
	// gives the same result on every machine.
	ShrinkRuns int
	// ShrinkProgress is an optional callback. [Shrink] calls it after each candidate plan that it runs, and
	// passes it the smallest failing plan so far.
	ShrinkProgress func(Shrunk)
}

// Outcome is the result of running a plan.
type Outcome struct {
	// Class is the kind of failure, such as "linearizability", "I3 leader completeness",
	// "liveness", "panic" or "unknown". It is empty if the run passed.
	Class string `json:"class,omitempty"`
	// The kind of failure that a black-box test would have reported: a crash, a flood of messages, an invalid
	// history or a failure to recover. It is empty if the run had none of these.
	//
	// For example, if a node broke an internal invariant but the clients noticed nothing, then Class names the
	// invariant, and this field is empty.
	Blind string `json:"blind,omitempty"`
	// Finding describes what went wrong, such as a broken invariant, a panic or a failure to recover. It is
	// nil if the run passed. It is also nil if the only problem is an invalid history, which Verdict
	// describes.
	Finding *sim.Finding     `json:"finding,omitempty"`
	Verdict checker.Verdict  `json:"-"` // result of the history check
	History history.History  `json:"-"`
	Hash    uint64           `json:"hash"` // fingerprint of the run
	Counts  Counts           `json:"counts"`
	Applied nemesis.Schedule `json:"-"` // the faults with their actual times and targets
	End     time.Duration    `json:"end"`
}

// Counts holds statistics of one or more runs.
type Counts struct {
	Operations int            `json:"operations"`
	OK         int            `json:"ok"`
	Events     int            `json:"events"`
	Leaders    int            `json:"leaders"`
	Faults     map[string]int `json:"faults"`   // planned faults that took effect, by kind
	GivenUp    int            `json:"given_up"` // faults that could not be injected
	// Untriggered counts the steps that wait for events, and whose fault never took effect.
	Untriggered int `json:"untriggered,omitempty"`
	// Unsettled counts the runs that did not recover, but were not required to. Raft does not guarantee
	// recovery after disks are lost during a membership change.
	Unsettled int `json:"unsettled,omitempty"`
}

// Add adds other to c.
func (c *Counts) Add(other Counts) {
	c.Operations += other.Operations
	c.OK += other.OK
	c.Events += other.Events
	c.Leaders += other.Leaders
	c.Unsettled += other.Unsettled
	c.GivenUp += other.GivenUp
	c.Untriggered += other.Untriggered
	if c.Faults == nil {
		c.Faults = map[string]int{}
	}
	for kind, n := range other.Faults {
		c.Faults[kind] += n
	}
}

// Failures returns the distinct failures of the run, beginning with that of its Class.
func (o Outcome) Failures() signature.Failures {
	if o.Class == "" || o.Class == ClassUnknown {
		return nil
	}
	ops := func(key string) []history.Op {
		return slices.DeleteFunc(slices.Clone(o.History.Ops), func(op history.Op) bool { return op.In.Key != key })
	}
	seen := signature.Run{Ops: ops}.Failures(o.Verdict)
	if o.Finding == nil {
		return seen
	}
	return signature.OfRule(signature.NewBrokenRule(o.Finding.Rule(), o.Finding.Text, o.Finding.At), seen)
}

// Text describes the failure, or returns "" if there was none. If clients saw an anomaly and an internal rule was
// broken too, the text describes the anomaly first.
func (o Outcome) Text() string {
	switch core := checker.CoreOf(o.Verdict.Evidence); {
	case o.Finding != nil && core != nil && len(core.Sentences) > 0:
		return core.Sentences[0] + " " + textfmt.Sentence(o.Finding.Text)
	case o.Finding != nil:
		return o.Finding.Text
	case core != nil:
		return core.Sentences[0]
	default:
		return o.Verdict.Reason
	}
}

// Values of Outcome.Class for an invalid history, a failure to recover, and a history that the checker could
// not decide. The simulator defines all other values (see sim.Finding).
const (
	ClassLinearizability = "linearizability"
	ClassLiveness        = "liveness"
	ClassUnknown         = "unknown"
)

// runner executes one plan on a simulated cluster (sim.World). It uses the same run loop and fault injector
// as a test of real nodes does.
type runner struct {
	plan          Plan
	workload      workloads.Workload
	limits        checker.Limits
	checkTime     time.Duration // 0 means no limit
	world         *sim.World
	recorder      *memoryRecorder
	loop          *loop.Loop
	operations    *planGenerator
	injector      *loop.Injector
	interventions *interventionTask
	counts        Counts
	unplanned     int  // faults recorded by recordFault
	stopAtFirst   bool // stop at the first violation
	rules         sim.RuleClass
	hash          uint64 // the run's hash, if awaitUncertainRecovery took it early; else 0
	userNodes     bool   // the nodes are a user's implementation, not the reference node
	// The pace hook lets a Session advance the run step by step. It blocks until the run may advance, and
	// returns the virtual time at which the run must pause again. The hook is nil if the run does not belong
	// to a Session.
	pace func() time.Duration
}

// Run executes a plan and checks the result.
func Run(p Plan, w workloads.Workload, o Options) Outcome {
	r := newRunner(p, w, o)
	defer func() { _ = r.world.Close() }() // Close never fails
	return r.run()
}

// newRunner creates the cluster and the run loop for a plan.
func newRunner(p Plan, w workloads.Workload, o Options) *runner {
	options := p.options()
	options.Object = w.Object
	options.Node = o.Node
	options.Elect = p.Elect
	options.Changes = p.Changes
	options.Marks = o.Marks
	options.Trace = o.Trace
	options.Blind = o.Blind
	if o.Reached != nil && o.Marks == nil {
		options.Marks = &marks.Counts{}
	}
	r := &runner{
		plan: p, workload: w, limits: o.Limits, checkTime: o.CheckTime,
		recorder: &memoryRecorder{Builder: history.NewBuilder()}, stopAtFirst: o.StopAtFirst,
	}
	r.userNodes = o.Node != nil
	r.rules, options.Rules = o.Rules, o.Rules
	options.FaultOn = r.recordFault
	options.Elected = func(n history.NodeID, term uint64) { r.recorder.Builder.Leader(n, term, r.world.Now()) }
	r.world = sim.New(options)
	leader := func() history.NodeID {
		n, _ := r.world.Leading()
		return n
	}
	r.injector = loop.NewInjector(r.world, r.recorder, nemesis.Schedule(p.Faults), p.Seed, leader)
	r.interventions = &interventionTask{world: r.world, pending: p.Interventions, record: r.recordFault}
	tasks := []loop.Task{&statusPoller{world: r.world, injector: r.injector}, r.injector, r.interventions}
	if o.Reached != nil {
		tasks = append(tasks, newCoverageSampler(p, options.Marks, o.Reached))
	}
	r.loop = loop.New(r.world, r.recorder, nil, tasks...)
	r.loop.Enlist(p.Clients, 0, p.Nodes)
	r.operations = newPlanGenerator(p.Operations, p.Clients)
	r.loop.Issue(r.operations)
	return r
}

// firstUnplannedFault is the lowest ID that the history gives to a fault that is not listed in Plan.Faults. The
// listed faults have lower IDs. An unplanned fault is, for example, a single message that the user drops by
// hand, or a fault that the simulator causes by itself.
const firstUnplannedFault = 1_000_001

// recordFault adds an unplanned fault to the history, and returns a function that records its end.
func (r *runner) recordFault(kind, text string, targets ...history.NodeID) (end func()) {
	id := firstUnplannedFault + r.unplanned
	r.unplanned++
	r.recorder.Aim(targets, nil)
	r.recorder.Builder.Inject(id, kind, text, r.now())
	return func() { r.recorder.Builder.Heal(id, r.now()) }
}

// now returns the virtual time, which is 0 while the world is being created.
func (r *runner) now() time.Duration {
	if r.world == nil {
		return 0
	}
	return r.world.Now()
}

// statusPollInterval is the interval between status polls, as in live runs.
const statusPollInterval = 100 * time.Millisecond

// statusPoller is a task that polls the nodes' status and passes it to the fault injector. The injector needs
// the status to trigger faults that wait for an event, such as the election of a new leader. If no fault
// needs the status, the task does not poll. Polling does not affect the nodes.
type statusPoller struct {
	world    *sim.World
	injector *loop.Injector
	next     time.Duration
}

func (p *statusPoller) Due(now time.Duration) (time.Duration, error) {
	if !p.injector.NeedsStatus() {
		return timeMax, nil
	}
	if now >= p.next {
		var all []cluster.Status
		for _, n := range p.world.Nodes() {
			if s, err := p.world.Status(context.Background(), n); err == nil { // fails if the node is down or paused
				all = append(all, s)
			}
		}
		p.injector.Answered(all, now)
		p.next = now + statusPollInterval
	}
	return p.next, nil
}

// run executes the plan's safety phase and then its liveness phase, and returns the outcome. It skips the
// liveness phase if a failure ends the run early.
func (r *runner) run() Outcome {
	r.advanceTo(r.plan.Safety)
	if r.hasUserNodeFailed() {
		r.endFaults()
		return r.buildOutcome("")
	}
	if r.shouldStop() {
		return Outcome{
			Class: r.world.Broken().Class, Finding: r.world.Broken(), Hash: r.world.Hash(),
			Applied: r.injector.Applied(), End: r.world.Now(),
		}
	}
	stuck := r.runLivenessPhase()
	return r.buildOutcome(stuck)
}

// endFaults ends the plan's faults, and counts those that took effect.
func (r *runner) endFaults() {
	r.world.StopActions()

	// Count first, because the injector then adds the faults that it had not yet confirmed.
	faults := r.recorder.History(r.world.Now()).Faults
	r.counts.Untriggered = countUntriggered(r.plan.Faults, faults)
	r.counts.Faults = map[string]int{}
	for _, s := range nemesis.WithoutUnseen(faults, r.injector.Unseen()) {
		if s.ID < firstUnplannedFault {
			r.counts.Faults[s.Kind]++
		}
	}

	must(r.injector.End())
}

// shouldStop reports whether the run should end early.
func (r *runner) shouldStop() bool {
	if r.stopAtFirst && r.world.Broken() != nil {
		return true
	}
	return r.hasUserNodeFailed()
}

// brokenRunEventsMax limits the length of a run in which a user's node has broken a rule. Such a run ends
// once it has more than this many simulator events in total. Faulty nodes often reject each other's messages
// forever, which would otherwise waste a lot of real time.
const brokenRunEventsMax = 5000

// hasUserNodeFailed reports whether a user's node has failed so badly that the run should end. That is the
// case if:
//   - a node crashed or hung, or
//   - a node broke a rule, and the run has exceeded brokenRunEventsMax events.
//
// It always returns false in an interactive run.
//
// Continuing after a crash or a hang would be pointless. The rest of the run would consist of refused
// requests, and each further hang would cost real time.
func (r *runner) hasUserNodeFailed() bool {
	if !r.userNodes || r.pace != nil {
		return false
	}
	return r.world.Died() != nil || r.world.Broken() != nil && r.world.Events() > brokenRunEventsMax
}

// advanceTo advances the run to the given virtual time, or until a failure ends the run early.
//
// An error from the run loop is a bug, and causes a panic. The loop does no I/O here, because it records the
// history in memory.
func (r *runner) advanceTo(end time.Duration) {
	for r.world.Now() < end {
		to := end
		if r.pace != nil {
			to = min(end, r.pace())
		}
		must(r.loop.Run(context.Background(), to, r.shouldStop))
		if r.shouldStop() {
			return
		}
	}
}

func must(err error) {
	if err != nil {
		panic(fmt.Sprintf("simulation: %v", err))
	}
}

// check runs the checker on the history, and returns the verdict. It first gives each operation the client
// name that the run's report shows, so that the verdict refers to clients by the same names.
func (r *runner) check(h history.History) checker.Verdict {
	h.Ops = slices.Clone(h.Ops)
	name := history.NameClients(r.plan.Clients, len(r.plan.Nodes))
	for i := range h.Ops {
		name(&h.Ops[i])
	}
	ctx := context.Background()
	if r.checkTime > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, r.checkTime)
		defer cancel()
	}
	return r.workload.Property.Check(ctx, h, r.limits)
}

// countUntriggered returns [Counts.Untriggered]. The ID of a fault is the number of its step.
func countUntriggered(steps Faults, applied []history.FaultInterval) (count int) {
	for i, step := range steps {
		tookEffect := slices.ContainsFunc(applied, func(s history.FaultInterval) bool { return s.ID == i+1 })
		if len(step.After) > 0 && !tookEffect {
			count++
		}
	}
	return count
}

// buildOutcome checks the history and assembles the run's Outcome. stuck describes the liveness failure,
// and is empty if there was none.
func (r *runner) buildOutcome(stuck string) Outcome {
	o := Outcome{
		History: r.recorder.History(r.world.Now()), Hash: cmp.Or(r.hash, r.world.Hash()), Counts: r.counts,
		Applied: r.injector.Applied(), End: r.world.Now(), Finding: r.world.Broken(),
	}
	o.Counts.Operations, o.Counts.OK = r.loop.Counts().Total(), r.loop.Counts().OK
	o.Counts.Events, o.Counts.GivenUp = r.world.Events(), r.recorder.givenUp
	o.Counts.Leaders = len(o.History.Leaders)
	o.Verdict = r.check(o.History)
	if !r.rules.Selects(sim.Liveness) {
		stuck = ""
	}
	switch {
	case r.world.Died() != nil:
		o.Blind = r.world.Died().Class
	case o.Verdict.Status == checker.Invalid:
		o.Blind = ClassLinearizability
	case stuck != "":
		o.Blind = ClassLiveness
	}
	// A run may have several problems, but we report only the most severe one. The cases below are in order of
	// severity.
	switch {
	case o.Finding != nil: // the simulator has already found a serious problem: a broken invariant or a crash
	case o.Blind == ClassLiveness:
		o.Finding = &sim.Finding{Class: ClassLiveness, At: r.world.Now(), Text: stuck}
	case o.Blind != "": // an invalid history, which needs no separate Finding
	case r.world.Slight() != nil: // a rule was broken in a minor way, which does no harm by itself
		o.Finding = r.world.Slight()
	case r.world.Difference() != nil: // a node merely behaved differently from Senkei's reference node
		o.Finding = r.world.Difference()
	case o.Verdict.Status == checker.Unknown && len(o.History.Ops) > 0:
		o.Finding = &sim.Finding{Class: ClassUnknown, At: r.world.Now(), Text: o.Verdict.Reason}
	}
	o.Class = o.Blind // the failure that is visible from outside the nodes, if any
	if o.Finding != nil {
		o.Class = o.Finding.Class
	}
	return o
}
