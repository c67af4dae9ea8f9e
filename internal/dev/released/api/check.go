package main

import (
	"fmt"
	"go/types"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
)

// This file checks two promises of docs/compatibility.md: a Go program written against any release still
// compiles, and struct fields keep their JSON and YAML names. Before comparing, it merges each module's
// exported declarations into one package (see the `flatten` function).
//
// The file accepted.txt lists the incompatibilities that are tolerated. Add an entry in one case only: two
// releases gave the same name different meanings, so no code can match both. Each entry also needs an upgrade
// step in docs/upgrading.md.

const (
	acceptedFile    = "accepted.txt"
	newPackagesFile = "new-packages.txt"
)

// check compares the module at root with the release snapshots in dir, and returns one line per problem. There are
// four kinds of problem: an incompatible change that accepted.txt does not list, a line of accepted.txt that matches
// no change, a public package that is neither in a release nor in new-packages.txt, and a new exposure of an internal
// type.
func check(root, dir string) ([]string, error) {
	accepted, err := readList(filepath.Join(dir, acceptedFile))
	if err != nil {
		return nil, err
	}
	allowedPackages, err := readList(filepath.Join(dir, newPackagesFile))
	if err != nil {
		return nil, err
	}
	snapshots, err := filepath.Glob(filepath.Join(dir, snapshotDir, "*"+snapshotSuffix))
	if err != nil {
		return nil, err
	}
	if len(snapshots) == 0 {
		return nil, fmt.Errorf("no snapshot in %s", filepath.Join(dir, snapshotDir))
	}
	current, err := load(root)
	if err != nil {
		return nil, err
	}

	var releases []*types.Package
	var differences []string
	for _, path := range snapshots {
		released, err := readSnapshot(path)
		if err != nil {
			return nil, err
		}
		releases = append(releases, released)

		release := strings.TrimSuffix(filepath.Base(path), snapshotSuffix)
		for _, change := range incompatibleChanges(released, current) {
			differences = append(differences, release+" "+change)
		}
		allowedPackages = append(allowedPackages, importPaths(released)...)
	}

	var problems []string
	for _, line := range differences {
		if !slices.Contains(accepted, line) {
			problems = append(problems, line)
		}
	}
	for _, line := range accepted {
		if !slices.Contains(differences, line) {
			problems = append(problems, fmt.Sprintf("%s lists a difference that does not exist: %s", acceptedFile, line))
		}
	}
	for _, path := range importPaths(current) {
		if !slices.Contains(allowedPackages, path) {
			problems = append(problems,
				fmt.Sprintf("package %s is new: move it under internal/, or list it in %s", path, newPackagesFile))
		}
	}
	return append(problems, newExposures(releases, current)...), nil
}

// incompatibleChanges compares the module's current API with a released one. It returns one message for each
// change that would break a user of the release, in sorted order. Each argument holds all of the module's
// exported declarations, merged into one package by `flatten`.
func incompatibleChanges(released, current *types.Package) []string {
	messages := renamedFields(released, current)
	for _, change := range apidiff.Changes(released, current).Changes {
		if !change.Compatible {
			messages = append(messages, unmark.Replace(change.Message))
		}
	}
	slices.Sort(messages)
	return messages
}

// renamedFields reports the fields of exported structs whose name in JSON or YAML has changed. apidiff
// ignores tags.
func renamedFields(released, current *types.Package) []string {
	var messages []string
	for _, name := range released.Scope().Names() {
		before, after := fieldTags(released, name), fieldTags(current, name)
		for field, oldTag := range before {
			newTag, exists := after[field]
			for _, encoding := range []string{"json", "yaml"} {
				oldKey, _, _ := strings.Cut(oldTag.Get(encoding), ",")
				newKey, _, _ := strings.Cut(newTag.Get(encoding), ",")
				wasEncoded := oldKey != "" && oldKey != "-"
				if exists && wasEncoded && newKey != oldKey {
					messages = append(messages, fmt.Sprintf("%s.%s: %s name changed from %q to %q",
						unmark.Replace(name), field, encoding, oldKey, newKey))
				}
			}
		}
	}
	return messages
}

// fieldTags returns the tags of an exported struct type's fields, or nil if p has no such type.
func fieldTags(p *types.Package, name string) map[string]reflect.StructTag {
	typeName, ok := p.Scope().Lookup(name).(*types.TypeName)
	if !ok || !typeName.Exported() {
		return nil
	}
	s, ok := typeName.Type().Underlying().(*types.Struct)
	if !ok {
		return nil
	}
	tags := map[string]reflect.StructTag{}
	for i := range s.NumFields() {
		tags[s.Field(i).Name()] = reflect.StructTag(s.Tag(i))
	}
	return tags
}

// readList returns the lines of a file, except for blank lines and comments.
func readList(path string) ([]string, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var list []string
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSpace(line)
		if line != "" && !strings.HasPrefix(line, "#") {
			list = append(list, line)
		}
	}
	return list, nil
}
