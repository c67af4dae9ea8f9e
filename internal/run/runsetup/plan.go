package runsetup

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"senkei/checker/promise"
	"senkei/harness"
	"senkei/harness/cluster"
	"senkei/harness/cluster/compose/services"
	"senkei/harness/cluster/owner"
	"senkei/harness/record"
	"senkei/harness/systems/declared/description"
	"senkei/history"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/experiment"
	"senkei/internal/run/runtimes"
	"senkei/internal/run/systems"
	"senkei/internal/run/usage"
	"senkei/nemesis"
	"senkei/nemesis/scenes"
	"senkei/nemesis/schedulefile"
	"senkei/workloads"
)

// Plan is a run that is ready to start.
type Plan struct {
	Test     harness.Test
	Workload workloads.Workload
	Schedule nemesis.Schedule
	Runtime  runtimes.Runtime
	// RuntimeReason tells the user why that runtime was chosen.
	RuntimeReason string
	// Notes tell the user how the steps of the --schedule file were read.
	Notes []string
}

// Spec returns the input of the run.
func (p *Plan) Spec() experiment.Spec { return experiment.Spec{Test: p.Test, Faults: p.Schedule} }

// Plan chooses the runtime, and builds the test and its fault schedule. It returns a usage error unless the system,
// the workload, the runtime and the faults all support each other. On success, it sets o.Runtime to the chosen
// runtime.
//
// Plan does not check that the runtime is available on this machine.
func (o *Options) Plan(ctx context.Context, sys systems.System) (*Plan, error) {
	return o.plan(ctx, sys, thisMachine)
}

func (o *Options) plan(ctx context.Context, sys systems.System, on machine) (*Plan, error) {
	w, err := usage.FindWorkload(o.Workload)
	if err != nil {
		return nil, err
	}
	if err := sys.CheckSupports(w); err != nil {
		return nil, err
	}
	configuresNode := o.Bug != "" || len(o.NodeArgs) > 0
	if configuresNode && !sys.IsReference() {
		return nil, usage.Errorf("%s: --bug and --node-arg are for the reference store", o.System)
	}
	rt, reason, err := runtimes.Choose(ctx, sys, o.Runtime)
	if err != nil {
		return nil, err
	}
	if err := rt.CheckSupports(sys); err != nil {
		return nil, err
	}
	if err := o.checkInstalled(sys, rt.Name); err != nil && on == thisMachine {
		return nil, err
	}
	t := o.newTest(sys, rt.Name)
	o.planRequests(&t, sys, w)
	if err := resolveIsolation(&t, sys, w); err != nil {
		return nil, err
	}
	if err := t.Validate(); err != nil {
		return nil, usage.Wrap(err)
	}
	offers, err := on.offers(rt, sys)
	if err != nil {
		return nil, err
	}
	schedule, notes, err := o.planFaults(&t, systems.FaultKinds(sys), offers)
	if err != nil {
		return nil, err
	}

	o.Runtime = rt.Name
	return &Plan{Test: t, Workload: w, Schedule: schedule, Runtime: rt, RuntimeReason: reason, Notes: notes}, nil
}

// planRequests records in t which operations the clients send.
func (o *Options) planRequests(t *harness.Test, sys systems.System, w workloads.Workload) {
	for _, f := range sys.MissingOptionalFuncs(w) {
		if !slices.Contains(t.Without, f) {
			t.Without = append(slices.Clip(t.Without), f)
		}
	}
	t.With = sys.SupportedExtras(w)

	// Under a weak promise, not every check can decide deletes. The simulator of state machines inspects the nodes itself.
	isWeak := promise.Promise{Model: t.PromisedModel}.IsWeak()
	if isWeak || t.Runtime == record.MachineSim || w.Object != history.OnRegister {
		return
	}

	if o.HasDefaultWorkload && w.Name == workloads.Register().Name {
		w.Extras = []history.Func{history.CAS, history.Delete}
		t.With = slices.DeleteFunc(sys.SupportedExtras(w), func(f history.Func) bool { return slices.Contains(t.Without, f) })
	}
}

// checkInstalled returns a usage error if one of the system's binaries is not installed.
func (o *Options) checkInstalled(sys systems.System, runtime string) error {
	if sys.Description == nil || runtime == record.GoSim {
		return nil
	}
	toBuild := sys.PackagesToBuild(runtime)
	configured := sys.New(systems.Options{Runtime: runtime, Isolation: o.Isolation})
	for _, p := range systems.Processes(configured) {
		if p.Binary == "" || slices.ContainsFunc(toBuild, func(b description.Package) bool { return b.Process == p.Name }) {
			continue
		}
		if _, err := exec.LookPath(p.Binary); err != nil {
			return usage.Errorf("%s: %s is not installed on this machine; install it, "+
				"or name its path with --binary %s=PATH", o.System, p.Binary, p.Name)
		}
	}
	return nil
}

