package consistency

import (
	"context"
	"fmt"
	"slices"
)

// checkSessionGuarantees checks the four session guarantees (Terry, Demers, Petersen, Spreitzer, Theimer and
// Welch, "Session guarantees for weakly consistent replicated data", 1994, section 3). A session is the
// sequence of one process's accesses. One version of a key is older than another if it comes first in the
// causal order.
//
//   - Read your writes: after writing a key, a session never reads an older version of that key.
//   - Monotonic reads: after reading a key, a session never reads an older version of that key.
//   - Monotonic writes: suppose that P writes x and then writes y. Once another session has read P's
//     write of y, it never reads a version of x that is older than P's write of x.
//   - Writes follow reads: suppose that P reads x and then writes y. Once another session has read P's
//     write of y, it never reads a version of x that is older than the version that P read.
//
// The paper states the last two guarantees differently, as rules for the order in which writes arrive at a
// server. A history does not show that order. It shows only what sessions read. The two rules above therefore
// add an assumption: once a session has seen a write, its later reads go to servers that have that write.
//
// A cycle in the causal order counts as a violation of "writes follow reads".
func (o *causalOrder) checkSessionGuarantees(ctx context.Context) []Verdict {
	models := []string{MonotonicReads, MonotonicWrites, ReadYourWrites, WritesFollowReads}
	found := map[string]Verdict{}
	switch {
	case o.stopReason != "":
	case o.cycle != nil:
		found[WritesFollowReads] = o.cycleVerdict(WritesFollowReads)
	default:
		for s := range o.sessions {
			w := sessionScan{
				causalOrder: o, session: s, newestByKey: make([][]int, o.keys),
				newestByWriter: make([]newestReads, len(o.sessions)), found: found,
			}
			if len(found) == len(models) || !w.run(ctx) {
				break
			}
		}
	}
	var verdicts []Verdict
	for _, model := range models {
		verdict, broken := found[model]
		if !broken {
			verdict = o.noViolationVerdict(model)
		}
		verdicts = append(verdicts, verdict)
	}
	return verdicts
}

// sessionScan checks the session guarantees for one session. It visits the session's reads in order, and
// keeps track of which writes they have returned so far.
type sessionScan struct {
	*causalOrder
	session int
	// newestByKey serves the check of monotonic reads. It has an entry for each key and each session that wrote
	// to that key. Say that session P wrote x=1 and then x=2, and the session being checked has read both. The
	// entry for x and P is then the latest read of x=2, because that is the newest of P's writes to x.
	//
	// An entry is an index in record.accesses, or `none`. The slices are indexed like causalOrder.byKey.
	newestByKey [][]int
	// newestByWriter is like newestByKey, but covers all keys at once. It is indexed by the writing session.
	newestByWriter []newestReads
	found          map[string]Verdict
}

// newestReads records how far one session, Q, has caught up with the writes of another session, P.
//
// Say that P accesses x and then writes y. Once Q has read that y, it must not read an older x. So to check Q's
// read of x, we need the newest of P's writes that Q has read on any key other than x. Remembering reads of two
// different keys is enough for that, because at least one of the two keys is not x.
//
// Each field is the index of one of Q's reads in record.accesses, or `none`.
type newestReads struct {
	// `newest` is the read that returned the writer's most recent write, of those seen so far. If the writer
	// wrote y=1, x=1 and x=2, and all three were read, it is the read of x=2.
	newest int
	// newestOfOtherKey is the runner-up to the field `newest`, among the reads of other keys. If the writer
	// wrote y=1, x=1 and x=2, and all three were read, then `newest` is the read of x=2, and newestOfOtherKey
	// is the read of y=1.
	newestOfOtherKey int
}

// The constant `none` stands in for the index of a read if there is no such read.
const none = -1

