package sim_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/harness/record"
	"senkei/harness/systems/node"
	"senkei/harness/verdict"
	"senkei/history"
	"senkei/internal/dev/testlevel"
	"senkei/internal/sim"
	"senkei/nemesis"
	"senkei/nemesis/scenes"
	"senkei/node/replica"
	"senkei/workloads"
)

// playProfile runs a profile as on real nodes, with steered clients, but on state machines. It returns the valid result.
func playProfile(t *testing.T, profile string, nodes int, length, electionTimeout time.Duration) harness.Result {
	result, _ := playTest(t, newSceneTest(profile, nodes, length), electionTimeout)
	return result
}

func newSceneTest(profile string, nodes int, length time.Duration) harness.Test {
	test := harness.Test{
		Name: "scenes", System: "node", Direct: true, Runtime: record.GoSim, Workload: "register", Profile: profile,
		Clients: 2 * nodes, Keys: 2, OpsPerKey: 400, Time: harness.Duration(length), OpTimeout: harness.Duration(2 * time.Second),
		Seed: 1,
	}
	for i := range nodes {
		test.Nodes = append(test.Nodes, history.NodeID(fmt.Sprint("n", i+1)))
	}
	return test
}

// playTest is like playProfile, and also returns the names of the scenes that were played.
func playTest(t *testing.T, test harness.Test, electionTimeout time.Duration) (_ harness.Result, played []string) {
	schedule, err := harness.Plan(test, nemesis.Kinds(), sim.Offers())
	require.NoError(t, err)

	result, dir := playSchedule(t, test, schedule, electionTimeout)
	require.Equal(t, "valid", result.Verdict, result.Reason)
	require.Empty(t, result.Missed)

	ended, err := dir.ReadTest()
	require.NoError(t, err)
	return result, ended.Played
}

// playSchedule runs the given faults on state machines, and judges the run.
func playSchedule(
	t *testing.T, test harness.Test, schedule nemesis.Schedule, electionTimeout time.Duration,
) (harness.Result, harness.Dir) {
	test.Nemesis = schedule.Kinds()

	const hop = 8 * time.Millisecond
	runtime := sim.Runtime{Options: sim.Options{
		Seed: 1, Blind: true, Tick: 10 * time.Millisecond,
		Replica: replica.Config{
			ElectionTimeout: electionTimeout, HeartbeatInterval: 50 * time.Millisecond, RequestTimeout: time.Second,
			SnapshotMargin: 100,
		},
		Network: sim.Network{DelayMin: hop, DelayMax: hop}, // no jitter, so messages keep their order as over TCP
		Disk:    sim.Disk{SyncMin: hop, SyncMax: 2 * hop},
		Clients: sim.Clients{OpTimeout: 2 * time.Second, Sessions: true, DelayMin: hop, DelayMax: hop},
	}}
	dir, err := harness.NewDir(t.TempDir(), test.Name, time.Now())
	require.NoError(t, err)
	parts := harness.Parts{Runtime: runtime, System: node.System{}, Workload: workloads.Register(), Schedule: schedule}
	require.NoError(t, harness.Run(t.Context(), test, parts, dir))

	options := verdict.Options{Properties: harness.RunProperties(), VerdictOnly: true}
	result, err := verdict.Judge(t.Context(), dir, parts.Workload, options)
	require.NoError(t, err)
	return result, dir
}

func seenSituations(r harness.Result) (names []string) {
	for _, s := range r.Situations {
		if s.Seen {
			names = append(names, s.Name)
		}
	}
	return names
}

func TestTheDefaultScenesSeeEveryPossibleSituation(t *testing.T) {
	// These clients repeat nothing, and a minority of three nodes has no room for a follower.
	for nodes, want := range map[int]int{1: 0, 2: 0, 3: 7, 5: 9, 7: 9} {
		t.Run(fmt.Sprint(nodes, " nodes"), func(t *testing.T) {
			if nodes > 3 {
				testlevel.Slow(t, testlevel.Campaign)
			}

			// About one seed in three misses a situation, mostly because the follower that lags gets a snapshot.
			test := newDefaultTest(nodes)
			test.Seed = 1
			r, _ := playTest(t, test, 250*time.Millisecond)
			require.Empty(t, r.Warnings())

			// Whether the two survivors of three nodes campaign at once is a matter of luck. See the next test.
			needsLuck := func(name string) bool { return nodes == 3 && name == "rival-candidates" }
			require.Len(t, slices.DeleteFunc(seenSituations(r), needsLuck), want)
		})
	}
}

func TestSlowLinksMakeTwoOfThreeNodesRivals(t *testing.T) {
	r := playProfile(t, "delay-all-kill-leader", 3, 2*time.Minute, 250*time.Millisecond)
	require.Contains(t, seenSituations(r), "rival-candidates")
}

func TestAMajorityThatDoesNotServeGetsOneWarningWithoutThePromise(t *testing.T) {
	for _, nodes := range []int{3, 4, 5} {
		r := playProfile(t, scenes.Availability, nodes, time.Minute, 250*time.Millisecond)
		require.Empty(t, r.Warnings())

		r = playProfile(t, scenes.Availability, nodes, time.Minute, 20*time.Second)
		require.Equal(t, 1, strings.Count(fmt.Sprint(r.Warnings()), "A majority did not serve"), r.Warnings())
	}
}

func TestAFollowerOfAnEvenClusterIsMadeToLead(t *testing.T) {
	r := playProfile(t, "pause-follower-burst", 4, 40*time.Second, 250*time.Millisecond)
	require.Subset(t, seenSituations(r), []string{"log-catch-up", "snapshot-catch-up"})
}

func TestScenesWaitForASlowElection(t *testing.T) {
	r := playProfile(t, nemesis.DefaultMix, 5, time.Minute, 6*time.Second)
	require.Subset(t, seenSituations(r), []string{"deposed-leader-read", "leader-in-minority"})
	require.Regexp(t, `did not finish .*without .--time`, fmt.Sprint(r.NotTested))
}

func TestASceneSaysWhetherItReachedAFailover(t *testing.T) {
	for electionTimeout, want := range map[time.Duration]string{250 * time.Millisecond: "restart", 8 * time.Second: "failover"} {
		r := playProfile(t, "isolate-leader-reads", 3, 10*time.Second, electionTimeout)
		require.Equal(t, want, r.NotTested[0].Name)
	}
}

func TestASituationIsNotSeenWithoutItsFaults(t *testing.T) {
	r := playProfile(t, "isolate-leader-reads", 5, 10*time.Second, 250*time.Millisecond)
	require.Contains(t, seenSituations(r), "deposed-leader-read")
	require.Subset(t, []string{"deposed-leader-read", "new-leader-read", "rival-candidates"}, seenSituations(r))
}
