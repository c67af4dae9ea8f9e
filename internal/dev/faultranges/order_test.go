package faultranges

import (
	"context"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/cluster/clustertest"
	"senkei/history"
	"senkei/internal/dev/testlevel"
	"senkei/internal/run/binaries"
	"senkei/internal/run/runtimes"
	"senkei/nemesis"
	"senkei/nemesis/schedulefile"
)

// This file tests the order of events when a fault meets a slow disk, a stalled disk or a long delay. Those hold up their
// calls and packets until they are healed, so a fault that waits for them fails at any speed of the machine.

var (
	threeNodes = fiveNodes[:3]
	firstNode  = nemesis.Targets{Names: fiveNodes[:1]}
	slowDisk   = nemesis.Disk{Targets: firstNode, Trouble: cluster.DiskSlow, Delay: nemesis.Duration(time.Hour)}
	// stalledDisk is that of a written schedule, which a node's crash does not wait for.
	stalledDisk = nemesis.Disk{Targets: firstNode, Trouble: cluster.DiskStalled, Crashable: true}
	longDelay   = nemesis.Delay{Route: nemesis.Route{Targets: firstNode}, Delay: nemesis.Duration(time.Minute)}

	// processFaults act on a node's processes, which a disk can hold up.
	processFaults = []string{
		"kill", "power", "terminate", "pause", "restart", "crash, call: sync, power: true", "cpu, percent: 50",
		"memory, mib: 500", "clock, rate: 200",
	}
	// linkFaults act on its packets. Those that only degrade a link work as the delay does.
	linkFaults = []string{"partition", "flap, period: 100ms", "reset", "delay, delay: 20ms, on-top: true", "clients"}
)

// orderTimeout limits each step of these tests. It is shorter than longDelay.
const orderTimeout = 45 * time.Second

func TestAFaultWaitsForNoDiskAndNoDelay(t *testing.T) {
	t.Parallel()
	onRealRuntimes(t, func(t *testing.T, e *echoCluster) {
		for _, c := range []struct {
			name   string
			below  nemesis.Fault
			save   string // see clustertest.Save
			faults []string
		}{
			{"slow fsync", slowDisk, "fsync", slices.Concat(processFaults, linkFaults)},
			{"slow dsync", slowDisk, "dsync", []string{"kill", "power", "pause"}},
			{"slow msync", slowDisk, "msync", []string{"kill", "power", "pause"}},
			{"stalled fsync", stalledDisk, "fsync", []string{"kill", "power", "terminate"}},
			{"stalled msync", stalledDisk, "msync", []string{"kill", "power"}},
			{"long delay", longDelay, "", []string{"kill", "power", "terminate", "pause", "restart", "partition", "clients"}},
		} {
			for _, fields := range c.faults {
				t.Run(c.name+"/"+strings.Split(fields, ",")[0], func(t *testing.T) { e.playAbove(t, c.below, c.save, fields) })
			}
		}
	})
}

// playAbove injects and heals a fault on the first node, while the fault below holds up that node's sync or packets.
func (e *echoCluster) playAbove(t *testing.T, below nemesis.Fault, save, fields string) {
	timing := "at: 1s, for: 1s, "
	if fields == "restart" {
		timing = "at: 1s, "
	}
	profile := nemesis.Profile{Nodes: threeNodes, Kinds: nemesis.Kinds(), Duration: time.Minute}
	steps, err := schedulefile.Read(profile, strings.NewReader("- {"+timing+"targets: n1, fault: "+fields+"}"), nil)
	require.NoError(t, err)
	if err := e.offers.Lacks(slices.Concat(below.Needs(), steps[0].Fault.Needs())...); err != nil {
		t.Skip(err)
	}

	view := nemesis.View{Nodes: threeNodes, Rand: rand.New(rand.NewPCG(1, 1))}
	below, err = below.Bind(view)
	require.NoError(t, err)
	view.Held = []nemesis.Damage{below.Damage()}
	above, err := steps[0].Fault.Bind(view)
	require.NoError(t, err)
	above = nemesis.Stacked(above, []nemesis.Fault{below})

	// The fault below holds up a sync of the node, and one of its probe.
	ctx, cancel := context.WithTimeout(t.Context(), orderTimeout)
	defer cancel()
	e.startAfresh(t)
	saves := e.countSaves(t)
	require.NoError(t, below.Inject(ctx, e))
	defer func() { require.NoError(t, below.Heal(t.Context(), e)) }()
	if save != "" {
		e.invoke(t, "n1", history.Input{F: clustertest.Save, Key: save})
		e.confirm(ctx, t, below, nemesis.Active)
	}

	assert.NoError(t, above.Inject(ctx, e))
	e.confirm(ctx, t, above, nemesis.Active)
	assert.NoError(t, above.Heal(ctx, e))
	if !above.Damage().Momentary {
		e.confirm(ctx, t, above, nemesis.Healed)
	}
	assert.Equal(t, saves, e.countSaves(t), "the sync has ended")

	if save != "" {
		e.confirm(ctx, t, below, nemesis.Active)
	}
}

func TestHealingAStalledDiskRestartsNoCrashedNode(t *testing.T) {
	t.Parallel()
	onRealRuntimes(t, func(t *testing.T, e *echoCluster) {
		ctx, power := t.Context(), nemesis.Power{Targets: firstNode}
		if err := e.offers.Lacks(power.Needs()...); err != nil {
			t.Skip(err)
		}

		require.NoError(t, stalledDisk.Inject(ctx, e))
		require.NoError(t, power.Inject(ctx, e))
		require.NoError(t, stalledDisk.Heal(ctx, e))
		e.confirm(ctx, t, power, nemesis.Active)
	})
}

