package description

import (
	"errors"
	"fmt"
	"go/build"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"
)

// This file tells callers which Go packages they must build before the nodes can start, and whether the store can run
// on virtual time.

// Package is the Go main package of a process, or of the [ClientProgram]. "go build Path" in the folder Dir builds it.
type Package struct {
	Process   string
	Dir, Path string
	Tags      string // build tags, separated by commas
}

// Packages returns the package of each process that names one, and then those of the client program and the
// workload program.
func (d *Description) Packages() []Package {
	return d.packages(func(string, *Process) bool { return true })
}

// PackagesToBuild returns the packages of the processes that have nothing else to start from under the options o. The
// caller must build them, and add the executables to o.Binaries.
func (d *Description) PackagesToBuild(o LaunchOptions) []Package {
	return d.packages(func(name string, p *Process) bool { return o.Binaries[name] == "" && p.startsFromPackage(o) })
}

func (d *Description) packages(wanted func(name string, p *Process) bool) []Package {
	processes := d.allProcesses()
	for _, p := range d.userPrograms() {
		processes = append(slices.Clip(processes), p.asProcess())
	}

	var all []Package
	for _, p := range processes {
		pkg := Package{Process: p.Name.text, Dir: d.folder, Path: p.Value.Package.text, Tags: p.Value.tagList()}
		if pkg.Path == "" || !wanted(pkg.Process, &p.Value) {
			continue
		}
		if build.IsLocalImport(pkg.Path) || filepath.IsAbs(pkg.Path) { // a folder may belong to any module
			pkg.Dir, pkg.Path = d.path(pkg.Path), "."
		}
		if !slices.Contains(all, pkg) {
			all = append(all, pkg)
		}
	}
	return all
}

func (p *Process) startsFromPackage(o LaunchOptions) bool {
	return p.Package.text != "" && p.Binary.text == "" && p.prefersBinary(o)
}

func (p *Process) tagList() string {
	var tags []string
	for _, tag := range p.Tags {
		tags = append(tags, tag.text)
	}
	return strings.Join(tags, ",")
}

var buildTag = regexp.MustCompile(`^[\pL\d_.]+$`)

func (p *Process) checkTags() error {
	for _, tag := range p.Tags {
		if p.Package.text == "" {
			return tag.errorf("tags apply only to a package: add one, or omit them")
		}
		if !buildTag.MatchString(tag.text) {
			return tag.errorf("%q is not a build tag: write a list of names, such as [purego, debug]", tag.text)
		}
	}
	return nil
}

// checkPackages rejects bad tags. It also rejects two roles whose processes have one name but different packages or
// tags, because executables are looked up by the name of their process.
func (d *Description) checkPackages() error {
	packages := map[string]Package{}
	for _, p := range d.allProcesses() {
		if err := p.Value.checkTags(); err != nil {
			return err
		}
		pkg := Package{Path: p.Value.Package.text, Tags: p.Value.tagList()}
		if other, seen := packages[p.Name.text]; seen && other != pkg {
			return p.Name.errorf("two processes are named %s, but differ in their package or tags: rename one of them", p.Name)
		}
		packages[p.Name.text] = pkg
	}
	return nil
}

// CheckVirtual returns an error if the store cannot run on virtual time. All its processes and its programs must
// be Go packages, and no request may be a command.
func (d *Description) CheckVirtual() error {
	if len(d.allProcesses()) == 0 {
		return fmt.Errorf("%s has no processes that could be simulated", d.System)
	}
	for _, p := range d.allProcesses() {
		if p.Value.Package.text == "" {
			return fmt.Errorf("only Go programs can be simulated, and the process %s names no package: "+
				"add one, such as package: ./cmd/%[1]s", p.Name)
		}
	}
	if d.Program != nil && !d.HasProgramPackage() {
		return errors.New("only a client program in Go can be simulated: in program, replace run with its package, " +
			"such as package: ./client. senkei system new writes such a program")
	}
	if d.Workload != nil && !d.WorkloadProgram().IsBuilt() {
		return errors.New("only a workload program in Go can be simulated: in workload, replace run with its package, " +
			"such as package: ./load")
	}
	if containsValue(reflect.ValueOf(d), func(q RequestTemplate) bool { return len(q.Command) > 0 }) {
		return errors.New("a command cannot be simulated: replace it with a request, such as http")
	}
	return nil
}

// containsValue reports whether any struct of type T within v matches.
func containsValue[T any](v reflect.Value, matches func(T) bool) bool {
	switch v.Kind() {
	case reflect.Pointer:
		return !v.IsNil() && containsValue(v.Elem(), matches)
	case reflect.Slice:
		for i := range v.Len() {
			if containsValue(v.Index(i), matches) {
				return true
			}
		}
	case reflect.Struct:
		if value, ok := v.Interface().(T); ok {
			return matches(value)
		}
		for f, field := range v.Fields() {
			if f.IsExported() && containsValue(field, matches) {
				return true
			}
		}
	}
	return false
}

// StartDate returns the date on which a simulation begins, or the zero time if the description leaves that open.
func (d *Description) StartDate() time.Time { return d.date }

// The years in which a simulation may begin. Generated certificates cover them.
const firstYear, lastYear = 2000, 2070

func (d *Description) parseDate() error {
	word := d.Times.Date
	if word.text == "" {
		return nil
	}
	for _, layout := range []string{time.DateOnly, time.DateTime, time.RFC3339} {
		date, err := time.Parse(layout, word.text)
		if err == nil && firstYear <= date.Year() && date.Year() <= lastYear {
			d.date = date.UTC()
			return nil
		}
	}
	return word.errorf("date: write one from %d to %d, such as 2028-02-29 or 2028-02-29T23:59:50Z", firstYear, lastYear)
}
