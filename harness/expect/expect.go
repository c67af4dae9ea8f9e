package expect

import (
	"fmt"
	"iter"
	"slices"
	"time"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/history"
	"senkei/nemesis"
)

// Name is the property's name.
const Name = "expectations"

// Expectation is one thing that must be observed in a run: what a step of the schedule expects.
type Expectation struct {
	// Step is the number of the schedule's step, as its fault has it in the history.
	Step int `json:"step"`
	nemesis.Expectation
	Fault bool          `json:"fault,omitempty"` // the step has one, and what is expected concerns the time that it is in force
	At    time.Duration `json:"at"`              // of a step without a fault, nanoseconds since the run began
	For   time.Duration `json:"for"`             // nanoseconds
}

// Of returns what a schedule expects.
func Of(s nemesis.Schedule) []Expectation {
	var all []Expectation
	for i, step := range s {
		for _, e := range step.Expect {
			all = append(all, Expectation{Step: i + 1, Expectation: e, Fault: step.Fault != nil, At: step.At, For: step.For})
		}
	}
	return all
}

// Property is that a run showed all that was expected of it. It is judged from the history and
// from what nodes said meanwhile.
type Property struct {
	Expected     []Expectation
	Observations []Observation    // in the order in which they were made
	Periods      []Period         // of the run, by the faults in force
	Applied      nemesis.Schedule // the faults as they were in force
}

// Name returns Name.
func (Property) Name() string { return Name }

// Scan judges each expectation. The Reason of a part says in one sentence what was expected
// and what was seen, also where it was met. Whatever was not observed for long enough is
// Unknown.
func (p Property) Scan(keys iter.Seq2[string, []history.Op], faults []history.Span) checker.Verdict {
	var parts []checker.Verdict
	for _, e := range p.Expected {
		parts = append(parts, e.judge(record{p.Observations, keys, faults, p.Periods, p.Applied})...)
	}
	return checker.Merge(Name, parts...)
}

// judges has a judge for what can be expected of each observable: it says whether that was seen
// within a window, which is the time that a fault was in force.
var judges = map[nemesis.Observable]func(Expectation, record, history.Span) checker.Verdict{
	nemesis.ExpectLogs:      Expectation.agree,
	nemesis.ExpectCommits:   Expectation.commits,
	nemesis.ExpectLeader:    Expectation.leader,
	nemesis.ExpectAvailable: Expectation.available,
	nemesis.ExpectRecovery:  Expectation.recovery,
}

// judge returns a verdict for each time that the step's fault was in force.
func (e Expectation) judge(seen record) []checker.Verdict {
	judge, known := judges[e.Of]
	var verdicts []checker.Verdict
	for _, window := range e.windows(seen) {
		v := unknown("this version of Senkei does not know this expectation")
		if known {
			v = judge(e, seen, window)
		}
		v.Property = fmt.Sprintf("%s, step %d (%s)", e.Expectation, e.Step, window.Text)
		verdicts = append(verdicts, v)
	}
	if len(verdicts) == 0 {
		v := unknown("its fault was never in force")
		v.Property = fmt.Sprintf("%s, step %d", e.Expectation, e.Step)
		verdicts = append(verdicts, v)
	}
	return verdicts
}

// windows returns when the step's fault was in force, or the time of a step without one.
func (e Expectation) windows(seen record) []history.Span {
	if !e.Fault {
		return []history.Span{{Start: e.At, End: e.At + e.For, Text: "no fault"}}
	}
	var windows []history.Span
	for _, s := range seen.faults {
		if s.ID == e.Step {
			windows = append(windows, s.Certain())
		}
	}
	return windows
}

// summaries say what a verdict means. A merged verdict keeps the summary of its worst part.
var summaries = map[checker.Status]string{
	checker.Valid:   "every expectation was met",
	checker.Invalid: "an expectation was not met",
	checker.Unknown: checker.NothingProved,
}

