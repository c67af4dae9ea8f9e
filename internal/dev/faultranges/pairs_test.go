package faultranges

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/runner/loop"
	"senkei/history"
	"senkei/internal/sim"
	"senkei/internal/sim/simulation"
	"senkei/nemesis"
	"senkei/nemesis/schedulefile"
)

// Faults, as the fields of a step without its times and targets.
var (
	// mildFaults leave enough of a link's packets to show any other fault.
	mildFaults = []string{
		"delay, delay: 400ms", "loss, percent: 20", "duplicate, percent: 20", "reorder, percent: 20",
		"corrupt, percent: 20", "bandwidth, kbps: 1000", "flap, period: 100ms",
	}
	// blockingFaults may leave none.
	blockingFaults = []string{"partition", "reset", "loss, percent: 100", "delay, delay: 1m", "bandwidth, kbps: 8"}

	otherNetworkFaults = []string{
		"delay, delay: 1ms", "delay, delay: 3s", "delay, delay: 50ms, jitter: 1s", "loss, percent: 1", "loss, percent: 95",
		"duplicate, percent: 1", "duplicate, percent: 100", "reorder, percent: 1", "reorder, percent: 100",
		"corrupt, percent: 1", "corrupt, percent: 100", "bandwidth, kbps: 100", "bandwidth, kbps: 10000000",
		"flap, period: 20ms", "flap, period: 2s", "traffic, delay: 20ms, jitter: 20ms, loss: 10, kbps: 2000",
	}
	nodeFaults = []string{
		"kill", "pause", "power", "clients", "clients, direction: out", "clock, rate: 1", "clock, rate: 1000", "cpu, percent: 1",
		"cpu, percent: 90", "disk, trouble: slow", "disk, trouble: stalled", "disk, trouble: full", "member",
		"partition, direction: out", "partition, messages: [Vote]",
	}
	momentaryFaults = []string{"restart", "replace", "clock, jump: 1h"}
)

var fiveNodes = []history.NodeID{"n1", "n2", "n3", "n4", "n5"}

// readSteps reads a handwritten schedule for five nodes. It fails if the runtime lacks one of the faults.
func readSteps(offers cluster.Offers, steps ...string) (nemesis.Schedule, error) {
	p := nemesis.Profile{Nodes: fiveNodes, Kinds: nemesis.Kinds(), Duration: time.Minute}
	text := "- {" + strings.Join(steps, "}\n- {") + "}"
	return schedulefile.Read(p, strings.NewReader(text), func(s nemesis.Step) error { return offers.Lacks(s.Fault.Needs()...) })
}

type noRecorder struct{ loop.Recorder }

func (noRecorder) Begin(int, string, string, time.Duration) error              { return nil }
func (noRecorder) Inject(int, string, string, any, error, time.Duration) error { return nil }
func (noRecorder) Heal(int, string, string, any, error, time.Duration) error   { return nil }

// simulate plays a schedule, and returns the injector and the errors of its probes.
func simulate(t *testing.T, s nemesis.Schedule, wrap func(*sim.World) cluster.Cluster) (inj *loop.Injector, failures []error) {
	options := simulation.Runtime(1, time.Second).(sim.Runtime).Options
	options.Nodes, options.Object = fiveNodes, history.OnRegister
	world := sim.New(options)
	defer world.Close()

	c := wrap(world)
	inj = loop.NewInjector(c, noRecorder{}, s, 1, func() history.NodeID { n, _ := world.Leading(); return n })
	inj.Watch(0, func(look loop.Look) error {
		if look.Err != nil {
			failures = append(failures, look.Err)
		}
		return nil
	})

	isOver := func() bool { return c.Now() > 5*time.Second && inj.Idle() }
	require.NoError(t, loop.New(c, noRecorder{}, nil, inj).Run(t.Context(), 12*time.Second, isOver))
	return inj, failures
}

