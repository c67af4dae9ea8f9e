package systems

import (
	"io"
	"path/filepath"
	"slices"
	"strings"

	"senkei/harness/cluster"
	"senkei/harness/cluster/compose/services"
	"senkei/harness/systems/declared"
	"senkei/harness/systems/declared/description"
	"senkei/harness/systems/declared/program"
	"senkei/harness/systems/declared/systemcheck"
	"senkei/history"
	"senkei/internal/base/child"
	"senkei/internal/base/redact"
	"senkei/internal/run/usage"
	"senkei/nemesis"
	"senkei/workloads"
)

// System is a store that Senkei can test. [Find] and [All] return systems with only a name, a summary and a
// description. The caller may then fill in the Layout and the Executables.
type System struct {
	Name, Summary string
	Description   *declared.Description // nil for the reference node, and for the result of FromGo
	// Layout is nil unless the nodes are the services of a compose file. Those services replace the processes of
	// the description.
	Layout      *services.Layout
	Executables Executables

	isReference bool
	build       func(Executables, Options) cluster.System
}

// Executables are the user's choices of what a system's nodes run. The maps hold absolute paths, keyed by process
// name (see [System.ParsePrograms]).
type Executables struct {
	// Programs maps a process name to the path of an executable. That executable runs in place of the one that
	// the store's YAML file names.
	Programs map[string]string
	// Upgrades are second versions of executables. A restart fault with "version: new" switches a node to them.
	Upgrades map[string]string
	// Versions holds the versions with which the processes first start, if their description asks for them. It is nil
	// until the executables have been found or built.
	Versions map[string]string
	// If Pack is true, the store's binaries on this machine run in the containers. By
	// default, containers run the store's Docker image.
	Pack bool
}

// Options are the settings of a system that belong to one run.
type Options struct {
	Runtime    string   // name of the runtime on which the nodes run
	NodeBinary string   // path of senkei-node; only for the reference node
	NodeArgs   []string // extra flags for each node; only for the reference node
	Isolation  string   // isolation level that transactions request
	ClientLog  string   // file that receives the stderr of client programs
	// StartProgram starts the client programs. If it is nil, they run on this machine.
	StartProgram func(program.Command) (program.Process, error)
	// Progress receives a line of text whenever the startup advances. It may be nil.
	Progress func(line string)

	oldData bool // see System.MayHoldOldData
}

// New builds a cluster.System from s and the options. A runtime needs that value to start the store's nodes.
func (s System) New(o Options) cluster.System {
	o.oldData = s.MayHoldOldData(o.Runtime)
	return s.wrap(s.build(s.Executables, o))
}

// NewValidation returns a validation of the description of s, which logs to w, and the system from which its cluster must be
// started. s.Description must not be nil.
func (s System) NewValidation(o Options, w io.Writer) (*systemcheck.Validation, cluster.System) {
	o.oldData = s.MayHoldOldData(o.Runtime)
	validation := systemcheck.NewValidation(s.Description, declaredOptions(s.Executables, o, declared.Options{}), w)
	return validation, s.wrap(validation.System())
}

// wrap adds the compose file and the upgrades of s to sys.
func (s System) wrap(sys cluster.System) cluster.System {
	if s.Layout != nil {
		sys = services.System{System: sys, Layout: s.Layout}
	}
	if len(s.Executables.Upgrades) > 0 {
		sys = cluster.Upgradable(sys, s.Executables.Upgrades)
	}
	return sys
}

// Unconfigured is like [System.New], but uses no options and no local executables. The result is meant for
// asking what the system supports, not for running it.
func (s System) Unconfigured(runtime string) cluster.System {
	// Forget the user's executables, except for those from --upgrade. Without them, the result would wrongly say
	// that nodes cannot be upgraded.
	s.Executables = Executables{Upgrades: s.Executables.Upgrades}
	return s.New(Options{Runtime: runtime})
}