func unknown(format string, args ...any) checker.Verdict {
	return verdict(checker.Unknown, format, args...)
}

func violated(format string, args ...any) checker.Verdict {
	return verdict(checker.Invalid, format, args...)
}

func met(format string, args ...any) checker.Verdict {
	return verdict(checker.Valid, format, args...)
}

func verdict(s checker.Status, format string, args ...any) checker.Verdict {
	return checker.Verdict{Status: s, Summary: summaries[s], Reason: fmt.Sprintf(format, args...)}
}

// record is what was recorded of a run.
type record struct {
	observations []Observation
	keys         iter.Seq2[string, []history.Op]
	faults       []history.Span
	periods      []Period
	applied      nemesis.Schedule
}

// begun returns when a fault was begun that was in force within the window, and who led then if that
// is known.
func (r record) begun(window history.Span) (time.Duration, history.NodeID) {
	for _, s := range r.applied {
		if s.At == window.Start && s.Begun > 0 && s.Fault.Kind() == window.Kind {
			return s.Begun, s.Led
		}
	}
	return window.Start, ""
}

// within returns the answers that were asked for and given between two times.
func (r record) within(from, to time.Duration) []Observation {
	var inside []Observation
	for _, o := range r.observations {
		if o.Asked >= from && o.Told <= to && !o.Silent {
			inside = append(inside, o)
		}
	}
	return inside
}

// leader returns the first answer by a node that leads in a term above the given one.
func leader(answers []Observation, above uint64) (Observation, bool) {
	i := slices.IndexFunc(answers, func(o Observation) bool { return o.Leads && o.Term > above })
	if i < 0 {
		return Observation{}, false
	}
	return answers[i], true
}

// last returns the answer by a leader in the highest term.
func last(answers []Observation) (newest Observation, found bool) {
	for _, o := range answers {
		if o.Leads && o.Term >= newest.Term {
			newest, found = o, true
		}
	}
	return newest, found
}

// written returns the first change that was asked for and acknowledged between two times.
func (r record) written(from, to time.Duration) (history.Op, bool) {
	var first history.Op
	found := false
	for _, ops := range r.keys {
		for _, op := range ops {
			if op.Changed() && op.Start >= from && op.End <= to && (!found || op.End < first.End) {
				first, found = op, true
			}
		}
	}
	return first, found
}

// any reports whether an operation is of some kind.
func (r record) any(is func(op history.Op) bool) bool {
	for _, ops := range r.keys {
		if slices.ContainsFunc(ops, is) {
			return true
		}
	}
	return false
}

// tried reports whether a client asked the store to change anything between two times.
func (r record) tried(from, to time.Duration) bool {
	return r.any(func(op history.Op) bool {
		return op.In.F != history.Read && op.Start >= from && op.Start < to && !cluster.Marked(op, cluster.ErrNotAsked)
	})
}

// puzzle describes a change between two times whose answer Senkei could not understand, so the store may have
// acknowledged it. It returns "" if there is none.
func (r record) puzzle(from, to time.Duration) (why string) {
	r.any(func(op history.Op) bool {
		if op.In.F != history.Read && op.Start < to && op.End >= from && cluster.Marked(op, cluster.ErrMayServe) {
			why = "an answer could not be understood; " + checker.Cause(op)
		}
		return why != ""
	})
	return why
}

// watched reports whether the run went on until then, with clients at work and nodes asked.
func (r record) watched(until time.Duration) bool {
	n := len(r.observations)
	return n > 0 && r.observations[n-1].Told >= until &&
		r.any(func(op history.Op) bool { return op.Start >= until })
}

// at is a time of the run for people.
func at(d time.Duration) string { return fmt.Sprintf("%.1f s", d.Seconds()) }

// after is how long after something else, for people.
func after(d time.Duration) string { return fmt.Sprintf("%.2f s", d.Seconds()) }
