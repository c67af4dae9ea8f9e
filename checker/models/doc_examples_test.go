package models_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker/models"
	"senkei/history"
)

// TestDecideCommentExamples checks the worked examples in the comments of the Decide functions. Each
// must be a violation, and must become legal when all its operations overlap.
func TestDecideCommentExamples(t *testing.T) {
	op := func(invoke, complete int, f history.Func, argument, result history.Value) history.Op {
		return during(invoke, complete, ackedOp(f, argument, result))
	}
	const put, take = history.Enqueue, history.Dequeue
	overtaking := func(put, take history.Func, first, second history.Value) []history.Op {
		return []history.Op{
			op(0, 1, put, "1", ""), op(2, 3, put, "2", ""), op(4, 5, take, "", first), op(6, 7, take, "", second),
		}
	}
	for _, c := range []struct {
		name    string
		decider anyDecider
		ops     []history.Op
	}{
		{"FIFO queue", models.FIFOQueue{}, overtaking(put, take, "2", "1")},
		{"priority queue", models.PriorityQueue{}, overtaking(put, take, "2", "1")},
		{"stack", models.Stack{}, overtaking(history.Push, history.Pop, "1", "2")},
		{"unordered queue", models.UnorderedQueue{}, []history.Op{
			op(0, 1, put, "1", ""), op(2, 7, take, "", ""), op(3, 4, put, "2", ""), op(5, 6, take, "", "1"),
		}},
		{"set", models.Set{}, []history.Op{
			op(0, 5, history.Add, "1", ""), op(1, 2, history.Read, "", "[1]"), op(3, 4, history.Read, "", "[]"),
		}},
		{"list", models.List{}, []history.Op{
			op(0, 1, history.Append, "1", ""), op(2, 3, history.Append, "2", ""), op(4, 5, history.Read, "", "[2,1]"),
		}},
		{"log", models.Log{}, []history.Op{op(0, 1, history.Append, `"a"`, "0"), op(2, 3, history.Poll, "0", "[]")}},
		{"lease", models.Lease{}, []history.Op{op(0, 1, history.Acquire, "", "7"), op(2, 3, history.Acquire, "", "5")}},
	} {
		t.Run(c.name, func(t *testing.T) {
			d, applies := c.decider.Decide(c.ops)
			require.True(t, applies)
			require.False(t, d.Legal)

			for i := range c.ops {
				c.ops[i] = during(i, len(c.ops)+i, c.ops[i])
			}
			d, applies = c.decider.Decide(c.ops)
			require.True(t, applies)
			require.True(t, d.Legal)
		})
	}
}
