package nemesis

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/goccy/go-yaml"

	"senkei/harness/cluster"
	"senkei/nemesis/internal/stepyaml"
)

// This file defines the events that one node causes: it logs a line, or reaches a function. That node is the step's trigger.

// Trigger selects the node that caused the latest of the step's events for which [Event.HasTrigger] holds.
const Trigger Spec = "trigger"

// The parts of the string forms "log PATTERN", "function NAME" and "function NAME count 3".
const (
	logPrefix      = "log "
	functionPrefix = "function "
	countInfix     = " count "
)

const (
	patternBytesMax = 1000
	// functionBytesMax is the longest name that a simulation can look for.
	functionBytesMax = 256
	// OperationsMax is the highest count of an event in a function; see [InFunction].
	OperationsMax = 1_000_000_000
)

// Logged returns the event that occurs when a node logs a line in which the regular expression finds a match.
func Logged(pattern string) Event { return Event(logPrefix + pattern) }

// InFunction returns the event that occurs when a node is about to make its count-th operation in the named function; see
// [cluster.Trapper]. A count of 0 means the first.
func InFunction(name string, count int) Event {
	if count == 0 || count == 1 {
		return Event(functionPrefix + name)
	}
	return Event(fmt.Sprint(functionPrefix, name, countInfix, count))
}

// Log returns the pattern of an event from [Logged]. It returns false for any other event.
func (e Event) Log() (pattern string, ok bool) {
	if pattern, ok = strings.CutPrefix(string(e), logPrefix); !ok {
		return "", false
	}
	return pattern, true
}

// Function returns the name and the count of an event from [InFunction]. It returns false for any other event.
func (e Event) Function() (name string, count int, ok bool) {
	text, ok := strings.CutPrefix(string(e), functionPrefix)
	if !ok {
		return "", 0, false
	}
	name, number, _ := strings.Cut(text, countInfix)
	if count, err := strconv.Atoi(number); err == nil {
		return name, count, true
	}
	return text, 1, true
}

// HasTrigger reports whether e comes from [Logged] or [InFunction].
func (e Event) HasTrigger() bool { return e.capability() != "" }

// capability returns the capability by which a cluster sees e, or "" if it needs none.
func (e Event) capability() cluster.Capability {
	switch {
	case strings.HasPrefix(string(e), logPrefix):
		return cluster.CanWatchLogs
	case strings.HasPrefix(string(e), functionPrefix):
		return cluster.CanTrap
	}
	return ""
}

// checkTrigger validates an event that has a trigger.
func (e Event) checkTrigger() error {
	if pattern, ok := e.Log(); ok {
		return checkPattern(pattern)
	}
	name, count, _ := e.Function()
	if count < 1 || count > OperationsMax {
		return fmt.Errorf("count: %d is not 1 to %d", count, OperationsMax)
	}
	return checkFunctionName(name)
}

func checkPattern(pattern string) error {
	switch {
	case pattern == "":
		return errors.New("log: the pattern is empty: write some words of the line")
	case len(pattern) > patternBytesMax:
		return fmt.Errorf("log: the pattern has more than %d bytes", patternBytesMax)
	case !isPrintable(pattern):
		return fmt.Errorf(`log: %.40q has a character that is not printable: a pattern matches within one line, and `+
			`\t or \x1b in single quotes stand for such characters`, pattern)
	}
	if _, err := regexp.Compile(pattern); err != nil {
		return fmt.Errorf(`log: %.80q is not a regular expression: %w; for plain text, write '\Q...\E'`, pattern, err)
	}
	return nil
}

func checkFunctionName(name string) error {
	switch {
	case len(name) > functionBytesMax:
		return fmt.Errorf("function: the name has more than %d bytes: omit its beginning", functionBytesMax)
	case !strings.ContainsFunc(name, unicode.IsLetter), strings.Contains(name, " "), !isPrintable(name):
		return fmt.Errorf("function: %.80q is not the name of a function: write one such as store.Compact", name)
	}
	return nil
}

func isPrintable(text string) bool {
	return utf8.ValidString(text) && !strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) })
}

// CheckTrigger returns an error if the step aims at a trigger, but waits for no event that has one.
func (s Step) CheckTrigger() error {
	if s.Fault == nil || TargetsOf(s.Fault).Spec != Trigger || slices.ContainsFunc(s.After, Event.HasTrigger) {
		return nil
	}
	return errNoTrigger
}

var errNoTrigger = errors.New("targets: trigger is the node that logged a line or reached a function, but this step " +
	"waits for neither: write `after: {log: TEXT}` or `after: {function: NAME}`, or choose other targets")

// Functions returns the names of the functions that the steps wait for or stall, in order of first appearance.
func (s Schedule) Functions() []string {
	var names []string
	add := func(name string) {
		if name != "" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	for _, step := range s {
		for _, e := range step.After {
			name, _, _ := e.Function()
			add(name)
		}
		if stall, ok := step.Fault.(Stall); ok {
			add(stall.Function)
		}
	}
	return names
}

// ReadTriggerEvent reads a mapping such as {log: "sending snapshot"} or {function: Compact, count: 3}.
func ReadTriggerEvent(fields yaml.MapSlice) (Event, error) {
	texts := map[string]string{}
	for _, f := range fields {
		name := stepyaml.Text(f.Key)
		if name != "log" && name != "function" && name != "count" {
			return "", fmt.Errorf("after: an event has no field %.40q; %s", name, triggerEventAdvice)
		}
		if _, isText := f.Value.(string); !isText && name != "count" {
			return "", fmt.Errorf("after: %s takes a text: put it in quotes", name)
		}
		texts[name] = stepyaml.Text(f.Value)
	}

	pattern, hasLog := texts["log"]
	name, hasFunction := texts["function"]
	number, hasCount := texts["count"]
	switch {
	case hasLog == hasFunction:
		return "", errors.New("after: an event has either `log` or `function`; " + triggerEventAdvice)
	case hasLog && hasCount:
		return "", errors.New("after: `count` belongs to a function: to wait for several lines, list the event several times")
	case hasLog:
		return Logged(pattern), nil
	}

	// The name is checked here, because one with spaces could pass for a name and a count.
	if err := checkFunctionName(name); err != nil {
		return "", fmt.Errorf("after: %w", err)
	}
	if !hasCount {
		return InFunction(name, 1), nil
	}
	count, err := strconv.Atoi(number)
	if err != nil || count < 1 {
		return "", fmt.Errorf("after: count: %.40q is not 1 to %d", number, OperationsMax)
	}
	return InFunction(name, count), nil
}

const triggerEventAdvice = `write one such as {log: "sending snapshot"} or {function: store.Compact, count: 3}`

// yamlValue returns the value that stands for e in a schedule file.
func (e Event) yamlValue() any {
	if pattern, ok := e.Log(); ok {
		return yaml.MapSlice{{Key: "log", Value: quotedText(pattern)}}
	}
	name, count, ok := e.Function()
	if !ok {
		return string(e)
	}
	fields := yaml.MapSlice{{Key: "function", Value: quotedText(name)}}
	if count != 1 {
		fields = append(fields, yaml.MapItem{Key: "count", Value: count})
	}
	return fields
}

// quotedText is a text of the user's. The YAML library leaves some of those bare, although they hold the punctuation of
// a one-line mapping.
type quotedText string

// MarshalYAML writes t in double quotes.
func (t quotedText) MarshalYAML() ([]byte, error) {
	var text strings.Builder
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	err := encoder.Encode(string(t))
	return []byte(strings.TrimSpace(text.String())), err
}
