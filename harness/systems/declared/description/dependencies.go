package description

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"senkei/internal/base/checkout"
	"senkei/internal/base/redact"
)

// This file finds the programs and files that a description depends on, so that a run can record what is
// needed to repeat it.

// folderFileArg matches an argument that names a file in the description's folder, alone or as the value of a flag.
var folderFileArg = regexp.MustCompile(`^(?:[\w-]+=)?\{\{\s*\.Folder\s*\}\}/([^{}]+)$`)

// Needs lists the programs and files that another machine must have in order to use the description. The
// programs must be in PATH. The files are given as paths relative to the description's folder.
//
// The processes flag says that the nodes start from this machine's binaries rather than from images. In that case
// those binaries are listed too.
func (d *Description) Needs(processes bool) (programs, files []string) {
	program := func(name string) {
		if !strings.Contains(name, "/") {
			programs = append(programs, name)
		} else {
			files = append(files, name)
		}
	}
	for _, p := range d.allProcesses() {
		if !processes || p.Value.Binary.text == "" {
			continue
		}
		if p.Value.Binary.text == "sh" {
			programs = append(programs, d.System.text) // assume that the script runs a program named after the system
		} else {
			program(p.Value.Binary.text)
		}
		for _, arg := range p.Value.Args {
			if m := folderFileArg.FindStringSubmatch(arg.text); m != nil {
				files = append(files, m[1])
			}
		}
	}
	for _, p := range d.userPrograms() {
		if p.IsBuilt() {
			continue
		}
		program(p.Run[0].text)
		for _, arg := range p.Run[1:] {
			files = append(files, arg.text)
		}
	}
	files = append(files, d.protoFiles()...)
	files = slices.DeleteFunc(files, func(name string) bool {
		info, err := os.Stat(d.path(name))
		return err != nil || !info.Mode().IsRegular() || !filepath.IsLocal(name)
	})
	slices.Sort(programs)
	return slices.Compact(programs), files
}

// protoFiles returns the .proto files that were read, relative to the description's folder.
func (d *Description) protoFiles() []string {
	if d.grpc == nil {
		return nil
	}
	var names []string
	for _, path := range d.grpc.Paths {
		if name, err := filepath.Rel(d.folder, path); err == nil {
			names = append(names, name)
		}
	}
	return names
}

// Beside returns the contents of a file that the store's YAML file depends on, so that a copy can be saved with
// a run's results. name is one of the relative paths that [Description.Needs] returns.
//
// It returns an error if other users may not read the file, or if it holds a private key, since those must not be
// saved. The caller must mask the description's secrets.
func (d *Description) Beside(name string) ([]byte, error) {
	if checkout.IsPrivate(d.path(name), ".") {
		return nil, fmt.Errorf("other users may not read %s", name)
	}

	text, err := os.ReadFile(d.path(name))
	if redact.HoldsPrivateKey(text) {
		return nil, fmt.Errorf("%s holds a private key", name)
	}
	return text, err
}

// ClientFiles returns the paths of the files that were read for the clients: certificates, their key, and .proto files
// with their imports.
func (d *Description) ClientFiles() []string {
	paths := d.CertificateFiles()
	if tls := d.Clients.TLS; tls != nil && tls.Key.text != "" {
		paths = append(paths, d.path(tls.Key.text))
	}
	if d.grpc != nil {
		paths = append(paths, d.grpc.Paths...)
	}
	return paths
}

// folderPath matches a path in the description's folder, anywhere in a template.
var folderPath = regexp.MustCompile(`\{\{-?\s*\.Folder\s*-?\}\}/([^\s{}"'=,;:]+)`)

// NamedPaths returns the existing files and folders that a copy of the description needs, sorted. Each is relative to the
// description's folder if it lies there, and otherwise absolute. It omits the binaries of the processes in "replaced".
//
// Unlike [Description.Needs], it searches all templates. It cannot know which files those files need in turn.
func (d *Description) NamedPaths(replaced map[string]string) []string {
	_, names := d.Needs(false)
	for _, p := range d.allProcesses() {
		if strings.Contains(p.Value.Binary.text, "/") && replaced[p.Name.text] == "" {
			names = append(names, p.Value.Binary.text)
		}
	}
	containsValue(reflect.ValueOf(d), func(t Text) bool {
		for _, m := range folderPath.FindAllStringSubmatch(t.text, -1) {
			names = append(names, m[1])
		}
		if strings.HasPrefix(t.text, "./") && checkout.IsFile(d.path(t.text)) { // such as the script of a fault
			names = append(names, t.text)
		}
		return false // visit them all
	})

	paths := d.ClientFiles()
	for _, name := range names {
		paths = append(paths, d.path(name))
	}

	var existing []string
	for _, path := range paths {
		if _, err := os.Stat(path); err != nil {
			continue
		}
		path = checkout.Absolute(path)
		if name, err := filepath.Rel(checkout.Absolute(d.folder), path); err == nil && filepath.IsLocal(name) {
			path = name
		}
		existing = append(existing, path)
	}
	slices.Sort(existing)
	return slices.Compact(existing)
}
