package nemesis

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"

	"senkei/harness/cluster"
	"senkei/nemesis/internal/stepyaml"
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
	v.Leader = v.LeaderNodes()[0]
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
	if err := s.CheckDuration(); err != nil {
		return err
	}
	if at := s.LastStart(); len(s.After) == 0 && at >= end {
		return fmt.Errorf(
			"at: it would begin at %s, but the run ends after %s: begin earlier, or give the run more time", at, end)
	}
	return nil
}

// CheckDuration returns an error if the fault is too short to have an effect.
func (s Step) CheckDuration() error {
	if s.Fault != nil && s.For < FaultDurationMin && !s.Fault.Damage().Momentary {
		return fmt.Errorf("for: %s has no effect in %v: give it %v or more", s.Fault, s.For, FaultDurationMin)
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

// FaultDurationMin is the minimum duration of a fault. A shorter one would hit hardly any request.
const FaultDurationMin = time.Millisecond

// StepsMax is the largest number of steps in a schedule.
const StepsMax = stepyaml.StepsMax

// ReadSchedule reads a schedule in the exact form that WriteSchedule writes; [senkei/nemesis/schedulefile.Read] accepts more.
// A schedule is a YAML list of steps such as
//
//   - {at: 3s, for: 2s, fault: kill, targets: leader}
//
// Every fault must be of one of the given kinds, and every step must pass the given checks, such as
// Step.Among. A schedule may have at most 10,000 steps and 1 MiB of text.
//
// An error in a step is reported with its line and column, and with advice on how to fix it.
func ReadSchedule(r io.Reader, kinds Table, checks ...func(Step) error) (Schedule, error) {
	text, err := stepyaml.ReadText(r, kinds.ExampleStep())
	if err != nil {
		return nil, fmt.Errorf("read schedule: %w", err)
	}
	s, err := kinds.parse(text, checks...)
	if err != nil {
		return nil, fmt.Errorf("read schedule: %w", err)
	}
	return s, nil
}

func (t Table) parse(text string, checks ...func(Step) error) (Schedule, error) {
	nodes, err := stepyaml.ParseList(text, t.ExampleStep())
	if err != nil {
		return nil, err
	}
	s := make(Schedule, 0, len(nodes))
	for _, n := range nodes {
		step, err := t.DecodeStep(n)
		if err != nil {
			return nil, err
		}
		for _, check := range append(checks, s.CheckDependencies) {
			if err := check(step); err != nil {
				return nil, stepyaml.WithPosition(err, n, "")
			}
		}
		s = append(s, step)
	}
	return s, nil
}

// CheckDependencies validates a step that is about to be appended to s. The step may wait only for steps that
// are already in s, because waiting for a later step could deadlock. It also may not wait for a step that has
// no fault.
func (s Schedule) CheckDependencies(next Step) error {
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

// DecodeStep reads one step from its YAML, in the exact form that [WriteSchedule] writes.
func (t Table) DecodeStep(n ast.Node) (Step, error) {
	var which struct {
		Fault  string `yaml:"fault"`
		Expect any    `yaml:"expect"`
	}
	if err := yaml.NodeToValue(n, &which); err != nil {
		return Step{}, stepyaml.WithPosition(err, n, t.ExampleStep())
	}
	if which.Fault == "" && which.Expect != nil {
		step, err := readExpectation(n)
		if err != nil {
			return Step{}, stepyaml.WithPosition(err, n, expectationExample)
		}
		return step, nil
	}
	k, err := t.Named(which.Fault)
	if err != nil && which.Fault == placeholderWord {
		return readPlaceholder(n)
	}
	if err != nil {
		return Step{}, stepyaml.WithPosition(err, n, "")
	}
	step, err := k.read(n)
	if err != nil {
		return Step{}, stepyaml.WithPosition(err, n, k.Example)
	}
	if err := step.CheckTrigger(); err != nil {
		return Step{}, stepyaml.WithPosition(err, n, "")
	}
	return step, nil
}

// ExampleStep returns the text of a valid step, to show in an error message. It is for errors that
// concern no particular kind of fault. An error about one kind shows that kind's Kind.Example instead.
func (t Table) ExampleStep() string {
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
