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
	"senkei/harness/verdict/internal/blame"
	"senkei/harness/verdict/internal/expect"
	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/workloads"
)

// This file judges how the store came back from the faults. Packages recovery and expect find the failures, and package
// blame decides whether the store is to blame for them.

// nodesStayUp checks that no node exited on its own, and that all were up in the end.
func nodesStayUp(r Recorded) (checker.Property, error) {
	record := r.Test.Recovery
	if len(record.Exits) == 0 && len(record.Down) == 0 {
		return nil, nil
	}
	return asProperty(metadataProperty{"node recovery", func() checker.Verdict {
		v := record.NodesVerdict(r.excuse(blame.Failure{Demand: blame.Restart}))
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
	probe := r.Test.Recovery.Writes
	if probe == nil || probe.Verdict("").Status == checker.Valid {
		return nil, nil
	}
	return asProperty(metadataProperty{"writes after the faults", func() checker.Verdict {
		if r.Test.Recovery.Unreliable && probe.LastWrite > 0 {
			return recovery.ThinVerdict("No write succeeded")
		}
		return probe.Verdict(r.excuse(blame.Failure{Demand: blame.AnyWrite, Attempts: probe.Failures, IsUnclear: probe.Unclear}))
	}})
}

// evidenceAfterHealing checks that nothing else that worked before the faults was missing after them.
func evidenceAfterHealing(r Recorded) (checker.Property, error) {
	gaps := gapsOf(r.Test)
	if len(gaps) == 0 {
		return nil, nil
	}
	return asProperty(metadataProperty{recovery.GapsProperty, func() checker.Verdict {
		if r.Test.Recovery.Unreliable {
			return recovery.ThinVerdict(recovery.Missing(gaps[0]))
		}
		return gaps.Verdict(r.excuse(blame.Failure{Demand: blame.EveryRequest}))
	}})
}

// gapsOf returns the run's gaps. Earlier releases did not record which are conclusive, nor the sizes of their files. On
// virtual time, their gap counts as conclusive if it is about all nodes.
func gapsOf(t record.Record) recovery.Gaps {
	gaps := slices.Clone(t.Recovery.Gaps)
	if t.FileSizes == nil && t.Traits().SimulatesPrograms() {
		for i, g := range gaps {
			isAboutAll := len(g.Nodes) == 0 || len(g.Nodes) >= len(t.SurvivingClientNodes())
			gaps[i].Conclusive = isAboutAll && g.Kind != recovery.Unresponsive
		}
	}
	return gaps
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
	return asProperty(expect.Served{
		Healed: time.Duration(r.Test.Healed), Within: r.Test.RecoveryTime(),
		Exited: r.Test.Exited, Unresponsive: silent, Observations: seen, Notes: notes, Doubt: r.excuse(blame.Failure{Demand: blame.AnyOperation}),
		Lasting: lastingKinds(r.Test),
	})
}

// excuse says why the store need not be to blame for having missed a demand after the faults, or returns "".
func (r Recorded) excuse(f blame.Failure) string {
	t := r.Test
	evidence := blame.Run{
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

	return evidence.Excuse(f)
}

// findDeaths returns the exits that the machine caused. It may read all logs for each exit.
func findDeaths(d record.Dir, t record.Record) (deaths []blame.Death) {
	allowed := t.AllowedLines()
	for _, exit := range t.Recovery.Exits {
		if exit.Killed {
			cause := fmt.Sprintf("Something outside the run killed %s, perhaps for lack of memory", exit.Node)
			deaths = append(deaths, blame.Death{Node: exit.Node, Cause: cause})
		} else if quote, ok := d.Logs(t).DiedOf(nodelog.Shortage, exit, allowed); ok {
			deaths = append(deaths, blame.Death{Node: exit.Node, Cause: "The cause may be the machine: " + quote})
		}
	}
	return deaths
}

// downtimesOf returns the times at which a node was starting or had exited.
func downtimesOf(t record.Record) (all []expect.Downtime) {
	for _, d := range t.Recovery.Downtimes {
		all = append(all, expect.Downtime(d))
	}
	return all
}
