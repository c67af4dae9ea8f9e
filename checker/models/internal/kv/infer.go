package kv

import (
	"slices"
	"strconv"

	"senkei/checker/model"
	"senkei/checker/models/internal/inspect"
	"senkei/history"
)

// This file infers, from the values that reads returned, which value each append extended. An append can then be
// treated as a compare-and-set or a write, so the fast methods for registers apply. The inference must give up whenever
// a value could have arisen in two ways, because a wrong guess could report a false violation.

// Appends holds the key's value before and after each append of one history, as far as the results show them.
type Appends struct {
	effects     map[int]appendEffect // by ID of the append
	conflicting map[int]bool         // by ID: the append would have had to produce two different values
	size        int                  // bytes held in effects
}

// inferredBytesMax limits the memory for intermediate values, which are the values that appends produced but no
// operation observed. Together these values can be much larger than the history.
const inferredBytesMax = 64 << 20

// appendEffect holds the key's value before and after an append.
type appendEffect struct{ before, after history.Value }

// InferAppends works out from the observed values which value each append extended. It fails if it cannot tell which
// operation produced a value, or if a stored value is not a non-empty string.
func InferAppends(ops []history.Op) (m Appends, ok bool) {
	for _, op := range ops {
		v, ok := inspect.StoredValue(op)
		text, isText := v.Text()
		storesText := isText && text != ""
		if ok && op.In.F != history.Delete && !storesText {
			return m, false
		}
	}
	o := newOrigins(ops)
	m = Appends{effects: map[int]appendEffect{}, conflicting: map[int]bool{}}
	for _, op := range ops {
		// Work backwards from each observed value to the appends that built it. For example, a read of "ab" shows
		// that the append of "b" changed "a" to "ab".
		if v, ok := inspect.ObservedValue(op); ok && !m.trace(ops, o, v) {
			return m, false
		}
	}
	for _, op := range ops {
		// Say that a compare-and-set from "ab" timed out. It may have succeeded, so the inferred model must know
		// which operation, if any, produces "ab". If the loop above has not settled that, the inference fails.
		//
		// We cannot call m.trace to settle it here. Unlike a read, this compare-and-set is no evidence that the key
		// ever held "ab".
		if op.In.F == history.CAS && op.Outcome == history.Unknown && !m.hasKnownOrigin(ops, o, op.In.Expect) {
			return m, false
		}
	}
	return m, true
}

// trace works out the chain of appends that built the value v. It goes backwards, for example from "abc" to
// "ab" to "a", and records each append's old and new value in a.effects. The caller must know that the key
// really held v.
//
// It returns false if more than one operation could have produced some value in the chain, or if the recorded
// values exceed inferredBytesMax.
func (a *Appends) trace(ops []history.Op, o origins, v history.Value) bool {
	for v != history.Absent {
		n, position, before := o.find(v)
		if position == noIndex {
			return n <= 1
		}
		id := ops[position].ID
		if known, ok := a.effects[id]; ok {
			if known.after != v {
				a.conflicting[id] = true
			}
			return true // the appends before this one are already traced
		}
		a.effects[id] = appendEffect{before: before, after: v}
		a.size += len(before)
		if a.size > inferredBytesMax {
			return false
		}
		v = before
	}
	return true
}

// hasKnownOrigin reports whether it is clear which operation, if any, produces the value v. It returns false if
// there are several candidates. It also returns false if the only candidate is an append whose old and new values
// have not been inferred.
func (a Appends) hasKnownOrigin(ops []history.Op, o origins, v history.Value) bool {
	n, position, _ := o.find(v)
	if position == noIndex {
		return n <= 1 || v == history.Absent
	}
	_, known := a.effects[ops[position].ID]
	return known
}

// Access says how the append op reads and writes the key. If the results show that an append changed "a" to
// "ab", that append counts as a compare-and-set from "a" to "ab". An append that nobody observed counts as a
// plain write.
func (a Appends) Access(op *history.Op) model.Access[history.Value] {
	if a.conflicting[op.ID] {
		return model.Access[history.Value]{Kind: model.Contradicts}
	}
	if made, ok := a.effects[op.ID]; ok {
		return model.Access[history.Value]{Kind: model.Swaps, Found: made.before, Stored: made.after}
	}
	return model.Access[history.Value]{Kind: model.Stores, Stored: placeholderFor(op)}
}

// placeholderFor returns a stand-in for the value that the append op produced, when no operation observed
// that value. The stand-in differs from every real value and from every other stand-in.
func placeholderFor(op *history.Op) history.Value {
	return history.Value("append " + strconv.Itoa(op.ID))
}

// toRegisterOps translates the operations of a KV into operations of a Register. The result is linearizable
// if and only if ops is.
//
// Translating an append requires knowing which value it extended; see [InferAppends]. ok is false if the observed
// values do not determine that.
func toRegisterOps(ops []history.Op) (list []history.Op, ok bool) {
	if fitsRegister(ops) {
		return ops, true
	}
	var m Appends
	if inspect.CountFunc(ops, history.Append) > 0 {
		if m, ok = InferAppends(ops); !ok || len(m.conflicting) > 0 {
			return nil, false
		}
	}
	list = slices.Clone(ops)
	for i := range list {
		op := &list[i]
		made, shows := m.effects[op.ID]
		switch {
		case op.In.F == history.Delete:
			op.In.F = history.Write
		case op.In.F == history.Append && shows:
			op.In.F, op.In.Expect, op.In.Value = history.CAS, made.before, made.after
			op.Out.Swapped = op.Outcome == history.OK
		case op.In.F == history.Append:
			op.In.F, op.In.Value = history.Write, placeholderFor(op)
		}
	}
	return list, true
}

// fitsRegister reports whether ops has neither deletes nor appends.
func fitsRegister(ops []history.Op) bool {
	return !slices.ContainsFunc(ops, func(op history.Op) bool { return op.In.F == history.Delete || op.In.F == history.Append })
}
