package storetest_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/cluster"
	"senkei/harness/cluster/docker"
	"senkei/harness/systems/declared"
	"senkei/harness/systems/declared/description"
	"senkei/internal/dev/testlevel"
	"senkei/internal/gosim/overlay"
	"senkei/senkeitest/storetest"
)

// goStore describes a store of one node that is built from a package, has variables, and lacks compare-and-set.
const goStore = "../../cmd/senkei/testdata/gostore/gostore.yaml"

func described(t *testing.T, defect string) cluster.System {
	d, err := description.ReadFile(goStore, map[string]string{"defect": defect})
	require.NoError(t, err)
	return declared.New(d, declared.Options{Processes: true})
}

func writeFile(t *testing.T, name, text string) string {
	path := filepath.Join(t.TempDir(), name)
	require.NoError(t, os.WriteFile(path, []byte(text), 0o644))
	return path
}

func TestADescriptionIsBuiltAndRunsWithoutCAS(t *testing.T) {
	testlevel.Slow(t, testlevel.Build)
	for name, asked := range map[string]string{"local": "", "docker": "docker"} {
		t.Run(name, func(t *testing.T) {
			if asked == "docker" && docker.Available(t.Context()) != nil {
				t.Skip("needs Docker")
			}
			f := &failureLog{TB: t}
			r := storetest.Run(f, described(t, "none"), harness.Test{
				Runtime: asked, Time: harness.Duration(time.Second), Seed: 1,
			})
			require.Empty(t, f.text)
			require.Equal(t, 1, strings.Count(f.log, "Not tested: cas"), f.log)
			require.Subset(t, strings.Fields(r.Replay),
				[]string{"--runtime=" + name, "--nodes=1", "--set=defect=none", goStore})
		})
	}
}

func TestASimulatedPowerCutFindsAMissingSync(t *testing.T) {
	testlevel.Slow(t, testlevel.Build)
	if err := overlay.CheckHost(); err != nil {
		t.Skip(err)
	}
	schedule := writeFile(t, "power.yaml", "[{at: 2s, for: 500ms, fault: power, targets: all}]")
	flags := []string{
		"--runtime=sim", "--schedule", schedule, "--time=6s", "--rate=200", "--ops-per-key=10", "--seed=1",
		"--results", t.TempDir(),
	}
	storetest.RunFlags(t, nil, append(flags, "--system", goStore)...)

	f := &failureLog{TB: t}
	r := storetest.RunFlags(f, described(t, "unsynced"), flags...)
	require.Equal(t, checker.Invalid, r.Checks.Status, f.text)
	require.Contains(t, f.text, "&& senkei ")
	require.Contains(t, f.log, "A replay of this run was the same")
}

func TestAStoreInGoTakesASchedule(t *testing.T) {
	testlevel.Slow(t, testlevel.Cluster)
	binary, err := os.Executable()
	require.NoError(t, err)
	schedule := writeFile(t, "kill.yaml", "[{at: 1s, for: 200ms, fault: kill, targets: all}]")
	f := &failureLog{TB: t}
	r := storetest.RunFlags(f, store{binary}, "--runtime=local", "--nodes=1", "--schedule", schedule, "--time=3s",
		"--rate=200", "--ops-per-key=10", "--seed=1", "--results", t.TempDir())
	require.Equal(t, checker.Invalid, r.Checks.Status, "the store keeps nothing on its disk: %s", f.text)
}

func TestImpossibleSettingsAreRefused(t *testing.T) {
	for flag, want := range map[string]string{
		"--runtime=sim":    "not read from a description's file",
		"--runtime=cloud":  "choose one of",
		"--compose=a.yaml": "does not say how clients talk",
		"--system=etcd":    "either a system or",
		"--nemesis=stall":  "stall",
		"--nodes=0":        "--nodes",
		"--memory=0":       "must be positive",
		"--colour":         "unknown flag",
		"store.yaml":       "is not a flag",
	} {
		f := &failureLog{TB: t}
		storetest.RunFlags(f, store{os.Args[0]}, "--runtime=local", flag)
		require.Contains(t, f.text, want, flag)
	}
}
