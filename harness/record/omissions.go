package record

import (
	"fmt"

	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/nemesis"
)

// Omission is something that a run did not test.
//
// Omissions are stored in test.json and result.json, so the JSON names must not change (see docs/compatibility.md).
type Omission struct {
	Name    string `json:"name"`    // such as "power-cuts"
	Summary string `json:"summary"` // a few words for a list
	Remedy
}

// The names of the omissions that readers of a result look for.
const (
	FailoverOmission   = "failover"
	DeletesOmission    = "deletes"
	operationsOmission = "operations"
)

// DefaultRunFlag is the flag of a [Remedy] that asks for a whole default run. That run chooses its own length, so the flag
// also replaces --time.
const DefaultRunFlag = "--profile=" + nemesis.DefaultMix

// Remedy says how to test an [Omission].
type Remedy struct {
	Advice string `json:"remedy"` // whole sentences, with code in backticks
	// Flags holds the flags of "senkei run" that follow the advice, if flags can. Each is one word, such as "--time=2m".
	Flags []string `json:"flags,omitempty"`
	// Recommended is set if the run with those flags should come before a wider search, such as a hunt.
	Recommended bool `json:"recommended,omitempty"`
}

// LackingOperations returns the omission of the workload's operations that the store lacks, if there are any.
func LackingOperations(lacking []history.Func) []Omission {
	if len(lacking) == 0 {
		return nil
	}
	names := textfmt.Enumerate(lacking)
	remedy := Remedy{Advice: fmt.Sprintf("If the store has %s, describe that under `objects`.", names)}
	return []Omission{{Name: operationsOmission, Summary: names, Remedy: remedy}}
}

// SearchNotes returns a note on each omission that all runs of a search share. The runs make up for each other's
// remaining omissions.
func SearchNotes(all []Omission) (notes []string) {
	for _, o := range all {
		if o.Name == operationsOmission {
			notes = append(notes, fmt.Sprintf("Not tested: %s. %s", o.Summary, o.Advice))
		}
	}
	return notes
}

// SearchFlags returns the flags that a search needs after a run with these omissions. A search picks among all described
// workloads, so it would spend many of its runs on deletes that this one has found to be untestable.
func SearchFlags(all []Omission) []string {
	for _, o := range all {
		if o.Name == DeletesOmission {
			return o.Flags
		}
	}
	return nil
}
