package loop

import (
	"cmp"
	"errors"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/nemesis"
)

// This file watches whether the store serves, so that the store sets the tempo of the scenes.

const (
	// defaultRecoveryTime is how long a store may take to serve after a scene, unless SetRecoveryTime is called.
	defaultRecoveryTime = time.Minute
	// Between two scenes, the store serves undisturbed for as long as it took to recover, within these bounds. A
	// slow store thus still does some work.
	restTimeMin, restTimeMax = 500 * time.Millisecond, 10 * time.Second
	// hurriedRestTimeMax bounds the rest while scenes are waiting that the run needs. The rest is then also halved.
	hurriedRestTimeMax = 1500 * time.Millisecond
	// assumedOutage is how long a store is taken not to serve after a fault, if no operation shows it.
	assumedOutage = time.Second
)

// service records when the store acknowledged changes.
type service struct {
	recoveryTime time.Duration
	// calmSince is when the latest healing ended. For a healing that was abandoned, it is when that began.
	calmSince time.Duration
	// servedSince is the end of the first acknowledged change that began after calmSince, or 0 if there is none.
	servedSince time.Duration
	changes     int  // how many were acknowledged
	noisy       bool // see Injector.SetNoisy
	nodes       map[history.NodeID]nodeService
}

// nodeService describes the requests that one node has served.
type nodeService struct {
	last    time.Duration // when the latest change ended
	ordinal int           // of the latest change, among those of all nodes
	// Waiting only ever adds to a latency, so the least one tells best how far a request had to travel.
	fastestChange, fastestRead time.Duration
	changes, reads             logLatencies  // of the requests since service.servedSince
	measuredSince              time.Duration // the value of service.calmSince that they belong to
}

func (s *service) observe(op history.Op) {
	isRead := op.Outcome == history.OK && op.In.F == history.Read
	if !isRead && !op.Wrote() {
		return
	}
	n, took := s.nodes[op.Node], op.End-op.Start
	isTypical := s.servedSince > 0 && op.Start >= s.servedSince // it did not wait for a recovery
	if isRead {
		if isTypical {
			n.reads.add(took)
		}
		n.fastestRead = min(cmp.Or(n.fastestRead, took), took)
		s.nodes[op.Node] = n
		return
	}
	if n.measuredSince != s.calmSince { // the leader may be another by now
		n = nodeService{measuredSince: s.calmSince}
	}
	if isTypical {
		n.changes.add(took)
	}
	s.changes++
	n.last, n.ordinal, n.fastestChange = op.End, s.changes, min(cmp.Or(n.fastestChange, took), took)
	s.nodes[op.Node] = n
	if s.servedSince == 0 && op.Start >= s.calmSince {
		s.servedSince = op.End
	}
}

// noteCalm records that a fault was over at the given time.
func (s *service) noteCalm(at time.Duration) {
	if at > s.calmSince {
		s.calmSince, s.servedSince = at, 0
	}
}

// hasRested reports whether the store has been serving for long enough since the latest fault.
func (s *service) hasRested(now time.Duration, isHurried bool) bool {
	rest := min(max(s.servedSince-s.calmSince, restTimeMin), restTimeMax)
	if isHurried {
		rest = min(rest/2, hurriedRestTimeMax)
	}
	return s.servedSince > 0 && now >= s.servedSince+rest
}

// AssumeService takes the place of an acknowledged change, in a run whose requests the loop does not see. It must be
// called periodically. hasRecovered reports whether the nodes have followed one leader since the given time.
func (inj *Injector) AssumeService(now time.Duration, hasRecovered func(since time.Duration) bool) {
	s := inj.service
	if s.servedSince == 0 && now >= s.calmSince+assumedOutage && hasRecovered(s.calmSince) {
		s.servedSince = now
	}
	s.changes++
	inj.Happened(nemesis.Write, now)
}

// SetRecoveryTime sets how long the store may take to serve again after a scene.
func (inj *Injector) SetRecoveryTime(d time.Duration) { inj.service.recoveryTime = d }

// Stalled reports whether the store has acknowledged no change since the latest scene, for the whole of its recovery
// time. No further scene begins then, because a restart could hide the failure. since is when the faults were over.
func (inj *Injector) Stalled() (since time.Duration, stalled bool) {
	return inj.service.calmSince, inj.hasNotServedFor(inj.service.recoveryTime)
}

// LostANode reports whether a scene is over, but has left a node that exits whenever it is started.
func (inj *Injector) LostANode() bool {
	return inj.faults.anyStep(func(s *step) bool {
		return s.Scene != "" && s.stage == abandoned && errors.Is(s.attempt.healErr, cluster.ErrExited)
	})
}

// hasNotServedFor reports whether the latest scene has been over for d, and the store has acknowledged no change since.
func (inj *Injector) hasNotServedFor(d time.Duration) bool {
	s := inj.service
	overdue := s.servedSince == 0 && inj.cluster.Now() >= s.calmSince+d
	return overdue && inj.scenes.current != nil && inj.Idle()
}
