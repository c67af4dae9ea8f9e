package terminal

import (
	"io"
	"regexp"
	"strings"
	"sync"
	"unicode/utf8"
)

// lineWrapper word-wraps terminal output and colours verdicts. It buffers each line until it is complete.
type lineWrapper struct {
	mu          sync.Mutex
	out         io.Writer
	coloured    bool
	partialLine string
}

// write buffers text, and outputs any lines that are then complete, wrapped to the terminal's current width.
func (w *lineWrapper) write(text string) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	end := strings.LastIndexByte(text, '\n') + 1
	if end == 0 {
		w.partialLine += text
		return nil
	}
	lines, width := w.partialLine+text[:end], Width(w.out)
	w.partialLine = text[end:]
	var all strings.Builder
	for line := range strings.Lines(lines) {
		line = WrapLine(strings.TrimSuffix(line, "\n"), width)
		if w.coloured {
			line = ColourVerdict(line)
		}
		all.WriteString(line + "\n")
	}
	_, err := io.WriteString(w.out, all.String())
	return err
}

// flush outputs any incomplete last line.
func (w *lineWrapper) flush() {
	w.mu.Lock()
	defer w.mu.Unlock()
	_, _ = io.WriteString(w.out, w.partialLine) // there is nowhere to report an error
	w.partialLine = ""
}

// wordPattern matches a word and the spaces before it. Lines break only between words. A command in
// backquotes, such as "senkei check FILE", counts as one word.
var wordPattern = regexp.MustCompile("( *)((?:`[^`]*`|[^ `]|`)+)")

// WrapLine wraps a line to the given width. Continuation lines are indented two spaces more than the first line.
//
// In a table row, whose columns are separated by two or more spaces, the continuation lines are aligned with a
// column instead:
//
//	kill  process  Kills a node and
//	               restarts it later
//
// Normally that is the last column. But a column that starts beyond three fifths of the width would leave too
// little room for the text, so an earlier one is used.
func WrapLine(line string, width int) string {
	if width == 0 || utf8.RuneCountInString(line) <= width {
		return line
	}
	start := len(line) - len(strings.TrimLeft(line, " "))
	hang := start + 2
	at := 0
	var text strings.Builder
	for _, m := range wordPattern.FindAllStringSubmatch(line, -1) {
		between, next := m[1], m[2]
		letters := utf8.RuneCountInString(next)
		if at > start && len(between) > 1 && at+len(between) <= width*3/5 {
			hang = at + len(between)
		}
		if at > hang && at+len(between)+letters > width {
			text.WriteString("\n" + strings.Repeat(" ", hang))
			between, at = "", hang
		}
		text.WriteString(between + next)
		at += len(between) + letters
	}
	return text.String()
}

// verdictColours maps the verdict words that begin a line to ANSI colours.
var verdictColours = []struct{ word, colour string }{
	{"INVALID", "31"}, {"WRONG", "31"}, {"BROKEN", "31"}, {"REJECTED", "31"}, // red
	{"VALID", "32"}, {"HOLDS", "32"}, {"VERIFIED", "32"}, // green
	{"UNKNOWN", "33"}, {"BLIND", "33"}, // yellow
}

// ColourVerdict colours a verdict word at the start of a line, such as "VALID:". Text from histories and
// nodes is never printed at the start of a line, so it cannot pass for a verdict.
func ColourVerdict(line string) string {
	for _, v := range verdictColours {
		if rest, found := strings.CutPrefix(line, v.word+":"); found {
			return "\x1b[1;" + v.colour + "m" + v.word + "\x1b[0m:" + rest
		}
	}
	return line
}

// allowsColour reports whether colour is allowed, according to TERM and https://no-color.org.
func allowsColour(getenv func(string) string) bool {
	return getenv("NO_COLOR") == "" && getenv("TERM") != "dumb"
}
