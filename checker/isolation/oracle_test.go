package isolation

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"senkei/history"
	"senkei/history/txn"
)

// tx is a transaction as the oracle sees it.
type tx struct {
	client     int
	begin, end int // positions in the history
	outcome    txn.Outcome
	ops        []history.Micro
}

// oracle decides a level by brute force, trying every order. It shares no logic with the checker.
type oracle struct {
	lists bool
	txs   []tx
}

// allows reports whether a level allows the history.
func (o oracle) allows(l Level) bool {
	var maybe, all []int
	for i, t := range o.txs {
		switch t.outcome {
		case txn.Committed:
			all = append(all, i)
		case txn.Unknown:
			maybe = append(maybe, i)
		}
	}
	for set := range 1 << len(maybe) { // any of them may have had no effect
		txns := slices.Clone(all)
		for n, i := range maybe {
			if set>>n&1 == 1 {
				txns = append(txns, i)
			}
		}
		if s, ok := shapes[l]; ok && s.snapshots {
			if o.snapshots(s.order, txns) {
				return true
			}
		} else if o.anyPermutation(txns, func(order []int) bool {
			if ok {
				return o.serial(s.order, order)
			}
			return o.commits(l, order)
		}) {
			return true
		}
	}
	return false
}

// anyPermutation reports whether good holds for any permutation of txns.
func (o oracle) anyPermutation(txns []int, good func([]int) bool) bool {
	var try func(n int) bool
	try = func(n int) bool {
		if n == len(txns) {
			return good(txns)
		}
		for i := n; i < len(txns); i++ {
			txns[n], txns[i] = txns[i], txns[n]
			if try(n + 1) {
				return true
			}
			txns[n], txns[i] = txns[i], txns[n]
		}
		return false
	}
	return try(0)
}

// before reports whether a has to come before b.
func (o oracle) before(by orderConstraint, a, b int) bool {
	x, y := o.txs[a], o.txs[b]
	switch by {
	case bySession:
		return x.client == y.client && x.begin < y.begin && x.outcome != txn.Unknown
	case byTime:
		return x.outcome == txn.Committed && x.end < y.begin
	default:
		return false
	}
}

func (o oracle) fits(by orderConstraint, order []int) bool {
	for n, a := range order {
		for _, b := range order[n+1:] {
			if o.before(by, b, a) {
				return false
			}
		}
	}
	return true
}

// execute runs a transaction against store. It returns false if a read gets a different result than
// the recorded one.
func (o oracle) execute(store map[string]string, t tx) (map[string]string, bool) {
	after := map[string]string{}
	for k, v := range store {
		after[k] = v
	}
	for _, op := range t.ops {
		switch {
		case op.F == history.Read:
			if t.outcome == txn.Committed && formatResult(op.Value) != after[op.Key] {
				return nil, false
			}
		case o.lists:
			after[op.Key] = strings.TrimPrefix(after[op.Key]+","+string(op.Value), ",")
		default:
			after[op.Key] = string(op.Value)
		}
	}
	return after, true
}

// formatResult formats a read's result, with commas between the elements of a list.
func formatResult(v history.Value) string {
	if v == history.Absent {
		return ""
	}
	return strings.Trim(string(v), "[]")
}

func (o oracle) serial(by orderConstraint, order []int) bool {
	if !o.fits(by, order) {
		return false
	}
	store, ok := map[string]string{}, true
	for _, i := range order {
		if store, ok = o.execute(store, o.txs[i]); !ok {
			return false
		}
	}
	return true
}

// snapshots tries every order of starts and commits.
func (o oracle) snapshots(by orderConstraint, txns []int) bool {
	type change struct {
		store map[string]string
		wrote map[string]bool
	}
	started, committed := map[int]int{}, map[int]bool{}
	log := []change{{store: map[string]string{}}}
	var try func() bool
	try = func() bool {
		if len(committed) == len(txns) {
			return true
		}
		for _, i := range txns {
			at, ok := started[i]
			switch {
			case committed[i]:
			case !ok:
				if slices.ContainsFunc(txns, func(j int) bool { return !committed[j] && o.before(by, j, i) }) {
					continue
				}
				if _, ok := o.execute(log[len(log)-1].store, o.txs[i]); !ok {
					continue
				}
				started[i] = len(log)
				if try() {
					return true
				}
				delete(started, i)
			default:
				next := change{map[string]string{}, map[string]bool{}}
				after, _ := o.execute(log[at-1].store, o.txs[i])
				for k, v := range log[len(log)-1].store {
					next.store[k] = v
				}
				conflict := false
				for _, op := range o.txs[i].ops {
					if op.F != history.Read {
						next.store[op.Key], next.wrote[op.Key] = after[op.Key], true
						conflict = conflict || slices.ContainsFunc(log[at:], func(c change) bool {
							return c.wrote[op.Key]
						})
					}
				}
				if conflict {
					continue
				}
				log, committed[i] = append(log, next), true
				if try() {
					return true
				}
				log = log[:len(log)-1]
				delete(committed, i)
			}
		}
		return false
	}
	return try()
}

