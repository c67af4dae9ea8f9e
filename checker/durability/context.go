package durability

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"sort"
	"time"

	"senkei/checker"
	"senkei/checker/violation"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// This file describes what happened to the cluster while a write went missing. That is the time between the
// last operation that saw the write and the first that missed it, which may be long after the write.

// faultsShownMax is how many faults a sentence names.
const faultsShownMax = 3

// staleChecksMax bounds the runs of the checker that date a loss, if reads may be stale.
const staleChecksMax = 200

// gap is the time in which a write was lost. seen is the write itself if no read saw it.
type gap struct {
	write, seen, missed history.Op
	// mayBeStale is set if replicas may lag. One of them may then have shown the write after its loss.
	mayBeStale bool
}

// findGap returns the time in which a write was lost. A read counts as having seen the write if it is legal with that
// write in place. It need not show the later writes, or those in excused.
func (l *lossFinder) findGap(write history.Op, excused []history.Op) gap {
	// The other earlier writes stay mandatory. An optional write may take effect at any later time, so a read of an
	// older value would be legal too.
	later := slices.DeleteFunc(slices.Clone(l.acked), func(op history.Op) bool { return op.Complete <= write.Complete })
	l.setOptionalWrites(append(later, excused...))
	l.doubt = false
	reads := append(l.readsAfter(write), l.finalRead)
	misses := func(read history.Op) bool { return l.misses(read, write) }

	missed, ok := l.findFirstMiss(reads, misses)
	switch {
	case l.doubt || !ok:
		return gap{write: write, seen: write, missed: l.finalRead}
	case missed == 0 && l.Lag > 0: // the first miss may be a stale read, from before the loss
		return gap{write: write, seen: write, missed: l.finalRead}
	case missed == 0:
		return gap{write: write, seen: write, missed: reads[0]}
	}
	return gap{write: write, seen: reads[missed-1], missed: reads[missed], mayBeStale: l.Lag > 0}
}

// readsAfter returns the successful reads that began after write had ended, and before the final read.
func (l *lossFinder) readsAfter(write history.Op) (reads []history.Op) {
	for _, op := range l.history.Ops {
		if op.WasReadOnly() && op.Outcome == history.OK && op.Invoke > write.Complete && op.Invoke < l.finalRead.Invoke {
			reads = append(reads, op)
		}
	}
	return reads
}

// misses reports whether read contradicts write. The caller must have made the right writes optional.
func (l *lossFinder) misses(read, write history.Op) bool {
	if l.ignoresModel() {
		return l.lacks(read)(write)
	}
	return l.checkWithRead(read).Status == checker.Invalid
}

// findFirstMiss returns the index of the read from which all reads miss a write. ok is false if the search gave up.
func (l *lossFinder) findFirstMiss(reads []history.Op, misses func(history.Op) bool) (index int, ok bool) {
	if l.Lag > 0 {
		return scanForFirstMiss(reads, misses)
	}
	return bisectFirstMiss(reads, misses), true
}

// bisectFirstMiss returns the index of the first read that misses the write, given that all later ones do too. Each
// test of a read runs the checker. So it steps back from the last read in strides that double, and then bisects the
// last stride.
func bisectFirstMiss(reads []history.Op, misses func(history.Op) bool) int {
	seen, missed := -1, len(reads)-1
	for stride := 1; missed > 0; stride *= 2 {
		i := max(0, missed-stride)
		if !misses(reads[i]) {
			seen = i
			break
		}
		missed = i
	}
	return seen + 1 + sort.Search(missed-seen-1, func(n int) bool { return misses(reads[seen+1+n]) })
}

// scanForFirstMiss returns the index of the read after the last one that saw the write. Stale reads mix misses with
// sightings, so it cannot skip any. ok is false if that takes too many tests.
func scanForFirstMiss(reads []history.Op, misses func(history.Op) bool) (index int, ok bool) {
	type answer struct {
		in  history.Input
		out history.Output
	}
	missing := map[answer]bool{} // an answer that lacks the write also lacks it at any earlier time
	for i := len(reads) - 2; i >= 0; i-- {
		switch a := (answer{reads[i].In, reads[i].Out}); {
		case missing[a]:
		case len(missing) == staleChecksMax:
			return 0, false
		case misses(reads[i]):
			missing[a] = true
		default:
			return i + 1, true
		}
	}
	return 0, true
}

