package redact

import (
	"bytes"
	"io"
	"regexp"
	"strings"
)

// This file masks logs. A run dates the lines of a log by their offsets, so each mask is exactly as long as its secret:
// $TOKEN*** replaces nine bytes, and $*** four.

const (
	// paddingMin asterisks end a mask, so that it is not confused with other text that begins with a dollar sign.
	paddingMin = 2
	// A line of more than lineBytesMax is written in pieces. The last overlapBytes of each are searched again with the next.
	lineBytesMax = 1 << 20
	overlapBytes = 16 << 10
)

var paddedMask = regexp.MustCompile(`\$\w*\*\*+`)

// A LogWriter masks the secrets in a log on its way to another writer. It holds back a line until that is complete, so
// the caller must call Flush in the end.
type LogWriter struct {
	secrets *Redactor
	out     io.Writer
	pending []byte
}

// NewLogWriter returns a LogWriter that writes to out.
func (r *Redactor) NewLogWriter(out io.Writer) *LogWriter { return &LogWriter{secrets: r, out: out} }

// Write implements [io.Writer].
func (w *LogWriter) Write(text []byte) (int, error) {
	if w.secrets == nil {
		return w.out.Write(text)
	}

	w.pending = append(w.pending, text...)
	end := bytes.LastIndexByte(text, '\n')
	switch {
	case end >= 0:
		complete := len(w.pending) - len(text) + end + 1
		return len(text), w.emit(complete, complete)
	case len(w.pending) > lineBytesMax:
		return len(text), w.emit(len(w.pending), len(w.pending)-overlapBytes)
	}
	return len(text), nil
}

// Flush writes the last line, if that has no end.
func (w *LogWriter) Flush() error { return w.emit(len(w.pending), len(w.pending)) }

// emit masks the first searched bytes that are pending, and writes the first written ones.
func (w *LogWriter) emit(searched, written int) error {
	for line := range bytes.Lines(w.pending[:searched]) {
		// A secret may end in a line break, which must stay.
		for _, m := range w.secrets.Find(string(bytes.TrimRight(line, "\r\n"))) {
			copy(line[m.Start:], pad(m.Mask, m.End-m.Start))
		}
	}

	_, err := w.out.Write(w.pending[:written])
	w.pending = append(w.pending[:0], w.pending[written:]...)
	return err
}

// pad returns mask with the given length. It drops a name that does not fit.
func pad(mask string, length int) string {
	switch {
	case length <= paddingMin:
		return strings.Repeat("x", length)
	case length < len(mask)+paddingMin:
		mask = "$"
	}
	return mask + strings.Repeat("*", length-len(mask))
}

// TrimPadding removes the padding from the named masks in a line that a [LogWriter] has written.
func TrimPadding(line string) string {
	return replaceMasks(line, func(mask string) string {
		if name := strings.TrimRight(mask, "*"); name != "$" {
			return name
		}
		return mask
	})
}

// MasksAsLetters replaces each mask in such a line by as many letters. A pattern such as `token=\w+` then matches the line
// as it did with the secret.
func MasksAsLetters(line string) string {
	return replaceMasks(line, func(mask string) string { return strings.Repeat("x", len(mask)) })
}

func replaceMasks(line string, replacement func(mask string) string) string {
	if !strings.Contains(line, "**") {
		return line
	}
	return paddedMask.ReplaceAllStringFunc(line, replacement)
}
