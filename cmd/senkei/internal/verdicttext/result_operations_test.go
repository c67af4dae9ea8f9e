package verdicttext

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/history"
)

func TestACrowdedVerdictListsTheNamedOperationsAndCountsTheRest(t *testing.T) {
	op := func(id int) history.Op { return history.Op{ID: id, Invoke: 2 * id, Complete: 2*id + 1} }
	core := &checker.Core{Culprit: op(30), Named: []history.Op{op(0), op(7), op(30)}}
	for id := 1; id <= 30; id++ {
		core.Ops = append(core.Ops, op(id))
	}
	core.Lines = map[int]int{}
	core.Each(func(op *history.Op) { core.Lines[op.ID] = op.ID })

	v := New(checker.Invalid, "INVALID", "the history is not linearizable")
	v.addOperations(core)
	for range otherLinesMax {
		v.AddCode(RankLink, "Report", "report.html")
	}
	var out strings.Builder
	v.Print(&out, false)

	for _, id := range []int{0, 7, 23, 24, 25, 26, 27, 28, 29, 30} {
		require.Contains(t, out.String(), fmt.Sprintf("line %d:", id))
	}
	require.Contains(t, out.String(), "and 21 more operations")
}

func TestTimestampsAreRounded(t *testing.T) {
	for d, want := range map[time.Duration]string{
		0: "0 s", 3: "0.000000003 s", 7_100_000: "0.0071 s", 4_850_310_839: "4.850311 s",
	} {
		require.Equal(t, want, timestamp(d))
	}
}
