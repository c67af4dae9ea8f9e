package schedulefile

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"senkei/history"
	"senkei/nemesis"
)

// This file decides when each fault of a handwritten schedule ends. It unrolls the steps into occurrences, lets heal
// steps and restarts end the faults before them, and folds the occurrences back into plain steps.

// occurrence is one repetition of a step. If its nodes are healed at different times, there is one for each time.
type occurrence struct {
	parsed  *parsedStep
	targets nemesis.Targets
	round   int // counts the step's repetitions
	at, end time.Duration
	healed  bool // another step has set the end
	dropped bool // it is a restart that only starts stopped nodes
}

// foldedStep is a plain step, with the first of the occurrences that it stands for, if there are any.
type foldedStep struct {
	nemesis.Step
	first *occurrence
}

// occurrencesMax bounds the work of unrolling a schedule.
const occurrencesMax = 100_000

// resolve returns the plain steps. Step n of the result is parsed step n, and any further steps that a parsed step
// needs come last.
func (f *scheduleFile) resolve() nemesis.Schedule {
	s := make(nemesis.Schedule, len(f.steps))
	for i, d := range f.steps {
		s[i] = d.Step
	}
	if !slices.ContainsFunc(f.steps, func(d *parsedStep) bool { return !d.exact }) {
		return s
	}
	// A step with a mistake may be the one that heals a fault, or the one that a heal step is meant for.
	unsure := slices.ContainsFunc(f.steps, func(d *parsedStep) bool { return d.broken && (d.Fault == nil || !d.timed) })
	byStep := map[int][]*occurrence{}
	for _, o := range f.play(f.unroll(), unsure) {
		byStep[o.parsed.number] = append(byStep[o.parsed.number], o)
	}
	for i, d := range f.steps {
		if all := byStep[d.number]; len(all) > 0 && !unsure {
			all[0].checkMissedHealing()
		}
		turns := turnHistory{rounds: map[int][]int{}}
		for j, folded := range d.fold(byStep[d.number]) {
			step, number := folded.Step, d.number
			if j > 0 {
				s = append(s, nemesis.Step{})
				number = len(s)
				step.Written = d.number
			}
			if o := folded.first; o != nil {
				step = turns.add(o, step, number)
			}
			step.BeginBefore = d.deadline(step)
			if followUp, ok := d.followUp(step, number); ok {
				followUp.Written = d.number
				s = append(s, followUp)
			}
			if isClockJump(step.Fault) {
				step.For = 0
				step.FixedEnd = false
			}
			s[number-1] = step
		}
		if len(s) > nemesis.StepsMax && len(f.mistakes) == 0 {
			d.fail(d.node, "the schedule has more than %d different faults: repeat them less often", nemesis.StepsMax)
		}
		if s[i].Fault == nil {
			at, _ := d.start()
			s[i] = nemesis.Step{At: at, For: d.For, Expect: d.Expect}
		}
	}
	return s
}

// unroll returns the occurrences of all steps with known times, in order. At the same moment, healing comes first.
func (f *scheduleFile) unroll() []*occurrence {
	var all []*occurrence
	for _, d := range f.steps {
		at, isTimed := d.start()
		if !isTimed || !d.timed || d.Fault == nil && !d.heals {
			continue
		}
		rng := d.newRand()
		at -= drawUpTo(rng, d.atSpread)
		for turn := 0; at < min(f.Duration, cmp.Or(d.BeginBefore, nemesis.TimeMax)) && (turn == 0 || d.RepeatsAfter(turn)); turn++ {
			if len(all) >= occurrencesMax {
				d.fail(d.node, "the schedule has more than %d faults: repeat them less often", occurrencesMax)
				return nil
			}
			for i, v := range d.drawVariants(rng) {
				o := &occurrence{parsed: v, targets: v.targets, round: turn, at: at + time.Duration(i)*v.stagger}
				o.end = o.at + v.For - drawUpTo(rng, v.forSpread)
				if v.open || isClockJump(v.Fault) && v.For == 0 {
					o.end = f.Duration
				}
				if o.at < f.Duration {
					all = append(all, o)
				}
			}
			at += d.Every + drawUpTo(rng, d.everySpread)
		}
	}
	rank := func(o *occurrence) int {
		if o.parsed.heals || o.parsed.restarts() {
			return 0
		}
		return 1
	}
	slices.SortStableFunc(all, func(a, b *occurrence) int { return cmp.Or(cmp.Compare(a.at, b.at), rank(a)-rank(b)) })
	return all
}

