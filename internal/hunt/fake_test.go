package hunt

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/harness/record/signature"
	"senkei/harness/runner"
	"senkei/internal/base/cmdline"
	"senkei/internal/run/experiment"
	"senkei/internal/run/experiment/experimenttest"
	"senkei/internal/run/systems"
	"senkei/nemesis"
)

// This file plays whole hunts on a fake store, on the virtual time of package synctest. Nothing is built or started.

var (
	passed  = checker.Verdict{Status: checker.Valid}
	starved = checker.Verdict{Kind: checker.InsufficientCoverage, Reason: "the store hardly served"}
	exited  = checker.Verdict{Reason: "n1 exited on its own"}

	lostWrites = signature.Failure{Signature: signature.Signature{Property: "durability", Fault: signature.PowerCut}}
)

// fakeRun is one run on the fake store. A test's script reads what the hunt asks for, and changes how the store behaves.
// By default, it starts in a second, gets through a scene in five, and passes.
type fakeRun struct {
	// What the hunt asks for.
	number    int
	test      record.Record
	schedule  nemesis.Schedule
	scenes    []string // each once
	disks     bool
	neighbors int // the runs that are under way
	began     time.Time

	// How the store behaves.
	startTime   time.Duration
	startup     string // a message during the start
	startErr    error
	rate        int // successes per second
	sceneTime   time.Duration
	sceneLimit  int    // the number of scenes after which the run ends
	stuck       string // a scene whose moment never comes
	killed      string // the targets of the kill in the recorded schedule
	violations  int    // noticed while the run is under way
	diskCalls   []cluster.DiskCallCount
	disksUnused bool
	err         error // ends the run after its scenes
	result      harness.Result
}

func (r *fakeRun) has(scene string) bool { return slices.Contains(r.scenes, scene) }

// fail makes the run invalid.
func (r *fakeRun) fail(f signature.Failure) {
	r.result.Checks = checker.Verdict{Status: checker.Invalid, Summary: "writes were lost"}
	r.result.Signature = f.Signature
	r.result.Failures = signature.Failures{f}
}

// fakeHunt describes a hunt on the fake store.
type fakeHunt struct {
	Settings
	script func(*fakeRun)
	lacks  []cluster.Capability // of the machine
	// hasRealOffers gives the fake the capabilities that this machine has for the store.
	hasRealOffers bool
	canSimulate   bool
	// interruptAfter, if set, is when the user presses Ctrl-C.
	interruptAfter time.Duration

	runner experimenttest.Runner
	dirs   atomic.Int64 // counts the directories of runs

	mu       sync.Mutex
	runs     []*fakeRun
	underWay int
	results  map[harness.Dir]harness.Result
	progress []string
	took     time.Duration
}

// newFakeHunt returns a hunt of five minutes in a store whose runs take turns.
func newFakeHunt(t *testing.T, script func(*fakeRun)) *fakeHunt {
	f := newSideBySideHunt(t, script)
	program, err := os.Executable()
	require.NoError(t, err)
	f.Setup.System, f.Setup.Binaries = "testdata/quarry/quarry.yaml", []string{"quarry=" + program}
	return f
}

// newSideBySideHunt returns a hunt of five minutes in a store whose runs may share the machine.
func newSideBySideHunt(t *testing.T, script func(*fakeRun)) *fakeHunt {
	f := &fakeHunt{script: script, results: map[harness.Dir]harness.Result{}}
	f.ResultsDir, f.Command = t.TempDir(), cmdline.Senkei("run")
	f.Setup.System, f.Setup.Runtime, f.Setup.NodeCount = systems.Reference, "local", 3
	f.Setup.Seed, f.Setup.Time = 1, harness.Duration(5*time.Minute)
	return f
}

// describe adds lines to the store's description.
func (f *fakeHunt) describe(t *testing.T, lines string) {
	text, err := os.ReadFile(f.Setup.System)
	require.NoError(t, err)
	f.Setup.System = filepath.Join(t.TempDir(), "quarry.yaml")
	require.NoError(t, os.WriteFile(f.Setup.System, append(text, lines...), 0o644))
}

