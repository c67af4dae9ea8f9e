package sim

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const sourceRoot = "../.."

// ruleInDocs matches a rule in the last column of the documented list of promises.
var ruleInDocs = regexp.MustCompile(`[|;] ([ID]\d+) ([^|;]*[^|; ])`)

func TestDocsListExactlyTheRules(t *testing.T) {
	rules := map[string]string{}
	for _, r := range Rules() {
		if r.ID != "" {
			rules[r.ID] = r.Name
		}
	}
	page, err := os.ReadFile(filepath.Join(sourceRoot, "internal/sim/README.md"))
	require.NoError(t, err)
	_, list, found := strings.Cut(string(page), "\n| promise | from |")
	require.True(t, found)
	list, _, _ = strings.Cut(list, "\n## ")
	listed := map[string]string{}
	for _, m := range ruleInDocs.FindAllStringSubmatch(list, -1) {
		listed[m[1]] = m[2]
	}
	require.Greater(t, len(rules), 30)
	require.Equal(t, rules, listed)
}

func TestADesignFindingNamesItsFileAndNoGuarantee(t *testing.T) {
	for _, r := range Rules() {
		f := Finding{Class: r.Key()}
		require.Equal(t, strings.HasPrefix(r.ID, "D"), f.IsDesign(), r.Key())
		for _, file := range r.Files {
			require.FileExists(t, filepath.Join(sourceRoot, file))
		}
		if !f.IsDesign() {
			continue
		}
		require.Contains(t, f.String(), "differs from the node's design; no harm seen")
		require.Contains(t, f.String(), r.Files[0])
		for _, other := range Rules() {
			if other.Class != Design {
				require.NotContains(t, f.String(), other.Name)
			}
		}
	}
}

func TestADesignFindingHidesNoHarm(t *testing.T) {
	for _, chosen := range []RuleClass{0, Safety | Liveness} {
		w := &World{opts: Options{Rules: chosen}}
		w.warn(majorityRuleKey, "n1", "")
		require.Equal(t, chosen == 0, w.Difference() != nil)
		require.True(t, w.isChecking())
		w.warn(leaseRuleKey, "n1", "")
		w.fail(classAvailability, "n1", "")
		require.Equal(t, leaseRuleKey, w.Slight().Class)
		require.Equal(t, classAvailability, w.Broken().Class)
	}
}
