package nemesis

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"time"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
)

// Event is something that a step waits for before it begins: one of those below, what becomes of
// an earlier step, such as "step 2 ends", or that some time passes, such as "200ms".
type Event string

const (
	// NewLeader is that a node was seen leading in a higher term than any before.
	NewLeader Event = "new-leader"
	// Write is that a client was told of a change that it had taken effect.
	Write Event = "write"
	// Uncommitted is that the leader was seen with entries in its log that it had not committed.
	Uncommitted Event = "uncommitted"
	// CaughtUp is that a node which was silent or behind was seen to have all that was committed.
	CaughtUp Event = "caught-up"
)

var events = []Event{NewLeader, Write, Uncommitted, CaughtUp}

// OfNodes reports whether only what the nodes say of themselves shows the event.
func (e Event) OfNodes() bool { return e == NewLeader || e == Uncommitted || e == CaughtUp }

// Moment is one of the moments in the life of a fault.
type Moment string

const (
	Begins Moment = "begins" // its injection does
	Holds  Moment = "holds"  // it was seen in force
	Ends   Moment = "ends"   // its healing begins
	Over   Moment = "is over"
)

// OfStep is the event that the step with this number, from 1, reaches a moment.
func OfStep(number int, m Moment) Event { return Event(fmt.Sprintf("step %d %s", number, m)) }

var ofStep = regexp.MustCompile(`^step ([1-9][0-9]{0,4}) (begins|holds|ends|is over)$`)

// Step returns the number of the step that the event is about, from 1, or 0.
func (e Event) Step() int {
	parts := ofStep.FindStringSubmatch(string(e))
	if parts == nil {
		return 0
	}
	number, _ := strconv.Atoi(parts[1]) // at most five digits
	return number
}

// Pause returns how long the event takes, where it is only that time passes.
func (e Event) Pause() (time.Duration, bool) {
	d, err := time.ParseDuration(string(e))
	return d, err == nil
}

func (e Event) check() error {
	if d, timed := e.Pause(); timed {
		return checkTime("after", d)
	}
	if !slices.Contains(events, e) && e.Step() == 0 {
		return fmt.Errorf("after: unknown word %.40q; choose one of %s, a time such as 200ms, or what becomes of an earlier step, such as step 1 holds (or begins, ends, is over)", e, words(events))
	}
	return nil
}

// Events are awaited one after the other. In a schedule file a single one need not be a list.
type Events []Event

// eventsMax bounds how many events one step awaits.
const eventsMax = 20

func (all Events) check() error {
	if len(all) == 0 || len(all) > eventsMax {
		return fmt.Errorf("after: %d events are not 1 to %d", len(all), eventsMax)
	}
	for _, e := range all {
		if err := e.check(); err != nil {
			return err
		}
	}
	return nil
}

// MarshalYAML returns the only event, or the list.
func (all Events) MarshalYAML() (any, error) {
	if len(all) == 1 {
		return string(all[0]), nil
	}
	return []Event(all), nil
}

// UnmarshalYAML takes a word or a list.
func (all *Events) UnmarshalYAML(n ast.Node) error {
	if _, ok := n.(*ast.SequenceNode); ok {
		return yaml.NodeToValue(n, (*[]Event)(all))
	}
	*all = make(Events, 1)
	return yaml.NodeToValue(n, &(*all)[0])
}
