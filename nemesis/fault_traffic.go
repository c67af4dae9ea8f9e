package nemesis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"senkei/harness/cluster"
)

// Traffic degrades links in several ways at once. The faults Delay, Loss and so on each apply only one of these
// effects.
type Traffic struct {
	Route `yaml:",inline"`
	// Delay and Jitter add to the normal latency, up to a minute each.
	Delay        Duration             `yaml:"delay,omitempty" json:"delay,omitempty"`
	Jitter       Duration             `yaml:"jitter,omitempty" json:"jitter,omitempty"`
	Distribution cluster.Distribution `yaml:"distribution,omitempty" json:"distribution,omitempty"`
	// Loss, Duplicate, Reorder and Corrupt are percentages of the packets, 0 to 100.
	Loss      int `yaml:"loss,omitempty" json:"loss,omitempty"`
	Duplicate int `yaml:"duplicate,omitempty" json:"duplicate,omitempty"`
	Reorder   int `yaml:"reorder,omitempty" json:"reorder,omitempty"`
	Corrupt   int `yaml:"corrupt,omitempty" json:"corrupt,omitempty"`
	Kbps      int `yaml:"kbps,omitempty" json:"kbps,omitempty"` // kbit/s; 0 is no limit
}

var trafficKind = describeRouted[Traffic](Kind{
	Summary: "links degraded in several ways, all at once",
	Example: "{at: 3s, for: 2s, fault: traffic, targets: all, delay: 20ms, loss: 10}",
	Parameters: []Parameter{
		{"delay", "the delay of every packet, on top of the usual latency", "0s to 1m0s"},
		{"jitter", "the maximum random delay of each packet, on top of delay", "0s to 1m0s"},
		distributionParameter(),
		{"loss", "the share of the packets that never arrive, in percent", "0 to 100"},
		{"duplicate", "the share of the packets that arrive twice, in percent", "0 to 100"},
		{"reorder", "the share of the packets that are overtaken by later ones, in percent", "0 to 100"},
		{"corrupt", "the share of the packets that arrive with a wrong bit, in percent", "0 to 100"},
		{"kbps", "the bandwidth limit of each link, in kbit/s", "0 for no limit, or 8 to 10000000"},
	},
	Draw: drawTraffic,
})

// drawTraffic draws a Traffic fault. Half of the time the fault affects all links, and otherwise only the links of some
// nodes. Delay, loss, duplication and reordering are each included with a probability of one half.
func drawTraffic(d *Draws) Fault {
	f := Traffic{Route: Route{Targets: Targets{Spec: All}}}
	if d.Rand.IntN(2) == 0 {
		f.Targets = d.Targets()
	}
	for f.shape() == (cluster.Traffic{}) {
		if d.Rand.IntN(2) == 0 {
			f.Delay, f.Jitter = d.Milliseconds(1, 100), d.Milliseconds(0, 100)
		}
		for _, percent := range []*int{&f.Loss, &f.Duplicate, &f.Reorder} {
			if d.Rand.IntN(2) == 0 {
				*percent = 1 + d.Rand.IntN(30)
			}
		}
	}
	return f
}

func (Traffic) Kind() string { return "traffic" }

// String returns for instance "traffic: n1, n4 with delay 20ms, loss 10%".
func (f Traffic) String() string {
	var texts []string
	for _, part := range f.effects() {
		switch {
		case part.time > 0:
			texts = append(texts, fmt.Sprintf("%s %s", part.name, part.time))
		case part.name == "kbps" && part.amount > 0:
			texts = append(texts, fmt.Sprintf("%d kbit/s", part.amount))
		case part.amount > 0:
			texts = append(texts, fmt.Sprintf("%s %d%%", part.name, part.amount))
		}
	}
	return fmt.Sprintf("traffic: %s with %s", f.Route, strings.Join(texts, ", "))
}

func (f Traffic) Bind(v View) (Fault, error) {
	return bindLinks(&f, &f.Route, f.shape(), v)
}

