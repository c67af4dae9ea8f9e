// Package runsetup turns the settings of "senkei run" into a test that package harness can execute. A run is set
// up in five steps:
//
//  1. [Options.ResolveSystem] finds the store under test.
//  2. [Options.ApplyDefaults] chooses the settings that depend on that store.
//  3. [Options.Check] validates the settings.
//  4. [Options.Plan] chooses the runtime, and builds the test and its fault schedule.
//  5. [LiveRunner.Run] starts the nodes and records the run.
//
// No node starts before the last step. A mistake in the settings is a usage error that names the flag to change.
package runsetup

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"senkei/harness"
	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/harness/systems/node"
	"senkei/internal/base/redact"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/systems"
	"senkei/internal/run/usage"
	"senkei/nemesis"
	"senkei/nemesis/scenes"
	"senkei/nemesis/schedulefile"
	"senkei/workloads"
)

// Defaults that do not depend on the store.
const (
	DefaultClients   = 10
	DefaultKeys      = 2
	DefaultOpsPerKey = 400
	DefaultOpTimeout = 2 * time.Second
	DefaultTime      = time.Minute
)

// scenesTimeMax is the time at which a run ends even if it has yet to play some scenes; see [Options.AwaitsScenes].
const scenesTimeMax = 3 * time.Minute

// Options are the settings of a run, as the user gave them.
//
// While the run is being set up, automatic settings are replaced with the values that were chosen. For example,
// the runtime "auto" may become "docker". Another machine that is given the final options therefore makes the
// same choices.
type Options struct {
	// Test holds the settings that are saved with the run. [Options.Plan] derives the remaining fields.
	harness.Test
	NodeCount    int
	ScheduleFile string // YAML file with the faults; if empty, they are drawn from the seed
	Pack         bool   // run this machine's binaries even inside containers
	WholeProgram bool   // simulate the reference store like any other Go store
	// ComposeAllow lists the host paths that compose services may mount. It is never taken from a stored run.
	ComposeAllow []string
	// Given is the store that a Go test passed in. If it is not nil, it replaces the store that System names.
	Given cluster.System
	// PreferLocal makes the runtime "auto" choose local processes, unless the store comes with its own nodes.
	PreferLocal bool
	// HasDefaultWorkload is set if nobody has named a workload. The registers then also get requests on empty keys.
	HasDefaultWorkload bool
	// AwaitsScenes lets a run with the default scenes go on beyond Time, until it has played them all.
	AwaitsScenes bool

	// timeFollowsSchedule lets a run grow to fit its schedule, because the user gave no --time.
	timeFollowsSchedule bool
	// hasDefaultNemesis is set if the user gave no --nemesis.
	hasDefaultNemesis bool
	schedule          *ScheduleText // ScheduleFile, once it has been read
}

// ResolveSystem returns the store under test, as chosen by --system, --set, --compose, --binary, --upgrade and
// --pack. It also checks that the secrets of the store's description, such as passwords from the environment, are
// available. If the nodes come from a compose file, it sets o.Runtime to Docker. For a store with a
// description, and with --whole-program, the runtime "sim" means record.GoSim.
//
// It replaces the credentials in o.Set and o.NodeArgs by references to the environment. It does so in place, so that
// the flags which are bound to them no longer have them either. A command line that is to be stored must therefore be
// built afterwards.
func (o *Options) ResolveSystem(ctx context.Context) (systems.System, error) {
	sys, err := o.findSystem()
	if err != nil {
		return sys, err
	}
	if err := redact.ExportArgs(o.NodeArgs); err != nil {
		return sys, usage.Errorf("--node-arg: %w", err)
	}
	if sys.Description != nil {
		if err := sys.Description.CheckSecrets(); err != nil {
			return sys, usage.Errorf("%s: %w", o.System, err)
		}
		if err := sys.Description.ExportSecrets(o.Set); err != nil {
			return sys, usage.Wrap(err)
		}
	}
	if sys.HasOnlyProgram() && o.Workload == workloads.Register().Name { // the default
		o.Workload = workloads.Program().Name
	}
	if o.Runtime == record.MachineSim && (o.WholeProgram || !sys.IsReference()) {
		o.Runtime = record.GoSim
	}
	if o.WholeProgram && o.Runtime != record.GoSim {
		return sys, usage.Errorf("--whole-program needs --runtime sim")
	}
	if o.Runtime == record.GoSim && len(o.Binaries)+len(o.Upgrades)+len(o.Compose) > 0 {
		return sys, usage.Errorf("a simulation builds the packages that the description names; " +
			"omit --binary, --upgrade and --compose")
	}
	layout, err := o.loadCompose(ctx, sys)
	if err != nil {
		return sys, err
	}
	sys, err = sys.OnLayout(layout, o.System, o.Set)
	if err != nil {
		return sys, err
	}
	if !sys.HasNodes() {
		return sys, usage.Errorf("%s does not say where the nodes come from: add processes, endpoints or compose, "+
			"or use --compose", o.System)
	}
	if o.PreferLocal && sys.Layout == nil && !sys.IsRunning() {
		o.Runtime = "local"
	}
	sys.Executables.Pack = o.Pack
	sys.Executables.Programs, err = sys.ParsePrograms("--binary", o.Binaries)
	if err != nil {
		return sys, err
	}
	sys.Executables.Upgrades, err = sys.ParsePrograms("--upgrade", o.Upgrades)
	return sys, err
}

