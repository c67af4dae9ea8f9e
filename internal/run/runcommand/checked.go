package runcommand

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"

	"senkei/checker/isolation"
	"senkei/checker/pipeline"
	"senkei/checker/specs"
	"senkei/harness"
	"senkei/harness/record/rundir"
	"senkei/harness/record/signature"
	"senkei/harness/report"
	"senkei/harness/verdict"
	"senkei/history/formats"
	"senkei/internal/base/cmdline"
	"senkei/internal/run/tally"
	"senkei/internal/run/usage"
)

// This file holds the result of one run or history file as the commands report it: its JSON, its verdict once
// known failures are set aside, the advice that goes with it, and the error of a run that has no result.

// Checked is the result of a run or of a history file. It is the output of --json, so its JSON names must not change.
type Checked struct {
	harness.Result
	Model string           `json:"model,omitempty"`
	Input *formats.Account `json:"input,omitempty"` // nil for a run
	// Reservation is a caveat to a verdict of "valid". If Senkei ignored a part of the file that might have
	// changed the verdict, this text says which part. Otherwise it is empty.
	Reservation string `json:"reservation,omitempty"`
	// Known is set if the file of --known lists all failures of the run.
	Known bool `json:"known,omitempty"`

	// Levels is set if the file was checked against isolation levels. [Checked.WriteJSON] inlines it.
	Levels *isolation.Report `json:"-"`
	// Reading says how the file was read, and ReportCommand how to write a report of it. Both are empty for a run.
	Reading, ReportCommand string `json:"-"`
	// FileNotes holds those Notes that are about the file and the outputs, and not about a check.
	FileNotes []string `json:"-"`
	// WriteErr is the error from writing the report or the certificate. The verdict stands despite it.
	WriteErr error `json:"-"`
}

// CheckFile checks the history file at path. reportCommand is the command that writes a report of it, or "".
//
// It removes its temporary files before it returns, instead of leaving that to the caller. The caller goes on to
// print the result, and if the output is a closed pipe, that kills the process before any cleanup can run.
func CheckFile(ctx context.Context, path string, req pipeline.Request, reportCommand string) (Checked, error) {
	req.RenderReport = report.WriteCheck
	r, err := pipeline.Check(ctx, path, req)
	if err != nil {
		return Checked{}, err
	}

	c := Checked{
		Result: verdict.ResultOf(r), Model: r.Model, Input: &r.Account, Reservation: r.Reservation, Reading: r.Reading(),
	}
	c.WriteErr = errors.Join(r.Unwritten, r.Close())
	if r.Unwritten == nil {
		c.Report, c.ReportCommand = req.Report.Path, reportCommand
	}

	if r.Levels != nil {
		c.Levels = &r.Levels.Report // it has the notes in it
		return c, nil
	}
	c.FileNotes = r.Notes
	if _, isLinearizability := specs.Named(r.Model); isLinearizability {
		c.Algorithm = req.Limits.Algorithm // no other check heeds it
	}
	return c, nil
}

// ReadStored returns the result that is stored with the run in dir. Any error is a usage error.
func ReadStored(dir harness.Dir) (Checked, error) {
	r, err := dir.ReadResult()
	if err == nil {
		return Checked{Result: r}, nil
	}
	if !os.IsNotExist(err) {
		return Checked{}, usage.Wrap(err)
	}

	if _, err := dir.ReadTest(); errors.Is(err, fs.ErrNotExist) {
		return Checked{}, usage.Errorf("there is no run in %s; start one with `senkei run`", dir)
	}
	return Checked{}, usage.Errorf("%s has not been checked; do so with `%s`", dir, cmdline.Senkei("check", dir))
}

// WriteJSON writes c as one object, which also has the fields of c.Levels.
func (c Checked) WriteJSON(w io.Writer) error {
	// Both embedded structs have the JSON fields "verdict" and "notes", and encoding/json might drop those or pick the
	// wrong ones. So the outer struct overrides them. The alias keeps the second from hiding the field Report.
	type levels = isolation.Report
	return rundir.EncodeJSON(w, struct {
		Verdict string `json:"verdict"`
		Checked
		*levels
		Notes []string `json:"notes,omitempty"`
	}{c.Verdict, c, c.Levels, c.Notes})
}

// SetAsideKnown returns the tally of the run with the result c, and the run's outcome in it. If the failure that the
// verdict explains is known, the run's other failures decide c.ExitCode. The verdict on the store does not change.
func (c *Checked) SetAsideKnown(known signature.Known, seed uint64, dir harness.Dir) (*tally.Tally, tally.Outcome) {
	t := &tally.Tally{Known: known}
	outcome := t.AddRun(tally.Run{Outcome: tally.OutcomeOf(c.Checks), Failures: c.Failures, Seed: seed, Dir: string(dir)})

	if known.CoversFirst(c.Failures) {
		c.ExitCode = t.ExitCode()
		c.Known = outcome == tally.Known
	}
	return t, outcome
}
