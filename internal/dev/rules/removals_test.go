package rules

import (
	"go/ast"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// Senkei removes only what it can show that it made. A call of RemoveAll can take a whole tree of the user's, so each
// needs a review.

// reviewedRemovals gives the number of calls of RemoveAll in each file, and the proof that their trees are Senkei's.
var reviewedRemovals = map[string]struct {
	calls int
	proof string
}{
	"cmd/senkei/view.go":                         {1, "from os.MkdirTemp"},
	"harness/cluster/clustertest/system.go":      {1, "from os.MkdirTemp"},
	"harness/cluster/faultfs/damage.go":          {1, "in an owner.Dir"},
	"harness/cluster/faultfs/power_cut.go":       {2, "in an owner.Dir"},
	"harness/cluster/live/data_dirs.go":          {1, "in a node's directory that the run made, unless that has become a link"},
	"harness/cluster/owner/dir.go":               {2, "from os.MkdirTemp, or with its owner file and its original name"},
	"internal/course/play/page/build.go":         {1, "from os.MkdirTemp"},
	"harness/runner/progress.go":                 {1, "from os.MkdirTemp"},
	"harness/record/nodedata/nodedata.go":        {2, "hidden folders that this package makes for a run"},
	"internal/run/binaries/binaries.go":          {1, "an owner.Dir"},
	"internal/run/experiment/run.go":             {1, "in an owner.Dir"},
	"internal/run/experiment/simrunner/debug.go": {1, "in an owner.Dir"},
	"internal/run/experiment/simrunner/keep.go":  {2, "in an owner.Dir, or just made by harness.NewDir"},
	"internal/run/runsetup/peer_lists.go":        {1, "from os.MkdirTemp"},
	"internal/setupcheck/description.go":         {1, "from os.MkdirTemp"},
	"internal/setupcheck/faults.go":              {1, "from os.MkdirTemp"},
	"internal/gosim/launch/run.go":               {2, "in an owner.Dir"},
	"internal/gosim/overlay/build.go":            {1, "from os.MkdirTemp"},
	"node/bugs/build.go":                         {1, "from os.MkdirTemp"},
	"internal/course/labs/check.go":              {2, "from os.MkdirTemp"},
	"senkeitest/storetest/replay.go":             {1, "from os.MkdirTemp"},
	"senkeitest/storetest/storetest.go":          {1, "from os.MkdirTemp"},
}

func TestEveryRemovalOfATreeHasBeenReviewed(t *testing.T) {
	for _, s := range sources(t) {
		if under(s.dir, "internal/dev/") { // users do not run these tools
			continue
		}
		calls := 0
		ast.Inspect(s.file, func(n ast.Node) bool {
			if x, ok := n.(*ast.SelectorExpr); ok && x.Sel.Name == "RemoveAll" {
				calls++
			}
			return true
		})
		require.LessOrEqual(t, calls, reviewedRemovals[filepath.ToSlash(s.path)].calls,
			"%s: show that Senkei made what it removes, and record that in reviewedRemovals", s.path)
	}
}