// Explicit says which settings the user chose. [Options.ApplyDefaults] leaves those unchanged.
type Explicit struct {
	NodeCount, OpTimeout, Nemesis, Rate, Time bool
}

// ApplyDefaults chooses the settings that depend on the system: the number of nodes, the timing and the kinds of
// fault.
func (o *Options) ApplyDefaults(sys systems.System, explicit Explicit) error {
	if !sys.IsReference() {
		if err := o.applyDescription(sys, explicit); err != nil {
			return err
		}
	}
	o.timeFollowsSchedule = !explicit.Time
	if o.Runtime == record.GoSim && !explicit.Rate {
		o.Rate = virtualRate
	}
	o.hasDefaultNemesis = !explicit.Nemesis
	switch {
	case explicit.Nemesis:
	case o.Runtime == record.GoSim && o.Profile == "" && o.ScheduleFile == "":
		o.Profile = scenes.MixedProfile
	case sys.IsRunning():
		o.Nemesis = nil // an existing cluster gets no faults by default
	case o.getsScenes(sys):
		o.Profile = nemesis.DefaultMix
	case o.NodeCount == 1:
		o.Nemesis = []string{"kill", "pause"} // a single node cannot be partitioned
	}
	return nil
}

// virtualRate is the default number of operations per second on virtual time. Computing takes no virtual time, so clients
// that go as fast as they can would make thousands, and the run would be slower than a real one.
const virtualRate = 50

// scenesTimeMin is the shortest run that has time for scenes.
const scenesTimeMin = 15 * time.Second

// getsScenes reports whether a run without --nemesis plays the default scenes, instead of single random faults.
func (o *Options) getsScenes(sys systems.System) bool {
	choseFaults := o.Profile != "" || o.ScheduleFile != ""
	hasOwnFaults := sys.Description != nil && len(sys.Description.FaultDefinitions()) > 0
	return !choseFaults && !hasOwnFaults && o.Runtime != record.MachineSim && time.Duration(o.Time) >= scenesTimeMin
}

// applyDescription takes the number of nodes and the timing from the system's description.
func (o *Options) applyDescription(sys systems.System, explicit Explicit) error {
	switch named := sys.Roles().Nodes(); {
	case len(named) > 0 && explicit.NodeCount && o.NodeCount != len(named):
		return usage.Errorf("--nodes %d: the nodes of %s are %s; change them in its description, and omit --nodes",
			o.NodeCount, sys.Name, textfmt.Enumerate(named))
	case len(named) > 0:
		o.NodeCount = len(named)
	case explicit.NodeCount:
	case sys.Description != nil && sys.Description.Nodes > 0:
		o.NodeCount = sys.Description.Nodes
	default:
		o.NodeCount = cmp.Or(len(o.Nodes), 3)
	}
	if timed, err := cluster.SystemAs[cluster.Timed](sys.Unconfigured("")); err == nil {
		times := timed.Times()
		o.Hold = cmp.Or(o.Hold, harness.Duration(times.Hold))
		o.Interval = cmp.Or(o.Interval, harness.Duration(times.Interval))
		o.Recover = cmp.Or(o.Recover, harness.Duration(times.Recover))
		if times.OpTimeout != 0 && !explicit.OpTimeout {
			o.OpTimeout = harness.Duration(times.OpTimeout)
		}
	}
	return nil
}

