package loop

import (
	"math/rand/v2"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/nemesis"
)

// This file binds faults: it replaces a target such as "leader" by the names of nodes.

const (
	// Binding can fail when the fault is due, for example because no leader is known or the target is still down. It
	// is then retried every bindRetryInterval for up to bindTimeout.
	bindRetryInterval = 100 * time.Millisecond
	bindTimeout       = 2 * time.Second
	// liveBindTimeout replaces bindTimeout on a real clock, because elections are slow on a busy machine.
	liveBindTimeout = 15 * time.Second
)

// bindStep chooses the targets of the step's fault.
func (lc *lifecycle) bindStep(s *step, now time.Duration) (nemesis.Fault, error) {
	view := lc.view(s.id, s.repetition, s.trigger.node)
	if _, err := cluster.As[cluster.Observer](lc.cluster); err != nil {
		view.Leader = lc.guessLeader(s, view)
	}

	bound, err := lc.bind(s.Fault, view)

	// Another fault may be occupying the nodes that we need, and on a busy machine that fault can take long to heal. So
	// liveBindTimeout counts only from the moment when no other fault is active.
	if err != nil && lc.mayAwaitOtherFaults(s) && lc.anyStep((*step).isActive) {
		s.waitStart = now
	}
	return bound, err
}

// bind chooses the targets of f, within the store's budget.
func (lc *lifecycle) bind(f nemesis.Fault, v nemesis.View) (nemesis.Fault, error) {
	if lc.isCrashStop() {
		return nemesis.BindCrashStop(f, v)
	}
	return f.Bind(v)
}

// shouldRetryBind reports whether to try again after the step has found no targets.
func (lc *lifecycle) shouldRetryBind(s *step, bindErr error, now time.Duration) bool {
	timeout := bindTimeout
	if lc.mayAwaitOtherFaults(s) {
		timeout = liveBindTimeout
	}
	return now < s.waitStart+timeout && !lc.isRuledOutByCrashStop(bindErr)
}

// mayAwaitOtherFaults reports whether the step may wait for other faults to free its targets. A goroutine that it holds
// may be just what those faults wait for.
func (lc *lifecycle) mayAwaitOtherFaults(s *step) bool {
	return !lc.isSimulator() && !s.holdsGoroutine()
}

// view returns the cluster's current state, from which a step's fault chooses its targets.
//
// The view includes a random source, seeded from lc.seed, the step's id and the repetition number. Each
// repetition of each step thus makes independent choices. Changing this formula would change the targets of
// every existing seed.
//
// trigger is the node that triggered the step, or "". A fault that is restarting that node no longer occupies its targets.
func (lc *lifecycle) view(id, repetition int, trigger history.NodeID) nemesis.View {
	v := nemesis.View{
		Nodes: lc.cluster.Nodes(), Roles: cluster.RolesOf(lc.cluster), Leader: lc.leader(),
		Crashed: lc.crashedNodes(), Hit: lc.targetsOfStep, Trigger: trigger,
		Rand: rand.New(rand.NewPCG(lc.seed, uint64(id)+uint64(repetition)<<32)),
	}
	if reporter, err := cluster.As[cluster.MemberReporter](lc.cluster); err == nil {
		v.VotersMin = reporter.VotersMin()
	}
	if slices.Contains(v.Crashed, v.Leader) {
		v.Leader = "" // its successor has yet to be seen
	}

	for _, other := range lc.steps {
		if other.isUnderWay() && !other.isRestarting(trigger) {
			v.Held = append(v.Held, other.attempt.fault.Damage())
			if down := other.attempt.restarts.down; len(down) > 0 {
				v.Held = append(v.Held, nemesis.Damage{Nodes: down})
			}
		}
	}
	return v
}

// Refuses returns the reason why the fault f could not be injected right now, such as a lack of suitable
// target nodes. It returns nil if there is no such reason. It injects nothing.
func (inj *Injector) Refuses(f nemesis.Fault) error {
	_, err := inj.faults.bind(f, inj.faults.view(inj.planned+1, 0, ""))
	return err
}
