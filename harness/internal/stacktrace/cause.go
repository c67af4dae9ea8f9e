package stacktrace

import (
	"regexp"
	"slices"
	"strings"
)

// Cause classifies an error by its type, or by the operating system's error.
type Cause uint8

const (
	Other     Cause = iota
	Network         // a connection failed or timed out
	Resource        // a disk failed, or memory or disk space ran out
	Killed          // a process got SIGKILL
	Bug             // a programming error, such as a missing key or a null pointer
	Assertion       // an assertion failed
)

// bugTypes lists the types of programming errors in Python, JavaScript, Ruby and the JVM's languages.
var bugTypes = []string{
	"ArgumentError", "AttributeError", "ImportError", "IndentationError", "IndexError", "KeyError", "ModuleNotFoundError",
	"NameError", "NoMethodError", "NotImplementedError", "OverflowError", "RangeError", "RecursionError", "ReferenceError",
	"RuntimeError", "StopAsyncIteration", "StopIteration", "SyntaxError", "TypeError", "UnboundLocalError", "ValueError",
	"ZeroDivisionError",

	"ArithmeticException", "ClassCastException", "ConcurrentModificationException", "IllegalArgumentException",
	"IllegalStateException", "IndexOutOfBoundsException", "MatchError", "NoClassDefFoundError", "NoSuchElementException",
	"NoSuchMethodError", "NullPointerException", "NumberFormatException", "StackOverflowError", "UnsupportedOperationException",
}

// wrapperTypes lists those of bugTypes in which programs also wrap other errors. Their cause decides, if they name one.
var wrapperTypes = []string{"IllegalStateException", "RuntimeError"}

// assertionTypes lists the types of failed assertions, with those of JUnit and Guava.
var assertionTypes = []string{"AssertionError", "AssertionFailedError", "VerifyException"}

var (
	// failedAssertion matches the words of Rust's and C's assertions, which other programs have adopted.
	failedAssertion = regexp.MustCompile(`(?i)\bassert(ion)?( [\x60'"‘].+['"’\x60])? fail(ed|ure)\b`)
	// goRuntimeError matches the value of a panic that Go's runtime has raised.
	goRuntimeError = regexp.MustCompile(`runtime error: (index out|slice bounds|invalid memory|integer divide)`)

	// failedFetch matches the errors by which JavaScript reports a failed request. Their type is that of a programming error.
	failedFetch = regexp.MustCompile(`TypeError: (fetch failed|terminated)`)
	// invalidJSON matches JavaScript's error for an answer that was cut short, among others. It is a [Bug] only if nobody
	// handles it.
	invalidJSON = regexp.MustCompile(`SyntaxError: .*\bJSON\b`)

	resourceError = regexp.MustCompile(`MemoryError|bad_alloc|\bE(IO|NOSPC|DQUOT|ROFS|NOMEM)\b` +
		`|(?i:input/output error|i/o error|no space left|disk is full|quota exceeded|read-only file system|out of memory` +
		`|cannot allocate memory)`)
)

// causeOf classifies an error, given the text that its runtime prints for it.
func causeOf(text string) Cause {
	if _, cause := findProgrammingError(text); cause != Other {
		return cause
	}

	switch {
	case networkError.MatchString(text):
		return Network
	case resourceError.MatchString(text):
		return Resource
	default:
		return Other
	}
}

// findProgrammingError returns the index at which a line names a [Bug] or a failed [Assertion]. The cause is [Other]
// if it names neither. It sees every line of every log, so it tries no regular expression without a reason.
func findProgrammingError(line string) (index int, cause Cause) {
	hasType := strings.Contains(line, "Error") || strings.Contains(line, "Exception") || strings.Contains(line, "Iteration")
	if hasType {
		if i := findType(line, assertionTypes); i >= 0 {
			return i, Assertion
		}
	}
	if strings.Contains(line, "ssert") || strings.Contains(line, "SSERT") {
		if match := failedAssertion.FindStringIndex(line); match != nil {
			return match[0], Assertion
		}
	}

	if hasType {
		if i := findType(line, bugTypes); i >= 0 && !failedFetch.MatchString(line) && !invalidJSON.MatchString(line) {
			return i, Bug
		}
	}
	if i := strings.Index(line, "runtime error: "); i >= 0 && goRuntimeError.MatchString(line) {
		return i, Bug
	}
	return 0, Other
}

// typeEndings lists what follows the type of an error that was raised, as in "KeyError: 1", "KeyError(1)" and
// "(KeyError)". A type that is merely mentioned in a sentence or a list has none of them.
var typeEndings = []string{":", "(", ")", `"`, "'>", " [", `\n`}

// findType returns the index at which a line names an error of one of the types, or -1.
func findType(line string, types []string) int {
	for _, name := range types {
		for offset := 0; ; {
			i := strings.Index(line[offset:], name)
			if i < 0 {
				break
			}

			offset += i + len(name)
			endsType := func(ending string) bool { return strings.HasPrefix(line[offset:], ending) }
			isRaised := offset == len(line) || slices.ContainsFunc(typeEndings, endsType)
			if start := offset - len(name); isRaised && !continuesName(line[:start]) {
				return start
			}
		}
	}
	return -1
}

// continuesName reports whether a type that follows the given text is only the end of a longer name, as in
// DuplicateKeyError.
func continuesName(before string) bool {
	for _, start := range []string{`\n`, "Array", "String", "Kotlin"} { // a line break in JSON, and subtypes
		if strings.HasSuffix(before, start) {
			return false
		}
	}
	return strings.TrimRightFunc(before, isLetter) != before
}

func isLetter(r rune) bool { return 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' }

// withCause returns the report of an error that another has caused. A failed assertion counts wherever it is in a chain.
// Otherwise the outermost error of a known class does, since libraries wrap errors in types of their own.
func withCause(outer, inner Report) Report {
	// An abort keeps its line, which is the evidence of the crash.
	if outer.IsAbort {
		if inner.Cause == Assertion {
			outer.Cause = Assertion
		}
		return outer
	}

	isWrapper := outer.Cause == Other || outer.Cause == Bug && findType(outer.key, wrapperTypes) >= 0
	if inner.Cause == Other || outer.Cause == Assertion || !isWrapper && inner.Cause != Assertion {
		return outer
	}

	inner.Scope, inner.MayBeHandled, inner.Detail = outer.Scope, outer.MayBeHandled, outer.Line
	return inner
}

// withContext returns the report of an error that was raised in the handler of another. The handler may have a bug of its
// own, so a failure of the network or of a resource does not excuse it.
func withContext(outer, handled Report) Report {
	if handled.Cause == Network || handled.Cause == Resource {
		return outer
	}
	return withCause(outer, handled)
}
