package rules

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// This file states which packages may import which. docs/dev/architecture.md shows the same layers, and purity_test.go
// lists the packages that must be deterministic.
//
// A pattern is the directory of a package, and "x/" stands for x and everything below it. A package belongs to the layer
// with the longest pattern that matches it.

// layers lists the layers from the bottom up. A package imports only packages of its own layer and of lower ones.
//
// Each layer is a few whole folders. The one exception is the package harness/cluster, through which faults act.
var layers = []layer{
	{name: "base", packages: []string{".", "internal/base/"}},
	{name: "history", packages: []string{"history/"}},
	{name: "node", packages: []string{"node/", "machine/"}},
	{name: "checker", packages: []string{"checker/"}},
	{name: "plan", packages: []string{"workloads/", "nemesis/", "harness/cluster"}},
	{name: "harness", packages: []string{"harness/"}},
	{name: "run", packages: []string{
		"internal/run/", "internal/sim/", "internal/gosim/", "internal/maelstrom/", "internal/compose",
	}},
	{name: "features", packages: []string{"internal/"}},
	{name: "front", packages: []string{"cmd/", "senkeitest/", "simtest"}},
	{name: "dev", packages: []string{"internal/dev/", "examples/", "docs/"}},
}

// prohibitions lists the rules that do not follow from the order of the layers. They also cover indirect imports.
var prohibitions = []prohibition{
	{
		rule:  "the harness and the libraries know no real system or runtime",
		from:  []string{"harness", "senkeitest", "simtest"},
		never: []string{"harness/systems/declared/", "harness/systems/node", "harness/cluster/live", "internal/run/"},
	},
	{
		rule:  "the runner decides no verdict",
		from:  []string{"harness/runner/", "harness/record/"},
		never: []string{"harness/verdict/"},
	},
	{
		rule:  "a run and its files do not depend on how they are shown",
		from:  []string{"harness/runner/", "harness/record/"},
		never: []string{"harness/report/"},
	},
	{
		rule:  "a verdict comes from the record alone",
		from:  []string{"harness/verdict/", "harness/record/"},
		never: []string{"harness/runner/"},
	},
	{
		rule: "the commands' shared flags and printing know no features",
		from: []string{"cmd/senkei/internal/cli", "cmd/senkei/internal/terminal", "cmd/senkei/internal/verdicttext"},
		never: []string{
			"internal/campaign/", "internal/course/", "internal/hunt", "internal/replay/", "internal/scaffold/",
			"internal/serve", "internal/shrink", "internal/sweep/", "internal/why",
		},
	},
	{
		rule: "a node contains nothing of the tester",
		from: []string{"node/", "machine/", "cmd/senkei-node"},
		only: []string{"node/", "machine/", "history/", "internal/base/"},
	},
	{
		rule: "a second opinion shares no search with the first",
		from: []string{"checker/verify/", "checker/linearizable/internal/porcupinemodel"},
		only: []string{"checker/verify/", "checker/certificate", "checker/model", "history/", "internal/base/"},
	},
	{
		rule: "the simulator uses no sockets or processes, so that it runs in a browser",
		from: []string{
			"internal/sim", "internal/sim/invariants", "internal/sim/rules", "internal/sim/steps", "internal/sim/simulation",
			"internal/course/play", "internal/course/play/wasm",
		},
		never: []string{"net", "net/http", "os/exec", "node/storage/pebble"},
	},
	{
		rule: "code that users build stays light",
		from: []string{"senkeitest", "senkeitest/porcupine", "simtest", "cmd/senkei-agent", "internal/gosim/driver"},
		never: []string{
			"node/storage/pebble", "node/server", "harness/cluster/docker", "internal/campaign/kubernetes",
			"harness/cluster/compose/composefile", ".",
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

func TestTheMapsNameOnlyPathsThatExist(t *testing.T) {
	for _, name := range []string{"docs/dev/architecture.md", "CONTRIBUTING.md"} {
		page, err := os.ReadFile(name)
		require.NoError(t, err)

		paths := regexp.MustCompile("`(\\w+/[\\w/.*]+)`").FindAllStringSubmatch(string(page), -1)
		require.NotEmpty(t, paths)
		for _, path := range paths {
			matches, err := filepath.Glob(strings.TrimSuffix(path[1], "/"))
			require.NoError(t, err)
			isBuilt := strings.HasPrefix(path[1], "bin/")
			require.True(t, len(matches) > 0 || isBuilt, "%s names %s, which does not exist", name, path[1])
		}
	}
}
