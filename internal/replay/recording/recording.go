// Package recording opens a recorded run of any kind, for the commands that replay or shrink it. It tells how the run
// can be repeated, and finds the store's files in the current checkout. Start at [Open].
// Package replay builds the store, and makes the runs.
package recording

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"senkei/harness"
	"senkei/harness/record"
	"senkei/harness/record/signature"
	"senkei/internal/base/checkout"
	"senkei/internal/run/binaries"
	"senkei/internal/run/experiment"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/systems"
	"senkei/internal/run/usage"
)

// Kind says how a run is repeated.
type Kind uint8

const (
	// Live is a run on real nodes, also one of a hunt, a matrix, a campaign or storetest. A replay repeats its
	// operations and faults.
	Live Kind = iota
	// Planned is a plan for the simulator of state machines, or its seed. Package simulation runs it.
	Planned
	// Simulated is a run of the harness on virtual time. Its input decides its course.
	Simulated
)

// The names of a plan in its run's directory, if the run failed and if it did not.
const (
	FailureFile = "failure.json"
	PlanFile    = "plan.json"
)

// Recording is a recorded run, or the file of a scenario.
type Recording struct {
	Kind Kind
	// Dir is the run's directory, without links: each replay moves store/latest. For a plan's file it is the folder
	// around it, and for a seed or a known bug it is empty.
	Dir  harness.Dir
	Plan string // the path, the seed or the known bug of a Planned run
	// Scenario is set if only the file of a scenario was named. Dir is then empty.
	Scenario *Scenario
	// Test is as recorded. It is zero for a plan without a run.
	Test record.Record
	// Setup names the store on which to repeat the run, with paths that hold in the working directory.
	Setup runsetup.Options
	// Warning is set if that store is not in the current checkout.
	Warning string
	// Known lists the other failures that the user knows of. The caller may add to it.
	Known signature.Known

	file  string           // of Scenario
	given runsetup.Options // the user's changes; see Open
}

// Name returns an operand for "senkei replay" that names the run.
func (r *Recording) Name() string { return cmp.Or(r.file, r.Plan, string(r.Dir)) }

// Result returns the run's latest result. It is zero if the run was never judged, or there is no run.
func (r *Recording) Result() harness.Result {
	if r.Dir == "" {
		return harness.Result{}
	}
	result, _ := r.Dir.ReadResult()
	return result
}

// Target returns the run's first failure that is not known, or else its first. It is zero if there is none.
func (r *Recording) Target() experiment.Target {
	if r.Scenario != nil {
		return experiment.Target{Line: r.Scenario.Failure, Known: r.Known}
	}
	return experiment.NewTarget(r.Result().Failures, r.Known)
}

// ChangesRuntime reports whether the run is repeated on another runtime than it was recorded on.
func (r *Recording) ChangesRuntime() bool { return r.Kind == Live && r.Setup.Runtime != r.Test.Runtime }

// HasOtherRules reports whether the run was recorded under another [record.RulesVersion] than the current one. It does
// not apply to a plan or to the file of a scenario.
func (r *Recording) HasOtherRules() bool { return !r.Test.HasCurrentRules(r.Test.RulesVersion) }

// RemainingBug returns the run's built-in bug, unless the user has chosen another store or other settings. A replay
// builds that bug in again, so its passes cannot be due to a fix.
func (r *Recording) RemainingBug() string {
	changesStore := r.given.System != "" || len(r.given.Binaries) > 0
	changesSettings := r.given.Disk != "" || len(r.given.Set) > 0
	if changesStore || changesSettings {
		return ""
	}
	return r.Test.Bug
}

