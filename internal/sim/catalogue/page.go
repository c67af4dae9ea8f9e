package catalogue

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"senkei/internal/base/textfmt"
	"senkei/node/bugs"
)

// This file formats the results of Measure: as progress lines, and as the Markdown catalogue that "make bugs"
// writes.

// Report is the catalogue of bugs that [Page] produces, together with its totals.
type Report struct {
	Text    string // a page in Markdown
	Summary string // a few sentences of totals
	Missed  int    // number of bugs that their saved plan did not trigger
}

// Line returns a one-line summary of the result, for progress output.
func (r Result) Line(bug bugs.Bug) string {
	return fmt.Sprintf("%s: %s; %s", r.Bug, r.describePlan(bug), r.describeSeeds())
}

// describePlan returns the size of the saved plan that triggers the bug, such as "3 operations, 1 fault". If
// there is no such plan, or the plan did not trigger the bug, the text says so instead.
func (r Result) describePlan(bug bugs.Bug) string {
	switch {
	case r.Plan == nil:
		return "no directed plan"
	case r.Directed != bug.FoundBy:
		return fmt.Sprintf("the directed plan leads to %q and not to %s", r.Directed, bug.FoundBy)
	}
	text := textfmt.Count(len(r.Plan.Plan.Operations), "operation") + ", " +
		textfmt.Count(len(r.Plan.Plan.Faults), "fault")
	if n := len(r.Plan.Plan.Interventions); n > 0 {
		text += ", " + textfmt.Count(n, "intervention")
	}
	return text
}

// describeSeeds says whether the random seeds found the bug. If they did not, it says whether they at least reached the
// buggy code.
func (r Result) describeSeeds() string {
	switch {
	case r.Runs == 0:
		return "no seeds tried"
	case len(r.Found) > 0:
		return fmt.Sprintf("found in %d of %d runs by %s", Total(r.Found), r.Runs, formatFailureClasses(r.Found))
	case r.Called == 0:
		return fmt.Sprintf("not found in %d runs, which do not reach it", r.Runs)
	case r.Changed == 0:
		return fmt.Sprintf("not found in %d runs: reached in %d, of which the first %d went as without it",
			r.Runs, r.Called, min(r.Called, comparedMax))
	default:
		return fmt.Sprintf("not found in %d runs: where they reach it, %d of %d go another way than without it",
			r.Runs, r.Changed, min(r.Called, comparedMax))
	}
}

// formatFailureClasses joins the failure classes in "found" with commas, the most frequent class first.
func formatFailureClasses(found map[string]int) string {
	names := slices.SortedFunc(maps.Keys(found), func(a, b string) int {
		return cmp.Or(cmp.Compare(found[b], found[a]), cmp.Compare(a, b))
	})
	return strings.Join(names, ", ")
}

// Page formats the results as a Markdown page. The page has one table of bugs for each layer of the Raft node
// (see bugs.Layers).
//
// For a few bugs the page also shows a picture, which it links as <folder>/<bug>.svg. The folder argument
// is a path relative to the page. The caller must write each Result.Picture to that file.
func Page(results []Result, folder string) (p Report, err error) {
	of := map[string]Result{}
	for _, r := range results {
		of[r.Bug] = r
	}
	all, err := bugs.All()
	if err != nil {
		return p, err
	}
	var table strings.Builder
	var found, blind int
	var cpu []time.Duration
	var took time.Duration
	for _, layer := range bugs.Layers() {
		fmt.Fprintf(&table, "\n## %s\n\n| bug | what is wrong | seen in | found by | seeds | blind | CPU time to "+
			"first find | smallest plan |\n|---|---|---|---|---|---|---|---|\n", strings.ToUpper(layer[:1])+layer[1:])
		for _, bug := range all {
			r, looked := of[bug.Name]
			if bug.Layer != layer || !looked {
				continue
			}
			took += r.Took
			if r.Directed != bug.FoundBy {
				p.Missed++
			}
			share, first, seen := r.describeSeeds(), "–", "–"
			if n := Total(r.Found); n > 0 {
				found++
				share, first = fmt.Sprintf("%d of %d", n, r.Runs), fmt.Sprintf("%.1f s", r.CPU.Seconds())
				cpu = append(cpu, r.CPU)
			}
			if Total(r.Blind) > 0 {
				blind++
				seen = "yes"
			}
			fmt.Fprintf(&table, "| `%s` | %s | %s | %s | %s | %s | %s | %s |\n",
				bug.Name, escapeCell(bug.Wrong), escapeCell(bug.SeenIn), bug.FoundBy,
				share, seen, first, r.describePlan(bug))
		}
	}
	slices.Sort(cpu)
	p.Summary = fmt.Sprintf("Directed plans trigger %d of %d bugs.", len(results)-p.Missed, len(results))
	if len(cpu) > 0 {
		p.Summary += fmt.Sprintf(" Random seeds find %d, and %d even without invariants. "+
			"The first find takes a median of %.1f s of CPU time, and at most %.1f s.",
			found, blind, cpu[len(cpu)/2].Seconds(), cpu[len(cpu)-1].Seconds())
	}
	p.Summary += fmt.Sprintf(" The whole search took %.0f minutes of CPU time.", took.Minutes())
	p.Text = intro + p.Summary + "\n" + renderStories(of, folder) + table.String()
	return p, nil
}

// escapeCell escapes text for a Markdown table cell.
func escapeCell(text string) string { return strings.ReplaceAll(text, "|", "\\|") }

const intro = `# Known bugs

These bugs can be built into the reference node, to test that Senkei finds them. Some were reported in real stores. The
others are plausible mistakes that no store is known to have made. Each bug is a small patch in ` + "`node/bugs`" + `, with a
directed plan: a simulated run that always triggers it. ` + "`make bugs`" + ` generates this page.

    senkei bugs show NAME                           # explain the bug, and print its diff
    senkei replay NAME                              # run its plan, message by message
    senkei run --bug NAME                           # build it into real nodes

| column | meaning |
|---|---|
| seen in | stores that had the bug, with their issue or pull request. "Related" marks a similar bug, or a guard against it |
| found by | the check that its directed plan fails |
| seeds | how many random simulated runs found it. The search stops after three finds |
| blind | whether runs also find it without invariants: from the clients' history, a crashed server, or a healed majority that does not answer |

`
