package program

import (
	"encoding/json"
	"fmt"

	"senkei/history"
	"senkei/machine"
	"senkei/machine/internal/strictjson"
)

// status is a program's report of its own state, as sent in a "status" action. A field that the program omits keeps its
// previous value, except "first", which defaults to 1. Users' programs depend on the JSON names, which
// docs/raft/simulate-node.md documents.
type status struct {
	Leader  strictjson.Field[string] `json:"leader"`
	Term    strictjson.Field[uint64] `json:"term"`
	Vote    strictjson.Field[string] `json:"vote"`
	Commit  strictjson.Field[uint64] `json:"commit"`
	Members []string                 `json:"members"`
	First   uint64                   `json:"first"`
	Log     []entry                  `json:"log"`
}

// firstIndexMax is the largest log index that a program may report in status.First, the index of the first
// entry that it lists. The limit exists because some JSON parsers round integers above 2^53. It also ensures
// that adding the number of entries to the index cannot overflow.
const firstIndexMax = 1 << 53

func (s *status) validate() error {
	if s.First > firstIndexMax {
		return fmt.Errorf(`has "first": %d, which is beyond the limit of 2^53`, s.First)
	}
	return nil
}

// entry is a log entry as a program reports it: a JSON object with a term, and any other fields that the program
// chooses.
type entry machine.Entry

// UnmarshalJSON implements json.Unmarshaler.
func (e *entry) UnmarshalJSON(text []byte) error {
	var fields struct{ Term *uint64 }
	if err := json.Unmarshal(text, &fields); err != nil || fields.Term == nil {
		return fmt.Errorf(`an entry of the log must be an object with a "term", and not %s`, truncate(text, textMax))
	}
	whole, err := history.ParseValue(text)
	e.Term, e.Data = *fields.Term, []byte(whole)
	return err
}

// merge handles one status report from the program. A report may list only the fields that have changed, so
// merge first updates known, which holds the latest value of each field. It then passes the complete status on
// to the simulator, in a.Status.
func (s *status) merge(known *machine.Status, a *machine.Answer) {
	known.Leader, known.Vote = s.Leader.Or(known.Leader), s.Vote.Or(known.Vote)
	known.Term, known.Commit = s.Term.Or(known.Term), s.Commit.Or(known.Commit)
	if s.Members != nil {
		known.Members = s.Members
	}

	// A program may report its status several times in response to one event, so a.Status may already hold log
	// entries from an earlier report. Combine the new entries with those. For example, if a.Status has entries 3
	// to 5, and s has a new entry 5, then the result has 3, 4 and the new 5.
	next := *known
	if a.Status != nil {
		next.First, next.Log = a.Status.First, a.Status.Log
	}
	if s.Log != nil {
		first := max(s.First, 1)
		var kept []machine.Entry
		if first > next.First && first-next.First <= uint64(len(next.Log)) {
			kept = next.Log[:first-next.First]
		} else {
			next.First = first
		}
		next.Log = append([]machine.Entry{}, kept...)
		for _, e := range s.Log {
			next.Log = append(next.Log, machine.Entry(e))
		}
	}
	a.Status = &next
}