// Check returns a usage error if a setting is out of range, or conflicts with another one. It also replaces the
// fault kind "none" with an empty list, and other words for faults with the names of their kinds.
func (o *Options) Check(sys systems.System) error {
	if len(o.Nemesis) == 1 && o.Nemesis[0] == "none" {
		o.Nemesis = nil
	}
	kinds := systems.FaultKinds(sys)
	named, err := schedulefile.KindNames(kinds, o.Nemesis)
	if err != nil {
		return unknownFaultError(strings.Join(o.Nemesis, ","), err)
	}
	o.Nemesis = named
	if err := cmp.Or(
		o.resolveSkip(kinds),
		o.CheckNodeCount(sys),
		usage.CheckRange("--clients", o.Clients, 1, 1000),
		usage.CheckRange("--time", time.Duration(o.Time), 1, 24*time.Hour),
		usage.CheckRange("--op-timeout", time.Duration(o.OpTimeout), 1, time.Hour),
		usage.CheckRange("--ops-per-key", o.OpsPerKey, 1, 1_000_000),
	); err != nil {
		return err
	}
	switch simulated := o.Runtime == record.MachineSim || o.Runtime == record.GoSim; {
	case o.Runtime == record.MachineSim && len(o.NodeArgs) > 0:
		return usage.Errorf("simulated nodes have no command line; omit --node-arg")
	case simulated && o.Compress:
		return usage.Errorf("simulated runs cannot be compressed; omit --compress")
	case simulated && o.FailFast:
		return usage.Errorf("simulated nodes can't be kept running; omit --fail-fast")
	}
	for _, arg := range o.NodeArgs {
		if !strings.HasPrefix(arg, "--") {
			return usage.Errorf("--node-arg %q: write a flag of senkei-node with its value, "+
				"such as --node-arg=--snapshot-margin=100", arg)
		}
		flag, _, _ := strings.Cut(arg, "=")
		if slices.Contains(node.System{}.Launch(cluster.Endpoint{}).Processes[0].Args, flag) {
			return usage.Errorf("--node-arg %q: Senkei sets %s itself, differently for each node; omit it", arg, flag)
		}
	}
	return nil
}

// CheckNodeCount checks that --nodes is in range. It skips the check if the system or a Go test names the nodes.
func (o *Options) CheckNodeCount(sys systems.System) error {
	if len(sys.Roles().Nodes()) > 0 || o.namesNodes() {
		return nil
	}
	return usage.CheckRange("--nodes", o.NodeCount, 1, systems.NodesMax)
}

// namesNodes reports whether o.Nodes has a name for each node.
func (o *Options) namesNodes() bool { return len(o.Nodes) > 0 && len(o.Nodes) == o.NodeCount }

// unknownFaultError returns the usage error for a value of --nemesis that is not a kind of fault. If the
// value looks like a schedule file or a profile, the error suggests --schedule or --profile instead.
func unknownFaultError(value string, why error) error {
	if ext := filepath.Ext(value); ext == ".yaml" || ext == ".yml" {
		return usage.Errorf("--nemesis takes kinds of faults; to run a schedule file, use --schedule %s",
			textfmt.ShellQuote(value))
	}
	if _, err := scenes.FindMix(nil, value); err == nil {
		return usage.Errorf("--nemesis takes kinds of faults; to run a profile, use --profile %s", value)
	}
	return usage.Errorf("--nemesis takes kinds of faults, or none: %w", why)
}

// bankOpsPerKey keeps a bank's history decidable at any rate. During an outage, paced clients can leave all operations
// of a key open at once, and the check of a read is exponential in the number of open transfers.
const bankOpsPerKey = 40

// DecidableOpsPerKey returns n, or fewer if the workload's check may not finish with n operations per key. It serves
// hunts and sweeps, whose users cannot lower that number, and whose verdict one undecided run makes unknown.
func DecidableOpsPerKey(workload string, n int) int {
	if workload == workloads.Bank().Name {
		return min(n, bankOpsPerKey)
	}
	return n
}
