package stacktrace

import (
	"slices"
	"strings"

	"senkei/harness/cluster"
)

// patternsMax bounds the distinct errors that a setting lists.
const patternsMax = 20

// Doubts collects the errors that leave a run unknown, and writes the lines of a description that settle them all.
type Doubts struct {
	Count    int
	patterns []string
}

// Add adds an error, given its [Report.Pattern].
func (d *Doubts) Add(pattern string) {
	d.Count++

	// An empty pattern, as for a line that begins with a secret, would match every line.
	if pattern != "" && len(d.patterns) < patternsMax && !slices.Contains(d.patterns, pattern) {
		d.patterns = append(d.patterns, pattern)
	}
}

// Allow returns the line that declares the errors harmless, in a description that has the given checks.
func (d *Doubts) Allow(checks cluster.LogChecks) string {
	return d.setting(checks, "allow", checks.Allow)
}

// Fail returns the line that declares the errors a failure.
func (d *Doubts) Fail(checks cluster.LogChecks) string {
	return d.setting(checks, "fail", checks.Fail)
}

// setting quotes a line of YAML that adds the patterns to those that a field of logs has.
func (d *Doubts) setting(checks cluster.LogChecks, field string, present []string) string {
	var quoted []string
	for _, pattern := range slices.Concat(present, d.patterns) {
		quoted = append(quoted, "'"+strings.ReplaceAll(pattern, "'", "''")+"'")
	}
	line := field + ": [" + strings.Join(quoted, ", ") + "]"

	if len(checks.Fail) == 0 && len(checks.Allow) == 0 && !checks.Assertions {
		return "`logs: {" + line + "}`"
	}
	return "`" + line + "` under logs"
}
