// Package converge checks stores whose replicas may lag, but must agree in the end: registers, sets, counters and logs.
//
// Each property detects two kinds of violation. The first kind is wrong at any time, such as a read of an
// element that nobody added. The second kind is an update that never arrives. No finite history can prove
// "never", so the replicas get a deadline, Options.Settle. A read is "final" if it begins at least that long
// after the last update or fault, and a final read must show every update. An earlier read that lags makes
// the verdict Unknown at worst.
//
// To add a data type, write a check function like checkSet, wrap it in a property, and list it in Models.
package converge

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"senkei/checker"
	"senkei/checker/violation"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// DefaultSettle is the default time that replicas are given to agree. See Options.Settle.
const DefaultSettle = 5 * time.Second

// Options configures the convergence checks [Set], [Counter] and [Log].
type Options struct {
	// Settle is the time that the replicas are given to agree. It counts from the end of the last update or fault.
	Settle time.Duration
	// Nodes lists the cluster's nodes. The verdict is Unknown if one of them served no read, because it could
	// have lost data unnoticed. Nodes that appear in the operations need not be listed.
	Nodes []history.NodeID
	// Crashed lists the nodes that have stopped for good. Their last reads show no final state, and they need have none.
	Crashed []history.NodeID
	// Set this field when checking a run of Maelstrom, Jepsen's workbench for distributed systems. This
	// package finds some violations that Maelstrom's own checks miss. The explanation of such a violation
	// then points that out.
	Maelstrom bool
	// AddName is what the explanation of a lost element calls an add, such as "broadcast". It may be empty.
	AddName history.Func
}

// Model describes one of this package's properties, so that --model can select it.
type Model struct {
	ID      string // its name for --model
	Object  string // the ID of the linearizable model with the same operations
	Summary string
	New     func(Options) checker.Property
}

// Models lists this package's properties, with the names by which --model selects them.
func Models() []Model {
	return []Model{
		{"eventual-set", "set", "add, read of all elements; only final reads must be complete", Set},
		{"eventual-counter", "counter", "add, read; only final reads must be exact", Counter},
		{"eventual-log", "log", "append with an offset, poll from one; polls may lag", Log},
	}
}

// keyedOps yields each key with its operations, which are sorted by invocation.
type keyedOps = iter.Seq2[string, []history.Op]

// property is the convergence check for one data type: set, counter or log. It implements checker.Scanner.
type property struct {
	Options
	noun   string       // "set", "counter" or "log"
	update history.Func // the kind of operation that changes the object: add or append
	// regroup, if not nil, redistributes the operations among the keys before they are checked. Kafka-style
	// logs need it: each key is one log, but a single poll operation can read from several logs.
	regroup func(keyedOps) keyedOps
	check   func(object) finding
}

// object is one set, counter or log. It holds the operations on one key, and the facts about the whole
// history that are needed to check them.
type object struct {
	key   string
	ops   []history.Op
	nodes []history.NodeID // see Options.Nodes
	add   history.Func     // see Options.AddName; never empty
	quiet quiescence

	crashed []history.NodeID // see Options.Crashed
}

// finding is the result of checking one object. It is one of three things:
//   - a violation, if culprit is set;
//   - undecided, if only doubt is set;
//   - valid, if neither is set.
type finding struct {
	doubt string // why the verdict is Unknown

	// These fields describe a violation. kind names it, and sentence explains it. culprit is
	// the operation with the wrong result, and "others" holds the operations that prove it wrong.
	kind     checker.Kind
	sentence string
	culprit  *history.Op
	others   []*history.Op
	element  history.Value // if set, the evidence shows only this element of each read
	// If Maelstrom would miss this violation, stricter says why, as in "it looks only at the final reads".
	// Otherwise it is empty.
	stricter string
}

func (f finding) isViolation() bool { return f.culprit != nil }

// Name implements checker.Scanner.
func (p property) Name() string { return "eventual " + p.noun }

