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

	errorRecord = regexp.MustCompile(`\b(ERROR|CRITICAL)\b`)
	// fatalStatement matches a statement that raises an exception, or exits with an error.
	fatalStatement = regexp.MustCompile(`(^|[:;]\s*)(raise\b|(sys\.|os\._)exit\([1-9])`)
	// exceptClause captures the classes that a handler names.
	exceptClause = regexp.MustCompile(`^except\*?\s*(.*?)(\s+as\s+\w+)?\s*:`)
	// className captures the name of a class without its module.
	className = regexp.MustCompile(`(?:\w+\.)*(\w+)`)
)

// narrowExceptions lists the built-in exceptions that are no failed request, each with the other names that catch it. A
// handler for one of them catches nothing else. Of any other class, Senkei does not know the hierarchy.
var narrowExceptions = map[string][]string{
	"KeyboardInterrupt": nil, "SystemExit": nil, "AssertionError": nil, "AttributeError": nil, "NameError": nil,
	"TypeError": nil, "RuntimeError": nil, "ValueError": nil, "LookupError": nil,
	"KeyError":          {"LookupError"},
	"IndexError":        {"LookupError"},
	"JSONDecodeError":   {"ValueError"},
	"ZeroDivisionError": {"ArithmeticError"},
}

// endedPython reports whether the exception of a Python traceback went uncaught.
func (t *stackTrace) endedPython() bool {
	if t.outermost.function != "<module>" {
		return slices.Contains(runtimeEntries, t.outermost.function)
	}

	// A child that dies prints the same text as a handler at the top level of a script, so only the source can tell.
	wasLogged := errorRecord.MatchString(t.heading)
	source := readSource(t.outermost.file)
	if t.outermost.line < 1 || t.outermost.line > len(source) {
		return !wasLogged
	}

	handlers := handlersAround(source, t.outermost.line-1)
	if len(handlers) == 0 {
		return true
	}

	// Where the handlers leave a doubt, a log record above the traceback or the user's logs.allow settles it.
	isCaught := slices.ContainsFunc(handlers, func(h handler) bool { return !h.mayBeFatal && h.catches(t.exception) })
	return !isCaught && !wasLogged && !t.isAllowed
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

// handler is an except clause with its body.
type handler struct {
	code       string // all of it, in one line
	mayBeFatal bool   // it may raise the exception again, or end the process
}

// catches reports whether the handler probably catches the exception that the last line of a traceback names.
func (h handler) catches(exception string) bool {
	clause, thrown := exceptClause.FindStringSubmatch(h.code), className.FindStringSubmatch(exception)
	if clause == nil || thrown == nil {
		return false
	}
	if clause[1] == "" {
		return true
	}

	bases, isNarrow := narrowExceptions[thrown[1]]
	for _, class := range className.FindAllStringSubmatch(clause[1], -1) {
		name := class[1]
		_, catchesOnlyItself := narrowExceptions[name]

		switch {
		case name == thrown[1], name == "Exception", name == "BaseException", slices.Contains(bases, name):
			return true
		case !isNarrow && !catchesOnlyItself: // such as OSError, or the base class of a client library
			return true
		}
	}
	return false
}

// handlersAround returns the handlers of the try statements around the line with the given index. It goes by indentation.
func handlersAround(source []string, index int) (handlers []handler) {
	depth, _ := splitIndent(source[index])
	depth++ // the line itself may be a try statement

	for i := index; i >= 0; i-- {
		indent, code := splitIndent(source[i])
		if code == "" || indent >= depth {
			continue
		}

		depth = indent
		if strings.HasPrefix(code, "try:") {
			handlers = append(handlers, handlersOf(source[i+1:], depth)...)
		}
	}
	return handlers
}

// handlersOf returns the handlers of a try statement. lines follow the word "try", which has the given indentation.
func handlersOf(lines []string, depth int) (handlers []handler) {
	for _, line := range lines {
		indent, code := splitIndent(line)
		if code == "" {
			continue
		}

		if indent <= depth {
			if indent < depth || !strings.HasPrefix(code, "except") {
				break
			}
			handlers = append(handlers, handler{})
		}
		if last := len(handlers) - 1; last >= 0 {
			handlers[last].code += code
			handlers[last].mayBeFatal = handlers[last].mayBeFatal || fatalStatement.MatchString(code)
		}
	}
	return handlers
}

// splitIndent returns the width of a line's indentation, and its code. That is "" for a comment. A line that begins by
// closing a bracket continues an earlier one, and counts as indented without limit.
func splitIndent(line string) (indent int, code string) {
	code = strings.TrimSpace(line)
	switch {
	case strings.HasPrefix(code, "#"):
		return 0, ""
	case strings.HasPrefix(code, ")"):
		return sourceBytesMax, code
	default:
		return len(line) - len(strings.TrimLeft(line, " \t")), code
	}
}
