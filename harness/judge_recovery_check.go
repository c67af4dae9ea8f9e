package harness

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"senkei/checker"
	"senkei/harness/expect"
	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/internal/harness/nodelog"
	"senkei/internal/harness/recovery"
	"senkei/workloads"
)

// This file judges how the store came back from the faults. Packages recovery and expect find the failures. What is
// decided here is whether the machine, the description or a fault may be to blame instead of the store. Each such doubt
// is a sentence, or "" if there is none.

// NodeFailed reports whether a node crashed, exited on its own or could not start again.
func (r Result) NodeFailed() bool {
	return slices.ContainsFunc(r.Checks.Parts, func(v checker.Verdict) bool {
		return v.Kind == recovery.Crashed || v.Kind == recovery.Exited || v.Kind == recovery.NoRestart
	})
}

// nodesStayUp checks that no node exited on its own, and that all were up in the end.
func nodesStayUp(r Recorded) (checker.Property, error) {
	record := r.Test.Recovery
	if len(record.Exits) == 0 && len(record.Down) == 0 {
		return nil, nil
	}
	return asProperty(metadataProperty{"node recovery", func() checker.Verdict {
		v := record.NodesVerdict(r.doubtAboutStarts())
		if v.Kind == recovery.NoRestart && len(record.Exits) == 0 { // an exit quotes the log by itself
			for _, line := range nodelog.LastLines(r.Dir.files(), []history.NodeID{record.Down[0].Node}) {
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
		return probe.Verdict(r.doubtAboutRequests())
	}})
}

// evidenceAfterHealing checks that nothing else that worked before the faults was missing after them.
func evidenceAfterHealing(r Recorded) (checker.Property, error) {
	gaps := r.Test.gaps()
	if len(gaps) == 0 {
		return nil, nil
	}
	return asProperty(metadataProperty{recovery.GapsProperty, func() checker.Verdict {
		if r.Test.Recovery.Unreliable {
			return recovery.ThinVerdict(recovery.Missing(gaps[0]))
		}
		return gaps.Verdict(r.doubtAboutGaps())
	}})
}

// gaps returns the run's gaps. Earlier releases did not record which are conclusive, nor the sizes of their files. On
// virtual time, their gap counts as conclusive if it is about all nodes.
func (t Test) gaps() recovery.Gaps {
	gaps := slices.Clone(t.Recovery.Gaps)
	if t.FileSizes == nil && t.traits().SimulatesPrograms() {
		for i, g := range gaps {
			isAboutAll := len(g.Nodes) == 0 || len(g.Nodes) >= len(t.survivingClientNodes())
			gaps[i].Conclusive = isAboutAll && g.Kind != recovery.Silent
		}
	}
	return gaps
}

const (
	// ownWorkloadDoubt applies to a workload that is not built in, whose rules the probe does not know.
	ownWorkloadDoubt = "Senkei chose the keys and values of these requests, and they may not suit your workload"
	endpointsDoubt   = "Senkei did not start the nodes, so the way to them may be broken: check the endpoints"
)

func isBuiltIn(w workloads.Workload) bool {
	_, err := workloads.Named(w.Name)
	return err == nil
}

// doubtAboutRequests says why the store need not be to blame for requests that fail after the faults.
func (r Recorded) doubtAboutRequests() string {
	if down := r.Test.Recovery.Down; len(down) > 0 {
		return fmt.Sprintf("The store may need %s, which was down", down[0].Node)
	}
	return cmp.Or(r.Test.doubtAboutFaults(), r.doubtAboutMachine(r.Test.Nodes))
}

// doubtAboutGaps says why the store need not be to blame if only a part of it does not work.
func (r Recorded) doubtAboutGaps() string {
	if doubt := r.doubtAboutRequests(); doubt != "" {
		return doubt
	}
	if !isBuiltIn(r.Workload) {
		return ownWorkloadDoubt
	}
	if r.Test.traits().External {
		return endpointsDoubt
	}
	return ""
}

// servedAfterHealing checks that clients were served again after the faults were healed.
func servedAfterHealing(r Recorded) (checker.Property, error) {
	if r.Test.Ended.IsZero() || r.Test.endedEarly() {
		return nil, nil
	}
	seen, err := r.pollsShowingStalls()
	if err != nil {
		return nil, err
	}
	notes := r.Test.Problems
	silent := map[history.NodeID]time.Duration{}
	for n, since := range r.Test.Silent {
		silent[n] = time.Duration(since)
	}
	if exited := summarizeExits(r.Test); exited != "" {
		notes = []string{exited} // a summary is enough here; the report lists every problem
	} else if len(silent) > 0 {
		notes = nodelog.LastLines(r.Dir.files(), slices.Sorted(maps.Keys(silent)))
	}
	return asProperty(expect.Served{
		Healed: time.Duration(r.Test.Healed), Within: r.Test.RecoveryTime(),
		Exited: r.Test.Exited, Silent: silent, Observations: seen, Notes: notes, Doubt: r.doubtAboutSilence(),
		Lasting: r.Test.lastingKinds(),
	})
}

// doubtAboutSilence says why the store need not be to blame if it stops serving.
func (r Recorded) doubtAboutSilence() string {
	t := r.Test
	if doubt := t.doubtAboutFaults(); doubt != "" {
		return doubt
	}
	if t.traits().External {
		return endpointsDoubt
	}
	for _, d := range t.Recovery.Down {
		if !d.CannotStart() {
			return fmt.Sprintf("%s was down, and may only have needed a restart", d.Node)
		}
	}
	switch {
	case len(t.Recovery.Down) > 0:
		return r.doubtAboutStarts()
	case t.Interrupted && len(t.Recovery.Exits) > 0:
		return "A node had exited, and may only have needed a restart"
	default:
		return ""
	}
}

// doubtAboutStarts says why the store need not be to blame if a node cannot start.
func (r Recorded) doubtAboutStarts() string {
	t := r.Test
	if len(t.Upgrades) > 0 {
		return "The other version may never have worked with this description"
	}
	if opaque := t.opaqueFaults(); len(opaque) > 0 {
		return fmt.Sprintf("The fault %s may have damaged the node", opaque[0].Name)
	}
	var down []history.NodeID
	for _, d := range t.Recovery.Down {
		down = append(down, d.Node)
	}
	return cmp.Or(t.doubtAboutFaults(), r.doubtAboutMachine(down))
}

// doubtAboutFaults says why the faults may explain a failure that outlasts them.
func (t Test) doubtAboutFaults() string {
	for _, d := range t.opaqueFaults() {
		if d.Maintenance {
			return fmt.Sprintf("The request %s may have taken effect after its undo", d.Name)
		}
		if !d.Confirmed && !d.Momentary {
			return fmt.Sprintf("The fault %s may never have been healed: add confirm to its definition", d.Name)
		}
	}
	switch {
	case t.Healed == 0:
		return "A fault was not healed"
	case t.Recovery.Unsurvivable != "":
		return fmt.Sprintf("A correct store need not survive the fault %q", t.Recovery.Unsurvivable)
	default:
		return ""
	}
}

// doubtAboutMachine says how the machine may have made one of the nodes fail.
func (r Recorded) doubtAboutMachine(nodes []history.NodeID) string {
	for _, exit := range r.Test.Recovery.Exits {
		if exit.Killed && slices.Contains(nodes, exit.Node) {
			return fmt.Sprintf("Something outside the run killed %s, perhaps for lack of memory", exit.Node)
		}
	}
	allowed, _ := nodelog.Compile(r.Test.Logs.Allow) // noCrashes reports a bad pattern
	if found := nodelog.Shortage.Find(r.Dir.files(), nodes, allowed); found != "" {
		return "The cause may be the machine: " + found
	}
	return ""
}

// downtimes returns the times at which a node was starting or had exited.
func (t Test) downtimes() (all []expect.Downtime) {
	for _, d := range t.Recovery.Downtimes {
		all = append(all, expect.Downtime(d))
	}
	return all
}
