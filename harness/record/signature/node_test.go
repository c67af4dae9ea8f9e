package signature_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster/diskloss"
	"senkei/harness/record/signature"
	"senkei/history"
)

func nodeFailure(second int, n history.NodeID, symptom, line string) signature.NodeFailure {
	f := signature.NodeFailure{Node: n, Line: line, At: time.Duration(second) * time.Second}
	f.Signature = signature.Signature{Property: signature.Node, Symptom: symptom}
	return f
}

func TestAFailureOfANodeNamesTheCrashBeforeIt(t *testing.T) {
	otherKill := crash(12, signature.Kill)
	otherKill.Nodes = []history.NodeID{"n2"}
	run := signature.Run{Nodes: 3, Crashes: []signature.Crash{
		crash(5, signature.Kill), crash(10, signature.PowerCut), otherKill, crash(15, signature.Kill),
		crash(20, signature.UnorderedPowerCut),
	}}
	cuts := []diskloss.Cut{
		{At: 10 * time.Second, Node: "n1", Losses: []diskloss.Loss{{Kind: diskloss.Creation, Path: "spare"}}},
		{At: 20 * time.Second, Node: "n1", Losses: []diskloss.Loss{
			{Kind: diskloss.Rename, Path: "wal/0017.wal", OldPath: "wal/0.tmp"},
			{Kind: diskloss.Creation, Path: "manifest", OldPath: "manifest.new"},
		}},
	}
	panics := func(second int, n history.NodeID, line string) signature.NodeFailure {
		return nodeFailure(second, n, signature.Panic, line)
	}
	const unordered = "node: panic, after a power cut that broke a journal's order, which undid the rename to "

	for name, c := range map[string]struct {
		failures []signature.NodeFailure
		want     string
	}{
		"later crashes do not count":      {[]signature.NodeFailure{panics(1, "n1", "")}, "node: panic, with no crash before"},
		"the harshest counts":             {[]signature.NodeFailure{panics(16, "n1", "")}, "node: panic, after a power cut"},
		"its own crash comes first":       {[]signature.NodeFailure{panics(16, "n2", "")}, "node: panic, after a kill"},
		"otherwise a peer's crash counts": {[]signature.NodeFailure{panics(16, "n3", "")}, "node: panic, after a power cut"},
		"the last cut names its renames":  {[]signature.NodeFailure{panics(21, "n1", "")}, unordered + "manifest and wal/N.wal"},
		"the line chooses a rename":       {[]signature.NodeFailure{panics(21, "n1", "no manifest")}, unordered + "manifest"},
		"the mildest node stands for all": {
			[]signature.NodeFailure{panics(21, "n1", ""), panics(16, "n2", "")}, "node: panic, after a kill",
		},
	} {
		all := run.WithNodeFailures(nil, c.failures, cuts)
		require.Len(t, all, 1, name)
		require.Equal(t, c.want, all[0].Entry(), name)
	}
}

func TestOneCauseListsARunOnce(t *testing.T) {
	run := signature.Run{Nodes: 2, Crashes: []signature.Crash{crash(10, signature.Kill)}}
	loss := signature.Failures{{Signature: signature.Signature{Property: signature.Durability, Fault: signature.Kill}}}
	listed := func(ofHistory signature.Failures, ofNodes ...signature.NodeFailure) signature.Failures {
		return signature.Known{}.Listed(run.WithNodeFailures(ofHistory, ofNodes, nil))
	}

	panics := nodeFailure(11, "n1", signature.Panic, "")
	require.Len(t, listed(nil, panics, nodeFailure(11, "n1", signature.ForbiddenLine, "")), 1)
	require.Len(t, listed(nil, panics, nodeFailure(11, "n2", signature.ForbiddenLine, "")), 2)
	require.Len(t, listed(loss, panics), 1)
	require.Len(t, listed(loss, nodeFailure(1, "n1", signature.Panic, "")), 2)
}
