package loop

import (
	"slices"
	"time"

	"senkei/history"
	"senkei/nemesis"
)

// This file decides which scene to play next. It uses three terms:
//
//   - The plan is the run's fault schedule.
//   - A scene is a short fault scenario, made up of a group of the plan's steps.
//   - A play is one execution of a scene.
//
// A plan may have more scenes than a run has time for, so the scheduler prefers the scenes that are likely to
// show new behaviour. The next scene begins once the previous scene is over and the store serves clients
// again.

// triggerTimeout is how long a fault scenario may sit idle, with no fault active, while it waits for the event that
// triggers its next step. It is long enough for an election on a busy machine.
const triggerTimeout = 5 * time.Second

// sceneScheduler decides in which order to run the scenes of a fault schedule. A scene is a short fault
// scenario, such as "pause the leader, then cut it off". The scheduler favours the scenes that keep provoking
// behaviour that it has not seen before, such as a read that succeeds on a partitioned node.
type sceneScheduler struct {
	times   []time.Duration // times[i] is the earliest start of the i-th remaining play, of any scene
	pending []*scene        // the remaining scenes, in plan order
	played  map[string]*sceneStats

	tried map[string]bool // the fault kinds whose injection was attempted

	isPreferred func(scene string, plays int) bool // see Injector.PreferScenes; may be nil

	current    *scene // the current scene; nil before the first
	began      time.Duration
	lastActive time.Duration // the last time that a fault of the current scene was active or due
	over       bool          // the current scene has ended, and the store has served since
	completed  []string      // the names of the plays in which every fault came into force
	bypass     string        // see Injector.Bypass
}

// scene is a short fault scenario: a group of steps in the fault schedule that are scheduled as a unit.
type scene struct {
	name  string
	at    time.Duration
	steps []*step
	// missedLeader is set if the store did not falter when the first fault came into force.
	missedLeader bool
}

// sceneStats records the results of one fault scenario (a scene), over all the times that it has run. The
// scheduler uses them to decide how soon to run that scenario again.
type sceneStats struct {
	plays      int
	complete   int // plays in which every fault came into force
	took       time.Duration
	behaviours map[behaviour]int      // the number of plays that showed each behaviour
	seen       map[behaviour]bool     // the behaviours of the current play
	guessed    map[history.NodeID]int // how many plays began with a fault on each node; see service.guessLeader
}

// A behaviour is something that the store did during a fault scenario, such as "a read succeeded on
// the partitioned node while the partition was in force".
//
// The more distinct behaviours a scenario produces, the more the scheduler favours it.
type behaviour struct {
	activeSteps uint   // one bit per step whose fault was in force
	event       string // a cluster event, or the type of a successful operation, such as a read
	hit         bool   // whether the event occurred on a node that one of those faults hit
}

// add queues a step that belongs to a scene, which is a short sequence of faults. The step does not run until
// the scheduler chooses its scene. The steps of one scene must be added consecutively.
func (ss *sceneScheduler) add(s *step) {
	// Each step's At field holds the planned start of its whole scene, so a different value means a new scene.
	if n := len(ss.pending); n == 0 || ss.pending[n-1].at != s.At {
		ss.pending = append(ss.pending, &scene{name: s.Scene, at: s.At})
		ss.times = append(ss.times, s.At)
	}
	if s.After[0] == nemesis.Event(s.At.String()) {
		s.After = s.After[1:] // beginScene decides the start time instead
	}
	last := ss.pending[len(ss.pending)-1]
	last.steps = append(last.steps, s)
}

// expectedNovelty estimates how many new behaviours we would see if we ran this sequence of faults once more. An
// example of a behaviour is "a read succeeded on the partitioned node". The result is always above zero.
func (s *sceneStats) expectedNovelty() float64 {
	// We use the Good-Turing estimate, which says that behaviours seen only once are a sign of more to discover.
	// For example, if 10 runs have shown 3 behaviours exactly once, then the next run should show about 3/10 of
	// a new one.
	once := 0
	for _, plays := range s.behaviours {
		if plays == 1 {
			once++
		}
	}
	// The result is the product of two fractions, each padded with small constants so that it cannot be zero
	// (Laplace smoothing):
	//   - complete/plays, the chance that a run manages to inject all its faults;
	//   - once/plays, the expected number of new behaviours per run.
	return float64(s.complete+1) / float64(s.plays+2) * float64(once+1) / float64(s.plays+1)
}

// choose removes the next scene (a short fault scenario) from ss.pending, and returns it.
//
// The scenes of [Injector.PreferScenes] come first, and then those that have never run. After that, the scenes share
// the time in proportion to their expectedNovelty. So a scene that is twice as likely to show something new gets twice
// the time.
func (ss *sceneScheduler) choose() *scene {
	// Pick the scene that is furthest behind on its share of the time.
	best, least := 0, 0.0
	for i, s := range ss.pending {
		if ss.hasPrecedence(s.name) {
			best = i
			break
		}
		had := 0.0
		if e := ss.played[s.name]; e != nil {
			had = e.took.Seconds() / e.expectedNovelty()
		}
		if i == 0 || had < least {
			best, least = i, had
		}
	}
	chosen := ss.pending[best]
	ss.pending = slices.Delete(ss.pending, best, best+1)
	return chosen
}

func (ss *sceneScheduler) hasPrecedence(name string) bool {
	plays := 0
	if stats := ss.played[name]; stats != nil {
		plays = stats.plays
	}
	return ss.isPreferred != nil && ss.isPreferred(name, plays)
}

