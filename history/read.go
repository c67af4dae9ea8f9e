package history

import (
	"errors"
	"fmt"
	"io"
	"os"

	"senkei/internal/base/textfile"
)

// LineError describes an invalid line of a history file and how to fix it.
type LineError struct {
	Path string // empty if the input is not a named file
	Line int    // 1-based; 0 for the file as a whole
	Text string // one sentence, of the form "problem; remedy"
	// Ordered is a hint that sorting may fix the error. It is set if the invalid event has an "index" field,
	// which gives the event's intended position. The file's lines may just be shuffled, so it is worth reading
	// the file again with Options.Order set to ByIndex.
	Ordered bool
}

// Error returns one sentence that begins with the place in the file, like a compiler's error message.
func (e *LineError) Error() string {
	switch {
	case e.Path == "" && e.Line == 0:
		return e.Text
	case e.Path == "":
		return fmt.Sprintf("line %d: %s", e.Line, e.Text)
	case e.Line == 0:
		return fmt.Sprintf("%s: %s", e.Path, e.Text)
	default:
		return fmt.Sprintf("%s:%d: %s", e.Path, e.Line, e.Text)
	}
}

// NewLineError returns a *LineError for this line of an unnamed file.
func NewLineError(line int, format string, args ...any) error {
	return &LineError{Line: line, Text: fmt.Sprintf(format, args...)}
}

// ReadFile reads the JSON history file at path. Invalid content is reported as "path:17: …".
func ReadFile(path string) (History, error) {
	f, err := os.Open(path)
	if err != nil {
		return History{}, fmt.Errorf("read history: %w", err)
	}
	defer f.Close()
	var o Options
	if info, err := f.Stat(); err == nil {
		o.SizeBytes = info.Size()
	}
	h, err := o.Decode(textfile.NewReader(f))
	var lineErr *LineError
	if errors.As(err, &lineErr) {
		lineErr.Path = path
		return History{}, lineErr
	}
	if err != nil {
		return History{}, fmt.Errorf("%s: %w", path, err)
	}
	return h, nil
}

// Decode reads a JSON history with the field names of Event. The input may have one event per line,
// a sequence of objects with arbitrary line breaks, or a single array. Events are validated as by
// Assembler.Add, and an invalid one gives a *LineError. Blank lines are skipped, and unknown fields
// go to Assembler.Inspect. An event may be up to 16 MiB long. A final event that is truncated, as by
// a crash or a full disk, is dropped and reported in History.Notes.
func Decode(r io.Reader) (History, error) { return Options{}.Decode(textfile.NewReader(r)) }

// Decode reads a JSON history like the package-level [Decode] function, but applies the options in o.
// The input must be UTF-8 without a byte-order mark.
func (o Options) Decode(r io.Reader) (History, error) {
	a := NewAssembler(o)
	if err := decodeAll(r, a); err != nil {
		return History{}, err
	}
	return a.History()
}
