package runner

import (
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/harness/record/facts"
	"senkei/nemesis"
	"senkei/nemesis/scenes"
	"senkei/workloads"
)

// Plan draws the fault schedule of t from its seed. [senkei/harness.Plan] describes the arguments.
func Plan(t record.Test, all nemesis.Table, offers cluster.Offers) (nemesis.Schedule, error) {
	// The second argument selects one of the seed's independent random streams. The workload uses stream 1
	// (see newRun), so faults and operations do not share random numbers. Changing the 3 would change the
	// schedule of every seed.
	rng := rand.New(rand.NewPCG(t.Seed, 3))
	p, err := faultProfile(t, all, offers)
	if err != nil || t.Profile == "" && len(t.Nemesis) == 0 {
		return nil, err
	}

	s, err := drawSchedule(rng, p, t.Profile)
	if err != nil {
		return nil, err
	}
	for i, step := range s {
		if crash, ok := step.Fault.(nemesis.Crash); ok {
			s[i].Fault = t.Skip.Adapt(crash)
		}
	}

	// The run may end before the plays that follow the first round, so its only kill must not be among them.
	if t.EndsWithScenes() {
		p.CrashBefore = firstRoundEnd(s)
	}
	return p.FitCrashStop(rng, s)
}

// firstRoundEnd returns the planned start of the first play that comes after every scene of s has had one.
func firstRoundEnd(s nemesis.Schedule) (end time.Duration) {
	var seen []string
	for _, play := range playsOf(s) {
		if !slices.Contains(seen, play.Scene) && play.Last < len(s) {
			seen, end = append(seen, play.Scene), s[play.Last].At
		}
	}
	return end
}

// faultProfile returns the parameters with which t's faults are drawn.
func faultProfile(t record.Test, all nemesis.Table, offers cluster.Offers) (nemesis.Profile, error) {
	p := nemesis.Profile{
		Nodes: t.Nodes, Roles: t.Roles, Kinds: all, Duration: time.Duration(t.Time), Offers: offers, Skip: t.Skip,
		Hold:           min(time.Duration(t.Hold), time.Duration(t.Time)),
		Interval:       min(time.Duration(t.Interval), time.Duration(t.Time)),
		Recover:        t.RecoveryTime(),
		MajorityServes: t.MajorityServes && t.Clients >= t.ClientsMin(),
		CrashStop:      t.Crash == record.CrashStop,
		KeepsNothing:   t.Crash == record.KeepsNothing,
		OpTimeout:      time.Duration(t.OpTimeout),
	}
	if t.Profile == nemesis.DefaultMix {
		p.Skip = slices.Concat(p.Skip, needlessScenes(t, p))
	}
	if t.Profile != "" || len(t.Nemesis) == 0 {
		return p, nil
	}

	chosen, err := all.Choose(t.Nemesis...)
	if err != nil {
		return p, err
	}
	p.Kinds = slices.DeleteFunc(chosen, t.Skip.CoversKind)
	if len(p.Kinds) == 0 {
		return p, errors.New("--skip leaves none of these faults")
	}

	// Aim the first fault of each kind at the leader, so that even a short run tests a failover.
	p.LeaderFirst = true
	return p, nil
}

// needlessScenes returns the default scenes that are not worth their time in the test t.
func needlessScenes(t record.Test, p nemesis.Profile) nemesis.Skip {
	if !t.CanTestMajority() {
		return nemesis.Skip{scenes.Availability}
	}

	// All but two of the scenes aim at a leader and its followers. If the store consists of those, and gets all these scenes,
	// the other two find next to nothing of their own.
	isLeaderWithFollowers := p.KnowsLeader() && len(t.Nodes) >= 3 && len(t.Roles) < 2
	getsAimedScenes := !p.CrashStop && len(t.Skip) == 0 && p.Has("partition") && p.Has("pause")
	hasSpareTime := !t.EndsWithScenes() && p.Duration >= scenes.LongRunTime
	switch {
	case !isLeaderWithFollowers || !getsAimedScenes || hasSpareTime:
		return nil
	case mayTakeLocks(t):
		return nemesis.Skip{scenes.RandomScene}
	}
	return nemesis.Skip{scenes.RandomScene, scenes.LockScene}
}

// mayTakeLocks reports whether the clients of t take locks, or follow a user's own workload, of which that is not known.
func mayTakeLocks(t record.Test) bool {
	w, err := workloads.Named(t.Workload)
	return err != nil || record.TakesLocks(w)
}

// drawSchedule draws from the mix with the given name or, if that is empty, from all of p.Kinds.
func drawSchedule(rng *rand.Rand, p nemesis.Profile, mixName string) (nemesis.Schedule, error) {
	if mixName == "" {
		return nemesis.Plan(rng, p)
	}

	mix, err := scenes.FindMix(p.Kinds, mixName)
	if err != nil {
		return nil, err
	}
	return mix.Plan(rng, p)
}

// playsOf returns the plays of scenes in a planned schedule.
func playsOf(s nemesis.Schedule) (plays []facts.Play) {
	for i, step := range s {
		switch {
		case step.Scene == "":
		case i > 0 && s[i-1].Scene == step.Scene && s[i-1].At == step.At:
			plays[len(plays)-1].Last++
		default:
			plays = append(plays, facts.Play{Scene: step.Scene, First: i + 1, Last: i + 1})
		}
	}
	return plays
}
