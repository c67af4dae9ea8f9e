package verdict

import (
	"fmt"
	"io"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"time"

	"senkei/checker"
	"senkei/harness/record"
	"senkei/harness/record/assertions"
	"senkei/harness/record/nodelog"
	"senkei/harness/record/signature"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// failedProgramCheck is the kind of the verdict on a failed assertion or a forbidden line of a user's program.
const failedProgramCheck checker.Kind = "failed-program-assertion"

// neverHeldMax bounds the assertions that a warning names.
const neverHeldMax = 3

// programChecksHeld checks that no assertion of the user's programs failed, and that a workload program did its job.
func programChecksHeld(r Recorded) (checker.Property, error) {
	outcome := r.Test.ProgramOutcome
	if !r.Test.WorkloadProgram && outcome.Failure == nil && outcome.Doubt == "" {
		return nil, nil
	}

	if outcome.Warning != "" && outcome.Doubt == "" {
		r.Test.ProgramOutcome.Doubt = r.findDoubtInWorkloadLog()
	}
	return asProperty(programProperty{r.Test})
}

// findDoubtInWorkloadLog returns the doubt that the errors in the stored output of the workload program raise, or "".
func (r Recorded) findDoubtInWorkloadLog() string {
	allowed, _ := nodelog.Compile(r.Test.Logs.Allow) // noCrashes reports a bad pattern
	tally := assertions.Tally{
		FailPattern: func(string) string { return "" }, // the run has looked for those
		IsAllowed:   allowed.Match, Mask: r.Dir.Files().Masker(), Logs: r.Test.Logs,
	}
	reporter := tally.NewReporter(false, io.Discard)

	log, err := os.Open(filepath.Join(string(r.Dir), "workload.log"))
	if err == nil {
		defer log.Close()
		_, err = io.Copy(reporter.NewStream(), log)
	}
	if err != nil {
		return fmt.Sprintf("the workload program printed stack traces, which were not read: %v", err)
	}

	reporter.Close()
	return tally.Checks().Doubt
}

type programProperty struct{ test record.Record }

func (programProperty) Name() string { return "workload assertions" }

func (p programProperty) Scan(_ iter.Seq2[string, []history.Op], faults []history.FaultInterval) checker.Verdict {
	v := p.verdict(faults)
	v.Property = p.Name()
	return v
}

func (p programProperty) verdict(faults []history.FaultInterval) checker.Verdict {
	outcome := p.test.ProgramOutcome
	switch {
	case outcome.Failure != nil:
		return p.violation()
	case outcome.Problem != "":
		return unproved("%s", outcome.Problem)
	case outcome.Doubt != "":
		return unproved("%s", outcome.Doubt)
	case outcome.ExitedAt == 0: // another check says why
		return thinEvidence("the run ended before the workload program's last checks")
	}

	// Without a history, nothing else shows that the faults met any traffic.
	if untested := p.untestedKinds(faults); p.test.HasOnlyProgram() && len(untested) > 0 {
		return thinEvidence(fmt.Sprintf("no %s fault took effect before the workload program exited at %s", untested[0],
			textfmt.Duration(time.Duration(outcome.ExitedAt))))
	}

	v := checker.Verdict{Status: checker.Valid}
	v.Summary = assertions.CountHeld(outcome.Held, outcome.NeverHeld) + " of the workload program held"
	switch {
	case outcome.FinalAt == 0:
		v.Reason = fmt.Sprintf("The workload program exited at %s, so it checked nothing after the store's recovery.",
			textfmt.Duration(time.Duration(outcome.ExitedAt)))
	case len(outcome.NeverHeld) > 0:
		v.Reason = "These assertions of the workload program never came true: " +
			textfmt.JoinClauses(outcome.NeverHeld, neverHeldMax) + "."
	}
	return v
}

func thinEvidence(reason string) checker.Verdict {
	return checker.Verdict{Kind: checker.InsufficientCoverage, Summary: checker.SummaryUnknown, Reason: reason}
}

// untestedKinds returns the kinds of fault that the run must test, but that did not begin while the workload program ran.
func (p programProperty) untestedKinds(faults []history.FaultInterval) []string {
	untested := slices.Clone(p.test.Nemesis)
	for _, fault := range faults {
		if fault.Start >= time.Duration(p.test.ProgramOutcome.ExitedAt) {
			continue
		}
		if p.test.MaySkipFaults() {
			return nil
		}
		untested = slices.DeleteFunc(untested, func(kind string) bool { return kind == fault.Kind })
	}
	return untested
}

// violation returns the verdict on the first failed check. Later ones often follow from it, so they have no part in
// the signature.
func (p programProperty) violation() checker.Verdict {
	failure := p.test.ProgramOutcome.Failure
	program := "the workload program"
	if failure.ByClient {
		program = "a client program"
	}

	v := checker.Verdict{
		Status: checker.Invalid, Kind: failedProgramCheck, Subject: signature.Normalize(failure.Message, p.test.Nodes),
	}
	at := textfmt.Duration(time.Duration(p.test.ProgramOutcome.FailedAt))

	if failure.Pattern != "" {
		v.Summary = program + " logged a forbidden line"
		v.Reason = fmt.Sprintf("At %s, it printed %s, which matches `%s` of logs.fail. If that line is harmless, list it "+
			"under logs.allow in the description.", at, textfmt.Quote(failure.Message), failure.Pattern)
		return v
	}

	reason := fmt.Sprintf("At %s, this check failed: %s", at, textfmt.Quote(failure.Message))
	if failure.Place != "" {
		reason += " (" + failure.Place + ")"
	}
	if failure.Details != "" {
		reason += ", with " + failure.Details
	}

	v.Summary, v.Reason = "an assertion of "+program+" failed", reason+"."
	return v
}

// withClients leaves a check out of runs in which Senkei's clients do nothing.
func withClients(build RunProperty) RunProperty {
	return func(r Recorded) (checker.Property, error) {
		if r.Test.HasOnlyProgram() {
			return nil, nil
		}
		return build(r)
	}
}
