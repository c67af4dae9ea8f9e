package main

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"io"
	"maps"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/anishathalye/porcupine"

	"senkei/history"
	"senkei/history/formats/porcupinelog"
	"senkei/senkeitest"
)

// This file defines the "user's model" rows of the checker benchmark. In these rows Senkei does not use a
// built-in model. Both checkers get the same porcupine.Model and the same operations, as when a user switches
// from Porcupine to Senkei.
//
// The Kind of such a row is the name of the object followed by one of modelSuffixes. The suffix says which
// hints Senkei gets; see senkeitest.Hint.

const (
	unchangedModel = ", user's model"
	readOnlyHint   = ", user's model, read-only hint"
	bothHints      = ", user's model, both hints"
)

var modelSuffixes = []string{unchangedModel, readOnlyHint, bothHints}

// These constants name the benchmark cases whose histories come from Porcupine's own tests.
//
// Porcupine has many etcd logs, so they are combined into just two cases. One case checks all the linearizable
// logs, and the other checks all the rest.
const (
	etcdLogs = "Porcupine's etcd logs"
	kvLog    = "Porcupine's key-value log"
)

func userModelRows() (all []row) {
	for _, suffix := range modelSuffixes {
		for _, violated := range []bool{false, true} {
			// The etcdLogs and kvLog histories are read from Porcupine's test files, not generated. The
			// operation counts in their rows are approximate, and serve only to label the rows.
			all = append(all,
				row{etcdLogs + suffix, 5, 100, 15, violated},
				row{kvLog + suffix, 1, 50, 0, violated},
				row{kvLog + suffix, 10, 400, 0, violated},
				row{kvLog + suffix, 50, 2_000, 0, violated},
				row{uniqueRegister + suffix, 8, 10_000, 0, violated},
				row{repeatingRegister + suffix, 8, 10_000, 0, violated},
				row{uniqueRegister + suffix, 8, 100_000, 0, violated},
			)
		}
	}
	return all
}

// userModel reports whether the benchmark case r gives Senkei a user's Porcupine model instead of a built-in
// model. If so, r.Kind consists of the object's name and one of modelSuffixes, and userModel returns those two
// parts.
func (r row) userModel() (object, suffix string, ok bool) {
	for _, suffix := range modelSuffixes {
		if object, ok := strings.CutSuffix(r.Kind, suffix); ok {
			return object, suffix, true
		}
	}
	return "", "", false
}

// userModelCheck prepares the check for a benchmark case in which Senkei and Porcupine are given the same
// porcupine.Model. The arguments come from row.userModel.
func (t trial) userModelCheck(object, suffix string) (check, error) {
	w := t.Row
	w.Kind = object
	model, histories, err := w.porcupineInputs()
	if err != nil {
		return nil, err
	}
	var hints []senkeitest.Hint
	if suffix != unchangedModel {
		hints = append(hints, senkeitest.ReadOnly(hasVerb(reads)))
	}
	if suffix == bothHints {
		hints = append(hints, senkeitest.Overwrites(hasVerb(writes)))
	}
	return t.sameModelCheck(model, histories, hints), nil
}

// sameModelCheck returns a check of the histories against a Porcupine model. It has no timeout, because its limit is
// in CPU time, which the parent process enforces.
func (t trial) sameModelCheck(model porcupine.Model, histories [][]porcupine.Operation, hints []senkeitest.Hint) check {
	return func() (verdict, limitKind) {
		for _, ops := range histories {
			var ok bool
			if t.Checker == porcupineChecker {
				ok = porcupine.CheckOperations(model, ops)
			} else {
				ok = senkeitest.CheckOperations(model, ops, hints...)
			}
			if got := map[bool]verdict{true: valid, false: invalid}[ok]; got != t.Row.wantVerdict() {
				return got, ""
			}
		}
		return t.Row.wantVerdict(), ""
	}
}

func hasVerb(v verb) func(input, output any) bool {
	return func(input, _ any) bool {
		if in, ok := input.(kvCall); ok {
			return in.verb == v
		}
		return input.(call).verb == v
	}
}

