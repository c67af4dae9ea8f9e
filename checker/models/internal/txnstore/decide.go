package txnstore

import (
	"context"
	"slices"
	"strconv"

	"senkei/checker"
	"senkei/checker/isolation"
	"senkei/checker/model"
	"senkei/checker/models/internal/decision"
	"senkei/checker/models/internal/inspect"
	"senkei/history"
	"senkei/history/txn"
)

// Decide checks strict serializability with package isolation, which works like Elle (Kingsbury and Alvaro,
// "Elle", VLDB 2020). Reads reveal the order of each key's versions, and a cycle of dependencies is a
// violation. Here each transaction missed the other's append, so each would have to come first:
//
//	read x = [], append 1 to y   |------|
//	read y = [], append 2 to x     |------|
//
// Decide reports violations only among keys that hold lists. It declares a history legal only if all keys
// hold lists, or all keys hold plain values. It leaves other histories undecided.
//
// A violation comes with a subset of ops as proof, trimmed to the list elements that matter. If a transaction in
// that subset reads one of those elements, the transaction that appended it is included too, so that the element
// does not seem to come from nowhere. Other transactions may be omitted.
//
// Decide gives up and returns false if ctx ends first. Finding the order of the writes to registers can take
// exponential time.
func Decide(ctx context.Context, ops []history.Op) (d model.Decision, applies bool) {
	s := newStoreKeys(ops)
	if i, m := s.findNonListRead(); i != noIndex {
		d = decision.Violationf([]int{i}, "a transaction read %s from %s, where nobody had written it", m.Value, m.Key)
		d.Parts = []string{history.ElementOf(m.Key, m.Value)}
		return d, true
	}
	e := isolation.Examine(s.lists)
	v := e.CheckLevels(ctx, isolation.StrictSerializable)[0]
	if v.Status == checker.Invalid {
		f := e.Explain(ctx, v)
		return s.toDecision(s.lists, f), ctx.Err() == nil
	}
	if s.allOfKind(listKey) {
		return model.Decision{Legal: true}, v.Status == checker.Valid
	}
	if !s.allOfKind(registerKey) {
		return model.Decision{}, false
	}
	// All keys hold plain values. Run the isolation checker on them, but use its answer only if the history is
	// legal. Leave violations to the general linearizability search, which finds smaller proofs.
	registers := s.transactions(registerKey)
	registers.Partial = true // if values repeat, leave the history to the linearizability search
	v = isolation.CheckLevels(ctx, registers, isolation.StrictSerializable)[0]
	return model.Decision{Legal: true}, v.Status == checker.Valid
}

// Order returns a serial order of the transactions that respects real time. An indeterminate transaction is
// included if some read observed one of its writes or appends. Order returns nil if ctx ends first.
func Order(ctx context.Context, ops []history.Op) (order []int) {
	s := newStoreKeys(ops)
	some := s.lists
	if !s.allOfKind(listKey) {
		some = s.transactions(registerKey)
	}
	v := isolation.CheckLevels(ctx, some, isolation.StrictSerializable)[0]
	if v.Status != checker.Valid {
		return nil
	}
	for _, i := range v.Order() {
		order = append(order, positionOf(some, i))
	}
	return order
}

// noIndex marks a missing position or index.
const noIndex = -1

// positionOf returns the position in the store's history of the transaction h.Txns[i]. h must come from
// storeKeys.transactions.
func positionOf(h *txn.History, i int32) int { return int(h.Txns[i].Line) - 1 }

// keyKind says how a history uses one key of a store.
type keyKind uint8

const (
	// The isolation checker cannot handle an unsupportedKey. Such a key is used both as a list and as a
	// register, or has a whole list written to it, or gets the same element twice.
	unsupportedKey keyKind = iota
	// A listKey holds a list, which only appends can change.
	listKey
	// A registerKey holds a plain value, which writes replace.
	registerKey
)

// storeKeys classifies the keys of a store by how the history uses them.
type storeKeys struct {
	ops    []history.Op
	micros [][]history.Micro // the micro-operations of each transaction, decoded once
	lists  *txn.History      // the history restricted to the keys that hold lists
	kind   map[string]keyKind
	// The keys that no transaction sets with a write. Only appends can change such a key, so it is either
	// absent or holds a list.
	unwritten map[string]bool
}

func newStoreKeys(ops []history.Op) storeKeys {
	type uses struct{ written, appended, scalar, list bool }
	keys := map[string]uses{}
	micros, all := make([][]history.Micro, len(ops)), make([]history.Micro, 0, 4*len(ops))
	for i := range ops {
		if ops[i].Outcome == history.Failed {
			continue
		}
		from := len(all)
		all = slices.AppendSeq(all, ops[i].Done().Micros())
		micros[i] = all[from:]
		for _, m := range micros[i] {
			u := keys[m.Key]
			u.written = u.written || m.F == history.Write
			u.appended = u.appended || m.F == history.Append
			hasResult := m.F == history.Read && inspect.IsAcked(ops[i])
			if m.F == history.Write || hasResult {
				u.scalar = u.scalar || !inspect.IsListOrAbsent(m.Value)
				u.list = u.list || m.Value.IsList()
			}
			keys[m.Key] = u
		}
	}
	s := storeKeys{
		ops:       ops,
		micros:    micros,
		kind:      make(map[string]keyKind, len(keys)),
		unwritten: map[string]bool{},
	}
	for key, u := range keys {
		s.unwritten[key] = !u.written
		switch {
		case !u.written && !u.scalar:
			s.kind[key] = listKey
		case !u.appended && !u.list:
			s.kind[key] = registerKey
		default:
			s.kind[key] = unsupportedKey
		}
	}
	s.lists = s.transactions(listKey)
	unclear := false
	for _, v := range s.lists.Versions {
		if v.Writer == txn.Several { // appended twice, so a read cannot tell which append it saw
			s.kind[s.lists.Keys[v.Key]], unclear = unsupportedKey, true
		}
	}
	if unclear {
		s.lists = s.transactions(listKey)
	}
	return s
}

