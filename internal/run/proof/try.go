package proof

import (
	"senkei/checker"
	"senkei/harness"
	"senkei/harness/simulation"
	"senkei/internal/batch/tally"
	"senkei/internal/check/signature"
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

	Outcome  tally.Outcome `json:"-"`
	failures signature.Failures
	recorded string // the signature of the recorded failure
}

// NewTry classifies the result of a run. failure is the signature of the recorded failure.
func NewTry(r harness.Result, failure string) Try {
	try := Try{Status: r.Checks.Status, Reason: r.Checks.Summary, Outcome: tally.OutcomeOf(r.Checks)}
	if try.Status == checker.Unknown {
		try.Reason = tally.Reason(r.Checks)
	}
	try.setFailures(r.Failures, failure)
	return try
}

func (t *Try) setFailures(all signature.Failures, recorded string) {
	t.failures = all
	t.Signature = all.First().String()
	t.recorded = recorded
	if f, found := all.Find(recorded); found {
		t.cameBackAs(f)
	}
}

func (t *Try) cameBackAs(f signature.Failure) {
	t.Signature = f.Signature.String()
	t.CameBack = true
}

// NewPlanTry is like [NewTry] for the outcome of a plan.
func NewPlanTry(p simulation.Plan, o simulation.Outcome, failure string) Try {
	try := Try{Seed: p.Seed, Reason: o.Text()}
	switch o.Class {
	case simulation.ClassUnknown:
	case "":
		try.Status = checker.Valid
		try.Outcome = tally.Passed
	default:
		try.Status = checker.Invalid
		try.Outcome = tally.Violated
		try.setFailures(o.Failures(), failure)
	}
	if 2*o.Counts.GivenUp > len(p.Faults) {
		try.starve("most faults could not be injected")
	}
	if len(p.Operations) > 0 && o.Counts.OK == 0 {
		try.starve("no operation succeeded")
	}
	return try
}

// RequireFaults turns a pass into a starved try if its run r got no fault of one of the kinds, or missed many of its
// steps.
func (t *Try) RequireFaults(r harness.Result, kinds []string) {
	applied := 0
	for _, kind := range kinds {
		applied += r.Faults[kind]
		if r.Faults[kind] == 0 {
			t.starve("no fault of the kind " + kind + " took effect")
		}
	}
	if 2*len(r.Missed) > applied {
		t.starve("the run skipped " + r.Missed[0])
	}
}

// starve records that a try proves nothing, if it has passed.
func (t *Try) starve(reason string) {
	if t.Outcome == tally.Passed {
		t.Status = checker.Unknown
		t.Outcome = tally.Starved
		t.Reason = reason
	}
}

// excuse sets t.IsKnown, or else makes t stand for its first failure that is not known. That may be the
// recorded failure after a milder crash.
func (t *Try) excuse(known signature.Known) {
	if f, found := known.Recurrence(t.failures, t.recorded); found {
		t.cameBackAs(f)
	}
	if t.CameBack || len(t.failures) == 0 {
		return
	}
	t.Outcome = t.Outcome.Given(known, t.failures)
	t.IsKnown = t.Outcome == tally.Known
	if fresh := known.New(t.failures); len(fresh) > 0 && fresh[0] != t.failures[0] {
		t.Signature = fresh[0].Entry()
		t.Reason = fresh[0].Reason
	}
}

// addTo counts the try. A run that starved, failed in another way or is undecided is not part of the rate.
func (t Try) addTo(counts *harness.Replays) {
	switch {
	case t.CameBack:
		counts.Tries++
		counts.Found++
	case t.Outcome == tally.Passed:
		counts.Tries++
	case t.Outcome == tally.Starved:
		counts.Starved++
	case t.Signature != "":
		counts.Other++
	}
}
