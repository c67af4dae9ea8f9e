package formats_test

import (
	"bytes"
	"cmp"
	"context"
	"encoding/csv"
	"errors"
	"flag"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"senkei/checker"
	"senkei/checker/specs"
	"senkei/history"
	"senkei/history/formats"
)

// object is a reference implementation of all the models below.
type object struct {
	register history.Value
	revision uint64
	sum      int64
	elements []history.Value
}

// modelFuncs lists the functions of each model.
var modelFuncs = map[string][]history.Func{
	"register":   {history.Read, history.Write, history.CAS},
	"key-value":  {history.Read, history.Write, history.Delete},
	"counter":    {history.Read, history.Add},
	"set":        {history.Read, history.Add},
	"list":       {history.Read, history.Append},
	"fifo-queue": {history.Enqueue, history.Dequeue},
	"stack":      {history.Push, history.Pop},
	"log":        {history.Append, history.Poll},

	"versioned-register": {history.Read, history.Write, history.CAS},
}

// apply applies a request and returns the response.
func (o *object) apply(model string, in history.Input) (out history.Output) {
	last := len(o.elements) - 1
	switch in.F {
	case history.Read:
		switch model {
		case "counter":
			out.Value = history.Int(o.sum)
		case "set", "list":
			out.Value = history.List(o.elements...)
		default:
			out.Value = o.register
		}
	case history.Write, history.Delete:
		o.register = in.Value
		o.revision++
	case history.CAS:
		if out.Swapped = o.register == in.Expect; out.Swapped {
			o.register = in.Value
			o.revision++
		} else {
			out.Value = o.register
		}
	case history.Add:
		if model == "counter" {
			o.sum++
		} else if !slices.Contains(o.elements, in.Value) {
			o.elements = append(o.elements, in.Value)
		}
	case history.Append, history.Enqueue, history.Push:
		if model == "log" {
			out.Value = history.Int(int64(len(o.elements)))
		}
		o.elements = append(o.elements, in.Value)
	case history.Poll:
		from, _ := strconv.Atoi(string(in.Value))
		out.Value = history.List(o.elements[min(from, len(o.elements)):]...)
	case history.Dequeue:
		if last >= 0 {
			out.Value, o.elements = o.elements[0], o.elements[1:]
		}
	case history.Pop:
		if last >= 0 {
			out.Value, o.elements = o.elements[last], o.elements[:last]
		}
	}
	if model == "versioned-register" {
		out.Revision = o.revision
	}
	return out
}

// drawHistory draws a history of clients that use two objects of a model, and now and then get no answer.
func drawHistory(t *rapid.T, model string, values []history.Value) history.History {
	objects := map[string]*object{"a": {}, "b": {}}
	b := history.NewBuilder()
	busy := map[history.Process]history.Input{}
	free := []history.Process{0, 1, 2}
	fresh := history.Process(3)
	for at := range time.Duration(rapid.IntRange(4, 24).Draw(t, "events")) {
		if i := rapid.IntRange(0, 2).Draw(t, "client"); busy[free[i]].F == "" {
			in := history.Input{F: rapid.SampledFrom(modelFuncs[model]).Draw(t, "f"), Key: rapid.SampledFrom([]string{"a", "b"}).Draw(t, "key")}
			if in.F.TakesArgument() {
				in.Value = rapid.SampledFrom(values).Draw(t, "value")
			}
			if in.F == history.CAS {
				in.Expect = rapid.SampledFrom(values).Draw(t, "expect")
			}
			switch {
			case in.F == history.Poll:
				in.Value = history.Int(int64(rapid.IntRange(0, 2).Draw(t, "offset")))
			case model == "counter" && in.F == history.Add:
				in.Value = "1"
			}
			busy[free[i]] = in
			b.Invoke(free[i], "", in, at)
		} else {
			in := busy[free[i]]
			delete(busy, free[i])
			out := history.Output{}
			outcome := history.OK
			if fate := rapid.IntRange(0, 9).Draw(t, "fate"); fate > 0 {
				out = objects[in.Key].apply(model, in)
			} else {
				outcome = history.Unknown
			}
			b.Complete(free[i], out, outcome, "", at)
			if outcome == history.Unknown {
				free[i], fresh = fresh, fresh+1
			}
		}
	}
	return b.History(0)
}

