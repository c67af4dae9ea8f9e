package child

import (
	"io"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAProcessIsFoundInTheMiddleOfAnExec(t *testing.T) {
	const execAgain = `exec sh -c "$0" "$0"`
	p, err := Start(t.Context(), exec.Command("sh", "-c", execAgain, execAgain), io.Discard)
	require.NoError(t, err)
	t.Cleanup(func() { <-p.Done() })

	for i := range 200 {
		require.Equal(t, []int{p.PID()}, p.Members(), "search %d", i)
	}
}
