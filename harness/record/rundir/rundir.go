// Package rundir defines the layout of a run directory, and reads and writes its files.
//
// The directory is the only interface between running a test and judging it. Its file names are a stored
// format: later versions of Senkei, and users' scripts, rely on them.
package rundir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"senkei/harness/record/nodedata"
	"senkei/history"
)

// Dir is the path of a run directory. Most of its methods are named after a file, and return that file's path whether
// or not the file exists.
type Dir string

// Create creates the run directory <store>/<name>/<time>, and points the link <store>/latest to it.
func Create(store, name string, now time.Time) (Dir, error) {
	dir, err := claim(filepath.Join(store, name), now)
	if err == nil {
		err = os.Mkdir(dir.NodeLogs(), 0o755)
	}
	if err != nil {
		return "", fmt.Errorf("create the run directory: %w", err)
	}
	if err := dir.MarkLatest(store); err != nil {
		return "", err
	}
	return dir, nil
}

// nameLayout formats the time after which a run's directory is named.
const nameLayout = "20060102T150405.000Z"

// claim creates a new directory in parent, named after now. If another run has that name, it takes the next millisecond.
func claim(parent string, now time.Time) (Dir, error) {
	if err := os.MkdirAll(parent, 0o755); err != nil {
		return "", err
	}
	for ; ; now = now.Add(time.Millisecond) {
		path := filepath.Join(parent, now.UTC().Format(nameLayout))
		if err := os.Mkdir(path, 0o755); !errors.Is(err, fs.ErrExist) {
			return Dir(path), err
		}
	}
}

// MarkLatest points the link <store>/latest to d, which must be inside the directory store.
func (d Dir) MarkLatest(store string) error {
	latest := filepath.Join(store, "latest")
	if info, err := os.Lstat(latest); err == nil && (info.Mode().Type() != linkType || !leadsToRun(latest)) {
		return fmt.Errorf("%s is not a link to a run; move it away, or choose another store", latest)
	}
	folder, err := filepath.Rel(store, string(d))
	if err == nil {
		err = link(latest, folder)
	}
	if err != nil {
		return fmt.Errorf("point %s to the run: %w", latest, err)
	}
	return nil
}

// leadsToRun reports whether a link may be one of MarkLatest's: it leads to a run, or to one that has been removed.
func leadsToRun(link string) bool {
	target, err := os.Readlink(link)
	if err != nil {
		return errors.Is(err, fs.ErrNotExist) // another process is replacing it
	}
	if _, err := time.Parse(nameLayout, filepath.Base(target)); err == nil {
		return true // the run may not have written a file yet
	}

	if !filepath.IsAbs(target) {
		target = filepath.Join(filepath.Dir(link), target)
	}
	exists := func(path string) bool {
		_, err := os.Stat(path)
		return err == nil
	}
	return !exists(target) || exists(Dir(target).Test()) || exists(Dir(target).Plan())
}

func (d Dir) join(name string) string { return filepath.Join(string(d), name) }

// Test returns the path of the file that holds the run's parameters and says how the run ended.
func (d Dir) Test() string { return d.join("test.json") }

// Result returns the path of the file that holds the latest verdict.
func (d Dir) Result() string { return d.join("result.json") }

// Schedule returns the path of the file that lists the faults as they were actually applied.
func (d Dir) Schedule() string { return d.join("schedule.yaml") }

// Observations returns the path of the file that holds the nodes' replies to status polls.
func (d Dir) Observations() string { return d.join("observations.jsonl") }

// Evidence returns the path of the file that logs the probes which confirmed that each fault was really
// injected or healed.
func (d Dir) Evidence() string { return d.join("evidence.jsonl") }

// Probe returns the path of the file that holds the operations after the final reads, in the format of a history.
func (d Dir) Probe() string { return d.join("probe.jsonl") }

// Diagnosis returns the path of the result of "senkei why".
func (d Dir) Diagnosis() string { return d.join("why.json") }

// PowerCuts returns the path of the file that says what each power cut took.
func (d Dir) PowerCuts() string { return d.join("power-cuts.jsonl") }

// Masks returns the path of the file that says where the nodes' logs hold secrets.
func (d Dir) Masks() string { return d.join("masks.json") }

