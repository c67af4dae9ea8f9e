package verdict

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
)

func TestAForbiddenLineOfAProgramIsNotCalledAnAssertion(t *testing.T) {
	var p programProperty
	p.test.ProgramOutcome.Failure = &cluster.FailedCheck{ByClient: true, Message: "ERROR no leader"}
	assertion := p.violation()
	require.Contains(t, assertion.Summary, "assertion")

	p.test.ProgramOutcome.Failure.Pattern = `ERR\w+`
	line := p.violation()
	require.NotContains(t, line.Summary+line.Reason, "assertion")
	require.Regexp(t, `ERROR no leader.*ERR\\w\+.*logs.fail.*logs.allow`, line.Reason)

	// Users' lists of known failures have the signature.
	require.Equal(t, assertion.Kind, line.Kind)
	require.Equal(t, assertion.Subject, line.Subject)
}
