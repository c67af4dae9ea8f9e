package proof

import (
	"senkei/checker"
	"senkei/harness"
	"senkei/harness/record"
	"senkei/internal/run/experiment"
	"senkei/internal/run/tally"
)

// Try is the outcome of one run of a scenario. Its JSON is part of the output of "senkei replay --json".
type Try struct {
	Dir    harness.Dir    `json:"dir"` // empty if the run was not kept
	Seed   uint64         `json:"seed,omitempty"`
	Status checker.Status `json:"verdict"`
	Reason string         `json:"reason,omitempty"`
	// Signature is that of the try's failure. CameBack is set if it is the recorded failure.
	Signature string `json:"signature,omitempty"`
	CameBack  bool   `json:"came_back"`
	// IsKnown is set if the try has only other failures, all of them known. It then counts neither way.
	IsKnown bool `json:"known,omitempty"`
	// Place is set if a step was moved within its function, as in "operation 4 of store.Compact".
	Place string `json:"place,omitempty"`

	Outcome tally.Outcome `json:"-"`

	// unlisted holds the lines that would make the try's other failures known. It is empty if CameBack is set.
	unlisted []string
}

// newTry classifies a run by how it compares with the recorded failure.
func newTry(run *experiment.Run, target experiment.Target) Try {
	verdict, failures := run.Result.Checks, run.Result.Failures
	try := Try{
		Status: verdict.Status, Reason: verdict.Summary, Signature: failures.First().String(),
		Outcome: tally.OutcomeOf(verdict),
	}
	if verdict.Status == checker.Unknown {
		try.Reason = tally.Reason(verdict)
	}
	if run.IsKept() {
		try.Dir = run.Dir
	}
	if !run.Spec.Test.Verbatim {
		try.Seed = run.Spec.Test.Seed
	}

	// This comes before the known failures, which never excuse the recorded one.
	if f, likeness := target.Match(failures); likeness >= experiment.SameFailure {
		try.Signature = f.Signature.String()
		try.CameBack = true
		return try
	}
	if len(failures) == 0 {
		return try
	}

	// The try stands for its first failure that is not known.
	try.Outcome = try.Outcome.Given(target.Known, failures)
	try.IsKnown = try.Outcome == tally.Known
	fresh := target.Known.New(failures)
	if len(fresh) > 0 && fresh[0] != failures[0] {
		try.Signature = fresh[0].Entry()
		try.Reason = fresh[0].Reason
	}

	for _, f := range fresh {
		if f.Signature.IsOfStore() {
			try.unlisted = append(try.unlisted, f.Entry())
		}
	}
	return try
}

// addTo counts the try under its outcome.
func (t Try) addTo(counts *record.Replays) {
	switch {
	case t.CameBack:
		counts.Tries++
		counts.Found++
	case t.Outcome == tally.Passed:
		counts.Tries++
	case t.Outcome == tally.Inconclusive:
		counts.Inconclusive++
	case t.Signature != "" || t.Outcome == tally.Violated:
		counts.Other++
	default:
		counts.Undecided++
	}
}
