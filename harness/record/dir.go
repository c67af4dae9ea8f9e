package record

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"time"

	"senkei/checker"
	"senkei/harness/cluster/diskloss"
	"senkei/harness/record/rundir"
	"senkei/internal/base/cmdline"
	"senkei/nemesis"
)

// Dir is the directory of one run. Its files are written atomically, except for those that grow during the
// run: the history, the other JSON Lines files and the nodes' logs. Package rundir defines the file names,
// and most methods of Dir forward to it.
type Dir string

// NewDir creates store/<name>/<time>/ and points store/latest to it.
func NewDir(store, name string, now time.Time) (Dir, error) {
	dir, err := rundir.Create(store, name, now)
	return Dir(dir), err
}

// MarkLatest points the link store/latest to d. d must be inside the directory store.
func (d Dir) MarkLatest(store string) error { return d.Files().MarkLatest(store) }

// Files returns d as a rundir.Dir, which knows the path of each file.
func (d Dir) Files() rundir.Dir { return rundir.Dir(d) }

// NodeLogs returns the directory that holds the nodes' logs.
func (d Dir) NodeLogs() string { return d.Files().NodeLogs() }

// History returns the path of the recorded history. A .zst suffix means that it is compressed.
func (d Dir) History() string { return d.Files().History() }

// Report returns the path of the HTML report.
func (d Dir) Report() string { return d.Files().Report() }

// BugReport returns the path of bug-report.md, which the verdict writes if the run is invalid.
func (d Dir) BugReport() string { return d.Files().BugReport() }

// Timeline returns the path of timeline.html, which shows the operations on one key in Porcupine's
// visualizer.
func (d Dir) Timeline() string { return d.Files().Timeline() }

// ReadTest reads test.json; see [DecodeTest].
func (d Dir) ReadTest() (Record, error) {
	t, err := rundir.ReadFile(d.Files().Test(), DecodeTest)
	if err != nil {
		return Record{}, rundir.DamagedError{Err: fmt.Errorf("%s is not a run directory: %w", d, err)}
	}
	return t, nil
}

// ReadResult returns the most recent verdict. The error is fs.ErrNotExist if there is none. If the
// file is malformed, the error explains how to regenerate it.
func (d Dir) ReadResult() (Result, error) {
	r, err := rundir.ReadFile(d.Files().Result(), DecodeResult)
	if _, missing := os.Stat(d.Report()); missing == nil {
		r.Report = d.Report()
	}
	if errors.Is(err, fs.ErrNotExist) {
		return Result{}, err
	}
	if status := new(checker.Status); err == nil &&
		(status.UnmarshalText([]byte(r.Verdict)) != nil || *status != r.Checks.Status) {
		err = fmt.Errorf("%s: it holds no verdict", d.Files().Result())
	}
	if err != nil {
		return Result{}, fmt.Errorf("this is not the result of a run: %w; write it again with `%s`",
			err, cmdline.Senkei("check", d))
	}

	d.migrateResult(&r)
	return r, nil
}

// WriteTest replaces test.json.
func (d Dir) WriteTest(t Record) error { return rundir.WriteJSON(d.Files().Test(), t) }

// Simulation returns the path of the file from which a run on the runtime [GoSim] can be replayed.
func (d Dir) Simulation() string { return d.Files().Simulation() }

// MergedLog returns the path of the file that holds the logs of all nodes of such a run, in the order of virtual time.
// Each line begins with the time on the run's clock and the node, as in "12.500000s n2".
func (d Dir) MergedLog() string { return d.Files().MergedLog() }

// Schedule returns the faults that the run actually applied, or nil if the run did not finish.
//
// The faults are parsed with the table kinds, plus the user-defined kinds that test.json records. Every
// fault in the schedule must be of one of those kinds.
func (d Dir) Schedule(kinds nemesis.Table) (nemesis.Schedule, error) {
	t, err := rundir.Optional(d.ReadTest())
	if err != nil {
		return nil, err
	}
	return d.Files().ReadSchedule(kinds.With(t.Defined...))
}

// AppliedFaults is [Dir.Schedule] without the steps that have no fault.
func (d Dir) AppliedFaults(kinds nemesis.Table) (nemesis.Schedule, error) {
	s, err := d.Schedule(kinds)
	return slices.DeleteFunc(s, func(step nemesis.Step) bool { return step.Fault == nil }), err
}

// PlanPath returns the path of the plan (the operations and faults) saved with a failed simulation, or "" if
// d has none.
func (d Dir) PlanPath() string {
	path := d.Files().Plan()
	if _, err := os.Stat(path); err != nil {
		return ""
	}
	return path
}

// PowerCuts returns what each power cut took from each node, by time and node. That includes the crash points that cut
// the power. It returns nil if the run recorded none.
func (d Dir) PowerCuts() ([]diskloss.Cut, error) {
	return rundir.Optional(rundir.ReadFile(d.Files().PowerCuts(), rundir.DecodeLines[diskloss.Cut]))
}
