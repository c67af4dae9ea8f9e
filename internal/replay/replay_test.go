package replay

import (
	"context"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"senkei/harness"
	"senkei/internal/replay/recording"
	"senkei/internal/run/experiment"
	"senkei/internal/run/runcommand"
	"senkei/internal/run/runsetup"
)

// notJudged saves the time of a verdict, which has no effect on a run's course.
func notJudged(context.Context, harness.Dir) (harness.Result, error) { return harness.Result{}, nil }

// record is "senkei run" with the given flags. It returns no directory if they do not go together.
func recordRun(ctx context.Context, t require.TestingT, store string, args []string) harness.Dir {
	var o runsetup.Options
	flags := pflag.NewFlagSet("run", pflag.ContinueOnError)
	runcommand.AddFlags(flags, &o)
	require.NoError(t, flags.Parse(args))

	prepared, err := runcommand.Prepare(ctx, flags, &o)
	if err != nil {
		return ""
	}
	runner, err := prepared.NewRunner(ctx, store, io.Discard, notJudged)
	require.NoError(t, err)
	defer runner.Close()

	run, err := runner.Run(ctx, prepared.Spec(), experiment.NopObserver{})
	require.NoError(t, err)
	return run.Dir
}

// requireExactReplay replays the run in dir, and returns the new run.
func requireExactReplay(ctx context.Context, t require.TestingT, store string, dir harness.Dir) harness.Dir {
	r, err := recording.Open(string(dir), runsetup.Options{})
	require.NoError(t, err)
	s, err := Open(ctx, r, Options{Options: experiment.Options{ResultsDir: store, Check: notJudged, Progress: func(string) {}}})
	require.NoError(t, err)
	defer s.Close()

	again, err := s.Loop.Repeat(ctx, s.Recorded)
	require.NoError(t, err)
	require.NotEmpty(t, again.Digest)
	require.Equal(t, s.Recorded.Digest, again.Digest)
	return again.Dir
}

func TestARunWithSkippedFaultsReplaysExactly(t *testing.T) {
	store := t.TempDir()
	dir := recordRun(t.Context(), t, store, strings.Fields("--runtime sim --skip pause --seed 1 --time 10s --rate 20"))

	again := requireExactReplay(t.Context(), t, store, dir)
	requireExactReplay(t.Context(), t, store, again)
}

// The values that the flags of "senkei run" get. The three ways to choose faults are drawn apart, because they exclude
// each other.
var (
	flagValues = map[string][]string{
		"nodes":       {"1", "2", "3", "4"},
		"clients":     {"1", "3", "7"},
		"workload":    {"register", "set", "bank", "delete", "counter", "lock", "txn-append"},
		"keys":        {"1", "5"},
		"ops-per-key": {"6", "50"},
		"skew":        {"1.5"},
		"reads":       {"0.1", "0.9"},
		"value-bytes": {"100"},
		"txn-length":  {"2"},
		"level":       {"serializable"},
		"op-timeout":  {"300ms", "5s"},
		"disk":        {"journal", "posix"},
		"skip":        {"pause", "kill", "partition", "kill,pause", "power", "clock,delay"},
	}
	faultFlags = []string{
		"", "--nemesis=none", "--nemesis=kill", "--nemesis=partition,pause,kill", "--nemesis=power,clock,kill",
		"--nemesis=delay,pause", "--profile=mixed", "--profile=storm", "--profile=adaptive", "--profile=failover", "--schedule=",
	}

	// The flags that get no value from flagValues, with the reason.
	otherFlags = map[string]string{
		"nemesis profile schedule":   "see faultFlags",
		"runtime time rate seed":     "each run has them",
		"system set whole-program":   "they choose the store",
		"bug":                        "it needs another executable",
		"isolation node-arg":         "the simulator of state machines refuses them",
		"compress fail-fast discard": "a simulation refuses them",
		"binary upgrade pack compose compose-nodes compose-port compose-data compose-allow": "they are for real nodes",
	}
)

const schedule = `
- {at: 500ms, for: 1s, fault: kill, targets: leader, expect: {leader: new}}
- {at: 1s, every: 2s, for: 300ms, fault: pause}
- {after: step 1 is over, for: 1s, fault: partition}
`

func TestEveryFlagOfARunIsDrawnOrExcused(t *testing.T) {
	flags := pflag.NewFlagSet("run", pflag.ContinueOnError)
	runcommand.AddFlags(flags, &runsetup.Options{})

	var excused []string
	for names := range otherFlags {
		excused = append(excused, strings.Fields(names)...)
	}
	flags.VisitAll(func(f *pflag.Flag) {
		if flagValues[f.Name] == nil {
			require.Contains(t, excused, f.Name, "give the flag values, so that its replays are tested")
		}
	})
}

// drawFlags returns some combination of the flags of a simulated run.
func drawFlags(t *rapid.T, schedulePath string) []string {
	args := []string{
		"--runtime=sim",
		fmt.Sprint("--seed=", rapid.IntRange(0, 1000).Draw(t, "seed")),
		"--time=" + rapid.SampledFrom([]string{"6s", "9.5s", "16s"}).Draw(t, "time"),
		"--rate=" + rapid.SampledFrom([]string{"5", "20"}).Draw(t, "rate"),
	}

	faults := rapid.SampledFrom(faultFlags).Draw(t, "faults")
	hasSchedule := faults == "--schedule="
	if hasSchedule {
		faults += schedulePath
	}
	if faults != "" {
		args = append(args, faults)
	}

	for _, name := range slices.Sorted(maps.Keys(flagValues)) {
		if rapid.Bool().Draw(t, "has "+name) && !(name == "skip" && hasSchedule) {
			args = append(args, "--"+name+"="+rapid.SampledFrom(flagValues[name]).Draw(t, name))
		}
	}
	return args
}

func TestAnyCombinationOfFlagsReplaysExactly(t *testing.T) {
	ctx, store := t.Context(), t.TempDir()
	schedulePath := filepath.Join(t.TempDir(), "steps.yaml")
	require.NoError(t, os.WriteFile(schedulePath, []byte(schedule), 0o644))

	replayed := map[string]bool{} // the flags of those runs that were not refused
	rapid.Check(t, func(t *rapid.T) {
		args := drawFlags(t, schedulePath)
		dir := recordRun(ctx, t, store, args)
		if dir == "" {
			t.Skip("senkei run refuses this combination")
		}

		requireExactReplay(ctx, t, store, dir)
		for _, arg := range args {
			name, _, _ := strings.Cut(strings.TrimPrefix(arg, "--"), "=")
			replayed[name] = true
		}
	})

	// The random combinations may have missed a flag. It then gets a run of its own.
	values := map[string][]string{"nemesis": {"kill"}, "profile": {"mixed"}, "schedule": {schedulePath}}
	maps.Copy(values, flagValues)
	for name, choices := range values {
		if replayed[name] {
			continue
		}

		args := []string{"--runtime=sim", "--seed=1", "--time=16s", "--rate=5", "--" + name + "=" + choices[len(choices)-1]}
		dir := recordRun(ctx, t, store, args)
		if dir == "" {
			dir = recordRun(ctx, t, store, append(args, "--workload=txn-append")) // some flags need transactions
		}
		require.NotEmpty(t, dir, "no run had --%s", name)
		requireExactReplay(ctx, t, store, dir)
	}
}
