package program

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"senkei/machine"
)

// process is a running program. It belongs to one node at a time.
type process struct {
	name     string
	cmd      *exec.Cmd
	in       io.WriteCloser
	output   io.ReadCloser
	out      *bufio.Reader
	said     tail // on stderr
	patience time.Duration
	watch    *time.Timer // kills it when it has taken too long
	late     atomic.Bool // it was killed for that
	broken   bool        // it is of no use any more
	ended    sync.Once
	reason   error // of its end
}

// lineMax bounds an answer, in bytes.
const lineMax = 64 << 20

var errLong = fmt.Errorf("answered with a line of more than %d MB", lineMax>>20)

// launch starts a process. Its random order of sets is switched off, where it is written in Python, and so is the buffer
// that would keep its answers back.
func launch(ctx context.Context, command []string, patience time.Duration, said io.Writer) *process {
	p := &process{name: strings.Join(command, " "), patience: patience}
	p.cmd = exec.CommandContext(ctx, command[0], command[1:]...)
	p.cmd.Cancel = func() error { p.kill(); return nil }
	p.cmd.Env = append(os.Environ(), "PYTHONHASHSEED=0", "PYTHONUNBUFFERED=1")
	p.cmd.Stderr, p.cmd.WaitDelay = &p.said, time.Second
	lead(p.cmd)
	if said != nil {
		p.cmd.Stderr = io.MultiWriter(&p.said, said)
	}
	var err, err2 error
	p.in, err = p.cmd.StdinPipe()
	p.output, err2 = p.cmd.StdoutPipe()
	if err = errors.Join(err, err2); err == nil {
		err = p.cmd.Start()
	}
	if err != nil {
		panic(machine.Failure(fmt.Sprintf("%s does not start: %v", p.name, err)))
	}
	p.out = bufio.NewReaderSize(p.output, 64<<10)
	p.watch = time.AfterFunc(time.Hour, p.overdue)
	p.watch.Stop()
	return p
}

// overdue ends a process that does not answer.
func (p *process) overdue() {
	p.late.Store(true)
	p.kill()
}

// kill ends it at once. Another process that it has started may still hold its output open.
func (p *process) kill() {
	killGroup(p.cmd)
	_ = p.output.Close()
}

// ask gives the process a line and returns the line that it answers.
func (p *process) ask(line []byte) []byte {
	p.watch.Reset(p.patience)
	_, err := p.in.Write(line)
	var answer []byte
	if err == nil {
		answer, err = p.read()
	}
	if !p.watch.Stop() || err != nil {
		p.fail(line, p.why(err))
	}
	return answer
}

// read reads a line, which is valid until the next one is read.
func (p *process) read() ([]byte, error) {
	line, err := p.out.ReadSlice('\n')
	if !errors.Is(err, bufio.ErrBufferFull) {
		return line, err
	}
	long := append([]byte(nil), line...)
	for errors.Is(err, bufio.ErrBufferFull) {
		if len(long) > lineMax {
			return nil, errLong
		}
		line, err = p.out.ReadSlice('\n')
		long = append(long, line...)
	}
	return long, err
}

// why says why there is no answer.
func (p *process) why(err error) string {
	p.end()
	switch code := p.cmd.ProcessState.ExitCode(); {
	case p.late.Load():
		return fmt.Sprintf("did not answer within %v", p.patience)
	case errors.Is(err, errLong): // it ended only because nobody reads on
		return err.Error()
	case code >= 0:
		return fmt.Sprintf("ended with exit code %d", code)
	case p.reason != nil:
		return "ended: " + p.reason.Error()
	default:
		return err.Error()
	}
}

// fail panics with what the program did, the event that it had got, and what it wrote to stderr.
func (p *process) fail(event []byte, did string) {
	p.broken = true
	text := fmt.Sprintf("%s %s. The event was %s", p.name, did, strings.TrimSpace(clip(string(event), 300)))
	p.end()
	if said := p.said.String(); said != "" {
		text += "\nIt wrote to stderr:\n" + said
	}
	panic(machine.Failure(text))
}

// end ends the process if it runs, and waits for that. One whose input has ended may still say why it cannot go on.
func (p *process) end() {
	p.ended.Do(func() {
		p.watch.Stop()
		_ = p.in.Close() // after which it should end
		late := time.AfterFunc(time.Second, p.kill)
		_, _ = io.Copy(io.Discard, p.out)
		p.reason = p.cmd.Wait()
		late.Stop()
	})
}

// tail keeps the end of what is written to it.
type tail struct {
	mu   sync.Mutex
	text []byte
}

// tailMax is how much of it is shown, in bytes.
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

// String returns whole lines, unless the last is too long.
func (t *tail) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	text := string(t.text)
	if len(text) > tailMax {
		text = text[len(text)-tailMax:]
		if _, whole, found := strings.Cut(text, "\n"); found {
			text = whole
		}
	}
	return strings.TrimRight(text, "\n")
}