// run checks the session. If ctx is done first, it sets stopReason and returns false.
func (w *sessionScan) run(ctx context.Context) bool {
	for s := range w.newestByWriter {
		w.newestByWriter[s] = newestReads{none, none}
	}
	for n, i := range w.sessions[w.session] {
		if n%1024 == 0 && ctx.Err() != nil {
			w.stopReason = "what each process saw of the others was not followed to the end in " + budgetGiven(ctx)
			return false
		}
		a := &w.accesses[i]
		if !a.reads || a.uncertain || a.source == unknownSource {
			continue
		}
		w.checkReadYourWrites(i)
		w.checkMonotonicReads(i)
		w.checkOtherSessions(i)
		if a.source >= 0 {
			w.recordRead(i)
		}
	}
	return true
}

// addViolation records a violation of the given model, replacing any earlier one. To keep the first
// violation, the caller must check isUnviolated beforehand.
func (w *sessionScan) addViolation(model, reason string, accesses ...int) {
	w.found[model] = w.invalidVerdict(model, reason, accesses...)
}

func (w *sessionScan) isUnviolated(model string) bool {
	_, broken := w.found[model]
	return !broken
}

// checkReadYourWrites checks the read at index i against the "read your writes" guarantee.
func (w *sessionScan) checkReadYourWrites(i int) {
	a := &w.accesses[i]
	own, ok := lastUpTo(a.index-1, w.byKey[a.key][w.sessionIndex(a.key, w.session)].writes)
	if ok && w.missesWrite(a, own) && w.isUnviolated(ReadYourWrites) {
		reason := fmt.Sprintf("%s %s and then %s, which is older",
			w.processName(i), w.describeWrite(own), w.describeRead(i))
		w.addViolation(ReadYourWrites, reason, own, i)
	}
}

// checkMonotonicReads checks the read at index i against the "monotonic reads" guarantee.
func (w *sessionScan) checkMonotonicReads(i int) {
	a := &w.accesses[i]
	for _, earlier := range w.newestByKey[a.key] {
		if earlier == none {
			continue
		}
		if w.missesWrite(a, w.accesses[earlier].source) && w.isUnviolated(MonotonicReads) {
			reason := fmt.Sprintf("%s %s and then %s, which is older",
				w.processName(i), w.describeRead(earlier), w.describeRead(i))
			w.addViolation(MonotonicReads, reason, earlier, i)
			return
		}
	}
}

// checkOtherSessions checks the read at index i against the two guarantees that involve another session: "monotonic
// writes" and "writes follow reads".
func (w *sessionScan) checkOtherSessions(i int) {
	a := &w.accesses[i]
	for _, t := range w.byKey[a.key] {
		linkingRead := w.newestByWriter[t.session].newest
		if linkingRead >= 0 && w.accesses[linkingRead].key == a.key {
			linkingRead = w.newestByWriter[t.session].newestOfOtherKey
		}
		if t.session == w.session || linkingRead < 0 {
			continue
		}
		seen := w.accesses[linkingRead].source
		if w.isUnviolated(MonotonicWrites) {
			first, ok := lastUpTo(w.accesses[seen].index-1, t.writes)
			if ok && w.missesWrite(a, first) {
				reason := w.describeIndirect(first, w.describeWrite(first), linkingRead, i)
				w.addViolation(MonotonicWrites, reason, first, seen, linkingRead, i)
			}
		}
		if w.isUnviolated(WritesFollowReads) {
			if read, ok := w.findNewerRead(t, w.accesses[seen].index-1, a.source); ok {
				reason := w.describeIndirect(read, w.describeRead(read), linkingRead, i)
				w.addViolation(WritesFollowReads, reason, read, seen, linkingRead, i)
			}
		}
	}
}

