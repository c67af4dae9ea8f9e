package checker

import (
	"time"

	"senkei/history"
)

// The JSON names of the types in this file are stored in result.json, and must not change (see docs/compatibility.md).

// Evidence supports a verdict. Each kind has a method in EvidenceVisitor, so that adding a kind
// causes a compile error wherever it is not handled.
type Evidence interface {
	// Visit calls the method of v for this kind of evidence.
	Visit(v EvidenceVisitor)
}

// EvidenceVisitor handles each kind of evidence.
type EvidenceVisitor interface {
	Order(*Order)
	Core(*Core)
	Availability(*Availability)
}

// Order shows that the operations of a key are linearizable. It is a linearization: an order that
// the model allows and that respects real-time precedence.
type Order struct {
	// IDs lists the IDs of the operations in linearization order. It includes every operation that is known
	// to have happened. An operation of unknown outcome is included if this linearization lets it take
	// effect.
	IDs []int `json:"ids"`
}

// Core is the evidence that the operations of a key are not linearizable. It holds a small subset of those
// operations, which has no linearization even when taken alone.
//
// Other checks, such as isolation and convergence, report their violations as a Core too. They fill in only some
// fields, and what the comments below say about linearizability does not apply to them.
type Core struct {
	Key string `json:"key"`
	// Parts narrows the violation down to some keys of a multi-key store, or to some elements of a
	// collection.
	//
	// If Parts is set, the operations in this Core show only what they did to those keys or elements. For
	// example, a transaction's reads and writes of other keys are removed (see history.Op.Within). The
	// exception is Culprit, which is always shown in full.
	Parts []string `json:"parts,omitempty"`
	// Sentences explains the violation, most important sentence first. It is never empty.
	Sentences []string `json:"sentences"`
	// Culprit is the operation whose completion made the history non-linearizable. The history up to just
	// before that completion is linearizable.
	Culprit history.Op `json:"culprit"`
	// Ops holds the operations that are needed to show the violation. They appear as they stood at the moment
	// when the history became invalid, so an operation that was still running then has an unknown outcome here.
	//
	// Ops usually includes Culprit, but may omit it if it never took effect. Say that a read returns 1
	// while write(1) is running, and the write then fails. The write is the Culprit, because the history was
	// valid until it failed. But Ops needs only the read, which returned a value that nobody stored.
	Ops []history.Op `json:"core"`
	// The operations that the explanation in Core.Sentences mentions. Some of them may be absent from
	// Core.Ops. If Picture has another culprit, the explanation is about that picture instead. For a value that nobody
	// stored, it also has the key's latest write, which only dates the violation.
	Named []history.Op `json:"named,omitempty"`
	// Lines maps operation IDs to line numbers in the history file. It has the line of the invocation of each
	// operation in Ops, Named and Picture. It is empty if the line numbers are unknown.
	Lines map[int]int `json:"lines,omitempty"`
	// The Cast field gives each transaction in Ops the short name that the explanation uses for it, such as
	// T1. It is set only for a violation among transactions.
	Cast []Role `json:"cast,omitempty"`
	// Cycle holds the edges of a dependency cycle among the transactions in Ops, in order. It is empty unless
	// such a cycle explains the violation.
	Cycle []Precedence `json:"cycle,omitempty"`
	// First holds synthetic operations that bring the object into the state from which Ops starts. They stand
	// in for the earlier part of the history, which is not shown. For example, if a counter had received adds
	// of 3 and 4, First may hold a single add of 7.
	First []history.Op `json:"first,omitempty"`
	// These two fields show how far a linearization can get. [Order] lists the IDs of some operations from
	// Ops, in a legal order that cannot be extended any further. State is the model's state after those
	// operations.
	Order []int  `json:"order"`
	State string `json:"state"`
	// The reasons why the attempt in Order is stuck. Each entry is an operation that real-time order would
	// allow next, but that the model rejects.
	Refused []Refusal `json:"refused"`
	// Faults lists the faults that were active around the violation. For a stale read, that includes the time
	// from the completion of the write that it missed to the completion of the read.
	//
	// In general, the period ends when Culprit completes. It starts at the invocation of Culprit or at the
	// first completion in Ops, whichever is earlier.
	//
	// Faults that are known to have hit only uninvolved nodes are left out.
	Faults []history.FaultInterval `json:"faults"`
	// Loss is set if the violation is the loss of a known write. Culprit may then be a much later read.
	Loss *Loss `json:"loss,omitempty"`
	// Picture holds the operations that reports show. If it is nil, they show those of Loss, or else Ops, Named and
	// Culprit.
	Picture *Picture `json:"picture,omitempty"`
}

// Picture holds the operations that the explanation of a violation is about.
type Picture struct {
	Ops     []history.Op `json:"operations"` // in the order of invocation; includes Culprit
	Culprit history.Op   `json:"culprit"`    // the operation that shows the violation
	// Origins holds writes that help the reader, although the proof does not need them: those of the values that
	// Ops read. One of them may be on another key, if a read returned that key's value.
	Origins []history.Op `json:"origins,omitempty"`
	// Sizes maps the ID of an operation in Ops to the number of elements that it returned, if Core.Parts has cut its
	// result down.
	Sizes map[int]int `json:"sizes,omitempty"`
	// Notes holds sentences about the values that are read, but whose writes are not shown.
	Notes []string `json:"notes,omitempty"`
	// Separate is set if Ops breaks a model of sessions, such as causal consistency. The rest of the [Core] may then
	// prove another violation.
	Separate bool `json:"separate,omitempty"`
}

