package rundir

import (
	"bufio"
	"encoding/json"
	"errors"
	"io"
	"os"

	"senkei/internal/base/output"
)

// Log is an append-only JSON Lines file. Once a line would exceed the size limit, that line
// and all later ones are dropped.
type Log struct {
	file      *os.File
	bytesLeft int
}

// CreateLog creates a Log of at most bytesMax bytes.
func CreateLog(path string, bytesMax int) (Log, error) {
	file, err := os.Create(path)
	return Log{file, bytesMax}, err
}

// Append writes v as one line, unless the log is full.
func (l *Log) Append(v any) error {
	line, err := json.Marshal(v)
	if err != nil {
		return err
	}
	l.bytesLeft -= len(line) + 1
	if l.bytesLeft < 0 {
		return nil
	}
	_, err = l.file.Write(append(line, '\n'))
	return err
}

// Close closes the file.
func (l *Log) Close() error { return l.file.Close() }

// AppendLines appends each value as a line of JSON to the file at path, which it creates if necessary.
func AppendLines[T any](path string, values []T) error {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	buffered := bufio.NewWriter(file)
	err = encodeLines(buffered, values)
	return errors.Join(err, buffered.Flush(), file.Close())
}

// WriteLines atomically writes each value as a line of JSON.
func WriteLines[T any](path string, values []T) error {
	return output.WriteFile(path, func(w io.Writer) error { return encodeLines(w, values) })
}

func encodeLines[T any](w io.Writer, values []T) error {
	lines := json.NewEncoder(w)
	for _, v := range values {
		if err := lines.Encode(v); err != nil {
			return err
		}
	}
	return nil
}

// DecodeLines reads the values of a JSON Lines file. It ignores a last line that is cut short, as by a crash.
func DecodeLines[T any](r io.Reader) (all []T, _ error) {
	for lines := json.NewDecoder(r); ; {
		var value T
		switch err := lines.Decode(&value); {
		case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
			return all, nil
		case err != nil:
			return nil, err
		}
		all = append(all, value)
	}
}
