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
	return p.FitCrashStop(rng, s)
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
	if t.Profile == nemesis.DefaultMix && !t.CanTestMajority() {
		p.Skip = append(slices.Clip(p.Skip), scenes.Availability)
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
