package scenes

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/internal/base/textfmt"
	"senkei/nemesis"
)

// A scene is a short sequence of faults that aims at one moment, such as an election. To add a scene, see
// registry.go.
type scene struct {
	name    string // such as "isolate-all"; it may not change, because users' commands and files have it
	summary string

	request      string   // the maintenance request that the scene sends, if any
	kinds        []string // kinds of fault that the scene requires
	optionalKind string   // a kind that it goes without if that is skipped, even if it is one of kinds
	nodesMin     int      // 0 if the kinds of fault decide
	// needs lists the capabilities that the scene requires beyond those of its kinds.
	needs []cluster.Capability
	// needsStatus is set if the scene waits for an event that only the nodes' status shows. The other scenes
	// also work for a store that reports no leader, because the harness then guesses one.
	needsStatus bool
	// restarts is set if the scene makes sense only if killed nodes return. Any other scene kills at most the leader, once.
	restarts bool
	// once is set if a run that has only this scene ends after one play.
	once bool
	// furtherSteps is the number of steps that the scene may have beyond sceneStepsMax.
	furtherSteps int

	// steps generates the sequence of faults, as at most sceneStepsMax+furtherSteps schedule steps.
	//
	// Every step must be triggered through its After field. The first step's After must begin with startDelay, a
	// pause such as "200ms". Each later step must wait for an earlier step.
	//
	// Steps refer to each other by their position in the whole schedule, counted from 1. firstStep is the
	// position that the first step will have, so OfStep(firstStep, Begins) means "when the first step begins".
	steps func(d *draws, startDelay nemesis.Event, firstStep int) nemesis.Schedule
}

// sceneTime is the mean time from the start of one scene (a short sequence of faults) to the start of the
// next. Very long runs use a longer time; see Profile.MeanSpacing.
//
// If the store needs longer than this to recover, the run falls behind its plan and has no time for some
// scenes.
const sceneTime = 3500 * time.Millisecond

// sceneStepsMax is the largest number of schedule steps that one scripted sequence of faults (a scene) may
// have, unless it declares further ones.
const sceneStepsMax = 4

