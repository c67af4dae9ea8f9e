package runner

import (
	"context"
	"fmt"
	"slices"

	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/history"
	"senkei/nemesis"
)

// noteUnusedDisks records a problem if the run's power cuts, or its disk faults, hit none of the store's
// data. Such faults may stop nodes, but they test no disk: the store keeps its data elsewhere, or only in memory.
//
// The disks are examined at the end of the run, because a node may create its files as late as its first write.
func (r *run) noteUnusedDisks() {
	disks, err := cluster.As[cluster.DiskTester](r.cluster)
	if err != nil || r.test.Traits().InProcess {
		return
	}
	applied := r.injector.Applied()
	for _, kind := range []string{nemesis.Power{}.Kind(), nemesis.Crash{}.Kind(), nemesis.Disk{}.Kind()} {
		steps := slices.DeleteFunc(slices.Clone(applied), func(s nemesis.Step) bool { return s.Fault.Kind() != kind })
		if len(steps) == 0 {
			continue
		}

		switch reason := r.explainMissedData(disks, steps); {
		case reason == "":
		case drawsTargets(r.test) && r.hitOnlyDisklessNodes(disks, steps):
			severity := record.WarningNote
			if r.test.MaySkipFaults() {
				severity = record.RemarkNote
			}
			r.notef(severity, "The %s fault hit only nodes that keep no data, so it tested no disk.", kind)
		default:
			r.outcome.DisksUnused = append(r.outcome.DisksUnused, kind)
			r.notef(record.ProblemNote, "the %s fault hit none of the store's data: %s", kind, reason)
		}
	}
}

// drawsTargets reports whether Senkei has chosen the faults and their targets, in a profile or in scenes.
func drawsTargets(t record.Record) bool { return t.Profile != "" || len(t.Plays) > 0 }

// hitOnlyDisklessNodes reports whether the steps hit only nodes that write nothing, such as gateways, while other nodes
// keep the data on their disks. That is bad luck, and no mistake in the description.
func (r *run) hitOnlyDisklessNodes(disks cluster.DiskTester, steps []nemesis.Step) bool {
	for _, s := range steps {
		if targets, _ := diskTargets(s.Fault); mayHaveWritten(disks, targets, "") {
			return false
		}
	}
	return mayHaveWritten(disks, r.test.Nodes, "") && r.explainEmptyDisks(disks) == ""
}

// explainMissedData returns the evidence that none of the steps hit the store's data, or "" if one may have.
func (r *run) explainMissedData(disks cluster.DiskTester, steps []nemesis.Step) string {
	if !slices.ContainsFunc(steps, func(s nemesis.Step) bool { return mayHaveHitData(disks, s.Fault) }) {
		return fmt.Sprintf("its targets never wrote to the files that it hit (%s)", steps[0].Fault)
	}
	return r.explainEmptyDisks(disks)
}

// explainEmptyDisks returns the evidence that the nodes' disks do not hold the store's data, or "" if they may.
func (r *run) explainEmptyDisks(disks cluster.DiskTester) string {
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
	targets, files := diskTargets(f)
	return mayHaveWritten(disks, targets, files)
}

// diskTargets returns the nodes whose disks f affects, and the pattern of the files. It is "" for all files.
func diskTargets(f nemesis.Fault) (nodes []history.NodeID, files string) {
	if disk, ok := f.(nemesis.Disk); ok {
		return disk.Targets.Names, disk.Files
	}
	return f.Damage().Nodes, ""
}

// mayHaveWritten reports whether one of the nodes may have written to a file that matches the pattern.
func mayHaveWritten(disks cluster.DiskTester, nodes []history.NodeID, files string) bool {
	return slices.ContainsFunc(nodes, func(n history.NodeID) bool {
		result, err := disks.TestDisk(context.Background(), n, files)
		return err != nil || !result.Unused
	})
}
