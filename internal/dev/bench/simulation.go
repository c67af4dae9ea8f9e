package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"
)

// This file implements the "sim" command. It measures how many seconds of a cluster's life one second of CPU time buys,
// in the simulation and with local processes.

// simulatedLength is the length of every run.
const simulatedLength = time.Minute

const simulatedFaults = `
- {at: 15s, for: 7s, fault: partition, shape: isolate, targets: one}
- {at: 35s, for: 5s, fault: kill, targets: one}
`

// goStore is a store that this module can build. Its paths are relative to the module.
type goStore struct{ name, description, pkg string }

var goStores = []goStore{
	{"raftkv", "raftkv/raftkv.yaml", "./raftkv"},
	{"etcd", "etcd.yaml", "go.etcd.io/etcd/server/v3"},
}

type simulationBench struct {
	senkei, module string
	stores         []string
	peers          map[string]string // shell commands, by store
	rate, rounds   int
	local          bool

	scratch string
}

func simulationCommand(opts *options) *cobra.Command {
	b := simulationBench{}
	cmd := &cobra.Command{
		Use:   "sim",
		Short: "Seconds of a cluster's life per second of CPU time, simulated and as local processes",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			result, err := b.run(cmd.Context())
			if err != nil {
				return err
			}
			return opts.show(result)
		},
	}
	set := cmd.Flags()
	set.StringVar(&b.senkei, "senkei", "bin/senkei", "the binary of senkei")
	set.StringVar(&b.module, "module", "internal/dev/bench", "the directory of this module")
	set.StringSliceVar(&b.stores, "stores", []string{"raftkv", "etcd"}, "the stores to measure")
	set.StringToStringVar(&b.peers, "peer", nil,
		"`STORE=COMMAND`: a shell command with which another simulator runs the same minute; $SEED is its seed")
	set.IntVar(&b.rate, "rate", 20, "operations per second")
	set.IntVar(&b.rounds, "rounds", 9, "seeds, on which the simulators take turns")
	set.BoolVar(&b.local, "local", true, "also run each store as local processes, which takes a minute")
	return cmd
}

// simulationRow holds the seconds of one store's life per second of CPU time. A zero was not measured.
type simulationRow struct {
	Store     string  `json:"store"`
	Simulated spread  `json:"simulated"`
	Peer      spread  `json:"peer"`
	Local     float64 `json:"local"`
}

type simulationResult []simulationRow

func (b *simulationBench) run(ctx context.Context) (result simulationResult, err error) {
	if b.scratch, err = os.MkdirTemp("", "senkei-bench-"); err != nil {
		return nil, err
	}
	defer os.RemoveAll(b.scratch)
	if err := os.WriteFile(filepath.Join(b.scratch, "faults.yaml"), []byte(simulatedFaults), 0o644); err != nil {
		return nil, err
	}
	for _, name := range b.stores {
		i := slices.IndexFunc(goStores, func(s goStore) bool { return s.name == name })
		if i < 0 {
			return nil, fmt.Errorf("--stores %s: choose raftkv or etcd", name)
		}
		row, err := b.measure(ctx, goStores[i])
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		result = append(result, row)
	}
	return result, nil
}

func (b *simulationBench) measure(ctx context.Context, s goStore) (simulationRow, error) {
	row := simulationRow{Store: s.name}
	var ours, theirs []float64
	for seed := 1; seed <= b.rounds; seed++ {
		fmt.Fprintf(os.Stderr, "%s, seed %d\n", s.name, seed)
		cpu, err := b.simulate(ctx, s, seed)
		if err != nil {
			return row, err
		}
		ours = append(ours, speed(cpu))
		if b.peers[s.name] == "" {
			continue
		}
		peer := exec.CommandContext(ctx, "sh", "-c", b.peers[s.name])
		peer.Env = append(os.Environ(), fmt.Sprint("SEED=", seed))
		if cpu, err = runForCPU(peer); err != nil {
			return row, err
		}
		theirs = append(theirs, speed(cpu))
	}
	row.Simulated, row.Peer = spreadOf(ours), spreadOf(theirs)
	if !b.local {
		return row, nil
	}
	fmt.Fprintf(os.Stderr, "%s, as local processes\n", s.name)
	binary := filepath.Join(b.scratch, s.name)
	if _, err := runForCPU(exec.CommandContext(ctx, "go", "build", "-C", b.module, "-o", binary, s.pkg)); err != nil {
		return row, err
	}
	cpu, err := runForCPU(b.senkeiRun(ctx, s, "--runtime=local", "--binary="+s.name+"="+binary, "--seed=1"))
	row.Local = speed(cpu)
	return row, err
}

func speed(cpu time.Duration) float64 { return simulatedLength.Seconds() / cpu.Seconds() }

// simulate returns the CPU time of the nodes, the clients and the coordinator, which leaves out the build and the checks.
func (b *simulationBench) simulate(ctx context.Context, s goStore, seed int) (time.Duration, error) {
	if _, err := runForCPU(b.senkeiRun(ctx, s, "--runtime=sim", fmt.Sprint("--seed=", seed))); err != nil {
		return 0, err
	}
	text, err := os.ReadFile(filepath.Join(b.scratch, "latest", "simulation.json"))
	if err != nil {
		return 0, err
	}
	var record struct{ CPU time.Duration }
	err = json.Unmarshal(text, &record)
	return record.CPU, err
}

func (b *simulationBench) senkeiRun(ctx context.Context, s goStore, flags ...string) *exec.Cmd {
	args := []string{
		"run", "--system", filepath.Join(b.module, s.description), "--schedule", filepath.Join(b.scratch, "faults.yaml"),
		"--clients=4", fmt.Sprint("--rate=", b.rate), fmt.Sprint("--time=", simulatedLength), "--results", b.scratch,
	}
	return exec.CommandContext(ctx, b.senkei, append(args, flags...)...)
}

// runForCPU runs cmd, and returns the CPU time that it and its descendants have used.
func runForCPU(cmd *exec.Cmd) (time.Duration, error) {
	if output, err := cmd.CombinedOutput(); err != nil {
		return 0, fmt.Errorf("%s: %w\n%s", cmd, err, output)
	}
	return cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime(), nil
}

func (r simulationResult) print(w io.Writer) {
	fmt.Fprintln(w, "Seconds of a cluster's life per second of CPU time: median (least to most)")
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "store\tsimulated\tlocal processes\tratio\tpeer\tratio")
	for _, row := range r {
		local, peer := "-\t-", "-\t-"
		if row.Local > 0 {
			local = fmt.Sprintf("%.1f\t%.1f", row.Local, row.Simulated.Median/row.Local)
		}
		if row.Peer.Median > 0 {
			peer = fmt.Sprintf("%s\t%.2f", formatSpeeds(row.Peer), row.Simulated.Median/row.Peer.Median)
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\n", row.Store, formatSpeeds(row.Simulated), local, peer)
	}
	_ = table.Flush() // the other printers ignore a failed write too
}

func formatSpeeds(s spread) string { return fmt.Sprintf("%.0f (%.0f to %.0f)", s.Median, s.Min, s.Max) }