// newTest returns o.Test, completed with the run's name, start time and nodes, and with the guarantees that the
// system claims to give, such as its consistency model. Guarantees that a Go test has set take precedence.
func (o *Options) newTest(sys systems.System, runtime string) harness.Test {
	t := o.Test
	t.Name = sys.Name + "-" + o.Workload
	t.Runtime = runtime
	t.Profile = scenes.ID(t.Profile)
	t.Started = time.Now().UTC()
	t.Owner = owner.Self()
	if o.Bug != "" {
		t.Name += "-" + o.Bug
	}
	t.Direct = t.Direct || sys.IsReference()
	if sys.IsReference() && runtime != record.MachineSim { // the simulator has its own rule for liveness, and its own logs
		t.MajorityServes = true
		if t.Profile == nemesis.DefaultMix {
			t.NodeArgs = withShortLog(t.NodeArgs)
		}
	}
	if o.AwaitsScenes && t.Profile == nemesis.DefaultMix && t.MustRecover() {
		t.TimeMin, t.Time = t.Time, harness.Duration(scenesTimeMax)
	}
	if d := sys.Description; d != nil {
		t.Described = true
		t.PromiseText = cmp.Or(t.PromiseText, d.Sentence())
		t.PromisedModel = cmp.Or(t.PromisedModel, d.Promise.Consistency.String())
		t.Direct = d.AsksOwnNode()
		t.AsksLeader = d.Clients.Of.String() == "leader"
		t.Crash = cmp.Or(t.Crash, d.Promise.Crash.String())
		t.StaleReads = t.StaleReads || d.Promise.Reads.String() == "stale"
		t.MajorityServes = t.MajorityServes || d.MajorityServes()
		t.Terms = cmp.Or(t.Terms, d.Promise.Terms.String())
		t.StoreWideRevisions = t.StoreWideRevisions || d.Promise.Revisions.String() == "store-wide"
		t.DeleteRevisions = d.DeletesReturnRevisions()
		t.AtomicWatches = t.AtomicWatches || d.Promise.Watches.String() == "atomic"
		t.CompactsOnRequest = t.CompactsOnRequest || d.Promise.Compaction.String() == "on-request"
	}
	if sys.HasWorkloadProgram() {
		t.ProgramSeed = t.Seed
	}
	if t.HasOnlyProgram() { // only Senkei's clients show whether the store serves
		t.MajorityServes = false
	}
	if len(sys.Roles().Nodes()) > 0 || !o.namesNodes() {
		t.Nodes = sys.Nodes(o.NodeCount)
	}
	if sys.Layout != nil {
		t.Helpers = helperServices(sys.Layout.Project, t.Nodes)
	}
	if roles := sys.Roles(); len(roles) > 0 {
		t.Roles = roles.For(t.Nodes)
	}
	return t
}

// withShortLog adds a small snapshot margin to the reference node's flags, unless they have one. By itself, the node keeps
// so many entries that no follower would need a snapshot within a minute.
func withShortLog(args []string) []string {
	const flag = "--snapshot-margin"
	if slices.ContainsFunc(args, func(arg string) bool { return strings.HasPrefix(arg, flag) }) {
		return args
	}
	return append(slices.Clip(args), flag+"=100")
}

// helperServices returns the names of the project's services that are not among the nodes.
func helperServices(p *services.Project, nodes []history.NodeID) (names []string) {
	for _, s := range p.Services {
		if !slices.Contains(nodes, history.NodeID(s.Name)) {
			names = append(names, s.Name)
		}
	}
	return names
}

// planFaults returns the run's fault schedule, and the notes on how it was read. The schedule comes from the --schedule
// file, or else is generated from the seed and either --profile or --nemesis. In the --schedule and --profile cases,
// planFaults sets t.Nemesis to the schedule's fault kinds.
func (o *Options) planFaults(
	t *harness.Test, kinds nemesis.Table, offers cluster.Offers,
) (s nemesis.Schedule, notes []string, err error) {
	if o.ScheduleFile == "" {
		o.omitMissingPauses(t, offers)
		s, err := harness.Plan(*t, kinds, offers)
		if err != nil {
			if t.Profile != "" {
				return nil, nil, usage.Errorf("--profile: %w", err)
			}
			return nil, nil, usage.Errorf("--nemesis: %w", err)
		}
		if t.Profile != "" || len(t.Skip) > 0 || t.Crash == record.CrashStop {
			t.Nemesis = s.Kinds()
		}
		return s, nil, nil
	}

	file, err := o.LoadSchedule()
	if err != nil {
		return nil, nil, err
	}
	s, notes, err = file.Parse(t, kinds, offers, o.timeFollowsSchedule)
	o.Time = t.Time
	return s, notes, err
}

