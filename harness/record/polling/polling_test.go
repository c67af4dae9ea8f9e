package polling

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/dev/golden"
)

func TestDecodeToleratesTruncatedLine(t *testing.T) {
	seen := []Observation{answer("n1", "n1"), answer("n2", "n1"), answer("n3", "")}
	var file bytes.Buffer
	for _, o := range seen {
		require.NoError(t, json.NewEncoder(&file).Encode(o))
	}
	text := file.String()
	all, err := Decode(strings.NewReader(text))
	require.NoError(t, err)
	require.Equal(t, seen, all)
	all, err = Decode(strings.NewReader(text[:len(text)-9]))
	require.NoError(t, err)
	require.Equal(t, seen[:len(seen)-1], all)
	_, err = Decode(strings.NewReader("{\n" + text))
	golden.Says(t, err)
}
