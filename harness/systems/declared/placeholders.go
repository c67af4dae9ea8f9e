package declared

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"senkei/checker/changes"
	"senkei/harness/cluster"
	"senkei/harness/systems/declared/description"
	"senkei/harness/systems/declared/internal/protocol"
	"senkei/history"
	"senkei/internal/base/exchange"
)

// This file interprets a refused compare-and-set that found a placeholder, such as 0, "" or -1. Many stores answer like
// that for an empty key, so the history records that it found nothing if the key may have been empty.
//
// If the key certainly held a value, the answer is wrong under either reading. The history then records it as the store
// gave it, because the verdict quotes it and the failure's signature depends on it.

// isPlaceholder reports whether a store might return v for a key without a value, as with 0, "", -1 or "none". No built-in
// workload writes such a value, because each of theirs has a positive number in it.
func isPlaceholder(v history.Value) bool {
	isNegative := strings.HasPrefix(strings.TrimPrefix(string(v), `"`), "-")
	return v != history.Absent && (isNegative || !strings.ContainsAny(string(v), "123456789"))
}

// withPlaceholders returns a client that interprets placeholders. It returns c if o has no compare-and-set.
func (s *System) withPlaceholders(c cluster.Client, o history.Object) cluster.Client {
	if o != history.OnRegister || !slices.Contains(s.Functions(o), history.CAS) {
		return c
	}
	return withStarterOf(c, placeholderClient{c, s.registers})
}

type placeholderClient struct {
	cluster.Client
	registers *registerTracker
}

func (c placeholderClient) Invoke(ctx context.Context, in history.Input) (history.Output, error) {
	before := c.registers.begin(in)
	out, err := c.Client.Invoke(ctx, in)
	if err == nil && in.F == history.CAS && !out.Swapped {
		out, err = c.resultOfRefusal(ctx, in, out, before)
	}

	// The refusal for an empty key may have no value at all. That is a gap in the rules, but no sign of corruption.
	if why, ok := errors.AsType[*protocol.UnclearError](err); ok && why.Unreadable != 0 && in.F == history.CAS {
		if c.registers.interpret(in, history.Text(""), before) != literal {
			why.Unreadable = 0
		}
	}

	c.registers.end(history.Op{In: in, Out: out, Outcome: cluster.OutcomeOf(err)}, before)
	return out, err
}

// resultOfRefusal returns the result to record for a compare-and-set that the store has refused.
func (c placeholderClient) resultOfRefusal(
	ctx context.Context, in history.Input, out history.Output, before keyState,
) (history.Output, error) {
	switch c.registers.interpret(in, out.Value, before) {
	case literal:
		return out, nil
	case emptyKey:
		return history.Output{}, nil
	}

	isWrong := in.Expect == history.Absent && !c.registers.isData(out.Value) && c.swapsEmptyKey(ctx, in)
	if isWrong {
		return out, nil
	}
	return history.Output{}, fmt.Errorf("it was refused, and found %s, which may stand for an empty key: %w",
		out.Value, cluster.ErrNoEffect)
}

// swapsEmptyKey repeats a compare-and-set that expects an empty key on a key that no workload uses, and reports whether
// it succeeds. A store that cannot compare with an empty key refuses again, so only a broken one is left with that key.
//
// The answers so far cannot tell, because such requests come first in a run, and race with the first writes.
func (c placeholderClient) swapsEmptyKey(ctx context.Context, in history.Input) bool {
	in.Key += "_empty"
	out, err := c.Client.Invoke(exchange.NewContext(ctx, nil), in) // the report shows only the operation's own requests
	return err == nil && out.Swapped
}

// registerTracker follows the operations on a system's registers, as far as is needed to interpret a placeholder. All
// clients of the system share one.
type registerTracker struct {
	mayMissWrites bool // the store's promise lets an operation miss a write that was acknowledged before it began

	mu   sync.Mutex
	keys map[string]keyState
	data map[history.Value]bool // the placeholders that are real values, because clients have sent or read them

	hasReadAbsent   bool // a read has found nothing, so keys have no initial value
	hasAbsentAnswer bool // a compare-and-set can report an empty key without a placeholder
}

// keyState is what the clients know of one register.
type keyState struct {
	holdsValue  bool // an operation has stored or seen a value, and no delete can have taken effect since
	deletes     int  // how many have begun
	openDeletes int  // how many of those are under way, or have an unknown outcome
}

