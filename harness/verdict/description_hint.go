package verdict

import (
	"fmt"
	"path/filepath"
	"slices"

	"senkei/checker"
	"senkei/checker/parallel"
	"senkei/checker/violation"
	"senkei/harness/record"
	"senkei/history"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/exchange"
	"senkei/internal/base/textfmt"
)

// descriptionHint returns a note that advises checking the user's description, or nothing. A mistake in a description
// can look just like a violation, but needs no fault. So the hint is given if v has a violation before the first fault,
// or on a key that was first used after the last.
func (rc *runChecker) descriptionHint(v checker.Verdict, h *parallel.History) []string {
	command := checkCommand(rc.test)
	if command == "" {
		return nil
	}
	advice := "To test the description, run: " + command

	v = checker.Merge(v.Property, append([]checker.Verdict{v}, rc.wrongAnswers.Verdicts...)...)
	hasUncertainFaults := len(record.AsPendingKills(rc.test.Deviations)) > 0 // one of them may have been needed after all
	if isViolatedWithoutFaults(v, h.Faults) && !hasUncertainFaults {
		return []string{"No fault was needed for this, so it is a bug in the store's normal operation, or a mistake in the " +
			"description. " + advice}
	}

	for _, wrong := range rc.wrongAnswers.Verdicts {
		if core := checker.CoreOf(wrong.Evidence); core != nil && !slices.Contains(h.Keys(), core.Culprit.In.Key) {
			return []string{"That key was first used after the faults, so this may be a mistake in the description. " + advice}
		}
	}
	return nil
}

// ruleHint returns a note that names the rule by which a write counted as failed, if v shows that it took effect.
// The picture of v must be complete; see [parallel.History.Illustrate].
func ruleHint(t record.Record, v checker.Verdict) []string {
	core := checker.CoreOf(v.Evidence)
	if core == nil || v.Status != checker.Invalid || !t.Described {
		return nil
	}

	for _, op := range violation.Listed(core) {
		if op.Outcome != history.Failed || !holdsValue(core.Culprit.Out.Value, op.In.Value) {
			continue
		}

		class := "fail"
		if op.EndedWith(history.NotLeader) {
			class = "not-leader"
		} else if op.EndedWith(history.DataGone) {
			class = "gone"
		}
		cause := fmt.Sprintf("its answer is classed `is: %s`", class)
		if classed, ok := exchange.ParseClassed(op.Err); ok {
			cause += " in " + classed.Rule
		}
		return []string{fmt.Sprintf("The %s counts as failed because %s. "+
			"If the store may still apply a request after that answer, class it `is: info`.", op.In.F.Noun(), cause)}
	}
	return nil
}

// stepsHint returns a note that the steps of an operation may not be atomic, if others changed its key meanwhile. The
// built-in descriptions get none, because their users could do nothing about it.
func stepsHint(t record.Record, steps proofSteps) []string {
	if len(steps.overlapping) == 0 || checkCommand(t) == "" {
		return nil
	}

	op := steps.interleaved
	others := textfmt.Enumerate(textfmt.Names(steps.overlapping, history.Op.Request))
	hint := fmt.Sprintf("The steps of `%s` may not be atomic: %s overlapped %s. The report has their requests.",
		op.In.F, op.Request(), others)
	if op.In.F == history.CAS && slices.ContainsFunc(steps.overlapping, isDelete) {
		hint += " If a key's versions begin again after a delete, this is a mistake in the description, " +
			"which `senkei system check` finds."
	}
	return []string{hint}
}

// holdsValue reports whether a result is the written value, or has it among its nested elements.
func holdsValue(result, written history.Value) bool {
	for element := range result.Elements() {
		if holdsValue(element, written) {
			return true
		}
	}
	return result == written && written != history.Absent
}

// checkCommand returns the command line that checks the user's description as t has used it, or "" if t has none.
func checkCommand(t record.Record) string {
	isFile := slices.Contains([]string{".yaml", ".yml"}, filepath.Ext(t.System))
	if !isFile || !t.Described {
		return ""
	}

	command := cmdline.Senkei("system check", t.System)
	for _, variable := range t.Set {
		command = command.Flag("set", variable)
	}

	// A mistake, such as a wrong address, may show on only one runtime.
	if t.Traits().StartsDescribedStores {
		command = command.Flag("runtime", cmdline.RuntimeName(t.Runtime))
	}
	return command.String()
}

// isViolatedWithoutFaults reports whether v, or a part of it, blames an operation that ended before all faults.
func isViolatedWithoutFaults(v checker.Verdict, faults []history.FaultInterval) bool {
	return HasCulprit(v, func(op history.Op) bool { return len(faults) == 0 || op.Complete < faults[0].From })
}

// HasCulprit reports whether a violation in v, or in a part of it, blames an operation that is wanted.
func HasCulprit(v checker.Verdict, isWanted func(history.Op) bool) bool {
	if v.Status != checker.Invalid {
		return false
	}
	if core := checker.CoreOf(v.Evidence); core != nil && isWanted(core.Culprit) {
		return true
	}
	return slices.ContainsFunc(v.Parts, func(part checker.Verdict) bool { return HasCulprit(part, isWanted) })
}
