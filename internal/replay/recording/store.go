package recording

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"senkei/harness"
	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/harness/systems/declared/description"
	"senkei/internal/base/checkout"
	"senkei/internal/base/cmdline"
	"senkei/internal/gosim/simcontainer"
	"senkei/internal/run/binaries"
	"senkei/internal/run/experiment"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/runtimes"
	"senkei/internal/run/systems"
	"senkei/internal/run/usage"
)

// This file chooses the store on which a run is repeated, and tells the user which one it is.

// storeFile is a recorded path, with the flag that replaces it.
type storeFile struct {
	flag   string
	path   string
	accept func(path string) bool
	use    func(path string) // puts the file's present path into Recording.Setup
}

// chooseStore sets r.Setup from the recorded settings and the given ones; see [Open].
func (r *Recording) chooseStore(given runsetup.Options) error {
	if err := record.CheckDiskModel(given.Disk); err != nil {
		return usage.Wrap(err)
	}

	t := r.Test.Test
	r.Setup = runsetup.Options{Pack: given.Pack, ComposeAllow: given.ComposeAllow, Test: harness.Test{
		System: cmp.Or(given.System, t.System), Runtime: cmp.Or(given.Runtime, t.Runtime),
		Bug: t.Bug, NodeArgs: t.NodeArgs, Isolation: t.Isolation, Set: overridden(t.Set, given.Set),
		Binaries: slices.Clone(given.Binaries), Upgrades: slices.Clone(given.Upgrades), Disk: cmp.Or(given.Disk, t.Disk),
	}}
	s := &r.Setup
	var files []storeFile
	if given.System == "" && systems.IsDescriptionFile(t.System) {
		files = append(files, storeFile{"--system FILE", t.System, r.describesStore, func(p string) { s.System = p }})
	}
	compose := given.Test
	if len(given.Compose) == 0 {
		compose = t
		for i, path := range t.Compose {
			files = append(files, storeFile{"--compose FILE", path, exists, func(p string) { s.Compose[i] = p }})
		}
	}
	s.Compose, s.ComposeNodes = slices.Clone(compose.Compose), compose.ComposeNodes
	s.ComposePort, s.ComposeData = compose.ComposePort, compose.ComposeData
	files = append(files, programFiles("--binary", t.Binaries, &s.Binaries)...)
	files = append(files, programFiles("--upgrade", t.Upgrades, &s.Upgrades)...)
	return r.relocate(files, given.System != "")
}

// overridden returns the recorded variables that are not given, followed by the given ones. Each is NAME=VALUE.
func overridden(recorded, given []string) []string {
	isGiven := func(pair string) bool {
		name, _, _ := strings.Cut(pair, "=")
		return slices.ContainsFunc(given, func(other string) bool { return strings.HasPrefix(other, name+"=") })
	}
	return append(slices.DeleteFunc(slices.Clone(recorded), isGiven), given...)
}

// Adapt returns spec as a run on the store of r.Setup, which [Recording.ResolveSystem] has returned as sys.
func (r *Recording) Adapt(spec experiment.Spec, sys systems.System) experiment.Spec {
	t := &spec.Test
	r.applyStore(t)
	t.Recover = timeToRecover(*t, sys)

	// A run that its own command does not repeat is repeated from the files of this checkout.
	if t.Replay == "" {
		r.Setup.RecordInputs(t, sys)
		return spec
	}

	t.WorkDir, _ = os.Getwd() // a replay can do without it

	// The recorded run may have stored credentials, which this one must not copy.
	runsetup.MaskFiles(t, sys)
	if slices.ContainsFunc(r.Test.Set, func(pair string) bool { return sys.Secrets().Text(pair) != pair }) {
		t.Replay = sys.Secrets().Text(t.Replay)
	}

	for _, pair := range r.given.Set {
		t.Replay += " " + cmdline.Command{}.Flag("set", pair).String()
	}
	if r.given.Disk != "" {
		t.Replay += " " + cmdline.Command{}.Flag("disk", r.given.Disk).String()
	}
	return spec
}

// applyStore makes t a test of the store of r.Setup.
func (r *Recording) applyStore(t *harness.Test) {
	t.Runtime = r.Setup.Runtime
	t.System = r.Setup.System
	t.Disk = r.Setup.Disk
	t.Set = r.Setup.Set

	t.Binaries = r.Setup.Binaries
	t.Upgrades = r.Setup.Upgrades

	t.Compose = r.Setup.Compose
	t.ComposeNodes = r.Setup.ComposeNodes
	t.ComposePort = r.Setup.ComposePort
	t.ComposeData = r.Setup.ComposeData
}

