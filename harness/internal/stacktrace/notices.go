package stacktrace

import (
	"regexp"
	"slices"
	"strings"
)

// marker recognizes a line. Its hints rule out most lines a hundred times faster than its pattern does.
type marker struct {
	hints   []string // each match has one of them
	pattern *regexp.Regexp
}

func newMarker(pattern string, hints ...string) marker {
	return marker{hints, regexp.MustCompile(pattern)}
}

// mayBeIn reports whether text, which may have many lines, has one of the hints.
func (m marker) mayBeIn(text string) bool {
	return slices.ContainsFunc(m.hints, func(hint string) bool { return strings.Contains(text, hint) })
}

// find returns the part of a line that the pattern's first group matches, or else the whole match, or "".
func (m marker) find(line string) string {
	if !m.mayBeIn(line) {
		return ""
	}

	match := m.pattern.FindStringSubmatch(line)
	if match == nil {
		return ""
	}
	return match[min(1, len(match)-1)]
}

// abort matches the lines that a program writes when it aborts after a failed internal check. It covers Go, the assert
// of C in its three spellings, glog's CHECK, Rust's main thread, Redis and PostgreSQL.
//
// It also matches two exit messages of Senkei's own node:
//
//   - The node's Raft log is inconsistent.
//   - The node has lost entries that it had acknowledged. The logs of earlier releases word this differently.
//
// The exit message about a replaced disk is left out on purpose. An operator may have swapped the disk, so
// that message is no evidence of a bug.
var abort = newMarker(strings.Join([]string{
	`^panic: .*|^fatal error: .*`,
	`Assertion [\x60'"‘].+['"’\x60] failed`,
	`^Assertion failed: .*(?: \(\S+: \S+: \d+\)|, file \S+, line \d+\.?)$`,
	`^F\d{4,8} [^\]]+\] Check failed: .*`,
	`^thread 'main' .*panicked at .*`,
	`REDIS BUG REPORT START|\bPANIC:  .*|^TRAP: .*`,
	`^senkei-node: (?:server .* has lost Raft state|the disk of this server is not what it was, says server .*): it had acknowledged entry `,
	`^senkei-node: load: storage in .*: log entry `,
}, "|"), "panic", "fatal error: ", "Assertion ", "Check failed: ", "REDIS BUG", "PANIC: ", "TRAP: ", "senkei-node: ")

// IsAbort reports whether a line is one with which a program aborts after a failed internal check.
func IsAbort(line string) bool { return abort.find(line) != "" }

// MayHaveAbort reports false if [IsAbort] is false of all lines of text. It is far faster than a search of each.
func MayHaveAbort(text string) bool { return abort.mayBeIn(text) }

// notice is a line that a runtime, a shell or a supervisor prints for a death. Its marker finds the words that tell this
// death from others.
type notice struct {
	marker
	scope        Scope
	cause        Cause // if those words do not name one
	isExact      bool  // see Report
	mayBeHandled bool
	hasMessage   bool // the next line has the error
}

const (
	fatalSignalNames   = `SEGV|ABRT|BUS|ILL|FPE|TRAP`
	fatalSignalNumbers = `4|5|6|7|8|11`
	fatalSignalTexts   = `Segmentation fault|Aborted|Abort trap|Bus error|Illegal instruction|Floating point exception`

	// shellReport is what bash and zsh print before the description of a signal. Other shells print nothing.
	shellReport = `^(?:\S+: (?:line \d+: +)?\d+ +)?`
	// signalReport is how supervisors lead up to the name or the number of a signal.
	signalReport = `(?:(?:terminated|killed|crashed) (?:by|due to)|exited on|was sent|died (?:with|of)) (?:signal:? |<Signals\.)?`
)

// notices lists the notices of all runtimes but Python, whose errors come last; see [tracebacks]. The first match counts.
var notices = []notice{
	// The JVM.
	{marker: newMarker(`Exception in thread "main" (.+)`, "Exception in thread "), scope: Process},
	{marker: newMarker(`Exception in thread ".*?" (.+)`, "Exception in thread "), scope: Thread},
	{marker: newMarker(`(?:Uncaught e|E)xception in thread .+`, "xception in thread "), scope: Thread, hasMessage: true},
	{marker: newMarker(`A fatal error has been detected by the Java Runtime`, "A fatal error has"), scope: Process},

	// Rust also prints its line for a panic that the program goes on to catch. The panic has then ended a task.
	{marker: newMarker(`thread '.* (panicked at \S+:)$`, " panicked at "), scope: Thread, isExact: true, hasMessage: true},
	{marker: newMarker(`thread '.* panicked at (.+)`, " panicked at "), scope: Thread},
	{marker: newMarker(`^fatal runtime error: .*`, "fatal runtime error: "), scope: Process},

	// Go's net/http recovers from a panic, but has dropped the request.
	{marker: newMarker(`http2?: (panic serving .*)`, ": panic serving "), scope: Thread},

	// Ruby. A program can print an exception in the words of the interpreter.
	{marker: newMarker(`#<Thread:.*> (terminated with exception)`, "> terminated with exception"), scope: Thread, hasMessage: true},
	{marker: newMarker(`^\S+:\d+:in [\x60'][^']*': (.*\([A-Z][\w:]*\))$`, ":in "), scope: Process, mayBeHandled: true},

	// C and C++, and the interpreters that are written in them.
	{marker: newMarker(`^terminate called (?:after throwing|without an active).*`, "terminate called "), scope: Process, isExact: true},
	{marker: newMarker(`^libc\+\+abi\S*: (terminating.*)`, "libc++abi"), scope: Process},
	{marker: newMarker(`==ERROR: (\w+Sanitizer: \S+)`, "Sanitizer: "), scope: Process},
	{marker: newMarker(`^(?:Fatal Python error: .*|FATAL ERROR: .*out of memory)`, "Fatal Python", "FATAL ERROR: "), scope: Process},

	// Shells, supervisors, and Go's runtime and os/exec.
	{
		marker: newMarker(shellReport+`(`+fatalSignalTexts+`)(?:$|: \d+|  | \(core dumped\))`, strings.Split(fatalSignalTexts, "|")...),
		scope:  Process, isExact: true,
	},
	{marker: newMarker(shellReport+`(Killed)(?:$|: 9|  )`, "Killed"), scope: Process, cause: Killed, isExact: true},
	{
		marker: newMarker(signalReport+`(?:SIG(?:`+fatalSignalNames+`)|`+fatalSignalNumbers+`)\b`, "SIG", " signal"),
		scope:  Process, isExact: true,
	},
	{marker: newMarker(signalReport+`(?:SIGKILL|9)\b`, "SIGKILL", " signal"), scope: Process, cause: Killed, isExact: true},
	{
		marker: newMarker(`^SIG(?:`+fatalSignalNames+`): |signal: (?:segmentation fault|aborted|bus error|illegal instruction)`,
			"SIG", "signal: "),
		scope: Process, isExact: true,
	},
	{
		marker: newMarker(`\b(?i:worker|child)(?: process)?(?: \(?(?:pid:? ?)?\d+\)?)? (exited with (?:code|status) [1-9]\d*)`, " exited with "),
		scope:  Process, isExact: true,
	},
	{marker: newMarker(`exited: \S+ \((exit status [1-9]\d*; not expected)`, "; not expected"), scope: Process, isExact: true},
}

// findNotice returns the notice that a line is, and the words that its marker finds. They are "" if it is none.
func findNotice(line string) (notice, string) {
	for _, n := range notices {
		if key := n.find(line); key != "" {
			return n, key
		}
	}
	return notice{}, ""
}
