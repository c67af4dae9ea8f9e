package main

import (
	"bufio"
	"encoding/json"
	"os"
)

// A record is one line of the write-ahead log. Its entries replace those from the index From on.
type record struct {
	Term, VotedFor, From int
	Entries              []entry
}

// load restores the node's term, vote and log from the current folder.
func (n *node) load() {
	var err error
	n.wal, err = os.OpenFile("wal", os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o644)
	exitOn(err)

	var intactBytes int64
	for lines := bufio.NewReaderSize(n.wal, 1<<16); ; {
		var r record
		line, err := lines.ReadBytes('\n')
		if err != nil || json.Unmarshal(line, &r) != nil {
			break
		}
		n.term, n.votedFor = r.Term, r.VotedFor
		n.log = append(n.log[:r.From], r.Entries...)
		intactBytes += int64(len(line))
	}
	n.loaded = n.lastIndex()

	// A crash may have torn the last record, or left it unsynced.
	exitOn(n.wal.Truncate(intactBytes))
	exitOn(n.wal.Sync())
	syncFolder()
}

// syncFolder makes the names in the current folder durable.
func syncFolder() {
	folder, err := os.Open(".")
	exitOn(err)
	exitOn(folder.Sync())
	exitOn(folder.Close())
}

// save makes the term, the vote and the entries from the given index on durable.
func (n *node) save(from int) {
	if n.defect == noDisk {
		return
	}
	exitOn(json.NewEncoder(n.wal).Encode(record{n.term, n.votedFor, from, n.log[from:]}))
	exitOn(n.wal.Sync())
}