// porcupineInputs returns the model and the histories of a row.
func (r row) porcupineInputs() (porcupine.Model, [][]porcupine.Operation, error) {
	switch r.Kind {
	case etcdLogs:
		histories, err := readEtcdLogs(!r.Violated)
		return etcdModel(), histories, err
	case kvLog:
		name := fmt.Sprintf("kv/c%02d-%s.txt", r.Clients, map[bool]string{false: "ok", true: "bad"}[r.Violated])
		dir, err := porcupineDir()
		if err != nil {
			return porcupine.Model{}, nil, err
		}
		ops, err := readLog(dir, name, porcupinelog.DecodeKV, kind{translate: kvCallOf})
		return kvModel(), [][]porcupine.Operation{ops}, err
	}
	ops, err := r.history(historySeed)
	if err != nil {
		return porcupine.Model{}, nil, err
	}
	k, err := kindOf(r.Kind)
	if err != nil {
		return porcupine.Model{}, nil, err
	}
	return k.model(), [][]porcupine.Operation{k.operations(ops)}, nil
}

// porcupineDir returns the directory of Porcupine's module.
func porcupineDir() (string, error) {
	dir, err := exec.Command("go", "list", "-m", "-f", "{{.Dir}}", "github.com/anishathalye/porcupine").Output()
	if err != nil {
		return "", fmt.Errorf("find Porcupine's histories with go list: %w; run this in Senkei's source tree", err)
	}
	return strings.TrimSpace(string(dir)), nil
}

// readEtcdLogs reads the etcd logs that come with Porcupine's tests. If linearizable is true, it returns
// the logs that those tests expect to pass. Otherwise it returns the logs that they expect to fail.
func readEtcdLogs(linearizable bool) (histories [][]porcupine.Operation, err error) {
	dir, err := porcupineDir()
	if err != nil {
		return nil, err
	}
	tests, err := os.ReadFile(filepath.Join(dir, "porcupine_test.go"))
	if err != nil {
		return nil, err
	}
	expected := regexp.MustCompile(fmt.Sprintf(`checkJepsen\(t, (\d+), %t\)`, linearizable))
	for _, match := range expected.FindAllStringSubmatch(string(tests), -1) {
		name := fmt.Sprintf("jepsen/etcd_%03s.log", match[1])
		ops, err := readLog(dir, name, porcupinelog.DecodeEtcd, kind{translate: etcdCallOf})
		if err != nil {
			return nil, err
		}
		histories = append(histories, ops)
	}
	if len(histories) == 0 {
		return nil, fmt.Errorf("the tests in %s name no etcd log", dir)
	}
	return histories, nil
}

// readLog reads the named file from Porcupine's test_data directory. dir is the root of Porcupine's module.
// The function decode parses the file, and k.translate converts the operations.
func readLog(
	dir, name string, decode func(io.Reader, history.Options) (history.History, error), k kind,
) ([]porcupine.Operation, error) {
	f, err := os.Open(filepath.Join(dir, "test_data", name))
	if err != nil {
		return nil, err
	}
	defer f.Close()
	h, err := decode(f, history.Options{})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	for i := range h.Ops {
		if op := &h.Ops[i]; op.Outcome == history.Failed && op.In.F == history.CAS {
			op.Outcome = history.OK // in Porcupine's tests, a failed CAS is one that found another value
		}
	}
	return k.operations(h.Ops), nil
}

func etcdCallOf(op history.Op) (in, out any, ok bool) {
	in, out = callOf(op)
	return in, out, op.Outcome != history.Failed
}

// etcdModel returns the register model for Porcupine's etcd logs. In this model, a failed compare-and-set
// reports only that it failed, not which value it found.
//
// The model defines no Equal or Hash function, because the one in Porcupine's own tests has none.
func etcdModel() porcupine.Model {
	return porcupine.Model{
		Init: func() any { return int(nothing) },
		Step: func(state, input, output any) (bool, any) {
			held, in, out := int64(state.(int)), input.(call), output.(reply)
			switch {
			case in.verb == reads:
				return !out.known || out.value == held, state
			case in.verb == writes:
				return true, int(in.value)
			case held == in.expect:
				return !out.known || out.swapped, int(in.value)
			default:
				return !out.known || !out.swapped, state
			}
		},
	}
}

// kvCall is an operation that reads, writes or appends to the string at a key.
type kvCall struct {
	verb
	key, value string
}

func kvCallOf(op history.Op) (in, out any, ok bool) {
	v := verbs[op.In.F]
	if op.In.F == history.Append {
		v = adds
	}
	text := func(v history.Value) string { return strings.Trim(string(v), `"`) }
	return kvCall{v, op.In.Key, text(op.In.Value)}, text(op.Out.Value), true
}

