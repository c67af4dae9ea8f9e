// Command democheck verifies the run that "make demo" leaves in a directory. The run's violation must be a stale read,
// served by a leader that a partition had cut off, and Porcupine must reject the history too.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"senkei/checker"
	"senkei/checker/violation"
	"senkei/history"
)

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: democheck RUN")
		os.Exit(2)
	}
	node, err := check(os.Args[1])
	if err != nil {
		fmt.Fprintln(os.Stderr, "demo:", err)
		os.Exit(1)
	}
	fmt.Printf("demo: found a stale read on %s, the leader that was cut off\n", node)
}

// check verifies that the run in dir found a stale read on a leader that was cut off. It returns that leader.
func check(dir string) (history.NodeID, error) {
	text, err := os.ReadFile(filepath.Join(dir, "result.json"))
	if err != nil {
		return "", err
	}
	var result struct {
		Checks    checker.Verdict
		Porcupine struct{ Rejected int }
	}
	if err := json.Unmarshal(text, &result); err != nil {
		return "", err
	}
	if result.Porcupine.Rejected == 0 {
		return "", errors.New("no key was rejected by both Porcupine and Senkei's checker")
	}
	core := checker.CoreOf(result.Checks.Evidence)
	if core == nil || core.Culprit.In.F != history.Read {
		return "", errors.New("the run shows no stale read")
	}
	read := core.Culprit
	for _, fault := range core.Faults {
		overlaps := fault.Start <= read.End && read.Start <= fault.End
		if fault.Kind != "partition" || !overlaps || !violation.Hits(fault, read.Node) {
			continue
		}
		leader, err := leaderAt(filepath.Join(dir, "history.jsonl"), fault.Start)
		if err != nil || leader == read.Node {
			return leader, err
		}
	}
	return "", fmt.Errorf("the stale read was on %s, which was not a leader that was cut off", read.Node)
}

// leaderAt returns the last leader that a history records up to the given time.
func leaderAt(path string, at time.Duration) (leader history.NodeID, err error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	for events := json.NewDecoder(file); events.More(); {
		var e struct {
			Time time.Duration
			F    string
			Node history.NodeID
		}
		if err := events.Decode(&e); err != nil {
			return "", err
		}
		if e.F == "leader" && e.Time <= at {
			leader = e.Node
		}
	}
	return leader, nil
}
