package harness

import (
	"slices"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/harness/cluster/traits"
	"senkei/harness/record/nodedata"
	"senkei/harness/verdict/promise"
	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/nemesis"
)

// This file lets a run go on without the nodes that have stopped for good; see [CrashStop]. Package nemesis says which
// may, and the injector never restarts them.

// leaveCrashedNodes takes the clients, the polls and the comparison of replicas off the nodes that have crashed so far.
func (r *run) leaveCrashedNodes() {
	r.outcome.Crashed = slices.Clone(r.injector.Crashed())
	r.clientNodes = withoutNodes(r.test.clientNodes(), r.outcome.Crashed)

	r.loop.MoveClients(r.clientNodes)
	r.poller.crashed = r.outcome.Crashed
	if r.sampler != nil {
		r.sampler.comparison.Nodes = r.clientNodes
	}
}

// noteCrashStop records what the promise crash-stop has meant for the run.
func (r *run) noteCrashStop() {
	if excess := r.injector.Excess(); len(excess) > 0 {
		r.note(problemNote, excess...)
		r.outcome.Expect = nil // they may count on the steps that were left out
	}

	switch crashed := r.outcome.Crashed; {
	case len(crashed) > 0:
		r.notef(remarkNote, "The store promises only crash-stop, so %s stayed down.", textfmt.Enumerate(crashed))
	case r.test.Crash == CrashStop && nemesis.CrashesMax(r.test.roles()) == 0:
		r.note(warningNote, "No crash was tested: under crash-stop, only a minority may crash, which takes three nodes.")
	}
}

// survivingClientNodes returns the nodes that serve clients, without those that have stopped for good.
func (t Test) survivingClientNodes() []history.NodeID {
	return withoutNodes(t.clientNodes(), t.Crashed)
}

func withoutNodes(nodes, leftOut []history.NodeID) []history.NodeID {
	return slices.DeleteFunc(slices.Clone(nodes), func(n history.NodeID) bool { return slices.Contains(leftOut, n) })
}

// lastingKinds returns the kinds of fault whose targets never came back.
func (t Test) lastingKinds() (kinds []string) {
	if t.Crash != CrashStop {
		return nil
	}
	for _, k := range nemesis.Kinds().With(t.Defined...) {
		if k.StopsForGood() {
			kinds = append(kinds, k.Name())
		}
	}
	return kinds
}

// givenFiles returns the files that sys puts into the nodes' data directories, such as their configuration.
func givenFiles(sys cluster.System) []string {
	if giver, err := cluster.SystemAs[traits.FileGiver](sys); err == nil {
		return giver.GivenFiles()
	}
	return nil
}

// crashStopHint returns a note that suggests the promise crash-stop, or nothing. It is for a violation that may come from
// the restart of a node that has kept nothing on its disk.
func (j *runJudge) crashStopHint(v checker.Verdict, faults []history.Span) []string {
	t := j.test
	if v.Status != checker.Invalid || t.Crash == CrashStop || !t.Described {
		return nil
	}

	restart := slices.IndexFunc(faults, func(f history.Span) bool { return promise.IsCrash(f.Kind, t.Defined) })
	if restart < 0 || isViolatedWithoutFaults(v, faults[restart:]) {
		return nil
	}

	// Senkei sees no data folder of a cluster that it did not start.
	wroteNothing := len(t.DisksUnused) > 0 || !t.traits().External && !nodedata.HasFiles(string(j.dir), t.GivenFiles)
	if t.Crash != KeepsNothing && !wroteNothing {
		return nil
	}
	return []string{"A node was restarted with no data on its disk. If the store has no way to take such a node back, " +
		"describe it with promise: {crash: crash-stop}. Senkei then kills only a minority, and restarts no node."}
}