func TestDelayedPacketsObeyLaterChanges(t *testing.T) {
	t.Parallel()
	onRealRuntimes(t, func(t *testing.T, e *echoCluster) {
		ctx, links := t.Context(), []cluster.Link{{From: "n1", To: "n2"}}
		shaper, err := cluster.As[cluster.Shaper](e)
		require.NoError(t, err)
		network, err := cluster.As[cluster.Network](e)
		require.NoError(t, err)

		// holdPackets returns the last heartbeat that has got through.
		holdPackets := func() string {
			require.NoError(t, shaper.Shape(ctx, links, cluster.Traffic{Delay: time.Hour}))
			for range 10 {
				e.awaitHeartbeat(t, "n3", e.lastHeartbeat(t, "n3"))
			}
			return e.lastHeartbeat(t, "n2")
		}

		// A lower delay lets the held packets go.
		last := holdPackets()
		require.NoError(t, shaper.Shape(ctx, links, cluster.Traffic{Delay: time.Millisecond}))
		e.awaitHeartbeat(t, "n2", last)

		// A cut stops them.
		last = holdPackets()
		require.NoError(t, network.Cut(ctx, links))
		require.NoError(t, shaper.Unshape(ctx, links))
		for range 10 {
			e.awaitHeartbeat(t, "n3", e.lastHeartbeat(t, "n3"))
		}
		require.Equal(t, last, e.lastHeartbeat(t, "n2"))

		require.NoError(t, network.Mend(ctx, links))
		e.awaitHeartbeat(t, "n2", last)
	})
}

// echoCluster is a cluster of [clustertest.System], with faulty disks if the machine has them.
type echoCluster struct {
	cluster.Cluster
	offers     cluster.Offers
	lastClient history.Process
}

func (e *echoCluster) Unwrap() cluster.Cluster { return e.Cluster }

// onRealRuntimes runs a test on a new cluster of local processes, and on one of containers.
func onRealRuntimes(t *testing.T, test func(*testing.T, *echoCluster)) {
	for runtime, reason := range map[string]testlevel.Reason{"local": testlevel.Process, "docker": testlevel.Containers} {
		t.Run(runtime, func(t *testing.T) {
			testlevel.Slow(t, reason)
			t.Parallel()

			reference, rt := referenceOn(t, runtime)
			bins, err := binaries.Find(t.Context(), "", rt.Name, &reference)
			require.NoError(t, err)
			t.Cleanup(func() { bins.Remove() })

			sys := clustertest.System(t)
			starter := rt.New(runtimes.Options{
				Run: "order-" + runtimes.NewRunName(time.Now()), Dir: t.TempDir(), Agent: bins.Agent, OpTimeout: orderTimeout,
				Disks: rt.Offers(reference).Lacks(cluster.CanCutPower) == nil, Progress: func(string) {},
			})
			c, err := starter.Start(t.Context(), sys, history.OnRegister, threeNodes)
			require.NoError(t, err)
			t.Cleanup(func() { assert.NoError(t, c.Close()) })

			test(t, &echoCluster{Cluster: c, offers: starter.Offers(sys)})
		})
	}
}

// invoke returns the result of an operation, which must succeed.
func (e *echoCluster) invoke(t *testing.T, n history.NodeID, in history.Input) string {
	t.Helper()
	e.lastClient++
	e.Invoke(e.lastClient, n, in)
	done, ok := e.Await(t.Context(), e.Now()+2*orderTimeout)
	require.True(t, ok)
	require.NoError(t, done.Err)
	return string(done.Output.Value)
}

// startAfresh restarts the first node, which ends the syncs of earlier tests, and writes its register.
func (e *echoCluster) startAfresh(t *testing.T) {
	killer, err := cluster.As[cluster.Killer](e)
	require.NoError(t, err)
	require.NoError(t, killer.Kill(t.Context(), "n1"))
	require.NoError(t, killer.Restart(t.Context(), "n1"))
	e.invoke(t, "n1", history.Input{F: history.Write, Value: "0"})
}

func (e *echoCluster) confirm(ctx context.Context, t *testing.T, f nemesis.Fault, want nemesis.FaultState) {
	t.Helper()
	_, err := nemesis.Confirm(ctx, e, f, want)
	assert.NoError(t, err)
}

// countSaves returns how many syncs the first node has finished.
func (e *echoCluster) countSaves(t *testing.T) int {
	logger, err := cluster.As[cluster.Logger](e)
	require.NoError(t, err)
	var log strings.Builder
	require.NoError(t, logger.Log(t.Context(), "n1", &log))
	return strings.Count(log.String(), "saved")
}

// lastHeartbeat returns the number of the latest heartbeat that n has got from the first node.
func (e *echoCluster) lastHeartbeat(t *testing.T, n history.NodeID) string {
	return e.invoke(t, n, history.Input{F: clustertest.Heard, Key: "n1"})
}

// awaitHeartbeat waits until n has got another heartbeat from the first node than the given one.
func (e *echoCluster) awaitHeartbeat(t *testing.T, n history.NodeID, last string) {
	t.Helper()
	for deadline := e.Now() + orderTimeout; e.lastHeartbeat(t, n) == last; time.Sleep(5 * time.Millisecond) {
		require.Less(t, e.Now(), deadline, "%s hears nothing", n)
	}
}
