// Package runtimes holds the table of the runtimes that the senkei command offers, and chooses the one that
// --runtime names. A runtime is an environment in which nodes run, such as Docker or the simulator.
//
// To add a runtime, add a row to [All]. Runtimes do not register themselves.
package runtimes

import (
	"context"
	"errors"
	"slices"
	"strings"

	"senkei/harness/cluster"
	"senkei/harness/cluster/docker"
	"senkei/harness/cluster/local"
	"senkei/harness/record"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/dockerapi"
	"senkei/internal/run/systems"
	"senkei/internal/run/usage"
	"senkei/internal/sim/simulation"
)

// Auto is the default value of --runtime. It selects Docker if the daemon answers and can run the store's nodes, and
// the local runtime otherwise.
const Auto = "auto"

// All returns the runtimes that start their own nodes.
func All() []Runtime {
	return []Runtime{
		{"docker", docker.Available, func(o Options) cluster.Runtime {
			return docker.New(docker.Options{
				Run: o.Run, Dir: o.Dir, AgentBinary: o.Agent, OpTimeout: o.OpTimeout, Disks: o.Disks,
				Progress: o.Progress,
			})
		}},
		localRuntime(local.Options{}),
		{record.MachineSim, alwaysAvailable, func(o Options) cluster.Runtime {
			return simulation.Runtime(o.Seed, o.OpTimeout)
		}},
		{record.GoSim, virtualAvailable, func(o Options) cluster.Runtime { return virtualRuntime{o.Disks} }},
	}
}

// IsolatedLocal returns the local runtime with nodes that see the files as simulated nodes do, and so cannot change the
// user's. inputs is [local.Options.Inputs].
func IsolatedLocal(inputs []string) Runtime {
	return localRuntime(local.Options{PrivateDirs: true, Isolation: &local.Isolation{Inputs: inputs}})
}

// localRuntime returns the local runtime with the given options, to which each run adds its own.
func localRuntime(base local.Options) Runtime {
	return Runtime{"local", alwaysAvailable, func(o Options) cluster.Runtime {
		options := base
		options.Run, options.Dir, options.OpTimeout, options.Disks = o.Run, o.Dir, o.OpTimeout, o.Disks
		return local.New(options)
	}}
}

// existingClusterRuntime returns the runtime that connects to an existing cluster instead of starting one. A
// store uses this runtime if and only if its YAML file gives the addresses of running nodes, in an endpoints
// section.
func existingClusterRuntime() Runtime {
	return Runtime{Endpoints, alwaysAvailable, func(o Options) cluster.Runtime {
		return endpointsRuntime{OpTimeout: o.OpTimeout}
	}}
}

func alwaysAvailable(context.Context) error { return nil }

// Names returns the values of --runtime: [Auto], followed by the names by which users know those in [All].
func Names() []string {
	names := []string{Auto}
	for _, r := range All() {
		names = append(names, cmdline.RuntimeName(r.Name))
	}
	return slices.Compact(names)
}

// Choices lists the values of --runtime, for help texts and error messages.
func Choices() string { return strings.Join(Names(), ", ") }

// For returns the runtimes on which the system s might run. It does not check that they support the system, or
// that they are available on this machine.
func For(s systems.System) []Runtime {
	if s.IsRunning() {
		return []Runtime{existingClusterRuntime()}
	}
	// Each kind of system has one simulation that --runtime sim means.
	other := record.GoSim
	if !s.IsReference() {
		other = record.MachineSim
	}
	return slices.DeleteFunc(All(), func(r Runtime) bool { return r.Name == other })
}

// Choose returns the runtime that a value of --runtime names for the system s. For [Auto], it picks one. It also
// returns a short reason for the choice, to show to the user.
func Choose(ctx context.Context, s systems.System, name string) (chosen Runtime, why string, err error) {
	if s.IsRunning() {
		if name != Auto && name != Endpoints {
			return chosen, "", usage.Errorf("--runtime %s: %s has endpoints, so its nodes are running already; "+
				"omit --runtime", cmdline.RuntimeName(name), s.Name)
		}
		return existingClusterRuntime(), "running already", nil
	}
	all, wanted, why := All(), name, "as asked"
	if name == Auto {
		wanted, why = "docker", "the Docker daemon answers"
		if err := docker.Available(ctx); err != nil {
			wanted, why = "local", dockerapi.Summarize(err)
		} else if err := checkRunsInContainers(s); err != nil && localRuntime(local.Options{}).CheckSupports(s) == nil {
			wanted, why = "local", err.Error()
		}
	}
	i := slices.IndexFunc(all, func(r Runtime) bool { return r.Name == wanted })
	if i < 0 {
		return Runtime{}, "", usage.Errorf("--runtime %q: choose one of %s", name, Choices())
	}
	return all[i], why, nil
}

// checkRunsInContainers returns a short reason if the nodes of s cannot run in containers.
func checkRunsInContainers(s systems.System) error {
	if cluster.SharesLocalhost(s.Unconfigured("docker")) {
		return errors.New("the nodes find each other at localhost")
	}
	for _, p := range s.BinariesInContainers() {
		if err := docker.CheckRuns(p); err != nil {
			return err
		}
	}
	return nil
}
