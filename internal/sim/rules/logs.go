package rules

import (
	"bytes"
	"slices"

	"senkei/internal/base/textfmt"
	"senkei/machine"
)

// This file checks the rules about logs: leader append-only, log matching, state machine safety and leader
// completeness. Checker.chain holds the committed entries that all nodes must agree on.
//
// A node may compact entries without ever reporting them, which leaves a gap in the Checker's copy of its log.
// The Checker fills the gap with placeholder entries, whose term is unknownTerm. A placeholder must never cause
// a violation.

// entryID identifies a log entry by its index and term.
type entryID struct{ index, term uint64 }

// seenEntry is an entry that some node has reported in its log. The Checker keeps it to check log matching.
//
// Two entries with the same index and term must have the same data, and the entries before them must have the
// same term. By induction, two logs that share an entry are then identical up to that entry.
type seenEntry struct {
	data []byte
	prev uint64 // term of the preceding entry
	node string // the node that reported it first
}

// committedEntry is an entry that some node has reported as committed.
type committedEntry struct {
	machine.Entry
	node       string
	commitTerm uint64 // the lowest term that a node was in when it reported the commit
}

// unknownTerm is the term of entries that a node has compacted without reporting them.
const unknownTerm = 0

// checkLog updates the Checker's copy of n's log with the entries in s.Log, and checks them. The entries
// replace everything from index s.First on.
//
// If appends is true, n may only add entries, and must not change existing ones. The caller sets it if n
// has stayed leader of the same term since its previous status.
func (ck *Checker) checkLog(n *node, s *machine.Status, appends bool) {
	first := int(max(s.First, 1))
	for len(n.log) < first-1 {
		n.log = append(n.log, machine.Entry{Term: unknownTerm})
	}
	if appends && n.reportsLog {
		ck.checkAppends(n, first, s.Log)
	}
	n.reportsLog = true
	n.log = slices.Clip(n.log[:first-1])
	for i, e := range s.Log {
		index, prev := uint64(first+i), uint64(0)
		if len(n.log) > 0 {
			prev = n.log[len(n.log)-1].Term
		}
		e.Data = bytes.Clone(e.Data)
		n.log = append(n.log, e)
		ck.checkEntry(n, index, prev, e)
	}
}

func (ck *Checker) checkAppends(n *node, first int, now []machine.Entry) {
	for i, before := range n.log[first-1:] {
		switch index := first + i; {
		case i >= len(now):
			ck.fail(LeaderAppendOnly, n, "%s leads term %d and deleted entry %d of its log", n.id, n.status.Term, index)
		case now[i].Term != before.Term || !bytes.Equal(now[i].Data, before.Data):
			ck.fail(LeaderAppendOnly, n, "%s leads term %d and overwrote entry %d of its log",
				n.id, n.status.Term, index)
		default:
			continue
		}
		return
	}
}

// checkEntry checks log matching for one entry of a node's log, and remembers the entry. The prev argument is the term
// of the preceding entry, or unknownTerm.
func (ck *Checker) checkEntry(n *node, index, prev uint64, e machine.Entry) {
	if e.Term < prev {
		ck.fail(LogMatching, n, "%s has entry %d of term %d after one of the later term %d", n.id, index, e.Term, prev)
		return
	}
	at := entryID{index, e.Term}
	for _, k := range ck.seen[at] {
		switch {
		case !bytes.Equal(k.data, e.Data):
			ck.fail(LogMatching, n, "%s has %q as entry %d of term %d, and %s had %q there",
				n.id, e.Data, index, e.Term, k.node, k.data)
		case prev != unknownTerm && k.prev != unknownTerm && k.prev != prev:
			ck.fail(LogMatching, n,
				"%s has entry %d of term %d after one of term %d, and %s had it after one of term %d",
				n.id, index, e.Term, prev, k.node, k.prev)
		case prev != unknownTerm && k.prev == unknownTerm:
			continue // record the entry again, now that its predecessor's term is known
		}
		return
	}
	ck.seen[at] = append(ck.seen[at], seenEntry{e.Data, prev, n.id})
}

// checkCommit compares n's committed entries with ck.chain, the entries committed so far by any node. If n has
// committed more, checkCommit extends ck.chain.
//
// It starts after the index checked. Earlier calls have compared the entries up to there.
func (ck *Checker) checkCommit(n *node, checked uint64) {
	commit := n.status.Commit
	if !n.reportsLog {
		return
	}
	if commit > uint64(len(n.log)) {
		ck.fail(StateMachineSafety, n, "%s committed entry %d, but its log ends at entry %d", n.id, commit, len(n.log))
		return
	}
	for i := min(int(checked), len(ck.chain)); i < int(commit); i++ {
		e := n.log[i]
		if i >= len(ck.chain) {
			ck.chain = append(ck.chain, committedEntry{e, n.id, n.status.Term})
			ck.checkLeaders(i)
			continue
		}
		c := &ck.chain[i]
		switch {
		case e.Term == unknownTerm:
		case c.Term == unknownTerm:
			*c = committedEntry{e, n.id, n.status.Term}
			ck.checkLeaders(i) // no leader was checked against the placeholder
		case c.Term != e.Term || !bytes.Equal(c.Data, e.Data):
			ck.fail(StateMachineSafety, n,
				"%s committed entry %d of term %d (%#q), but %s committed the one of term %d (%#q) there",
				n.id, i+1, e.Term, e.Data, c.node, c.Term, c.Data)
			return
		case n.status.Term < c.commitTerm:
			c.commitTerm = n.status.Term
			ck.checkLeaders(i)
		}
	}
}

func (ck *Checker) checkLeaders(committed int) {
	for _, l := range ck.leaders {
		ck.checkCompleteness(l, committed)
	}
}

// checkCompleteness checks that the given leader held the committed entry ck.chain[i] at the time of its election.
func (ck *Checker) checkCompleteness(l leader, i int) {
	c := ck.chain[i]
	if l.log == nil || c.Term == unknownTerm || l.term <= c.commitTerm {
		return
	}
	switch {
	case i >= len(l.log):
		ck.fail(LeaderCompleteness, l.node,
			"%s became leader of term %d with a log of %s, but %s had committed entry %d in term %d",
			l.node.id, l.term, textfmt.Count(len(l.log), "entry"), c.node, i+1, c.commitTerm)
	case l.log[i] != unknownTerm && l.log[i] != c.Term:
		ck.fail(LeaderCompleteness, l.node, "%s became leader of term %d with an entry %d of term %d, "+
			"but %s had committed the one of term %d there in term %d",
			l.node.id, l.term, i+1, l.log[i], c.node, c.Term, c.commitTerm)
	}
}
