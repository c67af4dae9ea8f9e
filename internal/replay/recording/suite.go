package recording

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"senkei/internal/base/checkout"
	"senkei/internal/base/yamlread"
	"senkei/internal/run/usage"
)

// This file finds the saved scenarios in folders. A regression test that is skipped by mistake would pass for ever, so a
// YAML file counts as a scenario unless it is plainly something else.

// A Suite lists saved scenarios that are replayed together.
type Suite struct {
	// Files holds at least one path. The files have not been checked, so [Open] may refuse some.
	Files []string
	// Ignored lists the paths in the folders that a user might expect to be replayed: other YAML and JSON files, runs,
	// and links to folders.
	Ignored []string
}

// IsSuite reports whether the operands of "senkei replay" are for [FindSuite], and not for [Open].
func IsSuite(operands []string) bool {
	if len(operands) != 1 {
		return true
	}
	_, err := strconv.ParseUint(operands[0], 10, 63)
	isSeed := err == nil
	return !isSeed && isFolder(operands[0]) && !isRunDir(operands[0])
}

// FindSuite returns the scenarios that the paths name, or hold at any depth. It does not look at hidden files and folders. Its
// errors are usage errors.
func FindSuite(paths []string) (Suite, error) {
	var s Suite
	for _, path := range paths {
		path = filepath.Clean(path)
		info, err := os.Stat(path)
		switch {
		case err != nil:
			return Suite{}, usage.Errorf("%w; name saved scenarios, or their folder", err)
		case info.IsDir() && isRunDir(path), !info.IsDir() && !IsScenarioName(path):
			return Suite{}, usage.Errorf("%s is no saved scenario; replay it by itself", path)
		case !info.IsDir():
			s.Files = append(s.Files, path)
			continue
		}

		before := len(s.Files)
		if err := s.addFolder(path); err != nil {
			return Suite{}, usage.Wrap(err)
		}
		if len(s.Files) == before {
			return Suite{}, usage.Errorf("%s is no run, and holds no saved scenario; `senkei replay RUN --save FILE` writes one", path)
		}
	}

	slices.Sort(s.Files)
	s.Files = slices.Compact(s.Files)
	return s, nil
}

func (s *Suite) addFolder(folder string) error {
	entries, err := os.ReadDir(folder)
	if err != nil {
		return err
	}

	for _, entry := range entries {
		path := filepath.Join(folder, entry.Name())
		switch {
		case strings.HasPrefix(entry.Name(), "."):
		case entry.IsDir() && !isRunDir(path):
			if err := s.addFolder(path); err != nil {
				return err
			}
		case isFolder(path): // a run, or a link that may lead in a circle
			s.Ignored = append(s.Ignored, path)
		case IsScenarioName(path) && !isOtherYAML(path):
			s.Files = append(s.Files, path)
		case IsScenarioName(path), filepath.Ext(path) == ".json":
			s.Ignored = append(s.Ignored, path)
		}
	}
	return nil
}

func isFolder(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// isRunDir reports whether dir holds a run or a plan, even a damaged one.
func isRunDir(dir string) bool {
	has := func(name string) bool { return checkout.IsFile(filepath.Join(dir, name)) }
	return slices.ContainsFunc(runFiles, has) || has(FailureFile) || has(PlanFile)
}

// isOtherYAML reports whether the file at path is one that may lie beside scenarios: a description, a compose file or a
// schedule.
func isOtherYAML(path string) bool {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || info.Size() > scenarioBytesMax {
		return false
	}
	text, err := os.ReadFile(path)
	if err != nil || strings.HasPrefix(string(text), ScenarioMark) {
		return false
	}

	var document any
	if yamlread.Unmarshal(text, &document) != nil {
		return false
	}
	fields, _ := document.(map[string]any)
	steps, _ := document.([]any)
	isStore := fields["system"] != nil || fields["like"] != nil || fields["services"] != nil
	return isStore && fields["failure"] == nil || len(steps) > 0
}
