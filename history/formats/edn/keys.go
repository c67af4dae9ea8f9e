package edn

import (
	"cmp"
	"slices"
	"strings"

	"senkei/history"
	"senkei/history/formats/edn/form"
	"senkei/history/internal/fields"
)

// This file finds the key of each event. The key is either in a field of its own, as in {:key 5, :value 1},
// or in a pair with the value, as in {:value [5 1]}. jepsen.independent writes such pairs.
//
// This choice is called the layout, and it applies to the whole file. A wrong layout would change the meaning
// of every operation, so the layout is inferred only from unambiguous events.

// valueLayout says whether a file's values are plain values or [key value] pairs.
type valueLayout uint8

const (
	layoutUnknown valueLayout = iota
	layoutBare                // plain values, without a key
	layoutPairs               // [key value], as jepsen.independent writes it
)

// inferLayout infers from one event whether the file's values are [key value] pairs. It returns layoutUnknown
// if the event is ambiguous. For example, a write of [1 2] may write 2 to key 1, or it may write the list [1
// 2].
func (d *decoder) inferLayout(p *rawEvent) valueLayout {
	switch {
	case p.Type != "invoke" && d.isMicros(p.value) && len(d.waiting) == 0: // the file may have no invocations
		return layoutBare
	case p.Type != "invoke": // a completion may carry its key differently from its invocation
		return layoutUnknown
	case p.hasKey():
		return layoutBare
	}
	v := p.value.Untagged()
	pair := v.Pick(2)
	switch f := history.Func(p.F); {
	case d.isMicros(v):
		return layoutBare
	case pair == nil:
		if f == history.CAS { // [1 2], or [key [1 2]]
			return layoutUnknown
		}
		return layoutBare
	case d.isMicros(pair[1]):
		return layoutPairs
	case f != history.CAS && f != history.Txn && pair[1].Kind == form.Nil:
		return layoutPairs
	case f == history.CAS && pair[1].Pick(2) != nil:
		return layoutPairs
	case f == history.Txn && pair[0].Kind != form.List && isEmptyList(&pair[1]):
		return layoutPairs // a key and an empty transaction
	case f == history.CAS, f == history.Txn: // not a pair; the Assembler reports the value if it is malformed
		return layoutBare
	default:
		return layoutUnknown
	}
}

func isEmptyList(f *form.Form) bool { return f.Kind == form.List && f.Len() == 0 }

// hasKey reports whether the event has a separate key field.
func (e *rawEvent) hasKey() bool { return e.key.Line > 0 && e.key.Kind != form.Nil }

func (f unknownField) isKeyAlias() bool {
	return fields.IsKey(f.name) && f.value.Kind != form.Nil && !fields.IsNetworkState(f.name, f.value.String())
}

// mayBeTransaction reports whether the event could belong to a transaction. That matters because only the events
// of transactions are allowed to omit :process.
//
// It returns true for every :fail and :info event, because those events need not have a value that we could
// inspect.
func (e *rawEvent) mayBeTransaction() bool {
	mayOmitValue := e.Type == "fail" || e.Type == "info"
	return e.F == string(history.Txn) || mayOmitValue || isMicros(e.value, nil)
}

// takeKeyAliases returns the event's key if it is stored under an alias of :key, such as :register or :topic
// (see fields.IsKey). It removes the alias fields from e.others.
//
// An event may have several alias fields, such as a topic and a partition. The key is then the list of their
// values, sorted by field name.
func (e *rawEvent) takeKeyAliases() form.Form {
	var named []unknownField
	for _, field := range e.others {
		if field.isKeyAlias() {
			named = append(named, field)
		}
	}
	e.others = slices.DeleteFunc(e.others, unknownField.isKeyAlias)
	switch len(named) {
	case 0:
		return form.Form{}
	case 1:
		return named[0].value
	}
	slices.SortFunc(named, func(x, y unknownField) int { return strings.Compare(x.name, y.name) })
	all := form.Form{Kind: form.List, Line: e.line}
	for _, field := range named {
		all.Items = append(all.Items, field.value)
	}
	return all
}

// takeResultAlias returns the event's result if it is stored under an alias of :result, such as :output. It
// uses the first such field, and removes it from e.others.
func (e *rawEvent) takeResultAlias() form.Form {
	for i, field := range e.others {
		// Never use an alias for an append. An append's result is interpreted as the new entry's offset in the
		// log, and a field such as :output may well hold something else.
		if fields.IsResult(field.name) && e.F != string(history.Append) {
			e.others = slices.Delete(e.others, i, i+1)
			return field.value
		}
	}
	return form.Form{}
}

