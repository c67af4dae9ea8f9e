package recording

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"

	"senkei/harness"
	"senkei/harness/record"
	"senkei/harness/record/rundir"
	"senkei/internal/base/checkout"
	"senkei/internal/base/output"
	"senkei/internal/base/schema"
	"senkei/internal/base/yamlread"
	"senkei/internal/run/experiment"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/systems"
	"senkei/internal/run/usage"
	"senkei/nemesis"
	"senkei/nemesis/scenes"
)

// A Scenario holds the settings and the faults under which a failure occurs. It has no seed, and does not depend on the
// course of any one run.
type Scenario struct {
	Failure string         // the signature
	Before  record.Replays // how often the failing build failed
	Version string         // of the Senkei that measured Before; it may be empty
	Known   []string       // the signatures of other failures, which do not stand in the way of a fix
	// RulesVersion is the [record.RulesVersion] under which Before was measured.
	RulesVersion int
	// ChangedVars names the variables to which the user has given other values than Before was measured with. It is not stored.
	ChangedVars []string
	experiment.Spec
}

// IsOutdated reports whether s.Before was measured under other rules than the current ones, or by an unknown version of
// Senkei. A pass may then be due to Senkei, and not to a fix.
func (s Scenario) IsOutdated() bool {
	return s.Version == "" || !s.Test.HasCurrentRules(s.RulesVersion)
}

const (
	// ScenarioMark begins each scenario that Senkei writes.
	ScenarioMark = "# The scenario of a failure"

	scenarioName     = "scenario.yaml" // in a run's directory
	scenarioBytesMax = 1 << 20
	countMax         = 10_000_000
)

// scenarioFile is the YAML of a scenario. Users commit these files, so the names must not change.
type scenarioFile struct {
	Failure      string          `yaml:"failure"`
	Before       record.Replays  `yaml:"before"`
	Version      string          `yaml:"version,omitempty"`
	RulesVersion int             `yaml:"rules_version,omitempty"`
	Checksum     string          `yaml:"checksum,omitempty"` // of the load and the faults under which Before was measured
	Known        []string        `yaml:"known,omitempty"`
	Settings     map[string]any  `yaml:"settings"` // as in test.json
	Scenes       []scenarioScene `yaml:"scenes,omitempty"`
	Faults       ast.Node        `yaml:"faults,omitempty"`
}

// scenarioScene holds the fields that the YAML of a scene's steps lacks.
type scenarioScene struct {
	Name  string           `yaml:"name"`
	At    harness.Duration `yaml:"at"`
	Steps []int            `yaml:"steps,flow"` // numbered from 1
}

// String describes the size of the scenario.
func (s Scenario) String() string {
	s.Test.Time = harness.Duration(time.Duration(s.Test.Time).Round(100 * time.Millisecond))
	return fmt.Sprintf("%s with %s", s.Test.DescribeLength(),
		cmp.Or(strings.Join(s.Faults.Kinds(), ", "), "no fault"))
}

// Write writes the scenario as a file in the given folder, to which it makes the store's paths relative.
func (s Scenario) Write(w io.Writer, folder string) error {
	t := s.Test
	t.Defined = s.Faults.Definitions()
	mapPaths(&t, func(path string) string {
		relative, err := filepath.Rel(checkout.Absolute(folder), checkout.Absolute(path))
		if err != nil {
			return path // it is on another volume
		}
		if filepath.IsLocal(relative) {
			relative = "./" + relative // a bare word would name a known store
		}
		return filepath.ToSlash(relative)
	})
	settings, err := settingsOf(t)
	if err != nil {
		return err
	}
	file := scenarioFile{
		Failure: s.Failure, Before: s.Before, Version: s.Version, RulesVersion: s.RulesVersion, Known: s.Known,
		Settings: settings,
	}
	for i, step := range s.Faults {
		if step.Scene == "" {
			continue
		}
		if n := len(file.Scenes); n == 0 || file.Scenes[n-1].At != harness.Duration(step.At) {
			file.Scenes = append(file.Scenes, scenarioScene{Name: scenes.ID(step.Scene), At: harness.Duration(step.At)})
		}
		scene := &file.Scenes[len(file.Scenes)-1]
		scene.Steps = append(scene.Steps, i+1)
	}
	var faults strings.Builder
	if len(s.Faults) > 0 {
		if err := nemesis.WriteSchedule(&faults, s.Faults); err != nil {
			return err
		}
	}
	file.Checksum = file.checksum(faults.String())
	text, err := yaml.Marshal(file)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(w, "%s, for `senkei replay FILE` and storetest.Replay.\n%s", ScenarioMark, text)
	if err != nil || len(s.Faults) == 0 {
		return err
	}
	_, err = io.WriteString(w, "faults:\n"+faults.String())
	return err
}

