package hunt

import (
	"cmp"
	"math/rand/v2"
	"time"

	"senkei/harness"
	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/internal/run/systems"
	"senkei/nemesis"
	"senkei/nemesis/scenes"
)

// This file turns attacks into faults.

// schedule returns the faults of a run that plays attacks. If one of them is impossible, the error says why. A follower
// that is to need a snapshot stays away for snapshotTime, unless that is 0.
func (h *Hunt) schedule(t harness.Test, attacks []*Attack, snapshotTime time.Duration) (nemesis.Schedule, error) {
	kinds := systems.FaultKinds(h.System)

	// The description's own faults have no scenes, so they are drawn as with --nemesis.
	if attacks[0].kind != "" {
		for _, a := range attacks {
			t.Nemesis = append(t.Nemesis, a.kind)
		}
		return harness.Plan(t, kinds, h.offers)
	}

	rng := rand.New(rand.NewPCG(t.Seed, 3)) // the seed's stream for faults; see harness.Plan
	profile := nemesis.Profile{
		Nodes: t.Nodes, Roles: t.Roles, Kinds: kinds, Offers: h.offers, Hold: time.Duration(t.Hold), Skip: t.Skip,
		CrashStop: h.isCrashStop, MajorityServes: t.MajorityServes, Recover: t.RecoveryTime(),
		KeepsNothing: t.Crash == record.KeepsNothing, OpTimeout: time.Duration(t.OpTimeout), SlowsDisks: true,
	}
	var s nemesis.Schedule
	for i, a := range attacks {
		if a.crash != nil {
			s = a.appendCrashScene(s, time.Second+time.Duration(i)) // a new time marks a new scene
			continue
		}

		profile.Absence = 0
		if order[a.stage].forcesSnapshot {
			profile.Absence = snapshotTime
		}
		var err error
		if s, err = a.appendPlays(s, rng, profile); err != nil {
			return nil, err
		}
	}

	// A burst may exceed a rate that is the hunt's own choice. A store that was running already may have other users.
	mayFlood := t.Rate > 0 && h.RateMax == 0 && !h.System.IsRunning()
	for i := range s {
		if s[i].Load == nemesis.Burst && mayFlood {
			s[i].Load = nemesis.Flood
		}
	}

	s, err := profile.FitCrashStop(rng, s)
	return s, cmp.Or(err, s.Offered(h.offers))
}

// appendPlays appends one or more plays of the attack's scene to s. The run puts off the repetitions until it has played
// each scene once.
func (a *Attack) appendPlays(s nemesis.Schedule, rng *rand.Rand, p nemesis.Profile) (nemesis.Schedule, error) {
	guessesLeader := p.Offers.Lacks(cluster.CanTellStatus) != nil
	triesEachNode := guessesLeader && a.scene().hingesOnLeader && order[a.stage].triesEachNode

	plays := 1
	if a.scene().twice {
		plays = 2
	} else if triesEachNode {
		plays = len(p.Nodes)
	}

	for play := range plays {
		firstStep := len(s)
		var err error
		if s, err = scenes.AppendScript(s, rng, p, a.Name); err != nil {
			return nil, err
		}

		// The first try plays the scene on the other nodes only if the guess at the leader was wrong.
		s[firstStep].Spare = triesEachNode && play > 0 && a.isUntried()
	}
	return s, nil
}