// unusedFields returns the unknown fields of e, to be passed to history.Assembler.Inspect. It leaves out two
// kinds of field that Inspect would drop anyway:
//   - irrelevant fields, such as :latency;
//   - details of an error, such as :reason, unless the event's type is :ok.
func (e *rawEvent) unusedFields() (unused []history.Field) {
	for _, field := range e.others {
		explainsError := e.Type != "ok" && fields.IsErrorDetail(field.name)
		if explainsError || fields.IsIrrelevant(field.name) {
			continue // avoid copying values that may be long
		}
		unused = append(unused, history.Field{
			Name: strings.Clone(field.name), Text: strings.Clone(field.value.String()),
		})
	}
	return unused
}

func (d *decoder) isMicros(f form.Form) bool { return isMicros(f, d.functions) }

// isMicros reports whether f is a list of a transaction's operations, such as [[:r 1 nil] [:w 2 3]]. Jepsen
// calls these micro-operations.
//
// Besides the standard function names, it accepts the names in mapped, which is the user's
// Options.Functions.
func isMicros(f form.Form, mapped map[string]history.Func) bool {
	f = f.Untagged()
	for item := range f.Elements() {
		item = item.Untagged()
		micro := item.Pick(3)
		if micro == nil { // in an invocation, a read may omit its value
			micro = item.Pick(2)
		}
		if micro == nil { // a poll may have neither a key nor a value
			micro = item.Pick(1)
		}
		if micro == nil {
			return false
		}
		if micro[0].Kind != form.Keyword && micro[0].Kind != form.Text {
			return false
		}
		if name := micro[0].Text; !slices.Contains(microNames, name) && mapped[name] == "" {
			return false
		}
	}
	return f.Kind == form.List && f.Len() > 0
}

var microNames = []string{"r", "w", "append", "read", "write", "d", "delete", "send", "poll"}

// extractKey sets p.Key, and returns the event's value without the key. The key comes either from the field
// :key, or from a value of the form [key value].
func (d *decoder) extractKey(p *rawEvent) (v form.Form, err error) {
	v = p.value.Untagged()
	if d.layout != layoutPairs {
		if p.hasKey() {
			p.Key, err = d.internKey(&p.key)
		}
		return v, err
	}
	pair := v.Pick(2)
	// A compare-and-set may also be written as [key expected new].
	if triple := v.Pick(3); triple != nil && cmp.Or(d.functions[p.F], history.Func(p.F)) == history.CAS {
		pair = []form.Form{triple[0], {Kind: form.List, Line: v.Line, Items: triple[1:]}}
	}
	switch {
	case p.hasKey():
		return v, history.NewLineError(p.line, "the event has the :key %s, "+
			"and its value is said to hold one as well; leave out --keyed, or write either everywhere", excerpt(p.key))
	case p.Type == "ok" && pair == nil, p.Type == "ok" && d.isMicros(v): // the client answered without the key
		return v, nil
	case pair == nil:
		return v, history.NewLineError(p.line, "the value %s is not a pair of a key and a value, "+
			"but the values of other operations are; write [key value] everywhere or nowhere", excerpt(v))
	}
	p.Key, err = d.internKey(&pair[0])
	if p.Type == "ok" && d.returnsCollection[p.F] {
		// Other operations with the same :f have returned plain collections. So a result such as [1 2] could be a
		// list of two elements rather than a [key value] pair. Treat it as a pair only if its first element is the
		// key that the operation was invoked with.
		if key, open := d.assembler.Open(&p.Event); open && key != p.Key {
			p.Key = ""
			return v, err
		}
	}
	return pair[1], err
}

// observeCollectionResult helps extractKey to interpret a result such as [1 2]. That normally means "key 1 has
// the value 2". But if another :read has returned [1 2 3], then [1 2] may be just a shorter list.
//
// So if p's result is a collection that cannot be a [key value] pair, observeCollectionResult records in
// d.returnsCollection that this kind of operation (:f) returns collections.
func (d *decoder) observeCollectionResult(p *rawEvent) {
	if p.Type != "ok" || p.isFromHarness() {
		return
	}
	v := p.value.Untagged()
	cannotBePair := v.Kind == form.List && v.Len() != 2
	if cannotBePair || v.Kind == form.Set {
		d.returnsCollection[p.F] = true
	}
}

// internKey converts a form to a key. String keys are interned.
func (d *decoder) internKey(f *form.Form) (string, error) {
	if f.Kind != form.Text {
		return toKey(*f)
	}
	key, known := d.keys[f.Text]
	if !known {
		var err error
		key, err = toKey(*f)
		if err != nil {
			return "", err
		}
		if len(d.keys) == maxInterned {
			clear(d.keys)
		}
		d.keys[strings.Clone(f.Text)] = key
	}
	return key, nil
}

// checkLayoutKnown returns an error if the file ended before any event revealed whether its values are [key
// value] pairs. In that case, the clients' invocations are still buffered in d.waiting.
func (d *decoder) checkLayoutKnown() error {
	for _, p := range d.waiting {
		if p.Type == "invoke" && !p.isFromHarness() {
			return history.NewLineError(p.line, "the value %s may be a key and a value, "+
				"as jepsen.independent writes them, or one value; in the first case pass --keyed", excerpt(p.value))
		}
	}
	return nil
}
