package launch

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"senkei/harness"
	"senkei/internal/base/child"
	"senkei/internal/base/nodedata"
	"senkei/internal/base/redact"
	"senkei/internal/base/usage"
	"senkei/internal/run/systems"
	"senkei/internal/virtual/job"
	"senkei/internal/virtual/trace"
	"senkei/nemesis"
)

// Record is the content of a run's simulation.json, from which the run can be replayed. The JSON names must not change
// (see docs/compatibility.md).
type Record struct {
	Job   job.Job `json:"job"`
	Build string  `json:"build"` // see Build.ID
	// Digest is a hash of the history and of every byte that was sent. It is empty if the run was interrupted.
	Digest string `json:"digest"`
	// CPU is the CPU time of the nodes and the driver, in nanoseconds.
	CPU time.Duration `json:"cpu"`
	// Cover is set if the store was instrumented for coverage, which may change the course of a run.
	Cover bool `json:"cover,omitempty"`
}

// ReadRecord reads the record of the run in dir.
func ReadRecord(dir harness.Dir) (Record, error) { return readJSON[Record](dir.Simulation()) }

// StartError is the error of a run whose cluster did not come up. The run is recorded all the same, and its verdict is
// unknown.
type StartError struct{ error }

func (e StartError) Unwrap() error { return e.error }

// Run carries out the test t under the faults of s, and records it in dir, as harness.Run does. It calls progress,
// unless that is nil, as virtual time passes.
//
// If a node makes a call that cannot be simulated, the run ends, and Test.Unsupported makes its verdict unknown. If that
// happens before the cluster is up, Run also returns a [StartError] around a usage error.
func (b *Build) Run(
	ctx context.Context, t harness.Test, s nemesis.Schedule, dir harness.Dir, progress func(harness.Snapshot),
) (Record, error) {
	j, err := b.newJob(t, s)
	if err != nil {
		return Record{}, err
	}
	outcome, err := b.drive(ctx, j, dir, progress)
	if err != nil && ctx.Err() == nil {
		return Record{}, err
	}
	return b.record(ctx, t, j, outcome, dir)
}

// Probe is like Run, but makes an experiment on the run, and also returns its observations.
func (b *Build) Probe(
	ctx context.Context, t harness.Test, s nemesis.Schedule, dir harness.Dir, p trace.Probe,
) (Record, trace.Trace, error) {
	j, err := b.newJob(t, s)
	if err != nil {
		return Record{}, trace.Trace{}, err
	}
	j.Probe = &p
	outcome, err := b.drive(ctx, j, dir, nil)
	if err != nil {
		return Record{}, trace.Trace{}, err
	}
	record, err := b.record(ctx, t, j, outcome, dir)
	return record, outcome.Trace, err
}

// record completes the directory of a run that the driver has ended.
func (b *Build) record(ctx context.Context, t harness.Test, j job.Job, outcome driven, dir harness.Dir) (Record, error) {
	b.commitOnce.Do(func() { b.commit = systems.Commit(ctx, t.System) })
	t.Commit = b.commit
	ended, err := completeTest(t, outcome.Outcome, dir)
	switch {
	case outcome.DiskFull && strings.HasPrefix(string(dir), b.runsDir.Path):
		return Record{}, fmt.Errorf("record the run in %s: %w; make room, or set TMPDIR%.0w",
			filepath.Dir(b.runsDir.Path), syscall.ENOSPC, harness.ErrDiskFull)
	case outcome.DiskFull:
		return Record{}, fmt.Errorf("%s%.0w", outcome.Err, harness.ErrDiskFull)
	case outcome.Err != "" && ended.Unsupported == "":
		return Record{}, errors.New(outcome.Err)
	case ctx.Err() != nil && err != nil:
		return Record{}, ctx.Err()
	case err != nil:
		return Record{}, err
	}
	record := Record{Job: j, Build: b.ID, CPU: outcome.cpu, Cover: b.Coverage != nil}
	if ctx.Err() == nil {
		if record.Digest, err = digest(outcome.Digest, dir); err != nil {
			return Record{}, err
		}
	}
	switch err := harness.WriteJSON(dir.Simulation(), record); {
	case err != nil || ended.Unsupported == "" || !ended.Began.IsZero():
		return record, err
	case outcome.Unsupported != "":
		return record, StartError{usage.Errorf("%s cannot be simulated: %s", t.System, outcome.Unsupported)}
	}
	return record, StartError{errors.New(outcome.Err)}
}

