package matrix

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"senkei/harness"
	"senkei/harness/record/rundir"
	"senkei/harness/record/signature"
)

// Status classifies the outcome of testing one cell of a matrix, that is, one combination of parameters.
type Status string

const (
	Valid      Status = "valid"
	Violation  Status = "violation"
	Unknown    Status = "unknown"
	NotOffered Status = "not offered" // the system or the runtime lacks a required feature
	Failed     Status = "failed"      // the harness failed, or the request was invalid
)

// severity orders the statuses from best to worst.
//
// Failed means that Senkei could not carry out a test run. That says nothing against the system under test, but
// it ranks worst so that nobody overlooks it.
var severity = []Status{NotOffered, Valid, Unknown, Violation, Failed}

// Outcome is the result of running one cell, which is one combination of a matrix's parameters.
//
// Outcomes are saved as JSON so that an interrupted matrix can resume. Later versions of Senkei must be able
// to read those files, so the JSON names and the values of Status must not change. See docs/compatibility.md.
type Outcome struct {
	Cell   Cell     `json:"cell"`
	Args   []string `json:"args"`             // a saved outcome is reused only for equal arguments
	Inputs string   `json:"inputs,omitempty"` // see Options.Inputs
	Status Status   `json:"status"`
	Reason string   `json:"reason,omitempty"` // one sentence; set unless the status is Valid
	// Violated names the violated property, if any.
	Violated   string           `json:"violated,omitempty"`
	Operations int              `json:"operations"`
	OK         int              `json:"ok"`               // successful operations
	Faults     map[string]int   `json:"faults,omitempty"` // faults applied, by kind
	Took       harness.Duration `json:"took"`             // including setup and teardown
	Lasted     harness.Duration `json:"lasted"`           // the run alone; with --fail-fast, up to the first violation
	Run        string           `json:"run,omitempty"`    // the run's directory
	// Inconclusive is set if the status is Unknown only because too little succeeded. Other seeds can make up for that.
	Inconclusive bool `json:"starved,omitempty"`
	// DiskFull is set if the status is Failed because this machine's disk was full.
	DiskFull bool     `json:"disk_full,omitempty"`
	Notes    []string `json:"notes,omitempty"` // see harness.Result.Notes
	// Failures lists the run's distinct failures.
	Failures signature.Failures `json:"failures,omitempty"`

	known signature.Known // see Options.Known
}

// outcomePath returns the path of a cell's saved outcome.
func outcomePath(dir string, c Cell) string { return filepath.Join(dir, "cells", c.id()+".json") }

// load returns the outcome that was saved when the combination of parameters c was last tested, and reports
// whether that outcome can be reused. It cannot be reused if the test ran with different arguments, or if the
// status is Failed or NotOffered.
func load(dir string, c Cell, args []string) (Outcome, bool, error) {
	text, err := os.ReadFile(outcomePath(dir, c))
	if errors.Is(err, fs.ErrNotExist) {
		return Outcome{}, false, nil
	}
	if err != nil {
		return Outcome{}, false, err
	}
	var o Outcome
	if err := json.Unmarshal(text, &o); err != nil {
		return Outcome{}, false, fmt.Errorf("%s: %w; remove it to run the cell again", outcomePath(dir, c), err)
	}
	if o.Status != Valid && o.Failures == nil && o.Run != "" { // an earlier release may have saved it
		result, _ := harness.Dir(o.Run).ReadResult() // without its run, the failure is never a known one
		o.Failures = result.Failures
	}
	_, hasVerdict := o.verdict()
	return o, hasVerdict && slices.Equal(o.Args, args), nil
}

func save(dir string, o Outcome) error {
	path := outcomePath(dir, o.Cell)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return rundir.WriteJSON(path, o)
}
