package damage

import (
	"maps"
	"slices"

	"senkei/history"
)

// This file defines the isolation levels. Each needs one order of the commits, and they differ in the states that a
// transaction may read.

// level returns the isolation level that follows from the run's promise.
func (r run) level() string {
	switch {
	case r.test.Level == "read-committed" && r.hasLists():
		return "pl-2"
	case r.test.Level != "" && r.isJudged():
		return string(r.test.Level)
	case r.test.Level != "":
		return "session-snapshot-isolation" // the weakest level for lists that implies it
	case r.isWeak():
		return "session-serializable"
	case r.test.StaleReads:
		return "serializable"
	default:
		return "strict-serializable"
	}
}

func (r run) hasLists() bool {
	return r.workload.Name == "txn-append" || r.workload.Name == "long-fork"
}

func (r run) isIsolated() bool {
	switch r.level() {
	case "strict-serializable":
		return r.isLinearizable()
	case "session-serializable":
		return hasOrder(r.Ops, inSession, r.atomically)
	case "serializable":
		return hasOrder(r.Ops, inAnyOrder, r.atomically)
	case "strong-snapshot-isolation":
		return hasOrder(r.Ops, inRealTime, r.fromSnapshot(inRealTime))
	case "session-snapshot-isolation":
		return hasOrder(r.Ops, inSession, r.fromSnapshot(inSession))
	case "snapshot-isolation":
		return hasOrder(r.Ops, inAnyOrder, r.fromSnapshot(inAnyOrder))
	case "causal", "read-atomic", "read-committed":
		return hasOrder(r.Ops, inSession, r.fromCommitted)
	case "pl-2":
		return hasOrder(r.Ops, inAnyOrder, r.fromCommitted)
	default:
		panic("damage: no definition of the level " + r.level())
	}
}

// commit returns the one way in which a transaction's writes follow an order.
func commit(order []step, txn history.Op) []step {
	return []step{{Op: txn, after: executeTransaction(stateAfter(order), txn.In).next}}
}

// fromSnapshot lets a transaction read one earlier state, which has all transactions that precede it or that write one
// of the same keys.
func (r run) fromSnapshot(precedes precedence) semantics {
	return func(order []step, txn history.Op) []step {
		for snapshot := order; len(r.atomically(snapshot, txn)) == 0; snapshot = snapshot[:len(snapshot)-1] {
			if len(snapshot) == 0 {
				return nil
			}
			last := snapshot[len(snapshot)-1].Op
			conflicts := slices.ContainsFunc(writtenKeys(txn), func(key string) bool { return slices.Contains(writtenKeys(last), key) })
			if conflicts || precedes(last, txn) {
				return nil
			}
		}
		return commit(order, txn)
	}
}

// fromCommitted lets each read find another earlier state. Above PL-2, that state must have the writes of the
// transactions that the read knows of (Biswas and Enea, "On the complexity of checking transactional consistency", 2019).
func (r run) fromCommitted(order []step, txn history.Op) []step {
	steps := slices.Collect(txn.Out.Value.Micros())
	for i, read := range steps {
		if read.F != history.Read {
			continue
		}

		oldest := 0
		for _, known := range r.knownTo(order, txn, i) {
			oldest = max(oldest, known+1)
		}
		isFound := false
		for n := oldest; n <= len(order); n++ {
			upToRead := executeTransaction(stateAfter(order[:n]), history.Input{Value: history.Transaction(steps[:i]...)})
			isFound = isFound || upToRead.next[read.Key].value == read.Value
		}
		if !isFound {
			return nil
		}
	}
	return commit(order, txn)
}

// knownTo returns the places in the order of the transactions that the ith step of txn must not miss.
func (r run) knownTo(order []step, txn history.Op, i int) []int {
	known := map[int]bool{}
	var learn func(reader history.Op, steps []history.Micro)
	learn = func(reader history.Op, steps []history.Micro) {
		for place, other := range order {
			isRead := slices.ContainsFunc(steps, func(m history.Micro) bool {
				write := history.Micro{F: history.Write, Key: m.Key, Value: m.Value}
				return m.F == history.Read && slices.Contains(slices.Collect(other.In.Value.Micros()), write)
			})
			isOwn := inSession(other.Op, reader) && r.level() != "read-committed"
			if known[place] || !isRead && !isOwn {
				continue
			}
			known[place] = true
			if r.level() == "causal" {
				learn(other.Op, slices.Collect(other.Out.Value.Micros()))
			}
		}
	}

	steps := slices.Collect(txn.Out.Value.Micros())
	switch r.level() {
	case "pl-2":
	case "read-committed":
		learn(txn, steps[:i])
	default:
		learn(txn, steps)
	}
	return filter(slices.Sorted(maps.Keys(known)), func(place int) bool {
		return slices.Contains(writtenKeys(order[place].Op), steps[i].Key)
	})
}

func writtenKeys(txn history.Op) (keys []string) {
	for m := range txn.In.Value.Micros() {
		if m.F != history.Read {
			keys = append(keys, m.Key)
		}
	}
	return keys
}

// singleKeyed replaces each transaction by its steps, which keep its outcome and its times.
func singleKeyed(ops []history.Op) (all []history.Op) {
	for _, op := range ops {
		if op.In.F != history.Txn {
			all = append(all, op)
			continue
		}
		for m := range op.Done().Micros() {
			part := op
			part.In, part.Out = history.Input{F: m.F, Key: m.Key, Value: m.Value}, history.Output{}
			if m.F == history.Read {
				part.In.Value, part.Out.Value = history.Absent, m.Value
			}
			all = append(all, part)
		}
	}
	return all
}