// PackagesToBuild returns the Go packages that must be built, and added to Executables.Programs, before the nodes can
// start on a runtime with a real clock.
func (s System) PackagesToBuild(runtime string) []description.Package {
	if s.Description == nil {
		return nil
	}
	packages := s.Description.PackagesToBuild(description.LaunchOptions{
		Binaries: s.Executables.Programs, Processes: runtime == "local" || s.Executables.Pack,
	})
	if s.Layout != nil { // the services replace the processes
		return slices.DeleteFunc(packages, func(p description.Package) bool { return !description.IsClientSide(p.Process) })
	}
	return packages
}

// IsReference reports whether s is the reference node. Only that node supports injected bugs, --node-arg and
// simulation.
func (s System) IsReference() bool { return s.isReference }

// MayHoldOldData reports whether nodes that Senkei starts on the given runtime can find data from before the run. The
// services of a compose file may mount it, and a local process may read it from any folder. So may a script in a container,
// from the description's folder.
func (s System) MayHoldOldData(runtime string) bool {
	readsHost := runtime == "docker" && slices.ContainsFunc(s.BinariesInContainers(), usesFolder)
	return s.Layout != nil || runtime == "local" || readsHost
}

// usesFolder reports whether p is a script or is told the description's folder, and does not list its files.
func usesFolder(p cluster.Process) bool {
	if p.Folder == "" || len(p.Pack) > 0 {
		return false
	}
	namesFolder := func(text string) bool { return strings.Contains(text, p.Folder) }
	return child.IsScript(p.Binary) || slices.ContainsFunc(slices.Concat(p.Args, p.Env), namesFolder)
}

// BinariesInContainers returns the processes of a described store that Docker would start from a binary of this machine.
func (s System) BinariesInContainers() []cluster.Process {
	if s.Description == nil || s.Layout != nil || s.IsRunning() {
		return nil
	}
	all := Processes(s.build(s.Executables, Options{Runtime: "docker"}))
	return slices.DeleteFunc(all, func(p cluster.Process) bool { return p.Binary == "" })
}

// Secrets returns the Redactor for the secrets of the system's description, or nil if there are none.
func (s System) Secrets() *redact.Redactor {
	if s.Description == nil {
		return nil
	}
	return s.Description.Secrets()
}

// IsRunning reports whether s is an existing cluster, which Senkei connects to but does not start.
func (s System) IsRunning() bool {
	return s.Layout == nil && s.Description != nil && s.Description.IsRunning()
}

// HasNodes reports whether Senkei knows how to start or reach the nodes of s. A description must list processes or
// endpoints, unless a compose file provides the nodes.
func (s System) HasNodes() bool {
	return s.Description == nil || s.Layout != nil || s.IsRunning() || len(s.Description.Programs()) > 0
}

// Roles returns the groups of nodes that the system declares: for example, three etcd nodes and three PostgreSQL
// nodes. It returns nil if all nodes are alike and form one quorum.
func (s System) Roles() cluster.Roles { return cluster.DeclaredRoles(s.Unconfigured("")) }

// NodesMax is the size of the largest cluster that a user can ask for by number.
const NodesMax = 9

// Nodes returns the node names that the system declares. If it declares none, the result is [cluster.NodeNames].
func (s System) Nodes(count int) []history.NodeID {
	if named := s.Roles().Nodes(); len(named) > 0 {
		return named
	}
	return cluster.NodeNames(count)
}

// Processes returns the processes that the nodes of sys run. It looks at one node for each role.
func Processes(sys cluster.System) []cluster.Process {
	var all []cluster.Process
	for _, l := range cluster.SampleLaunches(sys) {
		all = append(all, l.Processes...)
	}
	return all
}

// FaultKinds returns the built-in kinds of fault, and those that the descriptions of the given systems define.
func FaultKinds(all ...System) nemesis.Table {
	kinds := nemesis.Kinds()
	for _, s := range all {
		if s.Description != nil {
			kinds = kinds.With(s.Description.FaultDefinitions()...).With(s.Description.MaintenanceDefinitions()...)
		}
	}
	return kinds
}

// IsResizable reports whether the system can have any number of nodes, because its description does not name them.
// The assertions of a workload program were written for the described cluster, and need not hold for another.
func (s System) IsResizable() bool { return len(s.Roles().Nodes()) == 0 && !s.HasWorkloadProgram() }

