package durability

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sort"
	"time"

	"senkei/checker"
	"senkei/checker/violation"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// This file finds out which acknowledged writes of a key were lost.
//
// Say that a client adds 1 and 2 to a set, and the last read finds only 1. That history is illegal. But it
// becomes legal if we pretend that the add of 2 timed out, because the checker may then leave that add out.
// This shows that the add of 2 is the write that was lost.
//
// So we run the object's ordinary checker many times, on the writes and a single read. Each time, we make
// different writes optional by giving them an unknown outcome.

const (
	// settleTime is the time allowed for an acknowledged write to become visible on every node.
	settleTime = time.Second
	// togetherTime is how far apart two reads may begin, and still count as one look at the store.
	togetherTime = 100 * time.Millisecond
	// lostMax is the largest number of lost writes that identifyLost lists for one key.
	lostMax = 10
	// Which transfers a bank has lost is a subset-sum problem. Its search gets little memory, so that it gives up soon.
	bankSearchBytes      = 128 << 10
	bankSearchBytesPerOp = 2 << 10
)

// lossFinder looks for lost writes to one key. These are acknowledged writes that are missing from the key's
// final read, or from another final observation such as a refused compare-and-set.
type lossFinder struct {
	Replicas
	ctx      context.Context
	property checker.Keyed
	key      string
	history  history.History
	limits   checker.Limits

	otherReads []history.Op           // the other reads that show how a replica ended
	finalRead  history.Op             // the final read after the faults were healed
	acked      []history.Op           // the writes that the final read should see, sorted by completion
	recent     []history.Op           // the writes that it need not see yet
	expected   map[history.Value]bool // values that compare-and-sets asked to replace
	replaced   map[history.Value]bool // values that compare-and-sets did replace
	optional   map[int]bool           // IDs of the writes that checkWithRead lets the checker leave out
	lost       []history.Op           // the lost writes, in the same order; empty if the writes conflict
	doubt      bool                   // whether some check of the property was Unknown

	// excusesRecent makes the recent writes optional too. That lengthens each search, so it is set only when needed.
	excusesRecent bool

	unasked  []history.NodeID // the nodes that may still have the write that the explanation names
	arrival  *history.Op      // the operation of Replicas.Later that shows that the writes may have survived, or nil
	wasFound bool             // that operation returned the writes themselves
}

// find looks for lost writes. It returns the evidence of a loss, or nil if it finds none.
//
// It sets l.doubt if one of its checks ends with an Unknown verdict. In that case, a nil result does not
// prove that nothing was lost.
func (l *lossFinder) find() *checker.Core {
	if !l.findFinalRead() {
		return nil
	}
	if l.ignoresModel() {
		return l.findUnordered()
	}
	differs := func(read history.Op) bool { return read.Out.Value != l.finalRead.Out.Value }
	if l.Unordered && slices.ContainsFunc(l.otherReads, differs) {
		return nil // each replica may hold a part of the sum
	}
	return l.findInOrder()
}

// findInOrder is [lossFinder.find] for writes that take effect in real-time order, or whose order does not matter.
func (l *lossFinder) findInOrder() *checker.Core {
	l.setOptionalWrites(nil)
	all := l.checkWithRead(l.finalRead)
	if l.doubt || all.Status == checker.Valid {
		return nil
	}
	l.setOptionalWrites(l.acked)
	if !l.isLegal(l.finalRead) {
		if l.doubt || l.excusesRecent || len(l.recent) == 0 {
			return nil // lost writes cannot explain the violation
		}
		l.excusesRecent = true
		return l.findInOrder()
	}
	core := checker.CoreOf(all.Evidence)
	if core == nil { // not every property provides a core
		core = &checker.Core{Key: l.key, Culprit: l.finalRead, Ops: []history.Op{l.finalRead}}
	}
	l.setOptionalWrites(nil)
	if !l.isLegal(history.Op{ID: -1, Complete: l.finalRead.Complete}) {
		if l.deliversAll() || l.swapsDeniedValue(core) || !l.lossExplains(core.Culprit) {
			return nil
		}
		core.Sentences = l.describeConflict(core)
		return core
	}
	l.identifyLost()
	if l.doubt || len(l.lost) == 0 {
		return nil
	}
	if i := l.findFresherRead(); i >= 0 {
		// The final read was merely stale. The fresher one may still lack a later write.
		if l.Lag == 0 {
			return nil
		}
		l.finalRead, l.otherReads[i], l.lost = l.otherReads[i], l.finalRead, nil
		return l.findInOrder()
	}
	return l.explain(core)
}

