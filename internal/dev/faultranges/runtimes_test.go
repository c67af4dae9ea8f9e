package faultranges

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/internal/dev/testlevel"
	"senkei/internal/run/runtimes"
	"senkei/internal/run/systems"
	"senkei/internal/setupcheck"
	"senkei/internal/setupcheck/proving"
	"senkei/senkeitest/storetest"
)

// referenceOn returns the reference store and the named runtime. It skips the test if this machine lacks the runtime.
func referenceOn(t *testing.T, runtime string) (systems.System, runtimes.Runtime) {
	sys, err := systems.Find(systems.Reference)
	require.NoError(t, err)
	rt, _, err := runtimes.Choose(t.Context(), sys, runtime)
	require.NoError(t, err)

	if err := cmp.Or(rt.Available(t.Context()), rt.Offers(sys).Lacks()); err != nil {
		t.Skip(err)
	}
	return sys, rt
}

func TestExtremeFaultsAreConfirmedAndHealedOnRealNodes(t *testing.T) {
	t.Parallel()
	for runtime, reason := range map[string]testlevel.Reason{"local": testlevel.Process, "docker": testlevel.Containers} {
		t.Run(runtime, func(t *testing.T) {
			testlevel.Slow(t, reason)
			t.Parallel()

			sys, rt := referenceOn(t, runtime)
			var failures []error // reported after the times, so that the end of the output has them
			err := setupcheck.Faults(t.Context(), sys, rt, 3, extremes(), func(r proving.Row) {
				if r.Failed != nil {
					failures = append(failures, fmt.Errorf("%s: %w", r.Fault, r.Failed))
				}
				if r.Unsupported == nil {
					t.Logf("%s: confirmed in %v, healed in %v", r.Fault, r.Inject+r.See, r.Heal+r.SeeHealed)
				}
			})
			require.NoError(t, errors.Join(append(failures, err)...))
		})
	}
}

// A simulator computes the results of probes, which therefore miss any packets that a healed fault still holds back.
// So these tests are whole runs, in which the store must serve again.
func TestASimulatedStoreServesAfterExtremeFaults(t *testing.T) {
	testlevel.Slow(t, testlevel.Build)
	t.Parallel()

	for _, runtime := range []string{"sim", record.GoSim} {
		t.Run(runtime, func(t *testing.T) {
			sys, rt := referenceOn(t, runtime)
			text, seconds := extremeSchedule(t, rt.Offers(sys))
			schedule := filepath.Join(t.TempDir(), "schedule.yaml")
			require.NoError(t, os.WriteFile(schedule, []byte(text), 0o600))

			flags := []string{
				"--system=" + sys.Name, "--runtime=sim", "--schedule=" + schedule,
				"--nodes=3", "--clients=3", "--rate=10", fmt.Sprintf("--time=%ds", seconds), "--seed=1",
			}
			if runtime == record.GoSim {
				flags = append(flags, "--whole-program")
			}

			result := storetest.RunFlags(t, nil, flags...)
			for _, missed := range result.Missed {
				assert.Contains(t, missed, "number 1000000", "only the millionth disk call may fail to come")
			}
		})
	}
}

// extremeSchedule returns a schedule of the extreme faults that a runtime offers, and its length. It expects service
// after each fault.
func extremeSchedule(t *testing.T, offers cluster.Offers) (text string, seconds int) {
	add := func(step string) {
		text += "- " + stepTime.ReplaceAllString(step, fmt.Sprintf("at: %ds", seconds+1)) + "\n"
		text += fmt.Sprintf("- {at: %ds, for: 6s, expect: {available: true}}\n", seconds+12)
		seconds += 18
	}

	for _, k := range extremes() {
		steps, err := k.Steps()
		require.NoError(t, err)
		needs := steps[0].Fault.Needs()
		if offers.Lacks(needs...) != nil {
			continue
		}

		// The other nodes could serve without a leader whose links stay blocked.
		if slices.Contains(needs, cluster.CanTestLinks) {
			k.Example = strings.Replace(k.Example, "targets: leader", "targets: all", 1)
		}
		add(k.Example)
	}

	// A node restarts on time although no client, and so no readiness check, can reach it.
	text += fmt.Sprintf("- {at: %ds, for: 10s, fault: clients, targets: n1}\n", seconds)
	text += fmt.Sprintf("- {at: %ds, every: 3s, until: %ds, for: 1s, fault: kill, targets: n1}\n", seconds+1, seconds+9)
	seconds += 12

	// A partition is seen healed under a delay that outlasts the usual wait for test packets.
	text += fmt.Sprintf("- {at: %ds, for: 10s, fault: delay, delay: 400ms}\n", seconds)
	text += fmt.Sprintf("- {at: %ds, every: 3s, until: %ds, for: 1s, fault: partition, targets: n1}\n", seconds+1, seconds+9)
	seconds += 12

	// A long delay must also release its packets if another fault stays on the links.
	text += fmt.Sprintf("- {at: %ds, fault: delay, delay: 5ms}\n", seconds)
	add("{at: 1s, for: 2s, fault: delay, delay: 1m}")
	return text, seconds
}

var stepTime = regexp.MustCompile(`at: \w+`)
