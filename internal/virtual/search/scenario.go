package search

import (
	"cmp"
	"context"
	"reflect"
	"slices"
	"sync"
	"time"

	"senkei/harness"
	"senkei/harness/cluster/live"
	"senkei/history"
	"senkei/history/formats"
	"senkei/internal/batch/tally"
	"senkei/internal/run/proof"
	"senkei/internal/run/recording"
	"senkei/nemesis"
)

// This file derives from a failed run a scenario that fails often and cheaply on other seeds. It cuts off the faults
// after the failure, and aims the others at the roles that they hit. A few variants then race on reserved seeds, with
// equal shares of the work.

const (
	raceFailures = 3  // the first variant with so many failures wins
	raceRuns     = 60 // after so many runs one failure wins, as a better choice would not repay its cost
	shortKeyOps  = 10 // a key that is retired early keeps a lost write from being overwritten
)

// An episode is a scene, or a step outside of scenes, that took effect in a run.
type episode struct {
	steps []int         // indexes into the planned schedule
	end   time.Duration // of its last fault
}

// episodesOf returns the episodes of r in the order in which they began, and its schedule with aimed faults.
func episodesOf(r *Run) ([]episode, nemesis.Schedule, error) {
	h, err := formats.All().ReadFile(r.Dir.History(), formats.Options{Format: "jsonl"})
	if err != nil {
		return nil, nil, err
	}
	applied, err := r.Dir.Schedule(nemesis.Kinds())
	if err != nil {
		return nil, nil, err
	}
	aimed := slices.Clone(r.Schedule)
	var all []episode
	for _, span := range h.Faults {
		i := span.ID - 1
		if i < 0 || i >= len(aimed) {
			continue
		}
		step := aimed[i]
		n := slices.IndexFunc(all, func(e episode) bool {
			first := aimed[e.steps[0]]
			return e.steps[0] == i || step.Scene != "" && first.Scene == step.Scene && first.At == step.At
		})
		if n < 0 {
			n = len(all)
			all = append(all, episode{})
		}
		all[n].steps = append(all[n].steps, i)
		all[n].end = max(all[n].end, span.End)
		record := slices.IndexFunc(applied, func(s nemesis.Step) bool { return s.Fault != nil && s.At == span.Certain().Start })
		if record >= 0 && step.Scene == "" && !step.Again(1) { // a scene aims its own faults
			aimed[i].Fault = aim(step.Fault, roleOf(span.Targets, applied[record].Led, len(r.Test.Nodes)))
		}
	}
	return all, aimed, nil
}

// roleOf describes a fault's targets without their names. It returns "" if it cannot.
func roleOf(targets history.Value, leader history.NodeID, nodes int) nemesis.Spec {
	names := slices.Collect(targets.Elements())
	hitsLeader := slices.Contains(names, history.Text(string(leader)))
	switch {
	case len(names) == nodes:
		return nemesis.All
	case leader == "" || len(names) == 0:
	case hitsLeader && len(names) == 1:
		return nemesis.Leader
	case hitsLeader && len(names) == 2:
		return nemesis.LeaderAndFollower
	case !hitsLeader && len(names) == 1:
		return nemesis.Follower
	case !hitsLeader && len(names) == nodes-1:
		return nemesis.Followers
	}
	return ""
}

// aim returns f with the role as its targets, if it takes any.
func aim(f nemesis.Fault, role nemesis.Spec) nemesis.Fault {
	aimed := f
	if p, ok := f.(nemesis.Partition); ok && p.Shape == nemesis.Halves && len(p.Groups) == 0 {
		aimed = nemesis.Partition{Shape: nemesis.Isolate, Targets: nemesis.Targets{Spec: role}, Messages: p.Messages}
	}
	fault := reflect.New(reflect.TypeOf(aimed)).Elem()
	fault.Set(reflect.ValueOf(aimed))
	if field := fault.FieldByName("Targets"); field.IsValid() && !field.IsZero() {
		field.Set(reflect.ValueOf(nemesis.Targets{Spec: role}))
	}
	if aimed = fault.Interface().(nemesis.Fault); role == "" || aimed.Check() != nil {
		return f
	}
	return aimed
}

// only returns the scenario with the faults of the given episodes, and with all its expectations.
func only(s recording.Scenario, episodes []episode) recording.Scenario {
	all := s.Faults
	s.Faults = all.Subset(func(i int) bool {
		return len(all[i].Expect) > 0 || slices.ContainsFunc(episodes, func(e episode) bool { return slices.Contains(e.steps, i) })
	})
	return s
}

// cut is like only, but also ends the scenario soon after those episodes.
func cut(s recording.Scenario, episodes []episode) recording.Scenario {
	if len(episodes) > 0 {
		last := slices.MaxFunc(episodes, func(a, b episode) int { return cmp.Compare(a.end, b.end) })
		s.Test.Time = min(s.Test.Time, harness.Duration(last.end.Truncate(time.Second)+tailTime))
	}
	return only(s, episodes)
}

