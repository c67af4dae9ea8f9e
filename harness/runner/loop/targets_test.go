package loop

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker/violation"
	"senkei/history"
	"senkei/nemesis"
)

// Each fault is listed with the description that the releases up to 251c4b5a stored for it. Do not update those
// when a fault is reworded.
func TestRecordedTargetsAgreeWithTheDescriptionsOfEarlierReleases(t *testing.T) {
	nodes := []history.NodeID{"n1", "n2", "n3", "n4", "n5"}
	const all = "n1 n2 n3 n4 n5"
	for _, c := range []struct{ step, stored, want string }{
		{"kill, targets: [n2, n4]", "kill n2, n4", "n2 n4"},
		{"pause, targets: leader", "pause n1", "n1"},
		{"power, targets: all", "cut the power of n1, n2, n3, n4, n5", all},
		{"restart, targets: [n3]", "restart n3", "n3"},
		{"replace, targets: [n3]", "replace n3", "n3"},
		{"member, targets: [n3]", "remove n3", "n3"},
		{"clients, targets: [n1, n2]", "clients cut off from n1, n2", "n1 n2"},
		{"clock, targets: [n2], rate: 150", "clock: n2 at 150% of true speed", "n2"},
		{"disk, targets: [n2], trouble: slow", "disk: n2 slow", "n2"},
		{"cpu, targets: [n2], percent: 10", "cpu: n2 with 10% of a processor", "n2"},
		{"memory, targets: [n2], mib: 64", "memory: n2 with 64 MiB", "n2"},
		{"transfer, to: n4", "transfer the leadership to n4", "n4"},
		{"delay, targets: [n2], delay: 3ms", "delay: n2 by 3ms", "n2"},
		{"delay, targets: [n2], part: half, delay: 3ms", "delay: n2>n3, n2>n4, n3>n2, n4>n2 by 3ms", "n2 n3 n4"},
		{"delay, links: [n1>n2], delay: 3ms", "delay: n1>n2 by 3ms", "n1 n2"},
		{"loss, targets: [n2], direction: out, percent: 10", "loss: from n2 10%", "n2"},
		{"bandwidth, targets: [n2], kbps: 64", "bandwidth: n2 64 kbit/s", "n2"},
		{"flap, targets: [n2], period: 100ms", "flap: n2 every 100ms", "n2"},
		{"reset, targets: [n2]", "reset: n2", "n2"},
		{"partition, shape: isolate, targets: [n3]", "partition: n3 cut off from n1, n2, n4, n5", "n3"},
		{"partition, shape: isolate, targets: [n1, n2, n3]",
			"partition: n1, n2, n3 cut off from n4, n5", "n4 n5"},
		{"partition, shape: isolate, targets: [n3], messages: [Vote]",
			"partition: n3 cut off from n1, n2, n4, n5 (only Vote)", "n3"},
		{"partition, shape: one-way, targets: [n4], direction: out",
			"partition: n1, n2, n3, n5 no longer hear n4", "n4"},
		{"partition, shape: one-way, targets: [n4], direction: in",
			"partition: n4 no longer hears n1, n2, n3, n5", "n4"},
		{"partition, shape: halves, groups: [[n1, n2], [n3, n4, n5]]",
			"partition: n1, n2 cut off from n3, n4, n5", "n1 n2"},
		{"partition, shape: halves, groups: [[n1, n2], [n3, n4], [n5]]",
			"partition: n1, n2 | n3, n4 | n5 cut off from each other", all},
		{"partition, shape: bridge, groups: [[n1, n2], [n4, n5]]",
			"partition: n1, n2 cut off from n4, n5, but for a bridge", "n1 n2 n4 n5"},
		{"partition, shape: links, links: [n2>n1, n4>n3, n5>n3]",
			"partition: n1 no longer hears n2; n3 no longer hears n4, n5", "n1 n2 n3"},
		{"partition, shape: ring",
			"partition: ring, n1 no longer hears n4, n5; n2 no longer hears n3, n4; n3 no longer hears n2, n5; " +
				"n4 no longer hears n1, n2; n5 no longer hears n1, n3", all},
	} {
		schedule, err := nemesis.ReadSchedule(strings.NewReader("- {at: 1s, for: 1s, fault: "+c.step+"}"), nemesis.Kinds())
		if err != nil { // a momentary fault has no duration
			schedule, err = nemesis.ReadSchedule(strings.NewReader("- {at: 1s, for: 0s, fault: "+c.step+"}"), nemesis.Kinds())
		}
		require.NoError(t, err)
		f, err := schedule[0].Fault.Bind(nemesis.View{Nodes: nodes, Leader: "n1", Rand: rand.New(rand.NewPCG(1, 1))})
		require.NoError(t, err)
		b := history.NewBuilder()
		b.Aim(targetsOf(f))
		b.Inject(1, f.Kind(), "reworded, and naming n1 to n5", 0)
		b.Inject(2, f.Kind(), c.stored, 0)
		for _, fault := range b.History(0).Faults {
			var hit []string
			for _, n := range nodes {
				require.Equal(t, violation.Hits(fault, n), violation.MayHit(fault, n), fault.Text)
				if violation.Hits(fault, n) {
					hit = append(hit, string(n))
				}
			}
			require.Equal(t, c.want, strings.Join(hit, " "), "%s: %s", c.step, fault.Text)
		}
	}
}

func TestAPartitionRecordsItsLinks(t *testing.T) {
	f := nemesis.Partition{Shape: nemesis.Listed, Links: []nemesis.Link{{From: "n1", To: "n2"}}}
	_, links := targetsOf(f)
	require.Equal(t, [][2]history.NodeID{{"n1", "n2"}}, links)
}
