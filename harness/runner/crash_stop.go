package runner

import (
	"slices"

	"senkei/harness/cluster"
	"senkei/harness/cluster/traits"
	"senkei/harness/record"
	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/nemesis"
)

// This file lets a run go on without the nodes that have stopped for good; see [record.CrashStop]. Package nemesis says which
// may, and the injector never restarts them.

// leaveCrashedNodes takes the clients, the polls and the comparison of replicas off the nodes that have crashed so far.
func (r *run) leaveCrashedNodes() {
	r.outcome.Crashed = slices.Clone(r.injector.Crashed())
	r.clientNodes = withoutNodes(r.test.ClientNodes(), r.outcome.Crashed)

	r.loop.MoveClients(r.clientNodes)
	r.poller.crashed = r.outcome.Crashed
	if r.sampler != nil {
		r.sampler.comparison.Nodes = r.clientNodes
	}
}

// noteCrashStop records what the promise crash-stop has meant for the run.
func (r *run) noteCrashStop() {
	if excess := r.injector.Excess(); len(excess) > 0 {
		r.note(record.ProblemNote, excess...)
		r.outcome.Expect = nil // they may count on the steps that were left out
	}

	switch crashed := r.outcome.Crashed; {
	case len(crashed) > 0:
		r.notef(record.RemarkNote, "The store promises only crash-stop, so %s stayed down.", textfmt.Enumerate(crashed))
	case r.test.Crash == record.CrashStop && nemesis.CrashesMax(r.test.NodeRoles()) == 0:
		r.note(record.WarningNote, "No crash was tested: under crash-stop, only a minority may crash, which takes three nodes.")
	}
}

// givenFiles returns the files that sys puts into the nodes' data directories, such as their configuration.
func givenFiles(sys cluster.System) []string {
	if giver, err := cluster.SystemAs[traits.FileGiver](sys); err == nil {
		return giver.GivenFiles()
	}
	return nil
}

func withoutNodes(nodes, leftOut []history.NodeID) []history.NodeID {
	return slices.DeleteFunc(slices.Clone(nodes), func(n history.NodeID) bool { return slices.Contains(leftOut, n) })
}
