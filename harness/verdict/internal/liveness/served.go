package liveness

import (
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/harness/record/polling"
	"senkei/harness/record/recovery"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// Served checks that the store serves clients again once all faults are healed. A store that stops
// answering violates no consistency model, but has still failed.
type Served struct {
	// The time from which the store must recover: every fault has been healed, and usually the main phase is over.
	// The last fault may have ended long before. Healed is 0 if some fault was never healed, or if the time is unknown.
	Healed time.Duration
	// The time that the store has to recover. If no operation succeeds, but the run ends before this time is
	// up, the verdict is Unknown rather than Invalid.
	Within time.Duration
	// Observations holds the nodes' answers to status polls. A poll that began late shows that Senkei itself
	// was stalled. Such a stall does not count against the store.
	Observations []polling.Observation
	// The nodes that were restarted and have not served clients since. Each node is mapped to the time of its
	// restart.
	Unresponsive map[history.NodeID]time.Duration
	// Exited is set if every node has exited for good. The store then gets no time to recover.
	Exited bool
	// Extra sentences for the verdict's Reason, to help explain why no operation succeeded. For example, a note
	// may say that a node exited, and quote the last lines of its log.
	Notes []string
	// Doubt, if not empty, says why the store may be healthy although nothing reaches it. The verdict is then
	// never Invalid.
	Doubt string
	// Lasting lists the kinds of fault whose targets never came back. The history has them end with the main phase.
	Lasting []string
}

func (Served) Name() string { return "service after the faults" }

// Scan checks that some operation succeeded after the last fault was healed. It considers only operations
// that began after the healing.
//
// The history records when a healing started, but not when it finished. Scan takes the finishing time from
// s.Healed, if that is set.
func (s Served) Scan(keys iter.Seq2[string, []history.Op], faults []history.FaultInterval) checker.Verdict {
	healing := -1
	var faultsEnded time.Duration
	var crashes []string
	for _, f := range faults {
		healing = max(healing, f.To)
		if slices.Contains(s.Lasting, f.Kind) {
			crashes = append(crashes, fmt.Sprintf("%s at %s", f.Text, formatTime(f.Start)))
		} else {
			faultsEnded = max(faultsEnded, f.End)
		}
	}
	var t outcomeTally
	for _, ops := range keys {
		for i := range ops {
			t.add(&ops[i], ops[i].Invoke >= healing && ops[i].Start >= s.Healed)
		}
	}
	v := checker.Verdict{Property: s.Name(), Status: checker.Valid}
	if t.served > 0 || t.asked+t.unsent == 0 {
		return v
	}
	v.Status, v.Summary = checker.Unknown, checker.SummaryUnknown
	silent := t.end - max(t.last, t.lastUnparsed.End, s.Healed)
	busy := Covered(Stalls(s.Observations), s.Healed, t.end)
	long := s.Healed > 0 && (s.Exited || silent-busy >= s.Within)

	// The store may have served between the last fault and s.Healed, so the sentences name the time that was judged.
	since := "after the last fault ended"
	if s.Healed > 0 {
		since = "after " + formatTime(s.Healed)
	}
	switch {
	case t.asked == 0:
		v.Reason = fmt.Sprintf("no operation reached the store %s; %s", since, checker.Cause(t.unsentOp))
	case t.lostByProgram == t.asked:
		v.Reason = fmt.Sprintf("it is unclear whether the store still works: %s, the client program answered none of %s; %s",
			since, textfmt.Count(t.asked, "operation"), checker.Cause(t.lastLost))
	case t.unparsed > 0 && !long:
		v.Reason = fmt.Sprintf("it is unclear whether the store still works: %s, the answers to %d of %d operations could not be understood; %s",
			since, t.unparsed, t.asked, checker.Cause(t.lastUnparsed))
	case t.last == 0:
		v.Reason = fmt.Sprintf("no operation succeeded in the whole run; the clients may be sending wrong requests. %s",
			checker.Cause(t.failed))
	case !long:
		v.Reason = fmt.Sprintf("no operation succeeded %s: all %d failed, over %s", since, t.asked, formatDelay(silent))
	case s.Doubt != "":
		v.Reason = fmt.Sprintf("no operation succeeded after %s: all failed, over %s. %s. %s",
			formatTime(t.last), formatDelay(silent), s.Doubt, textfmt.Capitalize(checker.Cause(t.failed)))
	default:
		v.Status, v.Summary = checker.Invalid, "the store never recovered, although every fault had ended"
		v.Kind = recovery.NoService
		undone := fmt.Sprintf("The last fault ended at %s, and all %d operations after %s failed",
			formatTime(faultsEnded), t.asked, formatTime(s.Healed))
		if len(faults) == 0 {
			v.Summary = "the store stopped serving, without any fault"
			undone = fmt.Sprintf("All %d operations after %s failed", t.asked, formatTime(s.Healed))
		}
		if len(crashes) > 0 {
			v.Summary = "the store never recovered, although only a minority had crashed"
			undone = s.describeCrashes(crashes, faultsEnded, t.asked)
		}
		if len(s.Unresponsive) > 0 {
			v.Summary = "the store never recovered, although its nodes were restarted"
			undone = fmt.Sprintf("%s. All %d operations after %s failed",
				s.describeSilent(), t.asked, formatTime(s.Healed))
		}
		v.Reason = fmt.Sprintf("The last operation succeeded at %s. %s, for %s.",
			formatTime(t.last), undone, formatDelay(silent))
		if t.failed.Err != "" && len(s.Notes) == 0 { // notes quote the nodes themselves
			v.Reason += " " + textfmt.Sentence(checker.Cause(t.failed))
		}
	}
	if v.Status == checker.Invalid || t.last == 0 {
		for _, note := range s.Notes {
			v.Reason += " " + textfmt.Sentence(strings.Join(strings.Fields(note), " "))
		}
	}
	return v
}

// describeCrashes says which faults lasted, when the others had ended, if there were any, and that all operations failed.
func (s Served) describeCrashes(crashes []string, othersEnded time.Duration, asked int) string {
	text := fmt.Sprintf("A minority stayed down (%s)", strings.Join(crashes, "; "))
	if othersEnded > 0 {
		text += ", and the last other fault ended at " + formatTime(othersEnded)
	}
	return fmt.Sprintf("%s. All %d operations after %s failed", text, asked, formatTime(s.Healed))
}

// describeSilent describes the nodes that were restarted and have not answered since.
func (s Served) describeSilent() string {
	var all []string
	for _, n := range slices.Sorted(maps.Keys(s.Unresponsive)) {
		all = append(all, fmt.Sprintf("%s was restarted at %s and has not answered since", n, formatTime(s.Unresponsive[n])))
	}
	return textfmt.Capitalize(strings.Join(all, "; "))
}

// outcomeTally counts the outcomes of the operations that began after the last fault was healed. It also
// tracks, in "last", the latest success at any point in the run.
type outcomeTally struct {
	last, end time.Duration // times of the last success and of the last activity

	asked, served int        // operations that reached the store, and those that succeeded
	failed        history.Op // an example of a failed operation
	unparsed      int        // operations with unparsed replies, which the store may have served
	lastUnparsed  history.Op // the last operation with an unparsed reply
	unsent        int        // operations that never reached the store, and so prove nothing
	unsentOp      history.Op // an example of an unsent operation

	lostByProgram int        // operations that a client program did not answer, perhaps by its own fault
	lastLost      history.Op // an example of those
}

func (t *outcomeTally) add(op *history.Op, healed bool) {
	if op.Outcome == history.OK {
		t.last = max(t.last, op.End)
	}
	if !healed {
		return
	}
	if cluster.Marked(*op, cluster.ErrNotAsked) {
		t.unsent++
		t.unsentOp = *op
		return
	}
	t.asked++
	t.end = max(t.end, op.Start)
	if op.Complete != history.Never {
		t.end = max(t.end, op.End)
	}
	if op.EndedWith(history.ClientFailed) || op.EndedWith(history.ClientSilent) {
		t.lostByProgram++
		t.lastLost = *op
	}
	switch {
	case op.Outcome == history.OK:
		t.served++
	case cluster.Marked(*op, cluster.ErrMayServe):
		t.unparsed++
		if op.End >= t.lastUnparsed.End {
			t.lastUnparsed = *op
		}
	default:
		t.failed = *op
	}
}
