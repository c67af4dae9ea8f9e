package durability_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker/checkertest"
	"senkei/checker/durability"
	"senkei/history"
	"senkei/internal/dev/golden"
)

// parseTimeline parses a timeline of operations on x, in which a column is half a second. Each operation
// goes to n1, unless its line number is in others.
func parseTimeline(drawing string, others ...int) []history.Op {
	ops := checkertest.Draw(drawing)
	for i := range ops {
		op := &ops[i]
		op.In.Key, op.Node, op.Start, op.End = "x", "n1", time.Duration(op.Invoke)*time.Second/2,
			time.Duration(min(op.Complete, 99))*time.Second/2
		for _, chain := range others {
			if op.ID == chain {
				op.Node = "n2"
			}
		}
	}
	return ops
}

func TestDirtyReadIsDistinguishedFromStaleRead(t *testing.T) {
	kill := []history.FaultInterval{{Kind: "kill", Text: "kill n1", From: 24, To: 27, Start: 12 * time.Second}}
	for _, test := range []struct {
		says, drawing string
		initial       history.Value
		others        []int
		faults        []history.FaultInterval
		want          int
	}{
		{"a newer value of the same node comes from an older one", `
write 4     |-|
write 5         |-?
read = 5            |-|
read = 5               |-|
cas 4 6                   |-|
read = 6                      |-|`, "", nil, nil, 2},
		{"the newer value is on another node, which may have been cut off", `
write 4     |-|
write 5         |-?
read = 5            |-|
cas 4 6                 |-|
read = 6                    |-|`, "", []int{4}, nil, 0},
		{"the same node shows the older value, and may lag behind since it was started again", `
write 4     |-|
write 5         |-?
read = 5            |-|
read = 4                |-|`, "", nil, []history.FaultInterval{{Kind: "kill", From: 23, To: history.Never}}, 0},
		{"every node shows the older value after all faults", `
write 4     |-|
write 5         |-?
read = 5            |-|
read = 4                      |-|
read = 4                         |-|`, "", []int{3}, kill, 1},
		{"one node shows the older value after all faults, and may have missed the newer one", `
write 4     |-|
write 5         |-?
read = 5            |-|
read = 4                      |-|
read = 4                         |-|`, "", []int{0, 1, 2}, kill, 0},
		{"nothing was ever stored, as every node shows after all faults", `
write 5         |-?
read = 5            |-|
read =                        |-|`, "", nil, kill, 1},
		{"the value was also there from the beginning", `
write 4     |-|
write 5         |-?
read = 5            |-|
read = 4                      |-|`, "5", nil, kill, 0},
		{"the write was acknowledged, so that it is lost", `
write 4     |-|
write 5         |-|
read = 5            |-|
read = 4                      |-|`, "", nil, kill, 0},
		{"the older value may have been written after the newer one", `
write 4     |------|
write 5         |-?
read = 5            |-|
read = 4                      |-|`, "", nil, kill, 0},
		{"another write hides what became of the value", `
write 4     |-|
write 5         |-?
read = 5            |-|
write 6                 |-|
read = 6                      |-|`, "", nil, kill, 0},
		{"an acknowledged change rests on the value", `
write 4     |-|
write 5         |-?
read = 5            |-|
cas 5 7                |-|
cas 4 6                    |-|
read = 6                      |-|`, "", nil, kill, 0},
		{"the value is read again, so that it has not vanished", `
write 4     |-|
write 5         |-?
read = 5            |-|
read = 4                      |-|
read = 5                          |-|`, "", nil, kill, 0},
		{"a set, of which reads find elements", `
add 5       |-?
read = 5            |-|
read =                        |-|`, "", nil, kill, 0},
	} {
		found := 0
		for _, d := range durability.DirtyReads(test.initial,
			history.History{Ops: parseTimeline(test.drawing, test.others...), Faults: test.faults}) {
			require.Equal(t, history.Value("5"), d.Value, test.says)
			if d.Certain {
				found += len(d.Reads)
			}
		}
		require.Equal(t, test.want, found, test.says)
	}
}

func TestCertainDirtyReadIsExplained(t *testing.T) {
	ops := parseTimeline(`
write 4     |-|
write 5         |-?
read = 5            |-|
cas 4 6                   |-|
read = 6                      |-|`)
	dirty := durability.DirtyReads("", history.History{Ops: ops,
		Faults: []history.FaultInterval{{Kind: "kill", Text: "kill n1", From: 23, To: 25, Start: 12 * time.Second}}})
	require.Len(t, dirty, 1)
	golden.Says(t, dirty[0].Sentences)
}

func TestPossibleDirtyReadIsExplained(t *testing.T) {
	dirty := durability.DirtyReads("", history.History{Ops: parseTimeline(`
write 4     |-|
write 5         |-?
read = 5            |-|
read = 4               |-|
write 6                   |-|`, 2)})
	require.Len(t, dirty, 1)
	require.False(t, dirty[0].Certain)
	golden.Says(t, dirty[0].Sentences)
}
