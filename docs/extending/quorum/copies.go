package main

import (
	"bytes"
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
	size  int64 // of the complete lines
	byKey map[string]stored
}

// open loads this node's copies of the registers from a file, which has one line per update. If a crash left
// the last line incomplete, or zeros in its place, open discards it. That is safe because the update was never
// acknowledged.
func open(path string) (*copies, error) {
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	text, err := io.ReadAll(file)
	if err != nil {
		return nil, err
	}
	text = text[:bytes.LastIndexByte(text, '\n')+1]
	all := &copies{file: file, size: int64(len(text)), byKey: map[string]stored{}}
	for lines := json.NewDecoder(bytes.NewReader(text)); lines.More(); {
		var c stored
		if err := lines.Decode(&c); err != nil {
			return nil, err
		}
		all.byKey[c.Key] = c
	}
	return all, errors.Join(file.Truncate(all.size), file.Sync())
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
	n, err := all.file.WriteAt(append(line, '\n'), all.size)
	if err != nil {
		return err
	}
	all.size += int64(n)
	if err := all.file.Sync(); err != nil {
		return err
	}
	all.byKey[key] = c
	return nil
}
