package runtimes

import (
	"cmp"
	"context"
	"errors"

	"senkei/harness/cluster"
	"senkei/harness/cluster/live"
	"senkei/harness/record"
	"senkei/history"
	"senkei/internal/gosim/job"
	"senkei/internal/gosim/simcontainer"
	"senkei/internal/run/systems"
	"senkei/internal/run/usage"
)

// virtualRuntime stands for the runtime that simulates unchanged Go programs. That runtime lives in another process,
// together with the whole harness; see package launch. So this one can only say what it offers.
type virtualRuntime struct{ disks bool }

func (virtualRuntime) Name() string { return record.GoSim }

func (r virtualRuntime) Offers(sys cluster.System) cluster.Offers { return job.Offers(sys, r.disks) }

func (virtualRuntime) Start(context.Context, cluster.System, history.Object, []history.NodeID) (cluster.Cluster, error) {
	return nil, usage.Errorf("only senkei run, sim, hunt and system check simulate Go programs: choose --runtime local")
}

func virtualAvailable(ctx context.Context) error {
	if simcontainer.IsNeeded() {
		return simcontainer.Available(ctx)
	}
	return nil
}

// CanSimulate reports whether this machine can simulate the Go programs of s.
func CanSimulate(ctx context.Context, s systems.System) bool {
	return s.Layout == nil && virtualAvailable(ctx) == nil && virtualOffers(s).Lacks() == nil
}

// virtualOffers returns the capabilities of a simulation of s. They do not include the faults that its description
// defines by commands.
func virtualOffers(s systems.System) cluster.Offers {
	o := job.Offers(s.Unconfigured(record.GoSim), true)
	if s.IsReference() {
		return o
	}
	if s.Description == nil {
		o[cluster.CanStart] = errors.New("a simulation needs a description that names the store's packages")
		return o
	}
	o[cluster.CanStart] = cmp.Or(s.Description.CheckVirtual(), o[cluster.CanStart])
	if s.Description.Promise.Crash.String() == record.KeepsNothing {
		for _, can := range live.DiskCapabilities {
			o[can] = errors.New("the store keeps nothing on its disk")
		}
	}
	return o
}
