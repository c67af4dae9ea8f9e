package matrix

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"senkei/internal/base/textfmt"
)

// PageMark appears near the beginning of the output of WritePage. It lets Senkei recognize its own earlier
// output, which is safe to overwrite.
const PageMark = "<!-- senkei matrix -->"

// WritePage writes the outcomes as a Markdown page. The page has one table for each combination of runtime
// and fault set, with a row per workload and a column per system. Footnotes explain the outcomes that are not
// valid.
//
// If the matrix injects bugs, the page instead has a single table that shows how quickly each bug was found.
func WritePage(w io.Writer, name string, all []Outcome) error {
	title := "Matrix " + escapeMarkdown(name)
	if name == "matrix" { // the default name
		title = "Senkei test matrix"
	}
	text := fmt.Sprintf("# %s\n\n%s\n", title, PageMark)
	if slices.ContainsFunc(all, func(o Outcome) bool { return o.Cell.Bug != "" }) {
		text += bugTable(all)
	} else {
		text += resultTables(all)
	}
	_, err := io.WriteString(w, text)
	return err
}

func resultTables(all []Outcome) string {
	var text strings.Builder
	var notes []string // without duplicates
	cell := func(seeds []Outcome) string {
		var numbers []string
		for _, o := range seeds {
			why := o.footnote()
			if why == "" {
				continue
			}
			if !slices.Contains(notes, why) {
				notes = append(notes, why)
			}
			if number := fmt.Sprint(slices.Index(notes, why) + 1); !slices.Contains(numbers, number) {
				numbers = append(numbers, number)
			}
		}
		if numbers == nil {
			return countByStatus(seeds)
		}
		return fmt.Sprintf("%s <sup>%s</sup>", countByStatus(seeds), strings.Join(numbers, ", "))
	}
	places := tabulate(all, func(o Outcome) (string, string) {
		return fmt.Sprintf("On %s, faults: %s", cmp.Or(o.Cell.Runtime, "the runtime that is there"),
			cmp.Or(o.Cell.Faults, "those of a run by default")), ""
	})
	for _, place := range places.rows {
		t := tabulate(places.cells[[2]string{place, ""}], func(o Outcome) (string, string) {
			return cmp.Or(escapeMarkdown(o.Cell.Workload), "default workload"), cmp.Or(escapeMarkdown(o.Cell.System),
				"default system")
		})
		fmt.Fprintf(&text, "\n## %s\n\n%s", place, markdown(t.lines("", cell)))
	}
	if len(notes) > 0 {
		text.WriteString("\n## Notes\n\n")
	}
	for i, note := range notes {
		fmt.Fprintf(&text, "%d. %s\n", i+1, note)
	}
	return text.String()
}

// footnote returns the footnote that explains an outcome, or "".
func (o Outcome) footnote() string {
	if o.Status == Violation && o.Violated != "" {
		return strings.TrimSpace("The check of " + escapeMarkdown(o.Violated) + " failed. " + escapeMarkdown(textfmt.Capitalize(o.Reason)))
	}
	return escapeMarkdown(o.Reason)
}

// escapeMarkdown escapes text for Markdown, joins it into one line and truncates it.
func escapeMarkdown(text string) string {
	return markup.Replace(textfmt.Abridge(strings.Join(strings.Fields(textfmt.Escape(text)), " "), reasonRunes))
}

var markup = strings.NewReplacer("|", `\|`, "<", "&lt;", "*", `\*`, "_", `\_`, "`", "\\`", "[", `\[`)

// reasonRunes bounds the length of the reason in a footnote.
const reasonRunes = 300

// bugTable returns a Markdown table that shows how long it took to find each injected bug. It has a row per
// bug, and a column for each combination of runtime and fault set.
func bugTable(all []Outcome) string {
	t := tabulate(all, func(o Outcome) (string, string) {
		return "`" + o.Cell.Bug + "`", strings.TrimSpace(o.Cell.Runtime + " " + cmp.Or(o.Cell.Faults,
			"faults by default"))
	})
	most, medians := []string{"found by most tries"}, []string{"median of these"}
	for _, place := range t.columns {
		var times []time.Duration
		tried := 0
		for _, bug := range t.rows {
			tries := t.cells[[2]string{bug, place}]
			if tries != nil {
				tried++
			}
			if after, found := medianTimeToFind(tries); found {
				times = append(times, after)
			}
		}
		slices.Sort(times)
		most = append(most, fmt.Sprintf("%d of %d", len(times), tried))
		if len(times) == 0 {
			medians = append(medians, "–")
		} else {
			medians = append(medians, seconds(times[len(times)/2]))
		}
	}
	lines := slices.Insert(t.lines("bug", formatFinds), 1, most, medians)
	return "\nHow long a run lasted until it found the bug: the median of the tries, where most found it.\n\n" + markdown(lines)
}

// medianTimeToFind returns the median time that the given runs took to find a bug. A run that missed the bug
// counts as slower than every run that found it. The median therefore exists only if more than half of the
// runs found the bug. The boolean result reports whether it exists.
func medianTimeToFind(tries []Outcome) (after time.Duration, found bool) {
	var times []time.Duration
	for _, o := range tries {
		if o.Status == Violation {
			times = append(times, time.Duration(o.Lasted))
		}
	}
	if 2*len(times) <= len(tries) {
		return 0, false
	}
	slices.Sort(times)
	return times[len(tries)/2], true
}

// formatFinds says how many of the runs found a bug, and gives the median time to find it.
func formatFinds(tries []Outcome) string {
	if len(tries) == 0 {
		return "–"
	}
	n := 0
	for _, o := range tries {
		if o.Status == Violation {
			n++
		}
	}
	share := fmt.Sprintf("%d of %d", n, len(tries))
	if after, most := medianTimeToFind(tries); most {
		return fmt.Sprintf("**%s** (%s)", seconds(after), share)
	}
	return share
}

// seconds formats d in whole seconds. It rounds up, so that a bug never appears to be found in 0 s.
func seconds(d time.Duration) string { return fmt.Sprintf("%d s", (d+time.Second-1)/time.Second) }
