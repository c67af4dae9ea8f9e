package main

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"senkei/harness"
	"senkei/history"
	"senkei/internal/base/diskspace"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/systems"
)

// This file prints the output of "senkei run" before and during a run. The verdict is printed in result.go.

func printRunHeader(out io.Writer, t harness.Test, why string, dir harness.Dir) {
	kinds := cmp.Or(strings.Join(t.Nemesis, ", "), "no faults")
	fmt.Fprintf(out, "Senkei: %s on %s (%s), workload %s with %d clients for %v, %s, seed %d\n",
		describeNodes(t), t.Runtime, why, t.Workload, t.Clients, time.Duration(t.Time), kinds, t.Seed)
	if t.Bug != "" {
		fmt.Fprintf(out, "The nodes have the bug %s\n", t.Bug)
	}
	if t.Promise != "" {
		fmt.Fprintln(out, t.Promise)
	}
	if t.Judged != "" {
		fmt.Fprintln(out, t.Judged)
	}
	if len(t.Without) > 0 {
		fmt.Fprintf(out, "The description has no %s, so the workload leaves it out\n",
			textfmt.JoinNames(t.Without, func(f history.Func) string { return string(f) }))
	}
	fmt.Fprintf(out, "Recording to %s\n", dir)
	if t.Runtime != harness.Simulated && t.Runtime != harness.Virtual {
		fmt.Fprintln(out, describeDiskUse(t, diskspace.Free(string(dir))))
	}
}

// describeNodes describes a test's cluster, as in "3 × etcd" or "patroni.yaml with 3 × etcd and 3 × pg".
func describeNodes(t harness.Test) string {
	if len(t.Roles) < 2 {
		return fmt.Sprintf("%d × %s", len(t.Nodes), t.System)
	}
	var counts []string
	for _, r := range t.Roles {
		counts = append(counts, fmt.Sprintf("%d × %s", len(r.Nodes), r.Name))
	}
	return t.System + " with " + textfmt.Enumerate(counts)
}

// printServices prints how Senkei interpreted the compose file. It prints nothing if the system has no compose file.
func printServices(out io.Writer, s systems.System) {
	if s.Layout == nil {
		return
	}
	for _, line := range s.Layout.Describe() {
		fmt.Fprintln(out, textfmt.Escape(line))
	}
}

// printPartitionWarning warns if the test has partitions that its nodes can bypass. The local runtime partitions
// nodes by cutting the proxies between them, which has no effect on nodes that connect to each other directly.
func printPartitionWarning(out io.Writer, t harness.Test, sys systems.System) {
	bypassesProxies := t.Runtime == "local" && !sys.IsReference() && sys.Description.TellsAddresses()
	if bypassesProxies && slices.Contains(t.Nemesis, "partition") {
		fmt.Fprintf(out, "Partitions may have no effect here: the nodes of %s can connect past the links that "+
			"Senkei cuts. Use --runtime docker to cut all links.\n", sys.Name)
	}
}

// runPrinter is the runsetup.Observer that prints a run's progress.
type runPrinter struct {
	out   io.Writer
	meter *runProgress
}

func (p runPrinter) KeyPrefix(prefix string) {
	fmt.Fprintf(p.out, "The keys of this run begin with %s, and stay in the store\n", prefix)
}

func (p runPrinter) Startup(line string) { p.meter.printPermanent("  " + line) }

func (p runPrinter) Snapshot(s harness.Snapshot) { p.meter.show(s) }

func (p runPrinter) Finished(unsolicited int64) {
	p.meter.finish()
	if unsolicited > 0 {
		printLine(p.out, "The store sent %d HTTP responses without a request. HTTP forbids that, "+
			"and clients may have taken one for the answer to their next request.", unsolicited)
	}
}
