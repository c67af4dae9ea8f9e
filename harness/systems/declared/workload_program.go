package declared

import (
	"context"
	"fmt"
	"io"
	"path/filepath"

	"senkei/harness/cluster"
	"senkei/harness/verdict/assertions"
	"senkei/history"
)

// This file runs a workload program: a user's executable that sends requests of its own, and asserts what the answers
// must be. Senkei writes two lines to its standard input, "stop" and "final". Users' programs depend on these words.

// WorkloadProgram is like [ClientProgram], for the package of a workload program.
const WorkloadProgram = "workload-program"

// maxWorkloadLogBytes limits the log of a workload program. It is generous, because that log is the only record of the
// program's requests.
const maxWorkloadLogBytes = 64 << 20

var _ cluster.ProgramRunner = (*System)(nil)

// HasObjects reports whether Senkei's own clients can do anything. If not, d has a workload program.
func (d *Description) HasObjects() bool {
	return len(d.Objects) > 0 || d.Program != nil && len(d.Program.Objects) > 0
}

func (d *Description) checkWorkload() error {
	if d.Workload == nil {
		return nil
	}
	if len(d.Workload.Objects) > 0 {
		return d.Workload.Objects[0].Name.errorf("a workload program chooses its own requests: omit its objects. " +
			"A program that performs Senkei's operations belongs under program")
	}
	if file, isSet := d.Workload.Env.get(assertionsVariable); isSet {
		return file.errorf("Senkei sets %s itself, to read the program's assertions: omit it", assertionsVariable)
	}
	return d.checkProgramCommand(d.workloadProgram())
}

// HasPrograms implements cluster.ProgramRunner.
func (s *System) HasPrograms() (client, workload bool) {
	return s.d.Program != nil, s.d.Workload != nil
}

// ProgramChecks implements cluster.ProgramRunner.
func (s *System) ProgramChecks() cluster.ProgramChecks { return s.checks.Checks() }

// StartWorkloadProgram implements cluster.ProgramRunner.
func (s *System) StartWorkloadProgram(first history.NodeID, seed uint64) (cluster.WorkloadProgram, error) {
	command, err := s.programCommand(s.d.workloadProgram(), s.node(first))
	if err != nil {
		return nil, s.d.redactError(err)
	}
	command.Env = append(command.Env, fmt.Sprint("SENKEI_SEED=", seed))

	log := &stderrLog{remaining: maxWorkloadLogBytes}
	if s.o.Said != "" {
		log.path = filepath.Join(filepath.Dir(s.o.Said), "workload.log")
	}
	program, err := s.launchProgram(command, log)
	if err != nil {
		return nil, s.d.redactError(err)
	}

	w := &workloadInstance{runningProgram: program, done: make(chan struct{})}
	go w.readUntilExit(&s.checks) // Kill waits for it
	return w, nil
}

// workloadInstance implements cluster.WorkloadProgram.
type workloadInstance struct {
	runningProgram
	done    chan struct{} // closed once the program has exited, and all its checks are counted
	exitErr error         // valid once done is closed
}

func (w *workloadInstance) readUntilExit(tally *assertions.Tally) {
	defer close(w.done)
	_, _ = io.Copy(w.reporter.NewStream(), w.process.Stdout()) // only a kill makes this fail

	var status error
	if p, ok := w.process.(checkedProcess); ok {
		status = p.Wait()
	}

	reason := w.end()
	checks := tally.Checks()
	switch {
	case reason != "":
		w.exitErr = fmt.Errorf("the workload program ended %s", reason)
	case status != nil:
		w.exitErr = fmt.Errorf("the workload program ended with %w%s", status, w.lastWords())
	case len(checks.Held) == 0 && checks.Failure == nil && checks.Doubt == "":
		w.exitErr = fmt.Errorf("the workload program reported no check that held%s; see `senkei help workload-programs`",
			w.lastWords())
	}
}

// Stop and Finish cannot block, because the pipe has room for both lines. They fail only if the program has exited.

func (w *workloadInstance) Stop()   { _ = w.process.Send(context.Background(), []byte("stop\n"), "") }
func (w *workloadInstance) Finish() { _ = w.process.Send(context.Background(), []byte("final\n"), "") }

func (w *workloadInstance) Exited() (bool, error) {
	select {
	case <-w.done:
		return true, w.exitErr
	default:
		return false, nil
	}
}

func (w *workloadInstance) Kill() {
	w.process.Kill()
	<-w.done
}
