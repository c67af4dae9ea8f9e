// Package stacktrace reads the stack traces and death notices in the output of nodes and workload programs.
//
// It reports two facts: whether a language's runtime, a shell or a supervisor says that a thread or a process died, and
// the type of the error. Its callers decide what these mean for a verdict.
package stacktrace

import (
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Scope says which part of a program an error has ended.
type Scope uint8

const (
	Handled Scope = iota // none: the program has printed the error itself
	Thread               // a thread, a task, a request's handler or a worker of a pool
	Process              // a process, which may be a child of the program
)

// Report describes one error in a program's output.
type Report struct {
	Line   string // the line that names the error, or else the notice of the death
	Number int    // of that line, from 1
	// Detail is the other line that a runtime prints for a death, if any: the notice above an error, or the message
	// below a notice.
	Detail string

	Cause Cause
	Scope Scope
	// MayBeHandled is set if a program that handles the error can print the same text.
	MayBeHandled bool
	// IsAbort is set if [IsAbort] is true of Line.
	IsAbort bool

	key     string // the part of Line that tells this error from others
	isExact bool   // the numbers in key are no variable data
}

// Died reports whether the error has certainly ended a thread or a process.
func (r Report) Died() bool { return r.Scope != Handled && !r.MayBeHandled }

// IsListed reports whether lists is true of one of the report's lines.
func (r Report) IsListed(lists func(line string) bool) bool {
	return lists(r.Line) || r.Detail != "" && lists(r.Detail)
}

const (
	keyBytesMax     = 80 // of the text from which a pattern is made
	patternBytesMin = 5  // a shorter one would match other errors too
)

var (
	// variableData matches a quotation, or a word with a digit or a character that is hard to type.
	variableData = regexp.MustCompile(`'[^']*'|"[^"]*"|[^\s:(]*[^\sA-Za-z_.:;,()-]\S*`)
	typeInJSON   = regexp.MustCompile(`^[A-Za-z_.]+"`)
	wildcards    = regexp.MustCompile(`\.\*([\s:(),\\]*\.\*)*`)
	bareType     = regexp.MustCompile(`^(\w|\\\.)+$`)
	openEnd      = regexp.MustCompile(`([\s:]|\\[()]|\.\*)+$`)
)

// Pattern returns a regular expression for Line, and for the lines of the same error with other data. It leaves out
// whatever mask changes.
func (r Report) Pattern(mask func(string) string) string {
	// The same request fails in other ways from run to run.
	if r.Cause == Network && pythonConnectionError.MatchString(r.key) {
		return pythonConnectionError.String()
	}

	if r.isExact {
		return regexp.QuoteMeta(unmaskedStart(r.key, mask))
	}

	pattern := Generalize(r.key, mask)
	if bareType.MatchString(pattern) {
		return anchorType(pattern, r.Line)
	}
	return pattern
}

// anchorType narrows a pattern that is only a type to the places where that type is raised as it is in line. By itself,
// "Exception" would also match the notice of every other death, and "Error" every AssertionError.
func anchorType(pattern, line string) string {
	endings := []string{`(:|$)`}
	for _, ending := range typeEndings {
		endings = append(endings, regexp.QuoteMeta(ending))
	}

	// No word begins at the type if it follows an escaped line break, or is the end of a subtype's name.
	for _, start := range []string{`\b`, ""} {
		for _, ending := range endings {
			if anchored := start + pattern + ending; regexp.MustCompile(anchored).MatchString(line) {
				return anchored
			}
		}
	}
	return pattern
}

// Generalize returns a regular expression for the start of text, with wildcards for its numbers and quotations. It ends
// before the first secret that mask hides.
func Generalize(text string, mask func(string) string) string {
	key := unmaskedStart(text, mask)

	// In a line of JSON, the quotation mark behind a type would make the type pass for data.
	quotedType := strings.TrimSuffix(typeInJSON.FindString(key), `"`)
	fixedParts := variableData.Split(key[len(quotedType):], -1)
	fixedParts[0] = quotedType + fixedParts[0]
	for i, part := range fixedParts {
		fixedParts[i] = regexp.QuoteMeta(part)
	}
	pattern := wildcards.ReplaceAllString(strings.Join(fixedParts, ".*"), ".*")
	pattern = openEnd.ReplaceAllString(pattern, "")
	pattern = strings.TrimLeft(strings.TrimPrefix(pattern, ".*"), ": ")
	if len(pattern) < patternBytesMin {
		return regexp.QuoteMeta(key)
	}
	return pattern
}

// unmaskedStart returns the start of text, up to the first character that mask changes or that cannot be printed.
func unmaskedStart(text string, mask func(string) string) string {
	masked := mask(text)
	for i, r := range text {
		if i >= keyBytesMax || r == utf8.RuneError || !unicode.IsPrint(r) || !strings.HasPrefix(masked[i:], string(r)) {
			return text[:i]
		}
	}
	return text
}
