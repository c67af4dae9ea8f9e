package matrix

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAnOutcomeIsReusedOnlyForTheSameInputs(t *testing.T) {
	runs, inputs := 0, ""
	o := Options{
		Dir:     t.TempDir(),
		Execute: func(context.Context, []string, string) Outcome { runs++; return Outcome{Status: Valid} },
		Inputs:  func(context.Context, []string) string { return inputs },
		Tell:    func(int, int, Outcome, bool) {},
	}
	for _, step := range []struct {
		inputs string
		runs   int
	}{{"a", 1}, {"a", 1}, {"b", 2}, {"b", 2}} {
		inputs = step.inputs
		_, err := Run(t.Context(), Matrix{Name: "m"}, o)
		require.NoError(t, err)
		require.Equal(t, step.runs, runs)
	}
}
