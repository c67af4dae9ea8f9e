package scaffold

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"go/build"
	"io"
	"os"
	"path/filepath"
	"strings"

	"senkei/harness/cluster/compose/composefile"
	"senkei/harness/systems/declared/known"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/output"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/systems"
	"senkei/internal/run/usage"
)

// This file finds the nodes and the methods of a store from which a description is drafted.

// Sources holds the sources that the user has named. Those left out are looked for in the description's folder.
type Sources struct {
	// The nodes come from at most one of these: a compose file, or the folder of a Go main package.
	Compose, Package string
	Allow            []string // see [composefile.Options]

	// The operations come from at most one of these: .proto files, the address of a running gRPC server, or the folder
	// of a client program.
	Protos  []string
	Reflect string
	Program string
}

// Draft describes the files that [Create] has written.
type Draft struct {
	Path string // as other commands must be given it
	// Client is the file of the client program that the user must fill in, or "" if Create wrote none.
	Client string

	IsSimulated    bool   // whether the nodes come from a Go main package
	HasRequests    bool   // whether that package's operations are drafted as requests, and not left to a client program
	Problem        string // why Go source gave no server, in sentences
	LacksChecksums bool   // whether the server's module needs "go mod tidy"
	CgoWarning     string // why the server cannot be simulated as it is, in sentences

	// SimulateWith is the command that drafts a description of a Go server, if this draft uses a compose file instead.
	SimulateWith string
}

// Create drafts a description in a new file at path, and a client program in a new folder if the description needs one.
// It writes either everything or nothing.
func Create(ctx context.Context, path string, from Sources) (Draft, error) {
	if _, err := os.Lstat(path); err == nil {
		return Draft{}, usage.Errorf("%s exists already; name another file", path)
	}
	folder, err := filepath.Abs(filepath.Dir(path))
	if err != nil {
		return Draft{}, err
	}
	if !systems.IsDescriptionFile(path) {
		path = "./" + path // other commands would take it for the name of a built-in system
	}

	in := Input{File: textfmt.Escape(textfmt.ShellQuote(path)), Name: filepath.Base(folder), Known: known.Names()}
	if err := from.findNodes(ctx, folder, filepath.Dir(path), &in); err != nil {
		return Draft{}, err
	}
	if in.Project == nil && in.Go.Root == "" && in.Go.Server == nil {
		if err := checkNoGoServer(folder, filepath.Dir(path)); err != nil {
			return Draft{}, err
		}
	}
	if err := from.findMethods(ctx, folder, &in); err != nil {
		return Draft{}, err
	}

	draft := Draft{Path: path, IsSimulated: in.Go.Server != nil, Problem: in.Go.Problem, SimulateWith: in.SimulateWith}
	var client clientProgram
	if dir := from.clientFolder(path, in); dir != "" {
		if client, err = writeClientProgram(dir, in.Go); err != nil {
			return Draft{}, err
		}
		if in.Client, err = packagePath(folder, dir); err != nil {
			return Draft{}, errors.Join(err, client.remove())
		}
		draft.Client = client.unfilledFile()
	}
	if err := output.WriteFile(path, func(w io.Writer) error { return Write(w, in) }); err != nil {
		return Draft{}, errors.Join(err, client.remove())
	}

	draft.LacksChecksums = in.Go.Root != "" && lacksChecksums(in.Go.Root)
	draft.HasRequests = draft.IsSimulated && in.Client == ""
	if draft.IsSimulated {
		draft.CgoWarning = strings.Join(in.Go.Server.cgoNotes(), " ")
	}
	return draft, nil
}

// simulationCommand returns [Draft.SimulateWith]. shown is the description's folder as the user has named it.
func (s Sources) simulationCommand(found GoSource, shown string) string {
	if found.Server == nil {
		return ""
	}

	command := cmdline.Senkei("system new", filepath.Join(shown, "sim.yaml")).Flag("package", filepath.Join(shown, found.Server.Package))
	if s.Program != "" {
		command = command.Flag("program", s.Program)
	}
	if len(found.Others) > 0 {
		return textfmt.Escape(command.String() + "  # or " + strings.Join(found.Others, ", "))
	}
	return textfmt.Escape(command.String())
}

