package checker_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/history"
)

func TestCoverageGapIsUnknown(t *testing.T) {
	op := func(f history.Func, key string, invoke, complete int) history.Op {
		return history.Op{
			In: history.Input{F: f, Key: key}, Outcome: history.OK, Out: history.Output{Swapped: f == history.CAS},
			Invoke: invoke, Complete: complete,
		}
	}
	refused, failed, unknown := op(history.CAS, "x", 2, 4), op(history.CAS, "x", 2, 4), op(history.CAS, "x", 2, 4)
	refused.Out = history.Output{Value: "7"}
	failed.Outcome = history.Failed
	unknown.Outcome, unknown.Complete = history.Unknown, history.Never
	puzzled := unknown
	puzzled.Node, puzzled.Err = "n1", "the answer has no value: {}"
	failed.Err = "connection refused"
	givenUp := unknown
	givenUp.Start, givenUp.End = time.Second, 2*time.Second
	pause := []history.FaultInterval{{Kind: "pause", From: 2, To: 6}}
	for _, c := range []struct {
		name   string
		ops    []history.Op
		faults []history.FaultInterval
		want   string // empty for a valid run
	}{
		{"everything there", []history.Op{op(history.Read, "x", 0, 3), op(history.CAS, "x", 1, 4)}, pause, ""},
		{"empty", nil, pause, "no operation at all"},
		{"no fault", []history.Op{op(history.Read, "x", 0, 3), op(history.CAS, "x", 1, 4)}, nil,
			"no pause fault took effect"},
		{"a fault that met no operation", []history.Op{op(history.Read, "x", 10, 13), op(history.CAS, "x", 11, 14)},
			pause,
			"no operation ran during the pause fault"},
		{"a fault that began after the client had given up",
			[]history.Op{op(history.Read, "x", 10, 13), op(history.CAS, "x", 11, 14), givenUp},
			[]history.FaultInterval{{Kind: "pause", From: 5, To: 9, Start: 3 * time.Second}},
			"no operation ran during the pause fault"},
		{"a cas that was only refused", []history.Op{op(history.Read, "x", 0, 3), refused}, pause, "no cas succeeded"},
		{"a cas that failed", []history.Op{op(history.Read, "x", 0, 3), failed}, pause,
			"no cas succeeded; no two operations on one key overlapped; " +
				"process 0's compare-and-set of x ended with: connection refused"},
		{"only failures", []history.Op{failed}, pause,
			"no read succeeded; no cas succeeded; process 0's compare-and-set of x ended with: connection refused"},
		{"a cas of unknown outcome", []history.Op{op(history.Read, "x", 0, 3), unknown}, pause, "no cas succeeded"},
		{"a cas with an answer that nobody understands", []history.Op{op(history.Read, "x", 0, 3), failed, puzzled},
			pause,
			"no cas succeeded; process 0's compare-and-set of x on n1 ended with: the answer has no value: {}"},
		{"one after the other", []history.Op{op(history.Read, "x", 0, 1), op(history.CAS, "x", 2, 4)}, pause,
			"no two operations on one key overlapped"},
		{"beside one another on two keys", []history.Op{op(history.Read, "x", 0, 3), op(history.CAS, "y", 1, 4)}, pause,
			"no two operations on one key overlapped"},
	} {
		t.Run(c.name, func(t *testing.T) {
			v := checker.Coverage([]history.Func{history.Read, history.CAS}, []string{"pause"}).
				Check(t.Context(), history.History{Ops: c.ops, Faults: c.faults}, checker.Limits{})
			if c.name == "empty" || c.want != "" {
				want := checker.Verdict{Property: "coverage", Kind: checker.InsufficientCoverage, Summary: checker.SummaryUnknown, Reason: c.want}
				if strings.Contains(c.want, "overlapped") {
					want.Remedy = checker.MoreOverlap
				}
				require.Equal(t, want, v)
			} else {
				require.Equal(t, checker.Verdict{Property: "coverage", Status: checker.Valid}, v)
			}
		})
	}
}
