package consistency

import (
	"cmp"
	"fmt"
	"slices"

	"senkei/checker"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// This file prepares a register history for the checks in this package. Those checks need to know the order of
// each process's operations, and which write each read saw.
//
// A read is linked to a write only if no other write could have stored the value that the read returned,
// because a guess could produce a false violation. A write of unknown outcome is left out if nobody read its
// value.

// access is an operation that may have taken effect, with the value that it found and the value that it
// stored. A read only finds a value, and a write only stores a value. A successful compare-and-set does both.
type access struct {
	op            *history.Op
	session       int
	index         int // within its session, from 1
	key           int
	reads, stores bool
	found, stored history.Value
	// foundID and storedID are integer IDs for the values in the fields "found" and stored. Each distinct
	// pair of key and value has its own ID.
	foundID, storedID int
	// source is the index in record.accesses of the write whose value this operation read. It is the constant
	// "initial" if the operation read the key's initial value. It is unknownSource if the operation reads
	// nothing, or if the history does not tell which write it saw.
	source int
	// uncertain is true for an unacknowledged write if somebody read its value, but that does not prove that
	// the write took effect. There are two such cases:
	//
	//   - Another write, or the initial state, could have supplied the same value.
	//   - The only readers are compare-and-sets that may not have taken effect themselves.
	uncertain bool
}

const (
	initial       = -1 // the access read the key's initial value
	unknownSource = -2 // the access is not a read, or its source is unknown
)

// keyValue is one value of one key.
type keyValue struct {
	key   int
	value history.Value
}

// writers says where each value may have come from. writers[id] lists the writes of the value with that ID, as
// indices in record.accesses. If the value is the initial value of its key, the list also includes the sentinel
// "initial" (-1).
type writers [][]int

// impossibility records an access whose result cannot occur in any order of the operations, such as a read of
// a value that nobody wrote.
type impossibility struct {
	access int
	why    string
	denied []history.Op // the failed or refused request that was to store the value, if why names one
}

// record is a register history in the form that the checks in this package need. It keeps only the operations
// that may have taken effect, which we call accesses. The accesses of one process form a session. Where
// possible, each read is linked to the write whose value it returned.
type record struct {
	recorded   []history.Op // all operations, including those that failed
	accesses   []access
	sessions   [][]int // by session: indices into accesses, in invocation order
	keys       int
	initialIDs []int // by key: the value ID of its initial value
	writers    writers
	// impossible lists the operations whose results are wrong however the history is ordered. One kind is a
	// read of a value that nobody wrote. The other is a compare-and-set that was refused, although the store's
	// reply says that the current value was the expected one.
	impossible []impossibility
	ambiguous  string // why not every value can be traced to one write; empty if all can
}

// recordBytesPerOp estimates the memory that a record needs for each operation that it holds. It includes a
// share of the per-key state that the checks build.
const recordBytesPerOp = 384

// newRecord builds the record of ops, which must be sorted by Invoke. "first" holds the initial values of the
// keys.
func newRecord(ops []history.Op, first history.Initial) *record {
	accesses, starts, valueCount := possibleAccesses(ops, first)
	certain, maybe := findEffective(accesses, writersOf(accesses, valueCount, starts))
	r := &record{recorded: ops}
	sessions, keys := map[history.Process]int{}, map[int]int{}
	for i, a := range accesses {
		if !certain[i] && !maybe[i] {
			continue
		}
		a.uncertain = !certain[i]
		start := starts[a.key]
		a.key = intern(keys, a.key)
		if a.key == len(r.initialIDs) {
			r.initialIDs = append(r.initialIDs, start)
		}
		a.session = intern(sessions, a.op.Process)
		if a.session == len(r.sessions) {
			r.sessions = append(r.sessions, nil)
		}
		r.sessions[a.session] = append(r.sessions[a.session], len(r.accesses))
		a.index = len(r.sessions[a.session])
		accesses[len(r.accesses)] = a
		r.accesses = accesses[:len(r.accesses)+1]
	}
	r.keys = len(keys)
	r.writers = writersOf(r.accesses, valueCount, r.initialIDs)
	for i := range r.accesses {
		r.traceRead(i)
	}
	return r
}

// possibleAccesses converts ops to accesses. It skips failed operations and unanswered reads. "first" holds
// the initial values of the keys.
//
// It also assigns an integer ID to each distinct pair of key and value. starts[k] is the ID of key k's
// initial value, and valueCount is the number of IDs assigned.
func possibleAccesses(ops []history.Op, first history.Initial) (accesses []access, starts []int, valueCount int) {
	keys, numbers := map[string]int{}, make(map[keyValue]int, len(ops)/2)
	accesses = make([]access, 0, len(ops))
	for i := range ops {
		op := &ops[i]
		isUnansweredRead := op.Outcome == history.Unknown && op.In.F == history.Read
		if op.Outcome == history.Failed || isUnansweredRead {
			continue
		}
		a := access{op: op, source: unknownSource, key: intern(keys, op.In.Key)}
		if a.key == len(starts) {
			starts = append(starts, intern(numbers, keyValue{a.key, first.Of(op.In.Key)}))
		}
		a.reads, a.found, a.stores, a.stored = effects(op)
		if a.reads {
			a.foundID = intern(numbers, keyValue{a.key, a.found})
		}
		if a.stores {
			a.storedID = intern(numbers, keyValue{a.key, a.stored})
		}
		accesses = append(accesses, a)
	}
	return accesses, starts, len(numbers)
}

// intern returns the ID of name. It assigns the next free ID to a new name.
func intern[K comparable](names map[K]int, name K) int {
	n, ok := names[name]
	if !ok {
		n = len(names)
		names[name] = n
	}
	return n
}

// effects returns what op did to its register, assuming that op took effect. If reads is
// true, op observed the value "found". If stores is true, op wrote the value stored. Both are true for a
// compare-and-set that swapped, or whose outcome is unknown.
func effects(op *history.Op) (reads bool, found history.Value, stores bool, stored history.Value) {
	mayHaveSwapped := op.Outcome == history.Unknown || op.Out.Swapped
	swaps := op.In.F == history.CAS && mayHaveSwapped
	stores = op.In.F == history.Write || swaps
	if stores {
		stored = op.In.Value
	}
	reads = op.In.F != history.Write
	if reads {
		found = op.Out.Value
		if swaps {
			found = op.In.Expect
		}
	}
	return reads, found, stores, stored
}

func writersOf(accesses []access, valueCount int, starts []int) writers {
	w := make(writers, valueCount)
	for _, start := range starts {
		w[start] = append(w[start], initial)
	}
	for i, a := range accesses {
		if a.stores {
			w[a.storedID] = append(w[a.storedID], i)
		}
	}
	return w
}

// findEffective works out which operations took effect. An acknowledged operation did. A write of unknown
// outcome did too if somebody read its value, and no other write could have supplied that value.
//
// Both results are indexed like accesses. certain[i] is true if operation i must have taken effect. maybe[i]
// is true if it is not certain, but somebody may have read its value. If neither is true, nobody observed the
// operation, and the caller drops it.
func findEffective(accesses []access, writers writers) (certain, maybe []bool) {
	certain, maybe = make([]bool, len(accesses)), make([]bool, len(accesses))
	// propagate follows the reads in start back to the writes that may have supplied their values, and marks
	// those writes. A marked compare-and-set has itself read a value, so it is followed in turn. If onlyUnique
	// is set, a value with several possible writers is not followed.
	propagate := func(marked []bool, start []int, onlyUnique bool) {
		for len(start) > 0 {
			a := accesses[start[0]]
			start = start[1:]
			if !a.reads {
				continue
			}
			at := writers[a.foundID]
			if onlyUnique && len(at) > 1 {
				continue
			}
			for _, w := range at {
				if w != initial && !certain[w] && !marked[w] {
					marked[w] = true
					start = append(start, w)
				}
			}
		}
	}
	var all []int
	for i, a := range accesses {
		if a.op.Outcome == history.OK {
			certain[i] = true
			all = append(all, i)
		}
	}
	// An acknowledged operation took effect. If it read a value that only one write could have stored, then
	// that write took effect too.
	propagate(certain, slices.Clone(all), true)
	for i := range accesses {
		if certain[i] && accesses[i].op.Outcome != history.OK {
			all = append(all, i)
		}
	}
	// Follow the reads back to their writes a second time, now including the values that have several possible
	// writers. We cannot tell which of those writers took effect, so mark them all in maybe.
	propagate(maybe, all, false)
	return certain, maybe
}

// traceRead finds the write whose value access i returned, and stores it in the access's source field. This
// succeeds only if the value has exactly one possible writer. If the value has no writer or several,
// traceRead notes that in r.impossible or r.ambiguous.
func (r *record) traceRead(i int) {
	a := &r.accesses[i]
	if !a.reads || a.uncertain {
		return
	}
	if a.op.In.F == history.CAS && !a.stores && a.found == a.op.In.Expect {
		why := fmt.Sprintf("%s's compare-and-set of %s was refused although it found %s, as it expected",
			r.processName(i), showKey(a.op.In.Key), a.found)
		r.impossible = append(r.impossible, impossibility{access: i, why: why})
	}
	switch from := r.writers[a.foundID]; {
	case len(from) == 0, len(from) == 1 && from[0] == i:
		why := fmt.Sprintf("%s %s, which nobody else wrote", r.processName(i), r.describeRead(i))
		if a.found == history.Absent {
			why = fmt.Sprintf("%s %s, which never was empty", r.processName(i), r.describeRead(i))
		}

		var denied []history.Op
		if len(r.impossible) == 0 && a.found != history.Absent { // only the first is told, and each search takes a pass
			denied = r.findDenied(a)
		}
		for _, op := range denied {
			outcome := "was refused"
			if op.Outcome == history.Failed {
				outcome = "failed"
			}
			why = fmt.Sprintf("%s %s, although %s %s", r.processName(i), r.describeRead(i), op.Request(), outcome)
		}
		r.impossible = append(r.impossible, impossibility{i, why, denied})
		r.ambiguous = cmp.Or(r.ambiguous, why+", so how old that version is cannot be told")
	case len(from) == 1:
		a.source = from[0]
	default:
		r.ambiguous = cmp.Or(r.ambiguous, fmt.Sprintf(
			"%s was written more than once to %s, so which of these writes was read cannot be told",
			a.found, showKey(a.op.In.Key)))
	}
}

// findDenied returns the first request to store the value that a found, as a list of at most one. The value must have no
// possible writer, so that request failed or was refused.
func (r *record) findDenied(a *access) []history.Op {
	for _, op := range r.recorded {
		isDenied := op.Outcome == history.Failed || op.WasReadOnly()
		if isDenied && op.In.Key == a.op.In.Key && op.In.Value == a.found && op.ID != a.op.ID {
			return []history.Op{op}
		}
	}
	return nil
}

// describeRead describes what access i read, without naming the process. An example is "read 1 from x".
func (r *record) describeRead(i int) string {
	a := r.accesses[i]
	switch {
	case a.op.In.F == history.Read:
		return fmt.Sprintf("read %s from %s", a.found, showKey(a.op.In.Key))
	case a.stores:
		return fmt.Sprintf("replaced %s by %s in %s", a.found, a.stored, showKey(a.op.In.Key))
	default:
		return fmt.Sprintf("found %s in %s", a.found, showKey(a.op.In.Key))
	}
}

// describeWrite describes what access i wrote, without naming the process. An example is "wrote 1 to x".
func (r *record) describeWrite(i int) string {
	a := r.accesses[i]
	return fmt.Sprintf("wrote %s to %s", a.stored, showKey(a.op.In.Key))
}

// processName names the process of access i.
func (r *record) processName(i int) string { return r.accesses[i].op.ClientName() }

// ops returns the operations of the given accesses, without duplicates. It skips negative indices, such as
// the constants "initial" and unknownSource.
func (r *record) ops(accesses ...int) []history.Op {
	var ops []history.Op
	var done []int
	for _, i := range accesses {
		if i >= 0 && !slices.Contains(done, i) {
			done = append(done, i)
			ops = append(ops, *r.accesses[i].op)
		}
	}
	return ops
}

// invalidVerdict returns an Invalid verdict with the given accesses as evidence, in the order given.
func (r *record) invalidVerdict(model, reason string, accesses ...int) Verdict {
	return Verdict{Model: model, Status: checker.Invalid, Reason: textfmt.Sentence(reason), Ops: r.ops(accesses...)}
}

// showKey names the register of a key. A history without keys has only one.
func showKey(key string) string { return cmp.Or(key, "the register") }
