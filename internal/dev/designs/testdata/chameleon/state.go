package main

import (
	"cmp"
	"encoding/json"
	"hash/crc32"
	"maps"
	"strings"
)

// A command is a client's request. The zero command does nothing.
type command struct {
	// An empty Expect stands for a missing key. The Value of a TXN is a JSON list of steps, such as [["r","x",null]].
	Op, Key, Value, Expect string `json:",omitempty"`

	// MustNotChange makes the command fail if it would change the state.
	MustNotChange bool `json:",omitempty"`
}

// isRead reports whether the command changes nothing, whatever the state.
func (c command) isRead() bool {
	hasUpdate := strings.Contains(c.Value, `["w"`) || strings.Contains(c.Value, `["append"`)
	return c.Op == "GET" || (c.Op == "TXN" && !hasUpdate)
}

// state is the result of the log up to the index applied.
type state struct {
	config

	// values has the empty string for a deleted key, a drained queue and a released lock. A queue is its elements,
	// each followed by a space.
	values   map[string]string
	applied  int
	checksum uint32 // of every command's key, and its value afterwards
}

func newState(c config) state {
	return state{config: c, values: map[string]string{}}
}

// apply carries out the command of the next entry.
func (s *state) apply(c command) reply {
	result, changes := s.evaluate(c)
	if c.MustNotChange && len(changes) > 0 {
		result, changes = replyReadOnly, nil
	}
	maps.Copy(s.values, changes)

	s.applied++
	s.checksum = crc32.Update(s.checksum, crc32.IEEETable, []byte(c.Key+"="+s.values[c.Key]))
	return result
}

// evaluate returns the answer to a command, and the new values of the keys that the command would change.
func (s *state) evaluate(c command) (result reply, changes map[string]string) {
	value, wasWritten := s.values[c.Key]
	set := func(value string) map[string]string { return map[string]string{c.Key: value} }

	switch c.Op {
	case "GET":
		isDeleted := wasWritten && value == ""
		if isDeleted && s.deletes == deletesTombstone {
			return replyTombstone, nil
		}
		if isDeleted && s.deletes == deletesGone {
			return replyGone, nil
		}
		return valueReply(value), nil

	case "SET":
		return replyOK, set(c.Value)

	case "CAS":
		if value != c.Expect {
			return s.refuseCAS(value), nil
		}
		return replyOK, set(c.Value)

	case "DEL":
		if s.defect == deletesIgnored {
			return replyOK, nil
		}
		return replyOK, set("")

	case "TXN":
		return s.evaluateTransaction(c.Value)

	case "ENQUEUE":
		return replyOK, set(value + c.Value + " ")

	case "DEQUEUE":
		if value == "" {
			return replyAbsent, nil
		}
		head, rest, _ := strings.Cut(value, " ")
		return valueReply(head), set(rest)

	case "ACQUIRE":
		if value != "" {
			return replyBusy, nil
		}
		return replyOK, set("held")

	case "RELEASE":
		if value == "" {
			return replyFree, nil
		}
		return replyOK, set("")
	}
	return replyRefused, nil
}

// refuseCAS returns the answer to a compare-and-set that has found another value than it expected.
func (s *state) refuseCAS(found string) reply {
	switch {
	case found == "":
		return valueReply(s.emptyValue)
	case s.defect != casFindsZero || s.applied%3 != 0:
		return valueReply(found)
	case s.emptyValue == "" || s.emptyValue == "null":
		return valueReply("0")
	}
	return valueReply(s.emptyValue)
}

// evaluateTransaction is [state.evaluate] for the steps of a TXN. Its answer lists them again, with the results of the reads.
func (s *state) evaluateTransaction(text string) (result reply, changes map[string]string) {
	var steps [][3]json.RawMessage
	exitOn(json.Unmarshal([]byte(text), &steps))

	changes = map[string]string{}
	for i, step := range steps {
		key, argument := string(step[1]), string(step[2])
		value := cmp.Or(changes[key], s.values[key])

		switch string(step[0]) {
		case `"r"`:
			steps[i][2] = json.RawMessage(cmp.Or(value, "null"))
		case `"w"`:
			changes[key] = argument
		case `"append"`:
			changes[key] = appendToList(value, argument)
		}
	}

	answer, err := json.Marshal(steps)
	exitOn(err)
	return valueReply(string(answer)), changes
}

// appendToList returns a JSON list with one more element. The empty string stands for the empty list.
func appendToList(list, element string) string {
	if list == "" {
		return "[" + element + "]"
	}
	return strings.TrimSuffix(list, "]") + "," + element + "]"
}

func valueReply(value string) reply {
	if value == "" {
		return replyAbsent
	}
	return reply("+VALUE " + value)
}