// corruptResult returns the history with one result replaced.
func corruptResult(t *rapid.T, h history.History, values []history.Value) history.History {
	h.Ops = slices.Clone(h.Ops)
	for i := range h.Ops {
		op := &h.Ops[i]
		tells, _ := op.In.F.Answers()
		if tells && op.Outcome == history.OK && rapid.Bool().Draw(t, "change") {
			switch {
			case strings.HasPrefix(string(op.Out.Value), "["):
				op.Out.Value = history.List(rapid.SampledFrom(values).Draw(t, "found"))
			default:
				op.Out.Value = rapid.SampledFrom(append(values, history.Absent, "1")).Draw(t, "found")
			}
			return h
		}
	}
	return h
}

// verdictOf returns the verdict on a history.
func verdictOf(t require.TestingT, model string, h history.History) checker.Status {
	m, known := specs.Named(model)
	require.True(t, known)
	return m.Property.Check(context.Background(), h, checker.Limits{}).Status
}

// TestAHistoryHasOneVerdictInEveryFormat writes valid and invalid histories in each format and as random
// tables, and checks that the verdict survives reading them back.
func TestAHistoryHasOneVerdictInEveryFormat(t *testing.T) {
	for name, value := range map[string][2]string{"rapid.seed": {"0", "26"}, "rapid.checks": {"100", "50"}} { // defaults for the flags
		set := flag.Lookup(name).Value
		if set.String() == value[0] {
			require.NoError(t, set.Set(value[1]))
			t.Cleanup(func() { _ = set.Set(value[0]) })
		}
	}
	verdicts := map[checker.Status]int{}
	turned := 0
	rapid.Check(t, func(t *rapid.T) {
		model := rapid.SampledFrom(slices.Sorted(maps.Keys(modelFuncs))).Draw(t, "model")
		values := rapid.SampledFrom([][]history.Value{{"1", "2", "3"}, {`"x1"`, `"y"`, `"z z"`}}).Draw(t, "values")
		h := drawHistory(t, model, values)
		other := corruptResult(t, h, values)
		for _, h := range []history.History{h, other} {
			want := verdictOf(t, model, h)
			verdicts[want]++
			for _, f := range encodeAll(t, h) {
				again, err := formats.All().Read(strings.NewReader(f.text), f.options)
				require.NoError(t, err, f.text)
				require.Equal(t, want, verdictOf(t, model, again), f.text)
			}
		}
		if verdictOf(t, model, h) != verdictOf(t, model, other) {
			turned++
		}
	})
	require.Positive(t, turned, verdicts)
}

// file is a history as text, with the options that are needed to read it.
type file struct {
	text    string
	options formats.Options
}

// encodeAll returns a history in each format that can express it, as tables, and as separate logs of
// its clients.
func encodeAll(t *rapid.T, h history.History) (files []file) {
	for _, f := range formats.All() {
		var text bytes.Buffer
		err := f.Encode(&text, h)
		if _, unwritable := errors.AsType[*history.UnwritableError](err); unwritable {
			continue
		}
		require.NoError(t, err)
		one := file{text: text.String()}
		one.options.Keyed = f.Name == "edn"
		files = append(files, one)
		switch f.Name {
		case "jsonl":
			files = append(files, logsOf(t, one.text))
		case "edn":
			if !strings.Contains(one.text, ":observed") && !strings.Contains(one.text, ":revision") && !strings.Contains(one.text, ":result") && !strings.Contains(one.text, ":key") {
				files = append(files, file{linesOf(one.text), one.options})
			}
		}
	}
	return append(files, file{text: tableOf(t, h)}, file{text: objectsOf(t, h)})
}

