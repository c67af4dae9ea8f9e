package declared

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestBooleansTakeEachSpellingOfYAML(t *testing.T) {
	for word, want := range map[string]bool{
		"true": true, "True": true, "TRUE": true, "false": false, "False": false, "FALSE": false,
	} {
		quorum := read(t, tinyDescription+"\nquorum: "+word).Quorum
		require.True(t, quorum.isSet(), word)
		require.Equal(t, want, quorum.isTrue(), word)

		require.Equal(t, want, read(t, tinyWith("tls: {generate: "+word+"}")).tls.authority != nil, word)
		require.Equal(t, want, read(t, tinyWith("tls: {enabled: "+word+"}")).tls.config != nil, word)
	}
}
