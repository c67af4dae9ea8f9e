package runcommand

import (
	"fmt"
	"io"
	"maps"
	"slices"

	"senkei/harness"
	"senkei/internal/base/cmdline"
	"senkei/internal/run/experiment"
)

// printWarnings says how the schedule was read, and where the run tests less than the user may expect.
func (r *Prepared) printWarnings(out io.Writer) {
	for _, note := range r.Notes {
		fmt.Fprintln(out, note)
	}

	t := r.Test

	// The local runtime cuts the proxies between nodes, which has no effect on nodes that connect directly.
	d := r.System.Description
	bypassesProxies := t.Runtime == "local" && d != nil && d.TellsAddresses()
	if bypassesProxies && slices.Contains(t.Nemesis, "partition") {
		fmt.Fprintf(out, "Partitions may have no effect here: the nodes of %s can connect past the links that "+
			"Senkei cuts. Use --runtime docker to cut all links.\n", r.System.Name)
	}
}

// WithWarnings returns an observer that also prints the warnings about the run to out.
func (r *Prepared) WithWarnings(observer experiment.Observer, out io.Writer) experiment.Observer {
	return &warner{Observer: observer, run: r, out: out}
}

type warner struct {
	experiment.Observer
	run *Prepared
	out io.Writer
	dir harness.Dir
}

func (w *warner) Recording(dir harness.Dir) {
	w.Observer.Recording(dir)
	w.dir = dir
	w.run.printWarnings(w.out)
}

func (w *warner) Finished(unsolicited int64) {
	w.Observer.Finished(unsolicited)
	if unsolicited > 0 {
		fmt.Fprintf(w.out, "The store sent %d HTTP responses without a request. HTTP forbids that, "+
			"and clients may have taken one for the answer to their next request.\n", unsolicited)
	}
	printRunningNodes(w.out, w.dir)
}

// printRunningNodes prints the addresses of the nodes left running after a run stopped at a violation.
func printRunningNodes(out io.Writer, dir harness.Dir) {
	t, err := dir.ReadTest()
	if err != nil || len(t.Kept) == 0 {
		return // the check reports a file that cannot be read
	}

	fmt.Fprintln(out, "The run stopped at a violation. Its nodes are still there, with their faults:")
	for _, n := range slices.Sorted(maps.Keys(t.Kept)) {
		fmt.Fprintf(out, "  %s  http://%s\n", n, t.Kept[n])
	}
	if t.Runtime == "local" && len(t.Nodes) > 1 {
		fmt.Fprintln(out, "They can no longer reach each other, because the proxies between them ended with the run.")
	}
	fmt.Fprintf(out, "Once this command has ended, remove them with: %s\n", cmdline.Senkei("heal", dir))
}
