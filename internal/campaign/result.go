package campaign

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"time"

	"senkei/harness/record/signature"
)

// Result holds the outcomes of some of a campaign's shards, from a single shard up to all of them.
type Result struct {
	Format   int    `json:"format"` // always formatVersion
	Campaign string `json:"campaign"`
	ID       string `json:"id"`      // see Campaign.ID
	Version  string `json:"version"` // the version of Senkei that ran the shards
	Shards   int    `json:"shards"`  // number of shards in the whole campaign
	Done     []Done `json:"done"`    // sorted by number, without duplicates
}

// formatVersion is the version of the JSON format of results. Raise it whenever the meaning of a result
// changes. ReadResult must keep reading the results that earlier releases wrote (see docs/compatibility.md),
// so the JSON names in this file cannot change.
const formatVersion = 1

// NewResult returns an empty result for c.
func NewResult(c Campaign, version string) Result {
	return Result{Format: formatVersion, Campaign: c.Name, ID: c.ID(), Version: version, Shards: c.shardCount()}
}

// Done is the outcome of one completed shard.
type Done struct {
	Facts
	Cost
	// A list of hashes, one for each distinct outcome that has been reported for this shard. The list is sorted,
	// and only the first few hashes are kept.
	//
	// A shard may run more than once, but a simulation should give the same outcome every time. So a second hash
	// means that the simulation is nondeterministic, or that someone submitted a wrong result.
	OutcomeHashes []string `json:"told,omitempty"`
}

// Facts is the deterministic part of a shard's outcome: running the shard again, on any machine, gives the
// same Facts.
//
// The exception is a shard that tests real nodes, whose outcome can vary. Such a shard has the Live field
// set.
type Facts struct {
	Number int    `json:"number"` // the shard's number, counted from 1
	Part   string `json:"part"`   // section of the campaign, such as one simulation
	Live   bool   `json:"live,omitempty"`
	Canary bool   `json:"canary,omitempty"`
	Bug    string `json:"bug,omitempty"`
	Runs   int    `json:"runs"`
	// Failed counts the runs that found a violation. Unknown counts the runs that reached no verdict.
	Failed  int    `json:"failed,omitempty"`
	Unknown int    `json:"unknown,omitempty"`
	Digest  uint64 `json:"digest,string"` // checksum of all runs; summing it over shards gives their joint checksum
	// The position of the first failed run among the shard's runs, counted from 1. It is 0 if no run failed.
	First int `json:"first,omitempty"`

	Operations int            `json:"operations"`
	OK         int            `json:"ok"`
	Events     int            `json:"events,omitempty"`
	Faults     map[string]int `json:"faults,omitempty"` // faults applied, by kind
	// Marks counts how often the runs reached each coverage mark, a rare situation in the node's code (see
	// package marks). Marks that were never reached are left out.
	Marks    map[string]uint64 `json:"marks,omitempty"`
	Findings []Finding         `json:"findings,omitempty"` // one per group, sorted by key

	// Inconclusive counts those of the Unknown runs that showed nothing wrong, but in which too little succeeded.
	Inconclusive int `json:"starved,omitempty"`
	// Combinations breaks Runs and Inconclusive down by matrix.Cell.Combination, in a shard of real runs. Only the seeds
	// of one combination can make up for each other, and they may be spread over many shards.
	Combinations map[string]SeedCounts `json:"combinations,omitempty"`
}

// SeedCounts counts a shard's runs of one combination.
type SeedCounts struct {
	Runs         int `json:"runs"`
	Inconclusive int `json:"starved,omitempty"`
}

