package nemesis

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"

	"senkei/history"
	"senkei/nemesis/internal/stepyaml"
)

// Step is one entry of a schedule. It has a fault, the fault's timing, and the expectations that apply while the step
// lasts.
type Step struct {
	// The step begins either at a time or after some events. At is the time, counted from the start of the
	// run, and must be between 0 and 24 h. If After is not empty, the step instead begins once all the
	// events in that list have occurred.
	At    time.Duration
	After Events
	For   time.Duration // time from the fault's injection until it is healed; 0 to 24 h
	// EndsAfter ends the fault early, once these events have occurred in order while it was in force. For is then only
	// a limit.
	EndsAfter Events
	// FixedEnd makes For count from the step's planned start, so that a slow injection does not postpone the healing.
	// It has no effect on a step that waits for events.
	FixedEnd bool
	// Times and Every make the step repeat:
	//
	//	Times 0, Every 0:   once
	//	Times 3, Every 5s:  three times, 5 s apart
	//	Times 0, Every 5s:  every 5 s until the run ends
	//
	// The period must be at least the fault's duration.
	//
	// A step that waits for events has no period. It repeats once its fault has been healed and the events
	// have occurred again.
	Times int
	Every time.Duration
	// BeginBefore is the time from which late repetitions are skipped, counted like At. 0 means no limit.
	BeginBefore time.Duration

	// Scene is the name of the built-in scene (see [senkei/nemesis/scenes.List]) that the step belongs to, or "" for a step
	// that stands alone. Consecutive steps of a scene with the same At form a unit. The harness runs such a unit
	// as a whole, or skips it if the run is short of time.
	//
	// In a scene's steps, At holds the planned start of the whole scene rather than of the step.
	Scene string
	// Spare marks the first step of a scene's repetition that is needed only if the guess at the leader was wrong: the
	// other nodes went on serving at once. Schedule files do not store it.
	Spare bool

	// Written is the number of the schedule file's step that this one was derived from, if that differs from its own
	// number. For example, a clock jump with a duration yields a second step, which jumps back. Schedule files do not
	// store it.
	Written int

	// Led is the node that was the leader when the injection started. It is set only in a run's record of the
	// steps that it applied. A replay of that record may elect a different leader, and uses this field to
	// redirect a fault from the original leader to the new one.
	Led history.NodeID
	// Guess stands in for Led if the store reports no leader. It is the node that the harness took for the leader.
	// Only the first step of a scene has it, because a guess is poor while faults are in force.
	Guess history.NodeID
	// Begun is the time at which the injection started. It is not set in a planned schedule, only in the record
	// that a run writes afterwards. For example, a kill that starts at 3s and takes effect at 3.2s is recorded
	// with Begun=3s and At=3.2s.
	Begun time.Duration
	// Triggered tells a reader of a run's record which log line or function the fault followed, as in "while n2 was in
	// Compact". It has no effect on a run.
	Triggered string
	// Onset is how long the injection took in the run that is being replayed. If it is quicker this time, the fault
	// lasts longer by the difference, so that it does not end before its recorded time. Only a replay sets Onset, and
	// schedule files do not store it.
	Onset time.Duration

	// Load changes what the clients do while the fault lasts.
	Load Load

	Fault  Fault // nil in a step that only has expectations, or only keeps the number of a heal step
	Expect Expectations
}

// Start returns the time at which a recorded step's injection started. That is s.Begun if it is set, and s.At
// otherwise.
func (s Step) Start() time.Duration { return cmp.Or(s.Begun, s.At) }

// NeedsStatus reports whether the step begins or ends with an event that only the nodes' status shows.
func (s Step) NeedsStatus() bool {
	return slices.ContainsFunc(s.After, Event.OfNodes) || slices.ContainsFunc(s.EndsAfter, Event.OfNodes)
}

// End returns the time at which the step's first fault is healed. The result is meaningless for a step that waits
// for events.
func (s Step) End() time.Duration { return s.At + s.For }

// RepeatsAfter reports whether the step repeats once it has run so many times.
func (s Step) RepeatsAfter(turns int) bool {
	unlimited := s.Times == 0 && s.Every > 0
	return unlimited || turns < s.Times
}

// LastStart returns the time at which the step's last repetition begins, or s.At if s.Times is 0. The result
// is meaningless for a step that waits for events.
func (s Step) LastStart() time.Duration { return s.At + time.Duration(max(s.Times, 1)-1)*s.Every }

// CheckTiming returns an error if a schedule file could not give a step the start, duration and repetition of s.
func (s Step) CheckTiming() error {
	_, err := timingOf(s).read()
	return err
}

// faultStep is a step as written in the file. The fault's fields are inline with the others.
type faultStep[F Fault] struct {
	When   timing       `yaml:",inline"`
	Fault  string       `yaml:"fault"`
	What   F            `yaml:",inline"`
	Expect Expectations `yaml:"expect,omitempty"`
}

