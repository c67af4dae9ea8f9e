package isolation

import (
	"slices"

	"senkei/history"
	"senkei/history/txn"
)

// This file holds the last stage of newRecord: it traces each read to the version of the key that it saw. A
// read that no order of transactions can explain, such as a read of an aborted write, is recorded as a Flaw.

// traceReads works out which version of a key each read of a committed transaction saw, and what that reveals
// about the order of the versions. If a read is impossible in any order of the transactions, as a read of an
// aborted write is, traceReads adds it to r.flaws.
func (r *record) traceReads() {
	r.next = append([]keyVersion(nil), r.nextInList...)
	flawed := r.flawedReads(r.addFlaw)
	reads := 0
	for _, op := range r.h.Ops {
		if op.Kind() == txn.Read {
			reads++
		}
	}
	all := make([]versionRead, 0, reads)
	wrote, read, found := newKeyScratch(len(r.h.Keys)), newKeyScratch(len(r.h.Keys)), newKeyScratch(len(r.h.Keys))
	for i := range r.h.Txns {
		if r.h.Txns[i].Outcome != txn.Committed {
			continue
		}
		reader, ops := int32(i), r.h.OpsOf(int32(i))
		for n, op := range ops {
			own := wrote.of(reader, op.Key())
			if op.Kind() == txn.Write {
				*own = op.Version
				continue
			}
			missedOwnWrite, wrong := flawed[r.h.Txns[i].First+uint32(n)]
			if wrong && !missedOwnWrite {
				continue
			}
			if *own != none && !r.h.Lists {
				if op.Version == *own {
					continue
				}
				missedOwnWrite = true
				r.addFlaw(Internal, reader, n, none)
			}
			s, ok := r.traceRead(reader, n, op, missedOwnWrite)
			first, again := read.of(reader, op.Key()), found.of(reader, op.Key())
			if before := *again; before != none && before != op.Version+1 {
				r.addFlaw(Unrepeatable, reader, n, none, r.firstDifference(before-1, op)...)
			}
			*again = op.Version + 1 // offset by 1, to keep txn.Nothing distinct from none
			if !ok || *first == s {
				continue
			}
			if *first == none {
				*first = s
			}
			all = append(all, versionRead{s, reader})
		}
		// If the transaction read a key and then wrote it, the new version directly follows the one that it
		// read.
		for _, op := range ops {
			if op.Kind() == txn.Write {
				r.linkUpdate(*read.of(reader, op.Key()), r.versionWrittenBy(reader, op), reader, op.Version)
			}
		}
	}
	r.findAbortedInIncompatible()
	r.indexReaders(all)
	r.hasPredecessor, r.lastKnown = make([]bool, len(r.writer)), make([]keyVersion, len(r.h.Keys))
	for _, next := range r.next {
		if next != none {
			r.hasPredecessor[next] = true
		}
	}
	for k := range r.lastKnown {
		r.lastKnown[k] = r.endOfSequence(keyVersion(k))
	}
}

// findAbortedInIncompatible adds a flaw for each incompatible read that has an element of an aborted transaction. Such a
// read cannot be traced to a version, but the aborted element is often the reason why it disagrees with the other reads.
func (r *record) findAbortedInIncompatible() {
	if r.flawCount[Incompatible] == 0 {
		return
	}

	type element struct {
		key   int32
		value history.Value
	}
	aborted := map[element]int32{}
	for i, v := range r.h.Versions {
		if v.Writer >= 0 && r.h.Txns[v.Writer].Outcome == txn.Aborted {
			aborted[element{v.Key, history.Value(r.h.Show(v.Value))}] = int32(i)
		}
	}

	for _, f := range r.h.Flaws {
		if f.Kind != txn.Incompatible {
			continue
		}
		op, found := r.h.Ops[f.Op], int32(none)
		if at := r.abortedAt[op.Key()]; at < op.Version { // the reads still agree there
			found = r.h.Orders[op.Key()][at]
		}
		for value := range f.Rest.Elements() {
			if v, ok := aborted[element{op.Key(), value}]; ok && found == none {
				found = v
			}
		}

		if found != none {
			reader := r.h.TxnOf(f.Op)
			r.addFlaw(AbortedRead, reader, int(f.Op)-int(r.h.Txns[reader].First), r.h.Versions[found].Writer, found)
		}
	}
}

// endOfSequence returns the last version in the unbroken sequence of writes that begins with version s. For
// example, if B is known to directly follow A, and C to directly follow B, then the sequence that begins with A
// ends with C.
func (r *record) endOfSequence(s keyVersion) keyVersion {
	for r.next[s] != none {
		s = r.next[s]
	}
	return s
}

// withoutAtomicUpdates returns a copy of r for the levels below snapshot isolation. At those levels, a
// read-modify-write is not atomic: another write may fall between a transaction's read and its write.
//
// For example, say that T1 reads the initial state of x, and then writes x. r concludes that T1's write
// precedes all other writes to x, but the copy does not. The two differ only in the field lastKnown.
func (r *record) withoutAtomicUpdates() *record {
	with := *r
	// Recompute lastKnown from direct evidence alone, which is the order of the elements in reads of lists.
	with.lastKnown = make([]keyVersion, len(r.lastKnown))
	for k := range with.lastKnown {
		end := keyVersion(k)
		for r.nextInList[end] != none {
			end = r.nextInList[end]
		}
		with.lastKnown[k] = end
	}
	return &with
}