// checksum hashes the load and the faults, which are given as YAML. It ignores layout and comments. Saved files hold the
// result, so it must not change.
func (f scenarioFile) checksum(faults string) string {
	var steps any
	_ = yamlread.Unmarshal([]byte(faults), &steps) // package nemesis has read or written them
	parts := []any{steps}
	for _, scene := range f.Scenes {
		parts = append(parts, int64(scene.At), scene.Steps)
	}
	for _, name := range []string{"workload", "promised", "nodes", "time", "rate", "reads", "clients", "keys", "ops_per_key"} {
		parts = append(parts, f.Settings[name])
	}
	return fmt.Sprintf("crc-%08x", crc32.ChecksumIEEE(fmt.Append(nil, parts)))
}

// settingsOf returns the fields of t that all runs of a scenario share.
func settingsOf(t harness.Test) (settings map[string]any, _ error) {
	text, err := json.Marshal(t.Settings())
	if err != nil {
		return nil, err
	}
	if err := yamlread.Unmarshal(text, &settings); err != nil {
		return nil, err
	}

	// Each run gets its own seed, and the faults give their kinds. JSON has the other three even when they are empty.
	ofOneRun := []string{"seed", "nemesis", "replay", "version", "started"}
	maps.DeleteFunc(settings, func(name string, _ any) bool { return slices.Contains(ofOneRun, name) })
	return settings, nil
}

// mapPaths replaces the paths of the store's files.
func mapPaths(t *harness.Test, replace func(string) string) {
	if systems.IsDescriptionFile(t.System) {
		t.System = replace(t.System)
	}
	t.Compose = slices.Clone(t.Compose)
	for i, path := range t.Compose {
		t.Compose[i] = replace(path)
	}
	for _, programs := range []*[]string{&t.Binaries, &t.Upgrades} {
		*programs = slices.Clone(*programs)
		for i, named := range *programs {
			name, path, _ := strings.Cut(named, "=")
			(*programs)[i] = name + "=" + replace(path)
		}
	}
}

// readScenario reads a scenario, and makes its paths absolute.
func readScenario(path string) (*Scenario, error) {
	s, err := rundir.ReadFile(path, parseScenario)
	if err != nil {
		return nil, usage.Errorf("%w\nExpected a scenario, as `senkei replay RUN --save FILE` writes it", err)
	}
	mapPaths(&s.Test, func(file string) string {
		if filepath.IsAbs(file) {
			return file
		}
		return filepath.Join(filepath.Dir(checkout.Absolute(path)), filepath.FromSlash(file))
	})
	return s, nil
}

func parseScenario(r io.Reader) (*Scenario, error) {
	file, err := schema.Read[scenarioFile](r, scenarioBytesMax)
	if err != nil {
		return nil, err
	}
	settings, err := parseSettings(file.Settings)
	if err != nil {
		return nil, fmt.Errorf("settings: %w", err)
	}
	s := &Scenario{Failure: file.Failure, Before: file.Before, Version: file.Version, Known: file.Known}
	s.Test = settings.Test
	s.RulesVersion = cmp.Or(file.RulesVersion, settings.RulesVersion) // a file without the field has its rules in its settings

	faults := ""
	if file.Faults != nil {
		// The blank lines make the positions in errors those of the file.
		faults = strings.Repeat("\n", file.Faults.GetToken().Position.Line-1) + file.Faults.String()
		fitsCluster := func(step nemesis.Step) error { return step.AmongRoles(s.Test.Roles.For(s.Test.Nodes)) }
		s.Faults, err = nemesis.ReadSchedule(strings.NewReader(faults), nemesis.Kinds().With(s.Test.Defined...), fitsCluster)
		if err != nil {
			return nil, fmt.Errorf("faults: %w", err)
		}
	}
	for _, scene := range file.Scenes {
		for _, n := range scene.Steps {
			if n < 1 || n > len(s.Faults) || len(s.Faults[n-1].After) == 0 {
				return nil, fmt.Errorf("scenes: the faults have no step %d with an `after`", n)
			}
			s.Faults[n-1].Scene = scenes.Name(scene.Name)
			s.Faults[n-1].At = time.Duration(scene.At)
		}
	}
	for _, e := range s.Test.Expect {
		if e.Fault && (e.Step < 1 || e.Step > len(s.Faults)) {
			return nil, fmt.Errorf("settings: an expectation names step %d, which the faults lack", e.Step)
		}
	}
	if s.Failure == "" {
		return nil, errors.New("failure: it is missing")
	}
	if file.Checksum != "" && file.Checksum != file.checksum(faults) {
		return nil, errors.New("its load or its faults were edited, so it may no longer find the failure; " +
			"if you have seen that it does, remove the line `checksum`")
	}
	return s, cmp.Or(
		usage.CheckRange("before.tries", s.Before.Tries, 0, countMax),
		usage.CheckRange("before.found", s.Before.Found, 0, s.Before.Tries),
		usage.CheckRange("before.starved", s.Before.Inconclusive, 0, countMax),
		usage.CheckRange("before.other", s.Before.Other, 0, countMax),
		usage.CheckRange("before.undecided", s.Before.Undecided, 0, countMax),
	)
}

