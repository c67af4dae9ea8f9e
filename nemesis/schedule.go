package nemesis

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/token"

	"senkei/harness/cluster"
	"senkei/internal/base/schema"
	"senkei/internal/base/yamlread"
)

// This file reads, validates and writes schedule files; step.go handles the individual steps. Users write
// these files by hand, so errors give a position and a remedy where they can.

// Schedule is a list of steps to apply to a cluster. It need not be sorted by time.
type Schedule []Step

// Sorted returns the steps in ascending order of At.
func (s Schedule) Sorted() Schedule {
	return slices.SortedStableFunc(slices.Values(s), func(a, b Step) int { return cmp.Compare(a.At, b.At) })
}

// The Offered method checks that the cluster can inject every fault in s, and see the events that they wait for.
// It returns an error for the first step that is not supported.
func (s Schedule) Offered(offers cluster.Offers) error {
	for _, step := range s {
		if step.Fault == nil {
			continue
		}
		if err := offers.Lacks(step.Fault.Needs()...); err != nil {
			return fmt.Errorf("%s: %w", step.Fault, err)
		}
		for _, e := range step.After {
			if !e.HasTrigger() {
				continue
			}
			if err := offers.Lacks(e.capability()); err != nil {
				return fmt.Errorf("after %s: %w", e, err)
			}
		}
	}
	return nil
}

// Needs lists the cluster capabilities that the schedule's faults require.
func (s Schedule) Needs() []cluster.Capability {
	var all []cluster.Capability
	for _, step := range s {
		if step.Fault != nil {
			all = append(all, step.Fault.Needs()...)
		}
	}
	return all
}

// AmongRoles returns an error if the step names a node or a role that the cluster does not have. For an unknown node,
// the error wraps an *UnknownNodeError. Callers use this check to reject a schedule before the run starts.
func (s Step) AmongRoles(roles cluster.Roles) error {
	if s.Fault == nil {
		return nil
	}
	v := View{Nodes: roles.Nodes(), Roles: roles, Rand: rand.New(rand.NewPCG(0, 0))}
	v.Leader = v.leaderNodes()[0]
	_, err := s.Fault.Bind(v)
	if unknown, ok := errors.AsType[*UnknownNodeError](err); ok {
		return fmt.Errorf("%s: %w", s.Fault, unknown)
	}
	if role, ok := errors.AsType[*roleError](err); ok {
		return fmt.Errorf("targets: %w", role)
	}
	return nil // other errors depend on the cluster's state at run time
}

// NeedsLeader reports whether the step needs to know who the leader is. That is the case for a target such as
// "leader" or "follower", and for a step that waits for an event such as NewLeader.
func (s Step) NeedsLeader(roles cluster.Roles) bool {
	if s.Fault == nil {
		return false
	}
	_, err := s.Fault.Bind(View{Nodes: roles.Nodes(), Roles: roles, Rand: rand.New(rand.NewPCG(0, 0))})

	// A takeover also shows in the writes that the other nodes acknowledge.
	s.EndsAfter = slices.DeleteFunc(slices.Clone(s.EndsAfter), func(e Event) bool { return e == Takeover })
	return errors.Is(err, ErrNoLeader) || s.NeedsStatus()
}

// The Before method checks that the step makes sense in a run that ends at the time "end". It returns an error
// if:
//   - the step, or its last repetition, would not start before the run ends, or
//   - the fault is too short to have an effect.
func (s Step) Before(end time.Duration) error {
	if err := s.checkDuration(); err != nil {
		return err
	}
	if at := s.lastStart(); len(s.After) == 0 && at >= end {
		return fmt.Errorf(
			"at: it would begin at %s, but the run ends after %s: begin earlier, or give the run more time", at, end)
	}
	return nil
}

func (s Step) checkDuration() error {
	if s.Fault != nil && s.For < minFaultDuration && !s.Fault.Damage().Momentary {
		return fmt.Errorf("for: %s has no effect in %v: give it %v or more", s.Fault, s.For, minFaultDuration)
	}
	return nil
}

// Kinds returns the distinct kinds of the schedule's faults, in order of first appearance.
func (s Schedule) Kinds() []string {
	var kinds []string
	for _, step := range s {
		if step.Fault != nil && !slices.Contains(kinds, step.Fault.Kind()) {
			kinds = append(kinds, step.Fault.Kind())
		}
	}
	return kinds
}

// minFaultDuration is the minimum duration of a fault. A shorter one would hit hardly any request.
const minFaultDuration = time.Millisecond