// programFiles returns the recorded programs, each written as NAME=PATH, whose names are not among the chosen ones.
func programFiles(flag string, recorded []string, chosen *[]string) []storeFile {
	var files []storeFile
	for i, named := range recorded {
		name, path, _ := strings.Cut(named, "=")
		hasName := func(other string) bool { return strings.HasPrefix(other, name+"=") }
		if slices.ContainsFunc(*chosen, hasName) || slices.ContainsFunc(recorded[i+1:], hasName) {
			continue
		}
		use := func(p string) { *chosen = append(*chosen, name+"="+p) }
		files = append(files, storeFile{flag + " " + name + "=PATH", path, checkout.IsFile, use})
	}
	return files
}

// describesStore reports whether path may be the run's description. Many stores call theirs system.yaml. A malformed
// file counts, so that the user sees its error, and not a replay of another checkout.
func (r *Recording) describesStore(path string) bool {
	if !checkout.IsFile(path) {
		return false
	}
	sys, err := systems.Find(path)
	return err != nil || strings.HasPrefix(r.Test.Name, sys.Name+"-")
}

// relocate finds the files. If the user has named a description, only the current checkout counts.
func (r *Recording) relocate(files []storeFile, hasDescription bool) error {
	l, err := r.newLocator()
	if err != nil {
		return err
	}
	if hasDescription {
		l.aroundRun = nil
	}
	var m move
	if r.Scenario == nil { // a scenario's paths are relative to its file, and so have moved with it
		m = l.findCheckout(files, r.Test.System)
	}
	for i, f := range files {
		path := l.apply(m, f.path)
		isElsewhere := filepath.IsAbs(path) && !checkout.Contains(l.current[len(l.current)-1], path)
		switch {
		case !exists(path):
			return usage.Errorf("this run needs %s, which is not there; go to the checkout that has it, or pass %s",
				path, f.flag)
		case m == move{} && !f.accept(path):
			return usage.Errorf("%s belongs to another store than this run's; pass %s", path, f.flag)
		case i == 0 && isElsewhere && l.workDir != l.oldWorkDir:
			r.Warning = fmt.Sprintf("This uses %s, which is outside the current checkout. To choose another, pass %s.",
				path, f.flag)
		}
		f.use(path)
	}
	return nil
}

// findCheckout returns the move of the first file that belonged to the run's checkout. It holds for all files, so that
// a replay never mixes two checkouts.
func (l locator) findCheckout(files []storeFile, description string) (m move) {
	for _, f := range files {
		wasInside := !filepath.IsAbs(f.path) || checkout.Contains(l.oldWorkDir, f.path)
		if !wasInside && f.path != description {
			continue
		}
		m, _ = l.find(f.path, f.accept)
		if wasInside || m.from != m.to { // otherwise the checkouts may share the description
			break
		}
	}
	return m
}

var (
	commandWord = regexp.MustCompile(`(?:"[^"]*"|'[^']*'|\S)+`)
	// programPath matches the words of a command that surely name a file.
	programPath = regexp.MustCompile(`^\.\.?/|^[^-].*\.(py|js|ts|rb|sh|go|jar)$`)
)

// NodeCommand returns the recorded command of a plan's nodes, with the paths that its files have now.
func (r *Recording) NodeCommand(recorded string) (string, error) {
	l, err := r.newLocator()
	command := commandWord.ReplaceAllStringFunc(recorded, func(word string) string {
		path := strings.Trim(word, `"'`)
		isProgram := programPath.MatchString(path)
		isInstalled := filepath.IsAbs(path) && !checkout.Contains(l.oldWorkDir, path)
		mayBeProgram := strings.Contains(path, "/") && !isInstalled
		if isHere := !filepath.IsAbs(path) && exists(path); isHere || !isProgram && !mayBeProgram {
			return word
		}
		if m, found := l.find(path, exists); found {
			return `"` + l.apply(m, path) + `"`
		}
		if isProgram && path == word && !exists(path) { // a quoted word may be a script for a shell
			err = usage.Errorf("this run's nodes need %s, which is not there; go to the checkout that has it, "+
				"or pass --node COMMAND", path)
		}
		return word
	})
	return command, err
}

