package history

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNamedClientsAreNotStreamed(t *testing.T) {
	text := []byte(`{"process":"c1","type":"invoke","f":"read"}`)
	_, err := Options{Each: func(*Op) error { return nil }}.Decode(bytes.NewReader(text))
	require.ErrorIs(t, err, ErrNotStreamed)
}
