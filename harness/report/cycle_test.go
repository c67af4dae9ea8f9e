package report

import (
	"encoding/xml"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/history"
)

// cycleReport returns a report on a cycle of transactions, each of which read a later write of the
// next one. Consecutive transactions overlap unless apart is set.
func cycleReport(transactions int, apart bool) Report {
	var h history.History
	core := &checker.Core{Sentences: []string{"None of them can come first."}}
	for n := range transactions {
		name := func(n int) string { return fmt.Sprintf("T%d", n%transactions+1) }
		begin, end := 2*n, 2*n+3
		if apart {
			end = 2*n + 1
		}
		op := history.Op{
			ID: n, Process: history.Process(n), Node: "n1", In: history.Input{F: history.Txn, Value: `[["r","x",null]]`},
			Out: history.Output{Value: `[["r","x",[1]]]`}, Invoke: begin, Complete: end, Outcome: history.OK,
			Start: time.Duration(begin) * time.Millisecond, End: time.Duration(end) * time.Millisecond,
		}
		h.Ops = append(h.Ops, op)
		core.Cast = append(core.Cast, checker.Role{ID: n, Name: name(n), Did: "read x = [1]"})
		core.Cycle = append(core.Cycle, checker.Precedence{Before: n, After: (n + 1) % transactions, Why: fmt.Sprintf("%s read x before %s appended %d to it", name(n), name(n+1), n)})
	}
	h.Leaders = []history.LeaderChange{{Node: "n1", Term: 7}}
	h.Faults = []history.FaultInterval{{Kind: "kill", Text: "kill n1", From: 1, To: 2, Start: time.Millisecond, End: 2 * time.Millisecond}}
	core.Ops, core.Culprit, core.Faults = h.Ops, h.Ops[transactions-1], h.Faults
	return Report{Name: "cycle", Verdict: checker.Verdict{Status: checker.Invalid, Summary: "write skew", Reason: "None.", Evidence: core}, History: h}
}

func TestCycleArrowsHaveReasons(t *testing.T) {
	for _, apart := range []bool{false, true} {
		for transactions := 2; transactions <= 5; transactions++ {
			r := cycleReport(transactions, apart)
			view := viewsOf(r).View
			require.Len(t, view.Rows, transactions)
			require.Len(t, view.Causes, transactions)
			for n, c := range view.Causes {
				begin, width := c.TextX, causeWidth*float64(len(c.Text))
				if c.Back {
					begin -= width
				}
				require.Greater(t, begin, view.Left+4, "right of the arrows that lead down")
				require.Less(t, begin+width, view.Right+12, "left of the arrow that leads back")
				for _, bar := range view.Bars {
					require.False(t, c.TextY > bar.Y && c.TextY-10 < bar.Y+bar.H, "a transaction covers %q", c.Text)
				}
				for _, other := range view.Causes[n+1:] {
					require.NotEqual(t, c.TextY, other.TextY, "%q and %q cover each other", c.Text, other.Text)
				}
			}
			page := rendered(t, r)
			for _, text := range []string{"T1 read x before T2 appended 0 to it", "leader, term 7", "kill n1", "T2: read x = [1]"} {
				require.Contains(t, page, text)
			}
			require.NotContains(t, page, "A valid order")
			require.NotContains(t, page, "1 key")
			require.NotContains(t, page, "</i>compare-and-set", "the legend names only functions that occur")
			drawing := page[strings.Index(page, "<svg viewBox"):]
			wellFormed(t, drawing[:strings.Index(drawing, "</svg>")+len("</svg>")])
		}
	}
}

// rendered returns the page of a report.
func rendered(t *testing.T, r Report) string {
	page, err := render(r)
	require.NoError(t, err)
	return string(page)
}

// wellFormed requires that a drawing is valid as a standalone file.
func wellFormed(t *testing.T, drawing string) {
	for d := xml.NewDecoder(strings.NewReader(drawing)); ; {
		if _, err := d.Token(); err == io.EOF {
			return
		} else {
			require.NoError(t, err)
		}
	}
}
