package maelstrom

import (
	"bytes"
	"encoding/json"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"senkei/history"
	"senkei/internal/maelstrom/network"
)

// This file infers which fields of the nodes' messages carry the elements of a set. Elements are small integers, and
// so are round numbers, terms and counts.

// field is a place in the messages of one type.
type field struct {
	messageType string
	path        string // the names that lead to it, such as "state.seen"; list indexes and numeric names are left out
}

// findValueFields returns a predicate that reports whether a field carries elements.
//
// A delivery speaks for a field if it is the first to bring a number to a node, and the node's last read returns that
// number. It speaks against the field if the read lacks the number, or if the sender had never received it. If no field
// wins its vote, the predicate accepts all.
func (cr checkedRun) findValueFields() (func(field) bool, error) {
	type holding struct{ holder, number string }
	kept, received := map[holding]bool{}, map[holding]bool{}
	wasRead := map[string]bool{}
	for _, op := range slices.Backward(cr.history.Ops) {
		if node := string(op.Node); op.In.F == history.Read && op.Outcome == history.OK && !wasRead[node] {
			wasRead[node] = true
			for element := range op.Out.Value.Elements() {
				kept[holding{node, string(element)}] = true
			}
		}
	}
	votes := map[field]int{}
	count := func(e network.Entry) {
		if e.Lost != "" || isClient(e.To) {
			return
		}
		visitNumbers(e.Body, func(f field, number string) {
			at := holding{e.To, number}
			switch {
			case isClient(e.From):
			case !received[holding{e.From, number}]:
				votes[f]--
				return
			case received[at] || !wasRead[e.To]:
			case kept[at]:
				votes[f]++
			default:
				votes[f]--
			}
			received[at] = true
		})
	}
	anyWon, err := readRequired(pathOf(cr.dir, journalFile), func(r io.Reader) (anyWon bool, err error) {
		// The journal is in the order of arrival.
		err = network.ReadJournal(r, func(time.Duration, []byte) bool { return true }, count)
		for _, balance := range votes {
			anyWon = anyWon || balance > 0
		}
		return anyWon, err
	})
	return func(f field) bool { return !anyWon || votes[f] > 0 }, err
}

// fieldsWith returns the fields of a message body that hold the number.
func fieldsWith(body []byte, number string) (fields []field) {
	visitNumbers(body, func(f field, found string) {
		if found == number {
			fields = append(fields, f)
		}
	})
	return fields
}

// visitNumbers calls visit for each number in a message body, whether it is a JSON value or a name. Message IDs do not
// count.
func visitNumbers(body []byte, visit func(f field, number string)) {
	var top map[string]any
	d := json.NewDecoder(bytes.NewReader(body))
	d.UseNumber()
	if d.Decode(&top) != nil {
		return
	}
	delete(top, "msg_id")
	delete(top, "in_reply_to")
	messageType, _ := top["type"].(string)
	var walk func(v any, path string)
	walk = func(v any, path string) {
		switch v := v.(type) {
		case json.Number:
			visit(field{messageType, path}, string(v))
		case []any:
			for _, item := range v {
				walk(item, path)
			}
		case map[string]any:
			for _, name := range slices.Sorted(maps.Keys(v)) {
				if history.IsWhole(name) {
					visit(field{messageType, path}, name)
					walk(v[name], path)
				} else {
					walk(v[name], strings.TrimPrefix(path+"."+name, "."))
				}
			}
		}
	}
	walk(top, "")
}
