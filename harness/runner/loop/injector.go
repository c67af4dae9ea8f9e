package loop

import (
	"time"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/nemesis"
)

// Injector is a Task that injects the faults of a schedule when they are due, and later heals them.
//
// A fault is "in force" from the moment its injection is confirmed until its healing begins. Until its
// healing has finished, a fault also limits which nodes other faults may target.
type Injector struct {
	cluster cluster.Cluster
	planned int // the number of steps in the schedule, which are numbered from 1

	// The injector only connects these parts, and answers questions about them.
	faults  *lifecycle   // takes each step from its trigger to its healing
	scenes  *scenePlayer // holds each scene's steps until the scene begins
	loads   *loads       // says which requests the nodes get under the faults
	service *service     // watches whether the store serves
	nodes   pollState    // detects events in the nodes' status
}

// NewInjector returns an Injector for schedule s. The leader function returns the current leader, or "" if the leader
// is unknown. Each step derives its random choices from the seed and the step's number, so omitting one step does not
// change the choices of the other steps.
func NewInjector(
	c cluster.Cluster, r Recorder, s nemesis.Schedule, seed uint64, leader func() history.NodeID,
) *Injector {
	service := &service{recoveryTime: defaultRecoveryTime, nodes: map[history.NodeID]nodeService{}}
	faults := &lifecycle{
		cluster: c, recorder: r, seed: seed, leader: leader, service: service,
		triedKinds: map[string]bool{}, faultEvents: map[history.NodeID]int{},
	}
	inj := &Injector{
		cluster: c, faults: faults, service: service,
		scenes: &scenePlayer{
			runner: faults, service: service, takeovers: &faults.takeovers, fillUntil: never,
			queue: sceneQueue{stats: map[string]*sceneStats{}},
		},
		loads: &loads{steps: faults.unfinishedSteps, leader: leader, refusesWrites: map[*attempt]bool{}},
		nodes: pollState{last: map[history.NodeID]uint64{}, behind: map[history.NodeID]bool{}},
	}
	faults.guessLeader, faults.onHeal = inj.scenes.guessLeader, inj.loads.noteHealing

	for _, planned := range s {
		inj.Add(planned)
	}
	return inj
}

// SetAdmission makes the injector ask admit before a fault begins, and drop the step if the answer is false. A nil
// function admits every fault.
func (inj *Injector) SetAdmission(admit func() bool) { inj.faults.admit = admit }

// OnFaults sets a callback that gets all faults in force, whenever one has come into force or begins to be healed.
func (inj *Injector) OnFaults(note func(inForce nemesis.Schedule, now time.Duration)) {
	inj.faults.onFaults = note
}

// Add appends a step to the schedule.
func (inj *Injector) Add(s nemesis.Step) {
	inj.planned++
	added := &step{Step: s, id: inj.planned}

	switch {
	case s.Fault == nil: // the step only carries expectations
	case s.Scene != "":
		inj.scenes.queue.add(added)
	default:
		inj.faults.start(added, inj.cluster.Now())
	}
}

// Shorten reschedules a fault to heal at the given time, and returns the fault's new duration. id is the
// number of the fault's step, from 1. A fault that is not yet in force will instead heal right after its
// injection.
//
// The boolean result is false if there is no such step, or if the fault has already ended or failed.
func (inj *Injector) Shorten(id int, at time.Duration) (lasts time.Duration, ok bool) {
	for _, s := range inj.faults.steps {
		if s.id == id && s.stage <= inForce {
			s.shorten(at)
			return s.For, true
		}
	}
	return 0, false
}

// Due implements Task. It starts every scene, injection, healing and probe whose time has come, and returns the time
// at which it should be called again.
func (inj *Injector) Due(now time.Duration) (time.Duration, error) {
	if inj.faults.frozen {
		return never, nil
	}

	nextScene := never
	if !inj.faults.stopped {
		nextScene = inj.scenes.advance(now)
	}

	nextStep, err := inj.faults.advance(now)
	return min(nextScene, nextStep), err
}

// Happened notifies the steps that wait for e. Steps that become due start at the next call of Due.
func (inj *Injector) Happened(e nemesis.Event, now time.Duration) {
	if e.Step() == 0 && e != nemesis.Write {
		inj.scenes.recordBehaviour(string(e), "")
	}
	inj.faults.notify(e, now)
}

// observe implements opObserver. A completed operation shows how the store behaves under the current faults, which
// guides the choice of later scenes. A write may also begin or end a fault.
func (inj *Injector) observe(op history.Op) {
	inj.service.observe(op)
	if op.Outcome == history.OK {
		inj.scenes.recordBehaviour(string(op.In.F), op.Node)
		inj.scenes.checkGuess(op)
	}

	if op.Wrote() {
		inj.faults.notify(nemesis.Write, op.End)
	}
	inj.faults.watchForTakeover(op)
	inj.loads.watchStrandedWrites(op)
}

// Stop begins to wind down the schedule. It discards the steps that have not begun, and makes every fault
// that is in force due for healing at once.
func (inj *Injector) Stop() { inj.faults.stop() }

// Freeze permanently stops all injection and healing. Active faults stay in place.
func (inj *Injector) Freeze() { inj.faults.freeze() }

// End permanently stops all injection and healing. For each fault that is in force, it records an end in the
// history, but it does not heal the fault. It also records each fault whose injection has begun, as not confirmed.
//
// The caller must first make sure that no injection, healing or probe is still running on the cluster.
func (inj *Injector) End() error { return inj.faults.end() }
