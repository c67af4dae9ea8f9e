package report

import (
	"maps"
	"slices"

	"senkei/history"
)

// totals holds counts over all operations, including those that are not drawn.
type totals struct {
	operations int
	keys       int // 0 if the operations are transactions
	functions  map[string]*tally
	sum        tally
	measures   *meter
	reasons    errorCounts
	answers    *nodeAnswers
}

// newTotals counts all operations of r.
func newTotals(r Report, c clock) totals {
	t := totals{
		functions: map[string]*tally{}, measures: newMeter(len(r.History.Ops), c), reasons: errorCounts{},
		answers: newNodeAnswers(r, c),
	}
	for key, ops := range r.all() {
		if key != "" || len(ops) == 0 || ops[0].In.F != history.Txn {
			t.keys++
		}
		t.operations += len(ops)
		for i := range ops {
			t.of(string(ops[i].In.F)).add(&ops[i])
			t.sum.add(&ops[i])
			t.measures.add(&ops[i])
			t.reasons.add(&ops[i])
			t.answers.add(&ops[i])
		}
	}
	return t
}

// of returns the tally of an operation type, such as "read". Types beyond the first maxFuncs are counted
// under "others".
func (t *totals) of(function string) *tally {
	if t.functions[function] == nil {
		if len(t.functions) >= maxFuncs {
			function = "others"
		}
		if t.functions[function] == nil {
			t.functions[function] = &tally{}
		}
	}
	return t.functions[function]
}

// rows returns one row per operation type, sorted by name, followed by the total.
func (t *totals) rows() []countRow {
	if t.operations == 0 {
		return nil
	}
	var rows []countRow
	for _, f := range slices.Sorted(maps.Keys(t.functions)) {
		rows = append(rows, t.functions[f].row(clip(f, nameRunes)))
	}
	sum := t.sum.row("all")
	sum.Sum = true
	return append(rows, sum)
}