// lacks returns the reason why the scene cannot be played on the cluster that p describes, or nil if it can.
func (s scene) lacks(p nemesis.Profile) error {
	if p.Skip.CoversScene(s.name) {
		return nemesis.ErrSkipped
	}
	if p.CrashStop && s.restarts {
		return fmt.Errorf("%w, and this scene needs nodes that can restart", nemesis.ErrBeyondCrashStop)
	}
	if LeavesBareMajority(s.name) && p.MajorityServes && p.KeepsNothing {
		return errors.New("the store may restart without its data, and the promise `available` does not cover such a node")
	}

	if s.request != "" {
		request, err := p.Kinds.Named(s.request)
		if err == nil {
			err = p.Lacks(request)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", s.request, err)
		}
	}
	for _, name := range s.kinds {
		if name == s.optionalKind && slices.Contains(p.Skip, name) {
			continue
		}
		kind, err := p.Kinds.Named(name)
		switch {
		case err != nil:
			return fmt.Errorf("%s: this kind of fault is not available", name)
		case kind.IsDefined() && kind.IsRequest() && name == "member":
			return errors.New("member: the description does not say who votes: add `list` to that maintenance request")
		case kind.IsDefined() && kind.IsRequest():
			return fmt.Errorf("%s: the description does not say who leads next: add `to: target` to that maintenance request", name)
		case kind.IsDefined():
			return fmt.Errorf("%s: the description's own faults have no scenes", name)
		}
		if err := p.Lacks(kind); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	if len(p.View().LeaderNodes()) < s.nodesMin {
		return fmt.Errorf("it needs at least %d nodes", s.nodesMin)
	}
	if p.Offers != nil {
		if err := p.Offers.Lacks(s.needs...); err != nil {
			return err
		}
	}
	if s.needsStatus && !p.KnowsLeader() {
		return errors.New("it needs to see leaders and their commits: give the description a line such as " +
			"leader: {http: GET /status, leader: PATH}")
	}
	return nil
}

// planScenes fills a schedule of length p.Duration with the scenes of m that are possible. It goes through them again
// and again, in a new random order each time. The scenes follow the steps of the background.
func (m Mix) planScenes(rng *rand.Rand, p nemesis.Profile, background nemesis.Schedule) (nemesis.Schedule, error) {
	var possible []scene
	var why error
	stepsPerScene := sceneStepsMax
	for _, s := range m.scenes {
		if err := s.lacks(p); err != nil {
			why = cmp.Or(why, err)
		} else {
			possible = append(possible, s)
			stepsPerScene = max(stepsPerScene, sceneStepsMax+s.furtherSteps)
		}
	}
	if len(possible) == 0 {
		return nil, fmt.Errorf("profile %s is not possible here: %w", m.Name, why)
	}
	d := newDraws(p, rng)
	mean := p.MeanSpacing(sceneTime, stepsPerScene)
	d.isBrisk = len(m.opening) > 0
	if d.isBrisk {
		mean = p.MeanSpacing(sceneTime/2, stepsPerScene)
	}
	opening := slices.DeleteFunc(slices.Clone(m.opening), func(s scene) bool { return s.lacks(p) != nil })

	s := background
	for i, at := 0, p.WarmUp(); at < p.Duration-sceneTime/3 || i == 0; i++ {
		var next scene
		if i < len(opening) {
			next = opening[i]
		} else {
			next = possible[d.Turn("scene", len(possible))]
		}

		s = next.appendTo(s, d, at)
		if next.once && len(possible) == 1 {
			break
		}
		at += (mean/2 + time.Duration(rng.Int64N(int64(mean)))).Truncate(nemesis.TimePrecision)
	}
	if d.isBrisk {
		setDeadlines(s[len(background):], p.Duration)
	}
	return s, nil
}

// Allowances for the times that are not known when a fault begins.
const (
	usualInjectionTime = time.Second     // with the confirmation
	usualReactionTime  = 2 * time.Second // until the events of Step.EndsAfter, such as a takeover
)

// setDeadlines keeps each step from beginning so late that the end of the run would cut its fault short. The deadlines
// are part of the plan, so that a run takes the same course if it is repeated with an earlier end.
func setDeadlines(steps nemesis.Schedule, end time.Duration) {
	for i, s := range steps {
		if len(s.Expect) == 0 { // the run goes on until an expectation is decided
			steps[i].BeginBefore = max(end-usualInjectionTime-usualHold(s), nemesis.TimePrecision)
		}
	}
}

// usualHold estimates for how long the step's fault stays in force.
func usualHold(s nemesis.Step) time.Duration {
	if len(s.EndsAfter) == 0 {
		return s.For
	}

	hold := usualReactionTime
	for _, e := range s.EndsAfter {
		if pause, isPause := e.Pause(); isPause {
			hold += pause
		}
	}
	return min(hold, s.For)
}

// Script returns a schedule that plays the named scenes (see [Find]) one after the other, each as soon as the store
// serves again. It ignores p.Duration. If a scene is not possible on the cluster, the error says why.
func Script(rng *rand.Rand, p nemesis.Profile, names ...string) (nemesis.Schedule, error) {
	return AppendScript(nil, rng, p, names...)
}

// AppendScript is like [Script], but continues the schedule s.
func AppendScript(s nemesis.Schedule, rng *rand.Rand, p nemesis.Profile, names ...string) (nemesis.Schedule, error) {
	named := scenesNamed(p.Kinds, names)
	if len(named) < len(names) {
		return nil, fmt.Errorf("not all of %s are scenes", textfmt.JoinCommas(names))
	}
	d := newDraws(p, rng)
	earlier := len(s)
	for i, next := range named {
		if err := next.lacks(p); err != nil {
			return nil, err
		}
		s = next.appendTo(s, d, scriptWarmUp+time.Duration(earlier+i)*nemesis.TimePrecision) // a new time marks a new scene
	}
	return s, nil
}

// scriptWarmUp is how long the clients run before the first scene of a [Script].
const scriptWarmUp = time.Second

// appendTo draws the scene's steps, and appends them to the schedule. The scene does not begin before the time "at".
func (s scene) appendTo(schedule nemesis.Schedule, d *draws, at time.Duration) nemesis.Schedule {
	// Start the scene after a random delay, so that it does not always find the cluster in the same state.
	startDelay := d.drawDelay(0, 500)
	if d.isBrisk {
		startDelay = d.drawDelay(0, 50)
	}
	for i, step := range s.steps(d, startDelay, len(schedule)+1) {
		step.At, step.Scene = at, s.name
		// A schedule file cannot give a step both a start time and triggers. So express the start time as one
		// more delay in front of the first step's triggers: "wait 200ms, then for a write" becomes "wait 12s,
		// then 200ms, then for a write".
		if i == 0 {
			step.After = slices.Insert(step.After, 0, nemesis.Event(at.String()))
		}
		schedule = append(schedule, step)
	}
	return schedule
}
