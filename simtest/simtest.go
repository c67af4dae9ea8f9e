package simtest

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"senkei/internal/base/cmdline"
	"senkei/internal/sim/nodesweep"
	"senkei/internal/sim/simulation"
	"senkei/machine"
	"senkei/workloads"
)

// Options configures Run and Find. The zero value uses the register workload and every kind of scenario (see
// the Profiles field).
type Options struct {
	// Seeds is the number of runs; 0 means 300, or 50 with go test -short. The environment variable
	// SENKEI_SEEDS overrides it with a single seed (17) or a range (1-10000).
	Seeds int
	// Workload generates the clients' operations and checks their history. The zero value means
	// workloads.Register: read, write and cas.
	Workload workloads.Workload
	// Nodes is the cluster size. If it is 0, each scenario chooses its own size, from 1 to 7.
	Nodes int
	// Profiles names the simulator profiles to run, as listed by "senkei sim --help". Each profile generates one family
	// of scenarios. An empty list means all profiles.
	Profiles []string
}

const (
	defaultSeeds = 300
	shortSeeds   = 50
	nodesMax     = 15
)

// Run simulates clusters of the given node, one cluster per seed. It fails the test if any of these happens:
//   - The clients' history is invalid.
//   - A majority makes no progress after the faults have healed.
//   - A node panics, breaks a rule of Raft or behaves nondeterministically.
//
// If several seeds fail, Run reports the lowest.
func Run(t testing.TB, node machine.New, o Options) {
	t.Helper()
	s, err := newSweep(node, o)
	if err != nil {
		t.Fatalf("simtest: %s", err)
	}
	counts, failed := s.Run(t.Context())
	switch {
	case failed != nil:
		t.Errorf("simtest: %s", explainFailure(t, s, failed))
	case counts.OK == 0:
		t.Errorf("simtest: no operation was ever carried out in %d runs, so nothing is proved: "+
			"does the node reply to requests?", s.Last-s.First+1)
	default:
		summary := nodesweep.DescribeCounts(counts)
		// List the Raft rules that could not be checked, but only if a leader was seen. A system that never
		// reports a leader probably does not use Raft.
		if unchecked := s.Unchecked(); counts.Leaders > 0 && len(unchecked) > 0 {
			summary += "\nRules of Raft that were not checked:\n" + strings.Join(unchecked, "\n")
		}
		t.Logf("simtest: seeds %d to %d: %s", s.First, s.Last, summary)
	}
}

// Found describes the failure that Find has found, and the seed that causes it.
type Found struct {
	Seed uint64
	// Class is the kind of failure, such as "linearizability", "liveness" or "panic".
	Class string
	Text  string // one-sentence description
}

// Find verifies that a test is strong enough to catch a known bug. Call it with a node that has the bug. Find
// simulates the node as Run does, and returns the failure and the seed that caused it. If every seed passes,
// the bug was missed, and Find fails the test.
//
// Unlike Run, Find does not shrink the failing run or write any files.
func Find(t testing.TB, node machine.New, o Options) Found {
	t.Helper()
	s, err := newSweep(node, o)
	if err != nil {
		t.Fatalf("simtest: %s", err)
	}
	_, failed := s.Run(t.Context())
	if failed == nil {
		t.Errorf("simtest: seeds %d to %d find no mistake", s.First, s.Last)
		return Found{}
	}
	return Found{failed.Seed, failed.Class(), failed.Text()}
}

// newSweep validates o, and converts it to a nodesweep.Sweep, which simulates a cluster of the given node once
// per seed.
func newSweep(node machine.New, o Options) (*nodesweep.Sweep, error) {
	s := &nodesweep.Sweep{Options: simulation.Options{Node: node}, Workload: o.Workload, First: 1, Last: defaultSeeds}
	if s.Workload.Name == "" {
		s.Workload = workloads.Register()
	}
	if o.Seeds < 0 || o.Nodes < 0 || o.Nodes > nodesMax {
		return nil, fmt.Errorf("%d seeds and %d nodes: neither can be negative, and there are at most %d nodes",
			o.Seeds, o.Nodes, nodesMax)
	}
	if testing.Short() {
		s.Last = shortSeeds
	}
	if o.Seeds > 0 {
		s.Last = uint64(o.Seeds)
	}
	if asked := os.Getenv("SENKEI_SEEDS"); asked != "" {
		var ok bool
		s.First, s.Last, ok = cmdline.ParseSeeds(asked)
		if !ok {
			return nil, fmt.Errorf("SENKEI_SEEDS=%q: write one number, or two such as 1-10000", asked)
		}
	}
	chosen := map[string]bool{}
	for _, name := range o.Profiles {
		p, err := simulation.FindProfile(name)
		if err != nil {
			return nil, err
		}
		chosen[p.Name] = true
	}
	if len(chosen) == 0 {
		for _, p := range simulation.Profiles() {
			chosen[p.Name] = true
		}
	}
	for _, p := range slices.Concat(simulation.Profiles(), simulation.Stages()) {
		if chosen[p.Name] {
			s.Profiles = append(s.Profiles, p.ForOwn(o.Nodes))
		}
	}
	return s, nil
}
