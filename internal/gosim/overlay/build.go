// Package overlay builds an unchanged Go program so that it can run in a simulation; see package world.
//
// It passes the go command an overlay, which replaces a few files of the runtime and the standard library for that
// build alone. The replacements are made from the installed Go by the anchored edits in edits.go. They give the
// program one thread, a virtual clock and a seeded scheduler, and route its system calls to the files in the directory
// added. Neither the Go installation nor the program's module changes.
package overlay

import (
	"cmp"
	"context"
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"

	"senkei/internal/base/gocmd"
	"senkei/internal/gosim/abi"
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
	Tests   bool   // build the tests of Package, which may then be any package
	Output  string
	Arch    string // a GOARCH; empty for this machine's
	Tags    []string
	Flags   []string // further flags for go build
	// Replace is an overlay of the caller's own. It maps absolute paths to the files that stand in for them.
	Replace map[string]string
}

// name returns the target's package for a message. A description's folder arrives here as the package "." in Dir.
func (t Target) name() string {
	if t.Package == "." {
		return cmp.Or(t.Dir, t.Package)
	}
	return t.Package
}

// platform returns the variables that make the go command build for the target.
func (t Target) platform() []string {
	return []string{"GOOS=linux", "GOARCH=" + cmp.Or(t.Arch, runtime.GOARCH)}
}

// Refusal says why a program cannot be simulated, and what to do about it.
type Refusal struct{ Reason string }

func (r *Refusal) Error() string { return r.Reason }

func refuse(format string, args ...any) error { return &Refusal{fmt.Sprintf(format, args...)} }

// Architectures lists the values of GOARCH that the overlay supports.
var Architectures = []string{"amd64", "arm64"}

// CheckHost returns a *[Refusal] unless this machine can simulate Go programs.
func CheckHost() error {
	if isPortable {
		return refuse("this senkei was built with the tag portable, and cannot simulate a Go program")
	}
	if runtime.GOOS != "linux" || !slices.Contains(Architectures, runtime.GOARCH) {
		return refuse("simulating a Go program needs Linux on x86-64 or arm64, and this is %s/%s", runtime.GOOS, runtime.GOARCH)
	}
	return nil
}

// Build compiles t. The go command's cache makes a repeated build cheap. The error is a *[Refusal] if the machine, the
// Go installation or the program's use of cgo stands in the way.
func Build(ctx context.Context, t Target) error {
	if err := CheckHost(); err != nil {
		return err
	}
	executable, err := filepath.Abs(t.Output)
	if err != nil {
		return err
	}
	scratch, err := os.MkdirTemp(filepath.Dir(executable), "overlay-") // if Senkei is killed, it goes with the output
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	verb := []string{"build"}
	if t.Tests {
		verb = []string{"test", "-c", "-vet=off"}
	}
	cmd, err := command(ctx, t, scratch, verb...)
	if err != nil {
		return err
	}
	cmd.Args = slices.Concat(cmd.Args, []string{"-buildmode=exe", "-o", executable}, t.Flags, []string{t.Package})
	_, err = gocmd.Output(cmd)
	if err == nil {
		return nil
	}
	tags := gocmd.TagsVariable(ctx, t.Dir, strings.Join(t.Tags, ","))
	cgo := gocmd.FindCgo(ctx, t.Dir, t.Package, err, append(t.platform(), tags)...)
	if cgo != nil && !errors.Is(err, syscall.ENOSPC) {
		return refuse("%s cannot be simulated: %v", t.name(), cgo)
	}
	return fmt.Errorf("build %s for the simulation: %w", t.name(), err)
}

// command returns a go command, such as "go build", with the overlay and the tags of t. The caller appends further
// arguments. The command needs the empty directory scratch until it ends.
func command(ctx context.Context, t Target, scratch string, verb ...string) (*exec.Cmd, error) {
	installed, err := findGo(ctx, t.Dir)
	if err != nil {
		return nil, err
	}
	cmd := gocmd.Command(ctx, t.Dir, verb...)
	cmd.Env = append(cmd.Env, t.platform()...)
	if installed.isDownloaded() {
		link := filepath.Join(scratch, "goroot") // with -trimpath, the build cache does not depend on this path
		if err := os.Symlink(installed.GOROOT, link); err != nil {
			return nil, err
		}
		installed.GOROOT = link
		cmd.Path = filepath.Join(link, "bin", "go")
		cmd.Env = append(cmd.Env, "GOROOT="+link, "GOTOOLCHAIN=local")
	}
	files, err := installed.overlay()
	if err != nil {
		return nil, err
	}
	index, err := writeOverlay(scratch, files, t.Replace)
	if err != nil {
		return nil, err
	}
	tags := "-tags=" + strings.Join(append([]string{"faketime", abi.BuildTag}, t.Tags...), ",")
	// The empty -gcflags overrides those of make, so that a seed gives the same run however senkei was started.
	cmd.Args = append(cmd.Args, "-trimpath", "-gcflags=all=", unixAssemblyFlag, "-buildvcs=false", tags, "-overlay="+index)
	// An interrupted go command leaves its temporary files behind, so they go where ours do.
	cmd.Env = append(cmd.Env, "GOTMPDIR="+scratch)
	return cmd, nil
}

// Files returns the root of the installed Go, and the contents of the files that the overlay edits or adds, by their paths.
func Files(ctx context.Context) (goroot string, files map[string]string, err error) {
	installed, err := findGo(ctx, "")
	if err != nil {
		return "", nil, err
	}
	files, err = installed.overlay()
	return installed.GOROOT, files, err
}

// overlay returns the contents of the edited and added files, by their paths in the installation.
func (in installation) overlay() (map[string]string, error) {
	path := func(name string) string { return filepath.Join(in.GOROOT, "src", name) }
	files := map[string]string{}
	err := errors.Join(addFiles(files, abi.Source, ".", path(abiDir)), addFiles(files, added, "added", path("")))
	if err != nil {
		return nil, err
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
					"for the change %q; %s", in.GOVERSION, e.file, n, c.name, in.remedy())
			}
			files[path(e.file)] = strings.Replace(text, e.anchor, strings.Replace(e.with, "@", e.anchor, 1), 1)
		}
	}
	return files, nil
}

// addFiles adds the files below root in source to files, with paths below dir.
func addFiles(files map[string]string, source embed.FS, root, dir string) error {
	return fs.WalkDir(source, root, func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := source.ReadFile(name)
		files[filepath.Join(dir, strings.TrimPrefix(name, root))] = strings.TrimPrefix(string(text), ignoreConstraint)
		return err
	})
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
