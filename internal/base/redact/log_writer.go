package redact

import (
	"bytes"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"senkei/internal/base/logline"
)

// This file masks logs. A run is judged by its saved logs, and a user's pattern may match a line only with its secret, or
// only with its mask. Such a line gets a note that lists the patterns which really matched:
//
//	cluster $TOKEN has split (before masking, this line matched: "cluster \\w+ has split")

const matchesNote = " (before masking, this line matched:"

// lineBytesMax is the length from which a line is masked in pieces. No verdict rests on the rest of such a line.
const lineBytesMax = 16 << 20

// WithLogPatterns returns a copy of r that preserves, in logs, which of the patterns match a line; see [MatchesLine].
func (r *Redactor) WithLogPatterns(patterns []*regexp.Regexp) *Redactor {
	if r == nil {
		return nil
	}
	copied := *r
	copied.logPatterns = nil
	for _, pattern := range patterns {
		copied.logPatterns = append(copied.logPatterns, logPattern{
			Regexp: pattern, stored: r.Text(pattern.String()), spellsMask: strings.Contains(pattern.String(), `\$`),
		})
	}
	return &copied
}

// logPattern is a user's pattern for the lines of a log.
type logPattern struct {
	*regexp.Regexp
	stored     string // the masked expression, which the run stores; a later check has only that form
	spellsMask bool   // as a pattern does that was copied from a report
}

// LogLine masks one line of a log, which has no line break.
func (r *Redactor) LogLine(line string) string {
	masked := r.Text(line)
	if masked == line {
		return line
	}

	var matched strings.Builder
	isChanged := false
	for _, pattern := range r.logPatterns {
		matchesMasked := matchesPlain(pattern.Regexp, masked)
		matches := matchesPlain(pattern.Regexp, line) || pattern.spellsMask && matchesMasked
		if matches {
			matched.WriteString(" " + strconv.Quote(pattern.stored))
		}
		isChanged = isChanged || matches != matchesMasked || matches && pattern.stored != pattern.String()
	}

	if !isChanged {
		return masked
	}
	if matched.Len() == 0 {
		matched.WriteString(" no pattern")
	}
	return masked + matchesNote + matched.String() + ")"
}

// MatchesLine reports whether one of the patterns matched a line of a saved log before that was masked, with or without
// its colour codes.
func MatchesLine(patterns []*regexp.Regexp, line string) bool {
	_, matched, hasNote := strings.Cut(line, matchesNote)
	return slices.ContainsFunc(patterns, func(pattern *regexp.Regexp) bool {
		if hasNote {
			return strings.Contains(matched, " "+strconv.Quote(pattern.String()))
		}
		return matchesPlain(pattern, line)
	})
}

// TrimNote returns a line of a saved log without the note on the patterns that it matched.
func TrimNote(line string) string {
	line, _, _ = strings.Cut(line, matchesNote)
	return line
}

func matchesPlain(pattern *regexp.Regexp, line string) bool {
	plain := logline.Plain(line)
	return pattern.MatchString(line) || len(plain) < len(line) && pattern.MatchString(plain)
}

// A LogWriter masks the secrets in a log on its way to another writer. It holds back a line until that is complete, so
// the caller must call Flush in the end.
type LogWriter struct {
	secrets *Redactor
	out     io.Writer
	pending []byte // the beginning of a line
}

// NewLogWriter returns a LogWriter that writes to out.
func (r *Redactor) NewLogWriter(out io.Writer) *LogWriter { return &LogWriter{secrets: r, out: out} }

// Write implements [io.Writer].
func (w *LogWriter) Write(text []byte) (int, error) {
	if w.secrets == nil {
		return w.out.Write(text)
	}

	var masked strings.Builder
	if end := bytes.LastIndexByte(text, '\n') + 1; end > 0 {
		for line := range strings.Lines(string(w.pending) + string(text[:end])) {
			content := strings.TrimRight(line, "\r\n")
			masked.WriteString(w.secrets.LogLine(content))
			masked.WriteString(line[len(content):])
		}
		w.pending = append(w.pending[:0], text[end:]...)
	} else {
		w.pending = append(w.pending, text...)
	}

	if len(w.pending) > lineBytesMax {
		piece, rest := w.secrets.Stream(string(w.pending))
		masked.WriteString(piece)
		w.pending = append(w.pending[:0], rest...)
	}

	_, err := io.WriteString(w.out, masked.String())
	return len(text), err
}

// Flush writes the last line, if that has no end.
func (w *LogWriter) Flush() error {
	if len(w.pending) == 0 {
		return nil
	}
	_, err := io.WriteString(w.out, w.secrets.LogLine(string(w.pending)))
	w.pending = nil
	return err
}
