package stacktrace

import (
	"regexp"
	"strings"
)

var (
	// pythonNotice matches what Python and its library print above the traceback of an exception that nobody caught.
	pythonNotice = newMarker(strings.Join([]string{
		`Exception in thread [^"].*:$`,
		`Exception ignored in (?:thread started by|atexit callback)`,
		`Exception (?:occurred|happened) during processing of request from`, // socketserver
		`exception calling callback for <Future`,
		`^Process \S+-[\d:]+:$`, // multiprocessing
		`(?:Task|Future) exception was never retrieved`,
		`Exception in callback \S+\(`,
		`Unhandled exception in client_connected_cb`,
		`unhandled exception during asyncio\.run\(\) shutdown`,
	}, "|"), "xception ", "Process ")

	tracebackStart = newMarker(`Traceback \(most recent call last\):$`, "Traceback (")
	pythonFrame    = regexp.MustCompile(`^  File "(.*)", line \d+, in (.*)`)
	// poolSource matches the files in which Python's pools catch the exception that has ended a task.
	poolSource = regexp.MustCompile(`concurrent.futures.(thread|process)\.py$|multiprocessing.pool\.py$`)
	// webServerFrame matches the file and the function in which a web server catches the exception that has ended a handler.
	webServerFrame = regexp.MustCompile(`(?:flask.app\.py wsgi_app|django.core.handlers.exception\.py inner` +
		`|aiohttp.web_protocol\.py _handle_request|uvicorn.protocols.http.\w+\.py run_asgi|tornado.web\.py _execute` +
		`|gunicorn.workers.\w+\.py handle)$`)
	// pythonChain matches the line between two tracebacks of a chain. The first is the cause of the second, or its context.
	pythonChain = regexp.MustCompile(`^(The above exception was the direct cause|During handling of the above exception)`)
	// groupMargin matches the margin of the tracebacks in an exception group.
	groupMargin = regexp.MustCompile(`^ +[+|] `)

	// pythonException finds the exception in the last line of a traceback. If threads print at once, it may follow the
	// unfinished line of another.
	pythonException = newMarker(`(?:^ ?|[-)])((?:[\w.<>]+\.)?(?:_?[A-Z]\w*[a-z]\w*|timeout|error|gaierror)(?:: .*|:?$))`, "")
)

// tracebacks reads Python's tracebacks, which name their exception last.
//
// Threads often fail at once, as when a node wakes from a pause and finds its clients gone. Their lines are then mixed.
// So tracebacks collects a batch of them, until each has named its exception.
type tracebacks struct {
	report func(Report)
	batch
}

// batch is a chain of tracebacks, or several that overlap.
type batch struct {
	notices    []Report
	exceptions []exception
	latest     Report // the start of the latest traceback

	unfinished int   // tracebacks that have yet to name their exception
	isChained  bool  // the next traceback continues a chain
	hasCause   bool  // the latest link of the chain is a direct cause
	isMixed    bool  // two tracebacks have overlapped
	needsFrame bool  // the latest traceback has no frame yet
	entry      Scope // the part of the program that the outermost frames show to have ended
	isPoolTask bool  // they show that a task of a pool has ended
	strayLines int
}

// exception is the last line of a traceback.
type exception struct {
	Report
	hasCause bool // the previous exception of its chain is its direct cause, and not merely its context
}

// scan takes in a line, and reports whether it belongs to a traceback.
func (t *tracebacks) scan(r Report) bool {
	isNotice, isStart := pythonNotice.find(r.Line) != "", tracebackStart.find(r.Line) != ""
	if isNotice || isStart {
		t.begin(r, isNotice, isStart)
		if _, rest, isRequest := strings.Cut(r.Line, "of request from"); isRequest { // it is printed in pieces
			t.noteException(r, rest)
		}
		return true
	}
	if t.latest.Line == "" && len(t.notices) == 0 {
		return false
	}

	line := groupMargin.ReplaceAllString(r.Line, "")
	if pythonChain.MatchString(line) {
		t.isChained, t.hasCause = true, strings.Contains(line, "direct cause")
		return true
	}
	if n := len(t.exceptions); n > 0 && strings.HasPrefix(t.exceptions[n-1].key, "grpc.") && grpcUnavailable.MatchString(line) {
		t.exceptions[n-1].Cause = Network
		return true
	}

	if t.unfinished > 0 && strings.HasPrefix(line, "  ") {
		t.noteFrame(line)
		return true
	}
	if t.noteException(r, line) {
		return true
	}

	// A message of several lines may lie between an exception and the line that continues its chain.
	t.strayLines++
	if t.strayLines > strayLinesMax {
		t.flush()
	}
	return strings.HasPrefix(line, "future: <") // asyncio names the exception here too
}