// expectationStep is the YAML form of a step that has expectations but no fault.
type expectationStep struct {
	When   timing       `yaml:",inline"`
	Expect Expectations `yaml:"expect"`
}

const expectationExample = "{at: 3s, for: 5s, expect: {available: true}}"

// A defaulter is a fault with fields that a schedule file may omit.
type defaulter interface {
	setDefaults()
}

func readFault[F Fault](n ast.Node) (Step, error) {
	return readCompletedFault(n, func(f *F) {
		if fault, ok := any(f).(defaulter); ok {
			fault.setDefaults()
		}
	})
}

// readCompletedFault reads a step whose fault has the type F. The complete callback fills in the fields
// that the file omits. It runs before the fault is validated.
func readCompletedFault[F Fault](n ast.Node, complete func(*F)) (Step, error) {
	var r faultStep[F]
	if err := yaml.NodeToValue(n, &r, yaml.Strict()); err != nil {
		return Step{}, err
	}
	complete(&r.What)
	if err := r.What.Check(); err != nil {
		return Step{}, err
	}
	momentary := r.What.Damage().Momentary
	if momentary && r.When.For == "" {
		r.When.For = "0s"
	}
	s, err := r.When.read()
	if err != nil {
		return Step{}, err
	}
	if s.For > 0 && momentary {
		return Step{}, fmt.Errorf("for: %s is over at once: omit its `for`", r.What)
	}
	s.Fault, s.Expect = r.What, r.Expect
	return s, nil
}

// Errors for fields of a step that do not go together.
var (
	ErrRepeatedExpectation = errors.New(
		"expect: a step without a fault begins at a time, and once: write `at`, or give it a fault")
	ErrLoadWithoutFault = errors.New("load: it lasts as long as a fault; give the step one")
	ErrTwoStarts        = errors.New("after: a step begins either at a time or after events; omit `at` or `after`")
)

// placeholderWord is the "fault" of a step that does nothing. A heal step becomes one once the faults that it ends have
// their durations, so that later steps keep their numbers.
const placeholderWord = "placeholder"

func readPlaceholder(n ast.Node) (Step, error) {
	var r struct {
		When  timing `yaml:",inline"`
		Fault string `yaml:"fault"`
	}
	if err := yaml.NodeToValue(n, &r, yaml.Strict()); err != nil {
		return Step{}, stepyaml.WithPosition(err, n, "")
	}
	return r.When.read()
}

func readExpectation(n ast.Node) (Step, error) {
	var r expectationStep
	if err := yaml.NodeToValue(n, &r, yaml.Strict()); err != nil {
		return Step{}, err
	}
	s, err := r.When.read()
	triggeredOrRepeated := len(s.After) > 0 || s.Times > 0
	if err == nil && triggeredOrRepeated {
		err = ErrRepeatedExpectation
	}
	if err == nil && s.Load != "" {
		err = ErrLoadWithoutFault
	}
	s.Expect = r.Expect
	return s, err
}

// format formats the step as a one-line YAML mapping: timing, fault, then expectations.
func (s Step) format() (string, error) {
	parts := []any{timingOf(s)}
	if s.Fault != nil {
		parts = append(parts, struct {
			Fault string `yaml:"fault"`
		}{s.Fault.Kind()}, s.Fault)
	}
	var fields []string
	if len(s.Expect) > 0 {
		parts = append(parts, struct {
			Expect Expectations `yaml:"expect"`
		}{s.Expect})
	}
	for _, part := range parts {
		text, err := yaml.MarshalWithOptions(part, yaml.Flow(true))
		if err != nil {
			return "", err
		}
		text = bytes.TrimSuffix(bytes.TrimPrefix(bytes.TrimSpace(text), []byte("{")), []byte("}"))
		if len(text) > 0 {
			fields = append(fields, string(text))
		}
	}
	if s.Fault == nil && len(s.Expect) == 0 {
		fields = append(fields, "fault: "+placeholderWord)
	}
	return "{" + strings.Join(fields, ", ") + "}", nil
}

// timing holds a step's start, duration and repetition, as written in the file. Users' schedules and stored runs
// contain these YAML names, so the names must not change; see docs/compatibility.md.
type timing struct {
	At        string         `yaml:"at,omitempty"`
	After     Events         `yaml:"after,omitempty"`
	For       string         `yaml:"for"`
	EndsAfter Events         `yaml:"ends-after,omitempty"`
	FixedEnd  bool           `yaml:"fixed-end,omitempty"`
	Times     int            `yaml:"times,omitempty"`
	Every     string         `yaml:"every,omitempty"`
	Before    string         `yaml:"begin-before,omitempty"`
	Load      Load           `yaml:"load,omitempty"`
	Led       history.NodeID `yaml:"led,omitempty"`
	Guess     history.NodeID `yaml:"guess,omitempty"`
	Begun     string         `yaml:"begun,omitempty"`

	Triggered quotedText `yaml:"triggered,omitempty"`
}

