package record

import (
	"io"

	"senkei/harness/record/rundir"
	"senkei/history"
	"senkei/internal/base/output"
	"senkei/nemesis"
)

// SimulatedRun is a completed run on virtual time that has not been written to disk yet.
type SimulatedRun struct {
	Test     Record
	History  history.History
	Schedule nemesis.Schedule // the faults as applied
	Trace    *Trace           // the messages exchanged; may be nil
}

// Write saves the run in dir, in the same layout as Run.
func (r SimulatedRun) Write(dir Dir) error {
	write := func(w io.Writer) error { return history.Encode(w, r.History) }
	if err := output.WriteFile(dir.History(), write); err != nil {
		return err
	}
	if err := dir.Files().WriteSchedule(r.Schedule); err != nil {
		return err
	}
	if r.Trace != nil {
		if err := rundir.WriteJSON(dir.Files().Trace(), r.Trace); err != nil {
			return err
		}
	}

	r.Test.FileSizes = dir.Files().Sizes()
	return dir.WriteTest(r.Test)
}
