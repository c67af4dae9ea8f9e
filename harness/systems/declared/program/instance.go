package program

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/cluster/traits"
	"senkei/harness/systems/declared/internal/protocol"
	"senkei/history"
	"senkei/internal/base/errmark"
)

// This file exchanges lines with a running client program, wherever it runs, and says who is to blame if no answer
// comes.

// pollInterval is the interval for polling whether the program has begun to read.
const pollInterval = 5 * time.Millisecond

// Instance is a running client program.
type Instance struct {
	runningProgram
	answers  chan []byte // lines from stdout; closed when the output ends
	requests int         // number of requests sent
	readErr  error       // why the output could not be read to its end; valid once answers is closed

	isSimulated bool
}

// StartClient starts a client program, whose standard error goes to log. It does not wait for the program to read.
func (l Launcher) StartClient(command Command, log *StderrLog) (*Instance, error) {
	command.isClient = true
	running, err := l.launch(command, log)
	if err != nil {
		return nil, err
	}

	p := &Instance{runningProgram: running, answers: make(chan []byte, 1), isSimulated: l.Start != nil}
	go p.forwardLines()
	return p, nil
}

// sdkNotice begins the line that Antithesis's Python SDK prints to standard output when it finds
// [assertions.OutputVariable]. An empty line follows it.
const sdkNotice = "Assertion output will be sent to: "

// forwardLines sends each line of the program's output to p.answers, apart from empty lines and [sdkNotice]. It closes
// that channel when the output ends.
func (p *Instance) forwardLines() {
	defer close(p.answers)
	s := bufio.NewScanner(p.process.Stdout())
	s.Buffer(nil, protocol.MaxResponseBytes)
	for s.Scan() {
		if line := bytes.TrimSpace(s.Bytes()); len(line) == 0 || bytes.HasPrefix(line, []byte(sdkNotice)) {
			continue
		}
		p.answers <- append([]byte(nil), s.Bytes()...)
	}
	p.readErr = s.Err()
}

// waitUntilReading waits until the program has begun to read its input.
func (p *Instance) waitUntilReading(ctx context.Context) error {
	for began := time.Now(); !p.process.IsReading(); {
		if time.Since(began) > traits.ProgramStartTimeout {
			return fmt.Errorf("the client program has read nothing for %v", traits.ProgramStartTimeout)
		}
		select {
		case message, ok := <-p.answers:
			if ok {
				return fmt.Errorf("the client program wrote %q before it was asked anything: print only answers "+
					"to standard output, and everything else to standard error", protocol.Truncate(string(message)))
			}
			return p.exitError("before it was asked anything")
		case <-time.After(pollInterval):
		case <-ctx.Done():
			return fmt.Errorf("it is not ready yet: %w", ctx.Err())
		}
	}
	return nil
}

// nextID counts a new request, and returns its id.
func (p *Instance) nextID() int {
	p.requests++
	return p.requests
}

// exchange writes a line and waits for the answer. If ctx ends first, the error is that of ctx.
func (p *Instance) exchange(ctx context.Context, question []byte, key string) ([]byte, error) {
	// Answers need not have an id, so a line that is waiting already would pass for the answer, as would each answer
	// from then on for that of the next question.
	select {
	case stray, ok := <-p.answers:
		if ok {
			const why = "the client program wrote a line that answers no question"
			return nil, protocol.MarkMayServe(&protocol.UnclearError{Why: why, Summary: protocol.Truncate(string(stray))})
		}
	default:
	}

	if err := p.process.Send(ctx, append(question, '\n'), key); err != nil && ctx.Err() == nil {
		return nil, p.exitError("and reads no more")
	}
	select {
	case message, ok := <-p.answers:
		if !ok {
			return nil, p.exitError("without an answer")
		}
		return message, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// parseAnswer parses a line of the program. It fails if the line has the id of another question than the latest.
func (p *Instance) parseAnswer(line []byte) (response, error) {
	answer, err := parseResponse(line)
	if id, exists := answer.fields["id"]; exists && protocol.FormatValue(id) != fmt.Sprint(p.requests) {
		err = answer.unclearf("the client program answered question %s instead of %d", protocol.FormatValue(id), p.requests)
	}
	return answer, err
}

// mayBeWarmingUp reports whether the error of an exchange may be due to the program's start; see [warmingPrograms].
// That is never so in a simulation, where computing takes no time, and where stored runs depend on each kill.
func (p *Instance) mayBeWarmingUp(err error) bool {
	return p.requests == 1 && !p.isSimulated && errors.Is(err, context.DeadlineExceeded)
}

// exitError kills the program, and returns an error of the form "the client program ended <when>". An example
// of "when" is "without an answer". The error also quotes the line of the program's stderr that explains its end.
func (p *Instance) exitError(when string) error {
	if reason := p.kill(); reason != "" {
		return failureError{errors.New("the client program ended " + reason)}
	}
	if errors.Is(p.readErr, bufio.ErrTooLong) {
		return failureError{fmt.Errorf("the client program wrote a line of more than %d MiB", protocol.MaxResponseBytes>>20)}
	}

	p.reporter.NoteExit()
	return failureError{errors.New("the client program ended " + when + p.lastWords())}
}

// silenceError returns the error of an operation that the program has not answered in time. timeout is the error of
// the operation's context.
func (p *Instance) silenceError(timeout error) error {
	cause, place := p.process.Silence()
	if place != "" {
		place = ", in " + place
	}

	switch cause {
	case StoreIsSilent:
		// To the store, this is the crash of a client, which some stores do not survive.
		return errmark.Mark(errors.New("the store did not answer in time, so Senkei killed the client program"), timeout)
	case Hangs:
		return failureError{errmark.Mark(fmt.Errorf("the client program hung without asking the store%s", place), timeout)}
	}

	if p.mayBeWarmingUp(timeout) {
		place = ", at its first question"
	}
	return SilenceError{errmark.Mark(fmt.Errorf("the client program did not answer in time%s", place), timeout)}
}

// kill kills the program and waits for it. It is idempotent. The result is that of [Process.Kill].
func (p *Instance) kill() (reason string) {
	reason = p.end()
	for range p.answers { // drain, so that the reader can exit
	}
	return reason
}

// failureError is the error for a client program that has crashed, or that hangs.
type failureError struct{ error }

func (e failureError) Unwrap() []error { return []error{cluster.ErrClientFailed, e.error} }

// SilenceError is the error for a client program that has not answered in time, for an unknown reason.
type SilenceError struct{ error }

func (e SilenceError) Unwrap() error { return e.error }

func (SilenceError) ErrorKind() history.ErrorKind { return history.ClientSilent }