const (
	scheduleBytesMax = 1 << 20
	stepsMax         = 10_000
)

// ReadSchedule reads a schedule in the exact form that WriteSchedule writes; [Profile.ReadSchedule] accepts more.
// A schedule is a YAML list of steps such as
//
//   - {at: 3s, for: 2s, fault: kill, targets: leader}
//
// Every fault must be of one of the given kinds, and every step must pass the given checks, such as
// Step.Among. A schedule may have at most 10,000 steps and 1 MiB of text.
//
// An error in a step is reported with its line and column, and with advice on how to fix it.
func ReadSchedule(r io.Reader, kinds Table, checks ...func(Step) error) (Schedule, error) {
	text, err := kinds.readText(r)
	if err != nil {
		return nil, fmt.Errorf("read schedule: %w", err)
	}
	s, err := kinds.parse(text, checks...)
	if err != nil {
		return nil, fmt.Errorf("read schedule: %w", err)
	}
	return s, nil
}

func (t Table) readText(r io.Reader) (string, error) {
	text, err := io.ReadAll(io.LimitReader(r, scheduleBytesMax+1))
	if err != nil {
		return "", err
	}
	if len(text) > scheduleBytesMax {
		return "", fmt.Errorf("it is longer than %d bytes: shorten it", scheduleBytesMax)
	}
	text, err = schema.Text(text)
	if err != nil {
		return "", fmt.Errorf("%w: write a list of steps like - %s, or [] for no faults", err, t.example())
	}
	return string(text), nil
}

var tabIndent = regexp.MustCompile(`(?m)^ *\t`)

// parseList returns the YAML of each step. The list may stand under a key, such as "steps".
func (t Table) parseList(text string) ([]ast.Node, error) {
	file, err := yamlread.Parse(text, scheduleLimits)
	if exceeded, ok := errors.AsType[*yamlread.LimitError](err); ok {
		return nil, explainLimit(exceeded)
	}
	if err != nil && tabIndent.MatchString(text) {
		return nil, fmt.Errorf("%w; indent with spaces, not tabs", withPosition(err, nil, ""))
	}
	if err != nil {
		return nil, withPosition(err, nil, "")
	}
	if len(file.Docs) != 1 {
		return nil, fmt.Errorf("it holds %d YAML documents: put all steps into one list", len(file.Docs))
	}
	body, err := unwrapList(file.Docs[0].Body)
	if err != nil {
		return nil, err
	}
	list, ok := body.(*ast.SequenceNode)
	if !ok {
		return nil, fmt.Errorf("it is not a list of steps: write a list of steps like - %s, or [] for no faults",
			t.example())
	}
	if len(list.Values) > stepsMax {
		return nil, fmt.Errorf("%d steps are more than the %d that a schedule may have", len(list.Values), stepsMax)
	}
	return list.Values, nil
}

// unwrapList returns the value of a field such as "steps", or else body itself. Only remarks may stand beside that field.
func unwrapList(body ast.Node) (ast.Node, error) {
	top, ok := body.(*ast.MappingNode)
	if !ok {
		return body, nil
	}
	list := slices.IndexFunc(top.Values, func(f *ast.MappingValueNode) bool {
		return slices.Contains(listFields, f.Key.GetToken().Value) && f.Value.Type() == ast.SequenceType
	})
	if list < 0 {
		return body, nil
	}

	for i, f := range top.Values {
		name := f.Key.GetToken().Value
		if i != list && !slices.Contains(remarkFields, name) {
			err := fmt.Errorf("%.40q cannot stand beside the steps: omit it, and set up the run with flags, such as --time 20s", name)
			return nil, withPosition(err, f.Key, "")
		}
	}
	return top.Values[list].Value, nil
}

func (t Table) parse(text string, checks ...func(Step) error) (Schedule, error) {
	nodes, err := t.parseList(text)
	if err != nil {
		return nil, err
	}
	s := make(Schedule, 0, len(nodes))
	for _, n := range nodes {
		step, err := t.step(n)
		if err != nil {
			return nil, err
		}
		for _, check := range append(checks, s.checkDependencies) {
			if err := check(step); err != nil {
				return nil, withPosition(err, n, "")
			}
		}
		s = append(s, step)
	}
	return s, nil
}

// checkDependencies validates a step that is about to be appended to s. The step may wait only for steps that
// are already in s, because waiting for a later step could deadlock. It also may not wait for a step that has
// no fault.
func (s Schedule) checkDependencies(next Step) error {
	for _, e := range next.After {
		switch n := e.Step(); {
		case n > len(s):
			return fmt.Errorf("after: %s, but this is step %d: wait for an earlier step", e, len(s)+1)
		case n > 0 && s[n-1].Fault == nil:
			return fmt.Errorf("after: %s, but step %d has no fault: wait for one that has", e, n)
		}
	}
	return nil
}

