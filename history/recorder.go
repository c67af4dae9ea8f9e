package history

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"
)

// maxErrorTextBytes is the maximum length of the error text that is recorded for an operation or a fault.
const maxErrorTextBytes = 4 << 10

// Recorder appends events to a history file during a run. It must be used by only one goroutine.
//
// Each method hands its event to the operating system in a single write before it returns, so a killed process loses
// nothing that it recorded. The file is safe against a power cut only after Close. After a write has failed, every
// method returns that error, because the file may end in half a line.
type Recorder struct {
	file     File
	next     int // position of the next event
	ops      int // invocations so far
	open     map[Process]*Op
	free     []*Op // Ops that can be reused
	writeErr error
	aim      aim // of the next injection

	// Buffers for the current event, reused to avoid allocations.
	event    Event
	line     []byte
	position int
	process  Process
}

// File is the destination of a Recorder. Each Write is one whole line.
type File interface {
	io.WriteCloser
	// Sync makes all previous writes durable.
	Sync() error
}

// Create creates a history file and returns its Recorder. It fails if the file exists.
func Create(path string) (*Recorder, error) {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL|os.O_APPEND, 0o644)
	if err != nil {
		return nil, fmt.Errorf("begin history: %w", err)
	}
	return NewRecorder(f), nil
}

// NewRecorder returns a Recorder that writes a new history to f. If f buffers writes, a killed
// process loses the buffered lines.
func NewRecorder(f File) *Recorder { return &Recorder{file: f, open: map[Process]*Op{}} }

// Invoke records that client p sends a request to node n. p must have no open operation, and must
// not be reused after an operation that ended as Unknown.
func (r *Recorder) Invoke(p Process, n NodeID, in Input, now time.Duration) error {
	if p < 0 {
		return fmt.Errorf("record invocation: %s is not a client process", p)
	}
	if open, busy := r.open[p]; busy {
		return fmt.Errorf("record invocation: process %s has a %s open", p, open.In.F)
	}
	op := r.allocateOp()
	*op = Op{ID: r.ops, Process: p, Node: n, In: in, Invoke: r.next, Complete: Never, Start: now, End: now}
	e := r.resetEvent(op, now)
	e.Type, e.Value = typeInvoke, requestValue(in)
	if err := r.writeEvent(e); err != nil {
		return err
	}
	r.open[p] = op
	r.ops++
	return nil
}

// allocateOp returns an Op from the free list, or a new one.
func (r *Recorder) allocateOp() *Op {
	last := len(r.free) - 1
	if last < 0 {
		return new(Op)
	}
	op := r.free[last]
	r.free = r.free[:last]
	return op
}

// resetEvent fills r.event with the fields that all events of op share, gives it the next position, and
// returns it. The Event is overwritten by the next call.
func (r *Recorder) resetEvent(op *Op, at time.Duration) *Event {
	r.position, r.process = r.next, op.Process
	r.event = Event{
		Index: &r.position, Time: int64(at), Process: &r.process, F: string(op.In.F), Key: op.In.Key, Node: op.Node,
	}
	return &r.event
}

// Complete records the outcome of p's open operation. It returns the operation in the form in which Decode would read
// it back. errText is used only if the outcome is not OK, and is truncated to 4 KiB.
func (r *Recorder) Complete(p Process, out Output, outcome Outcome, errText string, now time.Duration) (Op, error) {
	op, busy := r.open[p]
	if !busy {
		return Op{}, fmt.Errorf("record completion: process %s has no open operation", p)
	}
	done := *op
	errText = truncateErrorText(errText)
	done.ErrKind = kindToStore(done.ErrKind, errText)
	finishOp(&done, out, outcome, errText, r.next, now)
	e := r.resetEvent(&done, now)
	e.setCompletion(done)
	if err := r.writeEvent(e); err != nil {
		return Op{}, err
	}
	delete(r.open, p)
	r.free = append(r.free, op)
	return done, nil
}

