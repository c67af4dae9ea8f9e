package why

import (
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"senkei/harness/cluster/diskloss"
	"senkei/harness/record/diagnosis"
	"senkei/harness/record/facts"
	"senkei/history"
	"senkei/internal/base/gostack"
	"senkei/internal/base/textfmt"
	"senkei/internal/gosim/trace"
)

// faultsShown is how many of the latest faults are listed, besides those in force.
const faultsShown = 3

// likelyPercent is the share of failures after a fault from which on the steps that follow it tell little.
const likelyPercent = 70

// chooseStep takes the decisive step from a bisection. But if the latest fault made most continuations fail at once, it
// takes that fault: the last chance is then only one of many ways to miss the symptom.
func (in *investigation) chooseStep(b *bisection) {
	_, isOpen := b.next()
	in.before = b.share(b.avoidable)
	in.after = b.share(b.upperBound(firstFailures))
	in.isExact = !isOpen && in.hasMoment()
	in.lastChance = diagnosis.Share{}
	due := in.events(func(e trace.Event) bool { return e.Kind == trace.FaultDue && e.Step <= in.after.Step })
	if !in.isExact || len(due) == 0 {
		return
	}
	step := due[len(due)-1].Step
	var since diagnosis.Share
	for _, s := range b.sortedShares() {
		if step <= s.Step && s.Step <= in.before.Step {
			since = since.Plus(s)
		}
	}
	isLikely := func(s diagnosis.Share) bool { return s.Runs() >= shareRuns && 100*s.Failed >= likelyPercent*s.Runs() }
	if before := b.share(step - 1); before.Passed >= shareRuns && isLikely(b.share(step)) && isLikely(since) {
		in.lastChance = in.after
		in.before, in.after = before, b.share(step)
	}
}

// isCertain reports whether enough continuations had the run's failure, and none ended in any other way.
func isCertain(s diagnosis.Share) bool { return s.Failed >= finalFailures && s.Failed == s.Runs() }

