package workloads

import (
	"cmp"
	"math/rand/v2"
	"slices"

	"senkei/checker/consistency"
	"senkei/history"
)

// Session returns a workload in which clients read and write registers through a random node each time, as if
// behind a load balancer. The history is checked against the session guarantees, such as read-your-writes.
func Session() Workload {
	return Workload{
		Name:      "session",
		Summary:   "reads and writes by clients that go from node to node, checked against the session guarantees",
		Object:    history.OnRegister,
		Functions: []history.Func{history.Read, history.Write},
		Property:  consistency.Sessions(),
		Phases: func(o Options) Phases {
			o.Reads = cmp.Or(o.Reads, float64(halfReads)) // setting Reads turns off read-only clients
			last := int64(0)
			k := newKeyed(o, func() keyGenerator {
				return &sessionRegister{options: o, last: &last, wrote: map[history.Process]bool{}}
			})
			phases := k.withFinalPhase(o, history.Input{F: history.Read})
			phases.Main = &randomNode{Generator: phases.Main}
			return phases
		},
	}
}

// sessionRegister generates the operations on one register. A client reads right after each of its writes, to test
// whether it sees its own write. A later read would be a weaker test, because another client may have overwritten the
// register by then.
type sessionRegister struct {
	options Options
	last    *int64 // last value generated, shared by all registers
	wrote   map[history.Process]bool
}

func (r *sessionRegister) next(rng *rand.Rand, c Client, readShare readFraction) history.Input {
	if r.wrote[c.Process] || readShare.drawRead(rng) {
		delete(r.wrote, c.Process)
		return history.Input{F: history.Read}
	}
	r.wrote[c.Process] = true
	*r.last++
	return history.Input{F: history.Write, Value: r.options.value(*r.last)}
}

func (*sessionRegister) done(history.Op) {}

// randomNode wraps a Generator, and redirects each request to a random node. It is not given a list of nodes, so
// it builds one as it goes, by noting which node each idle client is connected to.
type randomNode struct {
	Generator
	nodes []history.NodeID
}

func (r *randomNode) Next(v View) Next {
	for _, c := range v.Free {
		if !slices.Contains(r.nodes, c.Node) {
			r.nodes = append(r.nodes, c.Node)
		}
	}
	next := r.Generator.Next(v)
	if next.Status == Ready {
		next.Client.Node = pick(v.Rand, r.nodes)
	}
	return next
}
