package record

import (
	"slices"

	"senkei/checker"
	"senkei/checker/consistency"
	"senkei/harness/record/facts"
	"senkei/harness/record/recovery"
	"senkei/harness/record/signature"
	"senkei/history"
)

// Result is the content of result.json. Its JSON names are a stable format that users' scripts rely on, so they must
// not change. See docs/compatibility.md.
type Result struct {
	Verdict string `json:"verdict"` // valid, invalid or unknown
	// ExitCode is the exit code of "senkei run" and "senkei check": 0 valid, 1 invalid, 2 unknown.
	ExitCode int    `json:"exit_code"`
	Reason   string `json:"reason,omitempty"`
	// Signature identifies the failure that the verdict explains. It is zero unless the run is invalid, or undecided
	// because a node exited.
	Signature signature.Signature `json:"signature,omitzero"`
	// Failures lists all distinct failures of the run, beginning with that one.
	Failures signature.Failures `json:"failures,omitempty"`
	// Notes holds the warnings and remarks that go with the verdict.
	Notes []string `json:"notes,omitempty"`
	// Remarks lists those Notes that a short rendering may omit. The others are warnings, which every rendering shows.
	Remarks []string `json:"remarks,omitempty"`
	// Facts is set if the run is invalid, or a node failed. Earlier releases stored none: judge their runs again.
	Facts *facts.Facts `json:"facts,omitempty"`
	// Figures holds the measurements by which the run is graded, apart from its verdict.
	Figures []Figure `json:"figures,omitempty"`
	// BrokenKeys lists the keys that violate the workload's property or the store's promised consistency
	// model.
	BrokenKeys []string       `json:"broken_keys,omitempty"`
	Counts     history.Counts `json:"operations"`
	Faults     map[string]int `json:"faults"` // number of faults applied, by kind
	// Assertions lists the messages of the workload program's assertions that held at least once.
	Assertions []string `json:"assertions,omitempty"`
	// OnlyProgram is set if that program took the place of Senkei's clients, so that no history was checked.
	OnlyProgram bool `json:"only_program,omitempty"`
	// The schedule steps that were not applied, each with the reason.
	Missed []string `json:"missed,omitempty"`
	// Fired is [Outcome.Fired].
	Fired []int `json:"-"`
	// Situations says which of the situations that Raft has rules for were seen; see Outcome.Situations.
	Situations []Situation `json:"situations,omitempty"`
	// Failover is [Outcome.Failover].
	Failover bool `json:"-"`
	// NotTested lists the omissions of a valid run, the gravest first.
	NotTested []Omission `json:"not_tested,omitempty"`
	// The number of leader changes. The first election does not count.
	Leaders int `json:"leader_changes"`
	// The numbers of snapshot installs and membership changes that status polls saw on the nodes.
	Observed Observed `json:"observed"`
	Duration Duration `json:"duration"` // from the first to the last event
	// Replay is the command line that repeats the run. For a violation on real nodes, the command replays the
	// recorded operations and faults.
	Replay string `json:"replay"`
	// CheckDescription is the command line that checks the store's description. It is set if no operation succeeded.
	CheckDescription string `json:"check_description,omitempty"`

	Report string          `json:"-"`      // path of the HTML report, if any
	Checks checker.Verdict `json:"checks"` // the merged verdict with its parts
	// Porcupine is Porcupine's second opinion on a run that is judged for linearizability. It is nil if Porcupine was
	// not asked.
	Porcupine *SecondOpinion `json:"porcupine,omitempty"`
	// Algorithm is the one algorithm to which the check was restricted, if any.
	Algorithm checker.Algorithm `json:"algorithm,omitempty"`
	// Expectations holds the verdicts on the conditions that a schedule can attach to its steps, such as
	// "commits: none". A condition that was checked three times has three verdicts, each with a Reason.
	Expectations []checker.Verdict `json:"expectations,omitempty"`
	// Consistency says which weaker consistency models the history satisfies. It is set only for a history of
	// registers that is not linearizable.
	Consistency *consistency.Result `json:"consistency,omitempty"`
	// The history that was checked. It is kept only if the caller asked for the data of a certificate, by
	// setting checker.Limits.Orders. Otherwise it is nil.
	History *history.History `json:"-"`
	// Unwritten holds the error message if the result files could not be written because the disk was full. Those files
	// are then missing or out of date.
	Unwritten string `json:"unwritten,omitempty"`
}

// NodeFailed reports whether a node crashed, exited on its own or could not start again.
func (r Result) NodeFailed() bool {
	return slices.ContainsFunc(r.Checks.Parts, func(v checker.Verdict) bool {
		return v.Kind == recovery.Crashed || v.Kind == recovery.Exited || v.Kind == recovery.NoRestart
	})
}

// SecondOpinion compares Porcupine's verdicts on the keys of a run with those of Senkei's checker. It is stored in
// result.json, so its JSON names must not change.
type SecondOpinion struct {
	// Summary states the outcome in a clause, such as "Porcupine and Senkei's checker agree on all 38 keys".
	Summary string `json:"summary"`
	// Keys counts the keys that Porcupine was asked about. These are all that Senkei's checker has decided, or only
	// the broken ones if it was asked only to confirm violations.
	Keys int `json:"keys"`
	// Accepted counts the keys that both checkers found valid, and Rejected those that both found invalid.
	Accepted int `json:"accepted"`
	Rejected int `json:"rejected"`
	// Unfinished lists the keys that Porcupine could not decide within its budget. Senkei's verdict on them stands.
	Unfinished []string `json:"unfinished,omitempty"`
	// Disputed lists the keys on which the checkers disagree. A run that has one is never valid.
	Disputed []string `json:"disputed,omitempty"`
}

// NotesOf returns the remarks of the checks in v that passed. Measurements do not qualify a verdict, and are left out.
func NotesOf(v checker.Verdict) (notes []string) {
	for _, part := range v.Parts {
		if part.Status == checker.Valid && part.Kind != checker.Measurement && part.Reason != "" {
			notes = append(notes, part.Reason)
		}
	}
	return notes
}

// Figure is a measurement by which a run is graded.
type Figure struct {
	Name   string `json:"name"`             // such as "Messages per operation"
	Value  string `json:"value"`            // with its unit
	Remark string `json:"remark,omitempty"` // how to read the value
}
