package rundir

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"senkei/harness/record/polling"
	"senkei/history"
	"senkei/history/formats"
	"senkei/internal/base/output"
	"senkei/nemesis"
)

// CreateHistory creates the history file, compressed if compress is set.
func (d Dir) CreateHistory(compress bool) (*history.Recorder, error) {
	if compress {
		return formats.CreatePacked(d.History() + zstdSuffix)
	}
	return history.Create(d.History())
}

// CreateBufferedHistory creates an uncompressed history, of which a killed process loses the end.
func (d Dir) CreateBufferedHistory() (*history.Recorder, error) { return createBuffered(d.History()) }

// CreateProbe creates the file for the operations after the final reads. It is buffered, because only a run that
// finishes is judged by them.
func (d Dir) CreateProbe() (*history.Recorder, error) { return createBuffered(d.Probe()) }

func createBuffered(path string) (*history.Recorder, error) {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return nil, fmt.Errorf("begin history: %w", err)
	}
	return history.NewRecorder(bufferedFile{file, bufio.NewWriterSize(file, 16<<10)}), nil
}

// bufferedFile is a [history.File] that writes several whole lines at once.
type bufferedFile struct {
	*os.File
	lines *bufio.Writer
}

func (f bufferedFile) Write(line []byte) (int, error) {
	if len(line) > f.lines.Available() {
		_ = f.lines.Flush() // Write repeats the error
	}
	return f.lines.Write(line)
}

func (f bufferedFile) Sync() error { return errors.Join(f.lines.Flush(), f.File.Sync()) }

// WriteSchedule saves the record of the faults that the run injected, with their actual times and targets.
func (d Dir) WriteSchedule(s nemesis.Schedule) error {
	return output.WriteFile(d.Schedule(), func(w io.Writer) error { return nemesis.WriteSchedule(w, s) })
}

// ReadSchedule returns the schedule as it was applied, parsed with the given fault kinds. It returns
// nil for an unfinished run.
func (d Dir) ReadSchedule(kinds nemesis.Table) (nemesis.Schedule, error) {
	return Optional(ReadFile(d.Schedule(), func(r io.Reader) (nemesis.Schedule, error) {
		return nemesis.ReadSchedule(r, kinds)
	}))
}

// ReadObservations returns the run's poll results, or nil if none were recorded.
func (d Dir) ReadObservations() ([]polling.Observation, error) {
	return Optional(ReadFile(d.Observations(), polling.Decode))
}

// A DamagedError means that a stored file is incomplete, malformed or unreadable. That is a flaw of the input, and no
// failure of Senkei.
type DamagedError struct{ Err error }

func (e DamagedError) Error() string { return e.Err.Error() }
func (e DamagedError) Unwrap() error { return e.Err }

// ReadFile opens the file at path, and parses it by calling "read". Errors include the path. If the file is forbidden
// or cannot be parsed, the error is a [DamagedError].
func ReadFile[T any](path string, read func(io.Reader) (T, error)) (value T, err error) {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrPermission) {
		return value, DamagedError{err}
	}
	if err != nil {
		return value, err
	}
	defer f.Close()

	value, err = read(f)
	if err != nil {
		err = DamagedError{fmt.Errorf("%s: %w", path, err)}
	}
	return value, err
}

// Optional returns the zero value and nil if err says that a file does not exist. Otherwise it returns its
// arguments unchanged. Use it as in Optional(ReadJSON[T](path)).
func Optional[T any](value T, err error) (none T, _ error) {
	if errors.Is(err, fs.ErrNotExist) {
		return none, nil
	}
	return value, err
}

// ReadJSON decodes the JSON file at path.
func ReadJSON[T any](path string) (T, error) { return ReadFile(path, DecodeJSON[T]) }

// DecodeJSON decodes all of r as one JSON value.
func DecodeJSON[T any](r io.Reader) (value T, err error) {
	data, err := io.ReadAll(r)
	if err == nil {
		err = json.Unmarshal(data, &value)
	}
	return value, err
}

// WriteJSON atomically writes v to path as indented JSON.
func WriteJSON(path string, v any) error {
	return output.WriteFile(path, func(w io.Writer) error { return EncodeJSON(w, v) })
}

// EncodeJSON writes v to w as indented JSON, without HTML escaping.
func EncodeJSON(w io.Writer, v any) error {
	enc := json.NewEncoder(w)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")
	return enc.Encode(v)
}