// Open opens the run that "what" names: a directory, a file in it, a scenario, a plan, a seed or a known bug. Its
// errors are usage errors.
//
// given holds the user's changes to the recorded settings. Its System, Runtime, Disk and compose settings replace
// the recorded ones, unless they are empty. Its Binaries, Upgrades and Set take precedence, name by name. Pack and
// ComposeAllow always apply, because a run does not record them.
func Open(what string, given runsetup.Options) (*Recording, error) {
	r, err := identify(what)
	if err != nil {
		return nil, usage.Wrap(err)
	}
	switch simulate := isSimulation(given.Runtime); {
	case r.Test.Runtime == record.Maelstrom:
		return nil, usage.Errorf("%s is a run of Maelstrom nodes, whose messages cannot be replayed; "+
			"to run the test again: %s", r.Dir, r.Test.Replay)
	case simulate && r.Kind == Live:
		return nil, usage.Errorf("only a simulated run can be repeated in a simulation; " +
			"to repeat operations on real nodes, choose --runtime local or docker")
	case simulate:
		given.Runtime = ""
	case given.Runtime != "":
		r.Kind = Live
	}
	hasPrograms := r.Kind == Live || r.Test.Runtime == record.GoSim
	if !hasPrograms && given.System != "" && given.System != systems.Reference {
		return nil, usage.Errorf("--system does not apply to %s, whose nodes are state machines; "+
			"a plan takes another program with --node", what)
	}
	if r.Kind == Planned {
		return r, nil
	}
	r.given = given
	return r, r.chooseStore(given)
}

// Locate returns the directory and the test of the run that "what" names. Unlike [Open], it needs none of the store's files.
func Locate(what string) (harness.Dir, record.Record, error) {
	dir := resolveLinks(what)
	if checkout.IsFile(what) {
		dir = resolveLinks(filepath.Dir(what))
	}
	t, err := dir.ReadTest()
	if err != nil {
		return dir, t, usage.Wrap(err)
	}
	return dir, t, nil
}

func isSimulation(runtime string) bool {
	return runtime == record.MachineSim || runtime == record.GoSim
}

// identify returns the run that "what" names, without its Setup.
func identify(what string) (*Recording, error) {
	if _, err := strconv.ParseUint(what, 10, 63); err == nil && !checkout.IsFile(filepath.Join(what, "test.json")) {
		return &Recording{Kind: Planned, Plan: what}, nil
	}
	info, err := os.Stat(what)
	if err != nil && isKnownBug(what) {
		return &Recording{Kind: Planned, Plan: what}, nil
	}
	if err != nil {
		return nil, fmt.Errorf("%w; name the directory of a run, a failure.json or a seed", err)
	}
	if !info.IsDir() && IsScenarioName(what) {
		return openScenario(what)
	}
	r := &Recording{Dir: resolveLinks(what)}
	if !info.IsDir() {
		r.Dir = resolveLinks(filepath.Dir(what))
		if name := filepath.Base(what); !slices.Contains(runFiles, name) || !checkout.IsFile(r.path("test.json")) {
			r.Plan = r.path(name)
		}
	}
	for _, name := range []string{FailureFile, PlanFile} {
		if r.Plan == "" && checkout.IsFile(r.path(name)) {
			r.Plan = r.path(name)
		}
	}
	r.Test, err = r.Dir.ReadTest()
	switch {
	case r.Plan != "":
		r.Kind = Planned
	case err != nil:
		return nil, err
	case r.Test.Runtime == record.MachineSim && r.Test.OpsPerKey == 0: // the run of a plan has no workload settings
		return nil, fmt.Errorf("%s was saved without its plan; to run it again: %s", r.Dir, r.Test.Replay)
	case isSimulation(r.Test.Runtime):
		r.Kind = Simulated
	}
	return r, nil
}

func isKnownBug(name string) bool { return name != "" && binaries.CheckBug(name) == nil }

// runFiles are the files that stand for the run around them. Any other file is taken for a plan.
var runFiles = []string{
	experiment.InputFile, "test.json", "result.json", "simulation.json", "history.jsonl", "report.html", "bug-report.md",
}

func (r *Recording) path(name string) string { return filepath.Join(string(r.Dir), name) }

// resolveLinks returns the directory that a link such as store/latest points to. Any other path is returned as it is.
func resolveLinks(path string) harness.Dir {
	if real, err := filepath.EvalSymlinks(path); err == nil {
		path = real
	}
	if target, err := os.Readlink(path); err == nil && filepath.IsAbs(target) {
		path = target // a Windows junction, which EvalSymlinks does not follow
	}
	return harness.Dir(path)
}
