package promise

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/specs"
)

func TestStaleReadsMustEndAsNewAsEarlierAnswers(t *testing.T) {
	for last, want := range map[string]checker.Status{"1": checker.Unknown, "2": checker.Valid} {
		c := parseScript("", "write 1; write? 2; read 2; read 1; read "+last)
		c.StaleReads = true
		strict, lenient := c.CheckProperty(t.Context(), specs.Register.Property, checker.Limits{})
		require.Equal(t, checker.Valid, lenient.Status)
		require.Equal(t, want, c.CheckFinalStates(t.Context(), specs.Register.Property, strict, checker.Limits{}).Status)
	}
}
