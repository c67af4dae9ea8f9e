package service

import (
	"math/rand/v2"

	"senkei/history"
	"senkei/internal/maelstrom/protocol"
)

// The seq-kv service deliberately answers some reads from an older version of its data. statesKept is how many
// recent versions it can choose from, including the newest.
const statesKept = 32

// sequential implements the service seq-kv. It is a sequentially consistent store that deliberately serves
// stale data.
//
// For each request, the store picks one of its recent states at random. A sender never goes back in time:
// after seeing version 7, it gets version 7 or later. A request that changes nothing, such as a read, is
// answered from the chosen state. Any other request runs on the newest state.
type sequential struct {
	rng     *rand.Rand
	newest  table
	version int            // the version number of the newest state
	undo    []overwritten  // the latest changes, oldest first; the last one led to the newest state
	seen    map[string]int // by sender: the version of the last state that it saw
}

// overwritten is an entry of the undo log. It holds the cell that a key had before a change.
type overwritten struct {
	key  history.Value
	cell cell
}

func (s *sequential) Handle(m protocol.Message, body protocol.Body) protocol.Fields {
	r, err := parseRequest(m, body)
	if err != nil {
		return err.Fields()
	}
	oldest := max(s.seen[m.Src], s.version-len(s.undo))
	version := oldest + s.rng.IntN(s.version-oldest+1)
	past := s.cellAt(version, r.key)
	if reply, next, _ := r.apply(past); next.equals(past) {
		s.seen[m.Src] = version
		return reply
	}
	current := s.newest.cells[r.key]
	reply, next, wrote := r.apply(current)
	if wrote {
		s.newest.put(r.key, next)
	}
	s.undo = append(s.undo, overwritten{r.key, current})
	if len(s.undo) == statesKept {
		s.undo = s.undo[1:]
	}
	s.version++
	s.seen[m.Src] = s.version
	return reply
}

// cellAt returns the value, if any, that a key had in the given version of the store. Only the latest
// statesKept versions are available.
func (s *sequential) cellAt(version int, key history.Value) cell {
	for _, later := range s.undo[len(s.undo)-(s.version-version):] {
		if later.key == key {
			return later.cell
		}
	}
	return s.newest.cells[key]
}

func (s *sequential) Bytes() int {
	sum := s.newest.bytes
	for _, u := range s.undo {
		sum += len(u.key) + u.cell.bytes()
	}
	return sum
}