// PreferScenes makes the injector play those scenes first for which isPreferred returns true, given their number of
// plays so far.
func (inj *Injector) PreferScenes(isPreferred func(scene string, plays int) bool) {
	inj.scenes.isPreferred = isPreferred
}

// beginScene starts the next scene (a short fault scenario) if one is due. It returns the time at which it
// should be called again.
func (inj *Injector) beginScene(now time.Duration) time.Duration {
	a := &inj.scenes
	if inj.stopped {
		return never
	}
	if a.current != nil && !a.over {
		if !inj.finishScene(now) {
			return now + bindRetryInterval
		}
		inj.updateSceneStats(now)
		a.over = true
	}
	if len(a.pending) == 0 {
		return never
	}
	if a.times[0] > now {
		return a.times[0]
	}
	a.current, a.over = a.choose(), false
	a.began, a.lastActive = now, now
	a.times = a.times[1:]
	if a.played[a.current.name] == nil {
		a.played[a.current.name] = &sceneStats{behaviours: map[behaviour]int{}, guessed: map[history.NodeID]int{}}
	}
	a.played[a.current.name].seen = map[behaviour]bool{}
	for _, s := range a.current.steps {
		s.schedule(now)
		inj.steps = append(inj.steps, s)
	}
	return now
}

// finishScene tries to wrap up the current scene (a short fault scenario), and reports whether the next one may
// begin. It waits for three things in turn:
//
//   - The scene's active faults must be over.
//   - The scene's remaining steps must be triggered. After triggerTimeout, they are dropped.
//   - The store must acknowledge changes again, however long that takes; see Injector.Stalled.
func (inj *Injector) finishScene(now time.Duration) bool {
	a := &inj.scenes
	if inj.anyStep(func(s *step) bool { return s.Scene != "" && s.stage != abandoned && len(s.awaited) == 0 }) {
		a.lastActive = now
		return false
	}
	// Any remaining steps are waiting for an event, such as an election. The event may never come, so wait at
	// most triggerTimeout for it, and then drop the steps.
	waits := inj.anyStep(func(s *step) bool { return s.Scene != "" && s.stage == waiting })
	if waits && now < a.lastActive+triggerTimeout {
		return false
	}

	// A node that does not rejoin gets the store's whole time to recover, because a further fault could hide its failure.
	if inj.anyStep(func(s *step) bool { return s.Scene != "" && len(s.awaited) > 0 && s.awaited[0] == nemesis.Rejoined }) {
		if now >= a.lastActive+inj.service.recoveryTime {
			inj.notify(nemesis.Rejoined, now)
			a.lastActive = now
		}
		return false
	}
	for _, s := range inj.steps {
		if s.Scene != "" && s.stage == waiting {
			s.reset(finished) // its trigger event did not occur
		}
	}
	inj.dropFinished()
	return inj.service.hasRested(now)
}

// updateSceneStats updates the statistics of the scene (a short fault scenario) that has just finished.
func (inj *Injector) updateSceneStats(now time.Duration) {
	a := &inj.scenes
	e := a.played[a.current.name]
	e.plays++
	e.took += now - a.began
	for _, n := range inj.hits[a.current.steps[0].id] {
		e.guessed[n]++
	}
	if !slices.ContainsFunc(a.current.steps, func(s *step) bool { return s.from == 0 || s.missedPoint || s.unanswered }) {
		e.complete++
		inj.reviseSpares()
		a.completed = append(a.completed, a.current.name)
	}
	for seen := range e.seen {
		e.behaviours[seen]++
	}
}

// recordBehaviour notes something that the store did during the current sequence of faults. The scheduler
// favours the sequences that provoke many different behaviours.
//
// event says what happened, such as "read" for a successful read. node is where it happened, or "" if there
// is no single node.
func (inj *Injector) recordBehaviour(event string, node history.NodeID) {
	a := &inj.scenes
	if a.current == nil {
		return
	}
	e := behaviour{event: event}
	for i, s := range a.current.steps {
		if s.stage == inForce {
			e.activeSteps |= 1 << i
			e.hit = e.hit || slices.Contains(inj.hits[s.id], node)
		}
	}
	a.played[a.current.name].seen[e] = true
}

// Played returns the names of the scenes that were played to their end, with every fault in force, in order.
func (inj *Injector) Played() []string { return inj.scenes.completed }

// Bypass describes how the nodes have evaded a network fault of a scene. It returns "" if they have not.
func (inj *Injector) Bypass() string { return inj.scenes.bypass }

// PlayedOut reports whether the schedule consisted of scenes, all of them are over, and the store has served since.
func (inj *Injector) PlayedOut() bool {
	return inj.scenes.over && len(inj.scenes.pending) == 0 && len(inj.steps) == 0
}

// Tried takes the kinds of fault that were planned, and returns those that the run is responsible for. The run
// can pass only if it has tested every kind in the result.
//
// Normally that is all of them. But some schedules deliberately hold more fault sequences than may fit into the
// run. If there was no time for the sequence with a power cut, say, that should not count against the run. So
// for such a schedule, Tried returns only the kinds that the run attempted to inject.
func (inj *Injector) Tried(kinds []string) []string {
	if len(inj.scenes.played) == 0 {
		// This is an ordinary schedule, which is meant to run in full. So every planned kind of fault is
		// required.
		return kinds
	}
	if len(inj.scenes.tried) == 0 {
		// The run attempted no fault at all. The filter below would leave no kind of fault required, and the run
		// would pass without having tested any. Require all the planned kinds instead.
		return kinds
	}
	return slices.DeleteFunc(slices.Clone(kinds), func(kind string) bool { return !inj.scenes.tried[kind] })
}
