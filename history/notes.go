package history

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"senkei/internal/base/textfmt"
)

// notes counts the oddities that the Assembler finds in a file. The method messages turns the counts into warnings for
// History.Notes.
type notes struct {
	unknownFaults    skippedEvents // nemesis events that were not understood
	housekeeping     skippedEvents // see Assembler.isHousekeeping
	okWithError      int           // ok events that have an error text
	okWithErrorLines []string      // lines of the first few such events
	custom           []string      // sentences from Assembler.Note

	denied, deniedLine int // number of events seen by countDenied, and the line of the first
}

// skippedEvents counts events that are left out of the history.
type skippedEvents struct {
	count int
	funcs []string // their distinct functions
}

func (s *skippedEvents) add(f string) {
	s.count++
	if !slices.Contains(s.funcs, f) {
		s.funcs = append(s.funcs, f)
	}
}

// String returns the count and the first few functions, as in "4 (setup, teardown)".
func (s skippedEvents) String() string {
	const limit = 6
	return fmt.Sprintf("%d (%s)", s.count, printable(textfmt.JoinFirst(s.funcs, limit)))
}

// countOKWithError counts e if it is an ok event with an error text. Such an event is still treated as successful.
func (n *notes) countOKWithError(e *Event, line int) {
	if e.Type != typeOK || e.Error == "" {
		return
	}
	const limit = 20
	n.okWithError++
	if len(n.okWithErrorLines) < limit {
		n.okWithErrorLines = append(n.okWithErrorLines, strconv.Itoa(line))
	}
}

// countDenied counts an event that has the type "ok", but also says that the operation had no effect, for
// example with "success": false. Such an event is not treated as successful.
func (n *notes) countDenied(line int) {
	if n.denied == 0 {
		n.deniedLine = line
	}
	n.denied++
}

// messages returns a message for the user about each kind of oddity that was found in the file.
func (n *notes) messages() []string {
	all := slices.Clone(n.custom)
	if n.unknownFaults.count > 0 {
		all = append(all, fmt.Sprintf("Nemesis operations that were not understood: %s. Faults may have been in "+
			"force that are not shown.", n.unknownFaults))
	}
	if n.housekeeping.count > 0 {
		all = append(all, fmt.Sprintf("Events of type info without an invocation are left out: %s.", n.housekeeping))
	}
	if n.denied > 0 {
		all = append(all, fmt.Sprintf("Events of type ok with a false or a 0 that denies their effect do not count "+
			"as successful: %d, the first on line %d.", n.denied, n.deniedLine))
	}
	if n.okWithError > 0 {
		lines := strings.Join(n.okWithErrorLines, ", ")
		if more := n.okWithError - len(n.okWithErrorLines); more > 0 {
			lines += fmt.Sprintf(" and %d more", more)
		}
		all = append(all, fmt.Sprintf("Events of type ok with an error count as successful. They are on these lines: "+
			"%s. If such an operation had no effect, change its type to fail; if that is unknown, to info.", lines))
	}
	return all
}

// Note adds a sentence to History.Notes.
func (a *Assembler) Note(format string, args ...any) {
	a.notes.custom = append(a.notes.custom, fmt.Sprintf(format, args...))
}
