package defects

import (
	"errors"
	"fmt"
	"slices"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/workloads"
)

// This file proves answers wrong from what the clients saw. It shares no code with Senkei's checkers, and errs to one
// side only: whatever it cannot decide counts as explained.

// contract says which answers a run may give. The zero value is linearizability.
type contract struct {
	readsMayLag  bool // a read may take effect before it began
	sessionsOnly bool // the workload tests only the session guarantees
}

func contractOf(d Design) contract {
	return contract{readsMayLag: d.Has(LaggingReads), sessionsOnly: d.Workload.Name == workloads.Session().Name}
}

// findWrongAnswer returns one of the suspects that was falsified, and on whose key the calls break the contract. It
// returns nil if there is none.
func (p contract) findWrongAnswer(suspects, calls []*Call) *Call {
	isChecked := map[string]bool{}
	for _, c := range suspects {
		if c.departure != falsified {
			continue
		}
		if isWrongWatch(c, calls, p) || isWrongRange(c, calls, p) {
			return c
		}
		for _, key := range keysOf(c.Input) {
			if !isChecked[key] && !p.explains(callsOn(key, calls), key) {
				return c
			}
			isChecked[key] = true
		}
	}
	return nil
}

// callsOn returns the calls on a key that may have had an effect or have a result, except for watches.
func callsOn(key string, calls []*Call) (on []*Call) {
	for _, c := range calls {
		saysNothing := errors.Is(c.Err, cluster.ErrNoEffect) || c.Err != nil && c.ReadOnly() || c.F == history.Watch
		if !saysNothing && slices.Contains(keysOf(c.Input), key) {
			on = append(on, c)
		}
	}
	return on
}

// isWrongWatch reports whether c is a watch that delivered a value that nobody wrote, or a bounded watch that ended
// before a change that had been acknowledged when it began.
func isWrongWatch(c *Call, calls []*Call, promised contract) bool {
	switch {
	case c.Err != nil:
		return false
	case c.F == history.Follow:
		return slices.ContainsFunc(slices.Collect(c.Output.Value.Changes()), func(e history.Change) bool { return e.Value == alien })
	case c.F != history.Watch:
		return false
	}

	reached := uint64(integer(c.Value))
	for v := range c.Output.Value.Versions() {
		if v.Value == alien {
			return true
		}
		reached = v.Revision
	}
	return !promised.readsMayLag && slices.ContainsFunc(calls, func(w *Call) bool {
		return w.F == history.Write && w.Key == c.Key && w.Err == nil && w.End < c.At && w.Output.Revision > reached
	})
}

// explains reports whether the contract may allow the calls on one key.
func (p contract) explains(calls []*Call, key string) bool {
	if p.sessionsOnly {
		return !slices.ContainsFunc(calls, func(c *Call) bool { return p.breaksSession(c, calls) })
	}
	s := orderSearch{contract: p, calls: calls, key: key, isPlaced: make([]byte, len(calls)), seen: map[string]bool{}}
	return len(calls) == 0 || s.extend(object{kind: calls[0].Object})
}

// breaksSession reports whether c is a read of a value that nobody wrote, or finds nothing after its client's own write.
func (p contract) breaksSession(c *Call, calls []*Call) bool {
	switch {
	case c.F != history.Read:
		return false
	case c.Output.Value != history.Absent:
		return !slices.ContainsFunc(calls, func(w *Call) bool { return w.Value == c.Output.Value })
	default:
		isOwnWrite := func(w *Call) bool {
			return w.F == history.Write && w.Err == nil && w.Client == c.Client && w.End < c.At
		}
		return !p.readsMayLag && slices.ContainsFunc(calls, isOwnWrite)
	}
}

// statesMax bounds an orderSearch.
const statesMax = 2000

// orderSearch looks for a legal order of the calls on one key, depth first (Wing and Gong 1993). A transaction counts
// with its steps on that key, since a strictly serializable history is linearizable on each key.
type orderSearch struct {
	contract
	calls    []*Call
	key      string
	isPlaced []byte          // by call; 1 if it is in the order so far
	seen     map[string]bool // the pairs of isPlaced and state that were tried
}