// Loss says between which two operations an acknowledged write went missing.
type Loss struct {
	Write  history.Op `json:"write"`
	Seen   history.Op `json:"seen"`   // the last operation that agreed with Write, or Write itself
	Missed history.Op `json:"missed"` // the first operation known to miss it from then on
	// MayBeStale is set if replicas may lag, so that the write may have been lost before Seen.
	MayBeStale bool `json:"may_be_stale,omitempty"`
	// Onset says where the key's history first went wrong, if that differs: Write is the last of the lost writes.
	// The signature of the failure is derived from it.
	Onset *Loss `json:"onset,omitempty"`
	// MayHaveSurvived is set if what followed the history suggests that the write has survived, although no read returned it.
	MayHaveSurvived bool `json:"-"`
}

// Each calls f on every operation in c, except those in c.First. The function f may modify the operations.
func (c *Core) Each(f func(op *history.Op)) {
	f(&c.Culprit)
	for _, ops := range [][]history.Op{c.Ops, c.Named} {
		for i := range ops {
			f(&ops[i])
		}
	}
	for i := range c.Refused {
		f(&c.Refused[i].Op)
	}
	for l := c.Loss; l != nil; l = l.Onset {
		f(&l.Write)
		f(&l.Seen)
		f(&l.Missed)
	}
	if p := c.Picture; p != nil {
		f(&p.Culprit)
		for _, ops := range [][]history.Op{p.Ops, p.Origins} {
			for i := range ops {
				f(&ops[i])
			}
		}
	}
}

// A Role describes one of the transactions involved in a violation. It holds the short name that the
// explanation uses for the transaction, and a summary of its reads and writes.
type Role struct {
	ID   int    `json:"id"`
	Name string `json:"name"` // such as T1
	Did  string `json:"did"`  // such as "read x = 1, wrote y = 2"
}

// Precedence is a dependency edge between two transactions, given by their operation IDs.
type Precedence struct {
	Before int    `json:"before"`
	After  int    `json:"after"`
	Why    string `json:"why"`
}

// Refusal is an operation that could have come next in Core.Order, and the reason why the model rejects it.
type Refusal struct {
	Op     history.Op `json:"op"`
	Reason string     `json:"reason"`
}

// Visit calls v.Order.
func (o *Order) Visit(v EvidenceVisitor) { v.Order(o) }

// Visit calls v.Core.
func (c *Core) Visit(v EvidenceVisitor) { v.Core(c) }

// CoreOf returns e as a [Core], the kind of evidence that shows a violation. It returns nil if e is any other
// kind of evidence.
//
// Code that displays evidence must handle every kind, and should implement [EvidenceVisitor] instead.
func CoreOf(e Evidence) *Core {
	core, _ := e.(*Core)
	return core
}

// AvailabilityOf returns the first Availability evidence in v or, recursively, in its parts. It
// returns nil if there is none.
func AvailabilityOf(v Verdict) *Availability {
	found, _ := v.Evidence.(*Availability)
	for i := 0; i < len(v.Parts) && found == nil; i++ {
		found = AvailabilityOf(v.Parts[i])
	}
	return found
}

// RecoveryGap is a gap in the evidence of a recovery: something that worked before the faults, and did not work after
// them. It is stored in test.json.
type RecoveryGap struct {
	Kind Kind `json:"kind"`
	// Function is the kind of operation, in a gap of the kind "operation-without-effect".
	Function string `json:"function,omitempty"`
	// Nodes lists the nodes that failed. It is empty if any node would have done.
	Nodes []history.NodeID `json:"nodes,omitempty"`
	// Keys lists the first of the KeyCount keys of the workload that failed. It is empty if new keys did.
	Keys     []string `json:"keys,omitempty"`
	KeyCount int      `json:"key_count,omitempty"`
	Failures int      `json:"failures"`
	// Unclear is set if the last failure may not be the store's: it was not asked, or its answer was not understood.
	Unclear bool          `json:"unclear,omitempty"`
	Cause   string        `json:"cause,omitempty"` // quotes the last failure
	Until   time.Duration `json:"until"`
	// MayBeFull is set if an old key refused updates, as it would in a store that limits the size of a key.
	MayBeFull bool `json:"may_be_full,omitempty"`
	// MayBeChance is set if the store kept failing requests that it served a moment later.
	MayBeChance bool `json:"may_be_chance,omitempty"`
	// LastSuccess is when such an operation last had an effect, or 0 if that is not known.
	LastSuccess time.Duration `json:"last_success,omitempty"`
	// Variant says which form of Function failed, as in "with a delete". It is empty for the plain form.
	Variant string `json:"variant,omitempty"`
	// MayBeCompacted is set if the request failed at an old revision, and was served at a new one.
	MayBeCompacted bool `json:"may_be_compacted,omitempty"`
	// Conclusive is set if the nodes in Nodes are dead or hang, or if no node served the request.
	Conclusive bool `json:"conclusive,omitempty"`
}
