package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"time"

	"senkei/harness/record/signature"
	"senkei/internal/base/output"
)

// bugSearch is the progress of the search in one version of a project, which serves all its bugs. It is saved after
// each seed.
type bugSearch struct {
	Seeds    uint64               `json:"seeds"` // those from the first to this are done
	CPU      time.Duration        `json:"cpu"`
	Found    map[string]*sighting `json:"found"`    // by the bug's number
	Failures map[string]*sighting `json:"failures"` // by signature, whether or not a bug explains it

	project *project
	dir     string
}

// sighting is the first of the runs that showed a bug or a signature.
type sighting struct {
	Seed uint64        `json:"seed"`
	CPU  time.Duration `json:"cpu"` // of the search until then
	Dir  string        `json:"dir"`
	Runs int           `json:"runs"`
}

// seedResult is a line of the output of "senkei sim --worker".
type seedResult struct {
	Seed     uint64
	Class    string
	Dir      string
	Failures signature.Failures
}

func (s *bugSearch) stateFile() string { return filepath.Join(s.dir, "search.json") }
func (s *bugSearch) moduleDir() string { return filepath.Join(s.dir, "module") }

// search continues the search that began at firstSeed in a version, until it has found the bug or spent the budget.
func (b *bugBench) search(ctx context.Context, bug fixedBug, version string, firstSeed uint64) (bugOutcome, error) {
	if bug.signature == "" {
		return bugOutcome{Version: version}, nil
	}
	s := &bugSearch{
		Seeds: firstSeed - 1, Found: map[string]*sighting{}, Failures: map[string]*sighting{},
		project: bug.project, dir: filepath.Join(b.dir, path.Base(bug.project.name)+"-"+version),
	}
	if firstSeed > 1 {
		s.dir += fmt.Sprint("-from-", firstSeed)
	}

	saved, err := os.ReadFile(s.stateFile())
	if err == nil {
		err = json.Unmarshal(saved, s)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return bugOutcome{}, fmt.Errorf("read %s: %w", s.stateFile(), err)
	}
	isDone := func() bool { return s.Found[bug.number] != nil || s.CPU >= b.budget }
	if !isDone() {
		fmt.Fprintf(os.Stderr, "#%s: from seed %d, in %s\n", bug.number, s.Seeds+1, s.dir)
		if err := b.build(ctx, s, version); err != nil {
			return bugOutcome{}, err
		}
		if err := b.runSeeds(ctx, s, isDone); err != nil {
			return bugOutcome{}, err
		}
	}
	outcome := bugOutcome{Version: version, Searched: min(s.CPU, b.budget)}
	if first := s.Found[bug.number]; first != nil && first.CPU <= b.budget {
		outcome.Found = first
	}
	return outcome, nil
}

// build makes a module that requires the version. It then fills the build cache, so that the budget pays for no build.
func (b *bugBench) build(ctx context.Context, s *bugSearch, version string) error {
	p, dir := s.project, s.moduleDir()
	err := errors.Join(os.RemoveAll(dir), os.MkdirAll(dir, 0o755))
	get := "-tool"
	if p.server != "" {
		get = "."
		err = errors.Join(err, os.CopyFS(dir, os.DirFS(filepath.Join(b.module, p.server))))
	}
	if err != nil {
		return fmt.Errorf("make %s from %s: %w", dir, b.module, err)
	}
	release := p.module + "@v" + version
	commands := [][]string{
		{"go", "mod", "init", "store"},
		append([]string{"go", "get", release}, p.requires...),
		{"go", "get", get, release},
		append(b.simCommand(s), "--seeds=0", "--profile=calm", "--time=5s"),
	}
	for _, args := range commands {
		if _, err := runForCPU(s.command(ctx, args)); err != nil {
			return err
		}
	}
	return nil
}

func (b *bugBench) simCommand(s *bugSearch) []string {
	flags := []string{"--worker=0", "--jobs=1", "--results", filepath.Join(s.dir, "runs")}
	return slices.Concat([]string{b.senkei, "sim"}, s.project.args, flags)
}

func (s *bugSearch) command(ctx context.Context, args []string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Dir = s.moduleDir()
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = time.Minute
	return cmd
}

// runSeeds runs the next seeds until isDone. Senkei keeps every failed run, because only its files tell bugs apart.
func (b *bugBench) runSeeds(ctx context.Context, s *bugSearch, isDone func() bool) error {
	const seedsMax = 1_000_000
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	seeds := fmt.Sprintf("--seeds=%d-%d", s.Seeds+1, s.Seeds+seedsMax)
	cmd := s.command(ctx, append(b.simCommand(s), seeds, fmt.Sprint("--keep=", seedsMax)))
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	err = s.follow(stdout, cmd.Process.Pid, isDone)
	stop()
	_ = cmd.Wait() // either it was interrupted, or follow has failed
	if err != nil {
		return fmt.Errorf("%s: %w\n%s", cmd, err, &stderr)
	}
	return nil
}

// follow records the results that the process pid prints, until isDone.
func (s *bugSearch) follow(results io.Reader, pid int, isDone func() bool) error {
	before := s.CPU
	decoder := json.NewDecoder(results)
	for !isDone() {
		var r seedResult
		if err := decoder.Decode(&r); err != nil {
			return err
		}
		used, err := cpuTimeWithChildren(pid)
		if err != nil {
			return err
		}
		s.Seeds, s.CPU = r.Seed, before+used
		if err := s.classify(r); err != nil {
			return err
		}
		state, _ := json.MarshalIndent(s, "", "  ") // it has only numbers and strings
		if err := output.WriteFile(s.stateFile(), output.Bytes(state)); err != nil {
			return err
		}
	}
	return nil
}

// classify counts a run's failures and bugs. It removes the run unless it is the first to show one of them.
func (s *bugSearch) classify(r seedResult) error {
	if r.Class == "" {
		return nil
	}
	isFirst := false
	count := func(sightings map[string]*sighting, name string) {
		if sightings[name] == nil {
			isFirst = true
			sightings[name] = &sighting{Seed: r.Seed, CPU: s.CPU, Dir: r.Dir}
			fmt.Fprintf(os.Stderr, "  seed %d, %.0f s: %s\n", r.Seed, s.CPU.Seconds(), name)
		}
		sightings[name].Runs++
	}
	count(s.Failures, cmp.Or(r.Failures.First().String(), r.Class))
	if len(r.Failures) > 0 {
		evidence, err := readEvidence(r.Dir)
		if err != nil {
			return fmt.Errorf("seed %d: %w", r.Seed, err)
		}
		for _, bug := range fixedBugs {
			if bug.project == s.project && bug.explains(r.Failures, evidence) {
				count(s.Found, bug.number)
			}
		}
	}
	if isFirst {
		return nil
	}
	return os.RemoveAll(r.Dir)
}

// readEvidence returns the applied faults of a run and the logs of its nodes, each after a line such as "==> n1.log".
func readEvidence(dir string) (evidence []byte, _ error) {
	run := os.DirFS(dir)
	logs, _ := fs.Glob(run, "nodes/*.log") // the pattern is valid
	for _, name := range append([]string{"schedule.yaml"}, logs...) {
		text, err := fs.ReadFile(run, name)
		if err != nil {
			return nil, err
		}
		evidence = fmt.Appendf(evidence, "==> %s\n%s\n", path.Base(name), text)
	}
	return evidence, nil
}