// play goes through the occurrences in order, sets their ends, and returns those of faults. If unsure is set, it reports
// only the mistakes that no other step could explain.
func (f *scheduleFile) play(all []*occurrence, unsure bool) []*occurrence {
	var faults []*occurrence
	active := activeFaults{counts: map[*parsedStep]int{}}
	mayBeHealed := slices.ContainsFunc(f.steps, func(d *parsedStep) bool {
		return d.broken && (d.heals || d.kind == "" || d.kind == "restart")
	})
	compared := map[[2]*parsedStep]bool{}
	for _, o := range all {
		d := o.parsed
		if o.at >= active.nextEnd {
			active.expire(o.at)
		}
		if d.heals || d.restarts() {
			if !unsure && !d.broken {
				o.checkHealing(active.all)
			}
			faults = append(faults, o.heal(active.all)...)
			active.expire(o.at)
		}
		if d.heals {
			continue
		}

		// Two parsed steps are compared only once, so a fault that repeats without end costs no pass over its own
		// occurrences.
		needsComparing := func(earlier *parsedStep) bool {
			return !o.dropped && !compared[[2]*parsedStep{earlier, d}] && !(earlier.open && mayBeHealed)
		}
		if active.hasStep(needsComparing) {
			for _, a := range active.all {
				if needsComparing(a.parsed) {
					compared[[2]*parsedStep{a.parsed, d}] = true
					o.checkOverlap(a)
				}
			}
			active.nextEnd = 0 // checkOverlap may have ended a fault
		}

		faults = append(faults, o)
		active.add(o)
	}
	return faults
}

func (d *parsedStep) restarts() bool {
	if d.Fault == nil {
		return false
	}
	return d.kind == "restart" && d.Fault.Damage().Momentary || d.wipes && !d.stopsProcess()
}

// stopsProcess reports whether healing the step's fault starts its targets again.
func (d *parsedStep) stopsProcess() bool { return slices.Contains(kindGroups["down"], d.kind) }

// mayEnd reports whether d ends faults of the other step's kind. A restart leaves a fault with a duration alone.
func (d *parsedStep) mayEnd(other *parsedStep) bool {
	switch {
	case other.Fault == nil:
		return false
	case d.restarts():
		holdsNode := slices.Contains([]string{"pause", "cpu", "memory", "disk"}, other.kind)
		return other.open && (other.stopsProcess() || holdsNode)
	}
	return d.heals && (len(d.healed) == 0 || slices.Contains(d.healed, other.kind))
}

// ends reports whether d ends the other step's fault, which is in force on the given targets. If it does so only on some
// of them, it also returns the remaining ones. A word such as "leader" stands for the nodes that the same word chose
// for the fault.
func (d *parsedStep) ends(other *parsedStep, on nemesis.Targets) (ends bool, remaining []history.NodeID) {
	if !d.mayEnd(other) {
		return false, nil
	}
	if spec := d.targets.Spec; len(d.targets.Names) == 0 {
		isSameWord := spec == other.targets.Spec || spec != "" && spec == other.round.Spec
		return d.namesNoTargets() || spec == nemesis.All || isSameWord || spec == nemesis.SameAs(other.number), nil
	}
	names := d.file.namesOf(on)
	remaining = nemesis.OtherNodes(names, d.targets.Names)
	sharesLinks := len(remaining) > 0 && other.takes("links")
	return len(remaining) < len(names) && !sharesLinks, remaining
}

func (d *parsedStep) namesNoTargets() bool { return !d.exact && !d.has("targets") }

