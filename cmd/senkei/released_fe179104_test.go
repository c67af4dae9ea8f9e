package main

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
)

func TestAReleasedScenarioWithAVersionConfirmsAFix(t *testing.T) {
	needsSimulation(t)
	unpackRelease(t, archiveOf("fe179104"))

	out := requireExit(t, 0, "replay", "scenario.yaml", "--set=defect=none")
	require.Contains(t, out, "the fix is confirmed")
	require.Contains(t, out, "Senkei fe179104 recorded this failure")

	require.Contains(t, requireExit(t, 0, "replay", "runs/lost", "--set=defect=none"), "proves no fix")
}

func TestAReleasedPlanOfVersion2FailsAgain(t *testing.T) {
	needsSimulation(t)
	unpackRelease(t, archiveOf("fe179104"))

	require.Contains(t, requireExit(t, cli.ExitInvalid, "replay", "runs/plan-2"), "true replies")
}
