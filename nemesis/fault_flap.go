package nemesis

import (
	"context"
	"fmt"
	"time"

	"senkei/harness/cluster"
)

// Flap repeatedly cuts and restores links.
type Flap struct {
	Route  `yaml:",inline"`
	Period Duration `yaml:"period" json:"period"` // duration of each cut, and of the gap between cuts
}

// The range of periods that a schedule may ask for.
const (
	flapMin = 20 * time.Millisecond
	flapMax = 2 * time.Second
)

var flapKind = describeRouted[Flap](Kind{
	Summary:    "links that come and go",
	Example:    "{at: 3s, for: 2s, fault: flap, targets: leader, period: 200ms}",
	Parameters: []Parameter{{"period", "how long each cut lasts, and each gap between cuts", "20ms to 2s"}},
	Draw: func(d *Draws) Fault {
		return Flap{Route{Targets: d.Targets()}, d.Milliseconds(50, 1000)}
	},
})

func (Flap) Kind() string { return "flap" }

// String returns for instance "flap: n1, n4 every 200ms".
func (f Flap) String() string { return fmt.Sprintf("flap: %s every %s", f.Route, f.Period) }

// Bind resolves the links. It fails if another fault already cuts one of them or shapes its traffic.
func (f Flap) Bind(v View) (Fault, error) {
	bound, err := bindLinks(&f, &f.Route, cluster.Traffic{Flap: time.Duration(f.Period)}, v)
	if err != nil {
		return nil, err
	}
	return Bound(bound, v.checkLinksFree(f.boundLinks, "cut", func(d Damage) []cluster.Link { return d.Links }))
}

// Needs implements [Fault]. The cluster must be able to make links flap and to test links.
func (Flap) Needs() []cluster.Capability {
	return []cluster.Capability{cluster.CanFlap, cluster.CanTestLinks}
}

// Probe sends packets over one full cycle of the link going down and up.
func (f Flap) Probe(ctx context.Context, c cluster.Cluster, want FaultState) (string, error) {
	t := cluster.LinkTest{Packets: 40, Over: 2 * time.Duration(f.Period), Wait: time.Duration(f.Period) + probeWait}
	return probeLinks(ctx, c, f.boundLinks, t, func(r cluster.LinkResult) bool {
		return r.Received > 0 && (r.Received < r.Sent) == bool(want)
	}, want, want.choose("some of the packets", "all packets"))
}

// Damage implements [Fault]. It reports the flapping links as cut, which keeps partitions away from them. It
// also reports them as unreliable, which keeps faults such as Delay and Loss away from them.
func (f Flap) Damage() Damage { return Damage{Shaped: f.boundLinks, Links: f.boundLinks} }

func (f Flap) Check() error {
	if f.Period < Duration(flapMin) || f.Period > Duration(flapMax) {
		return fmt.Errorf("period: %s is not between %s and %s", f.Period, flapMin, flapMax)
	}
	return f.Route.Check()
}
