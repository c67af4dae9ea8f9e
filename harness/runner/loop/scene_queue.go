package loop

import (
	"math"
	"slices"
	"time"

	"senkei/history"
	"senkei/nemesis"
)

// This file decides which scene comes next; see [sceneQueue.nextIndex]. It uses three terms:
//
//   - The plan is the run's fault schedule. nemesis/scenes/default_mix.go lists the scenes of the default plan, in order.
//   - A scene is a short sequence of faults with a name, such as "pause the leader, then cut it off".
//   - A play is one execution of a scene.

// sceneQueue holds the plays that have not begun. A plan may have more of them than a run has time for, so they do not
// simply come in order.
type sceneQueue struct {
	pending []*play                // in plan order
	times   []time.Duration        // times[i] is the earliest start of the i-th remaining play, of any scene
	stats   map[string]*sceneStats // by name, for each scene of the plan

	prioritize func(scene string, tally SceneTally) Priority // see Injector.PrioritizeScenes; may be nil
}

// A Priority says how soon a run needs the next play of a scene. The highest comes first.
type Priority int

const (
	// Optional plays only fill the time that is left.
	Optional Priority = iota
	// Preferred plays are the best way to fill that time, but the run does not wait for them.
	Preferred
	// Repeat is for the further tries of a scene, which wait until all scenes have had their turn.
	Repeat
	// FirstRound is for a scene that has yet to have its turn.
	FirstRound
	// Basic is for the scenes that even the shortest run needs.
	Basic
)

// SceneTally sums up the finished plays of one scene.
type SceneTally struct {
	Plays    int
	Complete int // plays in which every fault took effect
	Took     time.Duration
}

// play is a group of steps in the plan that are scheduled as a unit.
type play struct {
	scene string
	steps []*step

	began      time.Duration
	lastActive time.Duration      // the last time that one of its faults was active or due
	isOver     bool               // its steps have ended, and the store has served since
	seen       map[behaviour]bool // the behaviours that it has shown
	// missedLeader is set if the store did not falter when the first fault came into force.
	missedLeader bool
}

// sceneStats records the results of all finished plays of one scene.
type sceneStats struct {
	SceneTally
	misaimed   int                    // plays that began with a fault on a node that was wrongly taken for the leader
	behaviours map[behaviour]int      // the number of plays that showed each behaviour
	guessed    map[history.NodeID]int // how many plays began with a fault on each node; see service.guessLeader
}

// A behaviour is something that the store did during a scene, such as "a read succeeded on
// the partitioned node while the partition was in force".
//
// The more distinct behaviours a scene produces, the more the queue favours it.
type behaviour struct {
	activeSteps uint   // one bit per step whose fault was in force
	event       string // a cluster event, or the type of a successful operation, such as a read
	hit         bool   // whether the event occurred on a node that one of those faults hit
}

// nextIndex returns the index in q.pending of the play that comes next. Among equals, the plan's order decides. The plan
// has each scene once before it repeats any.
//
// lacksFailover is set if the store seems unable to replace its leader.
func (q *sceneQueue) nextIndex(lacksFailover bool) int {
	// Scenes that are all about elections can show little of such a store, so every other scene gets its play first.
	if lacksFailover {
		isPromising := func(p *play) bool { return q.stats[p.scene].Plays == 0 && !p.needsElections() }
		if i := slices.IndexFunc(q.pending, isPromising); i >= 0 {
			return i
		}
	}

	// First come the plays that the run still needs; see harness/runner/scene_order.go.
	if next, priority := q.mostUrgent(); priority > Optional {
		return next
	}

	// Otherwise the scenes share the time in proportion to their expected novelty, and the one that is furthest behind
	// comes next. That is a scene that has not been played yet, if there is one.
	//
	// Say A has had 6 s and should show 0.6 new behaviours, while B has had 4 s and should show 0.2. A comes next,
	// because 6/0.6 is less than 4/0.2.
	next, leastUsed := 0, math.Inf(1)
	for i, p := range q.pending {
		stats := q.stats[p.scene]
		shareUsed := stats.Took.Seconds() / stats.expectedNovelty()
		if shareUsed < leastUsed {
			next, leastUsed = i, shareUsed
		}
	}
	return next
}

