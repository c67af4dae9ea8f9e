package cmdline

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestCommandsCanBePastedIntoAShell(t *testing.T) {
	for want, c := range map[string]Command{
		`senkei system check 'my store.yaml'`: Senkei("system check", "my store.yaml"),
		`senkei view 'it'\''s'`:               Senkei("view", "it's"),
		`senkei replay ./-old/run`:            Senkei("replay", "-old/run"),
		`senkei run --seed 5 --time 2s`:       Senkei("run").Flag("seed", 5).Flag("time", 2*time.Second),
		`senkei run --json --shrink=false`:    Senkei("run").Flag("json", true).Flag("shrink", false),
		`--node-arg=--fast --set 'a=$b' ''`:   Command{}.Flag("node-arg", "--fast").Args("--set", "a=$b", ""),
	} {
		require.Equal(t, want, c.String())
	}
}

func TestCommandsWithOnePrefixAreIndependent(t *testing.T) {
	base := Senkei("run").Args("a")
	first := base.Args("b")
	require.Equal(t, "senkei run a c", base.Args("c").String())
	require.Equal(t, "senkei run a b", first.String())
}
