package runsetup

import (
	"os"
	"slices"
	"unicode/utf8"

	"senkei/harness"
	"senkei/internal/run/systems"
)

// RecordInputs records in t what is needed to repeat the run, so that a bug report can quote it. It stores the
// contents of the input files, and the names of the programs that must be installed.
func (o *Options) RecordInputs(t *harness.Test, sys systems.System) {
	t.Files = o.inputFiles()
	t.WorkDir, _ = os.Getwd() // a replay can do without it
	if sys.Description == nil {
		return
	}
	// With the local runtime, the nodes run the programs that the store's YAML file names, so those must be
	// installed too. That does not apply if the user has chosen other programs with --binary.
	nodesFromPath := t.Runtime == "local" && len(sys.Executables.Programs) == 0
	programs, files := sys.Description.Needs(nodesFromPath)
	t.Programs = programs
	if len(sys.PackagesToBuild(t.Runtime)) > 0 && !slices.Contains(programs, "go") {
		t.Programs = append(t.Programs, "go")
	}
	for _, name := range files {
		switch text, err := sys.Description.Beside(name); {
		case err != nil:
		case len(text) <= replayFileMax && utf8.Valid(text):
			t.Files[name] = string(text)
		case !slices.Contains(t.Unquoted, name):
			t.Unquoted = append(t.Unquoted, name)
		}
	}
}

// replayFileMax limits the size, in bytes, of an input file that is saved with a run and quoted in a bug report.
const replayFileMax = 64 << 10

// inputFiles returns the contents of the --schedule file and the --system file, keyed by path. It leaves out
// a file that is unreadable or larger than replayFileMax. It also leaves out a pipe, which the run has already
// drained: reading it again would return nothing, or block.
func (o *Options) inputFiles() map[string]string {
	all := map[string]string{}
	for _, path := range []string{o.ScheduleFile, o.System} {
		isBuiltIn := path == o.System && !systems.IsDescriptionFile(path)
		if path == "" || isBuiltIn {
			continue
		}
		if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
			continue
		}
		text, err := os.ReadFile(path)
		if err == nil && len(text) <= replayFileMax {
			all[path] = string(text)
		}
	}
	return all
}
