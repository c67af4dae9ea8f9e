package picturetest

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/history"
)

// lossPage returns a true page: 1 and 8 are written, one read finds 8, and the next finds nothing.
func lossPage() *page {
	b := history.NewBuilder()
	for i, op := range []history.Op{
		{In: history.Input{F: history.Write, Value: "1"}},
		{In: history.Input{F: history.Write, Value: "8"}},
		{In: history.Input{F: history.Read}, Out: history.Output{Value: "8"}},
		{In: history.Input{F: history.Read}},
	} {
		op.In.Key = "k1"
		at := time.Duration(2*i) * time.Second
		b.Invoke(history.Process(i), "n1", op.In, at)
		b.Complete(history.Process(i), op.Out, history.OK, "", at+time.Second)
	}
	return &page{
		history: b.History(time.Minute),
		headline: "Lost for good: process 1's write of 8 to k1 on n1 was acknowledged, and process 2's read on n1 found 8, " +
			"but process 3's read on n1, 1 s later, does not show it: it found nothing.",
		rows: []row{
			{label: "write 8", who: "process 1 on n1", from: "2.000 s", to: "3.000 s", outcome: "ok"},
			{label: "read → 8", who: "process 2 on n1", from: "4.000 s", to: "5.000 s", outcome: "ok"},
			{label: "read → nothing", who: "process 3 on n1", from: "6.000 s", to: "7.000 s", outcome: "ok", isRed: true},
		},
	}
}

func TestUntruePagesAreRejected(t *testing.T) {
	require.Empty(t, lossPage().check())

	reword := func(from, to string) func(*page) {
		return func(p *page) { p.headline = strings.Replace(p.headline, from, to, 1) }
	}
	blameFirstWrite := func(p *page) {
		reword("process 1's write of 8", "process 0's write of 1")(p)
		p.rows[0] = row{label: "write 1", who: "process 0 on n1", from: "0.000 s", to: "1.000 s", outcome: "ok"}
	}
	for _, c := range []struct {
		spoil func(*page)
		want  string
	}{
		{func(p *page) { p.rows = p.rows[1:] }, "the picture lacks"},
		{func(p *page) { p.rows[1].label = "read → 1" }, `the history has no "read → 1"`},
		{blameFirstWrite, "neither its write nor a note"},
		{blameFirstWrite, `the history contradicts "Lost for good`},
		{reword("found 8", "found 1"), "the history has no"},
		{reword("1 s later", "2 s later"), "2 s apart"},
		{func(p *page) { p.story = []string{"3 acknowledged writes of k1 are missing."} }, "contradicts"},
		{func(p *page) { p.story = []string{"In force between: kill n1 at 5.500 s."} }, "contradicts"},
	} {
		p := lossPage()
		c.spoil(p)
		require.Contains(t, strings.Join(p.check(), "\n"), c.want)
	}
}
