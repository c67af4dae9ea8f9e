package assertions

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/internal/stacktrace"
	"senkei/internal/base/textfile"
	"senkei/internal/base/textfmt"
)

// This file reads the checks of the user's programs on the clients' side. They report in the same two ways as nodes, by
// assertions and by forbidden lines. A program without the SDK may also print its assertions.

const (
	// lineBytesMax bounds a line. A longer one is read in pieces, which leaves a doubt.
	lineBytesMax = 16 << 20
	detailsRunes = 600
	// messagesMax bounds the distinct assertions that are listed, in case a program puts values into its messages.
	messagesMax = 1000
)

// Tally adds up the checks of a run's programs. It and its reporters may be used from any goroutine.
type Tally struct {
	FailPattern func(line string) string // returns the pattern that forbids a line, or ""
	IsAllowed   func(line string) bool   // reports whether logs.allow lists a line
	Mask        func(text string) string // hides secrets
	Logs        cluster.LogChecks        // the patterns of the first two, as the description has them

	mu      sync.Mutex
	open    []*Reporter     // those with a file
	held    map[string]bool // whether each assertion of the workload program ever held, by message
	failure *cluster.FailedCheck
	doubt   string

	errors     stacktrace.Doubts // the workload program's programming errors and deaths
	firstError string            // describes the first of those
}

// Checks reads the programs' files, and returns all that has been reported so far.
func (t *Tally) Checks() cluster.ProgramChecks {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, r := range t.open {
		r.readFile()
	}

	checks := cluster.ProgramChecks{Failure: t.failure, Doubt: t.doubt}
	if t.errors.Count > 0 && t.doubt == "" {
		checks.Doubt = fmt.Sprintf("%s. If that is harmless, put %s in the description", t.firstError, t.errors.Allow(t.Logs))
	}

	for _, message := range slices.Sorted(maps.Keys(t.held)) {
		if t.held[message] {
			checks.Held = append(checks.Held, message)
		} else {
			checks.NeverHeld = append(checks.NeverHeld, message)
		}
	}
	return checks
}

// CountHeld counts the assertions that held, as in "3 assertions". The count is a lower bound if the two lists are full.
func CountHeld(held, neverHeld []string) string {
	count := textfmt.Count(len(held), "assertion")
	if len(held)+len(neverHeld) >= messagesMax {
		return "at least " + count
	}
	return count
}

// Reporter reads the checks of one process.
type Reporter struct {
	tally    *Tally // its mutex guards the other fields
	isClient bool
	log      io.Writer

	streams    []*lineWriter
	scanners   []*stacktrace.Scanner // one for each stream
	file       lineWriter
	path       string
	offset     int64     // in the file, up to which it has been read
	modified   time.Time // the file's time at the latest look
	overwrites int

	isCrashing bool               // the process has printed the death of one of its parts
	lastError  *stacktrace.Report // a client program's latest error, if only its exit can show that it was not handled
}

// NewReporter returns the reporter for a process that is about to start. log receives the lines of the process's
// output, apart from the assertions that did not fail.
func (t *Tally) NewReporter(isClient bool, log io.Writer) *Reporter {
	r := &Reporter{tally: t, isClient: isClient, log: log}
	r.file.take = func(line []byte) { r.takeAssertion(line) }
	return r
}

// NewStream returns a writer for one of the process's outputs.
func (r *Reporter) NewStream() io.Writer {
	r.tally.mu.Lock()
	defer r.tally.mu.Unlock()

	scanner := stacktrace.NewScanner(r.takeError)
	w := &lineWriter{take: func(line []byte) { r.takeOutput(line, scanner) }}
	r.streams, r.scanners = append(r.streams, w), append(r.scanners, scanner)
	return lockedWriter{&r.tally.mu, w}
}

// Follow names the file to which the process may append assertions.
func (r *Reporter) Follow(path string) {
	r.tally.mu.Lock()
	defer r.tally.mu.Unlock()
	r.path = path
	r.tally.open = append(r.tally.open, r)
}

// Close reads the rest of the reports, and removes the file. The process must have ended. Close is idempotent.
func (r *Reporter) Close() {
	t := r.tally
	t.mu.Lock()
	defer t.mu.Unlock()

	r.readFile()
	r.file.flush()
	for _, w := range r.streams {
		w.flush()
	}
	for _, s := range r.scanners {
		s.Flush()
	}

	_ = os.Remove(r.path) // most programs never create it
	r.path = ""
	t.open = slices.DeleteFunc(t.open, func(other *Reporter) bool { return other == r })
}

