package models_test

import (
	"math/rand/v2"
	"slices"

	"senkei/checker/models"
	"senkei/history"
)

// mixedSubjects returns subjects that use one key in every way that the model allows. They mix deletes, appends,
// values of different types, and both spellings of "empty". An update can then matter although nobody reads its
// value: a delete, for example, lets an append follow a number.
func mixedSubjects() []subject {
	store := test(models.Store{},
		first{`{"x":1}`, spelledTable{table{"x": "1"}}}, first{`{"x":[2]}`, spelledTable{table{"x": "[2]"}}})
	anything := []history.Value{"", "", "", "1", "2", "[]", "[1]", "[1,2]"}
	scalars := []history.Value{"", "", "1", "2", "3"}
	all := []history.Func{history.Read, history.Write, history.Append}
	manyDeletes := []history.Func{
		history.Read, history.Write, history.Write, history.CAS, history.Delete, history.Delete, history.Delete,
	}
	kv := test(models.KV{}, first{"1", cell{"1"}}, first{`""`, cell{`""`}})
	appends := map[history.Func]func(*rand.Rand) history.Value{history.Append: digit}
	return []subject{
		{"store with one mixed key", store, spelledTable{}, askMixed(anything, all, "x"), guessMixed, nil},
		{"store with mixed keys", store, spelledTable{}, askMixed(anything, all, "x", "x", "y"), guessMixed, nil},
		{"store with deletes and appends", store, spelledTable{}, askMixed(scalars, all, "x", "y"), guessMixed, nil},
		{"store with deletes", test(models.Store{}, first{`{"x":1}`, table{"x": "1"}}), table{},
			askMixed(scalars, all[:2], "x", "y"), guessMixed, normalizeEmptyLists},
		{"key-value with empty values", kv, cell{},
			askValues([]history.Value{"", `""`, "1", `"a"`}, cellFuncs...), guessEmpty, nil},
		{"key-value with writes of null", kv, cell{},
			askValues([]history.Value{"", `"a"`, `"b"`, `"c"`}, cellFuncs...), guessEmpty, nil},
		{"register with empty values", test(models.Register{}, first{`""`, cell{`""`}}), cell{},
			askValues([]history.Value{"", `""`, "[]", "1"}, cellFuncs[:4]...), guessEmpty, nil},
		{"versioned register with many deletes", test(models.VersionedRegister{}, first{`"a"`, someVersion(`"a"`)}),
			versioned{}, askValues([]history.Value{`"a"`, `"b"`, `"a"`, `""`}, manyDeletes...), guessVersioned, nil},
		{"list with reads of null", test(models.List{}, first{"[]", listObject{}}), listObject{},
			ask(appends, history.Append, history.Read), guessRowOrNull, nil},
	}
}

// spelledTable is a table whose reads return either null or [] for an absent key. A key that holds [] is not
// absent, so a read of it cannot return null.
type spelledTable struct{ table }

func (t spelledTable) after(in history.Input) []outcome {
	var all []outcome
	for _, o := range t.table.after(in) {
		spellings := [][]history.Micro{slices.Collect(o.out.Value.Micros())}
		for i, m := range spellings[0] {
			if m.F != history.Read || m.Value != history.Absent {
				continue
			}
			for _, micros := range spellings {
				micros = slices.Clone(micros)
				micros[i].Value = "[]"
				spellings = append(spellings, micros)
			}
		}
		for _, micros := range spellings {
			all = append(all, withResult(history.Transaction(micros...), spelledTable{o.next.(table)})...)
		}
	}
	return all
}

// askMixed asks for short transactions that apply funcs to the keys, and write the given values.
func askMixed(written []history.Value, funcs []history.Func, keys ...string) func(*rand.Rand) history.Input {
	return func(r *rand.Rand) history.Input {
		var ms []history.Micro
		for range pick(r, 1, 1, 1, 2, 2, 3) {
			m := history.Micro{F: pick(r, funcs...), Key: pick(r, keys...)}
			switch m.F {
			case history.Write:
				m.Value = pick(r, written...)
			case history.Append:
				m.Value = digit(r)
			}
			ms = append(ms, m)
		}
		return history.Input{F: history.Txn, Value: history.Transaction(ms...)}
	}
}

func guessMixed(r *rand.Rand, in history.Input) history.Output {
	ms := slices.Collect(in.Value.Micros())
	for i := range ms {
		if ms[i].F == history.Read {
			ms[i].Value = pick[history.Value](r, "", "[]", "1", "2", "[1]", "[2]", "[1,2]")
		}
	}
	return history.Output{Value: history.Transaction(ms...)}
}

// askValues asks for operations on a single value. They store and expect the given values, and append those that
// are texts.
func askValues(values []history.Value, funcs ...history.Func) func(*rand.Rand) history.Input {
	texts := slices.DeleteFunc(slices.Clone(values), func(v history.Value) bool {
		_, isText := v.Text()
		return !isText
	})
	return func(r *rand.Rand) history.Input {
		in := history.Input{F: pick(r, funcs...)}
		switch in.F {
		case history.Write:
			in.Value = pick(r, values...)
		case history.Append:
			in.Value = pick(r, texts...)
		case history.CAS:
			in.Expect, in.Value = pick(r, history.Absent, pick(r, values...), pick(r, values...)), pick(r, values...)
		}
		return in
	}
}

func guessEmpty(r *rand.Rand, in history.Input) history.Output {
	out := guessCell(r, in)
	if out.Value != history.Absent && r.IntN(3) == 0 {
		out.Value = pick[history.Value](r, `""`, "[]")
	}
	return out
}

func guessRowOrNull(r *rand.Rand, in history.Input) history.Output {
	return pick(r, history.Output{}, guessRow(r, in))
}
