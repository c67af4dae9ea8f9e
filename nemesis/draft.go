package nemesis

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/goccy/go-yaml/ast"
)

// ReadSchedule reads a handwritten schedule for a run with p's Kinds, Nodes, Roles, Offers and Duration. It accepts
// everything that the function [ReadSchedule] does, with the same meaning, except that it never truncates a fraction.
// It also accepts heal steps, faults without a duration, and other tools' words, and translates them into plain steps.
// Each step keeps its number. Ranges of times and choices of faults are drawn from p.Seed.
//
// Every step must pass check, which may be nil. The error lists all mistakes, one a line. If a step would begin after
// the run's end, the error wraps a *[ShortRunError].
func (p Profile) ReadSchedule(r io.Reader, check func(Step) error) (Schedule, error) {
	s, _, err := p.ReadScheduleWithNotes(r, check)
	return s, err
}

// ReadScheduleWithNotes is like [Profile.ReadSchedule]. It also returns a note for each step that its author may have
// meant otherwise, such as one in another tool's words. The note says how the step was read.
func (p Profile) ReadScheduleWithNotes(r io.Reader, check func(Step) error) (Schedule, []string, error) {
	text, err := p.Kinds.readText(r)
	if err != nil {
		return nil, nil, err
	}
	nodes, err := p.Kinds.parseList(text)
	if err != nil {
		return nil, nil, err
	}

	p.Roles = p.Roles.For(p.Nodes)
	f := &scheduleFile{Profile: p, ownCheck: check}
	for _, n := range nodes {
		f.drafts = append(f.drafts, f.readDraft(n))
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
	Profile
	ownCheck func(Step) error
	drafts   []*draft
	mistakes []mistake
}

// check returns the reason why the run cannot play the step, in the caller's words if it has any.
func (f *scheduleFile) check(s Step) error {
	var err error
	if f.ownCheck != nil {
		err = f.ownCheck(s)
	}
	if err == nil && f.Offers != nil {
		err = Schedule{s}.Offered(f.Offers)
	}
	return err
}

type mistake struct {
	line, column int
	err          error
}

// draft is a handwritten step whose end may still depend on other steps.
type draft struct {
	Step
	variation
	file   *scheduleFile
	node   ast.Node
	number int // from 1

	word    string // the step's word for its fault, normalized
	kind    string
	fields  map[string]field // by Senkei's name for the field
	implied []string         // fields that the step's words imply, such as "trouble: full"
	wipes   bool             // the targets come back without their data
	targets Targets
	heals   bool     // it is a heal step
	sleeps  bool     // it only lets time pass, which is a mistake
	healed  []string // the kinds that a heal step ends; empty for all

	exact  bool // the function ReadSchedule accepts the step as it is written
	open   bool // the fault has no duration
	timed  bool // the timing has no mistake
	broken bool // the step has a mistake

	afterAsAt bool     // At was written as a plain time under "after"
	endsFault bool     // it is a heal step or restart that has ended a fault
	reworded  bool     // the targets are written in other words than Senkei's
	remarks   []string // for the step's note; see [draft.remark]
}

// fail records a mistake at the YAML node n.
func (d *draft) fail(n ast.Node, format string, args ...any) {
	at := n.GetToken().Position
	d.file.mistakes = append(d.file.mistakes, mistake{at.Line, at.Column, fmt.Errorf(format, args...)})
	d.broken = true
}

func (d *draft) line() int { return d.node.GetToken().Position.Line }

// start returns the time at which the step first begins. It returns false if that depends on an event.
func (d *draft) start() (time.Duration, bool) {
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

func (f *scheduleFile) readDraft(n ast.Node) *draft {
	d := &draft{file: f, node: n, number: len(f.drafts) + 1}
	step, err := f.Kinds.step(n)
	if err == nil {
		err = cmp.Or(checkWholeNumbers(n), f.check(step), step.AmongRoles(f.Roles), step.checkDuration())
	}
	if err == nil && step.Fault != nil {
		err = f.checkCount(targetsOf(step.Fault))
	}
	if err != nil || hasSignedRate(n) {
		d.translate()
		return d
	}
	d.Step = step
	d.exact, d.timed = true, true
	if step.Fault != nil {
		d.kind = step.Fault.Kind()
		d.targets = targetsOf(step.Fault)
	}
	return d
}

// runTail is the time that a run gets after the last step of a schedule that sets its length.
const runTail = 5 * time.Second

// checkLength reports the first step that would begin after the end of the run. It then assumes a run that is long
// enough, so that the remaining mistakes are found too.
func (f *scheduleFile) checkLength() {
	var late *draft
	var last time.Duration
	for _, d := range f.drafts {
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
	short := &ShortRunError{End: f.Duration, Enough: min(timeMax, (last + runTail).Truncate(time.Second))}
	wasBroken := late.broken
	late.fail(late.node, "it would begin at %s, but %w", late.latestStart(), short)
	late.broken = wasBroken
	f.Duration = short.Enough
}

// checkReferences reports the steps that wait for a step, or aim at the targets of a step, that cannot serve for that.
func (f *scheduleFile) checkReferences(s Schedule) {
	isBroken := func(number int) bool { return number > 0 && number <= len(f.drafts) && f.drafts[number-1].broken }
	for i, d := range f.drafts {
		if slices.ContainsFunc(d.references(), isBroken) {
			continue
		}
		if err := s[:i].checkDependencies(d.Step); err != nil {
			d.fail(d.node, "%w", err)
		}
		d.checkEnding()
		d.checkLoad()
		n, refers := d.targets.Spec.referencedStep()
		if refers && !d.exact && (n > len(f.drafts) || n == d.number || s[n-1].Fault == nil) {
			d.fail(d.node, "targets: step %d is no other fault: name a step that is one, counting from 1", n)
		}
	}
}

// references returns the numbers of the steps that d depends on.
func (d *draft) references() []int {
	var steps []int
	for _, e := range d.After {
		if e.Step() > 0 {
			steps = append(steps, e.Step())
		}
	}
	if n, ok := d.targets.Spec.referencedStep(); ok {
		steps = append(steps, n)
	}
	return append(steps, d.targets.Spec.sparedSteps()...)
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
