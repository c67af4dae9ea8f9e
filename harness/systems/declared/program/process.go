package program

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"senkei/harness/internal/openfiles"
	"senkei/harness/record/assertions"
	"senkei/harness/systems/declared/internal/protocol"
	"senkei/internal/base/child"
	"senkei/internal/base/logline"
	"senkei/internal/base/redact"
)

// This file defines the process of a client program or a workload program, and implements it on this machine. A
// simulation has an implementation of its own.

// Command says how to start one instance of a client program, or a workload program.
type Command struct {
	Path   string
	Args   []string // without the program's name
	Env    []string // in addition to the variables that the program inherits, if any
	Dir    string
	Stderr io.Writer

	isClient bool // false for a workload program
}

// Process is the process of a client program.
type Process interface {
	// IsReading reports whether the program has begun to read its standard input.
	IsReading() bool
	// Send writes a line to the program's standard input. It gives up when ctx ends. key is the key of the
	// operation that the line asks for, or "".
	Send(ctx context.Context, line []byte, key string) error
	// Stdout returns the program's standard output, which ends with the program.
	Stdout() io.Reader
	// Silence says why the program has not answered the last line, and where in its code it waits, if that is known.
	Silence() (cause SilenceCause, place string)
	// Kill ends the program, and waits until its standard error is complete. It may be called more than once. If the
	// runtime had ended the program already, the result says why, as a phrase that follows "ended".
	Kill() (reason string)
}

// checkedProcess is a [Process] that can report more than its output. Senkei's own implementations do.
type checkedProcess interface {
	// AssertionFile returns the real path of the file that ANTITHESIS_SDK_LOCAL_OUTPUT names for the program. Each
	// process has its own, because some SDKs empty it when they start.
	AssertionFile() string
	// Wait waits for the program's end, and returns an error unless it exited with status 0.
	Wait() error
}

// runningProgram is a program's process, with the readers of its standard error and its checks.
type runningProgram struct {
	process  Process
	stderr   *stderrWriter
	reporter *assertions.Reporter
}

// Launcher starts the programs of one run.
type Launcher struct {
	Start   func(Command) (Process, error) // if nil, programs run on this machine
	Secrets *redact.Redactor               // masks their standard error; may be nil
	Checks  *assertions.Tally              // gets their assertions
}

// launch starts a program, here or in the simulation. Its standard error goes to log.
func (l Launcher) launch(c Command, log *StderrLog) (runningProgram, error) {
	stderr := &stderrWriter{log: log, secrets: l.Secrets}
	reporter := l.Checks.NewReporter(c.isClient, stderr)
	c.Stderr = reporter.NewStream()

	start := l.Start
	if start == nil {
		start = startLocalProcess
	}
	process, err := start(c)
	openfiles.Note(err)
	if p, ok := process.(checkedProcess); ok && err == nil {
		reporter.Follow(p.AssertionFile())
	}
	return runningProgram{process, stderr, reporter}, err
}

// end kills the program, and takes in the rest of its output. The result is that of [Process.Kill].
func (p runningProgram) end() (reason string) {
	reason = p.process.Kill()
	p.reporter.Close()
	p.stderr.flush()
	return reason
}

// lastWords quotes the line that explains the program's end, as ", and said: ...". It returns "" if there is none.
func (p runningProgram) lastWords() string {
	said := strings.TrimSpace(p.stderr.tail.String())
	if said == "" {
		return ""
	}
	_, line := logline.Fatal(strings.Split(said, "\n"))
	return ", and said: " + protocol.Truncate(strings.TrimSpace(line))
}

// SilenceCause says why a client program does not answer.
type SilenceCause int

const (
	// CauseUnknown means that the program may hang, or may be waiting for the store.
	CauseUnknown SilenceCause = iota
	// StoreIsSilent means that the program is waiting for the store, or keeps asking it.
	StoreIsSilent
	// Hangs means that the program has not asked the store, and does not try to.
	Hangs
)

// localProcess is a program that runs on this machine.
type localProcess struct {
	process *child.Process
	in      *os.File
	peek    *os.File // the read end of the standard input; nil once the program has begun to read

	assertionFile string
}

func startLocalProcess(c Command) (Process, error) {
	peek, in, err := os.Pipe()
	if err != nil {
		return nil, err
	}

	p := &localProcess{in: in, peek: peek}
	p.assertionFile = filepath.Join(os.TempDir(), "senkei-assertions-"+rand.Text())

	cmd := exec.Command(c.Path, c.Args...)
	cmd.Dir = c.Dir
	cmd.Env = slices.Concat(ScrubEnvironment(os.Environ()), []string{assertions.OutputVariable + "=" + p.assertionFile}, c.Env)
	cmd.Stdin = peek

	// Put one space into a client program's stdin. When the space disappears from the pipe, the program has begun to
	// read. The space does no harm, because JSON parsers ignore leading spaces.
	if c.isClient {
		_, err = in.Write([]byte(" "))
	}
	if err == nil {
		p.process, err = child.Start(context.Background(), cmd, c.Stderr)
	}
	if err != nil {
		return nil, errors.Join(err, peek.Close(), in.Close())
	}
	return p, nil
}

// clientEnvPrefixes lists the name prefixes of environment variables that configure database client libraries. Such
// variables could direct a client program to a server that is not under test.
var clientEnvPrefixes = []string{"PG", "MYSQL", "MARIADB", "REDIS", "ETCDCTL_", "NATS_", "CONSUL_"}

// ScrubEnvironment returns a copy of the given environment without the settings for database clients and proxies.
func ScrubEnvironment(all []string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(v string) bool {
		name, _, _ := strings.Cut(v, "=")
		begins := func(prefix string) bool { return strings.HasPrefix(name, prefix) }
		return strings.HasSuffix(strings.ToLower(name), "_proxy") || slices.ContainsFunc(clientEnvPrefixes, begins)
	})
}

func (p *localProcess) IsReading() bool {
	if p.peek != nil && !hasUnreadData(p.peek) {
		_ = p.peek.Close() // the program has its own descriptor
		p.peek = nil
	}
	return p.peek == nil
}

func (p *localProcess) Send(ctx context.Context, line []byte, _ string) error {
	// Unblock the write if the program has stopped reading.
	_ = p.in.SetWriteDeadline(time.Time{}) // an earlier call may have set one
	defer context.AfterFunc(ctx, func() { _ = p.in.SetWriteDeadline(time.Unix(1, 0)) })()
	_, err := p.in.Write(line)
	return err
}

func (p *localProcess) Stdout() io.Reader { return p.process.Stdout }

func (*localProcess) Silence() (SilenceCause, string) { return CauseUnknown, "" }

func (p *localProcess) AssertionFile() string { return p.assertionFile }

func (p *localProcess) Wait() error {
	if state, _ := p.process.Result(); !state.Success() {
		return &exec.ExitError{ProcessState: state}
	}
	return nil
}

func (p *localProcess) Kill() string {
	p.process.Kill()
	<-p.process.Done()
	_ = p.in.Close()
	_ = p.peek.Close() // it may be nil
	return ""
}
