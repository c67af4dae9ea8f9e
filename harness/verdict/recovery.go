package verdict

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"senkei/checker"
	"senkei/harness/record"
	"senkei/harness/record/nodelog"
	"senkei/harness/record/recovery"
	"senkei/harness/verdict/internal/liveness"
	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/workloads"
)

// This file hands package liveness the run's records of how the store came back from the faults.

// nodesStayUp checks that no node exited on its own, and that all were up in the end.
func nodesStayUp(r Recorded) (checker.Property, error) {
	record := r.Test.Recovery
	if len(record.Exits) == 0 && len(record.Down) == 0 {
		return nil, nil
	}
	return asProperty(metadataProperty{"node recovery", func() checker.Verdict {
		v := liveness.CheckNodes(record, r.evidenceAfterFaults())
		if v.Kind == recovery.NoRestart && len(record.Exits) == 0 { // an exit quotes the log by itself
			for _, line := range nodelog.LastLines(r.Dir.Files(), []history.NodeID{record.Down[0].Node}) {
				v.Reason += " " + textfmt.Sentence(line)
			}
		}
		return v
	}})
}

// writesAfterHealing checks that the store accepted a write after the faults, unless the history shows it.
func writesAfterHealing(r Recorded) (checker.Property, error) {
	if !liveness.LacksWrites(r.Test.Recovery) {
		return nil, nil
	}
	return asProperty(metadataProperty{"writes after the faults", func() checker.Verdict {
		return liveness.CheckWrites(r.Test.Recovery, r.evidenceAfterFaults())
	}})
}

// evidenceAfterHealing checks that nothing else that worked before the faults was missing after them.
func evidenceAfterHealing(r Recorded) (checker.Property, error) {
	if len(r.Test.Recovery.Gaps) == 0 {
		return nil, nil
	}
	return asProperty(metadataProperty{liveness.GapsProperty, func() checker.Verdict {
		return liveness.CheckGaps(r.Test.Recovery, r.evidenceAfterFaults())
	}})
}

func isBuiltIn(w workloads.Workload) bool {
	_, err := workloads.Named(w.Name)
	return err == nil
}

// servedAfterHealing checks that clients were served again after the faults were healed.
func servedAfterHealing(r Recorded) (checker.Property, error) {
	if r.Test.Ended.IsZero() || endedEarly(r.Test) {
		return nil, nil
	}
	seen, err := r.pollsShowingStalls()
	if err != nil {
		return nil, err
	}
	notes := r.Test.Symptoms // the other problems may be Senkei's own, and are shown as warnings
	silent := map[history.NodeID]time.Duration{}
	for n, since := range r.Test.Unresponsive {
		silent[n] = time.Duration(since)
	}
	if exited := summarizeExits(r.Test); exited != "" {
		notes = []string{exited} // a summary is enough here; the report lists every problem
	} else if len(silent) > 0 {
		notes = nodelog.LastLines(r.Dir.Files(), slices.Sorted(maps.Keys(silent)))
	}
	return asProperty(liveness.Served{
		Healed: time.Duration(r.Test.Healed), Within: r.Test.RecoveryTime(),
		Exited: r.Test.Exited, Unresponsive: silent, Observations: seen, Notes: notes, Lasting: lastingKinds(r.Test),
		Doubt: r.evidenceAfterFaults().Exemption(liveness.Failure{Demand: liveness.AnyOperation}),
	})
}

// evidenceAfterFaults returns the facts that may exempt the store from a demand after the faults.
func (r Recorded) evidenceAfterFaults() liveness.Evidence {
	t := r.Test
	evidence := liveness.Evidence{
		Deaths: r.deaths(), HasExits: len(t.Recovery.Exits) > 0, Opaque: opaqueFaults(t), Unsurvivable: t.Recovery.Unsurvivable,
		IsHealed: t.Healed > 0, IsInterrupted: t.Interrupted, IsExternal: t.Traits().External,
		HasUpgrades: len(t.Upgrades) > 0, HasOwnWorkload: !isBuiltIn(r.Workload),
	}

	for _, d := range t.Recovery.Down {
		evidence.Down = append(evidence.Down, d.Node)
		if d.CannotStart() {
			evidence.Unstartable = append(evidence.Unstartable, d.Node)
		}
	}

	// With several roles, a single node may be the only one of its kind.
	isMinority := 2*(len(t.Recovery.Down)+len(t.Crashed)) < len(t.Nodes) && len(t.NodeRoles()) == 1
	evidence.NeedsNoDownNode = t.MajorityServes && isMinority

	return evidence
}

// findDeaths returns the exits that the machine caused. It may read all logs for each exit.
func findDeaths(d record.Dir, t record.Record) (deaths []liveness.Death) {
	allowed := t.AllowedLines()
	for _, exit := range t.Recovery.Exits {
		if exit.Killed {
			cause := fmt.Sprintf("Something outside the run killed %s, perhaps for lack of memory", exit.Node)
			deaths = append(deaths, liveness.Death{Node: exit.Node, Cause: cause})
		} else if quote, ok := d.Logs(t).DiedOf(nodelog.Shortage, exit, allowed); ok {
			deaths = append(deaths, liveness.Death{Node: exit.Node, Cause: "The cause may be the machine: " + quote})
		}
	}
	return deaths
}