// batchMax bounds the memory for a batch whose tracebacks never end.
const batchMax = 10_000

// begin takes in a line with a notice, the start of a traceback, or both.
func (t *tracebacks) begin(r Report, isNotice, isStart bool) {
	isComplete := t.unfinished == 0 && !t.isChained && len(t.exceptions) >= len(t.notices)
	if isComplete || len(t.notices)+len(t.exceptions) > batchMax {
		t.flush()
	}
	t.strayLines = 0

	if isNotice {
		r.key = pythonNotice.find(r.Line)
		t.isMixed = t.isMixed || len(t.notices) > 0 || t.unfinished > 0
		t.notices = append(t.notices, r)
	}
	if isStart {
		t.isMixed = t.isMixed || t.unfinished > 0
		t.unfinished++
		t.latest, t.isChained, t.needsFrame = r, false, true
	}
}

// noteException finishes a traceback if line, which is that of r without its margin, names an exception.
func (t *tracebacks) noteException(r Report, line string) bool {
	if t.unfinished == 0 {
		return false
	}
	text := pythonException.find(line)
	if text == "" {
		return false
	}

	r.key, r.Cause = text, causeOf(text)
	t.exceptions = append(t.exceptions, exception{r, t.hasCause})
	t.hasCause = false
	t.unfinished--
	return true
}

// noteFrame takes in an indented line of a traceback. A traceback begins with the frame that caught the exception. If that
// is where Python begins a thread, a task or a process, or where a web server calls a handler, the program did not.
func (t *tracebacks) noteFrame(line string) {
	frame := pythonFrame.FindStringSubmatch(line)
	if frame == nil || !t.needsFrame {
		return
	}

	t.needsFrame = false
	switch file, function := frame[1], frame[2]; {
	case function == "_bootstrap_inner", function == "_bootstrap", webServerFrame.MatchString(file + " " + function):
		t.entry = Thread
	case function == "<module>", function == "_run_module_as_main":
		t.entry = Process
	case poolSource.MatchString(file):
		t.entry, t.isPoolTask = Thread, true
	}
}

// flush reports the batch, and begins the next.
func (t *tracebacks) flush() {
	b := t.batch
	t.batch = batch{}

	var reports []Report
	switch {
	case len(b.exceptions) == 0 && len(b.notices) > 0:
		reports = b.notices[:1]
	case len(b.exceptions) == 0 && b.entry != Handled:
		reports = []Report{b.latest}
	case b.isMixed:
		for _, e := range b.exceptions {
			reports = append(reports, e.Report)
		}
	case len(b.exceptions) > 0:
		chain := b.exceptions[0].Report
		for _, outer := range b.exceptions[1:] {
			if outer.hasCause {
				chain = withCause(outer.Report, chain)
			} else {
				chain = withContext(outer.Report, chain)
			}
		}
		reports = []Report{chain}
	}

	for _, r := range reports {
		r.Scope = b.entry
		if len(b.notices) > 0 {
			r.Scope = Thread
		}
		if len(b.notices) > 0 && len(reports) == 1 && r.Detail == "" {
			r.Detail = b.notices[0].Line
		}

		// A handler at the top level of a script prints the same text as the interpreter does for a process that dies.
		// In a mixed batch, a notice may belong to any exception. A pool passes the exception on to the program.
		isUnclear := b.isMixed && len(b.notices) < len(reports) || b.isPoolTask && len(b.notices) == 0
		r.MayBeHandled = r.Scope == Process || r.Scope == Thread && isUnclear
		t.report(r)
	}
}