// omitMissingPauses takes pauses out of the default faults if the runtime lacks them. Every runtime that starts nodes can
// kill and partition them.
func (o *Options) omitMissingPauses(t *harness.Test, offers cluster.Offers) {
	isDefault := t.Profile == nemesis.DefaultMix || (t.Profile == "" && o.hasDefaultNemesis)
	if isDefault && offers.Lacks(cluster.CanPause) != nil {
		t.Nemesis = slices.DeleteFunc(slices.Clone(t.Nemesis), func(kind string) bool { return kind == "pause" })
	}
}

// LoadSchedule returns the text of o.ScheduleFile, or nil if that is empty. Neither o nor its later copies read the file
// again.
func (o *Options) LoadSchedule() (_ *ScheduleText, err error) {
	if o.ScheduleFile == "" {
		return nil, nil
	}
	if o.schedule == nil || o.schedule.Path != o.ScheduleFile {
		o.schedule, err = loadSchedule(o.ScheduleFile)
	}
	return o.schedule, err
}

// ReadScheduleFile reads the file given with --schedule, and sets t.Nemesis to the fault kinds in that file. It also
// returns the notes on how the file was read.
func ReadScheduleFile(
	path string, t *harness.Test, kinds nemesis.Table, offers cluster.Offers,
) (nemesis.Schedule, []string, error) {
	file, err := loadSchedule(path)
	if err != nil {
		return nil, nil, err
	}
	return file.Parse(t, kinds, offers, false)
}

// ScheduleText holds the text of a schedule. It may be parsed several times, but a pipe can be read only once.
type ScheduleText struct {
	Path string
	text []byte
}

// scheduleBytesRead bounds the reading of a schedule. It exceeds the length that package nemesis refuses.
const scheduleBytesRead = 2 << 20

func loadSchedule(path string) (*ScheduleText, error) {
	file, err := os.Open(filepath.Clean(path))
	if err != nil {
		return nil, usage.Errorf("--schedule: %w", err)
	}
	defer file.Close()

	text, err := io.ReadAll(io.LimitReader(file, scheduleBytesRead))
	if err != nil {
		return nil, usage.Errorf("--schedule %s: %w", path, err)
	}
	return &ScheduleText{path, text}, nil
}

// Parse is [ReadScheduleFile] for a file that has been loaded. If mayExtend is set, it raises t.Time to fit the schedule.
func (f *ScheduleText) Parse(
	t *harness.Test, kinds nemesis.Table, offers cluster.Offers, mayExtend bool,
) (nemesis.Schedule, []string, error) {
	possible := func(step nemesis.Step) error {
		if err := (nemesis.Schedule{step}).Offered(offers); err != nil {
			return fmt.Errorf("on %s, %w", cmdline.RuntimeName(t.Runtime), err)
		}
		roles := t.Roles.For(t.Nodes)
		if unknown := offers.Lacks(cluster.CanTellStatus); unknown != nil && step.NeedsLeader(roles) {
			return fmt.Errorf("this step needs to know the leader, but %w: aim at other nodes, or give its "+
				"description a line such as leader: {http: GET /status, leader: PATH}", unknown)
		}
		return nil
	}
	run := nemesis.Profile{
		Nodes: t.Nodes, Roles: t.Roles, Kinds: kinds, Offers: offers, Duration: time.Duration(t.Time), Seed: t.Seed,
		CrashStop: t.Crash == record.CrashStop,
	}
	s, notes, err := schedulefile.ReadWithNotes(run, bytes.NewReader(f.text), possible)
	if short, ok := errors.AsType[*schedulefile.ShortRunError](err); ok && mayExtend {
		run.Duration = short.Enough
		t.Time = harness.Duration(short.Enough)
		s, notes, err = schedulefile.ReadWithNotes(run, bytes.NewReader(f.text), possible)
	}
	if err == nil && t.HasOnlyProgram() {
		err = checkNeedsNoClients(s)
	}
	if err != nil {
		return nil, nil, usage.Errorf("--schedule %s: %w", f.Path, err)
	}

	t.Nemesis = s.Kinds()
	t.WrittenSchedule = true
	for i, note := range notes {
		notes[i] = textfmt.Escape(filepath.Base(f.Path) + ": " + note)
	}
	return s, notes, nil
}

// checkNeedsNoClients returns an error if the schedule has an expectation that rests on the operations of Senkei's clients.
func checkNeedsNoClients(s nemesis.Schedule) error {
	for _, step := range s {
		for _, e := range step.Expect {
			if e.Of != nemesis.ExpectLeader {
				return fmt.Errorf("only Senkei's clients can test %q, and this run has only a workload program", e)
			}
		}
	}
	return nil
}
