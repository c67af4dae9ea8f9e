// Package program runs nodes written in any language. A program reads each event as a line of JSON,
// and answers with one line that lists its actions. docs/raft/simulate-node.md describes the protocol.
//
// Create a Host for the program's command with New, use Host.Node as the machine.New function, and
// call Host.Close when done.
package program

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"senkei/internal/base/redact"
	"senkei/machine"
)

const (
	answerTimeout = 20 * time.Second // real-time limit for one answer
	slowAfter     = time.Second      // see Host.Slow
	exitGrace     = time.Second      // time for a healthy program to exit after its input closes
)

// Host runs one program for any number of nodes, using a pool of processes. When a node is discarded, its process is
// reused for another node, so a restart adds no start-up cost. The methods of a Host are safe for concurrent use.
type Host struct {
	// Everything that the processes write to standard error is copied to this writer, if it is not nil. A
	// machine.Failure quotes the last lines of standard error in either case.
	Said io.Writer
	// Slow, if not nil, warns the user that the program has taken more than a second to answer. It is called
	// at most once, long before the program times out.
	Slow func(notice string)

	command  []string         // as it was given
	expanded []string         // with the credentials to which command refers
	secrets  *redact.Redactor // for those credentials
	timeout  time.Duration
	ctx      context.Context // canceled by Interrupt, which kills all processes
	cancel   context.CancelFunc
	warnOnce sync.Once

	mu   sync.Mutex
	idle []*process
	all  map[*process]bool
	// hangs caches the failures of a program that hung. The key is a hash of the sequence of events that
	// led to the hang. The simulator repeats a failed run to produce its report, and the cache lets the
	// repeated run fail at once instead of waiting for the timeout again.
	hangs map[uint64]machine.Failure
}

// New returns a Host for a command line. The line is split at white space, except inside single or
// double quotes. The credentials in it are masked in failures, and in the program's standard error.
func New(command string) (*Host, error) {
	words, err := splitCommand(command)
	if err != nil {
		return nil, err
	}
	expanded, err := redact.ExpandArgs(words)
	if err != nil {
		return nil, err
	}

	ctx, cancel := context.WithCancel(context.Background())
	return &Host{
		command: words, expanded: expanded, secrets: redact.FromArgs(expanded),
		timeout: answerTimeout, ctx: ctx, cancel: cancel,
		all: map[*process]bool{}, hangs: map[uint64]machine.Failure{},
	}, nil
}

// ExportCredentials moves the credentials in a command line into this process's environment. It returns a line that refers
// to them, which [New] accepts and which may be stored.
func ExportCredentials(command string) (string, error) {
	given, err := splitCommand(command)
	if err != nil {
		return "", err
	}
	words := slices.Clone(given)
	if err := redact.ExportArgs(words); err != nil {
		return "", err
	}
	if slices.Equal(words, given) {
		return command, nil
	}
	return joinCommand(words), nil
}

// joinCommand is the inverse of splitCommand.
func joinCommand(words []string) string {
	quoted := slices.Clone(words)
	for i, word := range words {
		if word == "" || strings.ContainsAny(word, " \t\n\"'") {
			quoted[i] = `"` + strings.ReplaceAll(word, `"`, `"'"'"`) + `"`
		}
	}
	return strings.Join(quoted, " ")
}

func splitCommand(command string) ([]string, error) {
	var words []string
	var word strings.Builder
	var quote rune
	inWord := false
	for _, c := range command {
		isQuote := c == '"' || c == '\''
		isSpace := c == ' ' || c == '\t' || c == '\n'
		switch {
		case quote != 0 && c == quote:
			quote = 0
		case quote == 0 && isQuote:
			quote, inWord = c, true
		case quote == 0 && isSpace:
			if inWord {
				words = append(words, word.String())
			}
			word.Reset()
			inWord = false
		default:
			word.WriteRune(c)
			inWord = true
		}
	}
	if inWord {
		words = append(words, word.String())
	}
	switch {
	case quote != 0:
		return nil, errors.New("a quote is not closed")
	case len(words) == 0:
		return nil, errors.New("there is no command")
	}
	return words, nil
}

func (h *Host) name() string { return strings.Join(h.command, " ") }

// Try starts the program as a trial, and returns an error unless it answers the start event.
func (h *Host) Try() (err error) {
	defer func() {
		switch r := recover().(type) {
		case nil:
		case machine.Failure:
			err = r
		default:
			panic(r)
		}
	}()
	n := h.Node(machine.Start{ID: "n1", Members: []string{"n1"}, Seed: 1})
	return n.(*node).Close()
}

// Node creates a node that runs the program. Use it as the machine.New function. If the program crashes,
// hangs or breaks the protocol, then Node or the node's Step method panics with a machine.Failure.
func (h *Host) Node(s machine.Start) machine.Node {
	return startNode(newProcessLease(h, h.acquireProcess()), s)
}

// acquireProcess returns the process that has been idle the longest, or starts a new one if none is idle.
//
// A simulated crash does not kill the process. The restarted node may get the same process or a different
// one. So a program's global variables may or may not survive a crash.
func (h *Host) acquireProcess() *process {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.idle) > 0 {
		p := h.idle[0]
		h.idle = h.idle[1:]
		return p
	}
	p, err := launch(h.ctx, h.expanded, h.secrets, h.Said)
	if err != nil {
		panic(machine.Failure(fmt.Sprintf("%s does not start: %v", h.name(), err)))
	}
	h.all[p] = true
	return p
}

// Hung reports whether the program has ever failed to answer in time. If so, further runs may be slow: every
// new hang costs the full timeout.
func (h *Host) Hung() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return len(h.hangs) > 0
}

// Interrupt kills all of the Host's processes, and keeps it from starting new ones. Each node is backed by one
// of these processes, so every node fails as a result. A node fails at once if it is waiting for its process to
// answer an event, and otherwise at its next event.
func (h *Host) Interrupt() { h.cancel() }

// Close ends all processes and their descendants.
func (h *Host) Close() {
	h.mu.Lock()
	defer h.mu.Unlock()
	var stopping sync.WaitGroup
	for p := range h.all {
		stopping.Go(func() { p.stop(exitGrace) })
	}
	stopping.Wait()
	clear(h.all)
	h.idle = nil
}