// eventPrefixPattern matches the index, time and process at the start of an event in Senkei's format.
var eventPrefixPattern = regexp.MustCompile(`^\{(?:"index":\d+,)?(?:"time":\d+,)?"process":(\d+)`)

// logsOf writes a history in JSON as the logs of its clients, concatenated, so that only times give
// the order.
func logsOf(t *rapid.T, text string) file {
	at, _ := timesOf(t)
	logs, position := map[string]string{}, 0
	for line := range strings.Lines(text) {
		parts := eventPrefixPattern.FindStringSubmatch(line)
		require.NotNil(t, parts, line)
		logs[parts[1]] += strings.Replace(line, parts[0], fmt.Sprintf(`{"time":%s,"process":%s`, at(position), parts[1]), 1)
		position++
	}
	apart := rapid.Permutation(slices.Sorted(maps.Values(logs))).Draw(t, "logs")
	return file{strings.Join(apart, ""), formats.Options{Options: history.Options{Order: history.ByTime}}}
}

// fields matches the parts of an event that Jepsen's history.txt shows.
var fields = regexp.MustCompile(`:process (\S+), :type (\S+), :f (\S+), :value (.*?)(?:, :error .*)?\}\n`)

// linesOf writes a history in EDN as Jepsen's history.txt.
func linesOf(text string) string {
	var lines strings.Builder
	for _, parts := range fields.FindAllStringSubmatch(text, -1) {
		lines.WriteString(strings.Join(parts[1:], "\t") + "\n")
	}
	return lines.String()
}

// column is a column of a generated table.
type column struct {
	name string
	of   func(op history.Op) history.Value
}

// columnsOf draws a table's columns: their names, their order, the unit of times, and whether
// results have a column separate from requests.
func columnsOf(t *rapid.T, h history.History) []column {
	pick := func(what string, from ...string) string { return rapid.SampledFrom(from).Draw(t, what) }
	at, unit := timesOf(t)
	times := rapid.SampledFrom([][2]string{{"start", "end"}, {"call", "return"}, {"Begin", "Finish"}, {"t0", "t1"}, {"invocation", "response"}, {"START TIME", "END TIME"}}).Draw(t, "times")
	told := func(op history.Op) history.Value {
		if tells, _ := op.In.F.Answers(); op.Outcome == history.OK && (tells || op.In.F == history.CAS && !op.Out.Swapped) {
			return cmp.Or(op.Out.Value, "null")
		}
		return ""
	}
	asked := func(op history.Op) history.Value {
		if op.In.F == history.CAS {
			return history.List(op.In.Expect, op.In.Value)
		}
		return op.In.Value
	}
	columns := []column{
		{pick("client", "client", "process", "Thread", "worker_id", "SessionID"), func(op history.Op) history.Value { return history.Int(int64(op.Process)) }},
		{pick("f", "f", "op", "Function", "operation", "method"), func(op history.Op) history.Value { return history.Text(string(op.In.F)) }},
		{pick("key", "key", "object", "Register"), func(op history.Op) history.Value { return history.Text(op.In.Key) }},
		{times[0] + unit, func(op history.Op) history.Value { return at(op.Invoke) }},
		{times[1] + unit, func(op history.Op) history.Value { return at(op.Complete) }},
		{pick("status", "status", "Outcome"), func(op history.Op) history.Value {
			if op.In.F == history.CAS && op.Outcome == history.OK && !op.Out.Swapped {
				return `"fail"`
			}
			return history.Text(op.Outcome.String())
		}},
	}
	if slices.ContainsFunc(h.Ops, func(op history.Op) bool { return op.Out.Revision > 0 }) {
		columns = append(columns, column{pick("revision", "revision", "Rev", "mod_revision"), func(op history.Op) history.Value {
			if op.Out.Revision == 0 {
				return ""
			}
			return history.Int(int64(op.Out.Revision))
		}})
	}
	apart := rapid.Bool().Draw(t, "apart")
	if apart || slices.ContainsFunc(h.Ops, func(op history.Op) bool { _, apart := op.In.F.Answers(); return apart }) {
		columns = append(columns, column{pick("asked", "value", "arg", "Input"), asked}, column{pick("told", "result", "output", "ret"), told})
	} else {
		columns = append(columns, column{pick("value", "value", "Val"), func(op history.Op) history.Value { return cmp.Or(asked(op), told(op)) }},
			column{"observed", func(op history.Op) history.Value {
				if op.In.F == history.CAS {
					return told(op)
				}
				return ""
			}})
	}
	return rapid.Permutation(columns).Draw(t, "order")
}