func (b *Build) newJob(t harness.Test, s nemesis.Schedule) (job.Job, error) {
	t.Nemesis = s.Kinds()
	j, err := job.New(t, s)
	if t.Runtime == harness.Virtual {
		in := b.inputsOf(t)
		j.Date = startDate(b.system, in.certificates)
		j.Inputs = in.existing
	}
	if err == nil && systems.IsDescriptionFile(t.System) {
		j.Test.System, err = filepath.Abs(t.System)
	}
	return j, err
}

// digest returns the Record.Digest of the run in dir. traffic is the digest of the bytes that were sent.
func digest(traffic string, dir harness.Dir) (string, error) {
	hash := sha256.New()
	fmt.Fprintln(hash, traffic)
	events, err := os.ReadFile(dir.History())
	for line := range bytes.Lines(events) {
		// The error of a fault may quote a process's log, which is no part of the run's course.
		if traffic != "" && bytes.Contains(line, []byte(`"process":"nemesis"`)) {
			line, _, _ = bytes.Cut(line, []byte(`"error":`))
		}
		hash.Write(line)
	}
	return hex.EncodeToString(hash.Sum(nil)[:8]), err
}

// completeTest adds to the driver's test.json the fields of t that job.New left out, and returns the result.
func completeTest(t harness.Test, outcome job.Outcome, dir harness.Dir) (harness.Test, error) {
	ended, err := dir.ReadTest()
	if err != nil {
		return ended, err
	}
	ended.Name, ended.System, ended.Replay, ended.Version, ended.Owner = t.Name, t.System, t.Replay, t.Version, t.Owner
	ended.Started, ended.Files, ended.Programs = t.Started, t.Files, t.Programs
	ended.WorkDir = t.WorkDir
	ended.Unquoted = t.Unquoted
	ended.Commit = t.Commit
	if outcome.Unsupported != "" {
		ended.Unsupported = outcome.Unsupported
		ended.Interrupted, ended.Problems = false, nil // these only follow from the way in which the driver ends the run
	} else if ended.Began.IsZero() {
		ended.Unsupported = outcome.Err
	}
	if !ended.Ended.IsZero() {
		ended.Ended = time.Now().UTC()
	}
	return ended, dir.WriteTest(ended)
}

// Stacks repeats a run until the given time on its clock, and returns the stacks of the nodes' goroutines.
func (b *Build) Stacks(ctx context.Context, t harness.Test, s nemesis.Schedule, at time.Duration) (string, error) {
	j, err := b.newJob(t, s)
	if err != nil {
		return "", err
	}
	dir, err := b.TempRun()
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(string(dir))
	j.StacksAt = at
	outcome, err := b.drive(ctx, j, dir, nil)
	switch {
	case err != nil:
		return "", err
	case outcome.Stacks != "":
		return outcome.Stacks, nil
	case outcome.Err != "":
		return "", errors.New(outcome.Err)
	}
	return "", usage.Errorf("the run ended before %v", at)
}

// TempRun creates the directory for a run that need not be kept. Close removes it at the latest.
func (b *Build) TempRun() (harness.Dir, error) {
	dir := harness.Dir(b.tempPath())
	return dir, os.MkdirAll(dir.NodeLogs(), 0o755)
}

func (b *Build) tempPath() string {
	return filepath.Join(b.runsDir.Path, fmt.Sprintf("%09d", b.runs.Add(1)))
}

// driven is the outcome of a job, with its cost.
type driven struct {
	job.Outcome
	cpu time.Duration
}

