// Package program runs nodes that are written in any language. A program gets each event as a line of
// JSON and answers with a line: the list of what it wants done, in that order. docs/simulate.md has
// the table of both. Start at Host.
//
//	program.go  Host, which lends its processes to nodes
//	node.go     one life of a node: what stands after a write waits for the disk
//	lines.go    events and answers as JSON
//	process.go  a process that is asked and answers, or fails to
package program

import (
	"context"
	"errors"
	"io"
	"strings"
	"sync"
	"time"

	"senkei/machine"
)

// patience is how long a program may take for one answer, in real time.
const patience = 20 * time.Second

// Host runs one program for any number of nodes. A process is a node until that is gone, and then another
// one: so a run with many restarts takes no longer than one without. Its methods may be called by several
// goroutines.
type Host struct {
	// Said takes what the programs write to stderr, if it is not nil. The end of it stands in failures as well.
	Said io.Writer

	command  []string
	patience time.Duration
	life     context.Context // ends with Interrupt, and so do all processes
	end      context.CancelFunc

	mu   sync.Mutex
	idle []*process
	all  []*process
}

// New returns a host for a command, whose words are split as a shell does it: blanks part them, quotes keep
// them together.
func New(command string) (*Host, error) {
	words, err := split(command)
	if err != nil {
		return nil, err
	}
	life, end := context.WithCancel(context.Background())
	return &Host{command: words, patience: patience, life: life, end: end}, nil
}

func split(command string) ([]string, error) {
	var words []string
	var word strings.Builder
	var quote rune
	within := false
	for _, c := range command {
		switch {
		case quote != 0 && c == quote:
			quote = 0
		case quote == 0 && (c == '"' || c == '\''):
			quote, within = c, true
		case quote == 0 && (c == ' ' || c == '\t' || c == '\n'):
			if within {
				words = append(words, word.String())
			}
			word.Reset()
			within = false
		default:
			word.WriteRune(c)
			within = true
		}
	}
	if within {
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

// Try sees whether the program starts and answers a first event.
func (h *Host) Try() (err error) {
	defer func() {
		if failure, is := recover().(machine.Failure); is {
			err = failure
		}
	}()
	n := h.Node(machine.Start{ID: "n1", Members: []string{"n1"}, Seed: 1})
	return n.(*node).Close()
}

// Node is the machine.New of the program. What the program does wrong is a panic with a machine.Failure.
func (h *Host) Node(s machine.Start) machine.Node {
	n := &node{host: h, process: h.take()}
	n.begin(s)
	return n
}

// take returns the process that has been idle for longest, or a new one. So the next life of a node is mostly
// in another process than the one before, and a program that keeps something in a global variable cannot rely on it.
func (h *Host) take() *process {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.idle) > 0 {
		p := h.idle[0]
		h.idle = h.idle[1:]
		return p
	}
	p := launch(h.life, h.command, h.patience, h.Said)
	h.all = append(h.all, p)
	return p
}

func (h *Host) release(p *process) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !p.broken {
		h.idle = append(h.idle, p)
	}
}

// Interrupt kills all processes and starts no more. Every node fails at its next event, or at once if it waits for an answer.
func (h *Host) Interrupt() { h.end() }

// Close ends all processes.
func (h *Host) Close() {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, p := range h.all {
		p.end()
	}
	h.all, h.idle = nil, nil
}
