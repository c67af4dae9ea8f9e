package description

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
)

func TestEmptyTextIsAbsent(t *testing.T) {
	for o, want := range map[history.Object]history.Value{history.OnText: history.Absent, history.OnRegister: `""`} {
		got, err := NormalizeResult(o, history.Input{F: history.Read}, `""`)
		require.NoError(t, err)
		require.Equal(t, want, got)
	}
}
