package sim

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// ruleInCode is a rule of package invariants, or the class of a finding here.
var ruleInCode = regexp.MustCompile(`= (?:rule\{"(I\d+)", "([^"]+)"\}|"(I\d+) ([^"]+)")`)

// ruleInDocs is what the last column of the list of promises names.
var ruleInDocs = regexp.MustCompile(`(?m)^\|.*\| (I\d+) ([^|]+) \|$`)

func TestTheListOfPromisesNamesEveryRuleAndNoOther(t *testing.T) {
	rules := map[string]string{}
	for _, pattern := range []string{"*.go", "invariants/*.go", "steps/*.go"} {
		files, err := filepath.Glob(pattern)
		require.NoError(t, err)
		for _, file := range files {
			text, err := os.ReadFile(file)
			require.NoError(t, err)
			for _, m := range ruleInCode.FindAllStringSubmatch(string(text), -1) {
				rules[m[1]+m[3]] = m[2] + m[4]
			}
		}
	}
	page, err := os.ReadFile("../../../docs/correctness.md")
	require.NoError(t, err)
	_, list, found := strings.Cut(string(page), "\n### Promises and rules\n")
	require.True(t, found)
	list, _, _ = strings.Cut(list, "\n## ")
	told := map[string]string{}
	for _, m := range ruleInDocs.FindAllStringSubmatch(list, -1) {
		told[m[1]] = m[2]
	}
	require.Greater(t, len(rules), 30)
	require.Equal(t, rules, told)
}