// HasWorkloadProgram reports whether the system's description names a workload program.
func (s System) HasWorkloadProgram() bool {
	return s.Description != nil && s.Description.Workload != nil
}

// HasOnlyProgram reports whether [workloads.Program] is the only workload that the system supports.
func (s System) HasOnlyProgram() bool { return s.HasWorkloadProgram() && !s.Description.HasObjects() }

// MissingOptionalFuncs returns the kinds of operation that the system does not support, but that the workload
// w can do without.
func (s System) MissingOptionalFuncs(w workloads.Workload) []history.Func {
	can := s.Unconfigured("").Functions(w.Object)
	var all []history.Func
	for _, spare := range w.Spares {
		if !slices.Contains(can, spare) {
			all = append(all, spare)
		}
	}
	return all
}

// SupportedExtras returns those of w.Extras that the system supports.
func (s System) SupportedExtras(w workloads.Workload) (extras []history.Func) {
	can := s.Unconfigured("").Functions(w.Object)
	for _, f := range w.Extras {
		if slices.Contains(can, f) {
			extras = append(extras, f)
		}
	}
	return extras
}

// CheckSupports returns a usage error if the workload requires a kind of operation that the system does not
// support.
func (s System) CheckSupports(w workloads.Workload) error {
	if w.Name == workloads.Program().Name && !s.HasWorkloadProgram() {
		return usage.Errorf("--workload %s: %s names no workload program; see `senkei help workload-programs`", w.Name, s.Name)
	}

	can := append(s.Unconfigured("").Functions(w.Object), s.MissingOptionalFuncs(w)...)
	for _, f := range w.Functions {
		if !slices.Contains(can, f) {
			return usage.Errorf("--workload %s: %s lacks the operation %s of a %s; senkei systems lists what each store can do",
				w.Name, s.Name, f, w.Object)
		}
	}
	return nil
}

// SupportedWorkloads returns the workloads that pass [System.CheckSupports], in the order of workloads.All. It
// leaves out those with deletes if the store promises sequential or causal consistency, whose checks cannot decide them.
func (s System) SupportedWorkloads() []workloads.Workload {
	if s.HasOnlyProgram() {
		return []workloads.Workload{workloads.Program()}
	}

	promised := ""
	if s.Description != nil {
		promised = s.Description.Promise.Consistency.String()
	}
	return slices.DeleteFunc(workloads.All(), func(w workloads.Workload) bool {
		isUndecidable := slices.Contains(w.Functions, history.Delete) && (promised == "sequential" || promised == "causal")
		return isUndecidable || s.CheckSupports(w) != nil
	})
}

// ParsePrograms parses the NAME=PATH values that the user gave for a flag, either "--binary" or "--upgrade".
// It returns absolute paths, keyed by process name. The reference node does not accept --binary.
func (s System) ParsePrograms(flag string, named []string) (map[string]string, error) {
	processes := []string{s.Name}
	if s.Description != nil {
		processes = s.Description.Programs()
		for _, p := range s.Description.Packages() {
			if description.IsClientSide(p.Process) && flag == "--binary" {
				processes = append(processes, p.Process)
			}
		}
	}
	all := map[string]string{}
	for _, one := range named {
		process, path, ok := strings.Cut(one, "=")
		switch {
		case !ok || path == "":
			return nil, usage.Errorf("%s %q: write the name of a process and a path, "+
				"such as %[1]s redis=/usr/bin/redis-server", flag, one)
		case s.IsReference() && flag == "--binary":
			return nil, usage.Errorf("--binary %q: Senkei has the binary of the reference store; omit --binary", one)
		case s.Description == nil && flag == "--binary":
			continue // a system that is written in Go chooses its own executables
		case !slices.Contains(processes, process):
			return nil, usage.Errorf("%s %q: %s has the processes %s", flag, one, s.Name, strings.Join(processes, ", "))
		}
		absolute, err := filepath.Abs(path)
		if err != nil {
			return nil, err
		}
		all[process] = absolute
	}
	return all, nil
}