// hasten moves the faults of a scenario to the start of the run.
func hasten(s recording.Scenario) recording.Scenario {
	by := max(0, s.Faults.Sorted()[0].At-leadTime)
	s.Test.Time -= harness.Duration(by)
	s.Faults = slices.Clone(s.Faults)
	for i, step := range s.Faults {
		s.Faults[i] = step.Earlier(by)
	}
	return s
}

// wholeScenario returns the scenario with all faults that took effect in r.
func wholeScenario(r *Run, failure string) (*recording.Scenario, error) {
	episodes, _, err := episodesOf(r)
	return new(only(recording.Scenario{Failure: failure, Test: r.Test, Faults: r.Schedule}, episodes)), err
}

// A sampler plays the variants of a scenario.
type sampler struct {
	*Search

	mu            sync.Mutex
	otherFailures []proof.Try // the tries that failed, but not in the recorded way
}

// chooseScenario returns a scenario for r, which has failed on the search's build.
func (s *sampler) chooseScenario(ctx context.Context, r *Run, failure string, deadline time.Time) (*recording.Scenario, error) {
	if slices.ContainsFunc(r.Schedule, func(step nemesis.Step) bool { return len(step.Expect) > 0 }) {
		return wholeScenario(r, failure) // an expectation need not hold under other faults
	}
	episodes, aimedFaults, err := episodesOf(r)
	if err != nil {
		return nil, err
	}
	planned := recording.Scenario{Failure: failure, Test: r.Test, Faults: r.Schedule}
	// Dropping the last episodes leaves the beginning of the run as it was, so its own seed tells which are needed.
	variants := []recording.Scenario{only(planned, episodes)}
	passes, fails := -1, len(episodes)+1
	for fails-passes > 1 && time.Now().Before(deadline) {
		n := (passes + fails + 1) / 2
		shorter := cut(planned, episodes[:n])
		try, err := s.sample(ctx, shorter, r.Test.Seed)
		switch {
		case err != nil:
			return nil, err
		case try.CameBack:
			fails = n
			variants[0] = shorter
		default:
			passes = n
		}
	}
	episodes = episodes[:min(fails, len(episodes))]

	add := func(v recording.Scenario) {
		if !slices.ContainsFunc(variants, func(other recording.Scenario) bool { return reflect.DeepEqual(v, other) }) {
			variants = append(variants, v)
		}
	}
	aimed := variants[0]
	aimed.Faults = aimedFaults
	for _, last := range []int{1, 2, 4} {
		if v := cut(aimed, episodes[max(0, len(episodes)-last):]); len(v.Faults) > 0 {
			add(hasten(v))
		}
	}
	aimed.Test.OpsPerKey = min(aimed.Test.OpsPerKey, max(shortKeyOps, aimed.Test.Clients))
	add(only(aimed, episodes))
	return s.race(ctx, variants, deadline)
}

// sample plays a scenario once, and discards the run.
func (s *sampler) sample(ctx context.Context, scenario recording.Scenario, seed uint64) (proof.Try, error) {
	r, try, err := s.play(ctx, scenario, seed)
	if err != nil {
		return try, err
	}
	r.discard()

	if try.Signature != "" && !try.CameBack {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.otherFailures = append(s.otherFailures, try)
	}
	return try, nil
}

// race returns the variant that fails most often for its virtual time, or the first if none fails by the deadline.
func (s *sampler) race(ctx context.Context, variants []recording.Scenario, deadline time.Time) (*recording.Scenario, error) {
	type entry struct {
		variant int
		seed    uint64
	}
	found := make([]int, len(variants))
	spent := make([]harness.Duration, len(variants))
	for seed := uint64(proof.ReservedSeed); len(variants) > 1 && time.Now().Before(deadline); {
		if best := slices.Max(found); best >= raceFailures || best > 0 && seed-proof.ReservedSeed >= raceRuns {
			break
		}
		var batch []entry
		for ; len(batch) < min(s.Jobs, len(variants)*raceFailures); seed++ {
			i := slices.Index(spent, slices.Min(spent))
			spent[i] += variants[i].Test.Time
			batch = append(batch, entry{i, seed})
		}
		tries, err := live.Gather(batch, func(e entry) (proof.Try, error) { return s.sample(ctx, variants[e.variant], e.seed) })
		if err != nil {
			return nil, err
		}
		for n, try := range tries {
			switch i := batch[n].variant; {
			case try.CameBack:
				found[i]++
			case try.Outcome != tally.Passed: // such runs would stand in the way of a confirmation
				spent[i] += 2 * variants[i].Test.Time
			}
		}
	}
	return &variants[slices.Index(found, slices.Max(found))], nil
}