func TestEveryPairOfFaultsPlaysInFullOrIsRefused(t *testing.T) {
	t.Parallel()
	lasting := slices.Concat(mildFaults, blockingFaults)
	if !testing.Short() {
		lasting = slices.Concat(lasting, otherNetworkFaults, nodeFaults)
	}

	played := 0
	for _, first := range lasting {
		for _, second := range slices.Concat(lasting, momentaryFaults) {
			hold := "1s"
			if slices.Contains(momentaryFaults, second) {
				hold = "0s"
			}

			// The second fault comes once within the first, and once across its end.
			for _, target := range []string{"n1", "n2"} {
				s, err := readSteps(sim.Offers(),
					"at: 1s, for: 4s, targets: n1, fault: "+first,
					fmt.Sprintf("at: 1500ms, every: 3s, times: 2, for: %s, targets: %s, fault: %s", hold, target, second))
				if err != nil {
					continue
				}

				inj, failures := simulate(t, s, func(w *sim.World) cluster.Cluster { return w })
				name := fmt.Sprintf("%s on n1, and %s on %s", first, second, target)
				assert.Empty(t, slices.Concat(inj.Missed(), inj.Held()), name)
				assert.Empty(t, failures, name)
				played++
			}
		}
	}
	require.Greater(t, played, len(lasting)*len(lasting))
}

// forgetfulWorld ignores the changes of its links during one second.
type forgetfulWorld struct {
	*sim.World
	second time.Duration
}

func (w forgetfulWorld) affected(links []cluster.Link) []cluster.Link {
	if w.Now().Truncate(time.Second) == w.second {
		return nil
	}
	return links
}

func (w forgetfulWorld) Cut(ctx context.Context, links []cluster.Link) error {
	return w.World.Cut(ctx, w.affected(links))
}

func (w forgetfulWorld) Mend(ctx context.Context, links []cluster.Link) error {
	return w.World.Mend(ctx, w.affected(links))
}

func (w forgetfulWorld) Shape(ctx context.Context, links []cluster.Link, t cluster.Traffic) error {
	return w.World.Shape(ctx, w.affected(links), t)
}

func (w forgetfulWorld) Unshape(ctx context.Context, links []cluster.Link) error {
	return w.World.Unshape(ctx, w.affected(links))
}

func TestALostInjectionOrHealingIsNoticedBesideAnotherFault(t *testing.T) {
	t.Parallel()

	// Test packets cannot always tell these kinds from the effects of the first fault.
	lookalikes := map[string][]string{
		"loss":      {"flap"},
		"reorder":   {"reorder", "bandwidth"},
		"bandwidth": {"bandwidth", "loss", "flap", "delay"},
		"flap":      {"loss", "reorder", "bandwidth"},
	}
	kindOf := func(fault string) string { return strings.Split(fault, ",")[0] }

	for _, first := range slices.Concat(mildFaults, blockingFaults) {
		// A fault that blocks all links of the second one hides it.
		target := "n1"
		if slices.Contains(blockingFaults, first) {
			target = "n2"
		}

		for _, second := range slices.Concat(mildFaults, blockingFaults) {
			s, err := readSteps(sim.Offers(),
				"at: 1s, for: 6s, targets: n1, fault: "+first,
				fmt.Sprintf("at: 2s, for: 2s, targets: %s, fault: %s", target, second))
			if err != nil || slices.Contains(lookalikes[kindOf(first)], kindOf(second)) {
				continue
			}

			for _, lost := range []time.Duration{2 * time.Second, 4 * time.Second} {
				_, failures := simulate(t, s, func(w *sim.World) cluster.Cluster { return forgetfulWorld{w, lost} })
				isNoticed := len(failures) > 0 && strings.HasPrefix(failures[0].Error(), kindOf(second))
				assert.True(t, isNoticed, "%s, and %s, whose change at %v is lost: %v", first, second, lost, failures)
			}
		}
	}
}

func TestAHiddenFaultCountsOnlyOnceItIsSeen(t *testing.T) {
	const partition = "at: 1s, for: 3s, fault: partition, targets: n1"
	for delay, isSeen := range map[string]bool{
		"at: 2s, for: 1s, targets: n1":     false,
		"at: 2s, for: 1s, targets: n2":     true, // it has intact links too
		"at: 2s, for: 2100ms, targets: n1": true, // it outlasts the partition
		"at: 900ms, for: 2s, targets: n1":  true,
	} {
		s, err := readSteps(sim.Offers(), partition, delay+", fault: delay, delay: 50ms")
		require.NoError(t, err)

		inj, failures := simulate(t, s, func(w *sim.World) cluster.Cluster { return w })
		assert.Empty(t, failures, delay)
		assert.Len(t, inj.Applied(), 2, delay)
		assert.Equal(t, isSeen, slices.Contains(inj.Seen().Kinds(), "delay"), delay)
		assert.Equal(t, isSeen, len(inj.Hidden()) == 0, delay)
	}
}