// clientFolder returns the folder of the client program for the description at path, or "" if it needs none.
func (s Sources) clientFolder(path string, in Input) string {
	if s.Program != "" {
		return s.Program
	}
	if len(in.Methods) > 0 || in.Go.Server == nil || in.Go.Server.servesHTTP() {
		return ""
	}
	return filepath.Join(filepath.Dir(path), ClientFolder)
}

// findNodes fills in the store's compose project or its Go server, if it has one. folder is that of the description, and
// shown is the user's name for it.
func (s Sources) findNodes(ctx context.Context, folder, shown string, in *Input) (err error) {
	switch {
	case s.Package != "" && s.Compose != "":
		return usage.Errorf("the nodes come from --compose or from --package, not from both; omit one")

	case s.Package != "":
		in.Go, err = readServer(folder, s.Package)
		if err != nil {
			return usage.Errorf("--package: %w", err)
		}
		return nil
	}

	in.Go = FindServer(folder)
	if s.Compose == "" && !composefile.Exists(folder) {
		return nil
	}

	compose, simulate := cmp.Or(s.Compose, folder), s.simulationCommand(in.Go, shown)
	project, err := composefile.Load(ctx, composefile.Options{Paths: []string{compose}, Allow: s.Allow})
	if err != nil {
		if simulate != "" {
			err = fmt.Errorf("%w\nTo simulate the Go program instead: %s", err, simulate)
		}
		return usage.Wrap(err)
	}

	// A compose file says how the nodes start, while the arguments of a package can only be guessed. But one without
	// replicas may hold only the server's tools.
	if s.Compose != "" || in.Go.Server == nil || len(project.Replicas()) > 0 {
		in.Go, in.Project, in.SimulateWith = GoSource{}, project, simulate
	}
	in.Compose, err = relativePath(folder, compose)
	return err
}

// findMethods fills in the store's gRPC methods, if it has any. folder is that of the description.
func (s Sources) findMethods(ctx context.Context, folder string, in *Input) (err error) {
	if s.Reflect != "" && len(s.Protos) > 0 {
		return usage.Errorf("the methods come from --proto or from --reflect, not from both; omit one")
	}
	if s.Program != "" && (s.Reflect != "" || len(s.Protos) > 0) {
		return usage.Errorf("the operations come from --program or from gRPC methods, not from both; omit one")
	}
	if s.Program != "" {
		return nil
	}

	if s.Reflect == "" && len(s.Protos) == 0 {
		found := FindProto(folder)
		if found == "" {
			return nil // the draft then has HTTP requests, or a client program
		}
		s.Protos = []string{found}
	}

	if s.Reflect != "" {
		in.Methods, err = ReflectMethods(ctx, s.Reflect)
		if err != nil {
			return usage.Errorf("--reflect %s: %v; name the .proto files with --proto instead", s.Reflect, err)
		}
	} else {
		in.Methods, err = ReadMethods(s.Protos)
		if err != nil {
			return usage.Errorf("--proto: %v", err)
		}
	}
	if len(in.Methods) == 0 {
		return usage.Errorf("found no unary gRPC method; name the .proto file that has the service with --proto")
	}

	for _, path := range s.Protos {
		relative, err := relativePath(folder, path)
		if err != nil {
			return err
		}
		in.Protos = append(in.Protos, relative)
	}
	return nil
}

// relativePath returns path as a description in folder would write it.
func relativePath(folder, path string) (string, error) {
	absolute, err := filepath.Abs(path)
	relative, _ := filepath.Rel(folder, absolute) // empty if they are on different drives
	return filepath.ToSlash(cmp.Or(relative, absolute)), err
}

// packagePath is like [relativePath] for the folder of a Go package, which must not look like an import path.
func packagePath(folder, dir string) (string, error) {
	path, err := relativePath(folder, dir)
	if !build.IsLocalImport(path) && !filepath.IsAbs(path) {
		path = "./" + path
	}
	return path, err
}
