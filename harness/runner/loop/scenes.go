package loop

import (
	"slices"
	"time"

	"senkei/history"
	"senkei/nemesis"
)

// This file plays scenes, one at a time. The next begins once the previous one is over, the store serves clients again,
// and the plan's time for a further play has come. scene_queue.go decides which scene that is.

// triggerTimeout is how long a scene may sit idle, with no fault active, while it waits for the event that
// triggers its next step. It is long enough for an election on a busy machine. Only nemesis.Rejoined may take longer.
const triggerTimeout = 5 * time.Second

// playPollInterval is how often the scenePlayer looks whether its play is over.
const playPollInterval = 100 * time.Millisecond

// A stepRunner carries out steps. It is all that the scenes can do to the faults.
type stepRunner interface {
	// start makes the step wait for its trigger, and then run its course.
	start(s *step, now time.Duration)
	// notify tells the steps of an event.
	notify(e nemesis.Event, now time.Duration)
	// withdraw cancels those of the steps that are waiting.
	withdraw(steps []*step)
}

// scenePlayer hands the steps of one play after another to a stepRunner.
type scenePlayer struct {
	runner    stepRunner
	service   *service
	takeovers *takeoverRecord
	queue     sceneQueue

	// fillUntil is the time from which no play begins that only fills the time; see Injector.EndWithScenes.
	fillUntil time.Duration

	current   *play    // the latest play; nil before the first
	completed []string // the scenes of the plays in which every fault took effect
	progress  SceneProgress
}

// advance starts the next play if one is due. It returns the time at which it should be called again.
func (sp *scenePlayer) advance(now time.Duration) time.Duration {
	if p := sp.current; p != nil && !p.isOver {
		// The run has failed, and each further wait for the majority would take the whole time to recover.
		if sp.takeovers.hasBrokenPromise() {
			sp.runner.withdraw(p.steps)
			sp.queue.pending = nil
		}

		// The store must acknowledge changes again, and then gets a rest that grows with its recovery (see
		// service.hasRested). If it does not recover, no further scene begins; see Injector.Stalled.
		hasEnded := sp.finishSteps(p, now)
		if !hasEnded || !sp.service.hasRested(now, sp.isHurried()) {
			return now + playPollInterval
		}

		p.isOver = true
		sp.queue.recordPlay(p, now)
		if p.isComplete() {
			sp.completed = append(sp.completed, p.scene)
		}
	}

	if now >= sp.fillUntil {
		if _, priority := sp.queue.mostUrgent(); priority < Repeat {
			sp.queue.pending = nil
		}
	}
	if due := sp.queue.nextTime(); due > now {
		return due
	}

	sp.current = sp.queue.pop(sp.takeovers.isFutile())
	sp.current.began, sp.current.lastActive = now, now
	for _, s := range sp.current.steps {
		sp.takeovers.chooseMajorityFault(s)
		sp.runner.start(s, now)
	}

	sp.progress.Scene, sp.progress.IsRepeat = sp.current.scene, sp.queue.stats[sp.current.scene].Plays > 0
	if !sp.progress.IsRepeat {
		sp.progress.Reached++
	}
	return now
}

// isHurried reports whether a play is waiting that does more than fill the time.
func (sp *scenePlayer) isHurried() bool {
	_, priority := sp.queue.mostUrgent()
	return priority > Optional
}

// finishSteps tries to wrap up the steps of a play, and reports whether none is left.
func (sp *scenePlayer) finishSteps(p *play, now time.Duration) bool {
	isProceeding := func(s *step) bool { return s.stage < abandoned && len(s.awaited) == 0 }
	if slices.ContainsFunc(p.steps, isProceeding) {
		p.lastActive = now
		return false
	}

	// Any remaining steps are waiting for an event, such as an election. The event may never come, so wait at
	// most triggerTimeout for it, and then drop the steps.
	isWaiting := func(s *step) bool { return s.stage == waiting }
	if slices.ContainsFunc(p.steps, isWaiting) && now < p.lastActive+triggerTimeout {
		return false
	}

	// A node that does not rejoin gets the store's whole time to recover, because a further fault could hide its failure.
	// After that, the scene goes on as if it had rejoined.
	if slices.ContainsFunc(p.steps, func(s *step) bool { return s.awaits(nemesis.Rejoined) }) {
		if now >= p.lastActive+sp.service.recoveryTime {
			sp.runner.notify(nemesis.Rejoined, now)
			p.lastActive = now
		}
		return false
	}

	sp.runner.withdraw(p.steps)
	return true
}

// recordBehaviour notes something that the store did during the current play.
//
// event says what happened, such as "read" for a successful read. node is where it happened, or "" if there
// is no single node.
func (sp *scenePlayer) recordBehaviour(event string, node history.NodeID) {
	if sp.current == nil {
		return
	}

	b := behaviour{event: event}
	for i, s := range sp.current.steps {
		if s.stage == inForce {
			b.activeSteps |= 1 << i
			b.hit = b.hit || s.hasTarget(node)
		}
	}
	sp.current.seen[b] = true
}

// Played returns the names of the scenes that were played to their end, with every fault in force, in order.
func (inj *Injector) Played() []string { return inj.scenes.completed }

// EndWithScenes makes the injector begin no play below the priority [Repeat] from the given time on. The schedule is then
// [Injector.PlayedOut] as soon as the others are over.
func (inj *Injector) EndWithScenes(notBefore time.Duration) { inj.scenes.fillUntil = notBefore }

// SceneProgress says how far a run has got through the scenes of its plan.
type SceneProgress struct {
	Scene    string // of the latest play; empty before the first
	IsRepeat bool   // that scene has been played before
	// Reached counts the scenes that have begun, and Planned all of them. Each counts once, however often it is played.
	Reached, Planned int
}

// SceneProgress returns how far the run has got through its scenes.
func (inj *Injector) SceneProgress() SceneProgress {
	progress := inj.scenes.progress
	progress.Planned = len(inj.scenes.queue.stats)
	return progress
}

// PlayedOut reports whether the schedule consisted of scenes, all of them are over, and the store has served since.
func (inj *Injector) PlayedOut() bool {
	if last := inj.scenes.current; last == nil || !last.isOver {
		return false
	}
	return inj.scenes.queue.nextTime() == never && len(inj.faults.steps) == 0
}

// Tried takes the kinds of fault that were planned, and returns those that the run is responsible for. The run
// can pass only if it has tested every kind in the result.
//
// Normally that is all of them. But some schedules deliberately hold more scenes than may fit into the
// run. If there was no time for the scene with a power cut, say, that should not count against the run. So
// for such a schedule, Tried returns only the kinds that the run attempted to inject.
func (inj *Injector) Tried(kinds []string) []string {
	if inj.scenes.current == nil {
		// This is an ordinary schedule, which is meant to run in full. So every planned kind of fault is
		// required.
		return kinds
	}
	if len(inj.faults.triedKinds) == 0 {
		// The run attempted no fault at all. The filter below would leave no kind of fault required, and the run
		// would pass without having tested any. Require all the planned kinds instead.
		return kinds
	}
	return slices.DeleteFunc(slices.Clone(kinds), func(kind string) bool { return !inj.faults.triedKinds[kind] })
}
