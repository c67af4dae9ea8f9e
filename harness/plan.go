package harness

import (
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/verdict/facts"
	"senkei/nemesis"
	"senkei/nemesis/scenes"
	"senkei/workloads"
)

// Plan generates a random fault schedule from t.Seed. If t.Profile is set, it names the scenes.Mix from
// which the faults are drawn. Otherwise the faults are of the kinds in t.Nemesis.
//
// "all" is the table of known fault kinds, and offers says which faults the runtime can inject.
//
// Within one version of Senkei, the same arguments always give the same schedule. A later version may give a different
// schedule. This does not affect stored runs, because each run saves its faults in schedule.yaml.
func Plan(t Test, all nemesis.Table, offers cluster.Offers) (nemesis.Schedule, error) {
	// The second argument selects one of the seed's independent random streams. The workload uses stream 1
	// (see newRun), so faults and operations do not share random numbers. Changing the 3 would change the
	// schedule of every seed.
	rng := rand.New(rand.NewPCG(t.Seed, 3))
	p, err := t.faultProfile(all, offers)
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
func (t Test) faultProfile(all nemesis.Table, offers cluster.Offers) (nemesis.Profile, error) {
	p := nemesis.Profile{
		Nodes: t.Nodes, Roles: t.Roles, Kinds: all, Duration: time.Duration(t.Time), Offers: offers, Skip: t.Skip,
		Hold:           min(time.Duration(t.Hold), time.Duration(t.Time)),
		Interval:       min(time.Duration(t.Interval), time.Duration(t.Time)),
		Recover:        t.RecoveryTime(),
		MajorityServes: t.MajorityServes && t.Clients >= t.clientsMin(),
		CrashStop:      t.Crash == CrashStop,
		KeepsNothing:   t.Crash == KeepsNothing,
		OpTimeout:      time.Duration(t.OpTimeout),
	}
	if t.Profile == nemesis.DefaultMix && !t.canTestMajority() {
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

// clientsMin returns the number of clients that gives each node a reader and a writer, so that writes reach the store
// whichever nodes are away.
func (t Test) clientsMin() int { return 2 * len(t.Nodes) }

// canTestMajority reports whether [scenes.Availability] shows if a bare majority of the store serves.
func (t Test) canTestMajority() bool {
	// A lock may stay with a client of a dead node. The clients then turn to other locks, but only to test a promise.
	if w, err := workloads.Named(t.Workload); err == nil && takesLocks(w) && !t.MajorityServes {
		return false
	}

	restartsWithData := t.Crash != KeepsNothing
	return restartsWithData && t.Clients >= t.clientsMin() && !t.HasOnlyProgram()
}

// mayNeedEveryNode reports whether the store has in no way said that it serves without a minority: by the promise
// available, by the promise crash-stop, or by reporting its voters.
func (t Test) mayNeedEveryNode() bool {
	return !t.MajorityServes && t.Crash != CrashStop && !t.Observed.Voters
}

// warnsOfMajority reports whether the run itself warns if a bare majority accepts no write; see [run.recordMajority].
func (t Test) warnsOfMajority() bool {
	isPlanned := slices.ContainsFunc(t.Plays, func(p facts.Play) bool { return p.Scene == scenes.Availability })
	return isPlanned && t.canTestMajority()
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
