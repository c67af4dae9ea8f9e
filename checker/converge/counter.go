package converge

import (
	"fmt"
	"math"
	"slices"
	"sort"
	"strconv"

	"senkei/checker"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// Counter returns a property that checks an eventually consistent counter.
//
//   - Any read must be the sum of some of the adds. An add counts if it began before the read ended, and did not fail.
//   - A final read must equal the sum of all acknowledged adds, plus some subset of the adds with an unknown
//     outcome.
//
// A Valid verdict also requires the final reads to agree with each other. If they obey the rules above but
// disagree, the verdict is Unknown. For example, reads of 5 and 6 may both be right if an add of 1 timed out,
// and took effect between them.
func Counter(o Options) checker.Property {
	return checker.Scanned{Scanner: property{Options: o, noun: "counter", update: history.Add, check: checkCounter}}
}

// CounterStats holds the figures that Maelstrom reports for a counter.
type CounterStats struct {
	FinalReads []int64 // results of the clients' last reads, if they began after all adds and faults
	Acceptable []Range // the values that a final read may have
}

// CounterStatistics computes the figures for a history of one counter. The figures are empty if the argument of some
// add is not an integer.
func CounterStatistics(h history.History) CounterStats {
	o := object{ops: h.Ops}
	o.quiet, _ = findQuiescence(h.ByKey(), h.Faults, history.Add, 0)
	adds, doubt := sumAdds(o)
	if doubt != "" {
		return CounterStats{}
	}
	var stats CounterStats
	stats.Acceptable, _ = subsetSums(adds.acknowledged, adds.unknown)
	for _, read := range slices.Backward(o.lastReads(o.succeeded(history.Read))) {
		if n, ok := parseCount(read.Out.Value); ok && o.quiet.isFinal(read) {
			stats.FinalReads = append(stats.FinalReads, n)
		}
	}
	return stats
}

// counterAdds summarizes a counter's adds, excluding the adds that failed.
type counterAdds struct {
	ops          []*history.Op
	sums         [][]Range // sums[n] contains the sum of any subset of ops[:n]
	acknowledged int64     // the sum of the acknowledged adds
	unknown      []int64   // the nonzero deltas of the adds with an unknown outcome
	end          int       // the position at which the last add ended; see endOf
}

// sumMax bounds the magnitude of deltas and sums, so that adding two of them cannot overflow.
const sumMax = math.MaxInt64 / 4

// rangesMax bounds the ranges in an entry of counterAdds.sums. More are replaced by one range that contains them all.
const rangesMax = 16

// sumAdds summarizes the adds of a counter. If a delta is not an integer or a sum is too large, the counter
// cannot be checked. The second result then gives the reason, and is empty otherwise.
func sumAdds(o object) (adds counterAdds, doubt string) {
	adds = counterAdds{sums: [][]Range{{{}}}, end: -1}
	var bounds Range
	for i := range o.ops {
		op := &o.ops[i]
		if op.In.F != history.Add || op.Outcome == history.Failed {
			continue
		}
		delta, ok := parseCount(op.In.Value)
		bounds = bounds.widen(delta)
		limit := Range{-sumMax, sumMax}
		if !ok || !limit.contains(delta) || !limit.contains(bounds.Low) || !limit.contains(bounds.High) {
			return adds, fmt.Sprintf("%s's add of %s is no integer, or makes the sum too large", op.ClientName(), show(op.In.Value))
		}

		sums := unionWithShifted(adds.sums[len(adds.ops)], delta)
		if len(sums) > rangesMax {
			sums = []Range{bounds}
		}
		adds.ops, adds.sums = append(adds.ops, op), append(adds.sums, sums)
		adds.end = max(adds.end, endOf(op).position)
		if op.Outcome == history.OK {
			adds.acknowledged += delta
		} else if delta != 0 {
			adds.unknown = append(adds.unknown, delta)
		}
	}
	return adds, ""
}

// parseCount parses the value of a counter. A counter that does not exist yet has the value 0.
func parseCount(v history.Value) (n int64, ok bool) {
	if v == history.Absent {
		return 0, true
	}
	n, err := strconv.ParseInt(string(v), 10, 64)
	return n, err == nil
}

// checkCounter checks one counter against the rules of [Counter].
func checkCounter(o object) finding {
	adds, doubt := sumAdds(o)
	if doubt != "" {
		return finding{doubt: doubt}
	}
	reads := o.succeeded(history.Read)
	for _, read := range reads {
		if _, ok := parseCount(read.Out.Value); !ok {
			return finding{doubt: fmt.Sprintf("%s returned %s, which is no integer", o.name(read), show(read.Out.Value))}
		}
	}
	// Only one violation is reported. Look for a wrong final read first, because Maelstrom checks only the
	// final reads. A user who runs both tools then sees the same violation in both.
	end := checkLastCounterReads(o, adds, reads)
	if end.isViolation() {
		return end
	}
	for _, read := range reads {
		begun := sort.Search(len(adds.ops), func(i int) bool { return adds.ops[i].Invoke > read.Complete })
		if n, _ := parseCount(read.Out.Value); !anyContains(adds.sums[begun], n) {
			return finding{
				kind: unexplainedSum, culprit: read,
				sentence: fmt.Sprintf("%s returned %d, but the adds that may have taken effect by then give only %s",
					o.name(read), n, describeRanges(adds.sums[begun])),
				stricter: "it looks only at the final reads",
			}
		}
	}
	return end
}

// checkLastCounterReads checks that all replicas ended with the same sum, and that the adds can produce that sum.
func checkLastCounterReads(o object, adds counterAdds, reads []*history.Op) finding {
	if len(adds.ops) == 0 {
		return finding{}
	}
	sums, exact := subsetSums(adds.acknowledged, adds.unknown)
	last := o.lastReads(reads)
	var result finding
	for _, read := range last {
		n, _ := parseCount(read.Out.Value)
		latest, _ := parseCount(last[0].Out.Value)
		isPossible := anyContains(sums, n)
		switch {
		case !isPossible && o.quiet.isFinal(read):
			return explainSum(o, adds, sums, read)
		case result.doubt != "":
		case read.Invoke < adds.end:
			result.doubt = fmt.Sprintf("%s began before the last add had ended", o.nameLast(read))
		case !isPossible:
			result.doubt = fmt.Sprintf("%s returned %d instead of %s, but %s",
				o.nameLast(read), n, describeRanges(sums), o.quiet.describeWhyInconclusive(read, history.Add))
		case n != latest:
			result.doubt = fmt.Sprintf("the last reads%s returned %d%s and %d%s, but an add of unknown outcome may "+
				"have taken effect late", o.of(), n, read.On(), latest, last[0].On())
		case !exact:
			result.doubt = fmt.Sprintf("the adds%s of unknown outcome have too many possible sums", o.of())
		}
	}
	if on, found := o.findNodeWithoutRead(last); found {
		result.doubt = fmt.Sprintf("no read%s%s succeeded, so no loss could show there", o.of(), on)
	}
	return result
}

// explainSum explains a final read that matches none of the possible sums.
//
// There is no telling which add was lost or repeated, and listing them all would not help. So the evidence
// shows only the last acknowledged add, from which the user can see how much later the read came.
func explainSum(o object, adds counterAdds, sums []Range, read *history.Op) finding {
	n, _ := parseCount(read.Out.Value)
	f := finding{
		kind: wrongFinalSum, culprit: read,
		sentence: fmt.Sprintf("%s's final read%s%s, %s, returned %d, but the acknowledged adds sum to %d",
			read.ClientName(), o.of(), read.On(), o.quiet.describeWait(read, history.Add), n, adds.acknowledged),
	}
	for _, add := range adds.ops {
		if add.Outcome == history.OK {
			f.others = []*history.Op{add}
		}
	}
	if len(adds.unknown) > 0 {
		f.sentence += ", and those of unknown outcome allow only " + describeRanges(sums)
	}
	return f
}

// describeRanges formats ranges: "3, 5 to 8".
func describeRanges(ranges []Range) string {
	var texts []string
	for _, r := range ranges {
		text := strconv.FormatInt(r.Low, 10)
		if r.High > r.Low {
			text += " to " + strconv.FormatInt(r.High, 10)
		}
		texts = append(texts, text)
	}
	return textfmt.JoinFirst(texts, 4)
}
