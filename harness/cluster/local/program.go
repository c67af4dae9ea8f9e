package local

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/cluster/live"
	"senkei/internal/base/child"
	"senkei/internal/base/logline"
	"senkei/internal/base/redact"
)

// A program is one command of a node, such as its database server. It holds the state that lasts across
// restarts. The state of a single execution, from a start to the following exit, is in the type process.
// Such an execution is called an incarnation.
type program struct {
	cluster.Process
	env       []string
	dir       string // working directory
	onFaultFS bool   // the working directory is on a fault-injecting disk
	log       string // path of its log
	runDir    string // the run's directory, where its processes are recorded
	secrets   *redact.Redactor
	isolation *child.Isolation // nil unless Options.Isolation is set

	logMu sync.Mutex // held while the log is trimmed or copied

	upgraded bool                    // the next start runs the new version
	current  *process                // nil before the first start
	latest   atomic.Pointer[process] // the newest incarnation, for readers that do not hold the node's lock
	crashes  []cluster.ExitError     // unexpected exits of earlier incarnations
	mayExit  bool                    // may exit on its own
}

func (p *program) running() bool { return p.current != nil && p.current.running() }

// start starts a new process for the program.
func (p *program) start() error {
	p.crashes = p.allCrashes()
	p.current = nil
	binary := p.Binary
	if p.upgraded {
		binary = p.Upgrade
	}
	path, err := filepath.Abs(binary)
	if err != nil {
		return err
	}
	log, err := os.OpenFile(p.log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	defer log.Close() // the process has its own copy
	cmd := exec.Command(path, p.Args...)
	cmd.Dir = p.dir
	if p.onFaultFS {
		// Change directory in a shell, because setting cmd.Dir would deadlock. With cmd.Dir, the child calls
		// chdir while the harness is still blocked starting it. But chdir needs a reply from the FUSE server,
		// which runs in the harness.
		cmd = exec.Command("/bin/sh", append([]string{"-c", `cd "$0" && exec "$@"`, p.dir, path}, p.Args...)...)
	}
	cmd.Env = p.env
	cmd.Stdout, cmd.Stderr = log, log
	p.current, err = spawn(cmd, p.isolation, func(reaper int) error { return recordReaper(p.runDir, reaper) })
	if err != nil {
		return err
	}
	p.current.allowExit(p.mayExit)
	p.latest.Store(p.current)
	return recordProcess(p.runDir, p.current.pid)
}

// terminate stops the program gracefully. If SIGKILL was needed, it notes that in the program's log.
func (p *program) terminate(ctx context.Context, grace time.Duration) error {
	signal := cmp.Or(p.StopSignal, "SIGTERM")
	forced, err := p.current.terminate(ctx, signal, grace)
	if !forced || err != nil {
		return err
	}
	log, err := os.OpenFile(p.log, os.O_APPEND|os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(log, "senkei: still running %v after %s, so it was killed\n", grace, signal)
	return errors.Join(err, log.Close())
}

// runningProcess returns the program's current process, or an error if the program is not running.
func (p *program) runningProcess() (*process, error) {
	if p.running() {
		return p.current, nil
	}
	why := p.withName("not running")
	if p.current != nil {
		if status, crashed := p.current.exitStatus(); crashed {
			why += ": it exited on its own: " + status
		}
	}
	return nil, errors.New(why)
}

// isKilledStatus reports whether status is how package os describes a process that one of [live.OutsideSignals] ended,
// or a shell whose child it ended.
func isKilledStatus(status string) bool {
	return slices.ContainsFunc(live.OutsideSignals, func(signal syscall.Signal) bool {
		return status == "signal: "+signal.String() || status == fmt.Sprintf("exit status %d", 128+int(signal))
	})
}

// allCrashes returns a description of each crash of the program. A crash is an exit that the harness neither
// caused nor allowed.
func (p *program) allCrashes() []cluster.ExitError {
	if p.current == nil {
		return p.crashes
	}
	status, crashed := p.current.exitStatus()
	if !crashed {
		return p.crashes
	}

	clause, line := logline.QuoteFatal(p.lastLines)
	return append(p.crashes, cluster.ExitError{
		Text:   p.withName(fmt.Sprintf("exited on its own: %s; %s", status, clause)),
		Line:   line,
		Killed: isKilledStatus(status),
	})
}

// withName prefixes a message with the program's name, if it has one.
func (p *program) withName(what string) string {
	if p.Name == "" {
		return what
	}
	return p.Name + " " + what
}

// copyLog writes the log to w, without what the program adds meanwhile.
func (p *program) copyLog(w io.Writer) error {
	p.logMu.Lock()
	defer p.logMu.Unlock()
	log, err := os.Open(p.log)
	if err != nil {
		return err
	}
	defer log.Close()

	info, err := log.Stat()
	if err != nil {
		return err
	}
	_, err = io.Copy(w, io.LimitReader(log, info.Size()))
	return err
}

// lastLines returns up to count lines from the last 32 KiB of the log, with secrets masked.
func (p *program) lastLines(count int) string {
	log, err := os.Open(p.log)
	if err != nil {
		return err.Error()
	}
	defer log.Close()
	const tailBytes = 32 << 10
	ellipsis := ""
	if _, err := log.Seek(-tailBytes, io.SeekEnd); err == nil { // fails if the log is shorter
		ellipsis = "…"
	}
	tail, err := io.ReadAll(io.LimitReader(log, tailBytes)) // the program may still be writing
	if err != nil {
		return err.Error()
	}
	lines := strings.Split(p.secrets.Text(ellipsis+string(bytes.TrimSpace(tail))), "\n")
	return strings.Join(lines[max(0, len(lines)-count):], "\n")
}
