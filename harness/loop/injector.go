package loop

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/nemesis"
)

const (
	// faultTimeout bounds one injection and one healing on a real clock.
	faultTimeout = 20 * time.Second
	// A fault that cannot be had when it is due, because nobody knows a leader or the node
	// is still down, is tried again every bindEvery for as long as bindWithin.
	bindEvery  = 100 * time.Millisecond
	bindWithin = 2 * time.Second
	// busyWithin takes the place of bindWithin on a real clock, where a busy machine elects slowly.
	busyWithin = 15 * time.Second
	// What cannot be healed yet, such as a node that cannot join because no majority is
	// there, or one that a busy machine starts slowly, is tried again healEvery after it failed, for
	// as long as healWithin.
	healEvery  = time.Second
	healWithin = 2 * time.Minute
)

// forceAtLeast is how long a fault that came late is in force before a run may end, so that operations meet it.
const forceAtLeast = time.Second

// Injector injects the faults of a schedule when they are due and heals them again. A fault
// counts as in force from the moment its injection was verified until its healing begins.
// As long as it is not healed its damage is there, and other faults are chosen with regard
// to it.
type Injector struct {
	cluster  cluster.Cluster
	recorder Recorder
	seed     uint64
	leader   func() history.NodeID

	planned int     // steps of the schedule; each has a number, from 1
	steps   []*step // not over, in the order of the schedule
	scenes  scenes  // whose steps are not among these before they begin
	nodes   nodes
	applied nemesis.Schedule // what was really in force and is so no longer
	stopped bool             // nothing is begun any more
	frozen  bool             // nothing is healed any more either

	lookEvery time.Duration // at each fault in force; 0 is never
	tell      func(Look) error
	vanished  []string
	missed    []string
	hits      map[int][]history.NodeID // by step
	touched   map[history.NodeID]int   // how often a fault has begun or ended to stop a node, or the like
}

type stage uint8

const (
	waiting stage = iota
	injecting
	inForce
	healing
	unhealed // its healing failed, and is tried again
	lost     // its healing was given up; the damage stays
	over
)

// step is one step of the schedule.
type step struct {
	nemesis.Step
	id    int // from 1
	turn  int // how often it is over
	stage stage
	// awaited are the events that it still waits for, the first of which must not happen before
	// since. Once there is none it is due then.
	awaited nemesis.Events
	since   time.Duration
	at      time.Duration // when the next thing is due: to inject it, or to heal it; never while that goes on
	fault   nemesis.Fault // bound; nil while it waits
	from    time.Duration // when it was seen in force
	seen    time.Duration // when it was seen so last
	looked  time.Duration // when the latest look began
	looking bool          // one looks whether it is still there
	ended   time.Duration // when its healing first began
	until   time.Duration // when its healing is given up; 0 before it failed
	cause   error         // why its latest healing failed
	refused error         // why it could not be had when it was tried last
	late    error         // how its injection has timed out, after which it is tried once more
	retry   bool          // it is to be, as soon as what is left of it is undone
}

var errEnded = errors.New("the time of the faults was over before it could be had")

const never = time.Duration(math.MaxInt64)

// NewInjector returns an injector that asks leader for the node that leads, which may be
// empty. What faults leave open is drawn from the seed and the number of the step, so that
// leaving one step out changes nothing about the others.
func NewInjector(c cluster.Cluster, r Recorder, s nemesis.Schedule, seed uint64, leader func() history.NodeID) *Injector {
	k := &Injector{cluster: c, recorder: r, seed: seed, leader: leader, hits: map[int][]history.NodeID{}, touched: map[history.NodeID]int{}}
	k.scenes.played, k.scenes.tried = map[string]*experience{}, map[string]bool{}
	k.nodes.behind = map[history.NodeID]bool{}
	for _, planned := range s {
		k.Add(planned)
	}
	return k
}

// Add puts one more step at the end of the schedule.
func (k *Injector) Add(s nemesis.Step) {
	k.planned++
	if s.Fault != nil { // else something is expected of this time, nothing is done
		added := &step{Step: s, id: k.planned}
		if s.Scene != "" {
			k.scenes.add(added)
			return
		}
		added.await(k.cluster.Now())
		k.steps = append(k.steps, added)
	}
}

// Shorten lets the step with this number, from 1, be healed at a time, or as soon as it is in
// force. It returns for how long the step is to be in force now, and false where it is not
// waiting for its healing.
func (k *Injector) Shorten(id int, at time.Duration) (lasts time.Duration, ok bool) {
	i := slices.IndexFunc(k.steps, func(s *step) bool { return s.id == id && s.stage <= inForce })
	if i < 0 {
		return 0, false
	}
	s := k.steps[i]
	s.For = 0
	if s.stage == inForce {
		s.For, s.at = max(0, at-s.from), at
	}
	return s.For, true
}