// Needs implements [Fault]. The cluster must be able to apply each of the fault's effects, and to test links.
//
// A zero Traffic stands for a fault that has not been generated yet (see Kind.Needs). So it needs every
// effect that a generated fault could have.
func (f Traffic) Needs() []cluster.Capability {
	t := f.shape()
	if t == (cluster.Traffic{}) {
		t = cluster.Traffic{Delay: 1, Loss: 1, Duplicate: 1, Reorder: 1} // the effects that drawTraffic uses
	}
	return append(t.Needs(), cluster.CanTestLinks)
}

func (f Traffic) shape() cluster.Traffic {
	return cluster.Traffic{
		Delay: time.Duration(f.Delay), Jitter: time.Duration(f.Jitter),
		Distribution: normalizeDistribution(f.Distribution),
		Loss:         f.Loss, Duplicate: f.Duplicate, Reorder: f.Reorder, Corrupt: f.Corrupt, Bandwidth: f.Kbps,
	}
}

// Probe probes each effect like the corresponding single-effect fault. The effects can hide each other, just as those
// of [Stacked] faults can.
func (f Traffic) Probe(ctx context.Context, c cluster.Cluster, want FaultState) (string, error) {
	f.shaping = f.shape() // so that an unbound fault fails
	return stacked{Fault: f, own: f.Route, groups: []linkGroup{{links: f.boundLinks}}}.Probe(ctx, c, want)
}

// singleEffects splits f into simpler faults, such as one Loss and one Delay, so that Traffic.Probe can confirm
// each effect with test packets.
//
// Probe stops at the first effect that it cannot confirm, so the effects that are easiest to detect come first:
// loss, duplication and corruption. Reordering and delay come later, because a delay can hide reordering, and a
// bandwidth limit can hide a delay.
func (f Traffic) singleEffects() []Probed {
	var all []Probed
	if f.Loss > 0 {
		all = append(all, Loss{f.Route, f.Loss})
	}
	if f.Duplicate > 0 {
		all = append(all, Duplicate{f.Route, f.Duplicate})
	}
	if f.Corrupt > 0 {
		all = append(all, Corrupt{f.Route, f.Corrupt})
	}
	if f.Reorder > 0 {
		all = append(all, Reorder{f.Route, f.Reorder})
	}
	if mean := f.Delay + f.Jitter/2; mean >= Duration(delayMin) {
		all = append(all, Delay{f.Route, mean, f.Jitter / 2, f.Distribution})
	}
	if f.Kbps > 0 {
		all = append(all, Bandwidth{f.Route, f.Kbps})
	}
	return all
}

// trafficEffect is the name and the value of one field of a Traffic fault, such as "delay" or "loss".
type trafficEffect struct {
	name   string
	time   Duration // the value of "delay" or "jitter"
	amount int      // the value of any other field: kbit/s for "kbps", and otherwise a percentage
}

func (f Traffic) effects() []trafficEffect {
	return []trafficEffect{
		{name: "delay", time: f.Delay}, {name: "jitter", time: f.Jitter},
		{name: "loss", amount: f.Loss}, {name: "duplicate", amount: f.Duplicate}, {name: "reorder", amount: f.Reorder},
		{name: "corrupt", amount: f.Corrupt}, {name: "kbps", amount: f.Kbps},
	}
}

func (f Traffic) Check() error {
	for _, part := range f.effects() {
		if part.time < 0 || part.time > Duration(delayMax) {
			return fmt.Errorf("%s: %s is not between 0s and %s", part.name, part.time, delayMax)
		}
		outOfRange := part.amount < 0 || part.amount > 100
		if part.name != "kbps" && outOfRange {
			return fmt.Errorf("%s: %d is not a percentage from 0 to 100", part.name, part.amount)
		}
	}
	if f.shape() == (cluster.Traffic{}) {
		return errors.New("traffic takes at least one of delay, jitter, loss, duplicate, reorder, corrupt, kbps")
	}
	if f.Kbps != 0 {
		if err := (Bandwidth{f.Route, f.Kbps}).Check(); err != nil {
			return err
		}
	}
	return cmp.Or(checkOneOf("distribution", f.Distribution, cluster.Distributions), f.Route.Check())
}
