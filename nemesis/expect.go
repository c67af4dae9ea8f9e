package nemesis

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"

	"senkei/internal/base/textfmt"
)

// Expectation is a condition that the cluster must meet during a step, in addition to producing a correct history. It
// pairs an Observable with the value that is expected, as in "commits: none". Package liveness checks the condition.
//
// Expectations are stored in a run's test.json, so the JSON names must not change (see docs/compatibility.md).
type Expectation struct {
	Of Observable `json:"of"`
	Is string     `json:"is"`
	// Promised is set if Senkei planned the expectation to test the promise that a majority serves. No user wrote it.
	Promised bool `json:"promised,omitempty"`
}

// String returns for instance "commits: none".
func (e Expectation) String() string { return string(e.Of) + ": " + e.Is }

// Observable names the property of a cluster that an [Expectation] is about, such as "commits" in "commits:
// none".
type Observable string

const (
	ExpectLogs      Observable = "logs"
	ExpectCommits   Observable = "commits"
	ExpectLeader    Observable = "leader"
	ExpectAvailable Observable = "available"
	ExpectRecovery  Observable = "recovers-within"
)

// observableSpec describes an Observable and its valid values.
type observableSpec struct {
	Observable
	Is      []string // the valid values; nil if the value is a duration
	Meaning string
}

// observables lists every Observable, in the order of the documentation.
var observables = []observableSpec{
	{ExpectLogs, []string{"equal"},
		"every log grows, equal logs lead to equal states, and at some moment all are equal"},
	{ExpectCommits, []string{"none", "some"},
		"whether changes are committed, once the nodes have had two seconds to notice the fault"},
	{ExpectLeader, []string{"one", "new", "none"},
		"one node leads; a different node leads, in a higher term; or, after two seconds, none"},
	{ExpectAvailable, []string{"true", "false"},
		"whether clients' changes are acknowledged, never more than two seconds apart"},
	{ExpectRecovery, nil, "how soon a change is acknowledged, " +
		"counted from when a majority of healthy nodes is connected: at the beginning of the fault or at its end"},
}

// Check returns an error unless e names an observable, and a value that suits it.
func (e Expectation) Check() error {
	for _, o := range observables {
		switch {
		case o.Observable != e.Of:
		case o.Is == nil:
			_, err := readTime(string(e.Of), e.Is)
			return err
		case !slices.Contains(o.Is, e.Is):
			return fmt.Errorf("%s: unknown word %.40q; choose one of %s", e.Of, e.Is, textfmt.JoinCommas(o.Is))
		default:
			return nil
		}
	}
	var known []Observable
	for _, o := range observables {
		known = append(known, o.Observable)
	}
	return fmt.Errorf("expect: unknown word %.40q; choose one of %s", e.Of, textfmt.JoinCommas(known))
}

// Within returns the time limit of an expectation such as "recovers-within: 5s". It returns 0 if the expected
// value is not a duration.
func (e Expectation) Within() time.Duration {
	d, _ := time.ParseDuration(e.Is) // validated when the schedule was read
	return d
}

// Expectations lists the conditions that the cluster must meet during one step of a schedule, such as
// committing nothing or recovering within 5 s. A schedule file writes them as a mapping: {commits: none,
// recovers-within: 5s}. The list keeps the order of that mapping.
type Expectations []Expectation

// ExpectMajority returns the expectations of a step that tests the promise that a majority serves within the given time.
func ExpectMajority(within time.Duration) Expectations {
	return Expectations{{Of: ExpectRecovery, Is: within.String(), Promised: true}}
}

// MarshalYAML writes the expectations as a YAML mapping, such as {commits: none}.
func (all Expectations) MarshalYAML() (any, error) {
	mapping := yaml.MapSlice{}
	for _, e := range all {
		var value any = e.Is
		if e.Of == ExpectAvailable {
			value = e.Is == "true"
		}
		mapping = append(mapping, yaml.MapItem{Key: string(e.Of), Value: value})
	}
	return mapping, nil
}

// UnmarshalYAML reads and validates a YAML mapping of expectations, such as {commits: none}.
func (all *Expectations) UnmarshalYAML(n ast.Node) error {
	var mapping yaml.MapSlice
	if err := yaml.NodeToValue(n, &mapping); err != nil {
		return err
	}
	if len(mapping) == 0 {
		return errors.New("expect: it is empty; omit it, or write what is expected, such as {commits: none}")
	}
	for _, item := range mapping {
		e := Expectation{Of: Observable(fmt.Sprint(item.Key)), Is: fmt.Sprint(item.Value)}
		if err := e.Check(); err != nil {
			return err
		}
		*all = append(*all, e)
	}
	return nil
}
