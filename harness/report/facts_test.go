package report

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	recorded "senkei/harness/record/facts"
	"senkei/history"
)

func TestFactsStayText(t *testing.T) {
	r := Report{Facts: &recorded.Facts{
		Sentences: []string{"n1 lost `<i>_a`.", "n1 lost `a`<i>`b`."}, Timeline: []string{"```\x1b<i>"},
	}}
	require.Contains(t, Markdown(r), "* n1 lost `<i>_a`.\n* `` n1 lost `a`<i>`b`. ``\n")
	require.Contains(t, Markdown(r), "````text\n```\ufffd<i>\n````")
	var page strings.Builder
	require.NoError(t, Write(&page, r))
	require.NotContains(t, page.String(), "<i>")
}

func TestALostWriteIsShownAtItsLoss(t *testing.T) {
	var ops []history.Op
	for i, found := range []history.Value{"", "[1,2]", "[1]", "[1,3,4]"} {
		ops = append(ops, history.Op{
			ID: i, Invoke: 2 * i, Complete: 2*i + 1, Outcome: history.OK,
			In: history.Input{F: history.Read}, Out: history.Output{Value: found},
		})
	}
	ops[0].In = history.Input{F: history.Add, Value: "2"}
	core := &checker.Core{Culprit: ops[3], Ops: ops[3:], Loss: &checker.Loss{Write: ops[0], Seen: ops[1], Missed: ops[2]}}
	text := Markdown(Report{Verdict: checker.Verdict{Status: checker.Invalid, Evidence: core}, History: history.History{Ops: ops}})
	require.Regexp(t, `(?s)add 2.*2 elements, with 2.*1 element, without 2 +ok +<- the violation`, text)
	require.NotContains(t, text, "3 elements")
}
