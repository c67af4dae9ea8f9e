package runtimes

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/internal/base/cmdline"
	"senkei/internal/gosim/simcontainer"
	"senkei/internal/run/systems"
	"senkei/internal/run/usage"
	"senkei/internal/run/userfaults"
)

// Runtime is a row of the table of runtimes.
type Runtime struct {
	Name string
	// Available returns an error if the runtime is unavailable on this machine.
	Available func(ctx context.Context) error
	// NewPlain creates the cluster.Runtime without support for user-defined fault commands and log commands.
	// [Runtime.New] adds that support.
	NewPlain func(Options) cluster.Runtime
}

// Options are the settings of a runtime that belong to one run.
type Options struct {
	Run       string // unique name of the run, which labels its containers and processes
	Dir       string // the run's directory, for logs
	Agent     string // path of senkei-agent, which Docker needs
	Seed      uint64 // seed of the simulator
	OpTimeout time.Duration
	Disks     bool              // whether to provide disks that support faults
	Progress  func(line string) // receives a line of text whenever the startup advances
}

// NewRunName returns a value for Options.Run. Its random part tells apart runs that start in the same second.
func NewRunName(started time.Time) string {
	return fmt.Sprintf("%s%04x", RunNamePrefix(started), rand.Uint32N(1<<16))
}

// RunNamePrefix returns the part of [NewRunName] that is not random.
func RunNamePrefix(started time.Time) string { return started.UTC().Format("20060102-150405-") }

// New creates the cluster.Runtime that r describes.
//
// A store's YAML file may define commands of its own, to inject custom faults or to print a node's log. Unlike
// NewPlain, New adds support for running those commands.
func (r Runtime) New(o Options) cluster.Runtime {
	return userfaults.WithFaults(userfaults.WithLogs(r.NewPlain(o)), o.Run)
}

// Offers returns the capabilities, such as injecting certain faults, that the runtime has when it runs the
// system s.
func (r Runtime) Offers(s systems.System) cluster.Offers {
	if r.Name == record.GoSim {
		return virtualOffers(s)
	}
	return r.New(Options{Disks: true}).Offers(s.Unconfigured(r.Name))
}

// CheckAvailable returns a usage error if the runtime is unavailable on this machine.
func (r Runtime) CheckAvailable(ctx context.Context) error {
	if err := r.Available(ctx); err != nil {
		return usage.Errorf("--runtime %s: %w", cmdline.RuntimeName(r.Name), err)
	}
	return nil
}

// CheckReady is [Runtime.CheckAvailable] for a command that is about to start the nodes of s. If they are Go programs
// that this machine simulates in a container, the error is a *[simcontainer.NeededError], and the whole command runs again
// there. So a command calls this before it prints or records anything.
func (r Runtime) CheckReady(ctx context.Context, s systems.System) error {
	if err := r.CheckAvailable(ctx); err != nil {
		return err
	}
	if r.Name == record.GoSim && simcontainer.IsNeeded() {
		return &simcontainer.NeededError{System: s}
	}
	return nil
}

// CheckSupports returns a usage error if the runtime cannot run the system s at all.
func (r Runtime) CheckSupports(s systems.System) error {
	if err := r.Offers(s).Lacks(); err != nil {
		return usage.Errorf("--runtime %s: %w", cmdline.RuntimeName(r.Name), err)
	}
	return nil
}
