package edn

import (
	"bufio"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"senkei/history"
	"senkei/history/formats/edn/form"
)

// Encode writes h as one EDN map per line, which Jepsen's tools can read. Decode reads the same history back.
//
// Each value is normally written as a pair with its key: {:f :write, :value [5 1]} writes 1 to key 5. If Decode
// would not recognize such pairs, or if some operation has no key, keys go in a :key field instead.
//
// Encode also writes some fields that Jepsen ignores: :observed, :result, :revision, :node, :fault, :phase,
// :text, and :senkei/client for a client's name.
func Encode(w io.Writer, h history.History) error {
	// We would like to write each value as a [key value] pair, but that form is ambiguous: a write of [5 1] could
	// mean "write 1 to key 5" or "write the list [5 1]". Decode assumes pairs only if some operation makes no
	// sense otherwise, such as a read that is invoked with [5 nil]. So use pairs only if h has such an operation.
	lacksKey := func(op history.Op) bool { return op.In.Key == "" }
	keyed := !slices.ContainsFunc(h.Ops, lacksKey) && slices.ContainsFunc(h.Ops, provesPair)
	events, err := h.Events()
	if err != nil {
		return fmt.Errorf("write history: %w", err)
	}
	out := bufio.NewWriter(w)
	for _, e := range events {
		out.WriteString(encodeEvent(e, keyed)) // Flush reports any error
	}
	if err := out.Flush(); err != nil {
		return fmt.Errorf("write history: %w", err)
	}
	return nil
}

// provesPair reports whether op shows a decoder that the file's values are [key value] pairs, and not ordinary
// two-element lists. A write of [5 1] does not show that, because it could be writing a list. A read invoked
// with [5 nil] does, because a read takes no argument. Decode needs only one such operation; see
// decoder.inferLayout.
func provesPair(op history.Op) bool {
	isNonEmptyTxn := op.In.F == history.Txn && op.In.Value != history.List()
	return op.In.F == history.CAS || isNonEmptyTxn || op.In.Value == history.Absent
}

// mapBuilder collects the fields of a map.
type mapBuilder struct{ strings.Builder }

func (b *mapBuilder) field(name, text string) {
	if b.Len() > 0 {
		b.WriteString(", ")
	}
	b.WriteString(":" + name + " " + text)
}

func (b *mapBuilder) text(name, text string) {
	if text != "" {
		b.field(name, form.Quote(text))
	}
}

func encodeEvent(e history.Event, keyed bool) string {
	var l mapBuilder
	if e.Index != nil {
		l.field("index", strconv.Itoa(*e.Index))
	}
	l.field("time", strconv.FormatInt(e.Time, 10))
	l.field("process", formatProcess(*e.Process))
	// The client's name cannot go in :process, because Jepsen takes any non-numeric process for the nemesis.
	l.text(clientField, e.Client)
	l.field("type", ":"+e.Type)
	l.field("f", formatName(e.F))
	value := formatEventValue(e)
	switch {
	case *e.Process < 0 || e.Key == "":
	case keyed:
		value = "[" + writeKey(e.Key) + " " + value + "]"
	default:
		l.field("key", writeKey(e.Key))
	}
	l.field("value", value)
	if e.Observed != "" {
		l.field("observed", writeValue(e.Observed))
	}
	if e.Result != "" {
		l.field("result", writeValue(e.Result))
	}
	if e.Revision != 0 {
		l.field("revision", strconv.FormatUint(e.Revision, 10))
	}
	if *e.Process == history.Monitor {
		l.field("monitor", "true")
	}
	if e.Fault != nil {
		l.field("fault", strconv.Itoa(*e.Fault))
		l.field("phase", formatName(e.Phase))
	}
	l.text("text", e.Text)
	if e.Targets != "" {
		l.field("targets", writeValue(e.Targets))
	}
	if e.Links != "" {
		l.field("links", writeValue(e.Links))
	}
	l.text("node", string(e.Node))
	l.text("error", e.Error)
	l.text("error_kind", e.ErrorKind.String())
	return "{" + l.String() + "}\n"
}

// formatProcess formats p. Jepsen has no monitor process, so history.Monitor is written as :nemesis, whose
// events Jepsen's checkers ignore.
func formatProcess(p history.Process) string {
	if p < 0 {
		return ":nemesis"
	}
	return p.String()
}

var plainWord = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9_./?!*+-]*$`)

// formatName formats text as an EDN keyword if it is a plain word, and as a quoted string otherwise.
func formatName(text string) string {
	if plainWord.MatchString(text) {
		return ":" + text
	}
	return form.Quote(text)
}

var microKeywords = map[history.Func]string{history.Read: ":r", history.Write: ":w", history.Append: ":append"}

// formatEventValue formats e.Value as EDN. A transaction is formatted in Jepsen's notation, such as [[:r 1
// nil]].
func formatEventValue(e history.Event) string {
	if *e.Process < 0 || history.Func(e.F) != history.Txn || !e.Value.IsList() {
		return writeValue(e.Value)
	}
	return Transaction(slices.Collect(e.Value.Micros()))
}

// Transaction writes the operations of a transaction as Jepsen does: [[:append 1 2] [:r 1 [2]]].
func Transaction(ms []history.Micro) string {
	var ops []string
	for _, m := range ms {
		ops = append(ops, "["+microKeywords[m.F]+" "+writeKey(m.Key)+" "+writeValue(m.Value)+"]")
	}
	return "[" + strings.Join(ops, " ") + "]"
}