func timingOf(s Step) timing {
	t := timing{After: s.After, For: s.For.String(), Times: s.Times, Load: s.Load, Led: s.Led, Guess: s.Guess}
	if len(s.After) == 0 {
		t.At = s.At.String()
		t.FixedEnd = s.FixedEnd
	}
	t.EndsAfter = s.EndsAfter
	t.Triggered = quotedText(s.Triggered)
	if s.Begun > 0 {
		t.Begun = s.Begun.String()
	}
	if s.Every > 0 {
		t.Every = s.Every.String()
	}
	if s.BeginBefore > 0 {
		t.Before = s.BeginBefore.String()
	}
	return t
}

// read parses and validates t. It returns a Step that has its timing, but no fault or
// expectations yet.
func (t timing) read() (s Step, err error) {
	s.After, s.EndsAfter = t.After, t.EndsAfter
	s.Times = t.Times
	s.FixedEnd = t.FixedEnd
	s.Led, s.Guess, s.Load = t.Led, t.Guess, t.Load
	s.Triggered = string(t.Triggered)
	if err := cmp.Or(checkOneOf("load", t.Load, Loads), t.EndsAfter.CheckEnding()); err != nil {
		return s, err
	}
	switch {
	case t.At != "" && t.After != nil:
		return s, ErrTwoStarts
	case t.After != nil:
		err = t.After.Check()
	default:
		s.At, err = readTime("at", t.At)
	}
	if err == nil {
		s.For, err = readTime("for", t.For)
	}
	if err == nil && t.Begun != "" {
		s.Begun, err = readTime("begun", t.Begun)
	}
	if err == nil && t.Before != "" {
		s.BeginBefore, err = readTime("begin-before", t.Before)
	}
	if err != nil {
		return s, err
	}
	return t.readRepetition(s)
}

// readRepetition parses t.Every into s.Every, and returns the updated step. It also checks that t.Times is in
// range.
func (t timing) readRepetition(s Step) (_ Step, err error) {
	switch {
	case t.Times < 0 || t.Times > StepsMax:
		return s, fmt.Errorf("times: %d is not 1 to %d", t.Times, StepsMax)
	case t.After != nil && t.Every != "":
		return s, errors.New("every: a step with after begins whenever its events happen; omit it")
	case t.After != nil, t.Times < 2 && t.Every == "":
		return s, nil
	}
	s.Every, err = readTime("every", t.Every)
	if err != nil {
		return s, err
	}
	if s.Every == 0 || s.Every < s.For {
		return s, fmt.Errorf("every: %s is shorter than the %s that the step lasts", s.Every, s.For)
	}
	return s, nil
}

// TimeMax limits both the start time and the duration of a fault.
const TimeMax = 24 * time.Hour

func readTime(field, text string) (time.Duration, error) {
	if text == "" {
		return 0, fmt.Errorf("%q is missing", field)
	}
	d, err := ParseTime(text)
	if err != nil {
		return 0, fmt.Errorf("%s: %w", field, err)
	}
	return d, CheckTime(field, d)
}

// CheckTime returns an error, which names the field, unless d is between 0 and [TimeMax].
func CheckTime(field string, d time.Duration) error {
	if d < 0 || d > TimeMax {
		return fmt.Errorf("%s: %s is not between 0s and %s", field, d, TimeMax)
	}
	return nil
}

// Duration is a time.Duration for the fields of a fault. Schedule files write it as text, such as 250ms or
// -2s.
type Duration time.Duration

// String returns for instance "250ms".
func (d Duration) String() string { return time.Duration(d).String() }

// MarshalText returns for instance "250ms".
func (d Duration) MarshalText() ([]byte, error) { return []byte(d.String()), nil }

// UnmarshalYAML parses a duration in the syntax of time.ParseDuration. It does not check the range, which is
// left to the Check method of the fault that holds the duration.
func (d *Duration) UnmarshalYAML(n ast.Node) error {
	var text string
	if err := yaml.NodeToValue(n, &text); err != nil {
		return err
	}
	parsed, err := ParseTime(text)
	*d = Duration(parsed)
	return err
}

// ParseTime parses a time with its unit, such as "250ms".
func ParseTime(text string) (time.Duration, error) {
	d, err := time.ParseDuration(text)
	if err != nil {
		return 0, fmt.Errorf("%.40q is not a time with its unit, such as 3s or 250ms", text)
	}
	return d, nil
}

// briefOutageMax is the longest time for which nodes can be down, and yet miss every operation of slow clients.
const briefOutageMax = 500 * time.Millisecond

// IsMomentary reports whether the step is tested by the operations that follow it, so that none need overlap it. That
// holds for a fault that is over at once, and for a crash with a prompt restart.
func (s Step) IsMomentary() bool {
	switch s.Fault.(type) {
	case Kill, Power, Crash:
		return s.For <= briefOutageMax
	default:
		return s.Fault.Damage().Momentary
	}
}
