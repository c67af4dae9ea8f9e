package report

import (
	"strings"

	"senkei/harness/record"
	"senkei/internal/base/textfmt"
)

// omissionsWidth limits the length of an omission's summary, which may come from a stored file.
const omissionsWidth = 100

// plainWords spells out the terms of a summary for a reader who has not seen the manual. Stored results keep the terms.
var plainWords = strings.NewReplacer(
	" scene", " planned fault sequence",
	"bare majority after a rejoin", "a bare majority that needs a rejoined node",
	"replicas", "agreement of the replicas",
)

// omissionTitle returns the summary as the line "Not tested" and the report's table show it.
func omissionTitle(o record.Omission) string {
	return clip(plainWords.Replace(o.Summary), omissionsWidth)
}

// SummarizeOmissions returns one line, such as "Not tested: failover, snapshots", or "" if there are none. It names every
// omission of a run, because any of them may hide the store's worst bug.
func SummarizeOmissions(all []record.Omission) (line string) {
	if len(all) == 0 {
		return ""
	}

	var titles []string
	for _, o := range all {
		titles = append(titles, omissionTitle(o))
	}
	return "Not tested: " + textfmt.JoinFirst(titles, maxNotes)
}

// omissionRow is an [record.Omission] as the page shows it.
type omissionRow struct {
	Summary string
	Advice  []adviceSpan
}

type adviceSpan struct {
	Text   string
	IsCode bool
}

func omissionRows(all []record.Omission) (rows []omissionRow) {
	for _, o := range all[:min(len(all), maxNotes)] {
		row := omissionRow{Summary: omissionTitle(o)}
		for i, text := range strings.Split(clip(o.Advice, sentenceRunes), "`") {
			row.Advice = append(row.Advice, adviceSpan{text, i%2 == 1})
		}
		rows = append(rows, row)
	}
	return rows
}