// firstDifference finds the list element to show when a transaction read a key twice and got different results.
// For [1] and [1, 2, 3], that is the element 2. The first read returned length elements, and op is the second
// read.
//
// The result is ready for Flaw.Versions: a slice with the element's index in History.Versions, or nil if the
// key is not a list.
func (r *record) firstDifference(length int32, op txn.Op) []int32 {
	if !r.h.Lists {
		return nil
	}
	// A read of a list stores its length in op.Version. The reads first differ just past the end of the shorter
	// one.
	return []int32{r.h.Orders[op.Key()][min(length, op.Version)]}
}

// linkUpdate records that the transaction writer read the version "before" of a key, and then wrote the
// version "after". value is the value that it wrote, as an index in History.Versions.
//
// Normally this means that "after" directly follows "before", so linkUpdate sets r.next[before]. But if another
// transaction has also read and overwritten "before", linkUpdate records a lost update instead.
func (r *record) linkUpdate(before, after keyVersion, writer, value int32) {
	switch {
	case before == none, after == none, before == after:
		// There is no pair of versions to link. For example, the transaction wrote the key without reading it
		// first, so we cannot tell which version it overwrote.
		return
	case r.isOrderedByReads(after):
		// Some read returned the element that the transaction appended, so we already know its place in the
		// list.
		return
	case r.next[before] == none:
		r.next[before] = after
	case r.next[before] != after && !r.isOrderedByReads(r.next[before]):
		other := r.writer[r.next[before]]
		otherWrite := r.findOp(other, txn.Write, r.key[before], none)
		r.addFlaw(LostUpdate, writer, none, other, r.h.Ops[otherWrite].Version, value)
	}
}

// isOrderedByReads reports whether the keys are lists and the reads show exactly where version s stands in its
// list. That is true of the initial state, and of any append whose element appears in a read.
func (r *record) isOrderedByReads(s keyVersion) bool {
	return r.h.Lists && s != none && int(s) < r.firstUnordered
}

// flawedReads returns the reads in History.Flaws, which returned an impossible list, as a map keyed by index in
// History.Ops. It also calls report for each of them, unless report is nil.
//
// To test whether a read is flawed, check whether the map has its key. The value only tells the kind of flaw:
// true means that the read missed its own transaction's writes.
func (r *record) flawedReads(report func(a Anomaly, i int32, op int, other int32, versions ...int32)) map[uint32]bool {
	missesOwnWrite := make(map[uint32]bool, len(r.h.Flaws))
	for _, f := range r.h.Flaws {
		i := r.h.TxnOf(f.Op)
		kind := Internal
		switch f.Kind {
		case txn.Duplicate:
			kind = Duplicate
		case txn.Incompatible:
			kind = Incompatible
		}
		missesOwnWrite[uint32(f.Op)] = kind == Internal
		other := int32(none)
		if f.Other >= 0 {
			other = r.h.TxnOf(f.Other)
		}
		versions := slices.DeleteFunc([]int32{f.Element, f.Instead}, func(v int32) bool { return v < 0 })
		if report != nil {
			report(kind, i, int(uint32(f.Op)-r.h.Txns[i].First), other, versions...)
		}
	}
	return missesOwnWrite
}

// traceRead returns the version of the key that op saw. op is a read, and is operation n of the transaction
// reader. The caller sets missedOwnWrite if the read has already been reported for missing its transaction's
// own write.
//
// traceRead returns false in two cases:
//
//   - The read saw something that it must not see, such as an aborted write. traceRead adds this to r.flaws.
//   - Several transactions wrote the value, so the writer is unknown. traceRead sets r.ambiguity.
func (r *record) traceRead(reader int32, n int, op txn.Op, missedOwnWrite bool) (keyVersion, bool) {
	v := op.Version
	if r.h.Lists {
		if v == 0 {
			return op.Key(), true
		}
		at := min(v-1, r.abortedAt[op.Key()])
		if garbage := r.garbageAt[op.Key()]; garbage < v {
			at = garbage
		}
		v = r.h.Orders[op.Key()][at]
	} else if v == txn.Nothing {
		return op.Key(), true
	}
	switch w := r.h.Versions[v].Writer; {
	case w == txn.Nobody:
		r.addFlaw(Garbage, reader, n, none, v)
	case w == txn.Several:
		r.noteAmbiguous(v)
	case w == reader:
		// The transaction read a value that it writes itself. If that write comes after the read, the read saw
		// the future, so we report the anomaly Future.
		//
		// If the write comes before the read, as in "write 1, write 2, read 1", the read is merely stale, and
		// the caller has already reported it.
		written := missedOwnWrite && slices.Contains(r.h.OpsOf(reader)[:n], txn.OpOf(txn.Write, op.Key(), v))
		if !written {
			r.addFlaw(Future, reader, n, none, v)
		}
	case r.h.Txns[w].Outcome == txn.Aborted:
		r.addFlaw(AbortedRead, reader, n, w, v)
	case r.intermediate[v]:
		r.addFlaw(Intermediate, reader, n, w, v)
	default:
		return r.versionOfValue[v], true
	}
	return none, false
}

func (r *record) indexReaders(all []versionRead) {
	e := newAdjacency(len(r.writer), func(add func(version, reader int32)) {
		for _, s := range all {
			add(s.version, s.reader)
		}
	})
	r.offsets, r.readers = e.offsets, e.neighbours
}