// drive runs the driver on j, which records the run in dir.
func (b *Build) drive(ctx context.Context, j job.Job, dir harness.Dir, progress func(harness.Snapshot)) (driven, error) {
	if j.Test.Runtime == harness.Simulated {
		return driven{}, runStateMachines(ctx, j, dir)
	}
	input, err := json.Marshal(j)
	if err != nil {
		return driven{}, err
	}
	scratch := b.tempPath()
	if err := os.Mkdir(scratch, 0o755); err != nil {
		return driven{}, err
	}
	defer os.RemoveAll(scratch)
	var stderr bytes.Buffer
	messages, stdout := io.Pipe()
	command := exec.Command(b.driver(), string(dir), b.programs(), scratch)
	command.Stdin, command.Stdout, command.Stderr = bytes.NewReader(input), stdout, &stderr
	// The driver needs the environment for the description's secrets. But the user's settings for Go's runtime
	// could change the course of the run.
	command.Env = append(os.Environ(), "GOGC=150", "GOMEMLIMIT=off", "GODEBUG=", "GOMAXPROCS=1")
	// The harness watches the free space of TMPDIR, so that it does not blame a node for a full disk.
	command.Env = append(command.Env, "TMPDIR="+filepath.Dir(b.runsDir.Path))
	go func() { stdout.CloseWithError(runDriver(ctx, command, scratch)) }()
	var outcome *job.Outcome
	decoder := json.NewDecoder(messages)
	for err == nil {
		var m job.Message
		err = decoder.Decode(&m)
		if m.Snapshot != nil && progress != nil {
			progress(*m.Snapshot)
		}
		if m.Outcome != nil {
			outcome = m.Outcome
		}
	}
	_, _ = io.Copy(io.Discard, messages) // wait for the driver's end, even after bad output
	if outcome == nil {
		return driven{}, errors.Join(ctx.Err(), fmt.Errorf("the driver of the simulation failed: %w\n%s", err, &stderr))
	}
	if b.Coverage != nil && !outcome.DiskFull {
		if err := b.Coverage.Add(scratch); err != nil {
			return driven{}, err
		}
	}
	b.saveData(outcome.Data, dir)
	return driven{*outcome, command.ProcessState.UserTime() + command.ProcessState.SystemTime()}, nil
}

// saveData saves the nodes' data with the run in dir, before the scratch directory is removed.
func (b *Build) saveData(data nodedata.Dirs, dir harness.Dir) {
	if strings.HasPrefix(string(dir), b.runsDir.Path) {
		nodedata.Park(string(dir), data)
		return
	}
	if t, err := dir.ReadTest(); err == nil && !t.Interrupted && !t.Ended.IsZero() {
		nodedata.Save(string(dir), data, t.Nodes, redact.FromEnvironment(t.Secrets))
	}
}

// CopyRun copies a run from [Build.TempRun] to a directory in which it is to be judged and kept.
func CopyRun(temporary, dir harness.Dir) error {
	t, err := temporary.ReadTest()
	if err != nil {
		return err
	}
	nodedata.Unpark(string(temporary), string(dir), t.Nodes, redact.FromEnvironment(t.Secrets))
	return os.CopyFS(string(dir), os.DirFS(string(temporary)))
}

// stopGrace is how long an interrupted driver may take to write the logs and the schedule of its run.
const stopGrace = 5 * time.Second

// runDriver runs the driver to its end. If ctx ends first, it asks the driver to stop, and ends it after stopGrace.
func runDriver(ctx context.Context, command *exec.Cmd, scratch string) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	running, end := context.WithCancel(context.WithoutCancel(ctx))
	defer end()
	defer context.AfterFunc(ctx, func() {
		_ = os.WriteFile(filepath.Join(scratch, job.StopFile), nil, 0o644) // if this fails, the timer ends the driver
		time.AfterFunc(stopGrace, end)
	})()
	return child.RunWorker(running, command)
}
