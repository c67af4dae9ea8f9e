package harness

import (
	"context"
	"fmt"
	"slices"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/nemesis"
)

// noteUnusedDisks records a problem if the run's power cuts, or its disk faults, hit none of the store's
// data. Such faults may stop nodes, but they test no disk: the store keeps its data elsewhere, or only in memory.
//
// The disks are examined at the end of the run, because a node may create its files as late as its first write.
func (r *run) noteUnusedDisks() {
	disks, err := cluster.As[cluster.DiskTester](r.cluster)
	if err != nil || r.test.Runtime == Simulated {
		return
	}
	applied := r.injector.Applied()
	for _, kind := range []string{nemesis.Power{}.Kind(), nemesis.Crash{}.Kind(), nemesis.Disk{}.Kind()} {
		steps := slices.DeleteFunc(slices.Clone(applied), func(s nemesis.Step) bool { return s.Fault.Kind() != kind })
		if len(steps) == 0 {
			continue
		}
		if reason := r.explainMissedData(disks, steps); reason != "" {
			r.test.DisksUnused = append(r.test.DisksUnused, kind)
			r.noteProblem("the %s fault hit none of the store's data: %s", kind, reason)
		}
	}
}

// explainMissedData returns the evidence that none of the steps hit the store's data, or "" if one may have.
func (r *run) explainMissedData(disks cluster.DiskTester, steps []nemesis.Step) string {
	if !slices.ContainsFunc(steps, func(s nemesis.Step) bool { return mayHaveHitData(disks, s.Fault) }) {
		return fmt.Sprintf("its targets never wrote to the files that it hit (%s)", steps[0].Fault)
	}
	// The files may be mere markers. A value takes at least a byte, unless the store merges writes in a snapshot, which
	// it would sync, or in a mapped page.
	var written int64
	for _, n := range r.test.Nodes {
		result, err := disks.TestDisk(context.Background(), n, "")
		written += result.Written
		if err != nil || !result.OnlyPlainWrites || written >= r.successes.storedValues {
			return ""
		}
	}
	return fmt.Sprintf("the nodes acknowledged %d writes, but wrote only %d bytes to their disks, and synced no file there",
		r.successes.storedValues, written)
}

// mayHaveHitData reports whether some target of f may have written to the files that f affects.
func mayHaveHitData(disks cluster.DiskTester, f nemesis.Fault) bool {
	targets, files := f.Damage().Nodes, ""
	if disk, ok := f.(nemesis.Disk); ok {
		targets, files = disk.Targets.Names, disk.Files
	}
	return slices.ContainsFunc(targets, func(n history.NodeID) bool {
		result, err := disks.TestDisk(context.Background(), n, files)
		return err != nil || !result.Unused
	})
}
