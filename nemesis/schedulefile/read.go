package schedulefile

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/goccy/go-yaml/ast"

	"senkei/nemesis"
	"senkei/nemesis/internal/stepyaml"
)

// Read reads a handwritten schedule for a run with p's Kinds, Nodes, Roles, Offers and Duration. It accepts
// everything that [nemesis.ReadSchedule] does, with the same meaning, except that it never truncates a fraction.
// It also accepts heal steps, faults without a duration, and other tools' words, and translates them into plain steps.
// Each step keeps its number. Ranges of times and choices of faults are drawn from p.Seed.
//
// Every step must pass check, which may be nil. The error lists all mistakes, one a line. If a step would begin after
// the run's end, the error wraps a *[ShortRunError].
func Read(p nemesis.Profile, r io.Reader, check func(nemesis.Step) error) (nemesis.Schedule, error) {
	s, _, err := ReadWithNotes(p, r, check)
	return s, err
}

// ReadWithNotes is like [Read]. It also returns a note for each step that its author may have
// meant otherwise, such as one in another tool's words. The note says how the step was read.
func ReadWithNotes(p nemesis.Profile, r io.Reader, check func(nemesis.Step) error) (nemesis.Schedule, []string, error) {
	text, err := stepyaml.ReadText(r, p.Kinds.ExampleStep())
	if err != nil {
		return nil, nil, err
	}
	nodes, err := stepyaml.ParseList(text, p.Kinds.ExampleStep())
	if err != nil {
		return nil, nil, err
	}

	p.Roles = p.Roles.For(p.Nodes)
	f := &scheduleFile{Profile: p, ownCheck: check}
	for _, n := range nodes {
		f.steps = append(f.steps, f.parseStep(n))
	}
	f.restartKilledPods()
	f.markCrashable()
	f.checkLength()
	s := f.resolve()
	f.checkReferences(s)
	f.checkCrashStop(s)
	if len(f.mistakes) > 0 {
		return nil, nil, f.joinMistakes()
	}

	f.markStacked(s)
	return s, f.notes(), nil
}

// ShortRunError says that a run ends before some steps of its schedule begin.
type ShortRunError struct {
	End    time.Duration // the length of the run
	Enough time.Duration // a length that fits all steps
}

func (e *ShortRunError) Error() string {
	return fmt.Sprintf("the run ends after %s: begin earlier, or pass --time %s (with make, TIME=%[2]s)", e.End, e.Enough)
}

// scheduleFile is a handwritten schedule while it is being read.
type scheduleFile struct {
	nemesis.Profile
	ownCheck func(nemesis.Step) error
	steps    []*parsedStep
	mistakes []mistake
}

// check returns the reason why the run cannot play the step, in the caller's words if it has any.
func (f *scheduleFile) check(s nemesis.Step) error {
	var err error
	if f.ownCheck != nil {
		err = f.ownCheck(s)
	}
	if err == nil && f.Offers != nil {
		err = nemesis.Schedule{s}.Offered(f.Offers)
	}
	return err
}

type mistake struct {
	line, column int
	err          error
}

// parsedStep is a handwritten step whose end may still depend on other steps.
type parsedStep struct {
	nemesis.Step
	variation
	file   *scheduleFile
	node   ast.Node
	number int // from 1

	word    string // the step's word for its fault, normalized
	kind    string
	fields  map[string]field // by Senkei's name for the field
	implied []string         // fields that the step's words imply, such as "trouble: full"
	wipes   bool             // the targets come back without their data
	targets nemesis.Targets
	heals   bool     // it is a heal step
	sleeps  bool     // it only lets time pass, which is a mistake
	healed  []string // the kinds that a heal step ends; empty for all

	exact  bool // nemesis.ReadSchedule accepts the step as it is written
	open   bool // the fault has no duration
	timed  bool // the timing has no mistake
	broken bool // the step has a mistake

	afterAsAt bool     // At was written as a plain time under "after"
	endsFault bool     // it is a heal step or restart that has ended a fault
	reworded  bool     // the targets are written in other words than Senkei's
	remarks   []string // for the step's note; see [parsedStep.remark]
}

