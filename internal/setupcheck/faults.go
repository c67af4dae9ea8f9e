// Package setupcheck starts a small, short-lived cluster to test the set-up of a run, rather than the store. [Faults]
// checks that faults take effect, for "senkei faults try". [CheckDescription] checks that the YAML file that
// describes a store matches how the store really behaves, for "senkei system check". Neither records a history.
package setupcheck

import (
	"cmp"
	"context"
	"math/rand/v2"
	"os"
	"slices"
	"time"

	"senkei/harness/cluster/live"
	"senkei/history"
	"senkei/internal/run/binaries"
	"senkei/internal/run/runtimes"
	"senkei/internal/run/systems"
	"senkei/internal/setupcheck/proving"
	"senkei/nemesis"
)

// FaultsOnRuntimes calls [Faults] for each of the named runtimes in turn, until ctx ends. report also gets the name of
// each row's runtime.
func FaultsOnRuntimes(
	ctx context.Context, sys systems.System, runtimeNames []string, nodeCount int, kinds nemesis.Table,
	report func(runtime string, r proving.Row),
) error {
	for _, name := range runtimeNames {
		if ctx.Err() != nil {
			break
		}
		rt, _, err := runtimes.Choose(ctx, sys, name)
		if err != nil {
			return err
		}
		if err := Faults(ctx, sys, rt, nodeCount, kinds, func(r proving.Row) { report(rt.Name, r) }); err != nil {
			return err
		}
	}
	return nil
}

// Faults starts a cluster of nodeCount nodes, and injects and heals each of the given kinds of fault once. Package
// proving does the injecting and measuring. Faults passes the result of each attempt to report.
//
// If the runtime is unavailable or cannot run the system, every kind is reported as unsupported. A failure to start
// or remove the cluster is reported as a row of its own, not as an error.
func Faults(
	ctx context.Context, sys systems.System, rt runtimes.Runtime, nodeCount int, kinds nemesis.Table,
	report func(proving.Row),
) error {
	reportUnlessInterrupted := func(r proving.Row) {
		if ctx.Err() == nil { // an interrupted probe proves nothing
			report(r)
		}
	}
	offers := rt.Offers(sys)
	if missing := cmp.Or(rt.Available(ctx), offers.Lacks()); missing != nil {
		proving.Unsupported(kinds, missing, reportUnlessInterrupted)
		return nil
	}
	bins, err := binaries.Find(ctx, "", rt.Name, &sys)
	if err != nil {
		return err
	}
	defer bins.Remove()
	dir, err := os.MkdirTemp("", "senkei-faults-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	disks := slices.ContainsFunc(kinds, func(k nemesis.Kind) bool {
		return live.WantDisks(k.Needs()) && offers.Lacks(k.Needs()...) == nil
	})
	defer systems.CountUnsolicitedResponses()()
	system := sys.New(systems.Options{Runtime: rt.Name, NodeBinary: bins.Node})
	runName := "faults-" + runtimes.NewRunName(time.Now())
	runtime := rt.New(runtimes.Options{
		Run: runName, Dir: dir, Agent: bins.Agent, Seed: rand.Uint64(), OpTimeout: 2 * time.Second, Disks: disks,
		Progress: func(string) {},
	})
	c, err := runtime.Start(ctx, system, history.OnRegister, sys.Nodes(nodeCount))
	if err != nil {
		reportUnlessInterrupted(proving.Row{Kind: "-", Fault: "start the cluster", Failed: err})
		return nil
	}
	proving.Faults(ctx, c, offers, kinds, reportUnlessInterrupted)
	if err := c.Close(); err != nil {
		report(proving.Row{Kind: "-", Fault: "remove the cluster", Failed: err})
	}
	return nil
}
