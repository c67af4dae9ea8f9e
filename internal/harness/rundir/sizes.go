package rundir

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Sizes returns the sizes of the files on which a verdict rests, by their paths within d. It leaves out empty files.
func (d Dir) Sizes() map[string]int64 {
	paths := []string{d.History(), d.Probe(), d.Observations(), d.Replicas(), d.Schedule()}
	logs, _ := os.ReadDir(d.NodeLogs()) // not every runtime has logs
	for _, log := range logs {
		paths = append(paths, filepath.Join(d.NodeLogs(), log.Name()))
	}

	sizes := map[string]int64{}
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() && info.Size() > 0 {
			name, _ := filepath.Rel(string(d), path) // each path lies within d
			sizes[filepath.ToSlash(name)] = info.Size()
		}
	}
	return sizes
}

// CheckSizes returns an error if a file is missing, or shorter than [Dir.Sizes] once said. A history that has been
// compressed or unpacked since is accepted.
func (d Dir) CheckSizes(recorded map[string]int64) error {
	sizes := d.Sizes()
	for _, name := range slices.Sorted(maps.Keys(recorded)) {
		isRepacked := sizes[name] == 0 && sizes[name+zstdSuffix]+sizes[strings.TrimSuffix(name, zstdSuffix)] > 0
		if sizes[name] < recorded[name] && !isRepacked {
			problem := fmt.Sprintf("has %d of its %d bytes", sizes[name], recorded[name])
			if _, err := os.Stat(filepath.Join(string(d), name)); os.IsNotExist(err) {
				problem = "is missing"
			}
			return fmt.Errorf("the files of the run in %s are incomplete: %s %s; copy the whole directory again", d, name, problem)
		}
	}
	return nil
}
