package choices

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/harness/systems/declared"
	"senkei/internal/run/runsetup"
)

// drawAll returns the choices of many seeds. It checks that those of each can be taken back.
func drawAll(t *testing.T, given harness.Test, longValues bool) string {
	d, err := declared.ReadWith([]byte("like: etcd\nvars: {a: 1, b: 1}\nchoices: {a: [2, 3], b: [4]}"), "x.yaml", ".", nil)
	require.NoError(t, err)
	var all []string
	for seed := range uint64(100) {
		rng := rand.New(rand.NewPCG(seed, 0))
		test := given
		DrawWorkload(rng, &test)
		if !longValues {
			test = WithoutLongValues(test)
		}
		DrawSettings(rng, &test, d)
		all = append(all, test.Chosen...)

		test = Without(test, Of(test)...)
		require.Empty(t, test.Chosen)
		test.Chosen = nil
		require.Equal(t, given, test)
	}
	return strings.Join(all, " ")
}

func TestSeedsVaryEverySetting(t *testing.T) {
	chosen := drawAll(t, harness.Test{OpsPerKey: runsetup.DefaultOpsPerKey, Set: []string{"port=1"}}, true)
	for _, want := range []string{"--ops-per-key=", "--reads=", "--value-bytes=", "--set=a=2", "--set=a=3", "--set=b=4"} {
		require.Contains(t, chosen, want)
	}
}

func TestSeedsLeaveGivenSettingsAlone(t *testing.T) {
	chosen := drawAll(t, harness.Test{OpsPerKey: 77, Reads: 0.3, Set: []string{"a=9"}}, false)
	require.Regexp(t, `^(--set=b=4 ?)+$`, chosen)
}
