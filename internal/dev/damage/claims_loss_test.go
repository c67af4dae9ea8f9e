package damage

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"senkei/history"
)

// This file lists the clauses about lost writes, faults and the picture. reader_test.go explains their form.

var lossClauses = []clause{
	{"lost for good: {op} was acknowledged", func(c claim) bool {
		return c.last().Changed() && c.isLost(c.last()) && !c.hasComeBack
	}},
	{"missing at the end: {op} was acknowledged", func(c claim) bool { return c.last().Changed() && c.isLost(c.last()) }},
	{"visible too late: {op} was acknowledged", func(c claim) bool { return c.last().Changed() && c.hasComeBack }},
	{"after the final reads, a {noun} {text}", func(c claim) bool {
		return slices.ContainsFunc(singleKeyed(c.probe.Ops), func(op history.Op) bool {
			result, isAbout := strings.CutPrefix(" "+c.text, op.On()+" at "+stamp(op.Start))
			found := ": it found " + op.Out.Value.String()
			isNews := result == " showed that they had been stale"+found && op.Out.Value != c.culprit().Out.Value
			isTrue := result == " did find it" || result == " agreed with it"+found || isNews
			return op.In.Key == c.key && op.In.F.Noun() == c.noun && isAbout && isTrue
		})
	}},
	{" showed it", func(c claim) bool { return sees(c.last(), c.subject().In.Value) }},
	{"<in the end|with all faults healed><,|> {op}", func(c claim) bool {
		return every(c.Faults, func(f history.FaultInterval) bool { return f.To < c.last().Invoke })
	}},
	{", {d} later, does not show it: it found {result}", func(c claim) bool {
		return isGap(c.d[0], c.back(2), c.last()) && !c.shows(c.last(), c.subject())
	}},
	{" at {d} still does not show it: it found {result}", func(c claim) bool {
		return c.d[0] == stamp(c.last().Start) && !c.shows(c.last(), c.headline[0])
	}},
	{"<at least |>{n} acknowledged writes of {k} are missing; the first is {who}'s {noun} of {v} to {k}", func(c claim) bool {
		missing := filter(c.onKey(), func(op history.Op) bool {
			return op.Changed() && slices.ContainsFunc(c.lastReads(), func(read history.Op) bool { return !c.shows(read, op) })
		})
		return int64(len(missing)) >= c.n[0] && slices.Contains(missing, c.last()) && c.last().In.Value == c.v[0]
	}},
	{"the last read lacks {n} <acknowledged |><element|elements>: {text}", func(c claim) bool {
		reads := filter(c.onKey(), func(op history.Op) bool { return op.In.F == history.Read && succeeded(op) })
		last := reads[len(reads)-1]
		missing := c.missingFrom(last, last)
		return int64(len(missing)) == c.n[0] && isListOf(c.text, missing)
	}},
	{"in all, {n} <acknowledged |><element|elements> got lost: {text}", func(c claim) bool {
		missing, unanswered := c.missingFromQueue()
		return unanswered == 0 && int64(len(missing)) == c.n[0] && isListOf(c.text, missing)
	}},
	{"in all, at least {n} <acknowledged |><element|elements> got lost, among {text}", func(c claim) bool {
		missing, unanswered := c.missingFromQueue()
		list, _ := strings.CutSuffix(c.text, "; requests without an answer may have taken the rest")
		return int64(len(missing))-unanswered == c.n[0] && isListOf(list, missing)
	}},
	{"a sum does not show its parts, so the missing changes may be others", claim.isSum},
	{"no order of the operations includes all acknowledged writes of {k}", func(c claim) bool {
		return c.contradict(filter(c.onKey(), history.Op.Changed)...)
	}},

	// Replicas that do not converge.
	{"{d} after the last <write|add|append>< or fault|>", func(c claim) bool {
		var quiet time.Duration
		for _, op := range filter(c.Ops, mayHaveUpdated) {
			if op.In.F != history.Batch {
				quiet = max(quiet, op.End)
			}
		}
		for _, f := range c.Faults {
			quiet = max(quiet, f.End)
		}
		return slices.ContainsFunc(c.onKey(), func(read history.Op) bool {
			return (len(c.ops) == 0 || read == c.last()) && isLapse(c.d[0], read.Start-quiet)
		})
	}},
	{"returned {result}", nil},
	{"lacks it< and {n} other element| and {n} other elements|>", func(c claim) bool {
		isMissing := func(op history.Op) bool { return mayHaveUpdated(op) && !sees(c.last(), op.In.Value) }
		element := c.topic
		if c.subject().Changed() {
			element = c.subject().In.Value
		}
		return !sees(c.last(), element) && count(c.onKey(), isMissing) > append(c.n, 0)[0]
	}},

	// Dirty reads.
	{"dirty read", nil},
	{", which then vanished", func(c claim) bool {
		return !slices.ContainsFunc(c.onKey(), func(op history.Op) bool {
			return inRealTime(c.last(), op) && sees(op, c.topic)
		})
	}},
	{" was never acknowledged", func(c claim) bool { return !succeeded(c.last()) && c.last().In.Value == c.topic }},
	{"a later read {some}found an older value", func(c claim) bool {
		return inRealTime(c.subject(), c.last()) && succeeded(c.last()) && isLookup(c.last()) && !sees(c.last(), c.topic)
	}},
	{", {d} later, found {result}", func(c claim) bool { return isGap(c.d[0], c.headline[0], c.last()) }},
	{", which had been there before anyone asked to store {v}", func(c claim) bool {
		return c.isStoredBefore(c.topic, c.v[0])
	}},
	{"compare-and-sets had led there from {v}, and none of them found {v}", func(c claim) bool {
		for v := c.topic; v != c.v[0]; v = c.storers(v)[0].In.Expect {
			if v == c.v[1] || len(c.storers(v)) != 1 || c.storers(v)[0].In.F != history.CAS {
				return false
			}
		}
		return true
	}},
	{"so either {v} vanished, which makes that a dirty read, or the later read was stale", func(c claim) bool {
		return c.v[0] == c.topic
	}},
	{"there were {n} such reads in all", func(c claim) bool { return count(c.Ops, isLookup) >= c.n[0] }},

	// Faults.
	{"no fault was in force <at that time|between>", func(c claim) bool {
		return len(c.faultsDuring(c.culprit(), c.culprit())) == 0
	}},
	{"it was missed before the next fault began", func(c claim) bool {
		return len(c.faultsDuring(c.headline[0], c.culprit())) == 0
	}},
	{"a stale read can show a write that is lost already", nil},
	{"in force <between|between these operations|earlier, since the write|between these operations, on other nodes>: {text}", func(c claim) bool {
		first := slices.MinFunc(append(slices.Clone(c.shown.Ops), c.headline...), func(a, b history.Op) int { return a.Invoke - b.Invoke })
		last := c.culprit() // a dirty read shows only in a later one
		for _, op := range c.shown.Named {
			if succeeded(op) && op.Complete > last.Complete {
				last = op
			}
		}
		return every(strings.Split(c.text, "; "), func(text string) bool {
			return slices.ContainsFunc(c.faultsDuring(first, last), func(f history.FaultInterval) bool {
				return text == f.Text || text == f.Text+" at "+stamp(f.Start)
			})
		})
	}},
	{"the fault '{fault}' began {d} before the {noun}", func(c claim) bool {
		return c.isTimed(c.culprit().Start - c.fault.Start)
	}},
	{"the fault '{fault}' began {d} after the {noun} did", func(c claim) bool {
		return c.isTimed(c.fault.Start - c.culprit().Start)
	}},
	{"the fault '{fault}' ended {d} before the {noun}", func(c claim) bool {
		return c.isTimed(c.culprit().Start - c.fault.End)
	}},
}

