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
	"senkei/harness/record"
	"senkei/harness/record/nodedata"
	"senkei/harness/record/rundir"
	"senkei/harness/runner"
	"senkei/internal/base/child"
	"senkei/internal/base/errmark"
	"senkei/internal/base/redact"
	"senkei/internal/gosim/job"
	"senkei/internal/gosim/trace"
	"senkei/internal/run/experiment"
	"senkei/internal/run/systems"
	"senkei/internal/run/usage"
)

// Record is the content of a run's simulation.json, with which a replay is compared. The JSON names must not change (see
// docs/compatibility.md).
type Record struct {
	Job   job.Job `json:"job"`
	Build string  `json:"build"` // see Build.ID
	// Machine is zero in the records of earlier releases; see [Record.Difference].
	Machine Machine `json:"machine,omitzero"`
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
type StartError struct {
	error
	// HasCause is set if the error names a cause that real processes need not share: a call that cannot be simulated,
	// or an address that fails only on simulated hosts.
	HasCause bool
}

func (e StartError) Unwrap() error { return e.error }

// Outcome is what a run yields besides its files.
type Outcome struct {
	Digest string      // as in Record
	Trace  trace.Trace // the observations of the spec's probe
	// Busiest describes the node that had used the most CPU time by the context's deadline. It is empty if the run came to
	// its end.
	Busiest string
	// FixedPort is as in [job.Outcome].
	FixedPort uint16
}

// Run stores spec in dir, carries it out, and records it there, as harness.Run does. It calls progress, unless that is
// nil, as virtual time passes.
//
// If a node makes a call that cannot be simulated, the run ends, and Outcome.Unsupported makes its verdict unknown. If that
// happens before the cluster is up, Run also returns a [StartError] around a usage error.
func (b *Build) Run(
	ctx context.Context, spec experiment.Spec, dir harness.Dir, progress func(runner.Snapshot),
) (Outcome, error) {
	j, err := b.newJob(spec)
	if err != nil {
		return Outcome{}, err
	}
	if err := spec.Save(dir); err != nil {
		return Outcome{}, err
	}

	// An interrupted driver may not get to report, but what it has recorded is still a run.
	ended, err := b.drive(ctx, j, dir, func(m job.Message) {
		if m.Snapshot != nil && progress != nil {
			progress(*m.Snapshot)
		}
	})
	if err != nil && ctx.Err() == nil {
		return Outcome{}, err
	}

	record, err := b.record(ctx, spec.Test, j, ended, dir)
	return Outcome{Digest: record.Digest, Trace: ended.Trace, Busiest: ended.busiest, FixedPort: ended.FixedPort}, err
}

// record completes the directory of a run that the driver has ended.
func (b *Build) record(ctx context.Context, t harness.Test, j job.Job, outcome driven, dir harness.Dir) (Record, error) {
	b.commitOnce.Do(func() { b.commit = systems.Commit(ctx, t.System) })
	t.Commit = b.commit
	ended, err := completeTest(t, outcome.Outcome, dir)
	switch {
	case outcome.DiskFull && strings.HasPrefix(string(dir), b.runsDir.Path):
		return Record{}, errmark.Mark(fmt.Errorf("record the run in %s: %w; make room, or set TMPDIR",
			filepath.Dir(b.runsDir.Path), syscall.ENOSPC), runner.ErrDiskFull)
	case outcome.DiskFull:
		return Record{}, errmark.Mark(errors.New(outcome.Err), runner.ErrDiskFull)
	case outcome.Err != "" && ended.Unsupported == "":
		return Record{}, errors.New(outcome.Err)
	case ctx.Err() != nil && err != nil:
		return Record{}, ctx.Err()
	case err != nil:
		return Record{}, err
	}
	record := Record{Job: j, Build: b.ID, Machine: ThisMachine(), CPU: outcome.cpu, Cover: b.Coverage != nil}
	if ctx.Err() == nil {
		if record.Digest, err = digest(outcome.Digest, dir); err != nil {
			return Record{}, err
		}
	}
	switch err := rundir.WriteJSON(dir.Simulation(), record); {
	case err != nil || ended.Unsupported == "" || !ended.Began.IsZero():
		return record, err
	case outcome.Unsupported != "":
		return record, StartError{unsupportedError(t.System, outcome.Outcome), true}
	}
	return record, StartError{errors.New(outcome.Err), outcome.Misaddressed}
}

func (b *Build) newJob(spec experiment.Spec) (job.Job, error) {
	t := spec.Test
	t.Nemesis = spec.Faults.Kinds()
	j, err := job.New(t, spec.Faults)
	j.Probe = spec.Probe

	if t.Runtime == record.GoSim {
		if err := b.CheckFunctions(spec.Faults); err != nil {
			return job.Job{}, err
		}
		j.Test.Notes = b.ambiguityWarnings(spec.Faults)

		in := b.inputsOf(t)
		j.Date = startDate(b.system, in.certificates)
		j.Inputs = in.existing
		j.Versions = b.Versions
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
func completeTest(t harness.Test, outcome job.Outcome, dir harness.Dir) (record.Record, error) {
	ended, err := dir.ReadTest()
	if err != nil {
		return ended, err
	}
	ended.Test = ended.WithProvenance(t)
	ended.Name = t.Name
	ended.System = t.System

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
func (b *Build) Stacks(ctx context.Context, spec experiment.Spec, at time.Duration) (string, error) {
	j, err := b.newJob(spec)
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
	cpu     time.Duration
	busiest string // see Outcome.Busiest
}

// drive runs the driver on j, which records the run in dir. It passes the driver's messages to observe, unless
// that is nil.
func (b *Build) drive(ctx context.Context, j job.Job, dir harness.Dir, observe func(job.Message)) (driven, error) {
	if j.Test.Runtime == record.MachineSim {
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
	grace := stopGrace
	if j.Validation { // it has nothing to write
		grace = 0
	}
	var busiest string // may be read once the pipe is closed
	go func() {
		var err error
		busiest, err = runDriver(ctx, command, scratch, grace)
		stdout.CloseWithError(err)
	}()
	var outcome *job.Outcome
	decoder := json.NewDecoder(messages)
	for err == nil {
		var m job.Message
		err = decoder.Decode(&m)
		if observe != nil {
			observe(m)
		}
		if m.Outcome != nil {
			outcome = m.Outcome
		}
	}
	_, _ = io.Copy(io.Discard, messages) // wait for the driver's end, even after bad output
	if outcome == nil {
		err = fmt.Errorf("the driver of the simulation failed: %w\n%s", err, &stderr)
		return driven{busiest: busiest}, errors.Join(ctx.Err(), err)
	}
	if b.Coverage != nil && !outcome.DiskFull {
		if err := b.Coverage.Add(scratch); err != nil {
			return driven{}, err
		}
	}
	b.system.Secrets().Learn(outcome.Secrets...)
	b.saveData(outcome.Data, dir)
	cpu := command.ProcessState.UserTime() + command.ProcessState.SystemTime()
	return driven{Outcome: *outcome, cpu: cpu, busiest: busiest}, nil
}

// saveData saves the nodes' data with the run in dir, before the scratch directory is removed.
func (b *Build) saveData(data nodedata.Dirs, dir harness.Dir) {
	if strings.HasPrefix(string(dir), b.runsDir.Path) {
		nodedata.Park(string(dir), data)
		return
	}
	if t, err := dir.ReadTest(); err == nil && !t.Interrupted && !t.Ended.IsZero() {
		nodedata.Save(string(dir), data, t.Nodes, nodedata.NewWithheld(b.system.Secrets(), t.System, t.GivenFiles))
	}
}

// CopyRun copies a run from [Build.TempRun] to a directory in which it is to be judged and kept. It leaves out the
// nodes' files that hold secrets.
func CopyRun(temporary, dir harness.Dir, secrets *redact.Redactor) error {
	t, err := temporary.ReadTest()
	if err != nil {
		return err
	}
	nodedata.Unpark(string(temporary), string(dir), t.Nodes, nodedata.NewWithheld(secrets, t.System, t.GivenFiles))
	return os.CopyFS(string(dir), os.DirFS(string(temporary)))
}

// stopGrace is how long an interrupted driver may take to write the logs and the schedule of its run.
const stopGrace = 5 * time.Second

// runDriver runs the driver to its end. If ctx ends first, it asks the driver to stop, and ends it after the time grace.
// If that was for a deadline, it says which node was the busiest.
func runDriver(ctx context.Context, command *exec.Cmd, scratch string, grace time.Duration) (busiest string, _ error) {
	if err := ctx.Err(); err != nil {
		return "", err
	}
	running, end := context.WithCancel(context.WithoutCancel(ctx))
	defer end()

	ended := make(chan error, 1)
	go func() { ended <- child.RunWorker(running, command) }()

	meter := newCPUMeter(scratch)
	samples := time.NewTicker(cpuSampleInterval)
	defer samples.Stop()
	for ctx.Err() == nil {
		select {
		case err := <-ended:
			return "", err
		case <-samples.C:
		case <-ctx.Done():
		}
		meter.sample()
	}

	// The look at the node takes a moment, which a run that is merely cancelled need not wait for.
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		busiest = meter.busiest()
	}

	_ = os.WriteFile(filepath.Join(scratch, job.StopFile), nil, 0o644) // if this fails, the timer ends the driver
	defer time.AfterFunc(grace, end).Stop()
	return busiest, <-ended
}