// offers returns the capabilities of a machine that can inject every fault of a scene, except for f.lacks.
func (f *fakeHunt) offers(sys systems.System) cluster.Offers {
	offers := cluster.Offer()
	for _, kind := range systems.FaultKinds(sys) {
		for _, capability := range kind.Needs() {
			offers[capability] = nil
		}
	}
	offers[cluster.CanTellStatus] = nil
	for _, capability := range f.lacks {
		offers[capability] = fmt.Errorf("the fake cannot %s", capability)
	}
	return offers
}

// run plays the hunt, and requires it to end without an error.
func (f *fakeHunt) run(t *testing.T) Outcome {
	o, err := f.tryToRun(t)
	require.NoError(t, err)
	return o
}

func (f *fakeHunt) tryToRun(t *testing.T) (o Outcome, err error) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		if f.interruptAfter > 0 {
			defer time.AfterFunc(f.interruptAfter, cancel).Stop()
		}

		began := time.Now()
		o, err = f.play(ctx, t)
		f.took = time.Since(began)
	})
	return o, err
}

// prepare returns the hunt with its attacks listed.
func (f *fakeHunt) prepare(ctx context.Context, t *testing.T) (*Hunt, error) {
	h, err := New(ctx, f.Settings)
	require.NoError(t, err)
	h.Check = f.check
	h.Progress = func(line string) { f.progress = append(f.progress, line) }

	plan, err := h.chooseRuntime(ctx)
	require.NoError(t, err)
	h.offers = f.offers(h.System)
	h.canSimulate = f.canSimulate
	if f.hasRealOffers {
		h.offers = plan.Runtime.Offers(h.System)
	}
	return h, h.listAttacks(plan.Test)
}

// listed returns the hunt as it is before its first run.
func (f *fakeHunt) listed(t *testing.T) *liveHunt {
	h, err := f.prepare(t.Context(), t)
	require.NoError(t, err)
	return newLiveHunt(h)
}

func (f *fakeHunt) play(ctx context.Context, t *testing.T) (Outcome, error) {
	h, err := f.prepare(ctx, t)
	if err != nil {
		return Outcome{}, err
	}
	f.runner.Store = f.begin
	return h.end(ctx, h.play(ctx, &f.runner))
}

func (f *fakeHunt) check(_ context.Context, dir harness.Dir) (harness.Result, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.results[dir], nil
}

// begin is the store of the fake runner.
func (f *fakeHunt) begin(spec experiment.Spec) experimenttest.Outcome {
	r := &fakeRun{
		number: int(spec.Test.Seed-f.Setup.Seed) + 1, test: record.Record{Test: spec.Test}, schedule: spec.Faults, disks: spec.Disks,
		startTime: time.Second, rate: 1000, killed: "n1", sceneTime: 5 * time.Second, result: harness.Result{Checks: passed},
	}
	for _, step := range r.schedule {
		if name := step.Scene; name != "" && !r.has(name) {
			r.scenes = append(r.scenes, name)
		}
	}
	r.sceneLimit = len(r.scenes)

	// A hunt reads the files of its runs, so each gets a directory.
	var ended *experiment.Run
	edit := func(run *experiment.Run) {
		ended = run
		run.Dir = harness.Dir(filepath.Join(f.ResultsDir, fmt.Sprint("run-", f.dirs.Add(1))))
		if spec.IsSimulated() {
			run.Temporary = run.Dir
		}
	}

	during := func(ctx context.Context, o experiment.Observer) error {
		// No two runs act at the same instant, so that a hunt always takes the same course.
		offset := time.Nanosecond << (r.number % 20)
		time.Sleep(offset)
		defer time.Sleep(offset)

		f.mu.Lock()
		r.began, r.neighbors = time.Now(), f.underWay
		f.underWay++
		if len(spec.Faults) > 0 { // a probe is no run of the hunt
			f.runs = append(f.runs, r)
		}
		f.script(r)
		f.mu.Unlock()

		err := r.play(ctx, ended.Dir, o)
		ended.Result = r.result

		f.mu.Lock()
		defer f.mu.Unlock()
		f.underWay--
		f.results[ended.Dir] = r.result
		return err
	}
	return experimenttest.Outcome{Edit: edit, During: during}
}

