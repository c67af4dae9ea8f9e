package harness

import (
	"context"
	"slices"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/nemesis"
)

// noteUnusedDisks records a problem if the run's power cuts, or its disk faults, hit only files that no node ever
// wrote to. Such faults tested nothing: the store keeps its data elsewhere, or only in memory.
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
		hitData := func(s nemesis.Step) bool { return mayHaveHitData(disks, s.Fault) }
		if len(steps) > 0 && !slices.ContainsFunc(steps, hitData) {
			r.test.DisksUnused = append(r.test.DisksUnused, kind)
			r.noteProblem("the %s fault had no effect: the nodes never wrote to the files that it hit (%s). "+
				"Make the store keep its data in {{.Data}}, or name its data folder with --compose-data", kind, steps[0].Fault)
		}
	}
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
