package maelstrom

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"senkei/checker/isolation"
	"senkei/harness"
	"senkei/harness/record"
	"senkei/history"
	"senkei/internal/base/textfile"
	"senkei/internal/maelstrom/network"
	"senkei/internal/maelstrom/workload"
	"senkei/internal/run/usage"
	"senkei/nemesis"
	"senkei/nemesis/schedulefile"
)

// This file sets up a run as Maelstrom would. Its errors are usage errors.

// NodesMax bounds the nodes of a run.
const NodesMax = 200

// NodeChoice holds the ways in which a user may choose the nodes.
type NodeChoice struct {
	Count int      // if it is not 0, it overrides the other fields
	File  string   // path of a file of names; empty for none
	Names []string // these follow the names in File
}

// Nodes returns the names that Maelstrom would give the nodes.
func (c NodeChoice) Nodes() ([]history.NodeID, error) {
	// Maelstrom counts from 0, but leaves the default to Jepsen, which counts from 1.
	if c.Count > 0 {
		return numberNodes(0, c.Count), nil
	}
	if c.File == "" && len(c.Names) == 0 {
		return numberNodes(1, 5), nil
	}

	var listed []string
	if c.File != "" {
		text, err := os.ReadFile(c.File)
		if err != nil {
			return nil, usage.Errorf("--nodes-file: %w", err)
		}
		listed = strings.Fields(string(textfile.Decode(text)))
	}
	var nodes []history.NodeID
	for _, name := range slices.Concat(listed, c.Names) {
		nodes = append(nodes, history.NodeID(strings.TrimSpace(name)))
	}

	if len(nodes) == 0 || len(nodes) > NodesMax {
		return nil, usage.Errorf("%d nodes are named: name from 1 to %d", len(nodes), NodesMax)
	}
	if err := network.CheckNodeNames(nodes); err != nil {
		return nil, usage.Wrap(err)
	}
	return nodes, nil
}

func numberNodes(first, count int) (nodes []history.NodeID) {
	for i := range count {
		nodes = append(nodes, history.NodeID(fmt.Sprintf("n%d", first+i)))
	}
	return nodes
}

// NewTest returns the test of a program, whose path is given as the user typed it, with the workload w. The caller
// sets its clients, its faults, its time and its level.
func NewTest(program string, w workload.Workload, s Settings) harness.Test {
	return harness.Test{
		Name: w.Name, System: filepath.Base(program), Runtime: record.Maelstrom, Workload: w.Name, Direct: true,
		Nodes: s.Workload.Nodes, OpTimeout: harness.Duration(w.Timeout(s.Latency.Mean)),
		Keys: 1, OpsPerKey: 1, // these workloads choose their own keys
	}
}

// FindProgram returns the absolute path of --bin. Like Maelstrom, it does not search PATH.
func FindProgram(name string) (string, error) {
	if name == "" {
		return "", usage.Errorf("--bin is missing: name the program that runs a node")
	}

	path, err := filepath.Abs(name)
	if err == nil {
		path, err = exec.LookPath(path)
	}
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return "", usage.Errorf("--bin %s: there is no such file", name)
	case err != nil:
		return "", usage.Errorf("--bin %s: it is not an executable file; a script needs `chmod +x` and a #! line", name)
	}
	return path, nil
}

// StrongestLevel parses the isolation levels named in --consistency-models, and returns the strongest. It
// returns a usage error if no level implies all the others. The names are interpreted as in Elle.
func StrongestLevel(names []string) (isolation.Level, error) {
	var levels []isolation.Level
	for _, name := range names {
		level, err := isolation.ParseLevel(strings.TrimSpace(name))
		if err != nil {
			return "", usage.Errorf("--consistency-models takes the same names as %w", err)
		}
		if level == isolation.ReadCommitted {
			level = isolation.PL2 // in Elle, "read committed" means Adya's PL-2
		}
		levels = append(levels, level)
	}

	for _, level := range levels {
		if !slices.ContainsFunc(levels, func(other isolation.Level) bool { return !level.Implies(other) }) {
			return level, nil
		}
	}
	return "", usage.Errorf("--consistency-models %q: name one level, or several of which one implies the others",
		strings.Join(names, ","))
}

// FaultNames returns the names of the kinds of fault that can be injected into a Maelstrom run.
func FaultNames() (names []string) {
	offers := Offers()
	for _, kind := range nemesis.Kinds() {
		if offers.Lacks(kind.Needs()...) == nil {
			names = append(names, kind.Name())
		}
	}
	return names
}

// FitFaults resolves the names of kinds of fault, and sets aside those that need several nodes if there is only one. As
// in Maelstrom, asking for them is no error.
func FitFaults(names []string, nodeCount int) (kept, dropped []string, err error) {
	names, err = schedulefile.KindNames(nemesis.Kinds(), names)
	if err != nil {
		return nil, nil, usage.Errorf("--nemesis: %w", err)
	}

	kept = slices.DeleteFunc(names, func(name string) bool {
		kind, err := nemesis.Kinds().Named(name)
		needsLinks := err == nil && nodeCount == 1 && kind.CheckNodeCount(1) != nil
		if needsLinks {
			dropped = append(dropped, name)
		}
		return needsLinks
	})
	return kept, dropped, nil
}