// Cost is the part of a shard's outcome that may differ each time the shard runs, such as its timings.
type Cost struct {
	Began time.Time     `json:"began"`
	Took  time.Duration `json:"took"` // wall time, nanoseconds
	CPU   time.Duration `json:"cpu"`  // processor time of all processes, nanoseconds
	// Inputs is a fingerprint of the binaries and files under test, computed on the machine that ran the tests.
	// If those files change, the fingerprint no longer matches, and the saved result is not reused.
	Inputs string `json:"inputs,omitempty"`
	// A map from each finding's key (Finding.Key) to a folder that holds a saved example of the failure. The
	// folders are on the machine that ran the shard.
	Kept map[string]string `json:"kept,omitempty"`
	// The error messages of earlier attempts to run this shard, if it had to be retried. Only the senkei process
	// that collects the results knows about retries, so that process fills in the list.
	Broken []string `json:"broken,omitempty"`
	// Warnings holds the notes of the runs that passed or were inconclusive, each with its number of runs.
	Warnings map[string]int `json:"warnings,omitempty"`
}

// Finding describes a group of similar failures. They failed the same check, in the same part of the campaign
// (such as one simulation), and they have the same shape.
//
// A shape summarizes the operations and faults that trigger a failure, such as "read, write under partition".
// Senkei works it out after shrinking the run to a small case that still fails.
type Finding struct {
	Finder string   `json:"finder"` // the check that failed: a property or an invariant
	Shape  string   `json:"shape"`  // see simulation.Shape; NotShrunk if the plan was not shrunk
	Place  string   `json:"place"`  // where in the campaign, such as Simulation.Place
	Text   string   `json:"text"`   // one-sentence description of the failure
	Runs   int      `json:"runs"`   // runs known to belong to this group
	Seeds  []uint64 `json:"seeds,omitempty"`
	Replay string   `json:"replay,omitempty"` // the command that replays the first seed
	// Plan is the smallest plan known to fail this way, in the format of failure.json.
	Plan json.RawMessage `json:"plan,omitempty"`
	// Failures lists the signatures that each of the runs had. Results of earlier releases lack it.
	Failures signature.Failures `json:"failures,omitempty"`
}

// NotShrunk is a placeholder for Finding.Shape, which normally summarizes the operations and faults that
// trigger a failure. It is used if the failing run was not shrunk to a small case, so that the trigger is
// unknown.
const NotShrunk = "not shrunk"

// Key returns the string by which findings are deduplicated. Two findings with the same key probably show the
// same bug, so they are merged and reported as one.
func (f Finding) Key() string {
	if len(f.Failures) == 0 {
		return f.unsignedKey()
	}
	return f.unsignedKey() + " | " + truncateName(f.Failures.First().String())
}

func (f Finding) unsignedKey() string { return f.Finder + " | " + f.Shape + " | " + f.Place }

// shardKey also tells findings apart by their further failures, which decide whether their runs are known.
func (f Finding) shardKey() string {
	key := f.Key()
	for _, failure := range f.Failures {
		key += "\n" + failure.Entry()
	}
	return key
}

// Name returns a short hexadecimal hash of Key, for use in file names and identifiers.
func (f Finding) Name() string {
	sum := sha256.Sum256([]byte(f.Key()))
	return hex.EncodeToString(sum[:6])
}

// Exit codes of the process that runs a shard: 0 for no violation, 1 for a violation, and 2 for no verdict. A
// single test run uses the same three codes.
const (
	ExitValid   = 0
	ExitFinding = 1
	ExitUnknown = 2
	ExitUsage   = 254 // the process that was to run the shard rejected the campaign
)

// ExitCode returns the exit code for the process that runs the shard.
//
// The canary shard is a self-test that must find an injected bug. It exits with ExitValid if it finds the
// bug, and with ExitUnknown otherwise.
func (f Facts) ExitCode() int {
	return Result{Done: []Done{{Facts: f}}}.Tally(nil, 0).ExitCode()
}

// digest returns a short hash of the facts. Merge compares these hashes to detect conflicting reports for a shard.
func (f Facts) digest() string {
	sum := sha256.Sum256(encode(f))
	return hex.EncodeToString(sum[:8])
}

func encode(v any) []byte {
	text, err := json.Marshal(v)
	if err != nil {
		panic(fmt.Sprintf("campaign: write: %v", err)) // numbers, strings and parsed JSON always marshal
	}
	return text
}

// Write writes the result as one line of JSON. Equal results give equal bytes.
func (r Result) Write(w io.Writer) error {
	_, err := w.Write(append(encode(r), '\n'))
	return err
}