// commits checks a commit order against the rules of a level below snapshot isolation.
func (o oracle) commits(l Level, order []int) bool {
	if l != PL2 && !o.fits(bySession, order) {
		return false
	}
	at := map[int]int{}
	for n, i := range order {
		at[i] = n
	}
	const beginning = -1
	at[beginning] = -1
	final := func(i int, key string) (last history.Value, wrote bool) { // the last write to a register
		for _, op := range o.txs[i].ops {
			if op.F != history.Read && op.Key == key {
				last, wrote = op.Value, true
			}
		}
		return last, wrote
	}
	type read struct {
		from int
		key  string
	}
	reads := map[int][]read{}
	for _, i := range order {
		if o.txs[i].outcome != txn.Committed {
			continue
		}
		own := map[string][]string{}
		for _, op := range o.txs[i].ops {
			if op.F != history.Read {
				own[op.Key] = append(own[op.Key], string(op.Value))
				continue
			}
			mine := own[op.Key]
			if o.lists {
				if !o.prefix(order, at[i], op, mine) {
					return false
				}
				continue
			}
			if len(mine) > 0 {
				if mine[len(mine)-1] != string(op.Value) {
					return false
				}
				continue
			}
			from := beginning
			if op.Value != history.Absent {
				from = slices.IndexFunc(o.txs, func(t tx) bool {
					return slices.ContainsFunc(t.ops, func(w history.Micro) bool {
						return w.F != history.Read && w.Key == op.Key && w.Value == op.Value
					})
				})
				if from < 0 || from == i || !slices.Contains(order, from) {
					return false
				}
				if last, _ := final(from, op.Key); last != op.Value || at[from] > at[i] {
					return false
				}
			}
			reads[i] = append(reads[i], read{from, op.Key})
		}
	}
	if l == PL2 {
		return true
	}
	// sees reports whether b observes a, through its session or its reads.
	var sees func(b, a int) bool
	sees = func(b, a int) bool {
		return slices.ContainsFunc(order[:at[b]], func(c int) bool {
			direct := o.before(bySession, c, b) || slices.ContainsFunc(reads[b], func(r read) bool {
				return r.from == c
			})
			return direct && (c == a || sees(c, a))
		})
	}
	for _, i := range order {
		for n, r := range reads[i] {
			for _, other := range order {
				if _, wrote := final(other, r.key); !wrote || other == i || other == r.from {
					continue
				}
				known := false
				switch l {
				case ReadCommitted:
					known = slices.ContainsFunc(reads[i][:n], func(e read) bool { return e.from == other })
				case ReadAtomic:
					known = o.before(bySession, other, i) || slices.ContainsFunc(reads[i], func(e read) bool {
						return e.from == other
					})
				case Causal:
					known = sees(i, other)
				}
				if known && at[other] > at[r.from] {
					return false
				}
			}
		}
	}
	return true
}

// prefix reports whether a list read shows the appends of a prefix of order that precedes the reader,
// followed by the reader's own appends.
func (o oracle) prefix(order []int, reader int, op history.Micro, own []string) bool {
	found := strings.Split(formatResult(op.Value), ",")
	if formatResult(op.Value) == "" {
		found = nil
	}
	n := len(found) - len(own)
	if n < 0 || !slices.Equal(found[n:], own) {
		return false
	}
	found = found[:n]
	for _, i := range order[:reader] {
		if len(found) == 0 {
			break
		}
		for _, w := range o.txs[i].ops {
			if w.F == history.Read || w.Key != op.Key {
				continue
			}
			if len(found) == 0 || found[0] != string(w.Value) {
				return false
			}
			found = found[1:]
		}
	}
	return len(found) == 0
}

// randomHistory generates a small history from a store whose transactions may read and write at different
// moments, and then corrupts some reads.
func randomHistory(rng *rand.Rand, lists bool) oracle {
	return randomHistoryWithValues(rng, lists, 1000)
}