// Scan implements checker.Scanner.
func (p property) Scan(keys keyedOps, faults []history.FaultInterval) checker.Verdict {
	quiet, acknowledged := findQuiescence(keys, faults, p.update, p.Settle)
	if p.regroup != nil {
		keys = p.regroup(keys)
	}
	var parts, stricter []checker.Verdict
	for key, ops := range keys {
		found := p.check(object{
			key: key, ops: ops, nodes: p.Nodes, add: cmp.Or(p.AddName, history.Add), quiet: quiet, crashed: p.Crashed,
		})
		if v := p.verdict(key, found, faults); found.stricter == "" {
			parts = append(parts, v)
		} else {
			stricter = append(stricter, v)
		}
	}
	// The report shows only the first violation. Prefer one that Maelstrom would report too, by putting the
	// results of our stricter checks last.
	v := checker.MergeKeys(p.Name(), append(parts, stricter...)...)
	if v.Status != checker.Invalid && !acknowledged {
		v.Status, v.Summary = checker.Unknown, checker.SummaryUnknown
		v.Reason = "no " + p.update.Noun() + " was acknowledged, so no loss could show"
	}
	if v.Status == checker.Valid {
		v.Summary = "the " + p.noun + " converged"
		if len(v.Parts) > 1 {
			v.Summary = "all " + textfmt.Count(len(v.Parts), p.noun) + " converged"
		}
	}
	return v
}

// verdict converts the finding for one key to a verdict.
func (p property) verdict(key string, f finding, faults []history.FaultInterval) checker.Verdict {
	v := checker.Verdict{Property: p.Name(), Key: key, Kind: f.kind}
	switch {
	case f.isViolation():
		core := newCore(key, f, faults)
		if p.Maelstrom && f.stricter != "" {
			core.Sentences = append(core.Sentences, "Maelstrom does not check this: "+f.stricter+".")
		}
		if f.element != history.Absent {
			restrictTo(core, f.element)
		}
		v.Status, v.Summary, v.Reason, v.Evidence = checker.Invalid, summaries[f.kind], core.Sentences[0], core
	case f.doubt != "":
		v.Summary, v.Reason = checker.SummaryUnknown, f.doubt
	default:
		v.Status = checker.Valid
	}
	return v
}

// newCore builds the evidence for the violation f. In the result, Core.Named lists the operations of f.others
// first, and f.culprit last. [LostElement] relies on that order.
func newCore(key string, f finding, faults []history.FaultInterval) *checker.Core {
	core := &checker.Core{Key: key, Sentences: []string{textfmt.Sentence(f.sentence)}, Culprit: *f.culprit}
	for _, op := range f.others {
		isNamed := slices.ContainsFunc(core.Named, func(named history.Op) bool { return named.ID == op.ID })
		if op.ID != f.culprit.ID && !isNamed {
			core.Named = append(core.Named, *op)
		}
	}
	core.Named = append(core.Named, *f.culprit)
	core.Ops = slices.SortedFunc(slices.Values(core.Named), func(a, b history.Op) int { return a.Invoke - b.Invoke })
	during := history.History{Faults: faults}.During(core.Ops[0].Invoke, f.culprit.Complete)
	core.Faults = violation.Touching(during, violation.Nodes(core))
	return core
}

// restrictTo removes all elements but the given one from the results of the reads in core.Ops.
func restrictTo(core *checker.Core, element history.Value) {
	core.Parts = []string{string(element)}
	for i, op := range core.Ops {
		core.Ops[i], _ = op.Within(core.Parts)
	}
}

// toKey returns a phrase such as " to k1", or "" if the object has no key.
func toKey(key string) string {
	if key == "" {
		return ""
	}
	return " to " + history.ShowKey(key)
}

// show formats a value for use in a message, and shortens it if it is long.
func show(v history.Value) string { return textfmt.Shorten(v.String(), 40) }

// of returns a phrase that names the object's key in a message, such as " of k1". It returns "" if the key
// is empty.
func (o object) of() string {
	switch {
	case o.key == "":
		return ""
	case history.IsWhole(o.key):
		return " of key " + o.key
	default:
		return " of " + history.ShowKey(o.key)
	}
}

// name returns a noun phrase for an operation on the object: "process 2's read of k1 on n1".
func (o object) name(op *history.Op) string {
	return op.ClientName() + "'s " + op.In.F.Noun() + o.of() + op.On()
}

// nameLast returns a noun phrase for one of [object.lastReads]. Other clients may have read later.
func (o object) nameLast(read *history.Op) string {
	return read.ClientName() + "'s last read" + o.of() + read.On()
}

// succeeded returns the object's successful operations of kind f, such as its reads, sorted by invocation.
func (o object) succeeded(f history.Func) []*history.Op {
	var ops []*history.Op
	for i := range o.ops {
		if op := &o.ops[i]; op.In.F == f && op.Outcome == history.OK {
			ops = append(ops, op)
		}
	}
	return ops
}
