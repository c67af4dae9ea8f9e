package replaycmd

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/record/diagnosis"
	"senkei/internal/run/experiment/experimenttest"
)

func TestWhyIsBriefWithoutAPlace(t *testing.T) {
	var out strings.Builder
	var f replayFlags
	f.out = &out

	d := diagnosis.Diagnosis{
		Runs: 1, Log: []string{"n1 voted"}, Summary: []string{"Found nothing."}, Sections: []diagnosis.Section{{Title: "Code that ran"}},
	}
	require.NoError(t, f.printDiagnosis(Why(), "run", experimenttest.Undecided("no service").Result, d))
	require.Regexp(t, `n1 voted\s+Found nothing.\s+--verbose`, out.String())
	require.NotContains(t, out.String(), "Code that ran")
}
