package scaffold

import (
	"cmp"
	"context"
	"io"
	"os"
	"path/filepath"

	"senkei/harness/systems/declared"
	"senkei/internal/base/output"
	"senkei/internal/base/textfmt"
	"senkei/internal/base/usage"
	"senkei/internal/compose/composefile"
	"senkei/internal/run/systems"
)

// This file finds the nodes and the methods of a store from which a description is drafted.

// Sources holds the sources that the user has named. Those left out are looked for in the description's folder.
type Sources struct {
	// The nodes come from at most one of these: a compose file, or the folder of a Go main package.
	Compose, Package string
	Allow            []string // see [composefile.Options]

	// The gRPC methods come from at most one of these: .proto files, or the address of a running server.
	Protos  []string
	Reflect string
}

// Draft describes the file that [Create] has written.
type Draft struct {
	Path string // as other commands must be given it
	// UnusedPackage is the folder of a Go main package that could be simulated, if the draft uses a compose file instead.
	UnusedPackage string
}

// Create drafts a description in a new file at path.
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

	in := Input{File: textfmt.Escape(textfmt.ShellQuote(path)), Name: filepath.Base(folder), Known: declared.KnownNames()}
	if err := from.findNodes(ctx, folder, &in); err != nil {
		return Draft{}, err
	}
	if err := from.findMethods(ctx, folder, &in); err != nil {
		return Draft{}, err
	}
	if err := output.WriteFile(path, func(w io.Writer) error { return Write(w, in) }); err != nil {
		return Draft{}, err
	}

	draft := Draft{Path: path}
	if in.Project != nil {
		if programs := FindPrograms(folder); len(programs) > 0 {
			draft.UnusedPackage = filepath.Join(filepath.Dir(path), programs[0].Package)
		}
	}
	return draft, nil
}

// findNodes fills in the store's compose project or its Go programs, if it has any. folder is that of the description.
func (s Sources) findNodes(ctx context.Context, folder string, in *Input) (err error) {
	switch {
	case s.Package != "" && s.Compose != "":
		return usage.Errorf("the nodes come from --compose or from --package, not from both; omit one")

	case s.Package != "":
		dir, err := filepath.Abs(s.Package)
		if err != nil {
			return err
		}
		program, err := ReadProgram(folder, dir)
		if err != nil {
			return usage.Errorf("--package: %w", err)
		}
		in.Programs = []Program{program}
		return nil

	// A compose file says how the nodes start, while the arguments of a package can only be guessed.
	case s.Compose != "" || composefile.Exists(folder):
		compose := cmp.Or(s.Compose, folder)
		in.Project, err = composefile.Load(ctx, composefile.Options{Paths: []string{compose}, Allow: s.Allow})
		if err != nil {
			return usage.Wrap(err)
		}
		in.Compose, err = relativePath(folder, compose)
		return err

	default:
		in.Programs = FindPrograms(folder)
		return nil
	}
}

// findMethods fills in the store's gRPC methods, if it has any. folder is that of the description.
func (s Sources) findMethods(ctx context.Context, folder string, in *Input) (err error) {
	if s.Reflect != "" && len(s.Protos) > 0 {
		return usage.Errorf("the methods come from --proto or from --reflect, not from both; omit one")
	}
	if s.Reflect == "" && len(s.Protos) == 0 {
		found := FindProto(folder)
		if found == "" {
			return nil // the draft then has HTTP requests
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