// Due begins what is due and returns when something will be.
func (k *Injector) Due(now time.Duration) (time.Duration, error) {
	if k.frozen {
		return never, nil
	}
	next := k.begin(now)
	for _, s := range k.steps {
		var err error
		switch {
		case s.at > now:
		case s.stage == waiting:
			err = k.inject(s, now)
		default:
			err = k.heal(s, now)
		}
		if err != nil {
			return 0, err
		}
		next = min(next, s.at, k.lookAgain(s, now))
	}
	k.drop()
	return next, nil
}

// drop forgets what is over.
func (k *Injector) drop() {
	k.steps = slices.DeleteFunc(k.steps, func(s *step) bool { return s.stage == over })
}

// inject binds a fault to what is known now and starts to put it in force. Where it cannot
// be had that is tried again, or given up and recorded.
func (k *Injector) inject(s *step, now time.Duration) error {
	k.scenes.tried[s.Fault.Kind()] = true
	bound, err := s.Fault.Bind(k.view(s.id, s.turn))
	switch {
	case err == nil:
		s.fault, s.stage, s.Led, s.Begun = bound, injecting, k.leader(), now
		k.hits[s.id] = nemesis.HitBy(bound)
		k.touch(bound)
		s.at = never
		if err := k.recorder.Begin(s.id, bound.Kind(), bound.String(), now); err != nil {
			return err
		}
		k.act("inject", s, s.injectSeen, func(saw string, failure error) error { return k.injected(s, saw, failure) })
		k.Happened(nemesis.OfStep(s.id, nemesis.Begins), now)
	case k.waits(s, now):
		s.at, s.refused = now+bindEvery, err
	default:
		k.miss(s, err)
		k.end(s)
		return k.recorder.Inject(s.id, s.Fault.Kind(), s.Fault.String(), s.Fault, err, now)
	}
	return nil
}

// waits reports whether a fault that cannot be had yet is tried again. On a real clock the time for that begins only when
// no other fault holds any node: a busy machine heals late, and a fault that meets the one before is not to be lost.
func (k *Injector) waits(s *step, now time.Duration) bool {
	if k.lookEvery == 0 {
		return now < s.since+bindWithin
	}
	if k.any(func(other *step) bool { return other.fault != nil && other.stage != lost }) {
		s.since = now
	}
	return now < s.since+busyWithin
}

// Owes reports whether a fault of one of these kinds is due or on its way in, and none of the kind has been in force yet.
func (k *Injector) Owes(kinds []string) bool {
	now, had := k.cluster.Now(), k.applied.Kinds()
	for _, s := range k.steps {
		if s.stage == inForce && now-s.from >= min(s.For, forceAtLeast) {
			had = append(had, s.fault.Kind())
		}
	}
	return k.any(func(s *step) bool {
		due := s.stage == waiting && len(s.awaited) == 0 && s.since <= now || s.stage == injecting || s.stage == inForce || s.retry
		return due && slices.Contains(kinds, s.Fault.Kind()) && !slices.Contains(had, s.Fault.Kind())
	})
}

// touch notes that a fault stops nodes, or the like, or does so no longer.
func (k *Injector) touch(f nemesis.Fault) {
	for _, n := range f.Damage().Nodes {
		k.touched[n]++
	}
}

// Touched returns a number that is another one after a fault has begun or ended to stop the node, or the
// like, and whether one does now.
func (k *Injector) Touched(n history.NodeID) (times int, now bool) {
	return k.touched[n], k.any(func(s *step) bool { return s.fault != nil && slices.Contains(s.fault.Damage().Nodes, n) })
}

// view returns what step id is bound to now. turn is how often the step has been over.
func (k *Injector) view(id, turn int) nemesis.View {
	v := nemesis.View{Nodes: k.cluster.Nodes(), Leader: k.leader(), Rand: rand.New(rand.NewPCG(k.seed, uint64(id)+uint64(turn)<<32))}
	v.Hit = func(step int) []history.NodeID { return k.hits[step] }
	for _, other := range k.steps {
		if other.fault != nil {
			v.Held = append(v.Held, other.fault.Damage())
		}
	}
	return v
}

// Refuses says why a fault could not be had now, if so.
func (k *Injector) Refuses(f nemesis.Fault) error {
	_, err := f.Bind(k.view(k.planned+1, 0))
	return err
}

