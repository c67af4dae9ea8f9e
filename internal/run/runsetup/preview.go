package runsetup

import (
	"context"
	"slices"

	"senkei/harness/cluster"
	"senkei/harness/cluster/live"
	"senkei/internal/run/runtimes"
	"senkei/internal/run/systems"
)

// This file plans a run that will not start, so the machine need not be able to run it.

// Preview is a run that is planned only to be shown.
type Preview struct {
	*Plan
	// Obstacle is the error with which this machine would refuse the run, or nil.
	Obstacle error
}

// Preview returns the plan of [Options.Plan], which may depend on the faults that this machine supports. If that fails
// only for want of Docker, root or the store's binaries, Preview plans for a machine that has them.
func (o *Options) Preview(ctx context.Context, sys systems.System) (Preview, error) {
	plan, obstacle := o.Plan(ctx, sys)
	if obstacle == nil {
		return Preview{plan, plan.Runtime.CheckAvailable(ctx)}, nil
	}

	isAuto := o.Runtime == runtimes.Auto && !sys.IsRunning()
	if isAuto {
		o.Runtime = "docker"
	}
	plan, err := o.plan(ctx, sys, equippedMachine)
	if err != nil {
		return Preview{}, err
	}
	if isAuto {
		plan.RuntimeReason = "assumed"
	}
	return Preview{plan, obstacle}, nil
}

// machine says for which machine a run is planned.
type machine int

const (
	thisMachine     machine = iota
	equippedMachine         // has Docker, root and the store's binaries
)

// offers returns the capabilities that the runtime has for the system on machine m.
func (m machine) offers(rt runtimes.Runtime, sys systems.System) (cluster.Offers, error) {
	offers := rt.Offers(sys)
	if m == thisMachine || rt.Name != "docker" && rt.Name != "local" {
		return offers, nil
	}

	// The reference store supports these faults, so if it lacks one, the machine is the reason.
	reference, err := systems.Find(systems.Reference)
	if err != nil {
		return nil, err
	}
	ofReference := rt.Offers(reference)
	ofMachine := slices.Concat(live.DiskCapabilities, []cluster.Capability{cluster.CanSetClocks, cluster.CanReadClocks})
	if rt.Name == "docker" {
		ofMachine = append(ofMachine, cluster.CanPause, cluster.CanSlow, cluster.CanLimitMemory)
	}
	for _, can := range ofMachine {
		if ofReference[can] != nil {
			offers[can] = nil
		}
	}
	return offers, nil
}
