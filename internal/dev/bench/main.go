// Command senkei-bench compares Senkei with other tools, under the same load on the same machine.
//
// The node and failover commands compare the reference node with etcd, and the memory command
// measures the node alone. They run their clusters as processes on 127.0.0.1 and remove them
// afterwards. The checker command compares the linearizability checker with Porcupine. The history
// and isolation commands measure senkei check on long history files. The sim command measures simulated Go stores,
// and the bugs command how soon the simulation finds bugs that they have fixed.
//
// Each check runs in a process of its own, so that its peak memory can be measured.
package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

func main() {
	runHiddenCommand(os.Args)
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	err := command().ExecuteContext(ctx)
	interrupted := ctx.Err() != nil
	stop()
	switch {
	case err != nil && interrupted:
		fmt.Fprintln(os.Stderr, "senkei-bench: interrupted; what it had started is gone")
		os.Exit(1)
	case err != nil:
		fmt.Fprintln(os.Stderr, "senkei-bench:", err)
		os.Exit(1)
	}
}

// runHiddenCommand runs the hidden subcommand that args names, and exits the process. It returns if args
// names none.
//
// Hidden subcommands let the benchmark start copies of its own binary, as etcd nodes or as processes to
// measure.
func runHiddenCommand(args []string) {
	if len(args) < 2 {
		return
	}
	run := map[string]func([]string) error{
		etcdCommand:    runEtcd,
		trialCommand:   runTrial,
		readingCommand: runReading,
	}[args[1]]
	if run != nil {
		os.Exit(exitCode(args[1], run(args[2:])))
	}
}

// exitCode prints the error of a command, if there is one, and returns the command's exit code.
func exitCode(command string, err error) int {
	if err != nil {
		fmt.Fprintf(os.Stderr, "%s: %v\n", command, err)
		return 1
	}
	return 0
}

// selfPath returns the path of this binary.
func selfPath() string {
	path, _ := os.Executable() // empty if unknown
	return cmp.Or(path, os.Args[0])
}

// options holds the flags that subcommands share. All subcommands have --json. Only those that start clusters
// have the other flags.
type options struct {
	json   string // if set, the file to write the result to
	binary string // path of the senkei-node binary
	dir    string // parent of the data directories; empty means os.TempDir
	nodes  int
}

func command() *cobra.Command {
	var opts options
	root := &cobra.Command{
		Use:           "senkei-bench",
		Short:         "Measure Senkei's node beside etcd, its checker beside Porcupine, and its reader beside others",
		SilenceErrors: true,
		SilenceUsage:  true,
	}
	root.PersistentFlags().StringVar(&opts.json, "json", "", "file to write the result to, as JSON")
	for _, cmd := range []*cobra.Command{nodeCommand(&opts), failoverCommand(&opts), memoryCommand(&opts)} {
		opts.addClusterFlags(cmd.Flags())
		root.AddCommand(cmd)
	}
	root.AddCommand(checkerCommand(&opts), historyCommand(&opts), isolationCommand(&opts), simulationCommand(&opts),
		bugsCommand(&opts))
	return root
}

func (o *options) addClusterFlags(set *pflag.FlagSet) {
	set.StringVar(&o.binary, "senkei-node", "bin/senkei-node", "the node's binary")
	set.StringVar(&o.dir, "dir", "",
		"directory for the data of both, on the disk to measure (default the system's temporary one)")
	set.IntVar(&o.nodes, "nodes", 3, "nodes of each cluster")
}

func nodeCommand(opts *options) *cobra.Command {
	plan := throughputBench{
		clients: []int{1, 64, 256}, rounds: 3, warmUp: 500 * time.Millisecond, length: 3 * time.Second,
	}
	cmd := &cobra.Command{
		Use:   "node",
		Short: "Operations per second and latencies of puts and linearizable gets",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := plan.validate(); err != nil {
				return err
			}
			return opts.measure(cmd.Context(), opts.systems(), plan.measureThroughput(os.Stderr))
		},
	}
	cmd.Flags().IntVar(&plan.rounds, "rounds", plan.rounds, "rounds of each cell, in which the systems take turns")
	cmd.Flags().DurationVar(&plan.length, "length", plan.length, "length of one round, after its warm-up")
	cmd.Flags().IntSliceVar(&plan.clients, "clients", plan.clients, "numbers of clients")
	return cmd
}

func failoverCommand(opts *options) *cobra.Command {
	kills := 10
	cmd := &cobra.Command{
		Use:   "failover",
		Short: "Time from the leader's death under load to the next acknowledged write",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if kills < 1 || kills > killsMax || opts.nodes < 3 {
				return fmt.Errorf("--kills %d --nodes %d: kill between 1 and %d leaders of at least 3 nodes",
					kills, opts.nodes, killsMax)
			}
			return opts.measure(cmd.Context(), opts.systems(), measureFailover(kills, os.Stderr))
		},
	}
	cmd.Flags().IntVar(&kills, "kills", kills, "leaders of each system to kill")
	return cmd
}

// measurement runs a benchmark on running clusters.
type measurement func(ctx context.Context, clusters []*deployment) (printer, error)

// systems returns the systems to compare.
func (o *options) systems() []system { return []system{newSenkei(o.binary), &etcd{}} }

// measure starts a cluster of each system, runs the measurement, removes the clusters and shows the
// result.
func (o *options) measure(ctx context.Context, systems []system, run measurement) error {
	if o.nodes < 1 || o.nodes > nodesMax {
		return fmt.Errorf("--nodes %d: give a cluster between 1 and %d nodes", o.nodes, nodesMax)
	}
	result, err := o.withClusters(ctx, systems, run)
	if err != nil {
		return err
	}
	return o.show(result)
}

// show prints a result, and writes it to the --json file if there is one.
func (o *options) show(result printer) error {
	result.print(os.Stdout)
	if o.json == "" {
		return nil
	}
	text, err := json.MarshalIndent(result, "", "  ")
	if err != nil {
		return fmt.Errorf("write the result: %w", err)
	}
	return os.WriteFile(o.json, append(text, '\n'), 0o644)
}

func (o *options) withClusters(ctx context.Context, systems []system, run measurement) (result printer, err error) {
	dir, err := os.MkdirTemp(o.dir, "senkei-bench-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	var clusters []*deployment
	for _, s := range systems {
		c, err := startCluster(ctx, s, o.nodes, dir)
		if err != nil {
			return nil, err
		}
		defer c.close()
		clusters = append(clusters, c)
	}
	return run(ctx, clusters)
}
