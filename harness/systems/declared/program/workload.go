package program

import (
	"context"
	"fmt"
	"io"

	"senkei/harness/cluster"
	"senkei/harness/record/assertions"
)

// maxWorkloadLogBytes limits the log of a workload program. It is generous, because that log is the only record of the
// program's requests.
const maxWorkloadLogBytes = 64 << 20

// StartWorkload starts a workload program. Its standard error goes to the file at logPath, unless that is empty.
func (l Launcher) StartWorkload(command Command, logPath string) (cluster.WorkloadProgram, error) {
	running, err := l.launch(command, &StderrLog{path: logPath, remaining: maxWorkloadLogBytes})
	if err != nil {
		return nil, err
	}

	w := &workloadInstance{runningProgram: running, done: make(chan struct{})}
	go w.readUntilExit(l.Checks) // Kill waits for it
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

func (w *workloadInstance) Stop() { _ = w.process.Send(context.Background(), []byte("stop\n"), "") }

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
