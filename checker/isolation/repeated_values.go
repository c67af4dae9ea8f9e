package isolation

import (
	"context"
	"slices"

	"senkei/checker"
	"senkei/history/txn"
)

// This file handles histories in which several transactions wrote the same value to a register. A read of
// that value could then have come from any of these writes, which are called its possible sources.
//
// A level holds if there is some way to assign a source to each such read that satisfies the level. The
// search therefore tries the assignments, one read at a time. A read that has no source yet constrains
// nothing. So if a partial assignment already violates the level, the search need not try to complete it.
//
// For example, T1 writes x=1, T2 writes x=0, T3 writes x=1, T4 writes x=0, and then T5 reads x=1. Whether T5
// read from T1 or from T3, it missed the write of T4, so strict serializability is violated.

// sourceSearchBudget limits the work of finding out which write each read saw, when the same value was written
// more than once. Each attempt checks the whole history again, and the budget counts the operations in all
// attempts.
const sourceSearchBudget = 4_000_000

// source is one possible origin of a read's value.
type source struct {
	writer  int32 // none for the initial state
	version int32
}

// sourceProof proves that an isolation level is violated no matter which write each ambiguous read saw. It is
// a tree of cases. Each node names a read, and has one child for each write that the read may have seen (each
// source). A nil child means that the choices on the path to it already violate the level.
type sourceProof struct {
	read int32          // index in Ops
	then []*sourceProof // one child for each possible source of the read
}

// sourceSearch decides an isolation level when some reads are ambiguous, because several transactions wrote
// the value that they returned. It tries each possible writer (source) for each such read.
type sourceSearch struct {
	ctx     context.Context
	level   Level
	h       *txn.History       // a copy in which each writer has its own version; the search edits its reads
	reads   []int32            // the ambiguous reads, as indices in Ops
	sources map[int32][]source // by read, the likeliest first
	budget  int
}

// newSourceSearch prepares to check whether the history "whole" satisfies the isolation level l, when some
// values were written more than once. A read of such a value may have seen any of those writes, so the search
// must try to match each such read to a write. It works on a copy of the history.
func newSourceSearch(ctx context.Context, whole *txn.History, l Level) *sourceSearch {
	// If T1 and T2 both wrote x = 5, the history has a single entry for that value in its table of written
	// values, Versions. Work on a copy that has one entry for T1's write and another for T2's. The search can
	// then say which write a read saw just by pointing the read at one of the entries.
	h := *whole
	h.Ops, h.Versions = slices.Clone(h.Ops), slices.Clone(h.Versions)
	s := &sourceSearch{ctx: ctx, level: l, h: &h, sources: map[int32][]source{}, budget: sourceSearchBudget}
	writers := map[int32][]source{} // by repeated version
	for n, t := range h.Txns {
		own, met := map[int32]int32{}, map[int32]bool{} // by repeated version
		for m, op := range whole.OpsOf(int32(n)) {
			if op.Version == txn.Nothing || h.Versions[op.Version].Writer != txn.Several || t.Outcome == txn.Aborted {
				continue
			}
			at := int32(t.First) + int32(m)
			version, written := own[op.Version]
			if op.Kind() == txn.Write && !written {
				version, written = int32(len(h.Versions)), true
				own[op.Version] = version
				h.Versions = append(h.Versions,
					txn.Version{Key: op.Key(), Writer: int32(n), Value: h.Versions[op.Version].Value})
				writers[op.Version] = append(writers[op.Version], source{int32(n), version})
			}
			if written {
				h.Ops[at].Version = version
			} else if !met[op.Version] || !l.forbids(Unrepeatable) {
				met[op.Version] = true
				s.reads = append(s.reads, at)
			}
		}
	}
	// List the writes that each read may have seen, likeliest first:
	//
	//  1. the writers that ended before the reader ended, latest first
	//  2. the initial state, if it has the value
	//  3. the remaining writers
	for _, at := range s.reads {
		version, reader := h.Ops[at].Version, h.TxnOf(at)
		all := writers[version]
		s.budget -= len(all)
		if s.budget < 0 {
			break
		}
		split, _ := slices.BinarySearchFunc(all, reader, func(s source, i int32) int { return int(s.writer - i) })
		likely := slices.Clone(all[:split])
		slices.Reverse(likely)
		if h.IsInitial(version) {
			likely = append(likely, source{none, txn.Nothing})
		}
		s.sources[at] = append(likely, all[split:]...)
	}
	return s
}

// choose assumes that the given read saw the given write, and returns a function that undoes the assumption.
//
// Say that the read returned x = 5, and its transaction later reads x = 5 again. If the level requires
// repeatable reads, choose assumes that the later read saw the same write.
func (s *sourceSearch) choose(read int32, write source) (undo func()) {
	i := s.h.TxnOf(read)
	ops := s.h.OpsOf(i)[read-int32(s.h.Txns[i].First):]
	if !s.level.forbids(Unrepeatable) {
		ops = ops[:1]
	}
	before := slices.Clone(ops)
	for n := range ops {
		if ops[n] == before[0] {
			ops[n].Version = write.version
		}
	}
	return func() { copy(ops, before) }
}

