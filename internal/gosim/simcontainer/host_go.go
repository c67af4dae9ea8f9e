package simcontainer

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"go/build"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"senkei/harness/systems/declared/description"
	"senkei/internal/base/checkout"
	"senkei/internal/base/gocmd"
	"senkei/internal/gosim/overlay"
	"senkei/internal/run/usage"
)

// This file asks the host's go command what the builds in the container need.

// goSettings holds the values of "go env" that the container depends on.
type goSettings struct {
	GOVERSION, GOMODCACHE string

	// These decide how the store is built. They may come from "go env -w", whose file the container does not see.
	GOFLAGS, GOEXPERIMENT, GOFIPS140 string
}

// readGoSettings returns the settings that hold in dir. It refuses a release of Go that cannot be simulated, so that
// nobody pulls its image in vain.
func readGoSettings(ctx context.Context, dir string) (goSettings, error) {
	var settings goSettings
	err := overlay.CheckGo(ctx, dir)
	if _, isRefusal := errors.AsType[*overlay.Refusal](err); isRefusal {
		return settings, usage.Wrap(err)
	}
	if err != nil {
		return settings, err
	}

	text, err := runGo(ctx, dir, nil, "env", "-json")
	if err != nil {
		return settings, err
	}
	return settings, json.Unmarshal(text, &settings)
}

// downloadPackages puts the modules that p needs on Linux into the host's module cache. It returns the folders of p's
// packages, except for those of the standard library.
func downloadPackages(ctx context.Context, p description.Package, arch string) (folders []string, _ error) {
	// A package without a folder could not be downloaded. The build in the container explains all other errors better.
	const format = "{{if .Standard}}{{else if .Dir}}" + folderLabel + "{{.Dir}}\n{{else if .Error}}{{.Error}}\n{{end}}"
	tags := "-tags=" + strings.Join(gocmd.Tags(ctx, p.Dir, p.Tags), ",")
	list, err := runGo(ctx, p.Dir, linuxEnvironment(arch), "list", "-e", "-deps", "-buildvcs=false", tags, "-f", format, p.Path)

	var problems strings.Builder
	for line := range strings.Lines(string(list)) {
		if folder, isFolder := strings.CutPrefix(line, folderLabel); isFolder {
			folders = append(folders, strings.TrimSuffix(folder, "\n"))
		} else {
			problems.WriteString(line)
		}
	}
	if problems.Len() > 0 {
		err = errors.New(gocmd.Complaints(problems.String()))
	}
	if err != nil {
		return nil, fmt.Errorf("find the packages of %s: %w", p.Process, err)
	}
	return folders, nil
}

// folderLabel tells the folders in the output of "go list" from its errors.
const folderLabel = "folder\t"

// linkedSources returns those folders of packages, and those files in them, that may lie outside their module because
// a symbolic link leads to them.
func linkedSources(folders []string, moduleCache string) []string {
	var paths []string
	for _, folder := range folders {
		if checkout.Contains(moduleCache, folder) {
			continue
		}
		if realPath(folder) != folder {
			paths = append(paths, folder)
		}

		entries, _ := os.ReadDir(folder) // the build reports a folder that it cannot read
		for _, entry := range entries {
			isSource := slices.Contains([]string{".go", ".s", ".h", ".syso"}, filepath.Ext(entry.Name()))
			if isSource && entry.Type() == os.ModeSymlink {
				paths = append(paths, filepath.Join(folder, entry.Name()))
			}
		}
	}
	return paths
}

// localModules returns the folders, outside the module cache, that a build in dir reads: its module or all modules of
// its workspace, the folder of that workspace, and the replacements that they name by path.
func localModules(ctx context.Context, dir string) ([]string, error) {
	modules, err := runGo(ctx, dir, nil, "list", "-m", "-e", "-f", "{{.GoMod}}")
	if err != nil {
		return nil, err
	}
	workspace, err := runGo(ctx, dir, nil, "env", "GOWORK")
	if err != nil {
		return nil, err
	}

	var folders []string
	add := func(verb, path string) error {
		if path == "" || path == "off" {
			return nil
		}
		replacements, err := localReplacements(ctx, dir, verb, path)
		folders = append(folders, filepath.Dir(path))
		folders = append(folders, replacements...)
		return err
	}
	for path := range strings.SplitSeq(string(modules), "\n") {
		if err := add("mod", path); err != nil {
			return nil, err
		}
	}
	err = add("work", strings.TrimSuffix(string(workspace), "\n"))
	return folders, err
}

// localReplacements returns the folders in the replace directives of the file at path. verb is "mod" for a go.mod, and
// "work" for a go.work.
func localReplacements(ctx context.Context, dir, verb, path string) ([]string, error) {
	text, err := runGo(ctx, dir, nil, verb, "edit", "-json", path)
	if err != nil {
		return nil, err
	}
	var file struct {
		Replace []struct{ New struct{ Path string } }
	}
	if err := json.Unmarshal(text, &file); err != nil {
		return nil, fmt.Errorf("read %s: %w", path, err)
	}

	var folders []string
	for _, replace := range file.Replace {
		switch target := replace.New.Path; {
		case filepath.IsAbs(target):
			folders = append(folders, target)
		case build.IsLocalImport(target):
			folders = append(folders, filepath.Join(filepath.Dir(path), target))
		}
	}
	return folders, nil
}

// environment returns the variables that give the container's go command these settings.
func (s goSettings) environment() []string {
	return []string{
		"GOFLAGS=" + s.GOFLAGS, "GOEXPERIMENT=" + s.GOEXPERIMENT, "GOFIPS140=" + s.GOFIPS140,
		"GOWORK=" + os.Getenv("GOWORK"), // if it is empty, each build finds its own workspace

		// The host has checked the downloads, and go.sum still does.
		"GOPROXY=file://" + proxyDir, "GOSUMDB=off", "GOTOOLCHAIN=local",
	}
}

// downloads returns the part of the module cache that has the layout of a module proxy.
func (s goSettings) downloads() string { return filepath.Join(s.GOMODCACHE, "cache", "download") }

func linuxEnvironment(arch string) []string { return []string{"GOOS=linux", "GOARCH=" + arch} }

// runGo runs a go command with further environment variables, and returns its standard output.
func runGo(ctx context.Context, dir string, env []string, args ...string) ([]byte, error) {
	cmd := gocmd.Command(ctx, dir, args...)
	cmd.Env = append(cmd.Env, env...)

	text, err := gocmd.Output(cmd)
	if err := cmp.Or(ctx.Err(), err); err != nil {
		return nil, err
	}
	return text, nil
}