// Requests returns the path of the directory that holds the raw requests and replies.
func (d Dir) Requests() string { return d.join("requests") }

// LogTimes returns the path of the file that says when the nodes' logs grew.
func (d Dir) LogTimes() string { return d.join("log-times.jsonl") }

// TimelineLog returns the path of the file that merges the logs, faults and operations of a failed run.
func (d Dir) TimelineLog() string { return d.join("timeline.log") }

// Replicas returns the path of the file that holds the index and hash that the replicas reported over time.
func (d Dir) Replicas() string { return d.join("replicas.jsonl") }

// Noticed returns the path of the log of violations that were found early, while the run was in progress. The
// final verdict does not use this file.
func (d Dir) Noticed() string { return d.join("noticed.jsonl") }

// Trace returns the path of the file that holds the network messages of a simulated run.
func (d Dir) Trace() string { return d.join("trace.json") }

// Plan returns the path of the file that holds a failed simulation's plan, from which the simulation can be
// replayed.
func (d Dir) Plan() string { return d.join("failure.json") }

// Simulation returns the path of the file from which the simulation of a Go store can be replayed.
func (d Dir) Simulation() string { return d.join("simulation.json") }

// MergedLog returns the path of the file that merges the nodes' logs of such a simulation.
func (d Dir) MergedLog() string { return d.join("merged.log") }

// Replays returns the path of the file that counts how often the run was replayed, and how many of the
// replays reproduced its violation.
func (d Dir) Replays() string { return d.join("replays.json") }

// Shrunk describes the smallest run that shrinking has made of this one.
func (d Dir) Shrunk() string { return d.join("shrunk.txt") }

// Report returns the path of the HTML report.
func (d Dir) Report() string { return d.join("report.html") }

// BugReport returns the path of the Markdown text that describes the violation of an invalid run.
func (d Dir) BugReport() string { return d.join("bug-report.md") }

// Timeline returns the path of the page that shows one key's operations in Porcupine's visualizer.
func (d Dir) Timeline() string { return d.join("timeline.html") }

// Disputed returns the path of the history of the keys on which Porcupine and Senkei's checker disagree.
func (d Dir) Disputed() string { return d.join("disputed.jsonl") }

// NodeLogs returns the path of the directory that holds the nodes' logs.
func (d Dir) NodeLogs() string { return d.join("nodes") }

// NodeLog returns the path of one node's log.
func (d Dir) NodeLog(n history.NodeID) string { return filepath.Join(d.NodeLogs(), string(n)+".log") }

// NodeAssertions returns the path of the file that holds the assertions which node n reported with the
// Antithesis SDK.
func (d Dir) NodeAssertions(n history.NodeID) string {
	return filepath.Join(d.NodeLogs(), string(n)+".assertions.jsonl")
}

// History returns the path of the recorded history. A .zst suffix means that it is compressed.
func (d Dir) History() string {
	plain := d.join("history.jsonl")
	if _, err := os.Stat(plain + zstdSuffix); err == nil {
		return plain + zstdSuffix
	}
	return plain
}

const zstdSuffix = ".zst"

// LinkedFiles returns the names of the existing files that the report links to.
func (d Dir) LinkedFiles() (names []string) {
	paths := []string{
		d.Timeline(), d.History(), d.Probe(), d.Observations(), d.Replicas(), d.Evidence(), d.Schedule(), d.Trace(), d.Plan(),
		d.MergedLog(), d.PowerCuts(), d.Disputed(),
	}
	for _, path := range paths {
		if _, err := os.Stat(path); err == nil {
			names = append(names, filepath.Base(path))
		}
	}
	return names
}

// EvidenceFiles returns the existing files in which to look for the cause of a failure, as relative paths with slashes.
func (d Dir) EvidenceFiles() (names []string) {
	patterns := []string{filepath.Base(d.TimelineLog()), "nodes/*.log", "clients.log", "workload.log", nodedata.Readme}
	for _, pattern := range patterns {
		found, _ := fs.Glob(os.DirFS(string(d)), pattern) // the patterns are valid
		names = append(names, found...)
	}
	return names
}
