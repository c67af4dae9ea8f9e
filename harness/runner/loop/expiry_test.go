package loop

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/nemesis"
	"senkei/nemesis/schedulefile"
)

// linkedCluster adds links to a watchedCluster. Its diary has the changes of those that lead to n1.
type linkedCluster struct {
	*watchedCluster
	cut    map[cluster.Link]bool
	delays map[cluster.Link]time.Duration
}

func (c linkedCluster) setCut(verb string, links []cluster.Link) error {
	for _, l := range links {
		c.cut[l] = verb == "cut"
		if l.To == "n1" {
			c.note("%s %s", verb, l.From)
		}
	}
	return nil
}

func (c linkedCluster) Cut(_ context.Context, links []cluster.Link) error {
	return c.setCut("cut", links)
}
func (c linkedCluster) Mend(_ context.Context, links []cluster.Link) error {
	return c.setCut("mend", links)
}

func (c linkedCluster) Shape(_ context.Context, links []cluster.Link, t cluster.Traffic) error {
	for _, l := range links {
		c.delays[l] = t.Delay
	}
	return nil
}

func (c linkedCluster) Unshape(ctx context.Context, links []cluster.Link) error {
	return c.Shape(ctx, links, cluster.Traffic{})
}

func (c linkedCluster) TestLinks(_ context.Context, links []cluster.Link, t cluster.LinkTest) (all []cluster.LinkResult, _ error) {
	c.takes = 100 * time.Millisecond
	for _, l := range links {
		result := cluster.LinkResult{Link: l, Sent: t.Packets, Received: t.Packets, Delay: c.delays[l]}
		if c.cut[l] {
			result.Received = 0
		}
		all = append(all, result)
	}
	return all, nil
}

func TestFaultsFollowEachOtherWithoutAGap(t *testing.T) {
	for name, test := range map[string]struct{ steps, want string }{
		"a partition replaces an open one": {
			"at: 1s, fault: partition, targets: n1; at: 3s, fault: partition, targets: n2; at: 5s, fault: heal",
			"1s cut n2, 1s cut n3, 3.1s mend n3, 5s mend n2",
		},
		"a partition waits for its replacement": {
			"at: 1s, until: 3s, fault: partition, targets: n1; at: 3s, for: 1s, fault: partition, targets: n2, replace: true",
			"1s cut n2, 1s cut n3, 3.1s mend n3, 4.1s mend n2",
		},
		"an expired fault stays until the next is in force": {
			"at: 1s, for: 1s, fault: kill, targets: n3; after: step 1 expires, for: 1s, fault: partition, targets: n2",
			"1s kill n3, 2s cut n2, 2.1s restart n3, 3.1s mend n2",
		},
		"but not if the next needs its targets": {
			"at: 1s, for: 1s, fault: kill, targets: n3; after: step 1 expires, for: 1s, fault: kill, targets: n3",
			"1s kill n3, 2.01s restart n3, 2.6s kill n3, 3.6s restart n3",
		},
		"events end a fault early": {
			"at: 1s, for: 8s, ends-after: [step 2 holds, 1s], fault: kill, targets: n3; at: 2s, for: 4s, fault: kill, targets: n2",
			"1s kill n3, 2s kill n2, 3s restart n3, 6s restart n2",
		},
		"without them, it lasts until its limit": {
			"at: 1s, for: 3s, ends-after: write, fault: kill, targets: n3",
			"1s kill n3, 4s restart n3",
		},
		"a delay has not vanished while its link is cut": {
			"at: 1s, for: 4s, fault: delay; at: 2s, for: 5s, fault: partition, targets: n2",
			"2s cut n2, 7.1s mend n2",
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := linkedCluster{&watchedCluster{down: map[history.NodeID]bool{}}, map[cluster.Link]bool{}, map[cluster.Link]time.Duration{}}
			p := nemesis.Profile{Nodes: c.Nodes(), Kinds: nemesis.Kinds(), Duration: 10 * time.Second}
			s, _, err := schedulefile.ReadWithNotes(p, strings.NewReader("- {"+strings.ReplaceAll(test.steps, "; ", "}\n- {")+"}"), nil)
			require.NoError(t, err)

			inj := NewInjector(c, silentRecorder{}, s, 1, func() history.NodeID { return "n1" })
			inj.Watch(time.Second, func(look Look) error { return look.Err })
			require.NoError(t, New(c, silentRecorder{}, nil, inj).Run(t.Context(), p.Duration, func() bool { return false }))

			require.Equal(t, test.want, strings.Join(c.diary, ", "))
			require.Len(t, inj.Applied(), strings.Count(test.steps, "fault:")-strings.Count(test.steps, "heal"))
		})
	}
}

