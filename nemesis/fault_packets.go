package nemesis

import (
	"context"
	"fmt"

	"senkei/harness/cluster"
)

// These faults affect a percentage of the packets on some links.
type (
	// Loss drops packets silently.
	Loss = Share[packetDropped]
	// Duplicate delivers packets twice.
	Duplicate = Share[packetDuplicated]
	// Reorder holds packets back, so that later ones overtake them.
	Reorder = Share[packetReordered]
	// Corrupt flips one bit of a packet. TCP detects this with its checksum, and the packet is sent again.
	Corrupt = Share[packetCorrupted]
)

// Share is a network fault that affects a share of the packets on some links, such as 10% of them. The type
// parameter says what happens to those packets. Use it through its aliases: [Loss], [Duplicate], [Reorder] and
// [Corrupt].
type Share[E packetEffect] struct {
	Route   `yaml:",inline"`
	Percent int `yaml:"percent" json:"percent"` // share of the packets that is affected, 1 to 100
}

// packetEffect is something that can happen to a packet, such as being dropped or duplicated. The four packet
// faults differ only in this effect, so they share one generic type, Share, which takes the effect as its type
// argument. Each effect is an empty struct whose facts method returns the details.
type packetEffect interface{ facts() packetEffectFacts }

// packetEffectFacts describes one kind of packet fault. It holds the names and functions that are specific to
// Loss, Duplicate, Reorder or Corrupt.
type packetEffectFacts struct {
	kind, summary string
	packets       string // completes the phrase "packets that …"
	can           cluster.Capability
	traffic       func(percent int) cluster.Traffic
	count         func(cluster.LinkResult) int // counts the affected packets of a link test
}

type (
	packetDropped    struct{}
	packetDuplicated struct{}
	packetReordered  struct{}
	packetCorrupted  struct{}
)

func (packetDropped) facts() packetEffectFacts {
	return packetEffectFacts{
		"loss", "packets on some links lost", "never arrive", cluster.CanLose,
		func(percent int) cluster.Traffic { return cluster.Traffic{Loss: percent} },
		func(r cluster.LinkResult) int { return r.Sent - r.Received - r.Corrupted },
	}
}

func (packetDuplicated) facts() packetEffectFacts {
	return packetEffectFacts{
		"duplicate", "packets on some links doubled", "arrive twice", cluster.CanDuplicate,
		func(percent int) cluster.Traffic { return cluster.Traffic{Duplicate: percent} },
		func(r cluster.LinkResult) int { return r.Duplicates },
	}
}

func (packetReordered) facts() packetEffectFacts {
	return packetEffectFacts{
		"reorder", "packets out of order, on some links",
		"are held back until later ones have passed them", cluster.CanReorder,
		func(percent int) cluster.Traffic { return cluster.Traffic{Reorder: percent} },
		func(r cluster.LinkResult) int { return r.Overtaken },
	}
}

func (packetCorrupted) facts() packetEffectFacts {
	return packetEffectFacts{
		"corrupt", "packets with a bit flipped, on some links", "arrive with a wrong bit", cluster.CanCorrupt,
		func(percent int) cluster.Traffic { return cluster.Traffic{Corrupt: percent} },
		func(r cluster.LinkResult) int { return r.Corrupted },
	}
}

func shareKind[E packetEffect]() Kind {
	var effect E
	is := effect.facts()
	return describeRouted[Share[E]](Kind{
		Summary:    is.summary,
		Example:    fmt.Sprintf("{at: 3s, for: 2s, fault: %s, targets: leader, percent: 10}", is.kind),
		Parameters: []Parameter{{"percent", "the share of the packets that " + is.packets, "1 to 100"}},
		Draw: func(d *Draws) Fault {
			return Share[E]{Route{Targets: d.Targets()}, 1 + d.Rand.IntN(30)}
		},
	})
}

func (Share[E]) facts() packetEffectFacts {
	var effect E
	return effect.facts()
}

// Kind returns the fault's name, such as "loss".
func (f Share[E]) Kind() string { return f.facts().kind }

// String returns for instance "loss: n1, n4 10%".
func (f Share[E]) String() string { return fmt.Sprintf("%s: %s %d%%", f.Kind(), f.Route, f.Percent) }

func (f Share[E]) Bind(v View) (Fault, error) {
	return bindLinks(&f, &f.Route, f.facts().traffic(f.Percent), v)
}

// Needs implements [Fault]. The cluster must be able to drop, duplicate, reorder or corrupt packets, whichever
// this fault does. It must also be able to send test packets, so that we can confirm the fault.
func (f Share[E]) Needs() []cluster.Capability {
	return []cluster.Capability{f.facts().can, cluster.CanTestLinks}
}

// Probe sends test packets and counts the affected ones.
func (f Share[E]) Probe(ctx context.Context, c cluster.Cluster, want FaultState) (string, error) {
	// The fault hits packets at random, so it could spare all the test packets. Send enough of them that the
	// chance of this is about one in a million.
	t := cluster.LinkTest{Packets: min(4000, 1400/f.Percent+10), Wait: probeWait}
	return probeLinks(ctx, c, f.boundLinks, t, func(r cluster.LinkResult) bool {
		return (f.facts().count(r) > 0) == bool(want)
	}, want, fmt.Sprintf("packets that %s: %t", f.facts().packets, want))
}

func (f Share[E]) Check() error {
	if f.Percent < 1 || f.Percent > 100 {
		return fmt.Errorf("percent: %d is not a percentage from 1 to 100", f.Percent)
	}
	return f.Route.Check()
}
