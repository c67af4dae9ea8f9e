package harness

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/internal/harness/situation"
	"senkei/nemesis"
	"senkei/workloads"
)

// This file records what a run has tested, and words the warnings on what it has not.

// situationsTime is the length of a run that should see every situation.
const situationsTime = time.Minute

// trackSituations connects a new tracker to the run's polls and faults. The caller must pass it the operations.
func (r *run) trackSituations(w workloads.Workload) *situation.Tracker {
	tracker := situation.NewTracker(situation.Setup{
		Nodes: r.poller.nodes, ReportsLeader: r.poller.leaders, AsksLeader: r.test.AsksLeader,
		HasReads: slices.ContainsFunc(w.Functions, history.Func.Looks), CanRepeat: cluster.RepeaterOf(r.cluster) != nil,
	})

	r.poller.onPoll = func(all []cluster.Status, now time.Duration) {
		tracker.AddPoll(all, now)
		r.injector.Answered(all, now)
	}
	r.injector.OnFaults(tracker.SetFaults)
	if r.test.Profile == nemesis.DefaultMix && r.test.followsStore() && !r.test.HasOnlyProgram() {
		r.injector.PreferScenes(func(scene string, plays int) bool { return r.needsPlay(w, scene, plays) })
	}
	return tracker
}

// recordTested sets Test.Situations and Test.Untested, and drops the kinds of fault that the run did not get to.
func (r *run) recordTested() {
	t, o := r.test, &r.outcome
	announced := t.Nemesis
	o.Nemesis = r.injector.Tried(announced)
	if t.mustRecover() && len(announced) > 0 && !t.HasOnlyProgram() {
		o.Situations = r.situations.Situations()
	}

	// Hunts and sweeps add up what their runs have tested.
	if t.Profile == "" || t.maySkipFaults() {
		return
	}
	var scenes []string
	played := 0
	for _, p := range t.Plays {
		if slices.Contains(scenes, p.Scene) {
			continue
		}
		scenes = append(scenes, p.Scene)
		if slices.Contains(o.Played, p.Scene) {
			played++
		}
	}
	advice := fmt.Sprintf("It finished %d of %s; give it more --time.", played, textfmt.Count(len(scenes), "scene"))
	if t.Clients < len(t.Nodes) {
		advice = "The scenes need a client on each node; give it more --clients."
	}

	untried := slices.DeleteFunc(slices.Clone(announced), func(kind string) bool { return slices.Contains(o.Nemesis, kind) })
	if len(untried) > 0 {
		o.Untested = append(o.Untested, fmt.Sprintf("The run had no %s fault. %s", strings.Join(untried, " or "), advice))
	}
	if missed := r.situations.Missed(scenes...); len(missed) > 0 && t.expectsSituations() {
		o.Untested = append(o.Untested, fmt.Sprintf("The run did not see %s: %s. %s",
			textfmt.Count(len(missed), "situation"), strings.Join(missed, "; "), advice))
	}
}

// expectsSituations reports whether the planned run should see every situation that its scenes aim at.
func (t Test) expectsSituations() bool {
	hasSteeredClients := t.followsStore() && !t.HasOnlyProgram()
	return t.Profile == nemesis.DefaultMix && hasSteeredClients && time.Duration(t.Time) >= situationsTime
}
