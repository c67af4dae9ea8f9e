package declared

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
)

const (
	// startWithin is how long a client program may take until it reads its first line.
	startWithin = time.Minute
	// looksEvery is how often Senkei looks whether it reads.
	looksEvery = 5 * time.Millisecond
	// waitDelay is how long the outputs of a killed program are waited for, which others may hold.
	waitDelay = time.Second
)

// process is a client program that runs.
type process struct {
	cmd     *exec.Cmd
	in      *os.File
	peek    *os.File    // the other end of in, until the program reads
	answers chan []byte // closed when it says no more
	mouth   *mouth
	asked   int // questions
}

// startProgram starts a client program for a node.
func (s *System) startProgram(at cluster.Node) (*process, error) {
	s.waiting.onPrograms()
	cmd, err := s.program(at)
	if err != nil {
		return nil, err
	}
	p := &process{cmd: cmd, answers: make(chan []byte, 1), mouth: &mouth{all: &s.said}}
	return p, p.start()
}

// program is the command that the description names.
func (s *System) program(at cluster.Node) (*exec.Cmd, error) {
	scope := standing{cluster.Endpoint{ID: at.ID, Nodes: []history.NodeID{at.ID}}, s.d.folder}
	words, err := fillAll(s.d.Program.Run, scope)
	if err != nil {
		return nil, err
	}
	env, err := fillEnv(s.d.Program.Env, scope)
	cmd := exec.Command(s.d.executable(words[0]), words[1:]...)
	cmd.Dir, cmd.Env, cmd.WaitDelay = s.d.folder, append(ownEnvironment(os.Environ()), env...), waitDelay
	return cmd, err
}

// elsewhere begins the names of variables that tell client libraries of other servers than the one under test.
var elsewhere = []string{"PG", "MYSQL", "MARIADB", "REDIS", "ETCDCTL_", "NATS_", "CONSUL_"}

// ownEnvironment is the user's without what leads or changes clients of databases, and without proxies.
func ownEnvironment(all []string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(v string) bool {
		name, _, _ := strings.Cut(v, "=")
		begins := func(prefix string) bool { return strings.HasPrefix(name, prefix) }
		return strings.HasSuffix(strings.ToLower(name), "_proxy") || slices.ContainsFunc(elsewhere, begins)
	})
}

func (p *process) start() error {
	lead(p.cmd)
	p.cmd.Stderr = p.mouth
	out, err := p.cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if p.peek, p.in, err = os.Pipe(); err != nil {
		return err
	}
	p.cmd.Stdin = p.peek
	// A blank before its first line is nothing to a reader of JSON. Once it is gone the program reads.
	if _, err = p.in.Write([]byte(" ")); err == nil {
		err = p.cmd.Start()
	}
	if err != nil {
		return errors.Join(err, p.peek.Close(), p.in.Close())
	}
	go lines(out, p.answers)
	return nil
}

// lines passes on what the program says, until it says no more.
func lines(from io.Reader, to chan<- []byte) {
	defer close(to)
	s := bufio.NewScanner(from)
	s.Buffer(nil, answerBytesMax)
	for s.Scan() {
		to <- append([]byte(nil), s.Bytes()...)
	}
}

// reads returns once the program reads.
func (p *process) reads(ctx context.Context) error {
	for began := time.Now(); unread(p.peek); {
		if time.Since(began) > startWithin {
			return fmt.Errorf("the client program has read nothing for %v", startWithin)
		}
		select {
		case said, ok := <-p.answers:
			if ok {
				return fmt.Errorf("the client program wrote %q before it was asked anything: print only answers to standard output, and everything else to standard error", clipped(string(said)))
			}
			return p.ended("before it was asked anything")
		case <-time.After(looksEvery):
		case <-ctx.Done():
			return fmt.Errorf("it is not ready yet: %w", ctx.Err())
		}
	}
	err := p.peek.Close() // the program has its own
	p.peek = nil
	return err
}

// ended says that there is no answer, with what the program complained of last.
func (p *process) ended(when string) error {
	p.end() // then all that it wrote is here
	if last := p.mouth.lastLine(); last != "" {
		return fmt.Errorf("the client program ended %s, and said: %s", when, clipped(last))
	}
	return fmt.Errorf("the client program ended %s", when)
}

// exchange writes a line and waits for the answer.
func (p *process) exchange(ctx context.Context, question []byte) ([]byte, error) {
	defer context.AfterFunc(ctx, func() { _ = p.in.SetWriteDeadline(time.Unix(1, 0)) })() // it may read no more
	if _, err := p.in.Write(append(question, '\n')); err != nil && ctx.Err() == nil {
		return nil, p.ended("and reads no more")
	}
	select {
	case said, ok := <-p.answers:
		if !ok {
			return nil, p.ended("without an answer")
		}
		return said, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// end kills the program. It may be called again.
func (p *process) end() {
	if p.cmd.ProcessState != nil {
		return
	}
	killGroup(p.cmd)
	go func() {
		for range p.answers { // nobody wants them any more
		}
	}()
	_ = p.cmd.Wait() // it was killed
	_ = p.in.Close()
	if p.peek != nil {
		_ = p.peek.Close()
	}
}