// ResolveSystem returns the store of r.Setup. It passes to report the lines that say what a replay builds and starts.
func (r *Recording) ResolveSystem(ctx context.Context, report func(line string)) (systems.System, error) {
	sys, err := r.resolveSystem(ctx)
	if r.Warning != "" && !errors.As(err, new(*simcontainer.NeededError)) { // the container repeats it
		report(r.Warning)
	}
	if err != nil {
		return sys, err
	}

	if sys.IsReference() {
		report(r.describeReference())
		return sys, nil
	}
	for _, line := range r.describe(sys) {
		report(line)
	}
	return sys, nil
}

// resolveSystem finds the store, and sets r.Setup.Runtime to a runtime that is ready to start it.
func (r *Recording) resolveSystem(ctx context.Context) (systems.System, error) {
	sys, err := r.findSystem(ctx)
	if err != nil {
		return sys, err
	}

	rt, _, err := runtimes.Choose(ctx, sys, r.Setup.Runtime)
	if err != nil {
		return sys, err
	}

	r.Setup.Runtime = rt.Name
	return sys, cmp.Or(rt.CheckSupports(sys), rt.CheckReady(ctx, sys))
}

// findSystem finds the store, and replaces the credentials among its variables by references.
func (r *Recording) findSystem(ctx context.Context) (systems.System, error) {
	sys, err := r.Setup.ResolveSystem(ctx)
	if err != nil {
		return sys, fmt.Errorf("%w\nTo repeat the run on another description, pass --system FILE", err)
	}

	// The given variables are the last ones.
	copy(r.given.Set, r.Setup.Set[len(r.Setup.Set)-len(r.given.Set):])
	return sys, nil
}

// MaskCredentials replaces the credentials among the given variables by references, so that r.Setup may be stored. Unlike
// [Recording.ResolveSystem], which does so too, it needs no runtime.
func (r *Recording) MaskCredentials(ctx context.Context) error {
	if len(r.given.Set) == 0 {
		return nil
	}
	_, err := r.findSystem(ctx)
	return err
}

// timeToRecover returns Test.Recover for a replay of the recorded test on sys. The present description takes
// precedence, because the verdict on a slow store advises raising its times.recover.
func timeToRecover(recorded harness.Test, sys systems.System) harness.Duration {
	timed, err := cluster.SystemAs[cluster.Timed](sys.Unconfigured(""))
	if err != nil {
		return recorded.Recover
	}
	return cmp.Or(harness.Duration(timed.Times().Recover), recorded.Recover)
}

func (r *Recording) describeReference() string {
	if r.Setup.Runtime == record.GoSim || r.Setup.Bug != "" && r.Kind == Live {
		if root, err := binaries.SourceRoot(); err == nil {
			return "Building the reference store from " + root
		}
	}
	return "Store: the reference store of this senkei"
}

// describeBuilds says where each package is built from. Several folders below home share one line, so that a store
// with many roles does not fill the screen.
func describeBuilds(home string, packages []description.Package) (lines []string) {
	var programs []string
	for _, p := range packages {
		source := checkout.Absolute(p.Dir)
		if p.Path != "." {
			source = p.Path + " in " + source
		} else if relative, err := filepath.Rel(home, source); err == nil && filepath.IsLocal(relative) {
			programs = append(programs, fmt.Sprintf("%s (%s)", p.Process, relative))
		}
		lines = append(lines, fmt.Sprintf("Building %s from %s", p.Process, source))
	}

	if len(packages) > 1 && len(programs) == len(packages) {
		return []string{fmt.Sprintf("Building %s from %s", strings.Join(programs, ", "), home)}
	}
	return lines
}

func (r *Recording) describe(sys systems.System) []string {
	origin := "which Senkei knows"
	if systems.IsDescriptionFile(r.Setup.System) {
		origin = "described in " + checkout.Absolute(r.Setup.System)
	}
	lines := []string{fmt.Sprintf("Store: %s, %s", sys.Name, origin)}
	packages := sys.PackagesToBuild(r.Setup.Runtime)
	if r.Setup.Runtime == record.GoSim {
		packages = sys.Description.Packages()
	}
	lines = append(lines, describeBuilds(checkout.Absolute(filepath.Dir(r.Setup.System)), packages)...)
	for _, name := range slices.Sorted(maps.Keys(sys.Executables.Programs)) {
		lines = append(lines, fmt.Sprintf("Starting %s from %s", name, sys.Executables.Programs[name]))
	}
	for _, file := range r.Setup.Compose {
		lines = append(lines, "Starting the services of "+checkout.Absolute(file))
	}
	return lines
}
