package senkei

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// This file states which packages may import which. docs/architecture.md shows the same layers, and purity_test.go
// lists the packages that must be deterministic.
//
// A pattern is the directory of a package, and "x/" stands for x and everything below it. A package belongs to the layer
// with the longest pattern that matches it.

// layers lists the layers from the bottom up. A package imports only packages of its own layer and of lower ones.
//
// The order carries most of the design. A checker never sees a cluster, the harness knows no concrete system or
// runtime, the libraries link no container runtime or database driver, and the product needs no developers' tool.
var layers = []layer{
	{
		name:     "base",
		purpose:  "small helpers that know nothing of tests",
		packages: []string{"internal/base/", "harness/schema", "harness/spelling", "harness/cluster/processes"},
	},
	{
		name:     "history",
		purpose:  "the record of a run, and its file formats",
		packages: []string{"history/", "internal/base/diskloss", "internal/base/nodedata"},
	},
	{
		name:     "checker",
		purpose:  "turns a history into a verdict and a report",
		packages: []string{"checker/", "internal/check/", "harness/report/", "internal/base/junit"},
	},
	{
		name:     "plan",
		purpose:  "describes a test: its operations, its faults, and the interface of a cluster",
		packages: []string{"workloads/", "nemesis/", "harness/cluster"},
	},
	{
		name:    "harness",
		purpose: "takes one test through its phases, on any cluster",
		packages: []string{
			"harness", "harness/internal/", "harness/loop", "harness/expect", "harness/proving", "harness/cluster/owner",
			"internal/check/runcheck",
		},
	},
	{
		name:     "node",
		purpose:  "the reference store, and the interface of a user's own node",
		packages: []string{"node/", "machine/"},
	},
	{
		name:    "simulator",
		purpose: "runs reference nodes or users' own nodes on virtual time",
		packages: []string{
			"harness/cluster/sim/", "harness/simulation/", "harness/systems/reference", "harness/play/",
			"internal/batch/seedloop",
		},
	},
	{
		name:     "library",
		purpose:  "checks users' Go code in their own tests",
		packages: []string{"senkeitest/", "simtest"},
	},
	{
		name:    "runtime",
		purpose: "starts real nodes, and talks to real stores",
		packages: []string{
			"harness/cluster/", "harness/systems/", "harness/agent/", "harness/compose", "internal/compose/",
			"internal/base/loopback",
		},
	},
	{
		name:    "campaign",
		purpose: "describes many runs, and adds up and shows their results",
		packages: []string{
			"harness/campaign/", "harness/farm/", "harness/matrix", "harness/catalogue/", "harness/serve",
			"internal/batch/tally",
		},
	},
	{
		name:    "run",
		purpose: "does the work of the commands: sets up, repeats, shrinks and explains runs",
		packages: []string{
			"internal/run/", "internal/virtual/", "internal/batch/", "internal/maelstrom/", "harness/reproduce",
			"internal/check/certcheck", "internal/base/usage", ".",
		},
	},
	{
		name:     "command",
		purpose:  "parses flags and prints",
		packages: []string{"cmd/", "senkeitest/storetest"},
	},
	{
		name:     "dev",
		purpose:  "tools for work on Senkei, and examples",
		packages: []string{"internal/dev/", "golden", "harness/browsertest", "examples/", "docs/"},
	},
}

// prohibitions lists the rules that do not follow from the order of the layers. They also cover indirect imports.
var prohibitions = []prohibition{
	{
		rule: "a node contains nothing of the tester",
		from: []string{"node/", "machine/", "cmd/senkei-node"},
		only: []string{"node/", "machine/", "history/", "internal/base/"},
	},
	{
		rule: "a second opinion shares no search with the first",
		from: []string{"checker/verify/", "checker/porcupinemodel"},
		only: []string{"checker/verify/", "checker/certificate", "checker/model", "history/", "internal/base/"},
	},
	{
		rule:  "the simulator uses no sockets or processes, so that it runs in a browser",
		from:  []string{"harness/cluster/sim/", "harness/simulation", "harness/play", "harness/play/wasm"},
		never: []string{"net", "net/http", "os/exec", "node/storage/pebble"},
	},
	{
		rule: "code that users build stays light",
		from: []string{"senkeitest", "senkeitest/porcupine", "simtest", "cmd/senkei-agent", "internal/virtual/driver"},
		never: []string{
			"node/storage/pebble", "node/server", "harness/cluster/docker", "harness/campaign/kubernetes",
			"internal/compose/composefile", ".",
		},
	},
}

func TestPackagesImportNoHigherLayer(t *testing.T) {
	for _, problem := range checkLayers(importsOf(sources(t)), layers) {
		t.Error(problem)
	}
}

func TestPackagesRespectTheProhibitions(t *testing.T) {
	for _, problem := range checkProhibitions(importsOf(sources(t)), prohibitions) {
		t.Error(problem)
	}
}

func TestTheMapShowsTheLayers(t *testing.T) {
	page, err := os.ReadFile("docs/architecture.md")
	require.NoError(t, err)
	shown := regexp.MustCompile(`(?m)^\| \*\*.*`).FindAllString(string(page), -1)

	var rows []string
	for _, l := range slices.Backward(layers) {
		rows = append(rows, fmt.Sprintf("| **%s** | %s | `%s` |", l.name, l.purpose, strings.Join(l.packages, "`, `")))
	}
	require.Equal(t, rows, shown)
}

func TestTheMapNamesOnlyPathsThatExist(t *testing.T) {
	page, err := os.ReadFile("docs/architecture.md")
	require.NoError(t, err)

	paths := regexp.MustCompile("`(\\w+/[\\w/.*]+)`").FindAllStringSubmatch(string(page), -1)
	require.NotEmpty(t, paths)
	for _, path := range paths {
		matches, err := filepath.Glob(strings.TrimSuffix(path[1], "/"))
		require.NoError(t, err)
		require.NotEmpty(t, matches, "docs/architecture.md names %s, which does not exist", path[1])
	}
}