// extend reports whether the order so far, which leaves the object o, can be completed. A call of unknown outcome may
// stay out. It also reports true if it gives up.
func (s *orderSearch) extend(o object) bool {
	firstEnd := present
	for i, c := range s.calls {
		if s.isPlaced[i] == 0 && c.Err == nil {
			firstEnd = min(firstEnd, c.End)
		}
	}
	if firstEnd == present || len(s.seen) > statesMax {
		return true
	}

	id := fmt.Sprint(string(s.isPlaced), o.value, o.items, o.text, o.number, o.held, o.balances)
	if s.seen[id] {
		return false
	}
	s.seen[id] = true

	for i, c := range s.calls {
		// With lagging reads, transactions are only serializable, so that none is bound to its time.
		isRefusedSwap := c.F == history.CAS && c.Err == nil && !c.Output.Swapped // the promise counts it as a read
		isTimeless := s.readsMayLag && (c.F == history.Txn || c.ReadOnly() || isRefusedSwap)
		if s.isPlaced[i] == 1 || c.At > firstEnd && !isTimeless {
			continue
		}
		next := s.successors(o.clone(), c)
		s.isPlaced[i] = 1
		isComplete := slices.ContainsFunc(next, s.extend)
		s.isPlaced[i] = 0

		// A read that is legal here can be moved here in any complete order. So if it leads to none, there is none.
		if isComplete || len(next) > 0 && c.ReadOnly() {
			return isComplete
		}
	}
	return false
}

// successors returns the states in which the call can leave o, given its result. There are none if it is illegal there.
// Revisions are ignored.
func (s *orderSearch) successors(o object, c *Call) []object {
	result, isUnknown, isLegal := c.Output.Value, c.Err != nil, true
	switch c.F {
	case history.Txn:
		isLegal = s.applyTransaction(&o, c)
	case history.Dequeue:
		return dequeueSuccessors(o, c)
	case history.Drain:
		isLegal = isUnknown || haveSameElements(history.List(o.items...), result)
		o.items = nil
	case history.Generate: // any new ID will do
		isLegal = !isUnknown && !slices.Contains(o.items, result)
		o.items = slices.Sorted(slices.Values(append(o.items, result)))
	case history.Acquire: // any higher token will do, and a lease may expire at any time
		isLegal = (!o.held || o.kind == history.OnLease) && (result == history.Absent || integer(result) > o.number)
		o.held, o.number = true, max(o.number, integer(result))
	case history.Release:
		o.held = false
	default:
		out, _ := o.apply(c.Request) // only locks refuse
		isLegal = isUnknown || out.Swapped == c.Output.Swapped && isSameResult(o.kind, out.Value, result)
	}

	if !isLegal {
		return nil
	}
	if o.kind == history.OnSet || o.kind == history.OnQueue { // the order does not matter, so equal states must look equal
		o.items = slices.Sorted(slices.Values(o.items))
	}
	return []object{o}
}

// applyTransaction performs the steps of c on the search's key, and reports whether its reads match.
func (s *orderSearch) applyTransaction(o *object, c *Call) bool {
	performed := c.Output.Value
	if c.Err != nil {
		performed = c.Value
	}
	for m := range performed.Micros() {
		if m.Key != s.key {
			continue
		}
		if found := o.applyMicro(m); m.F == history.Read && c.Err == nil && found != m.Value {
			return false
		}
	}
	return true
}

// dequeueSuccessors is [orderSearch.successors] for a dequeue, which may take any element.
func dequeueSuccessors(o object, c *Call) (next []object) {
	if c.Err == nil && c.Output.Value == history.Absent && len(o.items) == 0 {
		return []object{o}
	}
	for i, item := range o.items {
		if c.Err != nil || item == c.Output.Value {
			next = append(next, object{kind: o.kind, items: slices.Concat(o.items[:i], o.items[i+1:])})
		}
	}
	return next
}

// isSameResult reports whether a client may get the result got if the object returns want.
func isSameResult(kind history.Object, want, got history.Value) bool {
	switch {
	case kind == history.OnSet && want.IsList():
		return haveSameElements(want, got)
	case kind == history.OnLog && want.IsList(): // a poll may stop after any entry
		all, some := slices.Collect(want.Elements()), slices.Collect(got.Elements())
		return len(some) <= len(all) && slices.Equal(some, all[:len(some)]) && (len(some) > 0 || len(all) == 0)
	default:
		return want == got
	}
}

func haveSameElements(a, b history.Value) bool {
	return slices.Equal(slices.Sorted(a.Elements()), slices.Sorted(b.Elements()))
}
