package rundir

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// jepsenHistories lists the files that may hold a Jepsen run's history, in order of preference. A
// run that crashed leaves only its log.
var jepsenHistories = []string{
	"history.edn", "history.edn.gz", "history.txt", "history.txt.gz", "jepsen.log", "jepsen.log.gz",
}

// Locate returns the history file for a path. The path may name the file itself, or the directory of a Senkei or Jepsen
// run. isRun is true only for a Senkei run, which has a workload and a result as well as a history.
func Locate(path string) (file string, isRun bool, err error) {
	info, err := os.Stat(path)
	if err != nil {
		return "", false, fmt.Errorf("%w; name a run directory such as store/latest, or a history file", err)
	}
	if !info.IsDir() {
		return path, false, nil
	}
	dir := Dir(path)
	for _, own := range []string{dir.Test(), dir.History()} {
		if _, err := os.Stat(own); err == nil {
			return dir.History(), true, nil
		}
	}
	for _, name := range jepsenHistories {
		file := filepath.Join(path, name)
		if info, err := os.Stat(file); err == nil && info.Size() > 0 {
			return file, false, nil
		}
	}
	for _, runs := range []string{"latest", "current", "*/test.json", "*/history.edn", "*/*/test.json",
		"*/*/history.edn"} {
		if found, err := filepath.Glob(filepath.Join(path, runs)); err == nil && len(found) > 0 {
			run := found[len(found)-1] // names are timestamps, so this is the newest
			if strings.Contains(runs, "*") {
				run = filepath.Dir(run)
			}
			return "", false, fmt.Errorf("%s is a folder of runs; name one of them, such as %s", path, run)
		}
	}
	return "", false,
		fmt.Errorf("%s is not a run: it has neither test.json (Senkei) nor history.edn (Jepsen); name the directory of a run, or a history file",
			path)
}
