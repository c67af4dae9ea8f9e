// Package maelstrom runs programs that were written for Maelstrom, unchanged.
//
// It is one more runtime for package harness. The nodes are child processes, and package network connects their
// standard input and output. Package workload supplies the clients. The run loop, the faults, the checkers and the
// report are the same as in every other run. [Run] records a run, and [Check] checks the run from its files.
package maelstrom

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"time"

	"senkei/harness"
	"senkei/harness/record/rundir"
	"senkei/history"
	"senkei/internal/maelstrom/network"
	"senkei/internal/maelstrom/workload"
)

// Settings holds the parameters of a run that are specific to Maelstrom. The other parameters are in
// harness.Test.
//
// Settings and record are stored in a run's maelstrom.json, so the JSON names must not change (see
// docs/compatibility.md).
type Settings struct {
	Program  string           `json:"program"`        // an absolute path
	Args     []string         `json:"args,omitempty"` // may have references to credentials; see [redact.ExportArgs]
	Workload workload.Options `json:"workload"`
	Latency  network.Latency  `json:"latency"`
	// Availability is the share of the operations that must succeed, from 0 to 1.
	Availability float64 `json:"availability"`
}

// The files that a Maelstrom run adds to the run directory of package harness.
const (
	recordFile  = "maelstrom.json"
	journalFile = "messages.jsonl"
	resultsFile = "results.edn"
	historyFile = "history.edn"
)

func pathOf(dir harness.Dir, name string) string { return filepath.Join(string(dir), name) }

// runRecord holds the Maelstrom-specific facts about a run, which Check needs in addition to the history. It is
// stored in recordFile. The settings are saved before the run starts, and the other fields are added when it ends.
type runRecord struct {
	Settings
	Messages network.Stats `json:"messages"`
	// Processes maps each client's name in the message journal, such as "c3", to its process in the history.
	Processes map[string]history.Process `json:"processes,omitempty"`
	// JournalOrigin is the offset between the clock of the message journal and the clock of the history.
	// Subtract it from a time in the journal to get the time in the history.
	JournalOrigin     time.Duration `json:"journal_origin"`
	JournalIsComplete bool          `json:"journal_is_complete"`
}

func (r runRecord) write(dir harness.Dir) error { return rundir.WriteJSON(pathOf(dir, recordFile), r) }

func readRecord(dir harness.Dir) (runRecord, error) {
	r, err := readRequired(pathOf(dir, recordFile), func(in io.Reader) (r runRecord, err error) {
		err = json.NewDecoder(in).Decode(&r)
		return r, err
	})
	if err != nil {
		return r, fmt.Errorf("read the settings of the run: %w", err)
	}
	return r, nil
}

// readRequired is [rundir.ReadFile] for a file that every run has, so that a run without it is damaged.
func readRequired[T any](path string, read func(io.Reader) (T, error)) (T, error) {
	value, err := rundir.ReadFile(path, read)
	if errors.Is(err, fs.ErrNotExist) {
		err = rundir.DamagedError{Err: err}
	}
	return value, err
}
