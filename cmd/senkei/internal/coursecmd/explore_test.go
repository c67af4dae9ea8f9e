package coursecmd

import (
	"bytes"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
	"senkei/internal/course/explore"
)

func TestExplorationPrintsAViolation(t *testing.T) {
	var out bytes.Buffer
	r := explore.Result{Violation: &explore.Violation{
		Invariant: "I1, election safety (§5.2)", Text: "n1 and n2 both led term 1",
		Trace: []string{"n1 crashes and restarts"}, State: []string{"n1 follower of term 1, log [ | ]"},
	}}
	require.Equal(t, cli.ExitStatus(1), printExploration(&out, r, explore.Options{}, time.Second))
	require.Equal(t, `
BROKEN: I1, election safety (§5.2): n1 and n2 both led term 1
The shortest way to get there:
  1. n1 crashes and restarts
The servers after that:
     n1 follower of term 1, log [ | ]
`, out.String())
}
