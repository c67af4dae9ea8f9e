package assertions

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// This file decides whether a Python program caught the exception of a traceback that has no heading of the runtime.

// frame is a place in a Python program.
type frame struct {
	file     string
	line     int // from 1
	function string
}

// sourceBytesMax bounds a script that is searched for a handler.
const sourceBytesMax = 1 << 20

var (
	// runtimeEntries are the functions in which Python begins a thread, a child process or a module.
	runtimeEntries = []string{"_bootstrap_inner", "_bootstrap", "_run_module_as_main"}

	errorRecord = regexp.MustCompile(`\b(ERROR|WARNING|CRITICAL)\b`)
	catchAll    = regexp.MustCompile(`^except\s*:|\b(Base)?Exception\b`)
	// programmingError matches the exceptions that a handler for failed requests does not catch, unless it names them.
	programmingError = regexp.MustCompile(`^(Assertion|Attribute|Index|Key|Name|Runtime|Type|Value|ZeroDivision)Error\b`)
	raiseStatement   = regexp.MustCompile(`(^|[:;]\s*)raise\b`)
)

// endedPython reports whether the exception of a Python traceback went uncaught.
func (t *stackTrace) endedPython() bool {
	if t.outermost.function != "<module>" {
		return slices.Contains(runtimeEntries, t.outermost.function)
	}

	// A child that dies prints the same text as a handler at the top level of a script, so only the source can tell.
	source := readSource(t.outermost.file)
	if t.outermost.line < 1 || t.outermost.line > len(source) {
		return !errorRecord.MatchString(t.heading)
	}
	return !isCaught(source, t.outermost.line-1, t.exception)
}

// readSource returns the lines of a script, or nil if it cannot be read.
func readSource(path string) []string {
	info, err := os.Stat(path)
	if err != nil || !filepath.IsAbs(path) || !info.Mode().IsRegular() || info.Size() > sourceBytesMax {
		return nil
	}

	text, err := os.ReadFile(path)
	if err != nil {
		return nil
	}
	return strings.Split(string(text), "\n")
}

// isCaught reports whether a try statement around the line with the given index catches the exception. It goes by
// indentation.
func isCaught(source []string, index int, exception string) bool {
	depth, _ := splitIndent(source[index])
	depth++ // the line itself may be a try statement

	for i := index; i >= 0; i-- {
		indent, code := splitIndent(source[i])
		if code == "" || indent >= depth {
			continue
		}

		depth = indent
		if strings.HasPrefix(code, "try:") && hasHandler(source[i+1:], depth, exception) {
			return true
		}
	}
	return false
}

// hasHandler reports whether a try statement has a handler that may catch the exception, and does not raise it again.
// lines follow the word "try", which has the given indentation.
func hasHandler(lines []string, depth int, exception string) bool {
	name := programmingError.FindString(exception)
	inHandler := false

	for _, line := range lines {
		indent, code := splitIndent(line)
		if code == "" {
			continue
		}

		if indent <= depth {
			isClause := indent == depth && strings.HasPrefix(code, "except")
			if inHandler || !isClause {
				break
			}
			inHandler = name == "" || strings.Contains(code, name) || catchAll.MatchString(code)
		}
		if inHandler && raiseStatement.MatchString(code) {
			return false
		}
	}
	return inHandler
}

// splitIndent returns the width of a line's indentation, and its code. That is "" for a comment, and for a line that
// only closes brackets.
func splitIndent(line string) (indent int, code string) {
	code = strings.TrimLeft(line, " \t")
	indent = len(line) - len(code)
	if strings.HasPrefix(code, "#") || strings.HasPrefix(code, ")") {
		return indent, ""
	}
	return indent, strings.TrimSpace(code)
}
