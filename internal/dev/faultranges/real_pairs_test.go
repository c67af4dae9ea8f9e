package faultranges

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/dev/testlevel"
	"senkei/internal/run/binaries"
	"senkei/internal/run/runtimes"
	"senkei/internal/run/systems"
	"senkei/nemesis"
)

var allPairs = flag.Bool("all-pairs", false, "try the network faults on real nodes with all their values, which takes minutes")

func TestPairsOfNetworkFaultsAreConfirmedAndHealedOnRealNodes(t *testing.T) {
	t.Parallel()
	faults := slices.Concat(mildFaults, blockingFaults[:2])
	if *allPairs {
		faults = slices.Concat(mildFaults, blockingFaults, otherNetworkFaults)
	}

	for runtime, reason := range map[string]testlevel.Reason{"local": testlevel.Process, "docker": testlevel.Containers} {
		t.Run(runtime, func(t *testing.T) {
			testlevel.Slow(t, reason)
			t.Parallel()
			c, offers := startReference(t, runtime)

			pairs := make(chan [2]string, len(faults)*len(faults))
			for _, first := range faults {
				for _, second := range faults {
					pairs <- [2]string{first, second}
				}
			}
			close(pairs)

			// Most of a probe is waiting, so each two nodes try a pair of their own.
			var lanes sync.WaitGroup
			for i, a := range fiveNodes {
				for _, b := range fiveNodes[:i] {
					lanes.Go(func() {
						for pair := range pairs {
							assert.NoError(t, playPair(t.Context(), c, offers, pair, a, b), "%q", pair)
						}
					})
				}
			}
			lanes.Wait()
		})
	}
}

// startReference starts five nodes of the reference store, which last until the test ends.
func startReference(t *testing.T, runtime string) (cluster.Cluster, cluster.Offers) {
	sys, rt := referenceOn(t, runtime)
	bins, err := binaries.Find(t.Context(), "", rt.Name, &sys)
	require.NoError(t, err)
	t.Cleanup(func() { bins.Remove() })

	c, err := rt.New(runtimes.Options{
		Run: "pairs-" + runtimes.NewRunName(time.Now()), Dir: t.TempDir(), Agent: bins.Agent, OpTimeout: time.Second,
		Progress: func(string) {},
	}).Start(t.Context(), sys.New(systems.Options{Runtime: rt.Name, NodeBinary: bins.Node}), history.OnRegister, fiveNodes)
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, c.Close()) })
	return c, rt.Offers(sys)
}

// playPair puts the first fault on the link from a to b. Meanwhile, the second comes and goes in both directions. A pair
// that a schedule may not have passes.
func playPair(ctx context.Context, c cluster.Cluster, offers cluster.Offers, pair [2]string, a, b history.NodeID) error {
	s, err := readSteps(offers,
		fmt.Sprintf("at: 1s, for: 9s, links: [%s>%s], fault: %s", a, b, pair[0]),
		fmt.Sprintf("after: 2s, for: 1s, links: [%s>%s, %[2]s>%[1]s], fault: %[3]s", a, b, pair[1]))
	if err != nil {
		return nil
	}
	first, err := s[0].Fault.Bind(nemesis.View{Nodes: fiveNodes})
	if err != nil {
		return err
	}
	second, err := s[1].Fault.Bind(nemesis.View{Nodes: fiveNodes, Held: []nemesis.Damage{first.Damage()}})
	if err != nil {
		return nil
	}

	confirm := func(f nemesis.Fault, want nemesis.FaultState) error {
		_, err := nemesis.Confirm(ctx, c, f, want)
		return err
	}
	above, below := nemesis.Stacked(second, []nemesis.Fault{first}), nemesis.Stacked(first, []nemesis.Fault{second})
	return errors.Join(
		first.Inject(ctx, c),
		above.Inject(ctx, c), confirm(above, nemesis.Active), confirm(below, nemesis.Active),
		above.Heal(ctx, c), confirm(above, nemesis.Healed),
		first.Heal(ctx, c), confirm(first, nemesis.Healed),
	)
}