// kvModel is partitioned by key and has a Hash, like the model in Porcupine's tests.
func kvModel() porcupine.Model {
	return porcupine.Model{
		Partition: func(ops []porcupine.Operation) (parts [][]porcupine.Operation) {
			byKey := map[string][]porcupine.Operation{}
			for _, op := range ops {
				key := op.Input.(kvCall).key
				byKey[key] = append(byKey[key], op)
			}
			for _, key := range slices.Sorted(maps.Keys(byKey)) {
				parts = append(parts, byKey[key])
			}
			return parts
		},
		Init: func() any { return "" },
		Step: func(state, input, output any) (bool, any) {
			switch in := input.(kvCall); in.verb {
			case reads:
				return output.(string) == state.(string), state
			case writes:
				return true, in.value
			default:
				return true, state.(string) + in.value
			}
		},
		Hash: func(state any) uint64 {
			h := fnv.New64a()
			h.Write([]byte(state.(string)))
			return h.Sum64()
		},
	}
}

// userModelTargets evaluates the targets for the rows that this file defines.
func userModelTargets(all []rowResult) []target {
	const longest = 100_000
	compared := func(suffix string) func(rowResult) bool {
		return func(m rowResult) bool { return strings.HasSuffix(m.Row.Kind, suffix) && m.Row.Operations < longest }
	}
	unchanged := compared(unchangedModel)
	return []target{
		slowestTarget(all, "user's model: never slower than Porcupine", unchanged),
		meanTarget(all, "user's model", unchanged, 5),
		meanTarget(all, "user's model with the read-only hint", compared(readOnlyHint), 30),
		evaluateTarget(all, "user's model, 10^4 operations: a tenth of Porcupine's memory",
			func(m rowResult) bool { return unchanged(m) && m.Row.Operations == 10_000 },
			func(m rowResult) (targetState, string) {
				ok := m.Senkei.Verdict != none && 10*m.Senkei.PeakB <= m.Porcupine.PeakB
				return metIf(ok), fmt.Sprintf("%s and %s, ratio %d",
					m.Senkei.memory(), m.Porcupine.memory(), m.Porcupine.PeakB/max(1, m.Senkei.PeakB))
			}),
		evaluateTarget(all, "user's model, 10^5 operations, 8 clients: at most 500 MB",
			func(m rowResult) bool { return strings.HasSuffix(m.Row.Kind, unchangedModel) && !unchanged(m) },
			func(m rowResult) (targetState, string) {
				return metIf(m.Senkei.Verdict != none && m.Senkei.PeakB <= 500_000_000), m.Senkei.memory()
			}),
	}
}

// slowestTarget evaluates the target that Senkei is at least as fast as Porcupine in every row. Only the rows
// for which about(row) is true count. If the target is met, its Detail names the row with the smallest
// speedup.
func slowestTarget(all []rowResult, text string, about func(rowResult) bool) target {
	t := evaluateTarget(all, text, about,
		func(m rowResult) (targetState, string) { return m.evaluateSpeedup(1), m.ratio() })
	if t.State != met {
		return t
	}
	selected := slices.DeleteFunc(slices.Clone(all), func(m rowResult) bool { return !about(m) })
	slowest := slices.MinFunc(selected, func(a, b rowResult) int { return cmp.Compare(a.speedup(), b.speedup()) })
	t.Detail = fmt.Sprintf("smallest ratio of %d rows: %s: %s", len(selected), slowest.Row, slowest.ratio())
	return t
}

// meanTarget checks a performance goal of the form "on average, Senkei is at least n times as fast as Porcupine".
// The argument "least" is n. The average is the geometric mean over the rows for which about(row) is true.
func meanTarget(all []rowResult, text string, about func(rowResult) bool, least float64) target {
	text = fmt.Sprintf("%s: %v times as fast as Porcupine in the geometric mean", text, least)
	logs, n := 0.0, 0
	for _, m := range all {
		if about(m) {
			logs, n = logs+math.Log(cmp.Or(m.speedup(), 1)), n+1
		}
	}
	if n == 0 {
		return target{text, notMeasured, ""}
	}
	mean := math.Exp(logs / float64(n))
	return target{text, metIf(mean >= least), fmt.Sprintf("%.1f over %d rows", mean, n)}
}
