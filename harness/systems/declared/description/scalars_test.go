package description

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/systems/declared/internal/declaredtest"
)

func TestBooleansTakeEachSpellingOfYAML(t *testing.T) {
	for word, want := range map[string]bool{
		"true": true, "True": true, "TRUE": true, "false": false, "False": false, "FALSE": false,
	} {
		quorum := read(t, declaredtest.TinyDescription+"\nquorum: "+word).Quorum
		require.True(t, quorum.isSet(), word)
		require.Equal(t, want, quorum.isTrue(), word)

		require.Equal(t, want, read(t, declaredtest.TinyWith("tls: {generate: "+word+"}")).tls.authority != nil, word)
		require.Equal(t, want, read(t, declaredtest.TinyWith("tls: {enabled: "+word+"}")).tls.config != nil, word)
	}
}
