package history

import (
	"fmt"
	"math"
	"time"
)

// NodeID names one node of the cluster under test, such as "n1".
type NodeID string

// Process identifies one logical client. Client processes are numbered from 0. A process has at most one open operation
// at any time. After an operation ends as Unknown, its process issues no more operations, because the unknown operation
// may still take effect. Jepsen retires processes in the same way.
type Process int

const (
	// Nemesis is the process that injects and heals faults.
	Nemesis Process = -1
	// Monitor is the process under which the harness records the leader changes that it observed. The events of Monitor
	// are not checked.
	Monitor Process = -2
)

// Input is a client's request. It is comparable.
type Input struct {
	F   Func
	Key string
	// Value is the argument, or Absent if the function takes none. It is:
	//   - the value or element, for Write, CAS, Append, Add, Enqueue and Push;
	//   - the first offset, for Poll;
	//   - the revision after which to begin, for Watch;
	//   - the Cursor, for Follow;
	//   - a list of [key, value] pairs, with null for a delete, for Batch;
	//   - [prefix, revision], with 0 for the newest revision, for Range;
	//   - the token or owner, for Acquire and Release;
	//   - the Movement, for Transfer;
	//   - the operations, for Txn (see Transaction).
	//
	// A Poll without a key may read several logs. Value then maps each key to its first offset, and the result maps
	// each key to a list of [offset, entry] pairs.
	Value  Value
	Expect Value // the value that CAS compares with
}

// ReadOnly reports whether the request cannot change anything: it is a read, a poll, a watch, or a
// transaction of reads.
func (in Input) ReadOnly() bool {
	return in.F.IsRead() || in.F == Txn && in.Value.isTransaction() && in.Value.onlyReads()
}

// Output is the response to a request. It is comparable, and meaningful only if the outcome is OK.
type Output struct {
	// The meaning of Value depends on the operation's function:
	//   - Read, Dequeue, Drain, Pop, Poll, Watch, Follow and Generate: the data that was returned.
	//   - Range: the latest change of each key that existed, or the string "compacted".
	//   - Append: the new entry's offset, or Absent if the store returned none.
	//   - Acquire: the lock's token, or Absent if the store returned none.
	//   - Txn: the transaction's operations, with the results of the reads filled in.
	//   - CAS: the value that was found instead of the expected one, if the swap did not happen.
	Value   Value
	Swapped bool // whether CAS stored its value
	// Revision is the key's revision after the operation, or 0 if the store reported none. It
	// increases with every change. For Follow, it is the oldest revision that the store can still deliver, and is
	// set only if the store has compacted the wanted ones. For a Range of the newest revision, it is that revision.
	Revision uint64
}

// Outcome states whether an operation took effect.
type Outcome uint8

// The outcomes. The zero value is Unknown, so an outcome that was never set makes no claim about the operation.
const (
	Unknown Outcome = iota // it may have taken effect, may do so later, or never
	OK                     // it took effect, and Output holds the result
	Failed                 // it certainly had no effect and never will
)

// String returns the name that the history file uses: "info", "ok" or "fail".
func (o Outcome) String() string {
	switch o {
	case Unknown:
		return "info"
	case OK:
		return "ok"
	case Failed:
		return "fail"
	default:
		panic(fmt.Sprintf("history: outcome %d", uint8(o)))
	}
}

// Never stands for the position of an event that did not happen. Op.Complete is Never if the outcome is unknown, and
// FaultInterval.To is Never if the fault was not healed.
const Never = math.MaxInt

// Op is one operation of a client from its invocation to its completion.
type Op struct {
	ID      int // index in History.Ops
	Process Process
	// Client is the client's name in the history file, such as "alice". It is normally empty if that name is
	// just the number in Process.
	//
	// The two can differ even in a file that numbers its clients. If client 3 continues after an operation of
	// unknown outcome, it is given a new Process, and Client is then "3".
	Client  string
	Node    NodeID // the node that the client contacted; empty if unknown
	In      Input
	Out     Output
	Outcome Outcome
	ErrKind ErrorKind // 0 if none was recorded; use [Op.EndedWith]
	Err     string    // why the outcome is not OK; empty otherwise

	// Invoke and Complete are the positions of the operation's two events in the history. Positions form a total order
	// without ties, and that is the only order that a checker trusts. Complete is Never if the outcome is Unknown.
	Invoke, Complete int

	// Start and End are times since the run began, for display. If the outcome is Unknown, End is
	// when the client gave up, or equals Start if no completion was recorded.
	Start, End time.Duration
}

// Ended reports whether the history shows that the client stopped waiting for the operation, either because it got
// a response or because it gave up.
func (o Op) Ended() bool {
	// If there was no response, the timestamps show whether the client gave up. o.End is the time at which it
	// did, and equals o.Start if the history does not record that.
	return o.Complete != Never || o.End > o.Start
}

// WasReadOnly reports whether the operation was read-only. That covers reads, polls and watches, and also a
// compare-and-set that found an unexpected value and so wrote nothing. A transaction never counts, even if it
// only reads.
func (o Op) WasReadOnly() bool {
	refused := o.In.F == CAS && o.Outcome == OK && !o.Out.Swapped
	return refused || o.In.F.IsRead()
}

// Changed reports whether the operation succeeded and was an update. Any successful transaction counts as an
// update. A compare-and-set counts only if it swapped.
func (o Op) Changed() bool { return o.Outcome == OK && !o.WasReadOnly() }

// Wrote reports whether the operation shows that the store accepts writes. Unlike [Op.Changed], it is false for a
// transaction that only reads, and for taking from an empty queue or stack. A store may answer those without a quorum.
func (o Op) Wrote() bool {
	takesElements := o.In.F == Dequeue || o.In.F == Pop || o.In.F == Drain
	if takesElements && (o.Out.Value == Absent || o.Out.Value == List()) {
		return false
	}
	return o.Changed() && !o.In.ReadOnly()
}
