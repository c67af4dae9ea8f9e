package labs

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"senkei/internal/base/cmdline"
	"senkei/internal/base/gocmd"
)

// Work is a student's working copy for one lab: a copy of the source tree, in which the student fills in the
// stubs. Lab.Start creates it, Open finds it again, and Check checks it.
type Work struct {
	Lab  Lab
	Root string // the source tree that was copied
	Dir  string
}

// workInfo is the content of lab.json, a file in the student's copy of the source tree. It records which lab the
// copy is for, and where it was copied from.
//
// A student's copy may have been made by an earlier release, so the JSON names must not change.
type workInfo struct {
	Lab  string `json:"lab"`
	Root string `json:"root"`
}

// Open loads the student's working copy in dir, which [Lab.Start] must have created.
func Open(dir string) (Work, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return Work{}, err
	}
	text, err := os.ReadFile(filepath.Join(dir, workFile))
	if errors.Is(err, fs.ErrNotExist) {
		return Work{}, fmt.Errorf("%s is no working copy: `%s` makes one", dir, cmdline.Senkei("lab start", "LAB", dir))
	}
	var name workInfo
	if err == nil {
		err = json.Unmarshal(text, &name)
	}
	if err != nil {
		return Work{}, fmt.Errorf("%s: %w", filepath.Join(dir, workFile), err)
	}
	lab, err := Find(name.Lab)
	if err != nil {
		return Work{}, err
	}
	if _, err := os.Stat(filepath.Join(name.Root, "go.mod")); err != nil {
		return Work{}, fmt.Errorf("the source tree that %s was taken from is gone: write its new place into %s: %w",
			dir, workFile, err)
	}
	return Work{Lab: lab, Root: name.Root, Dir: dir}, nil
}

// Place is a function and its position in the sources.
type Place struct {
	Function, Path string // Path is relative to the root of the source tree
	Line           int
}

// Empty returns the lab's functions that are still stubs, in the lab's order.
func (w Work) Empty() ([]Place, error) {
	var left []Place
	for _, f := range w.Lab.Functions {
		source, err := os.ReadFile(filepath.Join(w.Dir, filepath.FromSlash(f.Path)))
		if err != nil {
			return nil, err
		}
		found, err := parseFunctions(f.Path, source)
		if err != nil {
			return nil, err
		}
		for _, name := range f.Names {
			for _, have := range found {
				if have.name == name && strings.Contains(string(source[have.from:have.to]), stubMarker+name+`"`) {
					left = append(left, Place{name, f.Path, have.line})
				}
			}
		}
	}
	return left, nil
}

// Sheet returns the lab's handout: the functions to write, and the questions to answer first.
func (w Work) Sheet() (string, error) {
	left, err := w.Empty()
	if err != nil {
		return "", err
	}
	var text strings.Builder
	fmt.Fprintf(&text, "%s: %s %s hours.\n\nTo write:\n", w.Lab.Name, w.Lab.English.Summary, w.Lab.Hours)
	for _, p := range left {
		fmt.Fprintf(&text, "  %s:%d: %s\n", p.Path, p.Line, p.Function)
	}
	list := func(title string, lines []string) {
		fmt.Fprintf(&text, "\n%s\n", title)
		for i, line := range lines {
			fmt.Fprintf(&text, "  %d. %s\n", i+1, line)
		}
	}
	list("Questions, to answer before:", w.Lab.English.Questions)
	list("先に考える問い：", w.Lab.Japanese.Questions)
	return text.String(), nil
}

// compileError holds the compiler's output for a solution that does not compile.
type compileError struct{ text string }

func (e compileError) Error() string { return e.text }

// build compiles a package of the original source tree at w.Root, with the student's files in place of the
// original ones. Unchanged packages come from the build cache. Test files always come from the original tree.
func (w Work) build(ctx context.Context, pkg, out string, args ...string) error {
	overlay, err := w.overlay(out + ".overlay")
	if err != nil {
		return err
	}
	defer os.Remove(overlay)
	command := gocmd.Command(ctx, w.Root, append(args, "-o", out, "-overlay", overlay, "./"+pkg)...)
	output, err := command.CombinedOutput()
	var exit *exec.ExitError
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case errors.As(err, &exit):
		return compileError{strings.TrimSpace(strings.ReplaceAll(string(output), w.Dir+string(filepath.Separator), ""))}
	}
	return err
}

// overlay writes an overlay file for "go build -overlay" to the given path, and returns that path. In the
// lab's packages, the overlay replaces all non-test Go files with the student's versions.
func (w Work) overlay(path string) (string, error) {
	replace := map[string]string{}
	for _, pkg := range w.Lab.packages() {
		for _, from := range []string{w.Root, w.Dir} {
			found, err := filepath.Glob(filepath.Join(from, filepath.FromSlash(pkg), "*.go"))
			if err != nil {
				return "", err
			}
			for _, file := range found {
				if strings.HasSuffix(file, "_test.go") {
					continue
				}
				real, own := filepath.Join(w.Root, pkg, filepath.Base(file)),
					filepath.Join(w.Dir, pkg, filepath.Base(file))
				if _, err := os.Stat(own); err != nil {
					own = "" // the student deleted this file
				}
				replace[real] = own
			}
		}
	}
	text, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	return path, os.WriteFile(path, text, 0o644)
}

// Commands builds the named programs under cmd/ with the student's code, and returns the directory that holds
// the binaries.
func (w Work) Commands(ctx context.Context, names ...string) (string, error) {
	bin := filepath.Join(w.Dir, "bin")
	if err := os.MkdirAll(bin, 0o755); err != nil {
		return "", err
	}
	for _, name := range names {
		if err := w.build(ctx, "cmd/"+name, filepath.Join(bin, name), "build", "-buildvcs=false",
			"-ldflags=-s -w"); err != nil {
			return "", err
		}
	}
	return bin, nil
}
