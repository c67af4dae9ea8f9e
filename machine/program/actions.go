package program

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"senkei/history"
	"senkei/internal/base/textfile"
	"senkei/machine"
	"senkei/machine/internal/strictjson"
)

// This file parses and validates the output of a user's node program. The program answers each event with one
// line of JSON, which holds a list of actions. The field names are documented in docs/raft/simulate-node.md. They must
// not change, because users' programs depend on them.
//
// The errors here are worded as the second half of a sentence, because node.ask puts the program's name and its
// output in front of them. The author of the program sees a message such as:
//
//	./node answered [{"send":1}], whose item 1 sends without a recipient: name one in "to"

// action is one thing that a user's node program asks for in response to an event. It can write to disk, send a
// message, reply to a client, set the timer or report its status.
type action struct {
	Write map[string]json.RawMessage `json:"write"`

	Send json.RawMessage `json:"send"`
	To   string          `json:"to"`

	Reply    *uint64                         `json:"reply"`
	Value    strictjson.Field[history.Value] `json:"value"`
	Swapped  strictjson.Field[bool]          `json:"swapped"`
	Revision uint64                          `json:"revision"`
	Refused  strictjson.Field[string]        `json:"refused"`
	Leader   string                          `json:"leader"`
	Unknown  strictjson.Field[string]        `json:"unknown"`

	Timer strictjson.Field[int64] `json:"timer"` // in milliseconds

	Status *status `json:"status"`

	// For an outgoing message, term and vote are the Raft term and vote that the program had last reported
	// when it sent the message. The simulator checks that both were saved to disk by then. They are not part of
	// the JSON; node.perform fills them in.
	term uint64
	vote string
}

const (
	// verbs lists the JSON fields that determine the kind of an action, for use in error messages. Each
	// action must have exactly one of these fields.
	verbs = `"write", "send", "reply", "timer" or "status"`

	timerMax = 3_600_000 // milliseconds
	textMax  = 120       // bytes of a message shown in the diagram
	kindMax  = 40        // bytes of a message's label
)

var errNoList = errors.New("and not a list: stdout is for answers alone, so write anything else to stderr")

// parseAnswer decodes an answer into its actions. Its errors are worded to end a sentence, as in:
//
//	<program> answered <answer>, which is not understood: …
func parseAnswer(answer []byte) ([]action, error) {
	text := trimAnswer(answer)
	if len(text) == 0 || text[0] != '[' {
		return nil, errNoList
	}
	if string(text) == "[]" {
		return nil, nil
	}
	var actions []action
	err := strictjson.Unmarshal(text, &actions, "status")
	switch {
	case errors.Is(err, strictjson.ErrTrailing):
		return nil, errors.New("which goes on after the list: each event has one list for its answer")
	case errors.Is(err, io.ErrUnexpectedEOF):
		return nil, errors.New("which is not understood: the line ends before the list does, and an answer is one line")
	case err != nil:
		return nil, fmt.Errorf("which is not understood: %w", err)
	}
	for i, do := range actions {
		if err := do.validate(); err != nil {
			return nil, fmt.Errorf("whose item %d %w", i+1, err)
		}
	}
	return actions, nil
}

// trimAnswer removes white space, and the byte order mark that some runtimes put before their output.
func trimAnswer(answer []byte) []byte {
	return bytes.TrimSpace(textfile.Decode(answer))
}

func (a action) validate() error {
	count := 0
	for _, is := range []bool{a.Write != nil, a.Send != nil, a.Reply != nil, a.Timer.Present, a.Status != nil} {
		if is {
			count++
		}
	}
	timerInRange := a.Timer.Value >= 1 && a.Timer.Value <= timerMax
	switch {
	case count != 1:
		return fmt.Errorf("has %d of the fields %s, and must have one", count, verbs)
	case a.Send != nil && a.To == "":
		return errors.New(`sends without a recipient: name one in "to"`)
	case a.Timer.Present && !timerInRange:
		return fmt.Errorf("sets a timer of %d: it takes milliseconds from 1 to %d", a.Timer.Value, timerMax)
	case a.Reply != nil:
		return a.validateOutcome()
	case a.Status != nil:
		return a.Status.validate()
	default:
		return nil
	}
}

