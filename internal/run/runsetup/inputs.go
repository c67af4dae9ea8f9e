package runsetup

import (
	"maps"
	"os"
	"slices"
	"unicode/utf8"

	"senkei/harness"
	"senkei/internal/base/checkout"
	"senkei/internal/run/systems"
)

// RecordInputs records in t what is needed to repeat the run, so that a bug report can quote it. It stores the
// contents of the input files without their secrets, and the names of the programs that must be installed. Of a file that is private, binary
// or long, it stores only the name.
func (o *Options) RecordInputs(t *harness.Test, sys systems.System) {
	t.Files, t.Unquoted = o.inputFiles()
	t.Masked = nil
	t.WorkDir, _ = os.Getwd() // a replay can do without it
	if sys.Description == nil {
		return
	}

	programs, files := sys.Description.Needs(o.startsDescribedBinaries(sys, t.Runtime))
	t.Programs = programs
	if len(sys.PackagesToBuild(t.Runtime)) > 0 && !slices.Contains(programs, "go") {
		t.Programs = append(t.Programs, "go")
	}

	for _, name := range files {
		switch text, err := sys.Description.Beside(name); {
		case err == nil && len(text) <= replayFileMax && utf8.Valid(text):
			t.Files[name] = string(text)
		case !slices.Contains(t.Unquoted, name):
			t.Unquoted = append(t.Unquoted, name)
		}
	}
	MaskFiles(t, sys)
}

// MaskFiles masks the secrets of sys in the files that t quotes, and adds those that had any to t.Masked.
func MaskFiles(t *harness.Test, sys systems.System) {
	t.Files, t.Masked = maps.Clone(t.Files), slices.Clone(t.Masked) // other runs may share them
	for path, text := range t.Files {
		t.Files[path] = sys.Secrets().Text(text)
		if t.Files[path] != text && !slices.Contains(t.Masked, path) {
			t.Masked = append(t.Masked, path)
		}
	}
	slices.Sort(t.Masked)
}

// startsDescribedBinaries reports whether nodes start from the binaries that the description names, and not from images,
// a simulation's build or the programs of --binary.
func (o *Options) startsDescribedBinaries(sys systems.System, runtime string) bool {
	if len(o.Binaries) > 0 {
		return false
	}
	return runtime == "local" || runtime == "docker" && len(sys.BinariesInContainers()) > 0
}

// replayFileMax limits the size, in bytes, of an input file that is saved with a run and quoted in a bug report.
const replayFileMax = 64 << 10

// inputFiles returns the contents of the --schedule file and the --system file, keyed by path. A file that is private,
// unreadable or larger than replayFileMax is listed as unquoted instead. A pipe is left out, because the run has already
// drained it: reading it again would return nothing, or block.
func (o *Options) inputFiles() (quoted map[string]string, unquoted []string) {
	quoted = map[string]string{}
	for _, path := range []string{o.ScheduleFile, o.System} {
		isBuiltIn := path == o.System && !systems.IsDescriptionFile(path)
		if path == "" || isBuiltIn {
			continue
		}
		if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
			continue
		}

		text, err := os.ReadFile(path)
		if err == nil && len(text) <= replayFileMax && !checkout.IsPrivate(path, ".") {
			quoted[path] = string(text)
		} else {
			unquoted = append(unquoted, path)
		}
	}
	return quoted, unquoted
}