// conclude says what the bisection has found.
func (in *investigation) conclude(shares []diagnosis.Share, losses []*loss) diagnosis.Diagnosis {
	d := diagnosis.Diagnosis{Found: diagnosis.Nothing, Shares: shares}
	say := func(format string, args ...any) { d.Summary = append(d.Summary, fmt.Sprintf(format, args...)) }

	advice := "Raise --budget, or shrink the run first."
	switch {
	case in.isInterrupted:
		advice = "The search was interrupted."
	case in.runs >= runsMax:
		advice = "No single step seems to decide it. Shrink the run, or try another seed."
	}

	switch {
	case in.failure.IsZero():
		say("The run is undecided, so no continuation could tell when it went wrong. These are observations of one replay.")
	case in.after.Step == 1:
		say("Found no decisive moment: %s continuations fail from the very start, without any fault.", in.after)
	case len(shares) == 0 && in.isInterrupted:
		say("The search was interrupted, so these are observations of one replay.")
	case len(shares) == 0:
		say("The budget left no time for continuations, so these are observations of one replay. Raise --budget.")
	case !in.hasMoment():
		say("Found no decisive moment in %s. %s", textfmt.Count(in.runs, "run"), advice)
	case !in.isTested():
		say("The search ended early, without a decisive moment. The failure was still avoidable at %s: %s random "+
			"continuations fail from there.", facts.Seconds(in.before.At), in.before)
		say("From %s, %s fail, which is too few to tell. %s", nameLaterStep(in.before, in.after), in.after, advice)
	case !in.isDecisive():
		// More time helps only if the search lacked it.
		if in.isExact && in.before.Runs() >= confirmationRuns {
			advice = "Shrink the run, or try another seed."
		}
		say("Found no decisive moment. From %s, %s random continuations fail; from %s, %s.",
			facts.Seconds(in.before.At), in.before, nameLaterStep(in.before, in.after), in.after)
		say("That difference may be chance. %s", advice)
	case !in.isExact:
		d.Found = diagnosis.Period
		d.At = in.after.At
		say("The search ended early. The run seems to have been decided within %s, %s.",
			textfmt.Count(int(in.after.Step-in.before.Step), "step"), namePeriod(in.before, in.after))
		say("From before them, %s random continuations fail; from after them, %s. %s", in.before, in.after, advice)
	default:
		var cause string
		d.Found, cause = in.describeDecisiveStep()
		d.At = in.after.At
		switch {
		case in.before.Passed == 0:
			say("The run turned to this failure at %s, %s, but may have gone wrong earlier.", facts.Seconds(d.At), cause)
		case isCertain(in.lastChance):
			say("The failure became likely at %s, %s, and was certain from %s.",
				facts.Seconds(d.At), cause, nameLaterStep(in.after, in.lastChance))
		case in.lastChance.Runs() > 0:
			say("The failure became likely at %s, %s.", facts.Seconds(d.At), cause)
		case isCertain(in.after):
			say("The failure became certain at %s, %s.", facts.Seconds(d.At), cause)
		default:
			say("The run could no longer pass from %s on, %s. It could still end in another way.", facts.Seconds(d.At), cause)
		}
		say("From just before, %s random continuations fail; from just after, %s.", in.before, in.after)
		if others := in.before.Other + in.after.Other; others > 0 && in.before.Passed > 0 {
			say("Of the others, %d had another failure or no verdict.", others)
		}
	}
	if in.hasMoment() && in.before.Passed == 0 {
		say("No continuation passed from the earlier step: %d of %d had another failure or no verdict.",
			in.before.Other, in.before.Runs())
	}

	d.Summary = append(d.Summary, in.describeRise(shares)...)
	var repairs []string
	for _, l := range losses {
		if l.matters() && l.Kind == diskloss.Data {
			repairs = append(repairs, "`"+l.Path+"`")
		} else if l.matters() {
			repairs = append(repairs, "`"+l.Path+"` with its directory")
		}
	}
	switch {
	case len(repairs) > 0:
		say("None of %d fail if %s is synced before the power fails.", shareRuns, strings.Join(repairs, " or "))
	case d.Found == diagnosis.Fault:
		say("So branching found only the fault, and not the code that mishandles it.")
	case d.Found == diagnosis.Goroutine:
		say("That step was the last chance to avoid the failure. The mistake may lie earlier, or in another goroutine.")
	}
	if later := in.faults[len(in.faultsBegun()):]; in.write != nil && len(later) > 0 && later[0].Start < in.write.Start {
		say("The operations of the verdict come after further faults, so the run may have failed more than once.")
	}
	for _, f := range in.others {
		say("A continuation had another failure: %s.", f.Signature)
	}
	if in.trace.Truncated {
		say("The trace ends after %s events, so stacks may be missing.", textfmt.Number(trace.EventsMax))
	}

	// A brief summary has only the first few entries. It needs this remark, but must lose no conclusion to it.
	if end := in.replayEnd(); end < in.end() {
		d.Summary[0] += fmt.Sprintf(" The replay was stopped at %s of the run's %s, so it misses any later deadlock.",
			facts.Seconds(end), facts.Seconds(in.end()))
	}
	return d
}

// nameLaterStep returns the time of the step of later. Many steps share a millisecond, so if that time reads like the one
// of earlier, it returns a phrase such as "3 steps later".
func nameLaterStep(earlier, later diagnosis.Share) string {
	if at := facts.Seconds(later.At); at != facts.Seconds(earlier.At) {
		return at
	}
	return textfmt.Count(int(later.Step-earlier.Step), "step") + " later"
}

// namePeriod returns a phrase such as "between 1.200 s and 1.300 s", or "at 1.200 s" if both times read alike.
func namePeriod(earlier, later diagnosis.Share) string {
	from, to := facts.Seconds(earlier.At), facts.Seconds(later.At)
	if from == to {
		return "at " + from
	}
	return "between " + from + " and " + to
}

