package models

import (
	"context"
	"fmt"

	"senkei/checker/model"
	"senkei/checker/models/internal/dict"
	"senkei/checker/models/internal/inspect"
	"senkei/checker/models/internal/txnstore"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// Store is a multi-key model whose atomic transactions read keys, write values and append to lists. It
// combines Knossos' multi-register and Elle's list-append. Linearizability of the whole store is strict
// serializability (Papadimitriou 1979). Every key starts absent, and a read may return an empty list for an
// absent key.
//
// A transaction costs one dict put per key that it changes. All keys are searched together, so the search can
// cope only with much shorter histories than for a single key.
type Store struct {
	cache txnstore.Cache
}

var (
	_ model.Hinter[StoreState]    = Store{}
	_ model.Decider[StoreState]   = Store{}
	_ model.Composite[StoreState] = Store{}
)

// StoreState holds the values of the keys.
type StoreState struct{ dict dict.Map }

// String returns the keys with their values, such as "{x: 1, y: [2, 3]}".
func (s StoreState) String() string {
	var pairs []string
	for _, key := range s.dict.Keys() {
		pairs = append(pairs, fmt.Sprintf("%s: %s", string(key), s.get(string(key))))
	}
	return "{" + textfmt.JoinTruncated(pairs, maxShownElements) + "}"
}

func (s StoreState) get(key string) history.Value {
	v, _ := s.dict.Get(history.Value(key))
	return v
}

func (s StoreState) put(key string, v history.Value) StoreState {
	return StoreState{s.dict.Put(history.Value(key), v)}
}

func (Store) ID() string   { return "store" }
func (Store) Name() string { return "store" }

// Admit accepts only transactions.
func (Store) Admit(in history.Input) error { return admitOnly(in, history.Txn) }

func (m Store) Hints() model.Hints[StoreState] {
	return model.Hints[StoreState]{
		Kind:       m.kind,
		StateBytes: func(s StoreState) int { return s.dict.Bytes() },
		Prepare:    m.prepare,
		Lookahead:  m.lookahead,
		Prune:      func(ops []history.Op) []history.Op { return txnstore.Prune(ops, m.cache) },
		Removable:  func(ops []history.Op) []bool { return txnstore.MarkRemovable(ops, m.cache) },
	}
}

func (Store) Init() StoreState { return StoreState{} }

// prepare implements the Prepare hint. It returns a Store that has decoded the transactions of ops in
// advance.
func (Store) prepare(ops []history.Op) model.Model[StoreState] {
	return Store{txnstore.NewCache(ops)}
}

// lookahead implements the Lookahead hint, which keeps the search from overwriting a value that a read still needs.
func (m Store) lookahead(ops []history.Op) model.Lookahead[StoreState] {
	l := txnstore.NewLookahead(ops, m.cache)
	return model.Lookahead[StoreState]{
		Needs: l.Needs,
		Ends:  func(s StoreState, op int) []int32 { return l.Ends(s.dict, op) },
	}
}

// Step applies op. A transaction cannot commit if it appends to a value that is not a list. Step then refuses the
// transaction if it reported success, and treats it as aborted if its outcome is unknown.
func (m Store) Step(s StoreState, op history.Op) (next StoreState, ok bool) {
	next, _, ok = m.run(s, op)
	return next, ok
}

// Why returns the reason that Step refused op. It reports the first micro-operation that contradicts the
// state.
func (m Store) Why(s StoreState, op history.Op) string {
	before, offending, _ := m.run(s, op)
	held := before.get(offending.Key)
	if offending.F == history.Read {
		return fmt.Sprintf("it read %s from %s but that held %s", offending.Value, offending.Key, held)
	}
	return fmt.Sprintf("it appended %s to %s but that held %s, which is not a list",
		offending.Value, offending.Key, held)
}

// run applies the transaction op to s. If op's result is impossible, run returns false, along with the
// micro-operation at fault and the state just before that micro-operation.
func (m Store) run(s StoreState, op history.Op) (next StoreState, offending history.Micro, ok bool) {
	next = s
	for _, part := range m.cache.Micros(&op) {
		held := next.get(part.Key)
		switch {
		case part.F == history.Write:
			next = next.put(part.Key, part.Value)
		case part.F == history.Read:
			empty := held == history.Absent && part.Value == history.List()
			if inspect.IsAcked(op) && part.Value != held && !empty {
				return next, part, false
			}
		case held == history.Absent:
			next = next.put(part.Key, history.List(part.Value))
		case held.IsList():
			next = next.put(part.Key, appendToList(held, part.Value))
		case inspect.IsAcked(op):
			return next, part, false
		default:
			return s, history.Micro{}, true
		}
	}
	return next, history.Micro{}, true
}

// Parts returns the keys that op reads or updates.
func (m Store) Parts(op history.Op) []string {
	var names []string
	for _, part := range m.cache.Micros(&op) {
		names = append(names, part.Key)
	}
	return names
}

// kind implements the Kind hint (see model.Hints). It classifies a read-only transaction as a read
// (model.Finds), and any other transaction as a general update (model.Transforms).
func (Store) kind(op *history.Op) model.Kind {
	for m := range op.In.Value.Micros() {
		if m.F != history.Read {
			return model.Transforms
		}
	}
	return model.Finds
}

// Decide implements [model.Decider]. It checks strict serializability by looking for cycles of dependencies. It reports
// violations only among keys that hold lists, and declares a history legal only if all keys hold lists, or all keys
// hold plain values.
func (m Store) Decide(ops []history.Op) (d model.Decision, applies bool) {
	return m.DecideContext(context.Background(), ops)
}

// DecideContext is like Decide, but gives up and returns false if ctx ends first.
func (Store) DecideContext(ctx context.Context, ops []history.Op) (d model.Decision, applies bool) {
	return txnstore.Decide(ctx, ops)
}

// Order returns a linearization of a history that Decide has found legal.
func (m Store) Order(ops []history.Op) []int { return m.OrderContext(context.Background(), ops) }

// OrderContext is like Order, but returns nil if ctx ends first.
func (Store) OrderContext(ctx context.Context, ops []history.Op) []int {
	return txnstore.Order(ctx, ops)
}
