package local

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"senkei/harness/cluster/owner"
	"senkei/internal/base/processes"
)

// This file finds and kills orphans: processes of nodes whose harness has died. An orphan can be recognized
// in three ways:
//   - Its environment holds the run's name.
//   - The run's directory holds a record of it. A record includes the start time, so that an unrelated
//     process with a reused PID is never killed.
//   - It descends from one of the run's reapers, the helper processes that adopt daemons (see child.StartTree).

// Environment variables that mark the processes of a node.
const (
	envRun   = "SENKEI_RUN"   // the name of the run
	envOwner = "SENKEI_OWNER" // the identity of the run's harness; see owner.Self
)

// These files in a run's directory list processes, one per line, by PID and start time.
const (
	processesFile = ".processes" // programs and daemons
	reapersFile   = ".reapers"   // their reapers
)

// Orphan is a node's process that has outlived its run.
type Orphan struct {
	PID int
	Run string
}

// Orphans lists the node processes that dead runs have left behind. The given Reaper decides which runs count
// as dead. The list may lack processes that we have no permission to inspect.
//
// Most processes have their run's name in their environment, but programs such as Redis overwrite it. So
// Orphans also includes the PIDs saved in the run's directory, and the descendants of the run's reapers (the
// helper processes that adopt daemons).
func Orphans(judge *owner.Reaper) ([]Orphan, error) {
	table, err := processes.Look()
	if err != nil {
		return nil, fmt.Errorf("look for orphans: %w", err)
	}
	runs := map[int]string{}
	for _, p := range table.All() {
		if run, harness := runAndOwner(p.ID); harness != "" && judge.Condemns(run, harness) {
			runs[p.ID] = run
		}
	}
	dirs, err := deadRuns(judge)
	if err != nil {
		return nil, err
	}
	for _, dir := range dirs {
		found := readProcesses(dir.Path, processesFile)
		for _, reaper := range readProcesses(dir.Path, reapersFile) {
			found = append(found, descendants(table, reaper)...)
		}
		for _, m := range found {
			runs[m.ID] = dir.Run
		}
	}
	var orphans []Orphan
	for _, pid := range slices.Sorted(maps.Keys(runs)) {
		orphans = append(orphans, Orphan{PID: pid, Run: runs[pid]})
	}
	return orphans, nil
}

// deadRuns returns the directories of the runs that should be cleaned up, and whose harness has certainly
// exited.
//
// The second condition matters because a user can also ask to clean up a run whose harness we know nothing
// about. Such a run might come from another machine, and killing its PIDs here would hit unrelated processes.
func deadRuns(judge *owner.Reaper) ([]owner.Dir, error) {
	dirs, err := owner.Dirs()
	return slices.DeleteFunc(dirs, func(dir owner.Dir) bool {
		return !judge.Condemns(dir.Run, dir.Owner) || owner.Gone(dir.Owner) != nil
	}), err
}

// recordProcess records a process in the run's directory.
func recordProcess(dir string, pid int) error { return appendProcess(dir, processesFile, pid) }

// recordReaper saves the PID of the helper process under which a program runs (see child.StartTree). If the
// harness dies, [Heal] finds the program's processes by looking for that helper's descendants.
func recordReaper(dir string, pid int) error { return appendProcess(dir, reapersFile, pid) }

func appendProcess(dir, name string, pid int) error {
	m, lives := processes.Find(pid)
	if !lives {
		return nil
	}
	file, err := os.OpenFile(filepath.Join(dir, name), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(file, "%d %d\n", m.ID, m.Began)
	return errors.Join(err, file.Close())
}

// readProcesses reads a list of processes from the named file in a run's directory (processesFile or
// reapersFile). It returns the processes that are still running.
func readProcesses(dir, name string) []processes.Process {
	text, err := os.ReadFile(filepath.Join(dir, name))
	if err != nil { // nothing was started
		return nil
	}
	var all []processes.Process
	for line := range strings.Lines(string(text)) {
		var m processes.Process
		if _, err := fmt.Sscanf(line, "%d %d", &m.ID, &m.Began); err == nil && m.Lives() {
			all = append(all, m)
		}
	}
	return all
}

// runAndOwner returns the run's name and the harness's identity, as found in a process's environment. Both
// are empty if the process is not part of a node, has just exited or belongs to another user.
func runAndOwner(pid int) (run, harness string) {
	for _, v := range processes.Environ(pid) {
		switch name, value, _ := strings.Cut(v, "="); name {
		case envRun:
			run = value
		case envOwner:
			harness = value
		}
	}
	return run, harness
}

// Heal cleans up after the runs that judge selects. It kills the node processes that have outlived those
// runs, waits until the processes are gone, and removes the runs' data directories.
//
// It logs each killed process and each removed directory, and returns how many there were in total.
func Heal(ctx context.Context, judge *owner.Reaper, log func(string)) (int, error) {
	// Unmount the dead runs' disks first. A process that is blocked on such a disk cannot be killed until the
	// disk is unmounted.
	dead, _ := deadRuns(judge) // an error here recurs in the steps below, which report it
	for _, dir := range dead {
		_ = dir.Unmount()
	}
	orphans, err := Orphans(judge)
	healed := 0
	for _, o := range orphans {
		if e := killFamily(ctx, o.PID); e != nil {
			err = errors.Join(err, fmt.Errorf("kill process %d of run %s: %w", o.PID, o.Run, e))
			continue
		}
		healed++
		log(fmt.Sprintf("killed process %d of run %s", o.PID, o.Run))
	}
	err = errors.Join(err, killStragglers(ctx, judge))
	dirs, e := owner.Dirs()
	err = errors.Join(err, e)
	for _, dir := range dirs {
		if !judge.Condemns(dir.Run, dir.Owner) {
			continue
		}
		if e := dir.Remove(); e != nil {
			err = errors.Join(err, e)
			continue
		}
		healed++
		log("removed " + dir.Path)
	}
	return healed, err
}

// killStragglers kills any processes of dead runs that [Heal] missed in its first pass. Heal misses a process
// that is forked after the scan, just before its parent is killed.
//
// Every program runs under a helper process, which adopts such children and exits only when none are left (see
// child.StartTree). So killStragglers kills each helper's descendants until the helper exits.
func killStragglers(ctx context.Context, judge *owner.Reaper) error {
	dirs, err := deadRuns(judge)
	for _, dir := range dirs {
		for _, reaper := range readProcesses(dir.Path, reapersFile) {
			if e := killDescendants(ctx, reaper); e != nil {
				err = errors.Join(err, fmt.Errorf("kill the processes of run %s: %w", dir.Run, e))
			}
		}
	}
	return err
}
