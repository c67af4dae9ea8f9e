package report

import (
	"fmt"
	"strings"
)

// Omission is something that a run did not test.
//
// Omissions are stored in test.json and result.json, so the JSON names must not change (see docs/compatibility.md).
type Omission struct {
	Name    string `json:"name"`    // such as "power-cuts"
	Summary string `json:"summary"` // a few words for a list
	Remedy
}

// Remedy says how to test an [Omission].
type Remedy struct {
	Advice string `json:"remedy"` // whole sentences, with code in backticks
	// Flags holds the flags of "senkei run" that follow the advice, if flags can. Each is one word, such as "--time=2m".
	Flags []string `json:"flags,omitempty"`
	// Recommended is set if the advice should be followed before a wider search, such as a hunt.
	Recommended bool `json:"recommended,omitempty"`
}

// omissionsWidth is the length up to which the summary of omissions is one line of a terminal.
const omissionsWidth = 100

// SummarizeOmissions returns one line, such as "Not tested: failover, snapshots and 2 more", or "" if there are none.
func SummarizeOmissions(all []Omission) (line string) {
	var named []string
	for i, o := range all {
		named = append(named, clip(o.Summary, omissionsWidth))
		longer := "Not tested: " + strings.Join(named, ", ")
		if rest := len(all) - len(named); rest > 0 {
			longer += fmt.Sprintf(" and %d more", rest)
		}

		if i > 0 && len(longer) > omissionsWidth {
			break
		}
		line = longer
	}
	return line
}

// omissionRow is an [Omission] as the page shows it.
type omissionRow struct {
	Summary string
	Advice  []adviceSpan
}

type adviceSpan struct {
	Text   string
	IsCode bool
}

func omissionRows(all []Omission) (rows []omissionRow) {
	for _, o := range all[:min(len(all), maxNotes)] {
		row := omissionRow{Summary: clip(o.Summary, omissionsWidth)}
		for i, text := range strings.Split(clip(o.Advice, sentenceRunes), "`") {
			row.Advice = append(row.Advice, adviceSpan{text, i%2 == 1})
		}
		rows = append(rows, row)
	}
	return rows
}