// readFile takes in the new part of the file.
func (r *Reporter) readFile() {
	if err := r.copyNewBytes(); err != nil && !errors.Is(err, fs.ErrNotExist) {
		r.noteDoubt(fmt.Sprintf("may have lost assertions: %v", err))
	}
}

func (r *Reporter) copyNewBytes() error {
	info, err := os.Stat(r.path)
	if err != nil {
		return err
	}

	// A file that keeps changing without growing is being overwritten. Once may be an append that is under way.
	if r.offset > 0 && info.Size() == r.offset && !info.ModTime().Equal(r.modified) {
		r.overwrites++
	}
	r.modified = info.ModTime()

	switch {
	case info.Size() < r.offset || r.overwrites > 1:
		r.offset, r.overwrites = 0, 0
		return errors.New("it must only append to their file")
	case info.Size() == r.offset:
		return nil
	case info.Size()-r.offset > FileBytesMax:
		return errors.New("it reports them faster than they can be read, so let it report each only once")
	}

	file, err := os.Open(r.path)
	if err != nil {
		return err
	}
	defer file.Close()
	n, err := io.Copy(&r.file, io.NewSectionReader(file, r.offset, info.Size()-r.offset))
	r.offset += n
	return err
}

// shellComplaint matches the error message of a shell.
var shellComplaint = regexp.MustCompile(`^\S+: (line )?\d+: `)

// takeOutput takes in a line that the process has printed. scanner belongs to the line's stream.
func (r *Reporter) takeOutput(line []byte, scanner *stacktrace.Scanner) {
	if r.takeAssertion(line) {
		return
	}
	_, _ = r.log.Write(line) // a lost line must not fail the run

	text := strings.TrimRight(string(line), "\r\n")
	isInTrace := scanner.Scan(text)
	if len(line) > lineBytesMax && !r.tally.IsAllowed(text) {
		r.noteDoubt(fmt.Sprintf("printed a line of more than %d MiB, which cannot be searched whole", lineBytesMax>>20))
	}

	pattern := r.tally.FailPattern(text)
	if pattern == "" {
		return
	}

	// A pattern such as "panic" is meant for the nodes. The program's own crash says nothing about them.
	text = textfmt.Truncate(r.tally.Mask(text), detailsRunes)
	if r.isCrashing || isInTrace || shellComplaint.MatchString(text) {
		r.noteDoubt(fmt.Sprintf("logged the forbidden line %s, which may be part of its own crash. It matches `%s` of "+
			"logs.fail; if it is harmless, list it under logs.allow", textfmt.Quote(text), r.tally.Mask(pattern)))
		return
	}

	r.readFile() // an assertion there came first
	r.fail(cluster.FailedCheck{Message: text, Pattern: r.tally.Mask(pattern)})
}

// takeAssertion takes in a line if it has an assertion, and reports whether it has.
func (r *Reporter) takeAssertion(line []byte) bool {
	// A client program may have been killed in the middle of a line. The last line of a workload program must be whole.
	if !r.isClient && !bytes.HasSuffix(line, []byte("\n")) {
		line = append(slices.Clip(line), '\n')
	}
	a, ok := Parse(line)
	if !ok {
		return false
	}
	t := r.tally
	message := textfmt.Truncate(t.Mask(cmp.Or(a.Message, a.ID, "without a message")), messageRunes)

	switch {
	case a.Unreadable || !isComplete(a, line):
		_, _ = r.log.Write(line)
		r.noteDoubt("wrote an assertion that cannot be read, and it may have failed. It must be one line of JSON, with " +
			"assert_type, and with hit and condition as booleans: " +
			textfmt.Truncate(t.Mask(strings.TrimSpace(string(line))), detailsRunes))
	case a.HasFailed():
		_, _ = r.log.Write(line)
		details := textfmt.Truncate(t.Mask(detailsOf(line)), detailsRunes)
		r.fail(cluster.FailedCheck{Message: message, Place: t.Mask(a.place()), Details: details})
	case !r.isClient && (a.Hit || a.MustHit):
		if t.held == nil {
			t.held = map[string]bool{}
		}
		if hasHeld, isListed := t.held[message]; isListed || len(t.held) < messagesMax {
			t.held[message] = hasHeld || a.IsSatisfied()
		}
	}
	return true
}

// isComplete reports whether the assertion in a line has the fields that decide it. A program that writes its own JSON
// may misspell one, and the zero value in its place would hide a failure or invent one.
func isComplete(a Assertion, line []byte) bool {
	has := func(field string) bool { return bytes.Contains(line, []byte(`"`+field+`"`)) }
	switch a.Type {
	case "always", "sometimes":
		return has("hit") && has("condition")
	case "reachability":
		return has("hit") && has("must_hit")
	}
	return false
}

