package nodelog

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAPatternMatchesAMaskedSecretAsItDidTheSecret(t *testing.T) {
	patterns, err := Compile([]string{`token \w+ was reused`})
	require.NoError(t, err)
	require.True(t, patterns.Match("token $TOKEN*** was reused"))
	require.True(t, patterns.Match("token $**** was reused"))
	require.False(t, patterns.Match("token $TOKEN*** was renewed"))
	require.False(t, patterns.Match("token ***** was reused"))
}