// describeIndirect describes a violation of "monotonic writes" or "writes follow reads". Such a violation
// involves two sessions, P and Q:
//
//  1. P reads or writes a key x (accessToX), and later writes another key y.
//  2. Q reads P's write of y (readOfY).
//  3. Q then reads a version of x that is older than the one that P read or wrote (staleReadOfX).
//
// The integer arguments are indices into record.accesses. accessText is a phrase for accessToX, such as "wrote
// 1 to x".
func (w *sessionScan) describeIndirect(accessToX int, accessText string, readOfY, staleReadOfX int) string {
	writeOfY := w.accesses[readOfY].source
	return fmt.Sprintf("%s %s and then %s; %s %s and then %s, which is older",
		w.processName(accessToX), accessText, w.describeWrite(writeOfY),
		w.processName(staleReadOfX), w.describeRead(readOfY), w.describeRead(staleReadOfX))
}

// recordRead updates w.newestByKey and w.newestByWriter for the read w.accesses[i].
func (w *sessionScan) recordRead(i int) {
	a := &w.accesses[i]
	from := &w.accesses[a.source]
	if w.newestByKey[a.key] == nil {
		w.newestByKey[a.key] = slices.Repeat([]int{none}, len(w.byKey[a.key]))
	}
	index := func(read int) int { return w.accesses[w.accesses[read].source].index }
	before := &w.newestByKey[a.key][w.sessionIndex(a.key, from.session)]
	if *before == none || index(*before) <= from.index {
		*before = i
	}
	n := &w.newestByWriter[from.session]
	switch {
	case n.newest == none:
		n.newest = i
	case index(n.newest) < from.index:
		if w.accesses[n.newest].key != a.key {
			n.newestOfOtherKey = n.newest
		}
		n.newest = i
	case w.accesses[n.newest].key != a.key &&
		(n.newestOfOtherKey == none || index(n.newestOfOtherKey) < from.index):
		n.newestOfOtherKey = i
	}
}

// findNewerRead looks for a read that returned a newer version of a key than the one that `write` stored. It
// searches t, which holds one session's accesses to that key, and stops after the session's first prefixLen
// operations.
//
// `write` and the result are indices into record.accesses. Pass the constant `initial` as `write` to compare
// with the key's initial value.
func (o *causalOrder) findNewerRead(t *keyAccesses, prefixLen, write int) (int, bool) {
	n := countUpTo(prefixLen, t.reads)
	if n == 0 {
		return 0, false
	}
	if t.pastOfReads == nil {
		o.computePastOfReads(t)
	}
	pastOfReads := t.pastOfReads[n-1]
	if pastOfReads == nil {
		return 0, false
	}
	mayBeOlder := write == initial
	if write >= 0 {
		mayBeOlder = int(pastOfReads[o.accesses[write].session]) >= o.accesses[write].index
	}
	if !mayBeOlder {
		return 0, false
	}
	for _, r := range t.reads[:n] {
		if first := o.accesses[r.access].source; first >= 0 && first != write && o.isOlder(write, first) {
			return r.access, true
		}
	}
	return 0, false
}

// computePastOfReads fills in t.pastOfReads, an index that tells findNewerRead at once whether any of a
// session's reads of a key can have returned something newer than a given write.
//
// Each read returned the value of some write, its source. t.pastOfReads[n] is a vector clock of everything that
// causally precedes the source of at least one of the reads t.reads[:n+1]. If a write is not covered by that
// clock, none of those sources is newer than it.
//
// The clock is nil if none of the reads has a known source.
func (o *causalOrder) computePastOfReads(t *keyAccesses) {
	t.pastOfReads = make([][]int32, len(t.reads))
	var clock []int32
	for n, r := range t.reads {
		if from := o.accesses[r.access].source; from >= 0 {
			clock = slices.Clone(clock)
			if clock == nil {
				clock = make([]int32, len(o.sessions))
			}
			for s, known := range o.past[from] {
				if s == o.accesses[from].session {
					known-- // a write does not precede itself
				}
				clock[s] = max(clock[s], known)
			}
		}
		t.pastOfReads[n] = clock
	}
}
