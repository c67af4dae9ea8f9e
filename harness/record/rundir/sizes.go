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

// CheckSizes returns a [DamagedError] if a file is missing, or shorter than [Dir.Sizes] once said. A history that has
// been compressed or unpacked since is accepted.
func (d Dir) CheckSizes(recorded map[string]int64) error {
	sizes := d.Sizes()
	for _, name := range slices.Sorted(maps.Keys(recorded)) {
		isRepacked := sizes[name] == 0 && sizes[name+zstdSuffix]+sizes[strings.TrimSuffix(name, zstdSuffix)] > 0
		if isRepacked || recorded[name] == 0 {
			continue
		}

		if damage := describeDamage(filepath.Join(string(d), name), sizes[name], recorded[name]); damage != "" {
			return DamagedError{
				fmt.Errorf("the files of the run in %s are incomplete: %s %s; copy the whole directory again", d, name, damage),
			}
		}
	}
	return nil
}

// describeDamage says how the file at path, which has the given size, falls short of the recorded one. It returns "" if
// it does not.
func describeDamage(path string, size, recorded int64) string {
	switch _, err := os.Stat(path); {
	case os.IsNotExist(err):
		return "is missing"
	case size < recorded:
		return fmt.Sprintf("has %d of its %d bytes", size, recorded)
	case filepath.Ext(path) == ".jsonl" && isZeroAt(path, size-1):
		// An interrupted copy may have reserved the whole size. Readers would take the zeros for a line that was cut off.
		return "ends in zeros"
	}
	return ""
}

func isZeroAt(path string, offset int64) bool {
	file, err := os.Open(path)
	if err != nil {
		return false // its reader will report that
	}
	defer file.Close()

	var found [1]byte
	_, err = file.ReadAt(found[:], offset)
	return err == nil && found[0] == 0
}

// CheckSizesOf is [Dir.CheckSizes] for a caller that reads only the files at the given paths.
func (d Dir) CheckSizesOf(recorded map[string]int64, paths ...string) error {
	needed := map[string]int64{}
	for _, path := range paths {
		name := strings.TrimSuffix(filepath.Base(path), zstdSuffix)
		needed[name] = recorded[name]
		needed[name+zstdSuffix] = recorded[name+zstdSuffix]
	}
	return d.CheckSizes(needed)
}