func parseSettings(settings map[string]any) (t record.Record, _ error) {
	text, err := json.Marshal(settings)
	if err != nil {
		return t, err
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	var stored record.StoredTest
	if err := decoder.Decode(&stored); err != nil {
		return t, err
	}

	t = stored.Migrate()
	if t.System == "" || t.Runtime == "" || len(t.Nodes) == 0 || !filepath.IsLocal(t.Name) {
		return t, errors.New("they need a plain name, a system, a runtime and nodes")
	}
	_, err = usage.FindWorkload(t.Workload)
	options := runsetup.Options{Test: t.Test, NodeCount: len(t.Nodes)}
	options.Skip = nil                              // it may name the store's own faults, and has had its effect on the scenario's
	reference, _ := systems.Find(systems.Reference) // the ranges are the same for every store
	return t, cmp.Or(err, options.Check(reference), t.Validate())
}

// IsScenarioName reports whether [Open] takes a file of this name for a scenario.
func IsScenarioName(path string) bool {
	return slices.Contains([]string{".yaml", ".yml"}, filepath.Ext(path))
}

// openScenario returns the run that stands for a scenario's file.
func openScenario(path string) (*Recording, error) {
	s, err := readScenario(path)
	if err != nil {
		return nil, err
	}
	if s.Before.Found == 0 {
		return nil, fmt.Errorf("%s: this scenario has never failed, so it tests nothing", path)
	}
	s.Before.Build = ""
	r := &Recording{Scenario: s, Test: record.Record{Test: s.Test}, Known: s.Known, file: path}
	if isSimulation(s.Test.Runtime) {
		r.Kind = Simulated
	}
	return r, nil
}

// KeptScenario returns the scenario that is kept for [Recording.Target], or nil. It applies to the store of r.Setup.
//
// It is an error if the scenario's rate was measured with a --set that the user has since left out. The failure may be much
// rarer without it, and its absence would then pass for a fix.
func (r *Recording) KeptScenario() (*Scenario, error) {
	var s *Scenario
	if r.Scenario != nil {
		s = new(*r.Scenario)
	} else if checkout.IsFile(r.path(scenarioName)) {
		var err error
		if s, err = readScenario(r.path(scenarioName)); err != nil {
			return nil, err
		}
	}
	if s == nil || s.Failure != r.Target().Line {
		return nil, nil
	}

	for _, pair := range overridden(s.Test.Set, r.given.Set) {
		name, _, _ := strings.Cut(pair, "=")
		isDropped := !slices.Contains(r.Setup.Set, pair) && !slices.Contains(r.Test.Set, pair)
		if isDropped && s.Before.Found > 0 {
			return nil, usage.Errorf("the run's rate was measured with --set %s; pass --set %s=VALUE again, "+
				"or remove %s to measure without it", pair, name, r.path(scenarioName))
		}
	}
	for _, pair := range r.given.Set {
		if name, _, _ := strings.Cut(pair, "="); !slices.Contains(s.Test.Set, pair) {
			s.ChangedVars = append(s.ChangedVars, name)
		}
	}

	r.applyStore(&s.Test)
	s.FollowsLeader = r.Kind == Live
	return s, nil
}

// MayReplace returns an error if the file at path holds anything but a scenario of the run's own failure, in the same
// store. Any other scenario is the regression test of another bug.
func (r *Recording) MayReplace(path string) error {
	if info, err := os.Stat(path); err != nil || info.Size() == 0 {
		return nil
	}
	saved, err := readScenario(path)
	switch {
	case err != nil:
		return errors.New("this file exists, and is no scenario that can be read")
	case !isSameStore(saved.Test.System, r.Setup.System):
		return fmt.Errorf("this file holds a scenario for another store (%s)", saved.Test.System)
	case !r.hasFailure(saved.Failure):
		return fmt.Errorf("this file holds the scenario of another failure (%s)", saved.Failure)
	}
	return nil
}

// hasFailure reports whether a recorded signature, perhaps in an earlier release's words, stands for [Recording.Target].
func (r *Recording) hasFailure(recorded string) bool {
	if r.Scenario != nil {
		return recorded == r.Scenario.Failure
	}
	return r.Target().Signature().Matches(recorded)
}

// isSameStore reports whether two values of --system name the same store.
func isSameStore(a, b string) bool {
	if !systems.IsDescriptionFile(a) || !systems.IsDescriptionFile(b) {
		return a == b
	}
	fileA, errA := os.Stat(a)
	fileB, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(fileA, fileB)
}

// KeepScenario keeps spec with the run as the scenario of its failure, together with a baseline and the version of Senkei
// that measured it. It does nothing without a try. A scenario's own file does not change: only r.Scenario gets the baseline.
func (r *Recording) KeepScenario(spec experiment.Spec, before record.Replays, version string) error {
	if before.Tries == 0 {
		return nil
	}
	if r.Scenario != nil {
		r.Scenario.Before, r.Scenario.Version, r.Scenario.RulesVersion = before, version, record.RulesVersion
		r.Scenario.Test.Set = spec.Test.Set
		return nil
	}

	s := Scenario{Failure: r.Target().Line, Before: before, Version: version, RulesVersion: record.RulesVersion, Spec: spec}
	return output.WriteFile(r.path(scenarioName), func(w io.Writer) error { return s.Write(w, string(r.Dir)) })
}
