package replay

import (
	"fmt"
	"slices"
	"time"

	"senkei/harness"
	"senkei/history"
	"senkei/history/formats"
	"senkei/internal/extras/replay/proof"
	"senkei/internal/extras/replay/recording"
	"senkei/internal/run/experiment"
	"senkei/internal/virtual/job"
	"senkei/nemesis"
)

// This file keeps a change to Senkei from passing for a fix of the store.
//
// A change to the faults should depend on a setting that older runs lack, so that their scenarios run as recorded; see
// [job.KeepsLongDelays]. The functions below detect the changes of release 8 that have no such setting. Its new order of
// scenes needs none of them, because package proof demands the baseline's firings.

// These are the limits of release 8 at which its faults differ from earlier ones.
const (
	longDelayMin       = 4 * time.Second // exclusive
	lowBandwidthMax    = 64              // kbit/s
	cutTakeoverWait    = 4 * time.Second
	healingSlownessMax = 500 * time.Millisecond // by how much a fault on real nodes may outlast its time
)

// allowForVersion prepares t for the version of Senkei that measured the baseline of the kept scenario.
func (s *Session) allowForVersion(t *proof.Trial, kept *recording.Scenario) {
	switch {
	case kept.Version != "":
		t.Caveats = s.versionCaveats(kept.Version)
	case isBeforeRelease8(kept):
		t.Caveats = []string{versionCaveat("An earlier release")}
		t.Difference = func(run *experiment.Run) (string, error) { return differenceFromRelease7(run, kept.Before) }
	}
}

// versionCaveats returns a warning if another version of Senkei recorded the failure. It returns none if either
// version is unknown, as it is in a Go test.
func (s *Session) versionCaveats(recordedBy string) []string {
	if recordedBy == "" || s.options.Version == "" || recordedBy == s.options.Version {
		return nil
	}
	return []string{versionCaveat("Senkei " + recordedBy)}
}

func versionCaveat(recorder string) string {
	return recorder + " recorded this failure, and its scenario may run differently now. " +
		"These passes prove a fix only if the store without the fix still fails with this version."
}

// isBeforeRelease8 reports whether release 7 or an earlier one measured a scenario that names no version. Release 8 was
// the first to seed timers, and to count failovers.
func isBeforeRelease8(s *recording.Scenario) bool {
	return !s.Test.SeededTimers && s.Before.Failovers == 0
}

// differenceFromRelease7 is the [proof.Trial.Difference] for a baseline of release 7 or earlier.
func differenceFromRelease7(run *experiment.Run, baseline harness.Replays) (string, error) {
	if difference := differenceInSteps(run, baseline); difference != "" {
		return difference, nil
	}

	// The other differences arise only in some runs, and show in the history.
	spec := run.Spec
	mayDiffer := func(step nemesis.Step) bool { return awaitsTakeover(step) || dependsOnLeader(step, spec.Test) }
	if !slices.ContainsFunc(spec.Faults, mayDiffer) {
		return "", nil
	}
	h, err := formats.All().ReadFile(run.Dir.History(), formats.Options{Format: "jsonl"})
	if err != nil {
		return "", err
	}
	return differenceInHistory(spec, h), nil
}

// differenceInSteps describes the first step of a run that release 7 injected differently.
func differenceInSteps(run *experiment.Run, baseline harness.Replays) string {
	faults := run.Spec.Faults
	isVirtual := run.Spec.Test.Runtime == harness.Virtual

	for i, step := range faults {
		number := i + 1
		switch {
		case isVirtual && job.WasUnconfirmable(step):
			return fmt.Sprintf("earlier releases healed a delay as long as that of step %d at once", number)
		case !isVirtual && holdsPacketsLong(step):
			return fmt.Sprintf("earlier releases held the packets of step %d for another time", number)
		case hasBetterProbe(step) && slices.Contains(run.Result.Fired, number) && !proof.HasFired(baseline, faults, number):
			return fmt.Sprintf("step %d takes effect now, and never did while the rate was measured", number)
		}
	}
	return ""
}

// holdsPacketsLong reports whether a step has a long delay or a low bandwidth. On real nodes, release 7 took seconds
// longer to confirm the former, and dropped more packets under the latter.
func holdsPacketsLong(step nemesis.Step) bool {
	traffic := job.TrafficOf(step.Fault)
	isLongDelay := time.Duration(traffic.Delay+traffic.Jitter) > longDelayMin
	isLowBandwidth := traffic.Kbps > 0 && traffic.Kbps <= lowBandwidthMax
	return isLongDelay || isLowBandwidth
}

// hasBetterProbe reports whether release 7 could fail to confirm the fault of a step that is sure to begin.
func hasBetterProbe(step nemesis.Step) bool {
	switch step.Fault.(type) {
	case nemesis.Clients, nemesis.CPU:
		return len(step.After) == 0
	}
	return false
}

// differenceInHistory describes the first fault in h that release 7 would have injected differently.
func differenceInHistory(spec experiment.Spec, h history.History) string {
	hasWaitedInVain := false

	for _, span := range h.Faults {
		if span.ID < 1 || span.ID > len(spec.Faults) {
			continue // the harness has added it
		}
		step := spec.Faults[span.ID-1]

		if dependsOnLeader(step, spec.Test) && hasLeaderOfRepeatedTerm(h, span.From) {
			return fmt.Sprintf("the store's terms began again before step %d, so earlier releases took another node for the leader", span.ID)
		}
		if !awaitsTakeover(step) {
			continue
		}

		// Once a takeover has failed to come, release 8 cuts later waits short, and may turn a kill into a pause.
		lasted := span.End - span.Certain().Start
		isCutShort := lasted < step.For && lasted >= cutTakeoverWait && lasted < cutTakeoverWait+healingSlownessMax
		if hasWaitedInVain && (isCutShort || span.Kind != step.Fault.Kind()) {
			return fmt.Sprintf("step %d was changed because a takeover had not come, which earlier releases did not do", span.ID)
		}
		hasWaitedInVain = hasWaitedInVain || lasted >= step.For
	}
	return ""
}

// awaitsTakeover reports whether the step belongs to a scene, and its fault lasts until a takeover.
func awaitsTakeover(step nemesis.Step) bool {
	return step.Scene != "" && step.Fault != nil && slices.Contains(step.EndsAfter, nemesis.Takeover)
}

// dependsOnLeader reports whether the leader decides the step's targets or its start.
func dependsOnLeader(step nemesis.Step, t harness.Test) bool {
	return step.Led != "" || step.NeedsLeader(t.Roles.For(t.Nodes))
}

// hasLeaderOfRepeatedTerm reports whether, at a position in h, the latest leader is another node than the first leader of
// the highest term. Release 7 still took the latter for the leader.
func hasLeaderOfRepeatedTerm(h history.History, position int) bool {
	var latest, highest history.LeaderChange
	for _, change := range h.Leaders {
		if change.Position > position {
			break
		}
		latest = change
		if change.Term > highest.Term {
			highest = change
		}
	}

	// The term is 0 if the store reports none.
	return latest.Term > 0 && latest.Node != highest.Node
}
