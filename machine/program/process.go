package program

import (
	"bufio"
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// process is a running program with all its descendants. It belongs to one node at a time.
type process struct {
	cmd *exec.Cmd
	tag string // unique NAME=value entry in the environment; descendants inherit it

	stdin, stdout *os.File
	answers       *bufio.Reader // reads stdout
	stderr        tail

	exited  chan struct{} // closed once the process and its descendants are gone
	killed  atomic.Bool
	stopped sync.Once
}

const (
	lineMax = 64 << 20 // maximum length of an answer, in bytes

	// pipeGrace is how long to keep reading a process's output after the process has exited. The limit matters only if
	// a descendant of the process escaped being killed, and still holds the pipes open.
	pipeGrace = time.Second
)

var errLineTooLong = fmt.Errorf("answered with a line of more than %d MB", lineMax>>20)

var errAwaitsNextEvent = errors.New("waits for the next event, but has not answered this one. " +
	"Each event needs one line of output, flushed")

// deadlockInterval is how often we check for a deadlock while we wait for the user's program to answer an
// event. A deadlock arises if the program goes back to reading its input without having written an answer. We
// then wait for its answer, while it waits for our next event.
const deadlockInterval = 250 * time.Millisecond

// answerReader reads a process's output, and detects a deadlock. If the process starts to wait for the next
// event without having answered the current one, Read returns errAwaitsNextEvent instead of blocking forever.
type answerReader struct{ *process }

func (r answerReader) Read(buffer []byte) (int, error) {
	for {
		_ = r.stdout.SetReadDeadline(time.Now().Add(deadlockInterval)) // if unsupported, Read just blocks
		n, err := r.stdout.Read(buffer)
		if !errors.Is(err, os.ErrDeadlineExceeded) {
			return n, err
		}
		if r.awaitsNextEvent() {
			return 0, errAwaitsNextEvent
		}
	}
}

// launch starts a process, which is killed when ctx ends. If it runs Python, hash randomization and output
// buffering are disabled.
//
// The last lines of the process's standard error are kept for failure messages. If the writer `stderr` is not
// nil, it also receives all of standard error.
func launch(ctx context.Context, command []string, stderr io.Writer) (*process, error) {
	p := &process{tag: "SENKEI_PROGRAM=" + rand.Text(), exited: make(chan struct{})}
	p.cmd = exec.CommandContext(ctx, command[0], command[1:]...)
	p.cmd.Cancel = func() error { p.kill(); return nil }
	p.cmd.Env = append(os.Environ(), "PYTHONHASHSEED=0", "PYTHONUNBUFFERED=1", p.tag)
	setProcessGroup(p.cmd)

	// Create the pipes here. If package exec created them, Cmd.Wait would block for as long as any descendant
	// of the process holds them open.
	childIn, stdin, err1 := os.Pipe()
	stdout, childOut, err2 := os.Pipe()
	errs, childErr, err3 := os.Pipe()
	defer closeAll(childIn, childOut, childErr)
	p.cmd.Stdin = childIn
	p.cmd.Stdout = childOut
	p.cmd.Stderr = childErr
	// Set these fields before calling cmd.Start, to avoid a data race. Once the command has started, another
	// goroutine may call cmd.Cancel, which closes p.stdin and p.stdout.
	p.stdin, p.stdout, p.answers = stdin, stdout, bufio.NewReaderSize(answerReader{p}, 64<<10)
	err := errors.Join(err1, err2, err3)
	if err == nil {
		err = p.cmd.Start()
	}
	if err != nil {
		closeAll(stdin, stdout, errs)
		return nil, err
	}
	log := io.Writer(&p.stderr)
	if stderr != nil {
		log = io.MultiWriter(log, stderr)
	}
	go p.supervise(errs, log)
	return p, nil
}

func closeAll(files ...*os.File) {
	for _, f := range files {
		_ = f.Close() // nothing is buffered, and a nil or closed file only returns an error
	}
}

// supervise copies the process's standard error from `errs` to `log`. When the process exits, supervise kills
// its descendants and closes p.exited.
func (p *process) supervise(errs *os.File, log io.Writer) {
	defer close(p.exited)
	var copying sync.WaitGroup
	copying.Go(func() { _, _ = io.Copy(log, errs) })
	_ = p.cmd.Wait() // ProcessState has the result
	killProgram(p.cmd)
	killTagged(p.tag)
	survivors := time.AfterFunc(pipeGrace, func() { closeAll(p.stdin, p.stdout, errs) })
	copying.Wait()
	survivors.Stop()
	closeAll(errs)
}

// kill kills the process, and unblocks any pending call to the `exchange` method.
func (p *process) kill() {
	p.killed.Store(true)
	killProgram(p.cmd)
	closeAll(p.stdin, p.stdout) // a descendant outside the group may hold the pipes open
}

// exchange writes one line to the process, and returns the next line of the process's output. The returned line is
// valid until the next call.
func (p *process) exchange(event []byte) ([]byte, error) {
	if _, err := p.stdin.Write(event); err != nil {
		return nil, err
	}
	line, err := p.answers.ReadSlice('\n')
	if !errors.Is(err, bufio.ErrBufferFull) {
		return line, err
	}
	if start := trimAnswer(line); len(start) > 0 && start[0] != '[' {
		return line, nil // the prefix is enough to reject the answer
	}
	var chunks [][]byte // appending to a single slice would need several times the memory
	for size := 0; errors.Is(err, bufio.ErrBufferFull); line, err = p.answers.ReadSlice('\n') {
		size += len(line)
		if size > lineMax {
			return nil, errLineTooLong
		}
		chunks = append(chunks, bytes.Clone(line))
	}
	return slices.Concat(append(chunks, line)...), err
}

// stop closes the process's input, and waits until the process is gone. If the process has not exited within
// the grace period, stop kills it.
func (p *process) stop(grace time.Duration) {
	p.stopped.Do(func() {
		closeAll(p.stdin)
		_ = p.stdout.SetReadDeadline(time.Time{}) // fails only if there is no deadline to clear
		var draining sync.WaitGroup
		draining.Go(func() { _, _ = io.Copy(io.Discard, p.stdout) })
		select {
		case <-p.exited:
		case <-time.After(grace):
			p.kill()
			<-p.exited
		}
		closeAll(p.stdout)
		draining.Wait()
	})
}

// exitReason says how the process ended, as in "ended with exit code 1". The text goes into a failure
// message. The process must have exited.
func (p *process) exitReason() string {
	state := p.cmd.ProcessState
	switch {
	case state.ExitCode() >= 0:
		return fmt.Sprintf("ended with exit code %d", state.ExitCode())
	case p.killed.Load():
		return "closed its standard input or output"
	default:
		return "ended: " + state.String()
	}
}

// tail keeps the last bytes that were written to it.
type tail struct {
	mu   sync.Mutex
	text []byte
}

// tailMax is the maximum number of bytes that tail.String returns.
const tailMax = 2000

func (t *tail) Write(text []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.text = append(t.text, text...)
	if len(t.text) > 2*tailMax {
		t.text = append(t.text[:0], t.text[len(t.text)-tailMax:]...)
	}
	return len(text), nil
}

// String returns the last whole lines that fit in tailMax bytes, or the end of an overlong line.
func (t *tail) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	text := strings.TrimRight(string(t.text), "\n")
	if len(text) > tailMax {
		text = text[len(text)-tailMax:]
		if _, whole, found := strings.Cut(text, "\n"); found {
			text = whole
		}
	}
	return text
}
