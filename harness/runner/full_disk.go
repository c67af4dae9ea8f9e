package runner

import (
	"errors"
	"fmt"
	"os"
	"slices"

	"senkei/harness/cluster"
	"senkei/harness/cluster/traits"
	"senkei/harness/record"
	"senkei/harness/record/nodelog"
	"senkei/internal/base/output"
	"senkei/nemesis"
)

// This file notices that this machine's disk has filled up under the nodes. Nothing that they do then is held against
// the store.

// ErrDiskFull means that a run failed because a disk of this machine was full: that of the run's directory, or that of
// the nodes' data. The cluster has been removed.
var ErrDiskFull = errors.New("the disk is full, so the run was ended")

// hostsNodes reports whether the nodes keep their data on this machine.
func hostsNodes(t record.Record) bool { return t.MustRecover() && !t.Traits().External }

// dataDirOf returns the folder of this machine in which c keeps data, apart from the temporary directory, or "".
func dataDirOf(c cluster.Cluster) string {
	keeper, err := cluster.As[traits.DataKeeper](c)
	if err != nil {
		return ""
	}
	return keeper.DataDir()
}

// checkFreeSpace sets Outcome.FullDisk if a file system that holds the nodes' data is full.
func (r *run) checkFreeSpace() {
	if hostsNodes(r.test) && output.IsDiskFull(os.TempDir()) {
		r.outcome.FullDisk = fmt.Sprintf("no space was left in %s; set TMPDIR to a larger disk", os.TempDir())
	}
	if r.dataDir != "" && output.IsDiskFull(r.dataDir) {
		r.outcome.FullDisk = "no space was left in " + r.dataDir
	}

	if r.outcome.FullDisk == "" && r.progress.violations > 0 {
		r.violatedWithSpace = true
	}
}

// checkExitsForFullDisk sets Outcome.FullDisk if a node has died of a full disk, and no fault can have filled one. The free
// space may not show it: the node may have asked for much at once, or keep its data elsewhere.
func (r *run) checkExitsForFullDisk() {
	mayFillDisk := func(s nemesis.Step) bool {
		disk, _ := s.Fault.(nemesis.Disk)
		_, isDefined := s.Fault.(nemesis.Defined)
		return isDefined || disk.Trouble == cluster.DiskFull
	}
	if r.outcome.FullDisk != "" || !hostsNodes(r.test) || slices.ContainsFunc(r.injector.Attempted(), mayFillDisk) {
		return
	}

	logs := r.dir.Logs(r.recorded())
	allowed := r.test.AllowedLines()
	for _, exit := range r.outcome.Recovery.Exits {
		if quote, ok := logs.DiedOf(nodelog.FullDisk, exit, allowed); ok {
			r.outcome.FullDisk = quote
			return
		}
	}
}

// markFullDisk makes the error of a cluster's start wrap ErrDiskFull if it quotes a complaint of a full disk.
func markFullDisk(err error) error {
	if nodelog.FullDisk.In(err.Error()) {
		return fmt.Errorf("%w: %w", ErrDiskFull, err)
	}
	return err
}