// play lets the run's time pass, and records it.
func (r *fakeRun) play(ctx context.Context, dir harness.Dir, o experiment.Observer) error {
	if r.startup != "" {
		o.Startup(r.startup)
	}
	if !sleep(ctx, r.startTime) {
		return fmt.Errorf("%s (%w)", r.startup, ctx.Err())
	}
	if r.startErr != nil {
		return r.startErr
	}

	// No scene begins after the run's time. A run without scenes takes all of it.
	recorded, began := r.test, time.Now()
	hasTime := func() bool { return ctx.Err() == nil && time.Since(began) < time.Duration(r.test.Time) }
	serve := func(d time.Duration) {
		for end := time.Now().Add(d); time.Now().Before(end) && sleep(ctx, time.Second); {
			snapshot := runner.Snapshot{Elapsed: time.Since(began), Violations: r.violations}
			snapshot.Counts.OK = r.rate * int(snapshot.Elapsed.Seconds())
			o.Snapshot(snapshot)
		}
	}
	if len(r.scenes) == 0 {
		serve(time.Duration(r.test.Time))
	}
	for _, scene := range r.scenes[:min(r.sceneLimit, len(r.scenes))] {
		if !hasTime() {
			break
		}
		serve(r.sceneTime)
		if scene != r.stuck && ctx.Err() == nil {
			recorded.Played = append(recorded.Played, scene)
		}
	}

	if ctx.Err() != nil && r.result.Checks.Status == checker.Valid {
		r.result.Checks = checker.Verdict{Kind: checker.Interrupted, Reason: "the run was interrupted"}
	}
	recorded.Time, recorded.Defined = harness.Duration(time.Since(began)), r.schedule.Definitions()
	if r.disks {
		recorded.DiskCalls = r.diskCalls
	}
	if r.disks && r.disksUnused {
		recorded.DisksUnused = []string{"n1"}
	}
	return cmp.Or(writeRun(dir, recorded, r.killed), r.err)
}

// writeRun writes the files of a run that applied one kill.
func writeRun(dir harness.Dir, t record.Record, killed string) error {
	test, err := json.Marshal(t)
	return cmp.Or(
		err,
		os.MkdirAll(string(dir), 0o755),
		os.WriteFile(filepath.Join(string(dir), "test.json"), test, 0o644),
		os.WriteFile(filepath.Join(string(dir), "schedule.yaml"), []byte("- {at: 1s, for: 1s, fault: kill, targets: ["+killed+"]}"), 0o644),
	)
}

// sleep reports whether d has passed before ctx ended.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

// runsWith returns the runs that were to play a scene on the described cluster and the main workload.
func (f *fakeHunt) runsWith(scene string) []*fakeRun {
	return slices.DeleteFunc(slices.Clone(f.runs), func(r *fakeRun) bool {
		return !r.has(scene) || len(r.test.Nodes) != 3 || r.test.Workload != f.runs[0].test.Workload
	})
}

// mostAtATime returns the largest number of runs that were under way together, from the run with this number on.
func (f *fakeHunt) mostAtATime(from int) (most int) {
	for _, r := range f.runs[from-1:] {
		most = max(most, r.neighbors+1)
	}
	return most
}

// said returns the lines of progress that contain text.
func (f *fakeHunt) said(text string) []string {
	return slices.DeleteFunc(slices.Clone(f.progress), func(line string) bool { return !strings.Contains(line, text) })
}

// statusOf returns the status of the first attack with this title.
func statusOf(o Outcome, title string) Status {
	return o.Attacks[slices.IndexFunc(o.Attacks, func(a *Attack) bool { return a.Name == title })].Status
}

// behaves is the script of a correct store.
func behaves(*fakeRun) {}

// inRuns returns a script that changes only the runs with the given numbers.
func inRuns(change func(*fakeRun), numbers ...int) func(*fakeRun) {
	return func(r *fakeRun) {
		if slices.Contains(numbers, r.number) {
			change(r)
		}
	}
}

func starves(r *fakeRun) { r.result.Checks = starved }

func losesWrites(r *fakeRun) { r.fail(lostWrites) }
