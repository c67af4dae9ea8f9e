package assertions

import (
	"cmp"
	"regexp"
	"strconv"
	"strings"

	"senkei/internal/base/logline"
)

// This file finds the stack traces in a workload program's output, and tells the exceptions that it handled from those that
// ended a thread, a task or a child process. The program's exit status does not show such a death, but the checks of that
// worker have not run.

var (
	// deathNotice matches a line that a runtime prints only for an uncaught exception. Rust also prints its line for a panic
	// that the program goes on to catch, and nothing tells the two apart.
	deathNotice = regexp.MustCompile(strings.Join([]string{
		`^Exception in thread `, // Python and Java
		`^Exception ignored in (thread started by|atexit callback)`,
		`\bexception calling callback for <Future`,
		`^Process \S+-[\d:]+:$`, // multiprocessing
		`\b(Task|Future) exception was never retrieved`,
		`\bException in callback \S+\(`,
		`unhandled exception during asyncio\.run\(\) shutdown`,
		`^thread '.* panicked `, // Rust
		`^Node\.js v\d+\.\d+\.\d+$`,
	}, "|"))

	pythonStart = regexp.MustCompile(`^(Exception Group )?Traceback \(most recent call last\):`)
	pythonFrame = regexp.MustCompile(`^  File "(.*)", line (\d+), in (.*)`)
	// pythonChain matches the line between the tracebacks of an exception and its cause.
	pythonChain = regexp.MustCompile(`^(The above exception was the direct cause|During handling of the above exception)`)
	// groupMargin matches the margin of the outermost traceback of an exception group.
	groupMargin = regexp.MustCompile(`^  [+|] `)

	goPanic   = regexp.MustCompile(`^(panic|fatal error): `)
	goroutine = regexp.MustCompile(`^goroutine \d+ .*\[.*\]:$`)

	// atFrame matches a frame of Java or JavaScript.
	atFrame = regexp.MustCompile(`^(\t|    )at \S.*[:(]`)
)

// stackTrace is the report of one exception, together with its causes.
type stackTrace struct {
	heading   string // the line above it, which may be the message of a log record
	exception string // the line that names the exception
	isAllowed bool   // one of its lines matches logs.allow
	isGoCrash bool

	// Python prints the frames from the one that caught the exception inwards, and then names the exception.
	isPython  bool
	outermost frame
}

// traceScanner finds the stack traces in one stream of lines.
type traceScanner struct {
	isAllowed func(line string) bool
	onDeath   func(line string)
	onHandled func(exception string) // not called for an allowed one

	trace       *stackTrace // the latest one, which a cause may yet continue
	previous    string      // the latest line that was not blank
	beforeThat  string
	followsGap  bool   // the latest line was blank
	goPanicLine string // the latest one since the last goroutine's stack
}

// scan takes in the next line.
func (s *traceScanner) scan(line string) {
	line = groupMargin.ReplaceAllString(logline.Plain(line), "")
	if line == "" {
		s.followsGap = true
		return
	}

	switch {
	case deathNotice.MatchString(line):
		s.onDeath(line)

	case pythonStart.MatchString(line):
		if s.trace == nil || !pythonChain.MatchString(s.previous) {
			s.begin(s.previous, "")
		}
		s.trace.isPython, s.trace.outermost, s.trace.exception = true, frame{}, ""
		s.trace.isAllowed = s.trace.isAllowed || s.isAllowed(line)

	case goPanic.MatchString(line):
		s.goPanicLine = line

	case goroutine.MatchString(line):
		// The runtime leaves a blank line between a panic and its stack.
		s.begin(s.beforeThat, cmp.Or(s.goPanicLine, s.previous))
		s.trace.isGoCrash = s.goPanicLine != "" && s.followsGap
		s.goPanicLine = ""

	case atFrame.MatchString(line) && !isIndented(s.previous) && !strings.HasPrefix(s.previous, "Caused by: "):
		s.begin(s.beforeThat, s.previous)

	case s.trace != nil:
		s.extend(line)
	}

	s.beforeThat, s.previous, s.followsGap = s.previous, line, false
}

func isIndented(line string) bool { return strings.TrimLeft(line, " \t") != line }

func (s *traceScanner) begin(heading, exception string) {
	s.flush()
	s.trace = &stackTrace{heading: heading, exception: exception, isAllowed: s.isAllowed(heading) || s.isAllowed(exception)}
}

// extend takes in a line that follows the start of the latest trace, and may belong to it.
func (s *traceScanner) extend(line string) {
	t := s.trace
	awaitsException := t.isPython && t.exception == ""
	isPart := awaitsException || strings.HasPrefix(line, "Caused by: ") || atFrame.MatchString(line)
	t.isAllowed = t.isAllowed || isPart && s.isAllowed(line)

	switch {
	case strings.HasPrefix(line, "runtime/debug.Stack("): // the program prints a panic that it has recovered from
		t.isGoCrash = false

	case awaitsException && t.outermost == frame{}:
		if match := pythonFrame.FindStringSubmatch(line); match != nil {
			number, _ := strconv.Atoi(match[2])
			t.outermost = frame{file: match[1], line: number, function: match[3]}
		}

	case awaitsException && !isIndented(line):
		t.exception = line
	}
}

// flush reports the latest trace.
func (s *traceScanner) flush() {
	t := s.trace
	s.trace = nil
	if t == nil {
		return
	}

	name := cmp.Or(t.exception, t.heading)
	switch {
	case t.isGoCrash, t.isPython && t.endedPython():
		s.onDeath(name)
	case !t.isAllowed:
		s.onHandled(name)
	}
}
