package history

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTheOutcomeOfAReleaseIsNoOwner(t *testing.T) {
	for _, c := range []struct {
		acquired, released Value
		isOwner            bool
	}{
		{`"ann"`, `"ann"`, true},
		{`"ann"`, `"bob"`, true},
		{`1`, `1`, true},
		{`5`, `4`, true},
		{`5`, `1`, false},
		{`"ann"`, `0`, false},
		{`"ann"`, `":not-held"`, false},
		{`":acquired"`, `":released"`, false},
		{`null`, `"too late"`, false},
		{`"OK"`, `"too late"`, false},
	} {
		a := NewAssembler(Options{})
		var err error
		for i, e := range []Event{
			{Type: typeInvoke, F: "acquire"}, {Type: typeOK, F: "acquire", Value: c.acquired},
			{Type: typeInvoke, F: "release"}, {Type: typeOK, F: "release", Value: c.released},
		} {
			require.NoError(t, err)
			e.Process = new(Process)
			err = a.Add(i+1, e)
		}
		require.Equal(t, c.isOwner, err == nil, "%v: %v", c, err)
	}
}