func newRegisterTracker(d *Description) *registerTracker {
	p := d.Promise
	mayLoseWrites := p.Crash.String() == "keeps-acknowledged" || p.Crash.String() == "keeps-nothing"

	register, _ := d.Objects.Get(string(history.OnRegister))
	cas, _ := register.Get(string(history.CAS))
	hasAbsentRule := slices.ContainsFunc(cas.Requests(), func(q *description.RequestTemplate) bool {
		return description.HasVerdict(q.Answers, "absent")
	})

	return &registerTracker{
		mayMissWrites:   p.Consistency.String() != "linearizable" || p.Reads.String() == "stale" || mayLoseWrites,
		keys:            map[string]keyState{},
		data:            map[history.Value]bool{},
		hasAbsentAnswer: hasAbsentRule,
	}
}

// begin records that an operation is about to be sent, and returns the state of its key.
func (t *registerTracker) begin(in history.Input) keyState {
	t.mu.Lock()
	defer t.mu.Unlock()

	t.noteData(in.Expect)
	for _, update := range updatesOf(in) {
		t.noteData(update.Value)
		if update.Value == history.Absent {
			k := t.keys[update.Key]
			t.keys[update.Key] = keyState{deletes: k.deletes + 1, openDeletes: k.openDeletes + 1}
		}
	}
	return t.keys[in.Key]
}

// end records the result of an operation. before is the state that begin returned for it.
func (t *registerTracker) end(op history.Op, before keyState) {
	t.mu.Lock()
	defer t.mu.Unlock()

	for _, update := range updatesOf(op.In) {
		if update.Value == history.Absent && op.Outcome != history.Unknown {
			k := t.keys[update.Key]
			k.openDeletes--
			t.keys[update.Key] = k
		}
	}
	if op.Outcome != history.OK {
		return
	}

	var held history.Value
	switch {
	case op.In.F == history.Write || op.Out.Swapped:
		held = op.In.Value
	case op.In.F == history.Read:
		held = op.Out.Value
		t.noteData(held)
		t.hasReadAbsent = t.hasReadAbsent || held == history.Absent
	case op.In.F == history.CAS:
		held = op.Out.Value
	}

	k := t.keys[op.In.Key]
	overlapsDelete := before.openDeletes > 0 || k.deletes > before.deletes
	if held != history.Absent && !overlapsDelete {
		k.holdsValue = true
		t.keys[op.In.Key] = k
	}
}

func (t *registerTracker) noteData(v history.Value) {
	if isPlaceholder(v) {
		t.data[v] = true
	}
}

func (t *registerTracker) isData(v history.Value) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.data[v]
}

// reading is how the history records the value that a refused compare-and-set found.
type reading int

const (
	ambiguous reading = iota // not at all: it records only that the request changed nothing
	literal
	emptyKey
)

// interpret chooses the reading of the value that a refused compare-and-set found. before is the state that begin
// returned for it.
func (t *registerTracker) interpret(in history.Input, found history.Value, before keyState) reading {
	t.mu.Lock()
	defer t.mu.Unlock()

	t.hasAbsentAnswer = t.hasAbsentAnswer || found == history.Absent
	if !isPlaceholder(found) {
		return literal
	}

	deletes := t.keys[in.Key].deletes
	heldValue := before.holdsValue && deletes == before.deletes
	isData := t.data[found]

	// A weak promise lets a key with a value look empty, and the checker decides whether this one may. But a store that
	// has another answer for an empty key would have given that, unless it found the tombstone of a delete.
	mayLookEmpty := t.mayMissWrites && (!t.hasAbsentAnswer || deletes > 0)
	if heldValue && (isData || !mayLookEmpty) {
		return literal
	}

	// An empty key is no reason to refuse a request that expects one, if the store can compare with an empty key at all.
	if isData || in.Expect == history.Absent {
		if t.hasAbsentAnswer {
			return literal
		}
		return ambiguous
	}

	if !heldValue && !t.hasReadAbsent { // it may be the key's initial value
		return ambiguous
	}
	return emptyKey
}

// updatesOf returns the changes that an operation on registers may make.
func updatesOf(in history.Input) []changes.Update {
	switch in.F {
	case history.Write, history.CAS:
		return []changes.Update{{Key: in.Key, Value: in.Value}}
	case history.Delete:
		return []changes.Update{{Key: in.Key}}
	case history.Batch:
		return changes.ParseBatch(in.Value)
	default:
		return nil
	}
}
