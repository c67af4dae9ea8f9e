package simulation

import (
	"encoding/json"
	"fmt"
	"io"
	"runtime"
	"strconv"

	"senkei/internal/sim"
)

// Failure is the content of failure.json: a failed plan, with everything needed to reproduce it. The plans of
// a Corpus are stored in the same format.
//
// Files that earlier releases wrote must stay readable (see docs/compatibility.md). ReadFailure rejects
// unknown fields, so no JSON name may be removed or renamed.
type Failure struct {
	Class   string        `json:"class"`
	Finding *sim.Finding  `json:"finding,omitempty"`
	Replay  string        `json:"replay"`          // the command that reproduces the failure
	Bug     string        `json:"bug,omitempty"`   // the bug planted in the node, if any
	Node    string        `json:"node,omitempty"`  // the command that runs a user's node, if any
	Blind   bool          `json:"blind,omitempty"` // the nodes' internal invariants were not checked
	Rules   sim.RuleClass `json:"rules,omitempty"` // the classes of rules that were checked; 0 is all
	Version string        `json:"version"`         // Senkei's version
	Go      string        `json:"go"`              // version and platform
	Hash    string        `json:"hash"`            // fingerprint of the run, in hexadecimal
	Plan    Plan          `json:"plan"`
}

// NewFailure returns the Failure for a plan p that failed with outcome o. bug names the bug that was
// planted in the node, if any, and version is Senkei's version.
func NewFailure(p Plan, o Outcome, bug, version string) Failure {
	p.Version = planVersion // the rules that gave o
	return Failure{
		Class: o.Class, Finding: o.Finding, Bug: bug, Version: version,
		Go:   fmt.Sprintf("%s %s/%s", runtime.Version(), runtime.GOOS, runtime.GOARCH),
		Hash: FormatHash(o.Hash), Plan: p,
	}
}

// FormatHash formats a hash for Failure.Hash.
func FormatHash(hash uint64) string { return strconv.FormatUint(hash, 16) }

// ReadFailure parses a failure.json and validates its plan.
func ReadFailure(r io.Reader) (Failure, error) {
	var f Failure
	decoder := json.NewDecoder(io.LimitReader(r, planBytesMax))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&f); err != nil {
		return f, fmt.Errorf("it is not a failure.json: %w", err)
	}
	if err := f.Plan.Validate(); err != nil {
		return f, fmt.Errorf("its plan: %w", err)
	}
	return f, nil
}
