package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"os"
	"sync"
)

// stored is a node's copy of a register. The zero value represents a register that was never written.
//
// Its JSON form is both a line of the node's data file and the body of a message between nodes. After a change to a
// JSON name, that field of existing data would silently read as zero.
type stored struct {
	Key     string `json:"key,omitempty"` // set when the copy is stored
	Counter uint64 `json:"counter"`       // a higher counter is newer
	Writer  string `json:"writer"`        // breaks ties between equal counters
	Value   string `json:"value"`
}

func (c stored) olderThan(other stored) bool {
	return cmp.Or(cmp.Compare(c.Counter, other.Counter), cmp.Compare(c.Writer, other.Writer)) < 0
}

// copies holds a node's copies of all registers, in memory and in an append-only file. Each update is
// appended to the file as one line, and synced before the update is acknowledged.
type copies struct {
	mu    sync.Mutex
	file  *os.File
	byKey map[string]stored
}

// open loads this node's copies of the registers from a file, which has one line per update. If a crash left
// the last line incomplete, open discards it. That is safe because the update was never acknowledged.
func open(path string) (*copies, error) {
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	all := &copies{file: file, byKey: map[string]stored{}}
	lines := json.NewDecoder(file)
	for {
		whole := lines.InputOffset()
		var c stored
		if err := lines.Decode(&c); errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			if _, err := file.Seek(whole, io.SeekStart); err != nil {
				return nil, err
			}
			return all, file.Truncate(whole)
		} else if err != nil {
			return nil, err
		}
		all.byKey[c.Key] = c
	}
}

func (all *copies) get(key string) stored {
	all.mu.Lock()
	defer all.mu.Unlock()
	return all.byKey[key]
}

// put stores c under key, unless the node already has a copy that is at least as new.
func (all *copies) put(key string, c stored) error {
	all.mu.Lock()
	defer all.mu.Unlock()
	if !all.byKey[key].olderThan(c) {
		return nil
	}
	c.Key = key
	line, err := json.Marshal(c)
	if err != nil {
		return err
	}
	if _, err := all.file.Write(append(line, '\n')); err != nil {
		return err
	}
	if err := all.file.Sync(); err != nil {
		return err
	}
	all.byKey[key] = c
	return nil
}
