package program

import (
	"bytes"
	"encoding/json"
	"fmt"
	"time"

	"senkei/history"
	"senkei/machine"
)

// This file encodes the events that a program receives, each as one line of JSON. Users' programs depend on the field
// names, which docs/raft/simulate-node.md documents, so the names must not change.

// seedBits is the number of bits in the seed that a program receives. The seed is shortened because some JSON parsers
// round integers above 2^53.
const seedBits = 53

func startLine(s machine.Start) []byte {
	disk := map[string]json.RawMessage{}
	for key, value := range s.Disk {
		disk[key] = value
	}
	return encodeLine(struct {
		Event   string                     `json:"event"`
		Now     int64                      `json:"now"`
		ID      string                     `json:"id"`
		Members []string                   `json:"members"`
		Seed    uint64                     `json:"seed"`
		Disk    map[string]json.RawMessage `json:"disk"`
	}{"start", s.Now.Milliseconds(), s.ID, s.Members, s.Seed >> (64 - seedBits), disk})
}

// eventLine encodes an event as a line of JSON. The event must be a machine.Message, a machine.Request or a
// machine.Tick.
//
// A Tick is encoded as a "timer" event, which tells the program that its timer has expired. The caller must
// therefore pass a Tick only if the timer has just expired.
func eventLine(now time.Duration, e machine.Event) []byte {
	at := now.Milliseconds()
	switch e := e.(type) {
	case machine.Message:
		return encodeLine(struct {
			Event string          `json:"event"`
			Now   int64           `json:"now"`
			From  string          `json:"from"`
			Data  json.RawMessage `json:"data"`
		}{"message", at, e.From, e.Data})
	case machine.Request:
		return encodeLine(struct {
			Event  string        `json:"event"`
			Now    int64         `json:"now"`
			ID     uint64        `json:"id"`
			F      history.Func  `json:"f"`
			Key    string        `json:"key"`
			Value  history.Value `json:"value"`
			Expect history.Value `json:"expect"`
		}{"request", at, e.ID, e.F, e.Key, e.Value, e.Expect})
	default:
		return fmt.Appendf(nil, `{"event":"timer","now":%d}`+"\n", at)
	}
}

func encodeLine(event any) []byte {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(event); err != nil {
		// Encoding fails only if the event holds a message or disk contents that are not JSON. That cannot
		// happen if all nodes are external programs, which produce only JSON. But in a cluster that also has
		// nodes written in Go, those nodes can produce any bytes. We have no way to pass such bytes to the
		// program, so this node fails.
		panic(machine.Failure("the program's disk or message is not JSON: " + err.Error()))
	}
	return b.Bytes()
}