// describeCauses returns sentences about the change of leader and the faults in the gap. finalRead is the last
// operation that the explanation names.
func (g gap) describeCauses(h history.History, nodes []history.NodeID, finalRead history.Op) []string {
	var sentences []string
	failover, from := g.describeFailover(h.Leaders)
	if failover != "" {
		sentences = append(sentences, failover)
	}
	between := h.During(from, g.missed.Complete)
	if len(between) > 0 {
		// The faults count from an earlier change of leader, if there was one. Some may have ended before the gap.
		period := "between"
		if len(between) > len(h.During(g.seen.Invoke, g.missed.Complete)) {
			period = fmt.Sprintf("since %s was elected", leadersDuring(h.Leaders, from+1, from)[0])
		}
		sentences = append(sentences, "In force "+period+": "+g.listFaults(h, between, nodes)+".")
	}
	earlier := slices.DeleteFunc(slices.Clone(h.During(g.write.Invoke, from)), func(s history.FaultInterval) bool {
		return slices.Contains(between, s)
	})
	switch {
	case len(earlier) > 0 && g.mayBeStale:
		return append(sentences, "A stale read can show a write that is lost already. In force earlier, since the "+
			"write: "+g.listFaults(h, earlier, nodes)+".")
	case len(between) > 0:
		return sentences
	case len(earlier) > 0:
		return append(sentences, "In force earlier, since the write: "+g.listFaults(h, earlier, nodes)+".")
	case len(h.During(g.write.Invoke, finalRead.Complete)) > 0:
		return append(sentences, "It was missed before the next fault began.")
	case len(h.Faults) > 0: // otherwise there may have been faults that the history does not record
		return append(sentences, "No fault was in force between.")
	}
	return sentences
}

func (g gap) loss() *checker.Loss {
	return &checker.Loss{Write: g.write, Seen: g.seen, Missed: g.missed, MayBeStale: g.mayBeStale}
}

func (g gap) wasSeen() bool { return g.seen.Invoke != g.write.Invoke }

// at returns a phrase such as " at 1.500 s", with the time as the picture's axis has it. It returns "" if the history
// has no times.
func (g gap) at(t time.Duration) string {
	if g.missed.End == 0 {
		return ""
	}
	return fmt.Sprintf(" at %.3f s", t.Seconds())
}

// describeFailover describes the change of leader that may have caused the loss, or returns "" if no leader is
// known. It also returns the position from which faults matter.
func (g gap) describeFailover(leaders []history.LeaderChange) (sentence string, from int) {
	next := sort.Search(len(leaders), func(i int) bool { return leaders[i].Position > g.seen.Complete })
	from = g.seen.Invoke
	switch {
	case next < len(leaders) && leaders[next].Position < g.missed.Invoke:
		l, led := leaders[next], "not known"
		if next > 0 {
			led = string(leaders[next-1].Node)
		}
		sentence = fmt.Sprintf("The leader was %s; %s took over%s.", led, l.Node, g.at(l.Time))
		if led == string(l.Node) {
			sentence = fmt.Sprintf("The leader was %s, which was elected again%s.", led, g.at(l.Time))
		}
	case next > 1:
		// The change before the gap matters, because a deposed leader may still acknowledge writes.
		l := leaders[next-1]
		sentence = fmt.Sprintf("The leader was %s, which had taken over from %s%s.",
			l.Node, leaders[next-2].Node, g.at(l.Time))
		if l.Node == leaders[next-2].Node {
			sentence = fmt.Sprintf("The leader was %s, which had been elected again%s.", l.Node, g.at(l.Time))
		}
		if !g.wasSeen() {
			from = min(from, l.Position)
		}
	case next == 1 && len(leaders) > 1:
		sentence = fmt.Sprintf("The leader was %s until then.", leaders[0].Node)
	case next == 1:
		sentence = fmt.Sprintf("The only leader seen was %s.", leaders[0].Node)
	}
	return sentence, from
}

// listFaults lists the faults in the order in which they began. Of a long list it names the first fault that
// hit a leader or a node of the gap's operations, and then those that hit the most nodes.
func (g gap) listFaults(h history.History, faults []history.FaultInterval, nodes []history.NodeID) string {
	involved := append(leadersDuring(h.Leaders, g.seen.Invoke, g.missed.Invoke), g.seen.Node, g.missed.Node)
	first := append(violation.Touching(faults, involved), faults[0])[0]
	weight := func(s history.FaultInterval) int {
		if s == first {
			return math.MaxInt
		}
		return len(slices.DeleteFunc(slices.Concat(nodes, involved), func(n history.NodeID) bool {
			return !violation.Hits(s, n)
		}))
	}
	faults = slices.Clone(faults)
	slices.SortStableFunc(faults, func(a, b history.FaultInterval) int { return cmp.Compare(weight(b), weight(a)) })
	slices.SortFunc(faults[:min(len(faults), faultsShownMax)], func(a, b history.FaultInterval) int { return a.From - b.From })
	var clauses []string
	for _, s := range faults {
		clauses = append(clauses, s.Text+g.at(violation.StruckAt(s)))
	}
	return textfmt.JoinClauses(clauses, faultsShownMax)
}

// leadersDuring returns the nodes that were leader at some point between the positions "from" and "to". That
// includes the node that was already leader when this period began.
func leadersDuring(leaders []history.LeaderChange, from, to int) []history.NodeID {
	var nodes []history.NodeID
	for i, l := range leaders {
		replacedEarlier := i+1 < len(leaders) && leaders[i+1].Position < from
		if l.Position <= to && !replacedEarlier {
			nodes = append(nodes, l.Node)
		}
	}
	return nodes
}
