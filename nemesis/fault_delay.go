package nemesis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"senkei/harness/cluster"
	"senkei/internal/base/textfmt"
)

// Delay is a fault that adds latency to links. Each packet is held back for Delay ± Jitter. If Jitter exceeds
// Delay, that range begins at zero.
type Delay struct {
	Route  `yaml:",inline"`
	Delay  Duration `yaml:"delay" json:"delay"`
	Jitter Duration `yaml:"jitter,omitempty" json:"jitter,omitempty"`
	// Distribution is the distribution of the jitter; empty means uniform.
	Distribution cluster.Distribution `yaml:"distribution,omitempty" json:"distribution,omitempty"`
}

// The range of delays that a schedule may ask for.
const (
	delayMin = time.Millisecond
	delayMax = time.Minute
)

var delayKind = describeRouted[Delay](Kind{
	Summary: "packets on some links late",
	Example: "{at: 3s, for: 2s, fault: delay, targets: leader, delay: 50ms, jitter: 10ms}",
	Parameters: []Parameter{
		{"delay", "the mean delay of each packet, on top of the usual latency", "1ms to 1m0s"},
		{"jitter", "by how much the delay varies, up and down, but not below zero; packets keep their order", "0s to 1m0s"},
		distributionParameter(),
	},
	Draw: func(d *Draws) Fault {
		f := Delay{Route: Route{Targets: d.Targets()}, Delay: d.Milliseconds(10, 200)}
		if d.Rand.IntN(2) == 0 {
			f.Jitter = f.Delay / 2
		}
		return f
	},
})

func distributionParameter() Parameter {
	return Parameter{
		"distribution", "the distribution of the jitter; default uniform",
		textfmt.JoinCommas(cluster.Distributions),
	}
}

func (Delay) Kind() string { return "delay" }

// String returns for instance "delay: n1, n4 by 50ms ± 10ms".
func (f Delay) String() string {
	text := fmt.Sprintf("delay: %s by %s", f.Route, f.Delay)
	if f.Jitter > 0 {
		text += fmt.Sprintf(" ± %s", f.Jitter)
	}
	if f.Distribution != "" {
		text += " (" + string(f.Distribution) + ")"
	}
	return text
}

func (f Delay) Bind(v View) (Fault, error) {
	return bindLinks(&f, &f.Route, f.traffic(), v)
}

// Needs implements [Fault]. The cluster must be able to delay packets and to test links.
func (Delay) Needs() []cluster.Capability {
	return []cluster.Capability{cluster.CanDelay, cluster.CanTestLinks}
}

func (f Delay) traffic() cluster.Traffic {
	shortest, longest := time.Duration(max(0, f.Delay-f.Jitter)), time.Duration(f.Delay+f.Jitter)
	return cluster.Traffic{Delay: shortest, Jitter: longest - shortest, Distribution: normalizeDistribution(f.Distribution)}
}

// normalizeDistribution maps "uniform" to cluster.Uniform, and returns other values unchanged. A schedule
// file may write "uniform", but cluster.Uniform is the empty string.
func normalizeDistribution(d cluster.Distribution) cluster.Distribution {
	if d == "uniform" {
		return cluster.Uniform
	}
	return d
}

const (
	// latencyNoise is the latency that a healthy link may show on a busy machine.
	latencyNoise = 10 * time.Millisecond
	// probeSpreadMax bounds the time over which a probe spreads its packets.
	probeSpreadMax = 2 * time.Second
	// measurableDelayMax is the longest delay whose packets a probe waits for. A longer one counts as seen once the
	// link has been silent for silenceWait.
	measurableDelayMax = 4 * time.Second
	silenceWait        = time.Second
)

// outlastsProbes reports whether t may hold packets for longer than a probe waits.
func outlastsProbes(t cluster.Traffic) bool { return t.Delay+t.Jitter > measurableDelayMax }

// Probe measures the links' latency, and compares it with the delays that the fault adds. This works only if the
// links' normal latency is lower. Otherwise a healed link still looks delayed.
func (f Delay) Probe(ctx context.Context, c cluster.Cluster, want FaultState) (string, error) {
	t := f.traffic()
	least := t.Delay + t.Jitter/100
	test := cluster.LinkTest{Packets: 9, Wait: t.Delay + t.Jitter + probeWait}
	if outlastsProbes(t) {
		test.Wait = silenceWait
	}

	if want == Healed {
		// Even a healthy link may be slower than the least delay.
		return f.probeLatency(ctx, c, test, Healed, max(least, latencyNoise))
	}

	saw, err := f.probeLatency(ctx, c, test, Active, least)
	if t.Jitter == 0 || !errors.Is(err, ErrProbeMismatch) {
		return saw, err
	}

	// A link keeps each random delay for a while (see [cluster.Lateness]), so all packets may have met one that was
	// close to the minimum. Spread them over several. The threshold is lower, because of Pareto's many short delays.
	test.Over = min(time.Duration(test.Packets)*t.Jitter, probeSpreadMax)
	return f.probeLatency(ctx, c, test, Active, t.Delay+min(t.Jitter/500, delayMin))
}

// probeLatency takes a link for delayed if its median latency reaches the threshold, or if the delay explains its
// silence.
func (f Delay) probeLatency(
	ctx context.Context, c cluster.Cluster, test cluster.LinkTest, want FaultState, threshold time.Duration,
) (string, error) {
	matches := func(r cluster.LinkResult) bool {
		if r.Received == 0 {
			return want == Active && outlastsProbes(f.traffic())
		}
		isDelayed := r.Delay >= threshold
		return isDelayed == bool(want)
	}
	return probeLinks(ctx, c, f.boundLinks, test, matches, want, want.choose("at least ", "less than ")+threshold.String())
}

func (f Delay) Check() error {
	switch {
	case f.Delay < Duration(delayMin) || f.Delay > Duration(delayMax):
		return fmt.Errorf("delay: %s is not between %s and %s", f.Delay, delayMin, delayMax)
	case f.Jitter < 0 || f.Jitter > Duration(delayMax):
		return fmt.Errorf("jitter: %s is not between 0s and %s", f.Jitter, delayMax)
	}
	return cmp.Or(checkOneOf("distribution", f.Distribution, cluster.Distributions), f.Route.Check())
}
