package runsetup

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/harness/systems/declared"
	"senkei/harness/systems/declared/description"
	"senkei/internal/run/systems"
)

// drawAll returns the choices of many seeds. It checks that those of each can be taken back.
func drawAll(t *testing.T, given harness.Test, longValues bool) string {
	d, err := description.Read([]byte("like: etcd\nvars: {a: 1, b: 1}\nchoices: {a: [2, 3], b: [4]}"), "x.yaml", ".", nil)
	require.NoError(t, err)
	var all []string
	for seed := range uint64(100) {
		rng := rand.New(rand.NewPCG(seed, 0))
		test := given
		DrawWorkload(rng, &test)
		if !longValues {
			test = WithoutLongValues(test)
		}
		DrawSettings(rng, &test, systems.FromDescription(d, declared.Options{}))
		all = append(all, test.Chosen...)

		test = WithoutChoices(test, ChoicesOf(test)...)
		require.Empty(t, test.Chosen)
		test.Chosen = nil
		require.Equal(t, given, test)
	}
	return strings.Join(all, " ")
}

func TestSeedsVaryEverySetting(t *testing.T) {
	chosen := drawAll(t, harness.Test{OpsPerKey: DefaultOpsPerKey, Set: []string{"port=1"}}, true)
	for _, want := range []string{"--ops-per-key=", "--reads=", "--value-bytes=", "--set=a=2", "--set=a=3", "--set=b=4"} {
		require.Contains(t, chosen, want)
	}
}

func TestSeedsLeaveGivenSettingsAlone(t *testing.T) {
	chosen := drawAll(t, harness.Test{OpsPerKey: 77, Reads: 0.3, Set: []string{"a=9"}}, false)
	require.Regexp(t, `^(--set=b=4 ?)+$`, chosen)
}

func TestSeedsDrawNoSettingThatTheVersionLacks(t *testing.T) {
	sys, err := systems.Find("etcd")
	require.NoError(t, err)
	draw := func(version string) (all []string) {
		sys.Executables.Versions = map[string]string{"etcd": version}
		for seed := range uint64(20) {
			var test harness.Test
			DrawSettings(rand.New(rand.NewPCG(seed, 0)), &test, sys)
			all = append(all, test.Set...)
		}
		return all
	}

	newer := draw("3.5.14")
	require.Contains(t, newer, "catchup_entries=1")
	others := slices.DeleteFunc(newer, func(pair string) bool { return strings.HasPrefix(pair, "catchup_entries=") })
	require.Equal(t, others, draw("3.5.13"))
}