// swapsDeniedValue reports whether a compare-and-set in core replaced the value of a request that failed or was refused.
// checkWithRead has let that request take effect, so the sentences of core are not about the recorded history.
func (l *lossFinder) swapsDeniedValue(core *checker.Core) bool {
	swapped := map[history.Value]bool{}
	for _, op := range slices.Concat(core.Ops, core.Named) {
		if op.Out.Swapped && op.In.Expect != history.Absent {
			swapped[op.In.Expect] = true
		}
	}
	return slices.ContainsFunc(l.history.Ops, func(op history.Op) bool {
		isDenied := op.Outcome == history.Failed || op.In.F == history.CAS && op.WasReadOnly()
		return isDenied && swapped[op.In.Value]
	})
}

// lossExplains reports whether a write that conflicts with the others would be legal if they could be lost. A
// compare-and-set that replaced a value which nobody had stored would not.
func (l *lossFinder) lossExplains(culprit history.Op) bool {
	l.setOptionalWrites(slices.Concat(l.acked, l.recent))
	delete(l.optional, culprit.ID)

	doubt := l.doubt
	defer func() { l.doubt = doubt }() // the conflict is proved, whatever this check says
	return l.checkWithRead(history.Op{ID: -1, Complete: culprit.Complete}).Status != checker.Invalid
}

// explain completes the evidence that the writes in l.lost were lost. It returns nil if the final read shows them all,
// and is illegal for another reason.
func (l *lossFinder) explain(core *checker.Core) *checker.Core {
	defer func() { l.doubt = false }() // the loss is proved, whatever the further checks say
	onset := l.findGap(l.lost[0], nil)

	lost, isPartial := l.lost, false
	if !l.ignoresModel() {
		l.doubt = false
		lost = l.confirmLost()
		isPartial = len(l.lost) == lostMax
	}
	lost = slices.DeleteFunc(slices.Clone(lost), l.isKept)
	if len(lost) == 0 {
		return nil
	}

	last := l.lastLost(lost, isPartial)
	g := l.findShownGap(last, lost)
	l.unasked = l.unaskedNodes(last) // a node that lacks it also lacks the write that replaced it
	l.arrival = l.findArrival(g.write, lost)
	if l.wasFound = l.arrival != nil; !l.wasFound {
		l.arrival = l.inferArrival(g.write, lost)
	}
	if fall, ok := l.findFall(); ok {
		g, onset = fall, fall
	}

	core.Sentences = slices.Concat(
		l.describeLost(g), l.countLost(lost, isPartial), g.describeCauses(l.history, l.Nodes, l.finalRead))
	core.Named = slices.Compact([]history.Op{g.write, g.seen, g.missed, l.finalRead})
	core.Loss, core.Picture = g.loss(), nil
	if onset != g {
		core.Loss.Onset = onset.loss()
	}
	core.Faults = slices.DeleteFunc(core.Faults, func(s history.FaultInterval) bool { return s.From > g.missed.Complete })
	return core
}

