package nemesis

import (
	"context"
	"fmt"
	"slices"
	"time"

	"senkei/harness/cluster"
)

// Bandwidth limits the throughput of links. As in a router, excess packets are queued for up to a
// second and then dropped.
type Bandwidth struct {
	Route `yaml:",inline"`
	Kbps  int `yaml:"kbps" json:"kbps"` // kbit/s per link, 8 to 10,000,000
}

// The range of bandwidths that a schedule may ask for.
const (
	kbpsMin = 8
	kbpsMax = 10_000_000
)

var bandwidthKind = describeRouted[Bandwidth](Kind{
	Summary:    "links with little bandwidth",
	Example:    "{at: 3s, for: 2s, fault: bandwidth, targets: leader, kbps: 1000}",
	Parameters: []Parameter{{"kbps", "the bandwidth limit of each link, in kbit/s", "8 to 10000000"}},
	Draw: func(d *Draws) Fault {
		kbps := []int{64, 256, 1000, 4000}
		return Bandwidth{Route{Targets: d.Targets()}, kbps[d.Rand.IntN(len(kbps))]}
	},
})

func (Bandwidth) Kind() string { return "bandwidth" }

// String returns for instance "bandwidth: n1, n4 1000 kbit/s".
func (f Bandwidth) String() string { return fmt.Sprintf("bandwidth: %s %d kbit/s", f.Route, f.Kbps) }

func (f Bandwidth) Bind(v View) (Fault, error) {
	return bindLinks(&f, &f.Route, cluster.Traffic{Bandwidth: f.Kbps}, v)
}

// Needs implements [Fault]. The cluster must be able to limit bandwidth and to test links.
func (Bandwidth) Needs() []cluster.Capability {
	return []cluster.Capability{cluster.CanLimit, cluster.CanTestLinks}
}

// Probe sends a burst of packets over each link, and measures how fast they arrive. Probe does not require all packets
// to arrive, because the nodes' own traffic competes with the burst.
//
// A link is healed if it beats the limit. The burst may be too slow for that even on a healthy link, so it is enough
// if the link is about as fast as it was before the fault.
func (f Bandwidth) Probe(ctx context.Context, c cluster.Cluster, want FaultState) (string, error) {
	test, rateMax := bandwidthTest(f.Kbps), f.Kbps+f.Kbps/5

	// Jitter may shorten the burst at the limit, and so raise its rate.
	if patient, _ := c.(patientTester); patient.jitter > latencyNoise {
		test.Packets = max(test.Packets, packetsToOutlast(patient.jitter, f.Kbps))
		rateMax = rateMax * jittersPerBurst / (jittersPerBurst - 1)
	}

	return probeLinks(ctx, c, f.boundLinks, test, func(r cluster.LinkResult) bool {
		if r.Received < 2 { // too few for a rate
			return want == Active && crowdsOutProbes(f.Kbps)
		}

		limited := r.Rate > 0 && r.Rate <= rateMax // Rate is 0 if all packets arrived at once
		if want == Healed && f.healthy.explains(r) {
			limited = false
		}
		return limited == bool(want)
	}, want, fmt.Sprintf("%d kbit/s: %t", f.Kbps, want))
}

// bandwidthTest returns a burst of about as much data as a link with the given limit carries in a tenth of a second.
func bandwidthTest(kbps int) cluster.LinkTest {
	return cluster.LinkTest{
		Packets: min(max(kbps/(8*bandwidthProbeBytes*10/1000), 4), burstPacketsMax), Bytes: bandwidthProbeBytes,
		Wait: 4 * time.Second,
	}
}

// packetsToOutlast returns the size of a burst that takes jittersPerBurst times the jitter to arrive at the given limit.
// Jitter changes the duration of a burst by at most its own length. So the burst lasts at least twice the jitter on a
// limited link, and at most once on any other.
func packetsToOutlast(jitter time.Duration, kbps int) int {
	packetTime := 8 * bandwidthProbeBytes * time.Millisecond / time.Duration(kbps)
	gaps := int(jittersPerBurst*jitter/packetTime) + 1
	return gaps + 1
}

// jitterHidesLimit reports whether a burst that outlasts the jitter would be too large for a probe.
func jitterHidesLimit(jitter time.Duration, kbps int) bool {
	if jitter <= latencyNoise {
		return false
	}
	return jittersPerBurst*jitter > burstTimeMax || packetsToOutlast(jitter, kbps) > burstPacketsMax
}

// The size of a probe's burst. The nodes' own traffic waits behind it, so a long one would cause elections.
const (
	jittersPerBurst = 3
	burstTimeMax    = 300 * time.Millisecond
	burstPacketsMax = 1000
)

const (
	// kbpsAlwaysReached is a rate that the burst exceeds on every healthy link, even on a busy machine.
	kbpsAlwaysReached = 4000
	// rateNoise is the factor by which two measurements of a healthy link may differ.
	rateNoise = 4
	// healthyBursts is how often a link is measured before its limit.
	healthyBursts = 3
	// kbpsCrowded is a rate that little more than the nodes' heartbeats can use up.
	kbpsCrowded = 64
)

// crowdsOutProbes reports whether a limit is so low that the nodes' own traffic may leave no room for test packets.
func crowdsOutProbes(kbps int) bool { return 0 < kbps && kbps <= kbpsCrowded }

// healthyRates holds the rates of a fault's links before their bandwidth was limited. All copies of a bound fault share
// it. It is nil if the limit is so low that no comparison is needed.
type healthyRates struct {
	kbps map[cluster.Link]int // 0 if every burst arrived at once
}

func newHealthyRates(kbps int) *healthyRates {
	if kbps <= kbpsAlwaysReached {
		return nil
	}
	return new(healthyRates)
}

// measure records the rates of the links, which must not be limited yet.
//
// A receiver that is scheduled late finds a whole burst waiting, and measures a rate that the healed link cannot repeat.
// So each link keeps the slowest of several bursts.
func (h *healthyRates) measure(ctx context.Context, c cluster.Cluster, links []cluster.Link, kbps int) error {
	if h == nil || len(links) == 0 {
		return nil
	}

	return With(c, "measure the healthy links", func(tester cluster.LinkTester) error {
		h.kbps = map[cluster.Link]int{}
		for range healthyBursts {
			results, err := tester.TestLinks(ctx, links, bandwidthTest(kbps))
			if err != nil {
				return err
			}
			for _, r := range results {
				if slowest := h.kbps[r.Link]; slowest == 0 || (r.Rate > 0 && r.Rate < slowest) {
					h.kbps[r.Link] = r.Rate
				}
			}

			// A burst that loses a packet waits for seconds, which the confirmation of the fault would lack.
			if slices.ContainsFunc(results, func(r cluster.LinkResult) bool { return r.Received < r.Sent }) {
				break
			}
		}
		return nil
	})
}

// explains reports whether the link of r was about as slow when it was healthy. If other faults kept it from
// being measured, any rate will do that a healthy link may have.
func (h *healthyRates) explains(r cluster.LinkResult) bool {
	if h == nil {
		return false
	}

	before, wasMeasured := h.kbps[r.Link]
	if !wasMeasured {
		return r.Rate > kbpsAlwaysReached
	}
	return before > 0 && before <= rateNoise*r.Rate
}

func (f Bandwidth) Check() error {
	if f.Kbps < kbpsMin || f.Kbps > kbpsMax {
		return fmt.Errorf("kbps: %d is not between %d and %d", f.Kbps, kbpsMin, kbpsMax)
	}
	return f.Route.Check()
}
