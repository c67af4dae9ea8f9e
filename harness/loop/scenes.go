package loop

import (
	"slices"
	"time"

	"senkei/history"
	"senkei/nemesis"
)

// A plan may have more scenes than a run has time for. The next one begins when the one before is over and clients are
// served again, and is one of those that still promise most.

const (
	// momentWithin is how long a scene may wait for its moment while no fault of it is in force: as long as an election
	// takes on a busy machine.
	momentWithin = 5 * time.Second
	// servedWithin bounds the wait for a store that serves nobody any more. A fault may wake it up.
	servedWithin = 15 * time.Second
)

// scenes tracks the scenes of a plan.
type scenes struct {
	times  []time.Duration // before which the first, the second, … must not begin
	coming []*scene        // in the order of the plan
	played map[string]*experience

	tried map[string]bool // kinds of faults whose moment came

	on     *scene // nil before the first
	began  time.Duration
	busy   time.Duration // when a fault of it was seen last, or was due
	served int           // operations since it began that succeeded, less those that did not
}

// scene is one scene of the plan.
type scene struct {
	name  string
	at    time.Duration
	steps []*step
}

// experience is what came of the plays of one scene.
type experience struct {
	plays   int
	whole   int // of these, in how many each of its faults was in force
	took    time.Duration
	effects map[effect]int  // in how many plays each was seen
	seen    map[effect]bool // in the play that goes on
}

// effect is something that happened while certain faults of a scene were in force.
type effect struct {
	force uint   // a bit for each
	what  string // an event of the cluster, or the function of an operation that succeeded
	hit   bool   // by a node that one of them was aimed at
}

// add keeps a step for the time when its scene is chosen.
func (a *scenes) add(s *step) {
	if n := len(a.coming); n == 0 || a.coming[n-1].at != s.At {
		a.coming = append(a.coming, &scene{name: s.Scene, at: s.At})
		a.times = append(a.times, s.At)
	}
	if s.After[0] == nemesis.Event(s.At.String()) {
		s.After = s.After[1:] // the run says when
	}
	last := a.coming[len(a.coming)-1]
	last.steps = append(last.steps, s)
}

// promise estimates how many effects the next play shows that none before has: as many as each play so far has shown
// that no other did (Good and Turing), if the moments of the scene come again as often as they did. Neither is ever taken
// for impossible (Laplace).
func (e *experience) promise() float64 {
	once := 0
	for _, plays := range e.effects {
		if plays == 1 {
			once++
		}
	}
	return float64(e.whole+1) / float64(e.plays+2) * float64(once+1) / float64(e.plays+1)
}

// serve counts how an operation ended.
func (a *scenes) serve(o history.Outcome) {
	if o == history.OK {
		a.served++
	} else {
		a.served--
	}
}

// choose takes the scene out of the plan that has had the least time for what it still promises. All that were never
// played come first.
func (a *scenes) choose() *scene {
	best, least := 0, 0.0
	for i, s := range a.coming {
		had := 0.0
		if e := a.played[s.name]; e != nil {
			had = e.took.Seconds() / e.promise()
		}
		if i == 0 || had < least {
			best, least = i, had
		}
	}
	chosen := a.coming[best]
	a.coming = slices.Delete(a.coming, best, best+1)
	return chosen
}

// begin lets the next scene begin when it is time for that.
func (k *Injector) begin(now time.Duration) time.Duration {
	a := &k.scenes
	if k.stopped || len(a.coming) == 0 {
		return never
	}
	if a.times[0] > now {
		return a.times[0]
	}
	if a.on != nil && !k.sceneOver(now) {
		return now + bindEvery
	}
	k.note(now)
	a.on, a.began, a.busy, a.served = a.choose(), now, now, 0
	a.times = a.times[1:]
	if a.played[a.on.name] == nil {
		a.played[a.on.name] = &experience{effects: map[effect]int{}}
	}
	a.played[a.on.name].seen = map[effect]bool{}
	for _, s := range a.on.steps {
		s.await(now)
		k.steps = append(k.steps, s)
	}
	return now
}

// sceneOver reports whether nothing is left of the scene and clients are served again: most of what they have asked for since
// it began has succeeded.
func (k *Injector) sceneOver(now time.Duration) bool {
	a := &k.scenes
	if k.any(func(s *step) bool { return s.Scene != "" && s.stage != lost && len(s.awaited) == 0 }) {
		a.busy = now
		return false
	}
	waits := k.any(func(s *step) bool { return s.Scene != "" && s.stage == waiting })
	if waits && now < a.busy+momentWithin {
		return false
	}
	for _, s := range k.steps {
		if s.Scene != "" && s.stage == waiting {
			s.stage = over // its moment does not come
		}
	}
	k.drop()
	return a.served > 0 || now >= a.busy+servedWithin
}

// note adds what the latest scene has shown to what is known of it.
func (k *Injector) note(now time.Duration) {
	a := &k.scenes
	if a.on == nil {
		return
	}
	e := a.played[a.on.name]
	e.plays++
	e.took += now - a.began
	if !slices.ContainsFunc(a.on.steps, func(s *step) bool { return s.from == 0 }) {
		e.whole++
	}
	for seen := range e.seen {
		e.effects[seen]++
	}
}

// shows notes an effect of the scene that goes on, by a node if there is one.
func (k *Injector) shows(what string, by history.NodeID) {
	a := &k.scenes
	if a.on == nil {
		return
	}
	e := effect{what: what}
	for i, s := range a.on.steps {
		if s.stage == inForce {
			e.force |= 1 << i
			e.hit = e.hit || slices.Contains(k.hits[s.id], by)
		}
	}
	a.played[a.on.name].seen[e] = true
}

// Tried returns the kinds that the run should have had. In a plan of scenes, a kind counts only if its scene
// was played and its moment came. If that holds for no kind, all count.
func (k *Injector) Tried(kinds []string) []string {
	if len(k.scenes.played) == 0 || len(k.scenes.tried) == 0 {
		return kinds
	}
	return slices.DeleteFunc(slices.Clone(kinds), func(kind string) bool { return !k.scenes.tried[kind] })
}
