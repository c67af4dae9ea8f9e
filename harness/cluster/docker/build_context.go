package docker

import (
	"archive/tar"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moby/patternmatcher"
	"github.com/moby/patternmatcher/ignorefile"

	"senkei/harness/cluster/compose/services"
	"senkei/internal/base/checkout"
)

// This file lists the files that a Dockerfile build needs (its build context), and stores the list in a
// recipe. The code in image.go then builds an image from that recipe.

// inlineDockerfile is the name under which a copy of the Dockerfile is added to the build context, if the original
// lies outside the context, is excluded by .dockerignore, or needs the labels of a run.
const inlineDockerfile = ".senkei.Dockerfile"

// buildRecipe returns a recipe that builds a Dockerfile. The build context is the folder b.Context, without the files
// that .dockerignore excludes.
func buildRecipe(b services.Build) (recipe, error) {
	r := recipe{
		name:       builtImage,
		files:      map[string]string{},
		links:      map[string]string{},
		dirs:       map[string]string{},
		dockerfile: inlineDockerfile,
		inline:     b.Inline,
		target:     b.Target,
		args:       b.Args,
	}
	if b.Inline == "" {
		text, err := os.ReadFile(b.Dockerfile)
		if errors.Is(err, fs.ErrNotExist) {
			return r, unavailableImagef("the folder %s has no %s", filepath.Dir(b.Dockerfile), filepath.Base(b.Dockerfile))
		}
		if err != nil {
			return r, err
		}
		r.inline = string(text)
	}
	folder, err := filepath.EvalSymlinks(b.Context)
	if err != nil {
		return r, err
	}
	ignored, err := readDockerignore(b)
	if err != nil {
		return r, err
	}
	if err := r.addContext(folder, ignored); err != nil {
		return r, err
	}
	relative, _ := filepath.Rel(b.Context, b.Dockerfile) // empty on error, which is no file's name
	if name := filepath.ToSlash(relative); b.Inline == "" && r.files[name] != "" {
		r.dockerfile, r.inline = name, ""
	}
	return r, nil
}

// addContext adds the files, folders and links of a build context.
func (r *recipe) addContext(folder string, ignored *patternmatcher.PatternMatcher) error {
	return filepath.WalkDir(folder, func(path string, d fs.DirEntry, err error) error {
		if path == folder {
			return err
		}
		relative, _ := filepath.Rel(folder, path) // cannot fail: path is inside folder
		name := filepath.ToSlash(relative)
		skip, matchErr := ignored.MatchesOrParentMatches(relative)
		switch {
		case matchErr != nil:
			return matchErr
		case isRunStore(path, d), skip && d.IsDir() && !ignored.Exclusions():
			return fs.SkipDir
		case skip:
			return nil
		case err != nil:
			return err
		case d.IsDir():
			r.dirs[name] = path
		case d.Type().IsRegular():
			r.files[name] = path
			if checkout.IsPrivate(path, folder) {
				r.private = append(r.private, name)
			}
		case d.Type() == fs.ModeSymlink:
			r.links[name], err = os.Readlink(path)
		}
		return err
	})
}

// isRunStore reports whether Senkei stores its runs in this folder. Such a folder changes with every run, so including
// it in a build context would defeat the build cache. But the build needs a package that shares its folder with runs.
func isRunStore(path string, d fs.DirEntry) bool {
	if !d.IsDir() {
		return false
	}
	info, err := os.Lstat(filepath.Join(path, "latest"))
	if err != nil || info.IsDir() {
		return false
	}
	runs, _ := filepath.Glob(filepath.Join(path, "*", "*", "test.json"))
	return len(runs) > 0 && !checkout.HoldsGoSource(path)
}

// readDockerignore reads the Dockerfile's own ignore file, such as db.Dockerfile.dockerignore, or else the context's.
func readDockerignore(b services.Build) (*patternmatcher.PatternMatcher, error) {
	file, err := os.Open(b.Dockerfile + ".dockerignore")
	if errors.Is(err, fs.ErrNotExist) {
		file, err = os.Open(filepath.Join(b.Context, ".dockerignore"))
	}
	if errors.Is(err, fs.ErrNotExist) {
		return patternmatcher.New(nil)
	}
	if err != nil {
		return nil, err
	}
	defer file.Close()
	patterns, err := ignorefile.ReadAll(file)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", file.Name(), err)
	}
	return patternmatcher.New(patterns)
}

// writeBuildEntries writes the recipe's folders and symbolic links.
func (r recipe) writeBuildEntries(tw *tar.Writer) error {
	for _, dir := range slices.Sorted(maps.Keys(r.dirs)) {
		mode, err := r.mode(r.dirs[dir])
		if err != nil {
			return err
		}
		if err := tw.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: dir + "/", Mode: mode}); err != nil {
			return err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(r.links)) {
		link := tar.Header{Typeflag: tar.TypeSymlink, Name: strings.TrimPrefix(name, "/"), Linkname: r.links[name], Mode: 0o777}
		if err := tw.WriteHeader(&link); err != nil {
			return err
		}
	}
	return nil
}

// writeInlineDockerfile writes the copy of the Dockerfile, if the recipe has one. It must come last in the archive,
// because it replaces .dockerignore: the daemon hides the copy from a "COPY ." only if that file lists it.
func (r recipe) writeInlineDockerfile(tw *tar.Writer) error {
	if r.dockerfile != inlineDockerfile {
		return nil
	}

	const ignoreFile = ".dockerignore"
	patterns := []byte(ignoreFile) // if the context has none, ours hides itself too
	if path, exists := r.files[ignoreFile]; exists {
		var err error
		if patterns, err = os.ReadFile(path); err != nil {
			return err
		}
	}
	patterns = append(patterns, "\n"+inlineDockerfile+"\n"...)

	if err := writeEntry(tw, &tar.Header{Name: ignoreFile, Mode: 0o644}, patterns); err != nil {
		return err
	}
	return writeEntry(tw, &tar.Header{Name: inlineDockerfile, Mode: 0o644}, []byte(r.inline))
}
