package runcommand

import (
	"testing"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"

	"senkei/internal/run/runsetup"
)

func TestARemedyReplacesOnlyTheFlagsThatItContradicts(t *testing.T) {
	flags := pflag.NewFlagSet("run", pflag.ContinueOnError)
	AddFlags(flags, &runsetup.Options{})
	require.NoError(t, flags.Parse([]string{"--nodes=3", "--nemesis=kill", "--time=5s", "--seed=1", "--set=a=1"}))

	require.Equal(t, "senkei run --nodes=3 --set=a=1 --set=b=2 --profile=default",
		CommandWith(flags, []string{"--set=b=2", "--profile=default"}))
	require.Equal(t, "senkei run --nodes=3 --set=a=1 --time=5s --profile=disks", CommandWith(flags, []string{"--profile=disks"}))
}