// namesOf returns the nodes that t selects, or nil if they are chosen during the run.
func (f *scheduleFile) namesOf(t nemesis.Targets) []history.NodeID {
	if t.Spec == nemesis.All {
		return f.Nodes
	}
	return t.Names
}

// heal ends the active faults that o is meant for. It returns the parts that it split off faults that go on elsewhere.
func (o *occurrence) heal(active []*occurrence) (parts []*occurrence) {
	for _, a := range active {
		ends, remaining := o.parsed.ends(a.parsed, a.targets)
		if !ends {
			continue
		}
		if len(remaining) > 0 {
			part := *a
			part.targets = nemesis.Targets{Names: nemesis.OtherNodes(o.parsed.file.namesOf(a.targets), remaining)}
			a.targets = nemesis.Targets{Names: remaining}
			a = &part
			parts = append(parts, a)
		}
		a.end = o.at
		a.healed = true
		o.parsed.file.steps[o.parsed.number-1].endsFault = true
		if o.parsed.restarts() {
			o.spare(a)
		}
	}
	return parts
}

// spare adjusts the restart o, which has ended the fault a, so that it does not stop again the nodes that it just started.
func (o *occurrence) spare(a *occurrence) {
	d := o.parsed
	restart, _ := d.Fault.(nemesis.Restart)
	isPlain := restart.Version == "" && restart.Addresses != nemesis.SwapAddresses
	onlyStarts := a.parsed.stopsProcess() && isPlain && len(d.Expect) == 0 && !d.wipes
	switch {
	case d.targets.Spec == nemesis.All:
		o.dropped = o.dropped || onlyStarts && a.targets.Spec == nemesis.All && restart.Order != nemesis.Rolling
	case len(d.targets.Names) > 0 && onlyStarts:
		o.targets.Names = nemesis.OtherNodes(o.targets.Names, d.file.namesOf(a.targets))
		o.dropped = o.targets.IsZero()
	case onlyStarts:
		o.dropped = true
	case len(d.targets.Names) == 0:
		o.targets = nemesis.Targets{Spec: nemesis.SameAs(a.parsed.number)}
	}
}

// checkHealing reports a heal step or restart that matches no fault, but may be meant for an active one.
func (o *occurrence) checkHealing(active []*occurrence) {
	d := o.parsed
	for _, a := range active {
		if ends, _ := d.ends(a.parsed, a.targets); ends {
			return
		}
	}
	for _, a := range slices.Backward(active) {
		mayBeMeant := d.heals && (d.mayEnd(a.parsed) || a.parsed.open)
		if d.restarts() {
			mayBeMeant = d.mayEnd(a.parsed) && len(d.targets.Names) > 0 && a.targets.Spec != ""
		}
		if mayBeMeant {
			d.fail(d.node, "it is unclear whether this ends %q of line %d: if so, write `fault: heal, targets: %s`; "+
				"if not, end that fault first", a.parsed.Fault, a.parsed.line(), nemesis.SameAs(a.parsed.number))
			return
		}
	}
}

// checkMissedHealing reports a later step that is meant to end the fault o, but would let it last for the whole run.
func (o *occurrence) checkMissedHealing() {
	d := o.parsed
	if !d.open || o.healed || d.broken {
		return
	}
	for _, later := range d.file.steps[d.number:] {
		if ends, _ := later.ends(d, o.targets); !ends || later.broken {
			continue
		}
		switch at, isTimed := later.start(); {
		case !isTimed:
			later.fail(later.node, "a step that waits for events cannot end %q of line %d: "+
				"replace `after` by a time, such as `at: %s`", d.Fault, d.line(), o.at+2*time.Second)
		case at == o.at:
			later.fail(later.node, "%q of line %d only begins at %s: to end it, write a later time, such as `at: %s`; "+
				"otherwise put this step before it", d.Fault, d.line(), at, at+2*time.Second)
		}
	}
}

