package nemesis

import (
	"context"

	"senkei/harness/cluster"
)

// Reset resets the connections on some links and refuses new ones. Unlike in a partition, the
// sender gets an error immediately.
type Reset struct {
	Route `yaml:",inline"`
}

var resetKind = describeRouted[Reset](Kind{
	Summary: "connections reset on some links, and new ones refused",
	Example: "{at: 3s, for: 2s, fault: reset, targets: leader}",
	Draw:    func(d *Draws) Fault { return Reset{Route{Targets: d.Targets()}} },
})

func (Reset) Kind() string { return "reset" }

// String returns for instance "reset: n1, n4".
func (f Reset) String() string { return "reset: " + f.Route.String() }

func (f Reset) Bind(v View) (Fault, error) {
	return bindLinks(&f, &f.Route, cluster.Traffic{Reset: true}, v)
}

// Needs implements [Fault]. The cluster must be able to reset connections and to test links.
func (Reset) Needs() []cluster.Capability {
	return []cluster.Capability{cluster.CanReset, cluster.CanTestLinks}
}

// Probe opens test connections over the links.
func (f Reset) Probe(ctx context.Context, c cluster.Cluster, want FaultState) (string, error) {
	return probeLinks(ctx, c, f.boundLinks, cluster.LinkTest{
		Packets: 1, Wait: probeWait, Connect: true,
	}, func(r cluster.LinkResult) bool {
		if want == Active {
			return r.Reset
		}
		return !r.Reset && r.Received > 0
	}, want, want.choose("reset", "not reset"))
}
