package runcommand

import (
	"path/filepath"
	"slices"
	"strings"

	"senkei/harness"
	"senkei/harness/cluster/owner"
	"senkei/harness/record/rundir"
	"senkei/internal/run/runtimes"
)

// HealScope returns the judge that selects the given runs for [Heal], or all runs if none is given. Each is a run's folder,
// or the name that its containers and temporary directories have.
func HealScope(runs []string) (*owner.Reaper, error) {
	var recorded []harness.Test
	for _, run := range runs {
		if history, isRun, _ := rundir.Locate(run); isRun {
			run = filepath.Dir(history)
		}
		if t, err := harness.Dir(run).ReadTest(); err == nil {
			recorded = append(recorded, t.Test)
		}
	}

	dirs, err := owner.Dirs()
	if err != nil && len(recorded) > 0 {
		return nil, err
	}
	return newHealScope(runs, recorded, dirs), nil
}

// newHealScope is HealScope, given the tests of those runs that are folders, and the temporary directories of all runs.
func newHealScope(runs []string, recorded []harness.Test, dirs []owner.Dir) *owner.Reaper {
	// A folder does not record its run's name, but it does record the process that played it, and so does the run's
	// temporary directory. Without that directory, the time at which the run started must do.
	isRecorded := func(name string) bool {
		return slices.ContainsFunc(recorded, func(t harness.Test) bool {
			if i := slices.IndexFunc(dirs, func(d owner.Dir) bool { return d.Run == name }); i >= 0 {
				return dirs[i].Owner == t.Owner
			}
			return strings.HasPrefix(name, runtimes.RunNamePrefix(t.Started))
		})
	}

	return &owner.Reaper{
		Scope: func(name string) bool { return len(runs) == 0 || slices.Contains(runs, name) || isRecorded(name) },
		// Another machine's run may have started in the same second, so only a name declares a run over.
		Over: len(runs) > 0 && len(recorded) == 0,
	}
}
