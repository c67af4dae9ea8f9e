package models_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"senkei/checker"
	"senkei/checker/linearizable"
	"senkei/checker/models"
	"senkei/history"
)

func TestALongLogNamesOnlyTheConflictingOperations(t *testing.T) {
	const last = 90 // the ID of the wrong operation; append n puts n at offset n
	for name, c := range map[string]struct {
		wrong history.Op
		named []int
	}{
		"skipped":      {ackedOp(history.Poll, "80", "[80,82]"), []int{81, last}},
		"swapped":      {ackedOp(history.Poll, "80", "[80,82,81]"), []int{82, last}},
		"invented":     {ackedOp(history.Poll, "80", "[80,999]"), []int{last}},
		"empty":        {ackedOp(history.Poll, "89", "[]"), []int{89, last}},
		"offset taken": {ackedOp(history.Append, "999", "80"), []int{80, last}},
	} {
		var ops []history.Op
		for n := range int64(last) {
			ops = append(ops, ackedOp(history.Append, history.Int(n), history.Int(n)))
		}
		ops = append(ops, c.wrong)
		for i := range ops {
			ops[i] = during(2*i, 2*i+1, ops[i])
			ops[i].ID = i
		}

		v := linearizable.Of(models.Log{}).CheckKey(t.Context(), "k", history.History{Ops: ops}, checker.Limits{})
		var named []int
		for _, op := range checker.CoreOf(v.Evidence).Named {
			named = append(named, op.ID)
		}
		assert.Equal(t, c.named, named, name)
	}
}
