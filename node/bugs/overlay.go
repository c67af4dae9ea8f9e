package bugs

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/bluekeyes/go-gitdiff/gitdiff"
)

// Overlay writes into dir a patched copy of each file that the bug changes in the source
// tree at root, and a file for go build -overlay that puts them in place; it returns the
// path of the latter. Of Every it writes copies that hold all bugs. A patch that does not apply
// is an error that names the place.
func Overlay(root, name, dir string) (string, error) {
	all, err := All()
	if err != nil {
		return "", err
	}
	if name != Every {
		bug, err := Get(name)
		if err != nil {
			return "", err
		}
		all = []Bug{bug}
	}
	if root, err = filepath.Abs(root); err != nil {
		return "", err
	}
	if dir, err = filepath.Abs(dir); err != nil {
		return "", err
	}
	versions := map[string][]version{} // by the path below root
	for i, bug := range all {
		for _, f := range bug.files {
			text, err := bug.patch(f, filepath.Join(root, filepath.FromSlash(f.OldName)))
			if err != nil {
				return "", err
			}
			versions[f.OldName] = append(versions[f.OldName], version{i + 1, bug.Name, text})
		}
	}
	replace := map[string]string{}
	for file, of := range versions {
		path, text := filepath.Join(root, filepath.FromSlash(file)), of[0].text
		if name == Every {
			if text, err = combined(path, of); err != nil {
				return "", err
			}
		}
		replace[path] = filepath.Join(dir, strings.ReplaceAll(file, "/", "_"))
		if err := os.WriteFile(replace[path], text, 0o644); err != nil {
			return "", err
		}
	}
	overlay, err := json.MarshalIndent(map[string]any{"Replace": replace}, "", "  ")
	if err != nil {
		return "", err
	}
	path := filepath.Join(dir, "overlay.json")
	return path, os.WriteFile(path, overlay, 0o644)
}

// combined reads a file and combines it with its versions.
func combined(path string, of []version) ([]byte, error) {
	original, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	return combine(path, original, of)
}

func (b Bug) patch(f *gitdiff.File, path string) ([]byte, error) {
	source, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("apply the patch %s: %w", b.Name, err)
	}
	if err := locate(f.TextFragments, string(source)); err != nil {
		return nil, fmt.Errorf("apply the patch %s to %s: %w", b.Name, f.OldName, err)
	}
	var patched bytes.Buffer
	if err := gitdiff.Apply(&patched, bytes.NewReader(source), f); err != nil {
		return nil, fmt.Errorf("apply the patch %s to %s: %w", b.Name, f.OldName, err)
	}
	return patched.Bytes(), nil
}

// locate points every hunk to where its old lines stand in the source. They must stand
// there exactly once; the line numbers of the patch do not matter, so that a change
// elsewhere in the file does no harm.
func locate(hunks []*gitdiff.TextFragment, source string) error {
	// With a line end in front, every line begins after one.
	source = "\n" + source
	for i, hunk := range hunks {
		old := "\n"
		for _, line := range hunk.Lines {
			if line.Old() {
				old += line.Line
			}
		}
		if hunk.OldLines == 0 {
			return fmt.Errorf("hunk %d (%s) has no line to recognise its place by", i+1, hunk.Header())
		}
		// Counting overlapping matches too, since each is a place.
		at, places := 0, 0
		for from := range len(source) {
			if strings.HasPrefix(source[from:], old) {
				at, places = from, places+1
			}
		}
		if places != 1 {
			return fmt.Errorf("hunk %d (%s): its old lines stand in the file %d times, not once", i+1, hunk.Header(), places)
		}
		hunk.OldPosition = int64(strings.Count(source[:at+1], "\n"))
	}
	return nil
}