// check checks the isolation level, given the writes that reads have been matched to so far. It ignores any
// read of a repeated value that has not been matched to a write yet.
func (s *sourceSearch) check() Verdict {
	s.budget -= len(s.h.Ops) + 32
	r := newRecord(s.h)
	r.ambiguity = ""
	return (&Analysis{r: r}).checkIgnoringAmbiguousReads(s.ctx, s.level, boundedSearch)
}

func (s *sourceSearch) isStopped() bool { return s.budget < 0 || s.ctx.Err() != nil }

// run returns the verdict on s.level. If a read's value was written several times, run first assumes that the
// read saw the most likely write, normally the latest one before it. If that does not satisfy the level, it
// tries the other ways to match reads to writes.
func (s *sourceSearch) run() Verdict {
	if s.isStopped() {
		return Verdict{}
	}
	var undo []func()
	for _, read := range s.reads {
		if sources := s.sources[read]; len(sources) > 0 {
			undo = append(undo, s.choose(read, sources[0]))
		}
	}
	if v := s.check(); v.Status == checker.Valid && len(undo) == len(s.reads) {
		return v
	}
	for _, back := range slices.Backward(undo) {
		back()
	}
	v, proof := s.solve(s.reads)
	return Verdict{
		Level: s.level, Status: v.Status, Broken: s.level, order: v.order, orderLevel: v.orderLevel, sources: proof,
	}
}

// solve tries to match each of the given reads to a write, without violating the isolation level. It searches
// depth-first. If every combination violates the level, it returns an Invalid verdict and a proof.
func (s *sourceSearch) solve(reads []int32) (Verdict, *sourceProof) {
	if s.isStopped() {
		return Verdict{}, nil
	}
	v := s.check()
	if v.Status != checker.Valid || len(reads) == 0 {
		return v, nil
	}
	proof := &sourceProof{read: reads[0]}
	for _, from := range s.sources[proof.read] {
		undo := s.choose(proof.read, from)
		v, then := s.solve(reads[1:])
		undo()
		if v.Status != checker.Invalid {
			return v, nil
		}
		if then != nil && s.proves(then) { // the violation holds whichever source this read has
			return v, then
		}
		proof.then = append(proof.then, then)
	}
	return Verdict{Status: checker.Invalid}, proof
}

// The method proves reports whether every case in the proof p still ends in a violation. It checks the
// history again for each case.
//
// The search uses this to simplify proofs. Say that it found p while assuming that some read saw T1's write. If
// p still holds without that assumption, the read is irrelevant, and the proof need not mention it.
func (s *sourceSearch) proves(p *sourceProof) bool {
	if p == nil {
		return !s.isStopped() && s.check().Status == checker.Invalid
	}
	for n, from := range s.sources[p.read] {
		undo := s.choose(p.read, from)
		holds := s.proves(p.then[n])
		undo()
		if !holds {
			return false
		}
	}
	return true
}

// If a read may have seen any of several writes, an explanation goes through those writes one by one.
// writersShownMax is how many of them it describes; the rest are only counted.
const writersShownMax = 3

// sourceCase is one case in the explanation of a violation: "if this read saw this writer's value, then the
// following violation results". The field "read" is an index in History.Ops, and writer is a transaction.
type sourceCase struct {
	read, writer int32
	then         Refutation
}

// explain describes the violation that the search found, in a form that a person can follow. The read p.read
// returned a value that was written more than once, so the result has one case per write: "if the read saw T1's
// write, this goes wrong; if it saw T2's, that goes wrong".
//
// To stay short, it covers at most shown writes, likeliest first, and only counts the rest.
func (s *sourceSearch) explain(p *sourceProof, shown int) Refutation {
	if p == nil {
		h := *s.h
		h.Ops, h.Partial = slices.Clone(h.Ops), true
		e := Examine(&h)
		f := e.Explain(s.ctx, e.checkIgnoringAmbiguousReads(s.ctx, s.level, boundedSearch))
		f.traced = &h
		return f
	}
	sources := s.sources[p.read]
	shown = min(shown, len(sources))
	f := Refutation{Core: []int32{s.h.TxnOf(p.read)}, otherSources: len(sources) - shown}
	for n, from := range sources[:shown] {
		undo := s.choose(p.read, from)
		// The violation may also involve a second read whose value was written several times. To keep the
		// explanation short, describe only the first candidate write for that read.
		then := s.explain(p.then[n], 1)
		undo()
		f.sources = append(f.sources, sourceCase{p.read, from.writer, then})
		f.Core = append(f.Core, then.Core...)
		if from.writer != none {
			f.Core = append(f.Core, from.writer)
		}
	}
	f.Core = sortUnique(f.Core)
	return f
}
