package models_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/certificate"
	"senkei/checker/linearizable"
	"senkei/checker/models"
	"senkei/checker/verify"
	"senkei/history"
)

// withUnknown returns one transaction after another, each of one micro-operation. The second has an unknown
// outcome.
func withUnknown(micros ...history.Micro) history.History {
	var h history.History
	for i, m := range micros {
		h.Ops = append(h.Ops, txn(i, 2*i, m))
	}
	loseOutcome(&h.Ops[1])
	return h
}

// neededDeletes returns legal histories that depend on a delete, although no read returns null.
func neededDeletes() map[string]history.History {
	del := w("x", history.Absent)
	return map[string]history.History{
		"an append after a number": withUnknown(w("x", "5"), del, add("x", "1")),
		"a read of the empty list": withUnknown(add("x", "5"), del, rd("x", "[]")),
		"a read of a new list":     withUnknown(add("x", "5"), del, add("x", "1"), rd("x", "[1]")),
		"a read of [] after 5":     withUnknown(w("x", "5"), del, rd("x", "[]")),
	}
}

func TestUnknownDeleteMayExplainLaterResults(t *testing.T) {
	for name, h := range neededDeletes() {
		t.Run(name, func(t *testing.T) {
			v := linearizable.Of(models.Store{}).CheckKey(t.Context(), "", h, checker.Limits{})
			require.Equal(t, checker.Valid, v.Status, v.Reason)
		})
	}
}

func TestCertificateMustKeepNeededDelete(t *testing.T) {
	for name, h := range neededDeletes() {
		t.Run(name, func(t *testing.T) {
			v := certificate.Violation{Cut: 2 * len(h.Ops), Core: []int{0, 2, 3}[:len(h.Ops)-1]}
			require.ErrorContains(t, verify.Certificate(models.Store{}, h, accusation("store", h, v)), "is missing")
		})
	}
}

func TestListElementGivesAWriteNoDeadline(t *testing.T) {
	h := withUnknown(w("x", "[1]"), w("x", "1"), rd("x", "[1]"), rd("x", "[1]"), rd("x", "1"))
	v := linearizable.Of(models.Store{}).CheckKey(t.Context(), "", h, checker.Limits{})
	require.Equal(t, checker.Valid, v.Status, v.Reason)
}

func TestReadOfInitialNullGivesAWriteNoDeadline(t *testing.T) {
	h := withUnknown(rd("x", ""), w("x", ""), rd("x", ""), w("x", "1"), w("x", "1"), rd("x", ""))
	v := linearizable.Of(models.Store{}).CheckKey(t.Context(), "", h, checker.Limits{})
	require.Equal(t, checker.Valid, v.Status, v.Reason)

	for i, op := range h.Ops { // the same history, of a register
		for m := range op.Done().Micros() {
			h.Ops[i].In, h.Ops[i].Out = history.Input{F: m.F, Value: m.Value}, history.Output{}
		}
	}
	v = linearizable.Of(models.Register{}).CheckKey(t.Context(), "", h, checker.Limits{})
	require.Equal(t, checker.Valid, v.Status, v.Reason)
}

func TestUnneededDeleteIsPruned(t *testing.T) {
	h := withUnknown(w("x", "5"), w("x", history.Absent), rd("x", "5"), add("y", "1"), rd("z", "[]"))
	require.Len(t, models.Store{}.Hints().Prune(h.Ops), len(h.Ops)-1)
}

// update returns the acknowledged operation at position i of a sequential history.
func update(i int, f history.Func, v history.Value, revision uint64) history.Op {
	return history.Op{
		ID: i, Process: history.Process(i), Outcome: history.OK, Invoke: 2 * i, Complete: 2*i + 1,
		In: history.Input{F: f, Value: v}, Out: history.Output{Revision: revision},
	}
}

func TestUnknownWriteOfNullMayEnableAnAppend(t *testing.T) {
	ops := []history.Op{
		update(0, history.Write, "1", 0), update(1, history.Write, "", 0), update(2, history.Append, `"a"`, 0),
	}
	loseOutcome(&ops[1])
	v := linearizable.Of(models.KV{}).CheckKey(t.Context(), "", history.History{Ops: ops}, checker.Limits{})
	require.Equal(t, checker.Valid, v.Status, v.Reason)
}

func TestSecondDeleteIsNotBlamedForItsRevision(t *testing.T) {
	ops := []history.Op{
		update(0, history.Write, `"b"`, 4), update(1, history.Delete, "", 0), update(2, history.Delete, "", 1),
		update(3, history.Write, `"a"`, 5), // the first delete took revision 5 or a later one
	}
	require.False(t, models.VersionedRegister{}.Hints().Removable(ops[:3])[1])
	h := history.History{Ops: ops}
	v := linearizable.Of(models.VersionedRegister{}).CheckKey(t.Context(), "", h, checker.Limits{})
	require.Equal(t, checker.Invalid, v.Status)
	require.NotContains(t, v.Reason, "got revision 1")
}