// findFinalRead sets l.finalRead to the last operation that observed the object after all faults were healed.
// It sets l.acked to the writes that this operation should have seen: those acknowledged at least settleTime
// earlier. If the replicas may lag, it takes all earlier writes, and unaskedNodes allows for the lag.
//
// It returns false if there is no such operation, or if there are no such writes.
func (l *lossFinder) findFinalRead() bool {
	healed := lastHeal(l.history.Faults)
	var reads []history.Op
	for _, op := range l.history.Ops {
		observes := op.WasReadOnly() || op.In.F == history.Drain
		if observes && op.Outcome == history.OK && op.Invoke > healed {
			reads = append(reads, op)
		}
	}
	if len(reads) == 0 {
		return false
	}
	reads = decisivePages(reads, l.history.Ops)
	l.finalRead = reads[len(reads)-1]
	l.otherReads = l.lastOfEachNode(reads[:len(reads)-1])
	l.expected, l.replaced, l.optional = map[history.Value]bool{}, map[history.Value]bool{}, map[int]bool{}
	for _, op := range l.history.Ops {
		if op.In.F == history.CAS {
			l.expected[op.In.Expect] = true
		}
		if op.Out.Swapped {
			l.replaced[op.In.Expect] = true
		}
		takes := op.In.F == history.Dequeue || op.In.F == history.Pop || op.In.F == history.Drain
		hasSettled := op.Complete < l.finalRead.Invoke && (l.Lag > 0 || l.finalRead.Start-op.End >= settleTime)
		switch {
		case !op.Changed() || takes:
		case hasSettled:
			l.acked = append(l.acked, op)
		default:
			l.recent = append(l.recent, op)
		}
	}
	slices.SortFunc(l.acked, byCompletion)
	return len(l.acked) > 0
}

// lastOfEachNode returns those of the reads before the final one that show how a replica ended, latest first. An older
// read does not: the node may have lost the write since. But a node's name may stand for several replicas, so all reads
// shortly before the final one count.
func (l *lossFinder) lastOfEachNode(reads []history.Op) (last []history.Op) {
	seen := map[history.NodeID]bool{l.finalRead.Node: true}
	for _, read := range slices.Backward(reads) {
		if !seen[read.Node] || l.finalRead.Start-read.Start < togetherTime {
			last = append(last, read)
		}
		seen[read.Node] = true
	}
	return last
}

// checkWithRead tests whether the given read is consistent with the writes, if we allow that those in
// l.optional were lost. It runs the checker on a reduced history, which has only this read and the writes that
// began before the read completed.
func (l *lossFinder) checkWithRead(read history.Op) checker.Verdict {
	var ops []history.Op
	for _, op := range l.history.Ops {
		wasWronglyRefused := op.In.F == history.CAS && op.WasReadOnly() && l.replaced[op.In.Value]
		switch {
		case op.ID == read.ID:
		case op.Invoke > read.Complete, op.WasReadOnly() && !wasWronglyRefused:
			continue
		case op.Outcome == history.Failed && !l.expected[op.In.Value]:
			// A failed write had no effect, so drop it. The next case handles the exception: if a
			// compare-and-set expected this write's value, dropping the write could make the compare-and-set
			// look wrong.
			continue
		case l.optional[op.ID] || op.Outcome == history.Failed || wasWronglyRefused:
			// Give this write an unknown outcome, so that the checker is free to include it or leave it out.
			//
			// We also do that for a failed write if a compare-and-set expected its value. Say that write(1)
			// fails, and yet cas(1, 2) succeeds. The store has a bug, but it has not lost a write. Without
			// write(1), the history would be illegal, and we could mistake that for a loss. The same goes for a
			// compare-and-set that was refused, although its value was replaced later.
			op.Outcome = history.Unknown
			op.Out = history.Output{}
			op.Complete = history.Never
		}
		ops = append(ops, op)
	}
	lim := l.limits
	if l.property.Model() == "bank" && len(l.optional) > 0 {
		lim.MemoryBytes = bankSearchBytes + bankSearchBytesPerOp*int64(len(ops))
	}
	v := l.property.CheckKey(l.ctx, l.key, history.History{Ops: ops, Faults: l.history.Faults}, lim)
	l.doubt = l.doubt || v.Status == checker.Unknown
	return v
}

// isLegal reports whether checkWithRead proves that the read is consistent with the writes.
func (l *lossFinder) isLegal(read history.Op) bool {
	return l.checkWithRead(read).Status == checker.Valid
}

// setOptionalWrites sets up the hypothesis that the given writes may have been lost, for checkWithRead to test.
// It replaces any earlier hypothesis.
func (l *lossFinder) setOptionalWrites(writes []history.Op) {
	clear(l.optional)
	if l.excusesRecent {
		writes = slices.Concat(writes, l.recent)
	}
	for _, op := range writes {
		l.optional[op.ID] = true
	}
}

