package harness

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"time"

	"senkei/checker"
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
func (d Dir) MarkLatest(store string) error { return d.files().MarkLatest(store) }

// files returns d as a rundir.Dir, which knows the path of each file.
func (d Dir) files() rundir.Dir { return rundir.Dir(d) }

// NodeLogs returns the directory that holds the nodes' logs.
func (d Dir) NodeLogs() string { return d.files().NodeLogs() }

// History returns the path of the recorded history. A .zst suffix means that it is compressed.
func (d Dir) History() string { return d.files().History() }

// Locate returns the history file for a path. The path may name the file itself, or the directory of a Senkei or Jepsen
// run. isRun is true only for a Senkei run, which has a workload and a result as well as a history.
func Locate(path string) (file string, isRun bool, err error) { return rundir.Locate(path) }

// Report returns the path of the HTML report.
func (d Dir) Report() string { return d.files().Report() }

// BugReport returns the path of bug-report.md, which [Judge] writes if the run is invalid.
func (d Dir) BugReport() string { return d.files().BugReport() }

// Timeline returns the path of timeline.html, which shows the operations on one key in Porcupine's
// visualizer.
func (d Dir) Timeline() string { return d.files().Timeline() }

// ReadTest reads test.json, and migrates that of an earlier release.
func (d Dir) ReadTest() (Test, error) {
	stored, err := rundir.ReadJSON[StoredTest](d.files().Test())
	if err != nil {
		return Test{}, rundir.DamagedError{Err: fmt.Errorf("%s is not a run directory: %w", d, err)}
	}
	return stored.Migrate(), nil
}

// ReadResult returns the most recent verdict. The error is fs.ErrNotExist if there is none. If the
// file is malformed, the error explains how to regenerate it.
func (d Dir) ReadResult() (Result, error) {
	r, err := rundir.ReadJSON[Result](d.files().Result())
	if _, missing := os.Stat(d.Report()); missing == nil {
		r.Report = d.Report()
	}
	if errors.Is(err, fs.ErrNotExist) {
		return Result{}, err
	}
	if status := new(checker.Status); err == nil &&
		(status.UnmarshalText([]byte(r.Verdict)) != nil || *status != r.Checks.Status) {
		err = fmt.Errorf("%s: it holds no verdict", d.files().Result())
	}
	if err != nil {
		return Result{}, fmt.Errorf("this is not the result of a run: %w; write it again with `%s`",
			err, cmdline.Senkei("check", d))
	}

	d.migrateResult(&r)
	return r, nil
}

// WriteTest replaces test.json.
func (d Dir) WriteTest(t Test) error { return WriteJSON(d.files().Test(), t) }

// Simulation returns the path of the file from which a run on the runtime [Virtual] can be replayed.
func (d Dir) Simulation() string { return d.files().Simulation() }

// MergedLog returns the path of the file that holds the logs of all nodes of such a run, in the order of virtual time.
// Each line begins with the time on the run's clock and the node, as in "12.500000s n2".
func (d Dir) MergedLog() string { return d.files().MergedLog() }

// Schedule returns the faults that the run actually applied, or nil if the run did not finish.
//
// The faults are parsed with the table kinds, plus the user-defined kinds that test.json records. Every
// fault in the schedule must be of one of those kinds.
func (d Dir) Schedule(kinds nemesis.Table) (nemesis.Schedule, error) {
	t, err := rundir.Optional(d.ReadTest())
	if err != nil {
		return nil, err
	}
	return d.files().ReadSchedule(kinds.With(t.Defined...))
}

// ReadFile opens the file at path, and parses it with the given function. Errors include the path.
func ReadFile[T any](path string, read func(io.Reader) (T, error)) (value T, err error) {
	return rundir.ReadFile(path, read)
}

// WriteJSON atomically writes v to path as indented JSON.
func WriteJSON(path string, v any) error { return rundir.WriteJSON(path, v) }

// EncodeJSON writes v to w as indented JSON, without HTML escaping.
func EncodeJSON(w io.Writer, v any) error { return rundir.EncodeJSON(w, v) }

// planPath returns the path of the plan (the operations and faults) saved with a failed simulation, or "" if
// d has none.
func (d Dir) planPath() string {
	path := d.files().Plan()
	if _, err := os.Stat(path); err != nil {
		return ""
	}
	return path
}
