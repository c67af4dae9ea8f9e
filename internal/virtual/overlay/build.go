// Package overlay builds an unchanged Go program so that it can run in a simulation; see package world.
//
// It passes the go command an overlay, which replaces a few files of the runtime and the standard library for that
// build alone. The replacements are made from the installed Go by the anchored edits in edits.go. They give the
// program one thread, a virtual clock and a seeded scheduler, and route its system calls to the files in the directory
// added. Neither the Go installation nor the program's module changes.
package overlay

import (
	"bytes"
	"context"
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"

	"senkei/internal/base/gocmd"
	"senkei/internal/virtual/abi"
)

// added holds the files that the overlay adds to the standard library, each in the directory of its package.
//
//go:embed added
var added embed.FS

// ignoreConstraint begins each added file, and keeps it out of this module's builds.
const ignoreConstraint = "//go:build ignore"

// Target is a program to build.
type Target struct {
	Dir     string // where the go command runs
	Package string // a main package: an import path, or a directory relative to Dir
	Output  string
	Tags    []string
	Flags   []string // further flags for go build
	// Replace is an overlay of the caller's own. It maps absolute paths to the files that stand in for them.
	Replace map[string]string
}

// Refusal says why a program cannot be simulated, and what to do about it.
type Refusal struct{ Reason string }

func (r *Refusal) Error() string { return r.Reason }

func refuse(format string, args ...any) error { return &Refusal{fmt.Sprintf(format, args...)} }

// Build compiles t. The go command's cache makes a repeated build cheap. The error is a *[Refusal] if the machine, the
// Go installation or the program's use of cgo stands in the way.
func Build(ctx context.Context, t Target) error {
	if runtime.GOOS != "linux" || runtime.GOARCH != "amd64" {
		return refuse("simulating a Go program needs Linux on x86-64, and this is %s/%s", runtime.GOOS, runtime.GOARCH)
	}
	installed, err := findGo(ctx, t.Dir)
	if err != nil {
		return err
	}
	files, err := installed.overlay()
	if err != nil {
		return err
	}
	output, err := filepath.Abs(t.Output)
	if err != nil {
		return err
	}
	scratch, err := os.MkdirTemp(filepath.Dir(output), "overlay-") // if Senkei is killed, it goes with the output
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	index, err := writeOverlay(scratch, files, t.Replace)
	if err != nil {
		return err
	}
	tags := "-tags=" + strings.Join(append([]string{"faketime", abi.BuildTag}, t.Tags...), ",")
	// The empty -gcflags overrides those of make, so that a seed gives the same run however senkei was started.
	args := []string{
		"build", "-trimpath", "-gcflags=all=", "-buildvcs=false", "-buildmode=exe", tags, "-overlay=" + index, "-o", output,
	}
	// An interrupted go command leaves its temporary files behind, so they go where ours do.
	_, err = runGo(ctx, t.Dir, []string{"GOTMPDIR=" + scratch}, slices.Concat(args, t.Flags, []string{t.Package})...)
	if err == nil {
		return nil
	}
	if file := findCgo(ctx, t); file != "" && !errors.Is(err, syscall.ENOSPC) {
		return refuse("%s cannot be simulated, because it does not build without cgo, which %s uses; "+
			"C code would run outside the simulation\n%v", t.Package, file, err)
	}
	return fmt.Errorf("build %s for the simulation: %w", t.Package, err)
}

// installation is what "go env" says about the toolchain.
type installation struct{ GOROOT, GOMODCACHE, GOVERSION string }

func findGo(ctx context.Context, dir string) (installation, error) {
	var found installation
	text, err := runGo(ctx, dir, nil, "env", "-json", "GOROOT", "GOMODCACHE", "GOVERSION")
	if errors.Is(err, gocmd.ErrNotInstalled) {
		return found, refuse("simulating a Go program needs the go command, which is not in PATH; install Go 1.26")
	}
	if err != nil {
		return found, fmt.Errorf("find the Go installation: %w", err)
	}
	return found, json.Unmarshal(text, &found)
}

// overlay returns the contents of the edited and added files, by their paths in the installation.
func (in installation) overlay() (map[string]string, error) {
	if relative, err := filepath.Rel(in.GOMODCACHE, in.GOROOT); err == nil && filepath.IsLocal(relative) {
		return nil, refuse("the go command downloaded %s into the module cache, and it allows no overlay there; "+
			"install that version of Go, and put it first in PATH", in.GOVERSION)
	}
	path := func(name string) string { return filepath.Join(in.GOROOT, "src", name) }
	files := map[string]string{path(abiFile): abi.Source}
	names, err := fs.Glob(added, "added/*/*.go")
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		text, err := added.ReadFile(name)
		if err != nil {
			return nil, err
		}
		files[path(strings.TrimPrefix(name, "added/"))] = strings.TrimPrefix(string(text), ignoreConstraint)
	}
	for _, c := range changes {
		for _, e := range c.edits {
			text, read := files[path(e.file)]
			if !read {
				original, err := os.ReadFile(path(e.file))
				if err != nil && !errors.Is(err, os.ErrNotExist) {
					return nil, err
				}
				text = string(original)
			}
			if n := strings.Count(text, e.anchor); n != 1 {
				return nil, refuse("Senkei cannot simulate programs that are built with %s: %s has %d places, not one, "+
					"for the change %q; install Go 1.26", in.GOVERSION, e.file, n, c.name)
			}
			files[path(e.file)] = strings.Replace(text, e.anchor, strings.Replace(e.with, "@", e.anchor, 1), 1)
		}
	}
	return files, nil
}

// writeOverlay writes files into dir, and returns the path of an index for the go command's flag -overlay.
func writeOverlay(dir string, files, more map[string]string) (string, error) {
	replace := map[string]string{}
	maps.Copy(replace, more)
	for path, text := range files {
		replace[path] = filepath.Join(dir, fmt.Sprint(len(replace), "-", filepath.Base(path)))
		if err := os.WriteFile(replace[path], []byte(text), 0o644); err != nil {
			return "", err
		}
	}
	text, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	index := filepath.Join(dir, "overlay.json")
	return index, os.WriteFile(index, text, 0o644)
}

// findCgo returns a file outside the standard library that t would compile with cgo, or "" if there is none.
func findCgo(ctx context.Context, t Target) string {
	const format = `{{if and .CgoFiles (not .Standard)}}{{.Dir}}/{{index .CgoFiles 0}}{{end}}`
	text, _ := runGo(ctx, t.Dir, []string{"CGO_ENABLED=1"},
		"list", "-e", "-deps", "-tags="+strings.Join(t.Tags, ","), "-f", format, t.Package)
	first, _, _ := strings.Cut(strings.TrimSpace(string(text)), "\n")
	return first
}

func runGo(ctx context.Context, dir string, env []string, args ...string) ([]byte, error) {
	cmd := gocmd.Command(ctx, dir, args...)
	cmd.Env = slices.Concat(cmd.Env, []string{"GOOS=linux", "GOARCH=amd64"}, env)
	var complaints bytes.Buffer
	cmd.Stderr = &complaints
	text, err := cmd.Output()
	if err != nil {
		if strings.Contains(complaints.String(), syscall.ENOSPC.Error()) {
			err = syscall.ENOSPC
		}
		return text, fmt.Errorf("go %s: %w\n%s", args[0], err, bytes.TrimSpace(complaints.Bytes()))
	}
	return text, nil
}