// checkOverlap reports a fault that cannot begin while the earlier fault a is in force. Two steps in Senkei's exact form
// may overlap like that, and the later one then waits. So may random steps, which overlap only under some seeds.
func (o *occurrence) checkOverlap(a *occurrence) {
	d, earlier := o.parsed, a.parsed
	switch {
	case d.exact && earlier.exact, isClockJump(earlier.Fault):
	case d == earlier, d.number == earlier.number && d.stagger == 0:
		d.fail(d.node, "nothing ends this fault before it repeats: add a duration, such as `for: %s`", d.Every/2)
	case d.file.mayStack(earlier.Fault, d.Fault):
	case !earlier.open && (d.file.steps[d.number-1].isRandom() || d.file.steps[earlier.number-1].isRandom()):
	case !d.file.excludes(a.fault(), o.fault()):
	case earlier.open && earlier.Every > 0: // reported as a missing duration
	case earlier.open && a.at < o.at && nemesis.CutsAllMessages(earlier.Fault) && nemesis.CutsAllMessages(d.Fault):
		replacement := d.Fault.(nemesis.Partition)
		replacement.Replace = true
		d.Fault = replacement
		d.remark(fmt.Sprintf("it replaces the partition of line %d, and any other, without a gap", earlier.line()))
	case earlier.open && a.at < o.at:
		d.fail(d.node, "%q of line %d still holds the same nodes or links at %s: give that step `for: %s`",
			earlier.Fault, earlier.line(), o.at, o.at-a.at)
		a.end = o.at // as the correction says, so that later steps do not repeat it
	default:
		advice := "begin at " + a.end.String() + " or later"
		if earlier.open || earlier.RepeatsAfter(1) || d.RepeatsAfter(1) {
			advice = "give them separate times with `at`, `for` and `times`"
		}
		if a.at < o.at && nemesis.CutsAllMessages(earlier.Fault) && nemesis.CutsAllMessages(d.Fault) {
			advice += ", or add `replace: true`"
		}
		d.fail(d.node, "%q of line %d holds the same nodes or links at %s: %s", earlier.Fault, earlier.line(), o.at, advice)
	}
}

func (o *occurrence) fault() nemesis.Fault { return nemesis.WithTargets(o.parsed.Fault, o.targets) }

// excludes reports whether the second fault is possible, but never while the first is in force.
func (f *scheduleFile) excludes(first, second nemesis.Fault) bool {
	held, err1 := f.sampleDamage(first, nil)
	_, err2 := f.sampleDamage(second, nil)
	if err1 != nil || err2 != nil {
		return false
	}
	return !slices.ContainsFunc(held, func(d nemesis.Damage) bool {
		_, err := f.sampleDamage(second, []nemesis.Damage{d})
		return err == nil
	})
}

// sampleDamage binds a fault under each possible leader and several random choices. It fails if no attempt succeeds.
func (f *scheduleFile) sampleDamage(fault nemesis.Fault, held []nemesis.Damage) (all []nemesis.Damage, err error) {
	const samplesPerLeader = 3
	v := nemesis.View{Nodes: f.Nodes, Roles: f.Roles, Held: held, Rand: rand.New(rand.NewPCG(0, 0))}
	for _, v.Leader = range slices.Repeat(v.LeaderNodes(), samplesPerLeader) {
		v.Trigger = v.Leader
		var bound nemesis.Fault
		if bound, err = fault.Bind(v); err == nil {
			all = append(all, bound.Damage())
		}
	}
	if len(all) == 0 {
		return nil, err
	}
	return all, nil
}