// Redirect notes that the open operation of p was sent to node n instead of the node named in the invocation. The
// operation's completion will name n.
func (r *Recorder) Redirect(p Process, n NodeID) {
	if op, busy := r.open[p]; busy {
		op.Node = n
	}
}

// Classify notes the kind of the error with which the open operation of p is about to complete.
func (r *Recorder) Classify(p Process, kind ErrorKind) {
	if op, busy := r.open[p]; busy {
		op.ErrKind = kind
	}
}

// Aim notes the targets and the links of the fault that the next call of Inject records. See [FaultInterval].
func (r *Recorder) Aim(targets []NodeID, links [][2]NodeID) { r.aim = newAim(targets, links) }

// Begin records that the injection of fault id has started. Call Inject to record how the injection ended.
func (r *Recorder) Begin(id int, kind, text string, now time.Duration) error {
	return r.recordFault(id, kind, text, nil, phaseBegin, nil, now)
}

// Inject records that the fault with the given id is in force. If err is not nil, it records instead that the
// injection failed. text describes the fault for people. value describes it for programs, including the
// nodes that it actually hit, and is marshaled to JSON.
func (r *Recorder) Inject(id int, kind, text string, value any, err error, now time.Duration) error {
	return r.recordFault(id, kind, text, value, phaseInject, err, now)
}

// Heal records a "heal" event for the fault with the given id. It does not heal anything itself. Call it with a
// nil err just before you start to heal the fault, because from then on the fault may no longer be in force.
//
// If the healing then fails, record that with a second call, and pass the error as err.
func (r *Recorder) Heal(id int, kind, text string, value any, err error, now time.Duration) error {
	return r.recordFault(id, kind, text, value, phaseHeal, err, now)
}

func (r *Recorder) recordFault(
	id int, kind, text string, value any, phase string, cause error, now time.Duration,
) error {
	encoded, err := json.Marshal(value)
	if err != nil {
		return fmt.Errorf("record %s of fault %d: %w", phase, id, err)
	}
	e := r.resetEvent(&Op{Process: Nemesis}, now)
	e.Type, e.F = typeInfo, kind
	e.Value = Value(encoded)
	e.Fault, e.Phase, e.Text = &id, phase, text
	if phase == phaseInject {
		e.Targets, e.Links, r.aim = r.aim.targets, r.aim.links, aim{}
	}
	if cause != nil {
		e.Error = truncateErrorText(cause.Error())
	}
	return r.writeEvent(e)
}

// Leader records that n was observed as the leader of term.
func (r *Recorder) Leader(n NodeID, term uint64, now time.Duration) error {
	e := leaderEvent(LeaderChange{Position: r.next, Time: now, Node: n, Term: term})
	return r.writeEvent(&e)
}

// Close makes the file durable and closes it. Operations still open have an unknown
// outcome.
func (r *Recorder) Close() error {
	if err := errors.Join(r.writeErr, r.file.Sync(), r.file.Close()); err != nil {
		return fmt.Errorf("close history: %w", err)
	}
	return nil
}

func (r *Recorder) writeEvent(e *Event) error {
	if r.writeErr != nil {
		return r.writeErr
	}
	line, err := appendLine(r.line[:0], e)
	if err != nil {
		return fmt.Errorf("record %s of %s: %w", e.Type, e.F, err)
	}
	r.line = line
	if _, err := r.file.Write(line); err != nil {
		r.writeErr = fmt.Errorf("record event %d: %w", r.next, err)
		return r.writeErr
	}
	r.next++
	return nil
}

// truncateErrorText limits an error text to maxErrorTextBytes, and makes it valid UTF-8.
func truncateErrorText(s string) string {
	if len(s) > maxErrorTextBytes {
		s = s[:maxErrorTextBytes] + "…"
	}
	return strings.ToValidUTF8(s, "\uFFFD")
}
