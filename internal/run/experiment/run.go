package experiment

import (
	"os"
	"slices"
	"strings"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/record"
	"senkei/harness/record/signature"
	"senkei/internal/base/textfmt"
	"senkei/internal/gosim/trace"
	"senkei/internal/run/tally"
)

// Run is a run that has ended.
type Run struct {
	Spec   Spec
	Result harness.Result

	// Dir holds the run's files. It is empty if the runner writes none.
	Dir harness.Dir
	// Temporary is the directory in which the runner recorded the run, if that is outside the store.
	Temporary harness.Dir

	// Digest identifies the course of a simulated run. It is empty on real nodes, and if the run was cut short.
	Digest string
	// Trace holds the observations of Spec.Probe.
	Trace trace.Trace
	// StartErr says why a simulated cluster did not start. The run is then undecided.
	StartErr error

	// CrossChecks holds the runs that were played to check this one, and that show further failures. [Runner.Keep]
	// moves those failures to Result.
	CrossChecks []*Run
	// Doubts holds those notes of a kept run that belong next to any mention of its failure.
	Doubts []string

	overstay string // says that the budget ended the run; see MarkOverstayed
}

// IsKept reports whether the run's files are in the store.
func (r *Run) IsKept() bool { return r.Dir != "" && r.Dir != r.Temporary }

// Discard removes the files of the run and of its cross-checks, unless they were kept.
func (r *Run) Discard() {
	_ = os.RemoveAll(string(r.Temporary)) // Runner.Close removes whatever remains
	for _, check := range r.CrossChecks {
		check.Discard()
	}
}

// SetResult sets r.Result. A run that has overstayed is undecided for that reason, unless its beginning shows a
// violation.
func (r *Run) SetResult(result harness.Result) {
	if r.TimedOut() && result.Checks.Status != checker.Invalid {
		result.Checks = checker.Verdict{Summary: checker.SummaryUnknown, Reason: r.overstay}
	}
	r.Result = result
}

// BriefReason says why the run is not valid, within the room of a warning.
func (r *Run) BriefReason() string {
	const runesMax = 200
	return textfmt.Abridge(strings.Join(strings.Fields(tally.Reason(r.Result.Checks)), " "), runesMax)
}

// AddRemark adds a note to the run's report that is no cause for a warning.
func (r *Run) AddRemark(text string) error {
	return r.EditTest(func(t *record.Record) {
		t.Notes = append(t.Notes, text)
		t.Remarks = append(t.Remarks, text)
	})
}

// AddDoubt adds a warning to the run's report, and to r.Doubts.
func (r *Run) AddDoubt(text string) error {
	r.Doubts = append(r.Doubts, text)
	return r.EditTest(func(t *record.Record) { t.Notes = append(t.Notes, text) })
}

// EditTest changes the test.json of the run, if it has files. The next verdict and report then have the change.
func (r *Run) EditTest(change func(*record.Record)) error {
	if r.Dir == "" {
		return nil
	}

	t, err := r.Dir.ReadTest()
	if err != nil {
		return err
	}
	change(&t)
	return r.Dir.WriteTest(t)
}

// AddCrossCheck takes over a run that was played to check r. It discards the run unless it shows a further failure.
//
// A cross-check is a run of the store too, and may fail in a way of its own: real processes that were to repeat an exit
// may lose a write instead. The class of fault does not count, because a cross-check turns power cuts into kills.
func (r *Run) AddCrossCheck(check *Run) {
	if len(check.Result.Failures.Beyond(r.AllFailures())) == 0 {
		check.Discard()
		return
	}
	r.CrossChecks = append(r.CrossChecks, check)
}

// AllFailures returns the failures of r, followed by the further ones of its cross-checks.
func (r *Run) AllFailures() signature.Failures {
	all := slices.Clone(r.Result.Failures)
	for _, check := range r.CrossChecks {
		all = all.With(check.Result.Failures.Beyond(all)...)
	}
	return all
}