func stamp(t time.Duration) string { return fmt.Sprintf("%.3f s", t.Seconds()) }

// isTimed reports whether the clause names the kind of the culprit, and the given duration.
func (c claim) isTimed(d time.Duration) bool {
	return c.noun == c.culprit().In.F.Noun() && isLapse(c.d[0], d)
}

// faultsDuring returns the faults that were in force at some time from the start of a to the end of b.
func (c claim) faultsDuring(a, b history.Op) []history.FaultInterval {
	return filter(c.Faults, func(f history.FaultInterval) bool { return f.To > a.Invoke && f.From < b.Complete })
}

func (c claim) isSum() bool {
	return c.workload.Object == history.OnCounter || c.workload.Object == history.OnBank
}

// shows reports whether a read shows the effect of a write. A sum shows none of its parts.
func (c claim) shows(read, write history.Op) bool { return !c.isSum() && sees(read, write.In.Value) }

// lastReads returns the last successful read of the key on each node.
func (c claim) lastReads() (last []history.Op) {
	for _, op := range slices.Backward(c.onKey()) {
		isRead := succeeded(op) && (op.WasReadOnly() || op.In.F == history.Drain) && op.In.F != history.Watch
		if isRead && !slices.ContainsFunc(last, func(later history.Op) bool { return later.Node == op.Node }) {
			last = append(last, op)
		}
	}
	return last
}

