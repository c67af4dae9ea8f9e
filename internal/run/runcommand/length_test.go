package runcommand

import (
	"strings"
	"testing"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"

	"senkei/internal/run/runsetup"
)

func TestOnlyADefaultRunWithoutATimeWaitsForItsScenes(t *testing.T) {
	for args, want := range map[string]string{
		"--runtime=local":                                 "1m0s to 3m0s",
		"--runtime=local --profile=default":               "1m0s to 3m0s",
		"--runtime=local --time=1m":                       "1m0s",
		"--runtime=local --time=3m":                       "3m0s",
		"--runtime=local --nemesis=kill":                  "1m0s",
		"--runtime=local --profile=adaptive":              "1m0s",
		"--runtime=sim --profile=default":                 "1m0s",
		"--runtime=sim --whole-program":                   "1m0s",
		"--runtime=sim --whole-program --profile=default": "1m0s to 3m0s",
	} {
		var o runsetup.Options
		flags := pflag.NewFlagSet("run", pflag.ContinueOnError)
		AddFlags(flags, &o)
		require.NoError(t, flags.Parse(strings.Fields(args)))

		preview, err := Preview(t.Context(), flags, &o)
		require.NoError(t, err, args)
		require.Equal(t, want, preview.Test.DescribeLength(), args)
		require.Equal(t, strings.Contains(args, "--time"), strings.Contains(preview.Test.Replay, "--time"), preview.Test.Replay)
	}
}
