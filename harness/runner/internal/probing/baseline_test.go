package probing

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/history"
)

func TestANewValueKeepsTheFormAndTheLengthOfAnOldOne(t *testing.T) {
	var n numbers
	for _, seen := range []string{"k7", "311", `" 17...."`} {
		n.note(seen)
	}
	for _, c := range [][2]string{{"k7", "k312"}, {"5", "313"}, {`" 17...."`, `" 314..."`}} {
		got, ok := n.renumber(c[0])
		require.True(t, ok)
		require.Equal(t, c[1], got)
	}

	_, ok := n.renumber("fixed")
	require.False(t, ok)
}

func TestOnlyAStreakShowsThatNodesShareTheWork(t *testing.T) {
	// Each word is a write: its key, its node, and a "!" if it was refused.
	for writes, want := range map[string]bool{
		"a1 a3 a3 a2 a1":                 true,
		"a1 b2 c3 d1 e2 f3 g1 h2 i3":     true,  // before any failure
		"a1 a2! a3 a1! a2 a3! a1":        false, // the leader moves
		"a1 a2! b2 a1 b2 a1 b2 a1 b2 a1": false, // each key has its own leader
	} {
		s := newSharing()
		for i, word := range strings.Fields(writes) {
			op := history.Op{
				In: history.Input{F: history.Write, Key: word[:1]}, Node: history.NodeID("n" + word[1:2]),
				Outcome: history.OK, Start: time.Duration(2 * i), End: time.Duration(2*i + 1),
			}
			if strings.HasSuffix(word, "!") {
				op.Outcome = history.Failed
			}
			s.add(op)
			s.addEarly(op)
		}
		require.Equal(t, want, s.isShared, writes)
	}
}

func TestSuccessiveLeadersDoNotShareTheWork(t *testing.T) {
	for _, hasFaults := range []bool{true, false} {
		b := NewBaseline(Clients{Nodes: []history.NodeID{"n1", "n2"}, Count: 2})
		for i, n := range []history.NodeID{"n1", "n2", "n1", "n2"} {
			if hasFaults {
				b.BeginFaults()
			}
			b.Add(history.Op{
				In: history.Input{F: history.Read, Key: "k1"}, Node: n,
				Outcome: history.OK, Start: time.Duration(2 * i), End: time.Duration(2*i + 1),
			})
		}
		require.Equal(t, !hasFaults, b.OwesReads("n1"))
	}
}
