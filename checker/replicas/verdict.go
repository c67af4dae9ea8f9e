package replicas

import (
	"fmt"
	"time"

	"senkei/checker"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// The kinds of this package's violations. They are stored in result.json.
const (
	// Diverged means that one index had two states.
	Diverged checker.Kind = "diverged"
	// Stuck means that a replica did not catch up.
	Stuck checker.Kind = "stuck-replica"
)

// Doubt is a reason why the store need not be to blame for a violation that shows at or after the time From. The zero
// value is no doubt.
type Doubt struct {
	From time.Duration
	Why  string // a clause, such as "a disk has lost data"
}

// namedFaultsMax bounds the faults that an explanation names.
const namedFaultsMax = 4

// Verdict judges the samples so far. It names those of the run's faults that may have caused a violation.
func (c *Comparison) Verdict(faults []history.FaultInterval, doubt Doubt) checker.Verdict {
	var v checker.Verdict
	var at time.Duration
	if d := c.difference(); d != nil {
		v, at = c.explainDifference(*d, faults), max(d.earlier.At, d.later.At)
	} else if behind, ahead, found := c.stuck(); found {
		v, at = explainStuck(behind, ahead, faults), behind.latest.At
	} else {
		return c.explainAgreement()
	}
	if doubt.Why != "" && at >= doubt.From {
		return checker.Verdict{
			Summary: checker.SummaryUnknown,
			Reason:  fmt.Sprintf("%s That need not be the store's fault, because %s.", v.Reason, doubt.Why),
		}
	}
	return v
}

func (c *Comparison) explainDifference(d conflict, faults []history.FaultInterval) checker.Verdict {
	a, b := d.earlier, d.later
	reason := fmt.Sprintf("At index %d, %s had the hash %s (at %s), but %s had %s (at %s).",
		a.Index, a.Node, a.Hash, formatTime(a.At), b.Node, b.Hash, formatTime(b.At))
	since, found := c.lastAgreement(a.Node, b.Node, a.Index)
	if found {
		reason += fmt.Sprintf(" They last agreed at index %d (at %s).", since.Index, formatTime(since.At))
	}
	return checker.Verdict{
		Status: checker.Invalid, Kind: Diverged, Summary: "the replicas have diverged",
		Reason: reason + describeFaults(faults, since.At, max(a.At, b.At)),
	}
}

// Divergence returns when the replicas that differ last agreed, and when their difference was seen. Both are 0 if none
// differ.
func (c *Comparison) Divergence() (from, to time.Duration) {
	d := c.difference()
	if d == nil {
		return 0, 0
	}
	since, _ := c.lastAgreement(d.earlier.Node, d.later.Node, d.earlier.Index)
	to = max(d.earlier.At, d.later.At)
	return min(since.At, to), to
}

// lastAgreement returns the earlier sample of the last pair, below the given index, in which two nodes agreed.
func (c *Comparison) lastAgreement(a, b history.NodeID, below uint64) (last Sample, found bool) {
	if a == b {
		return last, false
	}
	ofB := map[uint64]Sample{}
	for _, s := range c.replicas[b].advanced {
		ofB[s.Index] = s
	}
	for _, s := range c.replicas[a].advanced {
		if other, ok := ofB[s.Index]; ok && s.Index > 0 && s.Index < below && other.Hash == s.Hash {
			last, found = s, true
			last.At = min(s.At, other.At)
		}
	}
	return last, found
}

func explainStuck(behind, ahead *replica, faults []history.FaultInterval) checker.Verdict {
	s := behind.latest
	passed, _ := ahead.passed(s.Index)
	reason := fmt.Sprintf("%s answered, but stayed at index %d for %s after the final reads. %s was beyond that "+
		"index at %s, and reached %d.", s.Node, s.Index, formatTime(s.At-behind.stillSince), ahead.latest.Node,
		formatTime(passed), ahead.latest.Index)
	return checker.Verdict{
		Status: checker.Invalid, Kind: Stuck, Summary: "a replica does not catch up",
		Reason: reason + describeFaults(faults, passed, s.At) +
			" If the store only needs more time, raise times.recover in the description.",
	}
}

// NotSettled is the kind of the verdict on replicas that lag or differ in the last samples, but not yet for long enough
// to prove a violation.
const NotSettled checker.Kind = "replicas-not-settled"

func (c *Comparison) explainAgreement() checker.Verdict {
	v := checker.Verdict{Status: checker.Valid}
	switch missing := c.uncompared(); {
	case c.Suspect():
		return checker.Verdict{
			Kind: NotSettled, Summary: checker.SummaryUnknown,
			Reason: "The replicas had not settled on one state when the run ended.",
		}
	case len(c.replicas) == 0:
		v.Reason = "The replicas were not compared, because no node reported its index and hash; " +
			"`senkei system check` shows why."
	case len(c.Nodes) == 1: // it was compared only with itself
	case len(c.agreed) == 0 && len(missing) == len(c.Nodes):
		v.Reason = "The replicas were not compared, because no two were seen at the same index."
	case len(missing) > 0:
		v.Reason = fmt.Sprintf("The state of %s was not compared with another replica after the final reads.",
			textfmt.Enumerate(missing))
	default:
		v.Kind, v.Summary = checker.Measurement, "the replicas agree"
		v.Reason = fmt.Sprintf("The replicas were compared after the final reads. Indexes at which two agreed: %s.",
			textfmt.Number(max(1, len(c.agreed))))
	}
	return v
}

// describeFaults returns a sentence, after a space, on the faults that were in force between two times. It returns ""
// if there were none.
func describeFaults(faults []history.FaultInterval, from, to time.Duration) string {
	var texts []string
	for _, f := range faults {
		if f.Start <= to && f.End >= from {
			texts = append(texts, fmt.Sprintf("%s (at %s)", f.Text, formatTime(f.Start)))
		}
	}
	if len(texts) == 0 {
		return ""
	}
	return fmt.Sprintf(" Faults since %s: %s.", formatTime(from), textfmt.JoinClauses(texts, namedFaultsMax))
}

func formatTime(d time.Duration) string { return fmt.Sprintf("%.1f s", d.Seconds()) }