// validateOutcome rejects a reply whose outcome is unclear, as in these examples:
//
//	{"refused": "busy", "unknown": "timeout"}
//	{"refused": "busy", "swapped": true}
//	{"refused": ""}
//
// A reply that omits both "refused" and "unknown" is a success.
func (a action) validateOutcome() error {
	refused, unknown := a.Refused.Value != "", a.Unknown.Value != ""
	// A program that marshals a struct sends every field, even the empty ones. So an empty refused or
	// unknown field is acceptable, as long as the reply also has a real outcome, such as a value.
	hasResult := a.Value.Present || a.Swapped.Present
	hasReasonField := a.Refused.Present || a.Unknown.Present
	hasOutcome := refused || unknown || hasResult
	switch {
	case refused && unknown:
		return errors.New(`is both "refused" and "unknown": choose one`)
	case refused && a.Swapped.Value:
		return errors.New(`is both "refused" and "swapped": choose one`)
	case hasReasonField && !hasOutcome:
		return errors.New(`has "refused" or "unknown" without a reason: give one, or omit the field`)
	default:
		return nil
	}
}

// validateResult checks that a reply includes the result that the operation f requires, such as the value of
// a read. Without this check, a read whose value the program forgot would look like a read of an absent key.
// The checker would then report a consistency violation instead of a protocol error.
func (a action) validateResult(f history.Func) error {
	switch {
	case a.Refused.Value != "" || a.Unknown.Value != "" || a.Value.Present:
		return nil
	case f.RequiresResult():
		return fmt.Errorf(`replies to a %s without a "value": write null if it found nothing`, f)
	case f == history.CAS && !a.Swapped.Value:
		return errors.New(
			`replies to a cas with neither "swapped": true nor the "value" that it found, which may be null`)
	default:
		return nil
	}
}

// write converts a "write" action to a machine.Write with the given ID. A key whose value is null is deleted.
func (a action) write(id uint64) machine.Write {
	w := machine.Write{ID: id, Put: map[string][]byte{}}
	for key, value := range a.Write {
		if string(value) == "null" {
			w.Delete = append(w.Delete, key)
		} else {
			w.Put[key] = value
		}
	}
	slices.Sort(w.Delete)
	return w
}

func (a action) send() machine.Send {
	return machine.Send{
		To: a.To, Data: a.Send, Kind: messageKind(a.Send), Text: truncate(a.Send, textMax), Term: a.term, Vote: a.vote,
	}
}

// messageKind returns the label for machine.Send.Kind: the message's "kind" field, or else its "type" field.
// It returns "" if neither field holds a string or a number.
func messageKind(message []byte) string {
	var fields struct{ Kind, Type any }
	if json.Unmarshal(message, &fields) != nil {
		return ""
	}
	for _, name := range []any{fields.Kind, fields.Type} {
		switch name.(type) {
		case string, float64:
			return truncate(fmt.Append(nil, name), kindMax)
		}
	}
	return ""
}

func (a action) reply() machine.Reply {
	return machine.Reply{
		ID: *a.Reply, Refused: a.Refused.Value, Leader: a.Leader, Unknown: a.Unknown.Value,
		Output: history.Output{Value: a.Value.Value, Swapped: a.Swapped.Value, Revision: a.Revision},
	}
}

// truncate trims text and returns at most limit bytes of it as valid UTF-8, with an ellipsis if it was cut.
func truncate(text []byte, limit int) string {
	text = bytes.TrimSpace(text)
	suffix := ""
	if len(text) > limit {
		for limit > 0 && !utf8.RuneStart(text[limit]) {
			limit--
		}
		text, suffix = text[:limit], "…"
	}
	return strings.ToValidUTF8(string(text), "\ufffd") + suffix
}