// mostUrgent returns the highest priority of a pending play, and the index in q.pending of a play that has it. That is the
// first one, but repeats share their time evenly, because the run may end before it has played them all.
func (q *sceneQueue) mostUrgent() (index int, highest Priority) {
	if q.prioritize == nil {
		return 0, Optional
	}

	for i, p := range q.pending {
		stats := q.stats[p.scene]
		priority := q.prioritize(p.scene, stats.SceneTally)
		isOwedTime := priority == Repeat && highest == Repeat && stats.Took < q.stats[q.pending[index].scene].Took
		if priority > highest || isOwedTime {
			index, highest = i, priority
		}
	}
	return index, highest
}

// needsElections reports whether the play is a series of takeovers, each of which builds on the one before.
func (p *play) needsElections() bool {
	takeovers := 0
	for _, s := range p.steps {
		if s.awaitsTakeover() && !s.testsMajority() {
			takeovers++
		}
	}
	return takeovers > 1
}

// expectedNovelty estimates how many new behaviours we would see if we played this scene once more. An
// example of a behaviour is "a read succeeded on the partitioned node". The result is always above zero.
func (s *sceneStats) expectedNovelty() float64 {
	// We use the Good-Turing estimate, which says that behaviours seen only once are a sign of more to discover.
	// For example, if 10 plays have shown 3 behaviours exactly once, then the next play should show about 3/10 of
	// a new one.
	once := 0
	for _, plays := range s.behaviours {
		if plays == 1 {
			once++
		}
	}

	// The result is the product of two fractions, each padded with small constants so that it cannot be zero
	// (Laplace smoothing):
	//   - complete/plays, the chance that a play manages to inject all its faults;
	//   - once/plays, the expected number of new behaviours per play.
	return float64(s.Complete+1) / float64(s.Plays+2) * float64(once+1) / float64(s.Plays+1)
}

// add queues a step that belongs to a scene. The steps of one play must be added consecutively.
func (q *sceneQueue) add(s *step) {
	if q.stats[s.Scene] == nil {
		q.stats[s.Scene] = &sceneStats{behaviours: map[behaviour]int{}, guessed: map[history.NodeID]int{}}
	}

	// Each step's At field holds the planned start of its whole play, so a different value means a new play.
	if n := len(q.pending); n == 0 || q.pending[n-1].steps[0].At != s.At {
		q.pending = append(q.pending, &play{scene: s.Scene, seen: map[behaviour]bool{}})
		q.times = append(q.times, s.At)
	}

	if s.After[0] == nemesis.Event(s.At.String()) {
		s.After = s.After[1:] // the scenePlayer decides the start time instead
	}
	last := q.pending[len(q.pending)-1]
	last.steps = append(last.steps, s)
}

// nextTime returns the earliest start of the next play, or never if none is left.
func (q *sceneQueue) nextTime() time.Duration {
	if len(q.pending) == 0 {
		return never
	}
	return q.times[0]
}

// pop removes the next play from the queue, and returns it.
func (q *sceneQueue) pop(lacksFailover bool) *play {
	i := q.nextIndex(lacksFailover)
	next := q.pending[i]
	q.pending, q.times = slices.Delete(q.pending, i, i+1), q.times[1:]
	return next
}

// recordPlay updates the statistics with a play that has just finished.
func (q *sceneQueue) recordPlay(p *play, now time.Duration) {
	stats := q.stats[p.scene]
	stats.Plays++
	stats.Took += now - p.began
	for seen := range p.seen {
		stats.behaviours[seen]++
	}
	if first := p.steps[0].attempt; first != nil {
		for _, n := range first.targets {
			stats.guessed[n]++
		}
	}
	if first := p.steps[0]; p.missedLeader && first.hasTarget(first.Guess) {
		stats.misaimed++
	}

	if !p.isComplete() {
		return
	}
	stats.Complete++

	// The scene's spare plays were planned only in case the guess at the leader was wrong.
	if !p.missedLeader {
		q.pending = slices.DeleteFunc(q.pending, func(later *play) bool { return later.scene == p.scene && later.steps[0].Spare })
	}
}

// isComplete reports whether every fault of the play took effect.
func (p *play) isComplete() bool {
	return !slices.ContainsFunc(p.steps, func(s *step) bool { return s.attempt == nil || !s.attempt.hasFired() })
}

// PrioritizeScenes makes the injector choose each play by the priority of its scene.
func (inj *Injector) PrioritizeScenes(prioritize func(scene string, tally SceneTally) Priority) {
	inj.scenes.queue.prioritize = prioritize
}
