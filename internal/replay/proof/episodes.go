package proof

import (
	"cmp"
	"reflect"
	"slices"
	"time"

	"senkei/history"
	"senkei/history/formats"
	"senkei/internal/run/experiment"
	"senkei/nemesis"
)

// An episode is a scene, or a step outside of scenes, that took effect in a run.
type episode struct {
	steps []int         // indexes into the planned schedule
	end   time.Duration // of its last fault
}

// course says what became of the planned faults of a run.
type course struct {
	episodes []episode // in the order in which they began
	// aimed is the planned schedule, with each fault aimed at the role that it happened to hit.
	aimed nemesis.Schedule
}

// readCourse reads the course of r from its files.
func readCourse(r *experiment.Run) (course, error) {
	h, err := formats.All().ReadFile(r.Dir.History(), formats.Options{Format: "jsonl"})
	if err != nil {
		return course{}, err
	}
	applied, err := r.Dir.Schedule(nemesis.Kinds())
	if err != nil {
		return course{}, err
	}
	return newCourse(r.Spec, h.Faults, applied), nil
}

// newCourse matches the faults in a run's history with the steps that were planned, and with those that were applied.
func newCourse(spec experiment.Spec, spans []history.FaultInterval, applied nemesis.Schedule) course {
	c := course{aimed: slices.Clone(spec.Faults)}
	for _, span := range spans {
		i := span.ID - 1
		if i < 0 || i >= len(spec.Faults) {
			continue
		}
		step := c.aimed[i]

		n := slices.IndexFunc(c.episodes, func(e episode) bool {
			first := spec.Faults[e.steps[0]]
			isSameScene := step.Scene != "" && first.Scene == step.Scene && first.At == step.At
			return e.steps[0] == i || isSameScene
		})
		if n < 0 {
			n = len(c.episodes)
			c.episodes = append(c.episodes, episode{})
		}
		c.episodes[n].steps = append(c.episodes[n].steps, i)
		c.episodes[n].end = max(c.episodes[n].end, span.End)

		// A scene aims its own faults, and so may a step with a trigger. A step that repeats hits another role each time.
		record := slices.IndexFunc(applied, func(s nemesis.Step) bool { return s.Fault != nil && s.At == span.Certain().Start })
		aimsItself := step.Scene != "" || slices.ContainsFunc(step.After, nemesis.Event.HasTrigger)
		if record >= 0 && !aimsItself && !step.RepeatsAfter(1) {
			c.aimed[i].Fault = aim(step.Fault, roleOf(span.Targets, applied[record].Led, len(spec.Test.Nodes)))
		}
	}
	return c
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

// only returns spec with the faults of the given episodes, and with all its expectations.
func only(spec experiment.Spec, episodes []episode) experiment.Spec {
	return spec.WithFaults(spec.Faults.Subset(func(i int) bool {
		isInEpisode := slices.ContainsFunc(episodes, func(e episode) bool { return slices.Contains(e.steps, i) })
		return isInEpisode || len(spec.Faults[i].Expect) > 0
	}))
}

// cut is like only, but also ends the run soon after those episodes.
func cut(spec experiment.Spec, episodes []episode) experiment.Spec {
	if len(episodes) > 0 {
		last := slices.MaxFunc(episodes, func(a, b episode) int { return cmp.Compare(a.end, b.end) })
		spec = spec.EndingAt(last.end.Truncate(time.Second) + experiment.TailTime)
	}
	return only(spec, episodes)
}
