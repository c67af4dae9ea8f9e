package spelling

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNearest(t *testing.T) {
	names := []string{"body", "nodes", "answers"}
	require.Equal(t, "nodes", Nearest("node", names))
	require.Equal(t, "body", Nearest("bodi", names))
	require.Equal(t, "answers", Nearest("anwsers", names))
	require.Equal(t, "answers", Nearest("AN", names), "a prefix, in any case")
	require.Equal(t, "bode", Nearest("bade", []string{"body", "bode", "bide"}), "the first of the closest")
	require.Empty(t, Nearest("promise", names))
}
