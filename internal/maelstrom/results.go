package maelstrom

import (
	"fmt"
	"io"
	"strconv"
	"strings"

	"senkei/checker"
	"senkei/checker/converge"
	"senkei/harness"
	"senkei/history"
	"senkei/history/formats/edn/form"
	"senkei/internal/maelstrom/network"
)

// This file writes results.edn, the summary of a run in Maelstrom's format.

// ednMap is a map in EDN, the Clojure data format in which Maelstrom writes its results. It is a slice so that its
// entries keep their order.
type ednMap []ednEntry

// ednEntry is an entry of an ednMap. Its value is another ednMap, an int, or text in EDN syntax.
type ednEntry struct {
	key   string
	value any
}

// format returns the map as text, with one entry per line. The argument is the column in which the opening
// brace will be printed. Later lines are indented to line up with the first entry.
func (m ednMap) format(column int) string {
	lines := make([]string, len(m))
	for i, e := range m {
		value := e.value
		if inner, ok := value.(ednMap); ok {
			value = inner.format(column + len("{") + len(e.key) + len(" "))
		}
		lines[i] = fmt.Sprint(e.key, " ", value)
	}
	return "{" + strings.Join(lines, ",\n"+strings.Repeat(" ", column+1)) + "}"
}

func validEntry(s checker.Status) ednEntry {
	return ednEntry{":valid?", map[checker.Status]string{
		checker.Valid: "true", checker.Invalid: "false", checker.Unknown: ":unknown",
	}[s]}
}

// ednFloat formats a number with single precision, as Maelstrom does.
func ednFloat(f float64) string {
	text := strconv.FormatFloat(f, 'f', -1, 32)
	if !strings.Contains(text, ".") {
		text += ".0"
	}
	return text
}

// writeResults writes the verdict and the figures as results.edn. The keys of the figures are Maelstrom's own, so that
// scripts written for Maelstrom can read them. Do not rename them.
func (cr checkedRun) writeResults(w io.Writer, f figures, r harness.Result) error {
	stats := append(ednMap{validEntry(cr.checkSuccesses(f).Status)}, f.all.entries()...)
	var byFunc ednMap
	for _, function := range cr.workload.Functions {
		t, status := f.byFunc[function], checker.Unknown
		if t.ok > 0 {
			status = checker.Valid
		} else if t.total() > 0 {
			status = checker.Invalid
		}
		entries := append(ednMap{validEntry(status)}, t.entries()...)
		byFunc = append(byFunc, ednEntry{":" + cr.workload.RequestOf(function), entries})
	}
	messages := cr.record.Messages
	results := ednMap{
		{":stats", append(stats, ednEntry{":by-f", byFunc})},
		{":availability", ednMap{
			validEntry(cr.checkAvailability(f).Status),
			{":ok-fraction", ednFloat(f.all.okFraction())},
		}},
		{":net", ednMap{
			{":all", f.messageEntries(messages.All())},
			{":clients", countEntries(messages.Clients)},
			{":servers", f.messageEntries(messages.Servers)},
			validEntry(checker.Valid),
		}},
		{":workload", cr.workloadEntries(f, r)},
		validEntry(r.Checks.Status),
	}
	_, err := fmt.Fprintln(w, results.format(0))
	return err
}

func (t tally) entries() ednMap {
	return ednMap{{":count", t.total()}, {":ok-count", t.ok}, {":fail-count", t.failed}, {":info-count", t.unknown}}
}

func countEntries(c network.Counts) ednMap {
	return ednMap{{":send-count", c.Sent}, {":recv-count", c.Received}, {":msg-count", c.Sent}}
}

func (f figures) messageEntries(c network.Counts) ednMap {
	if f.all.total() == 0 {
		return countEntries(c)
	}
	return append(countEntries(c), ednEntry{":msgs-per-op", ednFloat(f.perOperation(c.Sent))})
}

// workloadEntries returns the :workload section of results.edn. The section holds one verdict, which combines
// all verdicts but those that have a section of their own. For a set or counter workload, it also holds
// that workload's statistics.
func (cr checkedRun) workloadEntries(f figures, r harness.Result) ednMap {
	var parts []checker.Verdict
	for _, part := range r.Checks.Parts {
		if part.Kind != successOfEach && part.Kind != shareOfSuccesses {
			parts = append(parts, part)
		}
	}
	v := checker.Merge("workload", parts...)
	if v.Status == checker.Valid && r.Checks.Status == checker.Unknown {
		v = r.Checks // too little happened to prove anything
	}
	m := ednMap{validEntry(v.Status)}
	if v.Status != checker.Valid {
		m = append(m, ednEntry{":explanation", form.Quote(strings.Join(v.Because(), " "))})
	}
	if f.set != nil {
		m = append(m, setEntries(*f.set)...)
	}
	if f.counter != nil {
		var ranges []string
		for _, r := range f.counter.Acceptable {
			ranges = append(ranges, fmt.Sprint([]int64{r.Low, r.High}))
		}
		m = append(m, ednEntry{":final-reads", fmt.Sprint(f.counter.FinalReads)},
			ednEntry{":acceptable", fmt.Sprint(ranges)})
	}
	return m
}

func setEntries(s converge.SetStats) ednMap {
	m := ednMap{{":attempt-count", s.Attempts}, {":stable-count", s.Stable}}
	addElements := func(key string, elements []history.Value) {
		texts := make([]string, len(elements))
		for i, e := range elements {
			texts[i] = string(e) // clients add only integers
		}
		m = append(m, ednEntry{key + "-count", len(elements)}, ednEntry{key, "(" + strings.Join(texts, " ") + ")"})
	}
	addQuantiles := func(key string, all []converge.Quantile) {
		var texts []string
		for _, q := range all {
			texts = append(texts, fmt.Sprint(q.Q, " ", q.Millis))
		}
		if len(all) > 0 {
			m = append(m, ednEntry{key, "{" + strings.Join(texts, ", ") + "}"})
		}
	}
	addElements(":lost", s.Lost)
	addElements(":never-read", s.NeverRead)
	addElements(":stale", s.Stale)
	addQuantiles(":stable-latencies", s.StableLatencies)
	addQuantiles(":lost-latencies", s.LostLatencies)
	return m
}