// identifyLost works out which acknowledged writes were lost, and lists them in l.lost.
//
// It starts by letting the checker leave out every write. It then makes the writes mandatory one by one, in the
// order in which they were acknowledged. If the key's final read becomes illegal once a write is mandatory,
// that write was lost, and it is made optional again.
func (l *lossFinder) identifyLost() {
	for from := 0; len(l.lost) < lostMax && !l.doubt; {
		// Each call of checkWithRead checks the key's history again, which is slow. So rather than try the
		// writes one by one, find the next lost write by binary search.
		from += sort.Search(len(l.acked)-from, func(n int) bool {
			l.setOptionalWrites(append(slices.Clone(l.lost), l.acked[from+n+1:]...))
			return !l.isLegal(l.finalRead)
		})
		if from == len(l.acked) {
			return
		}
		l.lost = append(l.lost, l.acked[from])
		from++
	}
}

// findFresherRead returns the index of a read in l.otherReads that saw the first lost write, or -1. The write then
// still exists.
func (l *lossFinder) findFresherRead() int {
	first := l.lost[0]
	later := slices.DeleteFunc(slices.Clone(l.acked), func(op history.Op) bool { return op.Complete <= first.Complete })
	if l.Lag == 0 {
		// The store has broken its promise, and its replicas may hold any subset of the writes.
		later = slices.DeleteFunc(slices.Clone(l.acked), func(op history.Op) bool { return op.ID == first.ID })
	}
	l.setOptionalWrites(later)
	return slices.IndexFunc(l.otherReads, func(read history.Op) bool {
		isSame := read.In == l.finalRead.In && read.Out == l.finalRead.Out
		return !isSame && read.Invoke > first.Complete && l.checkWithRead(read).Status != checker.Invalid
	})
}

// unaskedNodes returns the nodes on which a missing write may still exist or arrive. A node has been
// asked only if it served a read that began after the faults were healed, and after the write's time to become visible.
func (l *lossFinder) unaskedNodes(write history.Op) []history.NodeID {
	isLate := func(read history.Op) bool { return read.Start-write.End >= cmp.Or(l.Lag, settleTime) }
	reads := append(slices.Clone(l.otherReads), l.finalRead)
	unasked := slices.DeleteFunc(slices.Clone(l.Nodes), func(n history.NodeID) bool {
		return slices.ContainsFunc(reads, func(read history.Op) bool { return read.Node == n && isLate(read) })
	})
	if len(unasked) == 0 && !slices.ContainsFunc(reads, isLate) {
		return []history.NodeID{l.finalRead.Node}
	}
	return unasked
}

// describeLost returns sentences about the loss of g.write. The first names the operations of g, and no others.
func (l *lossFinder) describeLost(g gap) []string {
	became := "lost for good"
	switch {
	case l.arrival != nil && !l.isArrivalInDoubt(g.write):
		became = "visible too late"
	case l.arrival != nil, len(l.unasked) > 0, l.RefusesUpdates:
		became = "missing at the end"
	}
	healed := describeHealing(l.history.Faults)

	headline := fmt.Sprintf("%s: %s's %s%s was acknowledged, and ", became, g.write.ClientName(), g.write.In, g.write.On())
	switch {
	case !g.wasSeen():
	case replacesValue(g.write) || l.isSum():
		headline += fmt.Sprintf("%s found %s, but ", readName(g.seen), g.seen.Out.Value)
	default:
		headline += readName(g.seen) + " showed it, but "
	}
	if g.missed.ID == l.finalRead.ID {
		headline += healed + " "
	}
	headline += fmt.Sprintf("%s, %s, does not show it: %s",
		readName(g.missed), textfmt.RelativeTime(g.missed.Start-g.seen.End, "later"), describeResult(g.missed))

	sentences := []string{textfmt.Sentence(headline)}
	switch {
	case l.arrival != nil:
		sentences = append(sentences, l.describeArrival(g))
	case len(l.unasked) > 0:
		sentences = append(sentences, l.describeUnasked(g.write))
	case l.RefusesUpdates:
		sentences = append(sentences, "The store acknowledged no update after the final reads, "+
			"so it may have the write without having applied it.")
	}
	if g.missed.ID != l.finalRead.ID {
		sentences = append(sentences, textfmt.Sentence(fmt.Sprintf("%s, %s%s still does not show it: %s",
			healed, readName(l.finalRead), g.at(l.finalRead.Start), describeResult(l.finalRead))))
	}
	return sentences
}

