package nemesis

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"time"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"

	"senkei/internal/base/textfmt"
)

// Event is a trigger that a step waits for before it begins. It has one of these forms:
//
//   - one of the constants below, such as "new-leader";
//   - a stage of an earlier step, such as "step 2 ends" (see OfStep);
//   - a delay, such as "200ms";
//   - a log line, such as "log sending snapshot" (see Logged);
//   - a function, such as "function Compact" or "function Compact count 3" (see InFunction).
type Event string

const (
	// NewLeader occurs when a node is seen leading in a term that is higher than all earlier terms.
	NewLeader Event = "new-leader"
	// Write occurs when a client's update is acknowledged.
	Write Event = "write"
	// Uncommitted occurs when the leader is seen with uncommitted entries in its log.
	Uncommitted Event = "uncommitted"
	// CaughtUp occurs when a node that was unreachable or lagging is seen to have all committed entries.
	CaughtUp Event = "caught-up"
	// Rejoined occurs whenever all nodes are seen to follow one leader, apart from those that have crashed for good.
	Rejoined Event = "rejoined"
	// Compacted occurs whenever the leader is seen to have discarded entries that an absent node lacks.
	Compacted Event = "compacted"
	// Takeover occurs when the store goes on without the targets of a step: none of them is the latest leader, and
	// another node has acknowledged an update since the fault came into force. If the store reports no leader, the
	// update is enough. The event is valid only in Step.EndsAfter.
	Takeover Event = "takeover"
)

var (
	startEvents = []Event{NewLeader, Write, Uncommitted, CaughtUp, Rejoined, Compacted}
	events      = append(slices.Clone(startEvents), Takeover)
)

// OfNodes reports whether e is a change in the state of the nodes, which Senkei can detect only by polling
// their status. That is true of all the constants above except Write.
func (e Event) OfNodes() bool { return e != Write && slices.Contains(events, e) }

// Moment is a stage in the life cycle of a step's fault. A later step can wait for it; see OfStep.
type Moment string

const (
	Begins Moment = "begins"  // injection starts
	Holds  Moment = "holds"   // the fault is confirmed to be in force
	Ends   Moment = "ends"    // healing starts
	Over   Moment = "is over" // healing has finished

	// Expires is the moment at which the fault is due for healing. The healing waits until the faults that begin at
	// this moment are in force, so that one fault follows another without a gap.
	Expires Moment = "expires"
)

// OfStep returns the event that occurs when the given step reaches stage m. Steps are numbered from 1.
func OfStep(number int, m Moment) Event { return Event(fmt.Sprintf("step %d %s", number, m)) }

var stepEventPattern = regexp.MustCompile(`^step ([1-9][0-9]{0,4}) (begins|holds|expires|ends|is over)$`)

// Step returns the step number in an event such as "step 2 ends". It returns 0 if e does not refer to a step.
func (e Event) Step() int {
	parts := stepEventPattern.FindStringSubmatch(string(e))
	if parts == nil {
		return 0
	}
	number, _ := strconv.Atoi(parts[1]) // cannot fail: the pattern allows at most five digits
	return number
}

// Pause reports whether e is a plain delay, such as "200ms", and returns the length of that delay.
func (e Event) Pause() (time.Duration, bool) {
	d, err := time.ParseDuration(string(e))
	return d, err == nil
}

func (e Event) check() error {
	if d, timed := e.Pause(); timed {
		return CheckTime("after", d)
	}
	if e.HasTrigger() {
		if err := e.checkTrigger(); err != nil {
			return fmt.Errorf("after: %w", err)
		}
		return nil
	}
	if !slices.Contains(events, e) && e.Step() == 0 {
		return fmt.Errorf("after: unknown word %.40q; choose one of %s, a time such as 200ms, "+
			"{log: TEXT}, {function: NAME}, or an event of an earlier step, such as step 1 holds (or begins, expires, ends, is over)",
			e, textfmt.JoinCommas(startEvents))
	}
	return nil
}

// Events is a sequence of events that a step waits for, in order. In a schedule file, a single event may be written
// without a list.
type Events []Event

// eventsMax bounds how many events one step awaits.
const eventsMax = 20

// Check returns an error unless a step can begin after these events.
func (all Events) Check() error {
	if len(all) == 0 || len(all) > eventsMax {
		return fmt.Errorf("after: %d events are not 1 to %d", len(all), eventsMax)
	}
	for _, e := range all {
		if e == Takeover {
			return fmt.Errorf("after: %s can only end a fault; to wait for an election, write %s", e, NewLeader)
		}
		if err := e.check(); err != nil {
			return err
		}
	}
	return nil
}

// CheckEnding is like check, for the events that end a fault.
func (all Events) CheckEnding() error {
	if len(all) > eventsMax {
		return fmt.Errorf("ends-after: %d events are more than %d", len(all), eventsMax)
	}
	for _, e := range all {
		if e.HasTrigger() || e.check() != nil {
			return fmt.Errorf("ends-after: %.40q cannot end a fault; choose one of %s, a time such as 200ms, "+
				"or an event of another step, such as step 2 holds", e, textfmt.JoinCommas(events))
		}
	}
	return nil
}

// MarshalYAML writes a single event by itself, and several events as a list.
func (all Events) MarshalYAML() (any, error) {
	if len(all) == 1 {
		return all[0].yamlValue(), nil
	}
	values := make([]any, len(all))
	for i, e := range all {
		values[i] = e.yamlValue()
	}
	return values, nil
}

// UnmarshalYAML reads a single event or a list of events.
func (all *Events) UnmarshalYAML(n ast.Node) error {
	items := []ast.Node{n}
	if list, ok := n.(*ast.SequenceNode); ok {
		items = list.Values
	}

	*all = make(Events, len(items))
	for i, item := range items {
		var err error
		if (*all)[i], err = readEvent(item); err != nil {
			return err
		}
	}
	return nil
}

func readEvent(n ast.Node) (e Event, err error) {
	if _, ok := n.(ast.MapNode); !ok {
		err = yaml.NodeToValue(n, &e)
		return e, err
	}

	var fields yaml.MapSlice
	if err := yaml.NodeToValue(n, &fields); err != nil {
		return "", err
	}
	return ReadTriggerEvent(fields)
}
