package promise

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/parallel"
	"senkei/history"
)

func TestUsersOwnCrashMayExplainDivergence(t *testing.T) {
	core := &checker.Core{Ops: []history.Op{{Outcome: history.Unknown}}}
	c := Checker{
		History: parallel.Hold(history.History{Faults: []history.FaultInterval{{Kind: "reboot"}}}),
		Promise: Promise{Crash: KeepsAcknowledged},
		Crashes: CrashFinder{Defined: map[string]bool{"reboot": false}},
	}
	require.False(t, c.mayBeRollback(core))
	c.Crashes.Defined["reboot"] = true
	require.True(t, c.mayBeRollback(core))
}