func (t Table) step(n ast.Node) (Step, error) {
	var which struct {
		Fault  string `yaml:"fault"`
		Expect any    `yaml:"expect"`
	}
	if err := yaml.NodeToValue(n, &which); err != nil {
		return Step{}, withPosition(err, n, t.example())
	}
	if which.Fault == "" && which.Expect != nil {
		step, err := readExpectation(n)
		if err != nil {
			return Step{}, withPosition(err, n, expectationExample)
		}
		return step, nil
	}
	k, err := t.Named(which.Fault)
	if err != nil && which.Fault == placeholderWord {
		return readPlaceholder(n)
	}
	if err != nil {
		return Step{}, withPosition(err, n, "")
	}
	step, err := k.read(n)
	if err != nil {
		return Step{}, withPosition(err, n, k.Example)
	}
	if err := step.checkTrigger(); err != nil {
		return Step{}, withPosition(err, n, "")
	}
	return step, nil
}

// example returns the text of a valid step, to show in an error message. It is for errors that
// concern no particular kind of fault. An error about one kind shows that kind's Kind.Example instead.
func (t Table) example() string {
	if len(t) == 0 {
		return expectationExample
	}
	return t[0].Example
}

// WriteSchedule writes s in the form that ReadSchedule reads, one step a line.
func WriteSchedule(w io.Writer, s Schedule) error {
	var text bytes.Buffer
	for i, step := range s {
		line, err := step.format()
		if err != nil {
			return fmt.Errorf("write step %d: %w", i, err)
		}
		fmt.Fprintf(&text, "- %s\n", line)
	}
	if len(s) == 0 {
		text.WriteString("[]\n")
	}
	_, err := w.Write(text.Bytes())
	return err
}

// scheduleLimits are limits that no valid schedule exceeds.
var scheduleLimits = yamlread.Limits{Brackets: 4, Fields: 32, Plain: true}

// explainLimit words a text's excess over scheduleLimits.
func explainLimit(exceeded *yamlread.LimitError) error {
	switch at := exceeded.Token; exceeded.Excess {
	case yamlread.NotPlain:
		return fmt.Errorf("line %d: %q is YAML that schedules do not support: write the step out", at.Position.Line, at.Value)
	case yamlread.TooDeep:
		return fmt.Errorf("line %d: it is nested deeper than a step: begin each step with a dash in the first column",
			at.Position.Line)
	case yamlread.TooManyFields:
		return fmt.Errorf("line %d: no step has more than %d fields: begin each step with a dash",
			at.Position.Line, scheduleLimits.Fields)
	}
	return exceeded
}

// withPosition prefixes the message of err with a line and a column. It points at the bad field of the step
// n, or else at the step itself. An error from the YAML library keeps its own position.
//
// example is a valid step to show at the end of the message. It may be empty.
func withPosition(err error, n ast.Node, example string) error {
	text, at := messageOf(err), fieldOf(n, err.Error())
	if fault, ok := errors.AsType[yaml.Error](err); ok && fault.GetToken() != nil {
		at = fault.GetToken()
	}
	if example != "" {
		text += "; write a step like - " + example
	}
	if at == nil {
		return errors.New(text)
	}
	return fmt.Errorf("line %d, column %d: %s", at.Position.Line, at.Position.Column, text)
}

// messageOf returns the text of err, without the position and the excerpt that the YAML library adds.
func messageOf(err error) string {
	if _, mistyped := errors.AsType[*yaml.TypeError](err); mistyped {
		return "a value is of the wrong type"
	}
	if fault, ok := errors.AsType[yaml.Error](err); ok {
		return fault.GetMessage()
	}
	return err.Error()
}

// fieldOf returns the YAML token that an error message should point at. n is the YAML of one step. By
// convention, a message starts with the name of the bad field, as in "every: ...". If n has no field of that
// name, fieldOf returns the token of n itself.
func fieldOf(n ast.Node, text string) *token.Token {
	if n == nil {
		return nil
	}
	word, _, _ := strings.Cut(text, " ")
	if mapping, ok := n.(ast.MapNode); ok {
		for fields := mapping.MapRange(); fields.Next(); {
			if key := fields.Key().GetToken(); key != nil && key.Value == strings.Trim(word, `:"`) {
				return key
			}
		}
	}
	return n.GetToken()
}