// describeDecisiveStep returns the kind of that step, and a clause such as "as goroutine 7 of n2 ran main.compact".
func (in *investigation) describeDecisiveStep() (diagnosis.Finding, string) {
	events := in.events(func(e trace.Event) bool { return e.Step == in.after.Step })
	for _, e := range events {
		if faults := in.faultsAt(e.At); faults != "" && (e.Kind == trace.FaultDue || e.Kind == trace.Kill) {
			return diagnosis.Fault, "with " + faults
		}
		if stack := in.code.stackOf(e); len(stack) > 0 && e.Goroutine != 0 {
			verb := "ran"
			if e.Kind == trace.Freeze {
				verb = "stalled"
			}
			return diagnosis.Goroutine, fmt.Sprintf("as %s %s in %s", goroutineName(e), verb, describePlace(stack))
		}
	}
	switch {
	case len(events) == 0:
		return diagnosis.Period, "in a step that shows none of the store's own code"
	case events[0].Kind == trace.Start:
		return diagnosis.Period, "as " + events[0].Node + " started"
	case events[0].Goroutine != 0:
		return diagnosis.Period, "as " + goroutineName(events[0]) + " ran only code of libraries"
	}
	return diagnosis.Period, "in a step of the clients"
}

// faultsAt quotes the faults that were being injected at the given time. It returns "" if there were none.
func (in *investigation) faultsAt(at time.Duration) string {
	var quoted []string
	for _, f := range in.faults {
		if f.Start <= at && at <= max(f.Start, f.SeenAt) {
			quoted = append(quoted, strconv.Quote(f.Text))
		}
	}
	return strings.Join(quoted, " and ")
}

// describePlace names the innermost calls of the package that has the most frames on a stack. The frames above and below
// are usually a wrapper and a storage engine.
func describePlace(stack gostack.Stack) string {
	const callsNamed = 3
	byPackage := map[string][]string{}
	var most []string
	for _, f := range slices.Backward(stack) {
		dir := path.Dir(f.File)
		byPackage[dir] = append(byPackage[dir], f.Name())
		if len(byPackage[dir]) > len(most) {
			most = byPackage[dir]
		}
	}
	return strings.Join(most[max(0, len(most)-callsNamed):], " > ")
}

// describeRise returns sentences on how the share of failures rose before the decisive step.
func (in *investigation) describeRise(shares []diagnosis.Share) (sentences []string) {
	shares = slices.DeleteFunc(slices.Clone(shares), func(s diagnosis.Share) bool { return s.Step > in.before.Step })
	isLikely := func(s diagnosis.Share) bool { return 2*s.Failed > s.Runs() }
	for end := len(shares); end > 0 && isLikely(in.before); end-- {
		var pool diagnosis.Share
		for i := end - 1; i >= 0 && pool.Runs() < 2*shareRuns; i-- {
			pool = shares[i].Plus(pool)
		}
		if !isLikely(pool) && !isLikely(shares[end-1]) && pool.Failed > 0 {
			sentences = append(sentences, fmt.Sprintf("From %d to %d steps earlier, only %s fail.",
				in.after.Step-shares[end-1].Step, in.after.Step-pool.Step, pool))
			break
		}
	}
	for i := 1; i < len(shares); i++ {
		before, after := shares[i-1], shares[i]
		hasRisen := before.Runs() >= shareRuns && before.Failed == 0 && after.Failed > 1
		if faults := in.faultsAt(after.At); faults != "" && hasRisen && before.Step+1 == after.Step {
			sentences = append(sentences, fmt.Sprintf("From just before %s at %s, %s fail; from just after, %s.",
				faults, facts.Seconds(after.At), before, after))
		}
	}
	return sentences
}

// faultsBegun returns the faults that had begun when the failure became certain.
func (in *investigation) faultsBegun() []history.FaultInterval {
	return slices.DeleteFunc(slices.Clone(in.faults), func(f history.FaultInterval) bool { return f.Start > in.moment() })
}

func (in *investigation) faultEvidence() evidence {
	ev := evidence{title: "The latest faults until " + facts.Seconds(in.moment())}
	faults := in.faultsBegun()
	for i, f := range faults {
		if i >= len(faults)-faultsShown || f.End >= in.moment() {
			text := fmt.Sprintf("%s to %s: %s", facts.Seconds(f.Start), facts.Seconds(f.End), f.Text)
			ev.observations = append(ev.observations, observation{text: text})
		}
	}
	return ev
}

func goroutineName(e trace.Event) string {
	if e.Node == trace.ClientHost {
		return fmt.Sprintf("goroutine %d of a client program", e.Goroutine)
	}
	return fmt.Sprintf("goroutine %d of %s", e.Goroutine, e.Node)
}