func TestAStepThatLacksTargetsHoldsBackNoRequests(t *testing.T) {
	c, n2 := &watchedCluster{down: map[history.NodeID]bool{}}, nemesis.Targets{Names: []history.NodeID{"n2"}}
	inj := NewInjector(c, silentRecorder{}, nemesis.Schedule{
		{For: time.Minute, Fault: nemesis.Kill{Targets: n2}},
		{At: time.Second, For: time.Second, Load: nemesis.LateReads, Fault: nemesis.Pause{Targets: n2}},
	}, 1, func() history.NodeID { return "n1" })
	admissionAt := func(at time.Duration) admission {
		require.NoError(t, New(c, silentRecorder{}, nil, inj).Run(t.Context(), at, func() bool { return false }))
		return inj.loads.admission("n1", at)
	}

	require.Equal(t, noRequests, admissionAt(900*time.Millisecond))
	require.Equal(t, allRequests, admissionAt(2*time.Second))
}

func TestNoFurtherFaultBeginsOnceASceneIsPastItsDeadline(t *testing.T) {
	kill := func(scene string, at, deadline time.Duration, n history.NodeID) nemesis.Step {
		return nemesis.Step{
			Scene: scene, At: at, After: nemesis.Events{"1ms"}, For: time.Second, BeginBefore: deadline,
			Fault: nemesis.Kill{Targets: nemesis.Targets{Names: []history.NodeID{n}}},
		}
	}
	const end = 20 * time.Second
	c := &watchedCluster{down: map[history.NodeID]bool{}}
	inj := NewInjector(c, silentRecorder{}, nemesis.Schedule{
		kill("the first, which begins in any case", time.Second, time.Second, "n1"),
		kill("one in time", 4*time.Second, end, "n2"),
		kill("a late one", 8*time.Second, 8*time.Second, "n3"),
		kill("the next", 9*time.Second, end, "n3"),
	}, 1, func() history.NodeID { return "n1" })

	for c.Now() < end {
		inj.observe(history.Op{In: history.Input{F: history.Write}, Outcome: history.OK, Start: c.Now(), End: c.Now()})
		require.NoError(t, New(c, silentRecorder{}, nil, inj).Run(t.Context(), c.Now()+100*time.Millisecond, inj.PlayedOut))
		require.False(t, inj.PlayedOut(), "the run must not end early")
	}

	require.Len(t, inj.Applied(), 2)
	inj.Stop()
	require.Empty(t, inj.Missed())
}

func TestASceneWaitsForTwoFaultsToBeOverInEitherOrder(t *testing.T) {
	kill := func(n history.NodeID) nemesis.Fault {
		return nemesis.Kill{Targets: nemesis.Targets{Names: []history.NodeID{n}}}
	}
	bothOver := nemesis.Events{nemesis.OfStep(1, nemesis.Over), nemesis.OfStep(2, nemesis.Over)}

	for _, second := range []time.Duration{time.Second, 3 * time.Second} {
		c := &watchedCluster{down: map[history.NodeID]bool{}}
		inj := NewInjector(c, silentRecorder{}, nemesis.Schedule{
			{Scene: "both", After: nemesis.Events{"1s"}, For: 2 * time.Second, Fault: kill("n2")},
			{Scene: "both", After: nemesis.Events{nemesis.OfStep(1, nemesis.Holds)}, For: second, Fault: kill("n3")},
			{Scene: "both", After: bothOver, For: time.Second, Fault: kill("n1")},
		}, 1, func() history.NodeID { return "n1" })
		require.NoError(t, New(c, silentRecorder{}, nil, inj).Run(t.Context(), time.Minute, func() bool { return false }))

		require.Regexp(t, `restart n., .*restart n., .*kill n1`, strings.Join(c.diary, ", "))
	}
}