// injected records a fault that is in force, or undoes what a failed injection left.
func (k *Injector) injected(s *step, saw string, failure error) error {
	now := k.cluster.Now()
	if err := k.recorder.Inject(s.id, s.fault.Kind(), s.fault.String(), s.fault, failure, now); err != nil {
		return err
	}
	if err := k.told(s, nemesis.InForce, saw, failure); err != nil {
		return err
	}
	if failure != nil {
		s.failed(failure)
		if !s.retry {
			k.miss(s, failure)
		}
		s.stage, s.at = unhealed, now
		return nil
	}
	s.stage, s.from, s.seen, s.looked, s.looking, s.at = inForce, now, now, now, false, now+s.For
	k.Happened(nemesis.OfStep(s.id, nemesis.Holds), now)
	return nil
}

// heal starts to undo a fault.
func (k *Injector) heal(s *step, now time.Duration) error {
	if err := k.ends(s, now); err != nil {
		return err
	}
	if s.until == 0 {
		s.ended = now
	}
	s.stage, s.at = healing, never
	k.act("heal", s, s.healSeen, func(saw string, failure error) error { return k.healed(s, saw, failure) })
	return nil
}

// ends records that a fault is not certain to be in force any longer, if it was.
func (k *Injector) ends(s *step, now time.Duration) error {
	if s.stage != inForce {
		return nil
	}
	k.applied = append(k.applied, s.inForceUntil(now))
	k.Happened(nemesis.OfStep(s.id, nemesis.Ends), now)
	return k.recorder.Heal(s.id, s.fault.Kind(), s.fault.String(), s.fault, nil, now)
}

// healed forgets a fault, or arranges for its healing to be tried again.
func (k *Injector) healed(s *step, saw string, failure error) error {
	now := k.cluster.Now()
	if err := k.told(s, nemesis.Healed, saw, failure); err != nil {
		return err
	}
	switch {
	case failure == nil && s.retry && !k.stopped:
		k.touch(s.fault)
		s.again(now)
	case failure == nil:
		k.touch(s.fault)
		k.end(s)
		k.Happened(nemesis.OfStep(s.id, nemesis.Over), now)
		k.drop()
	case s.until == 0:
		s.until = now + healWithin
		fallthrough
	case now < s.until:
		s.stage, s.at, s.cause = unhealed, now+healEvery, failure
	default:
		s.stage = lost
		s.cause = failure
		return k.recorder.Heal(s.id, s.fault.Kind(), s.fault.String(), s.fault, failure, now)
	}
	return nil
}

// act runs an action for a fault, alongside the operations, and passes what it saw to done.
func (k *Injector) act(what string, s *step, do func(context.Context, cluster.Cluster) (string, error), done func(saw string, failure error) error) {
	saw := ""
	k.cluster.Act(&cluster.Action{
		Name: what + " " + s.fault.String(), Timeout: faultTimeout,
		Do: func(ctx context.Context) (err error) {
			if saw, err = do(ctx, k.cluster); err != nil && ctx.Err() != nil && !errors.Is(err, ctx.Err()) {
				err = fmt.Errorf("%w (%w)", err, ctx.Err())
			}
			return err
		},
		Done: func(failure error) error { return done(saw, failure) },
	})
}

// Stop drops the steps not begun and makes every fault in force due for healing.
func (k *Injector) Stop() {
	k.stopped = true
	for _, s := range k.steps {
		switch s.stage {
		case waiting:
			if s.turn == 0 && s.Scene == "" {
				k.miss(s, s.unbegun())
			}
			s.stage = over
		case injecting:
			s.For = 0
		case inForce:
			s.at = 0
		}
	}
	k.drop()
}

// Freeze leaves everything as it is, for good.
func (k *Injector) Freeze() { k.frozen = true }

// End freezes a cluster whose actions have been stopped, and records that no fault is
// certain to be in force any longer.
func (k *Injector) End() error {
	k.Freeze()
	now := k.cluster.Now()
	var failures []error
	for _, s := range k.steps {
		failures = append(failures, k.ends(s, now))
	}
	k.steps = nil
	return errors.Join(failures...)
}

// Settled reports whether no fault is on its way in or out.
func (k *Injector) Settled() bool {
	return !k.any(func(s *step) bool { return s.stage == injecting || s.stage == healing })
}

// Idle reports whether no fault is in force, on its way in, or on its way out.
func (k *Injector) Idle() bool {
	return !k.any(func(s *step) bool { return s.stage > waiting && s.stage < lost })
}

func (k *Injector) any(is func(*step) bool) bool { return slices.ContainsFunc(k.steps, is) }
