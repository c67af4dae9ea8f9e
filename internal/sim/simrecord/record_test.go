package simrecord

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/internal/sim"
	"senkei/internal/sim/simulation"
	"senkei/workloads"
)

func TestRecordedRunMatchesItsOutcome(t *testing.T) {
	profile, err := simulation.FindProfile("standard")
	require.NoError(t, err)
	p, err := simulation.MakePlan(3, profile, workloads.Register())
	require.NoError(t, err)
	trace := &sim.Trace{}
	o := simulation.Run(p, workloads.Register(), simulation.Options{Trace: trace})
	o.Class, o.Finding = "I9 made up", &sim.Finding{
		Class: "I9 made up", Server: "n2", Node: "n2", At: 2 * time.Second, Text: "a test",
	}
	f := Of(p, o, trace)
	require.Equal(t, "made up (I9): a test (at 2s)", f.Test.Broken)
	require.Equal(t, 2*time.Second, f.Trace.To)
	require.NotEmpty(t, f.Trace.Messages)
	_, err = json.Marshal(f.Trace)
	require.NoError(t, err)
	require.NotEmpty(t, simulation.Story(p))
}