// detailsOf returns the JSON that the program has attached to the assertion in a line, or "" if there is none.
func detailsOf(line []byte) string {
	var message struct {
		Assertion struct{ Details json.RawMessage } `json:"antithesis_assert"`
	}
	_ = json.Unmarshal(quoteNonFinite(line), &message) // parse has decoded it

	details := string(message.Assertion.Details)
	if details == "null" || details == "{}" {
		return ""
	}
	return details
}

func (r *Reporter) fail(check cluster.FailedCheck) {
	check.ByClient = r.isClient
	r.tally.failure = cmp.Or(r.tally.failure, &check)
}

// takeError takes in an error that the process has printed.
//
// The exit status of a workload program does not show that one of its threads, tasks or children has died, but their
// checks have not run. Neither has a check that a programming error has interrupted, even if the program caught that.
//
// A client program has no checks to miss. But if it dies of anything but a network error, a corrupt answer may be the cause.
func (r *Reporter) takeError(report stacktrace.Report) {
	isHandled := report.Scope == stacktrace.Handled
	r.isCrashing = r.isCrashing || !isHandled

	switch {
	case !r.isClient:
		if !isHandled || isProgrammingError(report) {
			r.countError(report)
		}
	case isHandled: // it may come from an exit handler, after the fatal error
	case report.Cause == stacktrace.Network:
		if report.Scope == stacktrace.Process {
			r.lastError = nil
		}
	case report.MayBeHandled && !isProgrammingError(report): // a library's thread may keep a dead program from exiting
		r.lastError = &report
	default:
		r.countError(report)
	}
}

// NoteExit records that a client program has ended by itself, so that it has not handled its last error. The reporter must
// be closed.
func (r *Reporter) NoteExit() {
	r.tally.mu.Lock()
	defer r.tally.mu.Unlock()

	if r.lastError != nil {
		r.lastError.MayBeHandled = false
		r.countError(*r.lastError)
		r.lastError = nil
	}
}

func isProgrammingError(report stacktrace.Report) bool {
	return report.Cause == stacktrace.Bug || report.Cause == stacktrace.Assertion
}

// countError adds an error to the doubts, unless logs.allow lists it.
func (r *Reporter) countError(report stacktrace.Report) {
	t := r.tally
	if report.IsListed(t.IsAllowed) {
		return
	}

	t.errors.Add(report.Pattern(t.Mask))
	if t.errors.Count > 1 {
		return
	}

	line := textfmt.Quote(textfmt.Truncate(t.Mask(strings.TrimSpace(report.Line)), messageRunes))
	const consequence = " (see workload.log), so some of its checks may have failed or not run"
	switch {
	case r.isClient && !report.Died():
		t.firstError = "a client program printed " + line + " as it would if it died (see clients.log), perhaps at a corrupt answer"
	case r.isClient:
		t.firstError = "a client program crashed with " + line + " (see clients.log), perhaps at a corrupt answer"
	case report.Died():
		t.firstError = "the workload program had a thread, task or child that crashed with " + line + consequence
	case isProgrammingError(report):
		t.firstError = "the workload program printed the error " + line + consequence
	default:
		t.firstError = "the workload program printed " + line + " as it would for a task or a child that died" + consequence
	}
}

func (r *Reporter) noteDoubt(predicate string) {
	subject := "the workload program "
	if r.isClient {
		subject = "a client program "
	}
	r.tally.doubt = cmp.Or(r.tally.doubt, subject+predicate)
}

// lineWriter passes each line of a stream to take, with its newline.
type lineWriter struct {
	take    func(line []byte)
	partial []byte
}

func (w *lineWriter) Write(data []byte) (int, error) {
	for piece := range bytes.Lines(data) {
		w.partial = append(w.partial, piece...)
		if len(w.partial) > lineBytesMax {
			w.partial = append(w.partial, '\n')
		}
		if bytes.HasSuffix(w.partial, []byte("\n")) {
			w.flush()
		}
	}
	return len(data), nil
}

// flush passes on the line so far.
func (w *lineWriter) flush() {
	if len(w.partial) > 0 {
		w.take(textfile.Decode(w.partial)) // some languages begin with a byte order mark
		w.partial = w.partial[:0]
	}
}

type lockedWriter struct {
	mu *sync.Mutex
	w  io.Writer
}

func (l lockedWriter) Write(data []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.w.Write(data)
}