// randomHistoryWithValues is like randomHistory, but limits the number of distinct values written.
func randomHistoryWithValues(rng *rand.Rand, lists bool, values int) oracle {
	o := oracle{lists: lists}
	const keys = "xyz"
	next := 1
	free := make([]int, 1+rng.IntN(4)) // by client: when it may begin again
	n := 2 + rng.IntN(4)
	for range n {
		c := rng.IntN(len(free))
		begin := free[c] + rng.IntN(4)
		t := tx{client: c, begin: begin, end: begin + 1 + rng.IntN(6), outcome: txn.Committed}
		free[c] = t.end + 1
		for range 1 + rng.IntN(3) {
			op := history.Micro{F: history.Read, Key: string(keys[rng.IntN(1+rng.IntN(3))])}
			if rng.IntN(2) == 0 {
				op.F, op.Value = history.Write, history.Value(fmt.Sprint(next%values))
				if lists {
					op.F = history.Append
				}
				next++
			}
			t.ops = append(t.ops, op)
		}
		switch rng.IntN(12) {
		case 0:
			t.outcome = txn.Aborted
		case 1, 2:
			t.outcome, free[c] = txn.Unknown, 1<<20 // its client never comes back
		}
		o.txs = append(o.txs, t)
	}
	o.txs = slices.DeleteFunc(o.txs, func(t tx) bool { return t.begin >= 1<<20 })
	o.fill(rng)
	for range rng.IntN(3) {
		o.corruptRead(rng)
	}
	return o
}

// fill executes the transactions and records the results of their reads.
func (o *oracle) fill(rng *rand.Rand) {
	type moment struct {
		at, i  int
		commit bool
	}
	snapshots := rng.IntN(3)
	var moments []moment
	for i, t := range o.txs {
		if t.outcome == txn.Aborted && rng.IntN(4) > 0 {
			continue
		}
		start := t.begin*8 + rng.IntN(8*(t.end-t.begin))
		commit := start
		if snapshots > 0 {
			commit += rng.IntN(t.end*8 - start)
		}
		if snapshots == 2 {
			start = max(0, start-rng.IntN(30))
		}
		moments = append(moments, moment{start, i, false}, moment{commit, i, true})
	}
	slices.SortStableFunc(moments, func(a, b moment) int { return a.at - b.at })
	store := map[string]string{}
	for _, m := range moments {
		t := &o.txs[m.i]
		own := map[string]string{}
		for k, v := range store {
			own[k] = v
		}
		for n := range t.ops {
			op := &t.ops[n]
			switch {
			case op.F == history.Read && !m.commit:
				op.Value = history.Value(own[op.Key])
				if o.lists {
					op.Value = history.Value("[" + own[op.Key] + "]")
				}
			case op.F != history.Read && o.lists:
				own[op.Key] = strings.TrimPrefix(own[op.Key]+","+string(op.Value), ",")
			case op.F != history.Read:
				own[op.Key] = string(op.Value)
			}
			if op.F != history.Read && m.commit {
				if o.lists {
					store[op.Key] = strings.TrimPrefix(store[op.Key]+","+string(op.Value), ",")
				} else {
					store[op.Key] = string(op.Value)
				}
			}
		}
	}
}

// corruptRead replaces a read's result with a value that another operation read or wrote.
func (o *oracle) corruptRead(rng *rand.Rand) {
	i := rng.IntN(len(o.txs))
	for n := range o.txs[i].ops {
		op := &o.txs[i].ops[n]
		if op.F != history.Read {
			continue
		}
		for _, t := range o.txs {
			for _, other := range t.ops {
				if other.Key == op.Key && rng.IntN(3) == 0 {
					op.Value = other.Value
					if o.lists && other.F != history.Read {
						op.Value = "[" + other.Value + "]"
					}
				}
			}
		}
	}
}

// history converts the transactions to the checker's representation.
func (o oracle) history() *txn.History {
	type event struct {
		at     int
		begins bool
		t      *tx
	}
	var events []event
	for i := range o.txs {
		t := &o.txs[i]
		events = append(events, event{2 * t.begin, true, t}, event{2*t.end + 1, false, t})
	}
	slices.SortStableFunc(events, func(a, b event) int { return a.at - b.at })
	var b txn.Builder
	for n, e := range events {
		if err := b.Add(&txn.Event{Line: n + 1, Client: fmt.Sprint(e.t.client), Begins: e.begins,
			Outcome: e.t.outcome, Ops: e.t.ops}); err != nil {
			panic(err)
		}
	}
	h, err := b.History()
	if err != nil {
		panic(err)
	}
	return h
}
