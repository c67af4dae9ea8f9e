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
	"senkei/harness/cluster/processes"
)

// Every node has these in its environment.
const (
	envRun   = "SENKEI_RUN"   // the name of the run
	envOwner = "SENKEI_OWNER" // owner.Self of its harness
)

// processesFile is in the directory of a run once something was started.
const processesFile = ".processes"

// Orphan is a node, still running, of a run that is over.
type Orphan struct {
	PID int
	Run string
}

// Orphans lists the orphans among those processes that this user may inspect: those that have
// the environment of a node, and those that a dead run has noted. The former are found however
// early their harness died; but a program, such as Redis, may overwrite its environment.
func Orphans(judge *owner.Judge) ([]Orphan, error) {
	around, err := processes.Look()
	if err != nil {
		return nil, fmt.Errorf("look for orphans: %w", err)
	}
	runs := map[int]string{}
	for _, p := range around.All() {
		if run, harness := belongs(p.ID); harness != "" && judge.Condemns(run, harness) {
			runs[p.ID] = run
		}
	}
	dirs, err := owner.Dirs()
	if err != nil {
		return nil, err
	}
	for _, dir := range dirs {
		if !judge.Condemns(dir.Run, dir.Owner) || owner.Gone(dir.Owner) != nil {
			continue // the process ids may be from another machine
		}
		for _, m := range noted(dir.Path) {
			runs[m.ID] = dir.Run
		}
	}
	var orphans []Orphan
	for _, pid := range slices.Sorted(maps.Keys(runs)) {
		orphans = append(orphans, Orphan{PID: pid, Run: runs[pid]})
	}
	return orphans, nil
}

// note adds a process that was started to the list of a run.
func note(dir string, pid int) error {
	m, lives := processes.Find(pid)
	if !lives {
		return nil
	}
	file, err := os.OpenFile(filepath.Join(dir, processesFile), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(file, "%d %d\n", m.ID, m.Began)
	return errors.Join(err, file.Close())
}

// noted returns those processes of a run's list that live.
func noted(dir string) []processes.Process {
	text, err := os.ReadFile(filepath.Join(dir, processesFile))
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

// belongs returns the run of a node and its harness, and nothing for other processes. One that has just
// ended, or belongs to somebody else, shows no environment.
func belongs(pid int) (run, harness string) {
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

// Heal kills all orphans, waits until they are gone and removes the data directories
// of dead runs. It returns how many processes and directories that were, and tells
// log of each.
func Heal(ctx context.Context, judge *owner.Judge, log func(string)) (int, error) {
	orphans, err := Orphans(judge)
	healed := 0
	for _, o := range orphans {
		if e := o.kill(ctx); e != nil {
			err = errors.Join(err, fmt.Errorf("kill process %d of run %s: %w", o.PID, o.Run, e))
			continue
		}
		healed++
		log(fmt.Sprintf("killed process %d of run %s", o.PID, o.Run))
	}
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

// kill ends the orphan and all that descend from it, and waits until they are gone.
func (o Orphan) kill(ctx context.Context) error {
	all, err := processes.Family(o.PID)
	if err != nil {
		return err
	}
	if err := processes.SignalAll(all, processes.Kill); err != nil {
		return err
	}
	return awaitEnd(ctx, all)
}