// fold returns the plain steps for the occurrences of d. There is at least one, which has no fault if d injects none.
func (d *parsedStep) fold(all []*occurrence) []foldedStep {
	if _, isTimed := d.start(); !isTimed {
		return []foldedStep{{Step: d.triggeredStep()}}
	}
	isChanged := func(o *occurrence) bool { return o.healed || o.dropped || o.targets.String() != d.targets.String() }
	if !d.open && !d.varies() && !slices.ContainsFunc(all, isChanged) {
		return []foldedStep{{Step: d.Step}}
	}
	var steps []foldedStep
	for _, o := range all {
		if o.dropped {
			continue
		}
		step := nemesis.Step{
			At: o.at, For: o.end - o.at, FixedEnd: o.healed || d.FixedEnd, Load: d.Load, Fault: o.fault(), Expect: d.Expect,
			EndsAfter: d.EndsAfter,
		}
		if len(steps) > 0 && !o.parsed.dependsOnTurns() && isRepeatedBy(steps[len(steps)-1].Step, step, d.Every) {
			last := &steps[len(steps)-1]
			last.Times = max(last.Times, 1) + 1
			last.Every = d.Every
		} else {
			steps = append(steps, foldedStep{step, o})
		}
	}
	if len(steps) == 0 {
		return []foldedStep{{}}
	}
	isNeeded := func(other *parsedStep) bool { return !other.heals && slices.Contains(other.references(), d.number) }
	if len(steps) > 1 && !d.broken && (len(d.Expect) > 0 && !d.varies() || slices.ContainsFunc(d.file.steps, isNeeded)) {
		d.fail(d.node, "parts of this fault end at different times, so no expectation or step can refer to it: "+
			"write a step for each part")
	}
	return steps
}

// isRepeatedBy reports whether next is the same as one more repetition of s.
func isRepeatedBy(s nemesis.Step, next nemesis.Step, every time.Duration) bool {
	isAlike := s.For == next.For && s.FixedEnd == next.FixedEnd && s.Fault.String() == next.Fault.String()
	return isAlike && every >= s.For && s.Times < nemesis.StepsMax && next.At == s.LastStart()+every
}

// triggeredStep returns the plain step for a parsed step that waits for events.
func (d *parsedStep) triggeredStep() nemesis.Step {
	if d.isRandom() && d.Times > 1 {
		d.fail(d.node, "a step that waits for events draws its count, its duration and its fault only once: write a step for each time")
	}
	rng := d.newRand()
	d = d.drawVariants(rng)[0]
	step := d.Step
	step.For -= drawUpTo(rng, d.forSpread)
	if !d.open || d.Fault == nil {
		return step
	}
	step.For = d.file.Duration
	isHealed := slices.ContainsFunc(d.file.steps, func(other *parsedStep) bool {
		ends, _ := other.ends(d, d.targets)
		return ends
	})
	if isHealed || d.Times > 1 {
		d.fail(d.node, "a step that waits for events has no known start, so no other step can end it: "+
			"add a duration, such as `for: 2s`")
	}
	return step
}

func isClockJump(f nemesis.Fault) bool {
	clock, ok := f.(nemesis.Clock)
	return ok && clock.Damage().Momentary
}

// followUp returns the step that must follow one of d's plain steps, which has the given number: a clock jumps back, or a
// killed node loses its data. A step that lasts to the end of the run has none.
func (d *parsedStep) followUp(s nemesis.Step, number int) (nemesis.Step, bool) {
	same := nemesis.Targets{Spec: nemesis.SameAs(number)}
	next := nemesis.Step{Times: s.Times, Every: s.Every}
	switch {
	case s.Fault == nil || s.For == 0 || s.End() >= d.file.Duration:
		return nemesis.Step{}, false
	case isClockJump(s.Fault):
		next.Fault = nemesis.Clock{Targets: same, Jump: -s.Fault.(nemesis.Clock).Jump}
	case d.wipes && d.stopsProcess():
		next.Fault = d.file.wipe(same)
		if s.BeginBefore > 0 {
			next.BeginBefore = min(s.BeginBefore+s.For, nemesis.TimeMax)
		}
	default:
		return nemesis.Step{}, false
	}
	if !next.Fault.Damage().Momentary {
		next.For = s.For
	}
	if len(s.After) > 0 {
		next.After = nemesis.Events{nemesis.OfStep(number, nemesis.Holds), nemesis.Event(s.For.String())}
	} else {
		next.At = s.End()
	}
	return next, true
}