// timesOf draws how a table writes the times of positions, and the unit suffix of its column names.
func timesOf(t *rapid.T) (at func(position int) history.Value, unit string) {
	u := rapid.SampledFrom([]struct {
		name       string
		tick, unit time.Duration
	}{
		{"", 1, 1}, {"_ns", 1, 1}, {"_us", time.Microsecond, time.Microsecond}, {" (ms)", time.Microsecond, time.Millisecond},
		{"Ms", time.Millisecond, time.Millisecond}, {"", time.Millisecond, time.Second}, {"_s", time.Second, time.Second},
	}).Draw(t, "unit")
	since := rapid.SampledFrom([]time.Duration{0, 1_700_000_000 * time.Second}).Draw(t, "since")
	isDate := rapid.Bool().Draw(t, "date")
	if isDate {
		u.name = ""
	}
	return func(position int) history.Value {
		d := since + time.Duration(position+1)*u.tick
		switch {
		case position == history.Never:
			return ""
		case isDate:
			return history.Text(time.Unix(0, int64(d)).UTC().Format("2006-01-02 15:04:05.999999999Z07:00"))
		case d%u.unit == 0:
			return history.Int(int64(d / u.unit))
		}
		return history.Value(fmt.Sprintf("%d.%09d", d/u.unit, d%u.unit*(time.Second/u.unit)))
	}, u.name
}

// tableOf writes a history as a table.
func tableOf(t *rapid.T, h history.History) string {
	columns := columnsOf(t, h)
	null := rapid.SampledFrom([]string{"", "nil", "null", "None", "<nil>"}).Draw(t, "null")
	var text strings.Builder
	w := csv.NewWriter(&text)
	w.Comma = rapid.SampledFrom([]rune{',', ';', '\t'}).Draw(t, "separator")
	w.UseCRLF = rapid.Bool().Draw(t, "windows")
	row := make([]string, len(columns))
	for i, c := range columns {
		row[i] = c.name
	}
	require.NoError(t, w.Write(row))
	for _, op := range rapid.Permutation(h.Ops).Draw(t, "rows") {
		for i, c := range columns {
			v := c.of(op)
			if text, isText := v.Text(); isText {
				row[i] = text
			} else if row[i] = string(v); v == "null" {
				row[i] = null
			}
		}
		require.NoError(t, w.Write(row))
	}
	w.Flush()
	return text.String()
}

// objectsOf writes a history as JSON objects.
func objectsOf(t *rapid.T, h history.History) string {
	columns := columnsOf(t, h)
	var rows []string
	for _, op := range h.Ops {
		var parts []string
		for _, c := range columns {
			parts = append(parts, fmt.Sprintf("%s:%s", history.Text(c.name), cmp.Or(c.of(op), "null")))
		}
		rows = append(rows, "{"+strings.Join(parts, ",")+"}")
	}
	switch rapid.IntRange(0, 2).Draw(t, "form") {
	case 0:
		return strings.Join(rows, "\n")
	case 1:
		return "[" + strings.Join(rows, ",\n") + "]"
	}
	return `{"meta":{"nodes":["n1"]},"ops":[` + strings.Join(rows, ",") + "]}"
}
