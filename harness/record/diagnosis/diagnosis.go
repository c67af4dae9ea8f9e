// Package diagnosis holds the result of "senkei why", for the terminal and the reports.
//
// The JSON names are stored in a run's why.json, and must not change (see docs/compatibility.md).
package diagnosis

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"senkei/harness/record/facts"
	"senkei/internal/base/gostack"
)

// Diagnosis holds what a replay showed of a failure, and says when the failure became certain.
type Diagnosis struct {
	// Log holds the lines of the merged log from the time that [LogTitle] names.
	Log []string `json:"log,omitempty"`
	// Places holds the first few observations of Sections that are about a single stack. See [NewPlace].
	Places []Item `json:"places,omitempty"`

	Found   Finding       `json:"found"`
	At      time.Duration `json:"at,omitempty"` // of the decisive step, unless Found is Nothing
	Summary []string      `json:"summary"`      // sentences
	// Sections holds observations. None of them is proved to be the cause.
	Sections []Section `json:"sections,omitempty"`
	Shares   []Share   `json:"shares,omitempty"` // by step
	// Folders holds the source folder of each package in Places and Sections, by the directory of its frames' files.
	Folders map[string]string `json:"folders,omitempty"`
	Runs    int               `json:"runs,omitempty"`
}

// LogTitle returns the heading of [Diagnosis.Log] for a run with the given facts, which may be nil.
func LogTitle(f *facts.Facts) string {
	switch {
	case f != nil && (f.Window != nil || len(f.Deaths) > 0):
		return "The merged log when the failure showed"
	case f != nil && f.Outage != nil:
		return "The merged log when the outage began"
	}
	return "The merged log around the last successful operation"
}

// Finding says how far the search for the decisive step got.
type Finding string

const (
	Nothing   Finding = "nothing"
	Period    Finding = "period"    // it lies between two moments, or no code of the store ran in it
	Fault     Finding = "fault"     // a fault began or struck in it
	Goroutine Finding = "goroutine" // the store's code ran or stalled in it
)

// Share counts the continuations that branch after one step.
type Share struct {
	Step   uint64        `json:"step"`
	At     time.Duration `json:"at"`
	Failed int           `json:"failed"` // with the symptom of the run
	Passed int           `json:"passed"`
	Other  int           `json:"other,omitempty"` // failed otherwise, or undecided
}

// Runs returns the number of continuations.
func (s Share) Runs() int { return s.Failed + s.Passed + s.Other }

// Plus returns s with the counts of other added.
func (s Share) Plus(other Share) Share {
	s.Failed += other.Failed
	s.Passed += other.Passed
	s.Other += other.Other
	return s
}

// String returns a phrase such as "3 of 8".
func (s Share) String() string { return fmt.Sprintf("%d of %d", s.Failed, s.Runs()) }

// Section is a list of observations of one kind.
type Section struct {
	Title string `json:"title"`
	Items []Item `json:"items"`
}

// Item is an observation, with the code that it concerns.
type Item struct {
	Text  string `json:"text"`
	Calls []Call `json:"calls,omitempty"` // a call tree in preorder
	// Reasons holds what was observed at one of [Diagnosis.Places].
	Reasons []string `json:"reasons,omitempty"`
}

// NewPlace returns the item for an observation about a stack, which must not be empty. source is the text of the
// innermost frame's line.
func NewPlace(stack gostack.Stack, source, observed string) Item {
	site, callers := Call{Frame: stack[0], Source: source}, stack[1:]
	place := Item{Text: site.Label(), Reasons: []string{observed}}
	for _, caller := range slices.Backward(callers) {
		place.Calls = append(place.Calls, Call{Frame: caller, Depth: len(place.Calls)})
	}

	site.Depth = len(callers)
	place.Calls = append(place.Calls, site)
	return place
}

// Site returns the last call of the tree, which for a place is the innermost frame.
func (item Item) Site() Call {
	if len(item.Calls) == 0 {
		return Call{}
	}
	return item.Calls[len(item.Calls)-1]
}

// CalledBy returns lines such as "called by main.put main.go:78, main.serve main.go:98" for a place, or "" if it has no
// callers.
func (item Item) CalledBy() string {
	const callersPerLine = 2

	var labels, lines []string
	for _, caller := range slices.Backward(item.Calls[:max(0, len(item.Calls)-1)]) {
		labels = append(labels, Call{Frame: caller.Frame}.Label())
	}
	for chunk := range slices.Chunk(labels, callersPerLine) {
		lines = append(lines, "called by "+strings.Join(chunk, ", "))
	}
	return strings.Join(lines, "\n")
}

// Call is a node of a call tree.
type Call struct {
	gostack.Frame
	Depth  int    `json:"depth"`
	Source string `json:"source,omitempty"` // the text of its line
	Note   string `json:"note,omitempty"`   // what happened there, such as "syncs wal"
}

// Label returns the function and its place, indented by the depth.
func (c Call) Label() string {
	return fmt.Sprintf("%s%s %s:%d", strings.Repeat(" ", c.Depth), c.Name(), path.Base(c.File), c.Line)
}

// PlacesText returns the places as a numbered list in plain text.
func (d Diagnosis) PlacesText() string {
	var text strings.Builder
	for i, p := range d.Places {
		fmt.Fprintf(&text, "%d. %s", i+1, p.Text)
		if source := p.Site().Source; source != "" {
			fmt.Fprintf(&text, "  | %s", source)
		}
		text.WriteString("\n")

		for callers := range strings.Lines(p.CalledBy()) {
			fmt.Fprintf(&text, "   %s\n", strings.TrimSpace(callers))
		}
		for _, reason := range p.Reasons {
			fmt.Fprintf(&text, "   - %s\n", reason)
		}
	}
	return text.String()
}

// Details returns the sections as plain text.
func (d Diagnosis) Details() string {
	var text strings.Builder
	for _, section := range d.Sections {
		fmt.Fprintf(&text, "\n%s\n", section.Title)
		for _, item := range section.Items {
			fmt.Fprintf(&text, "  %s\n", item.Text)
			for _, c := range item.Calls {
				fmt.Fprintf(&text, "    %s", c.Label())
				if c.Source != "" {
					fmt.Fprintf(&text, "  | %s", c.Source)
				}
				if c.Note != "" {
					fmt.Fprintf(&text, "  <- %s", c.Note)
				}
				text.WriteString("\n")
			}
		}
	}
	return text.String()
}

// Brief returns d with only its log, its places, their folders and so many sentences of its summary.
func (d Diagnosis) Brief(sentences int) Diagnosis {
	brief := Diagnosis{
		Log: d.Log, Places: d.Places, Summary: d.Summary[:min(len(d.Summary), sentences)], Folders: map[string]string{}, Runs: d.Runs,
	}
	for _, p := range d.Places {
		if dir := path.Dir(p.Site().File); d.Folders[dir] != "" {
			brief.Folders[dir] = d.Folders[dir]
		}
	}
	return brief
}

// SourceRoots returns those of d.Folders that no other contains.
func (d Diagnosis) SourceRoots() []string {
	var roots []string
	for _, folder := range slices.Sorted(maps.Values(d.Folders)) {
		if !slices.ContainsFunc(roots, func(root string) bool { return strings.HasPrefix(folder, root+"/") }) {
			roots = append(roots, folder)
		}
	}
	return roots
}
