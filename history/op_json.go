package history

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"
)

// opJSON is the JSON form of an operation inside another document, such as a verdict. It has the fields of a completion
// event, plus the positions and times of both the invocation and the completion. The JSON names here and in spanJSON
// are public, and must not change (see docs/compatibility.md).
type opJSON struct {
	ID       int             `json:"id"`
	Process  Process         `json:"process"`
	Client   string          `json:"client,omitempty"`
	Node     NodeID          `json:"node,omitempty"`
	Type     string          `json:"type"`
	F        Func            `json:"f"`
	Key      string          `json:"key"`
	Value    json.RawMessage `json:"value"`
	Observed json.RawMessage `json:"observed,omitempty"`
	Result   json.RawMessage `json:"result,omitempty"`
	Asked    json.RawMessage `json:"asked,omitempty"` // an acquire's argument, when Value holds the returned token
	Revision uint64          `json:"revision,omitempty"`
	Error    string          `json:"error,omitempty"`
	ErrKind  string          `json:"error_kind,omitempty"`
	Invoke   int             `json:"invoke"`
	Complete *int            `json:"complete"`
	Start    time.Duration   `json:"start"`
	End      time.Duration   `json:"end"`
}

// MarshalJSON encodes the operation as one JSON object. The object has the fields that the operation's completion
// event has in a history file, such as "process", "type", "f", "key" and "value", but not "index" or "time". It adds
// these fields:
//   - "id" and "client" are Op.ID and Op.Client.
//   - "invoke" and "complete" are the positions of the two events in the history. "complete" is null if the
//     outcome is unknown.
//   - "start" and "end" are times in nanoseconds.
//
// For a compare-and-set, "value" is [expected, new]. If it found another value, "type" is "fail" and "observed"
// holds that value.
//
// For a successful acquire of a lock, "value" is the token that the store returned. The acquire's argument, if it
// has one, is in the extra field "asked".
func (o Op) MarshalJSON() ([]byte, error) {
	var e Event
	e.setCompletion(o)
	asked := json.RawMessage(nil)
	if o.In.F == Acquire && o.Outcome == OK && o.In.Value != Absent {
		asked = json.RawMessage(o.In.Value)
	}
	return json.Marshal(opJSON{
		ID: o.ID, Process: o.Process, Client: o.Client, Node: o.Node, Type: e.Type, F: o.In.F, Key: o.In.Key,
		Value: json.RawMessage(e.Value), Observed: json.RawMessage(e.Observed), Result: json.RawMessage(e.Result),
		Asked: asked, Revision: e.Revision, Error: o.Err, ErrKind: o.ErrKind.String(),
		Invoke: o.Invoke, Complete: positionOrNil(o.Complete), Start: o.Start, End: o.End,
	})
}

// UnmarshalJSON is the inverse of MarshalJSON.
func (o *Op) UnmarshalJSON(text []byte) error {
	var j opJSON
	if err := json.Unmarshal(text, &j); err != nil {
		return fmt.Errorf("read operation: %w", err)
	}
	in, out, outcome, err := j.parse()
	if err != nil {
		return fmt.Errorf("read operation %d: %w", j.ID, withoutLineNumber(err))
	}
	*o = Op{ID: j.ID, Process: j.Process, Client: j.Client, Node: j.Node, In: in, Invoke: j.Invoke, Start: j.Start}
	o.ErrKind = errorKindOf(j.ErrKind)
	finishOp(o, out, outcome, j.Error, orNever(j.Complete), j.End)
	return nil
}

// parse returns the request, response and outcome of j. It validates j in the same way as the events of a
// history file.
func (j opJSON) parse() (in Input, out Output, outcome Outcome, err error) {
	e := Event{Process: &j.Process, Type: j.Type, F: string(j.F), Key: j.Key, Revision: j.Revision}
	asked := Value("null")
	for _, field := range []struct {
		text json.RawMessage
		to   *Value
	}{{j.Value, &e.Value}, {j.Observed, &e.Observed}, {j.Result, &e.Result}, {j.Asked, &asked}} {
		if field.text != nil {
			v, err := ParseValue(field.text)
			if err != nil {
				return in, out, outcome, err
			}
			*field.to = orJSONNull(v)
		}
	}
	request := e
	if e.F == string(Acquire) && e.Type == typeOK {
		request.Value = asked
	}
	var a Assembler
	if err := a.validate(&e); err != nil {
		return in, out, outcome, err
	}
	in, err = a.parseInput(a.reconstructInvocation(&request))
	if err != nil {
		return in, out, outcome, err
	}
	out, outcome, err = a.parseOutput(&e, &in, 0)
	return in, out, outcome, err
}

// withoutLineNumber strips the line number from err if err is a *LineError. An operation that is decoded from
// another document, such as a verdict, has no line in a history file.
func withoutLineNumber(err error) error {
	var lineErr *LineError
	if errors.As(err, &lineErr) {
		return errors.New(lineErr.Text)
	}
	return err
}

// spanJSON is the JSON form of a fault inside another document, such as a verdict.
type spanJSON struct {
	ID      int             `json:"fault"`
	Kind    string          `json:"kind"`
	Text    string          `json:"text"`
	Targets json.RawMessage `json:"targets,omitempty"`
	Links   json.RawMessage `json:"links,omitempty"`
	From    int             `json:"from"`
	To      *int            `json:"to"`
	Start   time.Duration   `json:"start"`
	End     time.Duration   `json:"end"`
	Seen    int             `json:"seen,omitempty"`
	SeenAt  time.Duration   `json:"seen_at,omitempty"`
}

// MarshalJSON encodes the fault as one object, with these fields:
//   - "fault", the fault's ID;
//   - "kind" and "text", which describe the fault;
//   - "targets" and "links", if they are recorded;
//   - "from" and "to", which are positions, with null for Never;
//   - "start", "end" and "seen_at", which are nanoseconds.
func (s FaultInterval) MarshalJSON() ([]byte, error) {
	return json.Marshal(spanJSON{
		ID: s.ID, Kind: s.Kind, Text: s.Text, Targets: json.RawMessage(s.Targets), Links: json.RawMessage(s.Links),
		From: s.From, To: positionOrNil(s.To), Start: s.Start, End: s.End, Seen: s.Seen, SeenAt: s.SeenAt,
	})
}

// UnmarshalJSON is the inverse of MarshalJSON.
func (s *FaultInterval) UnmarshalJSON(text []byte) error {
	var j spanJSON
	if err := json.Unmarshal(text, &j); err != nil {
		return fmt.Errorf("read fault: %w", err)
	}
	*s = FaultInterval{
		ID: j.ID, Kind: j.Kind, Text: j.Text, From: j.From, To: orNever(j.To), Start: j.Start, End: j.End, Seen: j.Seen,
		SeenAt: j.SeenAt,
	}
	var err error
	if j.Targets != nil {
		s.Targets, err = ParseValue(j.Targets)
	}
	if j.Links != nil && err == nil {
		s.Links, err = ParseValue(j.Links)
	}
	return err
}

func positionOrNil(position int) *int {
	if position == Never {
		return nil
	}
	return &position
}

func orNever(position *int) int {
	if position == nil {
		return Never
	}
	return *position
}
