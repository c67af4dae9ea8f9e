package main

import "hash/crc32"

// A command is GET, SET, CAS or DEL. The zero command does nothing. An empty Expect stands for a missing key.
type command struct {
	Op, Key, Value, Expect string `json:",omitempty"`
}

// state is the result of the log up to the index applied.
type state struct {
	values   map[string]string
	applied  int
	checksum uint32 // of every command's key, and its value afterwards
}

func newState() state {
	return state{values: map[string]string{}}
}

func (s *state) read(key string) reply {
	if value, ok := s.values[key]; ok {
		return reply("+VALUE " + value)
	}
	return replyAbsent
}

// apply carries out the command of the next entry.
func (s *state) apply(c command) reply {
	result := replyOK
	switch {
	case c.Op == "SET", c.Op == "CAS" && s.values[c.Key] == c.Expect:
		s.values[c.Key] = c.Value
	case c.Op == "DEL":
		delete(s.values, c.Key)
	default:
		result = s.read(c.Key)
	}

	s.applied++
	s.checksum = crc32.Update(s.checksum, crc32.IEEETable, []byte(c.Key+"="+s.values[c.Key]))
	return result
}
