package main

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
	"senkei/harness"
	"senkei/internal/dev/golden"
	"senkei/internal/run/runcommand"
	"senkei/nemesis"
)

// enterWithSchedule changes to a new folder that holds only the file steps.yaml, with the given steps.
func enterWithSchedule(t *testing.T, steps ...string) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("steps.yaml", []byte("- {"+strings.Join(steps, "}\n- {")+"}\n"), 0o644))
}

func TestADryRunPrintsThePlanAndLeavesNothing(t *testing.T) {
	var stdout string
	t.Run("in a folder", func(t *testing.T) {
		enterWithSchedule(t,
			"at: 9s, action: pod-kill, mode: one",
			"at: 2s, every: 3s, times: 2, for: 1s, fault: pause, targets: leader, expect: {leader: new}",
			"after: [step 2 is over, 200ms], for: 1s, fault: partition, targets: follower",
			"at: 12s, fault: delay, delay: 20ms")
		var code int
		var stderr string
		code, stdout, stderr = senkei(strings.Fields("run --dry-run --runtime sim --seed 7 --schedule steps.yaml")...)
		require.Zero(t, code, stderr)
		entries, err := os.ReadDir(".")
		require.NoError(t, err)
		require.Len(t, entries, 1)
	})
	golden.Equal(t, "dry_run", stdout)
}

func TestADryRunOfTheDefaultFitsOnOneScreen(t *testing.T) {
	dryRun := func(flags ...string) string {
		code, stdout, stderr := senkei(append(strings.Fields("run --dry-run --runtime docker --seed 1"), flags...)...)
		require.Zero(t, code, stderr)
		return stdout
	}

	brief := dryRun()
	require.LessOrEqual(t, strings.Count(brief, "\n"), 24)

	scenes := regexp.MustCompile(`scene ([\w-]+):`).FindAllStringSubmatch(dryRun("--verbose"), -1)
	require.NotEmpty(t, scenes)
	for _, scene := range scenes {
		require.Equal(t, 1, strings.Count(brief, "\n"+scene[1]+" "), scene[1])
	}

	require.Contains(t, dryRun("--profile", "kill-all-twice"), "kill all", "a single scene shows its steps")
}

func TestADryRunRefusesAScheduleAsARunDoes(t *testing.T) {
	enterWithSchedule(t, "at: 1s, for: 1s, fault: kil", "at: 2s, for: 1s, fault: pause, targets: n9")
	args := strings.Fields("run --runtime sim --schedule steps.yaml")
	wantCode, _, want := senkei(args...)
	require.Equal(t, cli.ExitUsage, wantCode)

	require.NoError(t, os.Mkdir("store", 0o755))
	code, _, stderr := senkei(append(args, "--dry-run")...)
	require.Equal(t, wantCode, code)
	require.Equal(t, want, stderr)
	require.NoFileExists(t, "store/latest"+runcommand.FailureSuffix)
}

func TestADryRunNeedsNoDocker(t *testing.T) {
	t.Setenv("DOCKER_HOST", "unix:///no/docker.sock")
	enterWithSchedule(t, "at: 1s, for: 1s, fault: loss", "at: 3s, for: 1s, fault: power, targets: all")
	for _, runtime := range []string{"auto", "docker"} {
		code, stdout, stderr := senkei("run", "--dry-run", "--runtime", runtime, "--schedule", "steps.yaml")
		require.Zero(t, code, stderr)
		require.Contains(t, stdout, "loss: all 10%")
		require.Contains(t, stdout, "--runtime=docker")
	}

	code, _, _ := senkei("run", "--dry-run", "--runtime", "local", "--schedule", "steps.yaml")
	require.Equal(t, cli.ExitUsage, code, "no machine loses the packets of local processes")
}

func TestTheCommandOfADryRunPlaysItsPlan(t *testing.T) {
	enterWithSchedule(t, "every: 2s-3s, until: 7s, for: 200ms-900ms, fault: [kill, pause], targets: n2")
	for _, faults := range []string{"--schedule=steps.yaml", "--nemesis=kill,delay", "--profile=crashes"} {
		code, stdout, stderr := senkei(strings.Fields("run --dry-run --json --runtime sim --time 8s --rate 20 " + faults)...)
		require.Zero(t, code, stderr)
		var plan planJSON
		require.NoError(t, json.Unmarshal([]byte(stdout), &plan))
		planned, err := nemesis.ReadSchedule(strings.NewReader("- "+strings.Join(plan.Steps, "\n- ")), nemesis.Kinds())
		require.NoError(t, err)

		senkei(strings.Fields(plan.Command)[1:]...)
		played, err := harness.Dir("store/latest").Schedule(nemesis.Kinds())
		require.NoError(t, err)
		require.Len(t, played, len(planned), plan.Command)
		for i, step := range played.Sorted() {
			require.Equal(t, planned[i].Fault.Kind(), step.Fault.Kind(), plan.Command)
			require.Equal(t, planned[i].At, step.Start(), plan.Command)
		}
	}
}

func TestPacketFaultsArePlayedOnTopOfEachOther(t *testing.T) {
	faults := []string{"delay, delay: 40ms", "loss", "bandwidth", "flap", "duplicate", "reorder"}
	if testing.Short() {
		faults = faults[:2]
	}
	for _, standing := range faults {
		for _, spike := range faults {
			if standing == "flap" && spike == "flap" {
				continue
			}
			t.Run(spike+" on "+standing, func(t *testing.T) {
				enterWithSchedule(t, "at: 1s, for: 4s, fault: "+standing, "at: 2s, for: 1s, targets: n1, fault: "+spike)
				code, stdout, stderr := senkei(strings.Fields("run --runtime sim --seed 1 --time 8s --rate 20 --schedule steps.yaml")...)

				// Order and rate show only in a burst of packets, which a flapping link does not get.
				if isHidden := standing == "flap" && (spike == "bandwidth" || spike == "reorder"); isHidden {
					require.Contains(t, stdout, "no "+spike+" fault was seen in force")
				} else {
					require.Zero(t, code, stdout+stderr)
				}
				require.Contains(t, stdout, "steps.yaml: line 2 is read as")

				played, err := harness.Dir("store/latest").Schedule(nemesis.Kinds())
				require.NoError(t, err)
				var spans []string
				for _, step := range played.Sorted() {
					spans = append(spans, fmt.Sprint(step.At, " for ", step.For))
				}
				require.Equal(t, []string{"1s for 4s", "2s for 1s"}, spans)
			})
		}
	}
}