// missingFrom returns the elements that were acknowledged before last began, and that the readers found less often than
// they should have.
func (c claim) missingFrom(last history.Op, readers ...history.Op) (missing []history.Value) {
	due := filter(c.onKey(), func(op history.Op) bool { return stores(op, op.In.Value) && inRealTime(op, last) })
	for i, op := range due {
		copies := count(due[:i+1], func(other history.Op) bool { return other.In.Value == op.In.Value })
		isRepeatedAdd := c.workload.Object == history.OnSet && copies > 1
		if !isRepeatedAdd && copies > timesSeen(op.In.Value, readers...) {
			missing = append(missing, op.In.Value)
		}
	}
	return missing
}

// missingFromQueue returns the elements that never left a queue, although it was seen to be empty after their enqueues. It
// also counts the dequeues that got no answer.
func (c claim) missingFromQueue() (missing []history.Value, unanswered int64) {
	emptying := filter(c.onKey(), func(op history.Op) bool {
		return succeeded(op) && (op.In.F == history.Drain || op.In.F == history.Dequeue && op.Out.Value == history.Absent)
	})
	unanswered = count(c.onKey(), func(op history.Op) bool {
		return op.In.F == history.Dequeue && op.Outcome == history.Unknown
	})
	return c.missingFrom(emptying[len(emptying)-1], c.onKey()...), unanswered
}

// isListOf reports whether a text such as "1, 2 and 4 more" lists the values.
func isListOf(text string, values []history.Value) bool {
	text, more, _ := strings.Cut(strings.TrimSuffix(text, " more"), " and ")
	listed := strings.Split(text, ", ")
	isValue := func(item string) bool { return slices.Contains(values, history.Value(item)) }
	return every(listed, isValue) && int64(len(listed))+integer(history.Value(more)) == int64(len(values))
}

// isLost reports whether no node shows a write in the end, and none shows a later one that has replaced it.
func (c claim) isLost(write history.Op) bool {
	if c.workload.Object == history.OnQueue {
		return !slices.ContainsFunc(c.onKey(), func(op history.Op) bool { return sees(op, write.In.Value) })
	}

	return !slices.ContainsFunc(c.lastReads(), func(read history.Op) bool {
		isReplaced := c.workload.Object == history.OnRegister && slices.ContainsFunc(c.storers(read.Out.Value), func(op history.Op) bool {
			isUnconditional := op.In.F != history.CAS || op.In.Expect == write.In.Value
			return isUnconditional && inRealTime(write, op) && !inRealTime(read, op)
		})
		return inRealTime(write, read) && (c.shows(read, write) || isReplaced)
	})
}

var pictureClauses = []clause{
	{"no operation wrote {text}", func(c claim) bool {
		c.steps = filter(c.steps, func(op history.Op) bool { return op.ID >= 0 }) // an initial value needs no operation
		return strings.Contains(c.text, " in ") && c.everyItem(func(writers int) bool { return writers == 0 })
	}},
	{"the <write|writes> of {text}", func(c claim) bool {
		c.text = strings.TrimSuffix(strings.TrimSuffix(c.text, " is not shown"), " are not shown")
		return c.everyItem(func(writers int) bool { return writers > 0 })
	}},
	{"what had ended before these operations is left out. Together it was one add of {n}", func(c claim) bool {
		// It must be the sum of the adds that are not shown, up to some moment.
		var sum int64
		adds := filter(c.onKey(), history.Op.Changed)
		return c.n[0] == 0 || slices.ContainsFunc(adds, func(op history.Op) bool {
			sum += integer(op.In.Value)
			return sum >= c.n[0]
		})
	}},

	// These say what the picture leaves out.
	{"only the transactions' steps on {text}", nil},
	{"a read returns the result of all earlier changes, including any that are not shown", nil},
	{"a watch reports the changes of all keys, including any that are not shown", nil},
}

// everyItem reports whether each value in a list such as "1, 2 in k3 and 4 more" has a fitting number of writers.
func (c claim) everyItem(fits func(writers int) bool) bool {
	for item := range strings.SplitSeq(strings.ReplaceAll(c.text, " and ", ", "), ", ") {
		value, key, hasKey := strings.Cut(item, " in ")
		scope := c
		if hasKey {
			scope.key = key
		}
		if !strings.HasSuffix(item, " more") && !fits(len(scope.requests(history.Value(value)))) {
			return false
		}
	}
	return true
}
