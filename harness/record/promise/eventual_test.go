package promise

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/parallel"
	"senkei/history"
	"senkei/nemesis"
)

func TestUsersOwnCrashMayExplainDivergence(t *testing.T) {
	core := &checker.Core{Ops: []history.Op{{Outcome: history.Unknown}}}
	c := Checker{
		History: parallel.Hold(history.History{Faults: []history.FaultInterval{{Kind: "reboot"}}}),
		Promise: Promise{Crash: KeepsAcknowledged},
		Crashes: CrashFinder{Defined: []nemesis.Definition{{Name: "reboot"}}},
	}
	require.False(t, c.mayBeRollback(core))
	c.Crashes.Defined[0].Effect = nemesis.Crashes
	require.True(t, c.mayBeRollback(core))
}