// findNonListRead looks for a read that returned something other than a list, from a key that is only ever
// appended to (see s.unwritten). Such a read is a violation.
//
// It returns the first such read, and the position of its transaction. The position is noIndex if there is
// none.
func (s storeKeys) findNonListRead() (position int, read history.Micro) {
	for i := range s.ops {
		if !inspect.IsAcked(s.ops[i]) {
			continue
		}
		for _, m := range s.micros[i] {
			if m.F == history.Read && s.unwritten[m.Key] && !inspect.IsListOrAbsent(m.Value) {
				return i, m
			}
		}
	}
	return noIndex, read
}

// allOfKind reports whether every key is of the given kind.
func (s storeKeys) allOfKind(want keyKind) bool {
	for _, kind := range s.kind {
		if kind != want {
			return false
		}
	}
	return true
}

// transactions converts the history to a txn.History, the input of package isolation. It keeps only the
// keys of the given kind.
//
// Each transaction's Line field is set to its position in s.ops plus 1, so that positionOf can find the
// original operation.
func (s storeKeys) transactions(want keyKind) *txn.History {
	type event struct{ at, op int }
	events := make([]event, 0, 2*len(s.ops))
	for i, op := range s.ops {
		if op.Outcome != history.Failed {
			events = append(events, event{op.Invoke, i})
			if inspect.IsAcked(op) {
				events = append(events, event{op.Complete, i})
			}
		}
	}
	slices.SortFunc(events, func(a, b event) int { return a.at - b.at })
	mixed := !s.allOfKind(want)
	var b txn.Builder
	var idle []string // synthetic clients, one per concurrent transaction
	clients := map[int]string{}
	for _, e := range events {
		op := &s.ops[e.op]
		one := txn.Event{Line: e.op + 1, Begins: e.at == op.Invoke, Outcome: txn.Committed}
		if one.Begins {
			if len(idle) == 0 {
				idle = append(idle, strconv.Itoa(len(clients)))
			}
			clients[e.op], idle = idle[len(idle)-1], idle[:len(idle)-1]
		}
		one.Client = clients[e.op]
		one.Ops = s.micros[e.op]
		if mixed {
			one.Ops = slices.DeleteFunc(slices.Clone(one.Ops), func(m history.Micro) bool {
				return s.kind[m.Key] != want
			})
		}
		if !one.Begins {
			idle = append(idle, one.Client)
			delete(clients, e.op)
		}
		if err := b.Add(&one); err != nil {
			panic("models: " + err.Error()) // unreachable: kinds are not mixed, and clients are sequential
		}
	}
	h, err := b.History()
	if err != nil {
		panic("models: " + err.Error())
	}
	h.Timed = true                           // mark the history as having times, even if it is empty
	h.Sessions = make([]string, len(h.Txns)) // real-time order subsumes session order
	for i := range h.Txns {
		h.Txns[i].Session = int32(i)
	}
	return h
}

// toDecision converts f, a violation that the isolation checker found, into a Decision. It keeps only the
// transactions and list elements that are needed to show the violation.
//
// Say that A appended 7 to x and committed, and B later read x as [], missing the 7. The Decision then names just A
// and B, and ignores every list element but 7.
func (s storeKeys) toDecision(h *txn.History, f isolation.Refutation) model.Decision {
	// Choose the list elements that matter: those that the violation names, and those that its transactions
	// appended.
	elements := map[int32]bool{} // the chosen elements, as indexes in h.Versions
	if f.Flaw != nil {
		for _, v := range f.Flaw.Versions {
			elements[v] = true
		}
	}
	txns := slices.Clone(f.Core)
	for _, i := range f.Core {
		for _, op := range h.OpsOf(i) {
			if op.Kind() == txn.Write {
				elements[op.Version] = true
			}
		}
	}
	// f.Core holds the transactions that contradict each other, but the proof needs some context too. Add the
	// transactions that appended the chosen list elements. For each key, also add one read that returned all of
	// that key's chosen elements, because only a read shows their order.
	minReadLength := map[int32]int32{} // by key: how many elements such a read must return
	for k, order := range h.Orders {
		for place, v := range order {
			if elements[v] {
				minReadLength[int32(k)] = int32(place + 1)
			}
		}
	}
	for i := range h.Txns {
		for _, op := range h.OpsOf(int32(i)) {
			if op.Kind() == txn.Write && elements[op.Version] {
				txns = append(txns, int32(i))
			}
			if length := minReadLength[op.Key()]; op.Kind() == txn.Read && length > 0 && op.Version >= length {
				txns = append(txns, int32(i))
				delete(minReadLength, op.Key())
			}
		}
	}
	d := model.Decision{}
	for _, i := range f.Core {
		d.Suspects = append(d.Suspects, positionOf(h, i))
	}
	for _, i := range txns {
		d.Proof = append(d.Proof, positionOf(h, i))
	}
	slices.Sort(d.Proof)
	d.Proof = slices.Compact(d.Proof)
	for v := range elements {
		is := h.Versions[v]
		d.Parts = append(d.Parts, history.ElementOf(h.Keys[is.Key], history.Value(h.Show(is.Value))))
	}
	slices.Sort(d.Parts)
	return d
}