// describeUnasked returns a sentence that says why write may not be lost for good.
func (l *lossFinder) describeUnasked(write history.Op) string {
	switch lapse := l.finalRead.Start - write.End; {
	case lapse < l.Lag:
		return fmt.Sprintf("It may still arrive: replicas have %s to agree.", textfmt.Duration(l.Lag))
	case lapse < settleTime && l.Lag == 0:
		return fmt.Sprintf("It may still arrive: the last read began only %s it.", textfmt.RelativeTime(lapse, "after"))
	}

	node := l.unasked[0]
	if slices.ContainsFunc(l.readsAfter(write), func(read history.Op) bool { return read.Node == node }) {
		return fmt.Sprintf("%s answered no read late enough to rule out that it has it.", node)
	}
	return fmt.Sprintf("%s answered no read since then, and may still have it.", node)
}

// countLost returns sentences about the other lost writes, if there are any. isPartial says that lost may lack some.
func (l *lossFinder) countLost(lost []history.Op, isPartial bool) []string {
	// The search finds some writes whose loss would explain a sum, but other writes may explain it too.
	if l.isSum() {
		return []string{"A sum does not show its parts, so the missing changes may be others."}
	}

	// A register holds one value, so its earlier writes would be gone without any loss.
	if len(lost) == 1 || replacesValue(lost[0]) {
		return nil
	}

	// The search stops early, but the elements of most collections can be counted without it.
	writes := len(lost)
	if isPartial {
		if s := violation.FindShortfall(l.property.Model(), history.Absent, l.history.Ops); s.Lost() >= writes {
			writes, isPartial = s.Lost(), s.Unanswered > 0
		}
	}

	count := fmt.Sprintf("%d acknowledged writes of %s are missing", writes, history.ShowKey(l.key))
	if isPartial {
		count = "at least " + count
	}
	return []string{textfmt.Sentence(fmt.Sprintf("%s; the first is %s's %s", count, lost[0].ClientName(), lost[0].In))}
}

// describeConflict returns sentences about a set of acknowledged writes that cannot all have taken effect. An
// example is two compare-and-sets that replaced the same value. One of them may have been lost. But the history looks
// the same if the store has ignored the condition of the other, so the sentences claim no loss.
func (l *lossFinder) describeConflict(core *checker.Core) []string {
	sentences := append(slices.Clone(core.Sentences[:min(len(core.Sentences), 2)]), fmt.Sprintf(
		"No order of the operations includes all acknowledged writes of %s.", history.ShowKey(l.key)))

	// The conflict was complete when core.Culprit ended, so the loss lies between it and the first of the writes.
	// "Between" means nothing to the reader unless that write is shown.
	first := core.Culprit
	for _, op := range violation.Shown(core).Ops {
		if op.Changed() && op.Invoke < first.Invoke {
			first = op
		}
	}
	if first.ID == core.Culprit.ID {
		return sentences
	}

	g := gap{write: first, seen: first, missed: core.Culprit}
	return append(sentences, g.describeCauses(l.history, l.Nodes, core.Culprit)...)
}

// readName returns a phrase such as "client 2's read on n1". That of a poll includes its offset.
func readName(read history.Op) string {
	if read.In.F == history.Poll {
		return read.Request()
	}
	return read.ClientName() + "'s " + read.In.F.Noun() + read.On()
}

// describeResult returns a phrase for the value that a read returned, such as "it found 3".
func describeResult(read history.Op) string {
	if read.Out.Value == history.Absent {
		return "it found nothing"
	}
	return "it found " + read.Out.Value.String()
}
