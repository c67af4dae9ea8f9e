package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"senkei/internal/base/gocmd"
	"senkei/internal/run/binaries"
)

type bug struct {
	name  string
	patch string // its path; empty for the correct node
}

// findBugs resolves the command's arguments.
func findBugs(args []string) (bugs []bug, _ error) {
	for _, name := range expandLists(args) {
		b := bug{name: strings.TrimSuffix(filepath.Base(name), ".patch")}
		for _, path := range []string{"node/bugs/" + name + ".patch", home + "/bugs/" + name + ".patch", name} {
			if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
				b.patch = path
			}
		}

		switch {
		case b.patch == "" && name != "none":
			return nil, fmt.Errorf("%q is neither a bug, a list in %s/bugs, nor a patch file", name, home)
		case slices.Contains(bugs, b): // the lists overlap
		case slices.ContainsFunc(bugs, func(other bug) bool { return other.name == b.name }):
			return nil, fmt.Errorf("two patches are called %s; rename one", b.name)
		default:
			bugs = append(bugs, b)
		}
	}
	return bugs, nil
}

// expandLists replaces each name of a list with the names in it.
func expandLists(args []string) (names []string) {
	for _, arg := range args {
		list, err := os.ReadFile(home + "/bugs/" + arg + ".txt")
		if err != nil {
			names = append(names, arg)
		}
		for line := range strings.Lines(string(list)) {
			line, _, _ = strings.Cut(line, "#")
			names = append(names, strings.Fields(line)...)
		}
	}
	return names
}

// install fills the bug's folder like "make build" fills bin, but with a broken node. The senkei there takes that node
// for the correct one.
func (o options) install(ctx context.Context, b bug) error {
	dir := filepath.Join(o.dir, b.name)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	for _, name := range []string{"senkei", "senkei-agent"} {
		_ = os.Remove(filepath.Join(dir, name)) // there is none the first time
		if err := binaries.LinkOrCopy(filepath.Join(o.bin, name), filepath.Join(dir, name)); err != nil {
			return err
		}
	}

	scratch, err := os.MkdirTemp("", "senkei-power-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)

	args := append([]string{"build", "-buildvcs=false", "-ldflags=-s -w", "-o", dir}, gocmd.CacheFlags()...)
	if b.patch != "" {
		overlay, err := writeOverlay(ctx, b.patch, scratch)
		if err != nil {
			return err
		}
		args = append(args, "-overlay", overlay)
	}
	_, err = gocmd.Output(gocmd.Command(ctx, ".", append(args, "./cmd/senkei-node")...))
	return err
}

// writeOverlay applies a patch to a copy of the folder "node" in scratch, and returns the file for "go build -overlay".
func writeOverlay(ctx context.Context, patch, scratch string) (string, error) {
	patch, err := filepath.Abs(patch)
	if err != nil {
		return "", err
	}
	if err := os.CopyFS(filepath.Join(scratch, "node"), os.DirFS("node")); err != nil {
		return "", err
	}

	apply := exec.CommandContext(ctx, "git", "apply", "--unidiff-zero", "--numstat", "--apply", patch)
	apply.Dir, apply.Stderr = scratch, os.Stderr
	changes, err := apply.Output()
	if err != nil {
		return "", fmt.Errorf("apply %s: %w", patch, err)
	}

	replace := map[string]string{}
	for line := range strings.Lines(string(changes)) { // lines added, lines removed, path
		path := strings.Fields(line)[2]
		replace[path] = filepath.Join(scratch, path)
	}
	if len(replace) == 0 {
		return "", fmt.Errorf("%s changes no file", patch)
	}
	text, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	overlay := filepath.Join(scratch, "overlay.json")
	return overlay, os.WriteFile(overlay, text, 0o644)
}
