// Package terminal writes to the user's terminal. It escapes untrusted text, wraps and colours lines, and shows the
// progress of long work on a status line.
package terminal

import (
	"fmt"
	"io"
	"os"
	"strings"

	"golang.org/x/term"

	"senkei/internal/base/textfmt"
)

// Writer is a writer that sanitizes output for display. It escapes characters that could move the
// cursor, change the text direction or hide text, whether they come from a history, a node or a
// file. Newlines pass through, so callers must escape them in untrusted text.
type Writer struct {
	raw     io.Writer
	code    bool         // keep tabs and do not wrap lines
	wrapper *lineWrapper // nil if the output is not a terminal
	// WriteErr, if not nil, points to a variable that receives the error of a failed write.
	WriteErr *error
}

// NewWriter wraps w for display. If w is a terminal, long lines are wrapped. The returned function flushes an
// incomplete last line.
func NewWriter(w io.Writer) (s Writer, end func()) {
	if Width(w) == 0 {
		return Writer{raw: w}, func() {}
	}
	f := &lineWrapper{out: w, coloured: allowsColour(os.Getenv)}
	return Writer{raw: w, wrapper: f}, f.flush
}

// Write escapes text and writes it. Newlines are kept, and so are tabs if the writer came from AsCode.
func (w Writer) Write(text []byte) (int, error) {
	between := "\n"
	if w.code {
		between += "\t"
	}
	var safe strings.Builder
	for left := string(text); left != ""; {
		end := strings.IndexAny(left, between)
		if end < 0 {
			safe.WriteString(textfmt.Escape(left))
			break
		}
		safe.WriteString(textfmt.Escape(left[:end]) + left[end:end+1])
		left = left[end+1:]
	}
	if err := w.emit(safe.String()); err != nil {
		if w.WriteErr != nil {
			*w.WriteErr = err
		}
		return 0, err
	}
	return len(text), nil
}

func (w Writer) emit(text string) error {
	if w.wrapper != nil && !w.code {
		return w.wrapper.write(text)
	}
	_, err := io.WriteString(w.raw, text)
	return err
}

// AsCode returns a variant of w that keeps tabs and does not wrap lines. Use it for code and commands that
// users copy.
func AsCode(w io.Writer) io.Writer {
	if s, ok := w.(Writer); ok {
		s.code = true
		return s
	}
	return w
}

// WithoutEscaping returns a writer that passes bytes on unchanged, whereas w may escape control characters and
// wrap lines for display. Use it for machine-readable output, such as a history.
func WithoutEscaping(w io.Writer) io.Writer {
	if s, ok := w.(Writer); ok {
		return s.raw
	}
	return w
}

// Width returns the width in columns of the terminal behind w, or 0 if w is not a terminal that accepts
// escape sequences.
func Width(w io.Writer) int {
	f, ok := WithoutEscaping(w).(*os.File)
	if !ok || !term.IsTerminal(int(f.Fd())) || !enableEscapes(f) {
		return 0
	}
	width, _, err := term.GetSize(int(f.Fd()))
	if err != nil {
		return 0
	}
	return width
}

// SentenceRunes is the length, in characters, to which an operation or an error is shortened for printing.
const SentenceRunes = 300

// PrintLine prints exactly one line, escaping any control characters in its arguments.
func PrintLine(out io.Writer, format string, args ...any) {
	fmt.Fprintln(out, textfmt.Escape(fmt.Sprintf(format, args...)))
}
