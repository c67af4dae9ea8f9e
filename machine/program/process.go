package program

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"sync"
	"time"

	"senkei/internal/base/child"
	"senkei/internal/base/redact"
)

// process is a running program with all its descendants. It belongs to one node at a time.
type process struct {
	*child.Process
	answers *bufio.Reader // reads Stdout
	stderr  child.Tail
	masked  *redact.LogWriter // writes to stderr
	stopped sync.Once
}

const lineMax = 64 << 20 // maximum length of an answer, in bytes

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
		_ = r.Stdout.SetReadDeadline(time.Now().Add(deadlockInterval)) // if unsupported, Read just blocks
		n, err := r.Stdout.Read(buffer)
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
// The last lines of the process's standard error are kept for failure messages. If the writer stderr is not
// nil, it also receives all of standard error.
func launch(ctx context.Context, command []string, secrets *redact.Redactor, stderr io.Writer) (*process, error) {
	p := &process{}
	log := io.Writer(&p.stderr)
	if stderr != nil {
		log = io.MultiWriter(log, stderr)
	}
	p.masked = secrets.NewLogWriter(log)
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Env = append(os.Environ(), "PYTHONHASHSEED=0", "PYTHONUNBUFFERED=1")
	started, err := child.Start(ctx, cmd, p.masked)
	if err != nil {
		return nil, err
	}
	p.Process, p.answers = started, bufio.NewReaderSize(answerReader{p}, 64<<10)
	return p, nil
}

// exchange writes one line to the process, and returns the next line of the process's output. The returned line is
// valid until the next call.
func (p *process) exchange(event []byte) ([]byte, error) {
	if _, err := p.Stdin.Write(event); err != nil {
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
		_ = p.Stdin.Close()                       // it may be closed already
		_ = p.Stdout.SetReadDeadline(time.Time{}) // fails only if there is no deadline to clear
		var draining sync.WaitGroup
		draining.Go(func() { _, _ = io.Copy(io.Discard, p.Stdout) })
		select {
		case <-p.Done():
		case <-time.After(grace):
		}
		p.Kill()
		<-p.Done()
		draining.Wait()
		_ = p.masked.Flush() // only the copy for the user can fail
	})
}

// exitReason says how the process ended, as in "ended with exit code 1". The text goes into a failure
// message. The process must have exited.
func (p *process) exitReason() string {
	state, killed := p.Result()
	switch {
	case state.ExitCode() >= 0:
		return fmt.Sprintf("ended with exit code %d", state.ExitCode())
	case killed:
		return "closed its standard input or output"
	default:
		return "ended: " + state.String()
	}
}