// fail records a mistake at the YAML node n.
func (d *parsedStep) fail(n ast.Node, format string, args ...any) {
	at := n.GetToken().Position
	d.file.mistakes = append(d.file.mistakes, mistake{at.Line, at.Column, fmt.Errorf(format, args...)})
	d.broken = true
}

func (d *parsedStep) line() int { return d.node.GetToken().Position.Line }

// start returns the time at which the step first begins. It returns false if that depends on an event.
func (d *parsedStep) start() (time.Duration, bool) {
	at := d.At
	for _, e := range d.After {
		pause, timed := e.Pause()
		if !timed || d.Times > 1 {
			return 0, false
		}
		at += pause
	}
	return at, true
}

func (f *scheduleFile) parseStep(n ast.Node) *parsedStep {
	d := &parsedStep{file: f, node: n, number: len(f.steps) + 1}
	step, err := f.Kinds.DecodeStep(n)
	if err == nil {
		err = cmp.Or(checkWholeNumbers(n), f.check(step), step.AmongRoles(f.Roles), step.CheckDuration())
	}
	if err == nil && step.Fault != nil {
		err = f.checkCount(nemesis.TargetsOf(step.Fault))
	}
	if err != nil || hasSignedRate(n) {
		d.translate()
		return d
	}
	d.Step = step
	d.exact, d.timed = true, true
	if step.Fault != nil {
		d.kind = step.Fault.Kind()
		d.targets = nemesis.TargetsOf(step.Fault)
	}
	return d
}

// runTail is the time that a run gets after the last step of a schedule that sets its length.
const runTail = 5 * time.Second

// checkLength reports the first step that would begin after the end of the run. It then assumes a run that is long
// enough, so that the remaining mistakes are found too.
func (f *scheduleFile) checkLength() {
	var late *parsedStep
	var last time.Duration
	for _, d := range f.steps {
		if !d.timed || len(d.After) > 0 {
			continue
		}
		last = max(last, d.latestStart()+d.For)
		healsAtEnd := d.heals && d.latestStart() == f.Duration && len(d.Expect) == 0
		if late == nil && d.latestStart() >= f.Duration && !healsAtEnd {
			late = d
		}
	}
	if late == nil {
		return
	}
	short := &ShortRunError{End: f.Duration, Enough: min(nemesis.TimeMax, (last + runTail).Truncate(time.Second))}
	wasBroken := late.broken
	late.fail(late.node, "it would begin at %s, but %w", late.latestStart(), short)
	late.broken = wasBroken
	f.Duration = short.Enough
}

// checkReferences reports the steps that wait for a step, or aim at the targets of a step, that cannot serve for that.
func (f *scheduleFile) checkReferences(s nemesis.Schedule) {
	isBroken := func(number int) bool { return number > 0 && number <= len(f.steps) && f.steps[number-1].broken }
	for i, d := range f.steps {
		if slices.ContainsFunc(d.references(), isBroken) {
			continue
		}
		if err := s[:i].CheckDependencies(d.Step); err != nil {
			d.fail(d.node, "%w", err)
		}
		d.checkEnding()
		d.checkLoad()
		n, refers := d.targets.Spec.ReferencedStep()
		if refers && !d.exact && (n > len(f.steps) || n == d.number || s[n-1].Fault == nil) {
			d.fail(d.node, "targets: step %d is no other fault: name a step that is one, counting from 1", n)
		}
	}
}

// references returns the numbers of the steps that d depends on.
func (d *parsedStep) references() []int {
	var steps []int
	for _, e := range d.After {
		if e.Step() > 0 {
			steps = append(steps, e.Step())
		}
	}
	if n, ok := d.targets.Spec.ReferencedStep(); ok {
		steps = append(steps, n)
	}
	return append(steps, d.targets.Spec.SparedSteps()...)
}

func (f *scheduleFile) joinMistakes() error {
	slices.SortStableFunc(f.mistakes, func(a, b mistake) int { return cmp.Or(a.line-b.line, a.column-b.column) })
	var all []error
	for _, m := range f.mistakes {
		all = append(all, fmt.Errorf("line %d, column %d: %w", m.line, m.column, m.err))
	}
	if len(all) == 1 {
		return all[0]
	}
	return fmt.Errorf("%d mistakes:\n%w", len(all), errors.Join(all...))
}
