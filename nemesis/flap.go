package nemesis

import (
	"context"
	"fmt"
	"time"

	"senkei/harness/cluster"
)

// Flap cuts links and mends them again and again.
type Flap struct {
	Route  `yaml:",inline"`
	Period Duration `yaml:"period" json:"period"` // how long each cut lasts, and each time between two
}

const (
	flapMin = 20 * time.Millisecond
	flapMax = 2 * time.Second
)

var flapKind = describeRouted[Flap](Kind{
	Summary:    "links that come and go",
	Example:    "{at: 3s, for: 2s, fault: flap, targets: leader, period: 200ms}",
	Parameters: []Parameter{{"period", "how long each cut lasts, and each time between two", "20ms to 2s"}},
	Draw: func(d *Draws) Fault {
		return Flap{Route{Targets: d.Targets()}, d.Milliseconds(50, 1000)}
	},
})

func (Flap) Kind() string { return "flap" }

// String returns for instance "flap: n1, n4 every 200ms".
func (f Flap) String() string { return fmt.Sprintf("flap: %s every %s", f.Route, f.Period) }

// Bind names the links, none of which may be cut.
func (f Flap) Bind(v View) (Fault, error) {
	bound, err := bindLinks(&f, &f.Route, cluster.Traffic{Flap: time.Duration(f.Period)}, v)
	if err != nil {
		return nil, err
	}
	return Bound(bound, v.whole(f.on, "cut", func(d Damage) []cluster.Link { return d.Links }))
}

// Needs returns what does that to links, and what sees it.
func (Flap) Needs() []cluster.Capability {
	return []cluster.Capability{cluster.CanFlap, cluster.CanTestLinks}
}

// Probe sends packets for as long as it takes a link to go and to come.
func (f Flap) Probe(ctx context.Context, c cluster.Cluster, want Wanted) (string, error) {
	t := cluster.LinkTest{Packets: 40, Over: 2 * time.Duration(f.Period), Wait: time.Duration(f.Period) + quiet}
	return test(ctx, c, f.on, t, func(r cluster.LinkResult) bool {
		return r.Heard > 0 && (r.Heard < r.Sent) == bool(want)
	}, want, map[Wanted]string{InForce: "some of the packets", Healed: "all packets"}[want])
}

// Damage returns the links, which are cut for half of the time.
func (f Flap) Damage() Damage { return Damage{Shaped: f.on, Links: f.on} }

func (f Flap) Check() error {
	if f.Period < Duration(flapMin) || f.Period > Duration(flapMax) {
		return fmt.Errorf("period: %s is not between %s and %s", f.Period, flapMin, flapMax)
	}
	return f.Route.Check()
}
