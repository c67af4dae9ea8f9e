package main

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"
)

// load returns the exported declarations of the module at root, copied into one package (see the `flatten`
// function). It selects the source files for linux/amd64.
//
// load type-checks the declarations from source and compiles nothing, so it is just as fast with an empty
// build cache.
func load(root string) (*types.Package, error) {
	config := &packages.Config{
		Dir: root,
		Env: append(os.Environ(), "GOOS=linux", "GOARCH=amd64", "CGO_ENABLED=0", "GOWORK=off"),
		Mode: packages.NeedName | packages.NeedFiles | packages.NeedImports | packages.NeedDeps |
			packages.NeedSyntax | packages.NeedTypes,
		ParseFile: parseDeclarations,
	}
	all, err := packages.Load(config, "./...")
	if err != nil {
		return nil, fmt.Errorf("load the packages in %s: %w", root, err)
	}
	var module []*types.Package
	for _, p := range all {
		if err := hardErrors(p); err != nil {
			return nil, fmt.Errorf("load %s: %w", p.PkgPath, err)
		}
		if len(p.GoFiles) > 0 {
			module = append(module, p.Types)
		}
	}
	return flatten(module), nil
}

// parseDeclarations parses a file and drops the bodies of its functions.
func parseDeclarations(files *token.FileSet, name string, text []byte) (*ast.File, error) {
	file, err := parser.ParseFile(files, name, text, parser.SkipObjectResolution)
	if err != nil {
		return file, err
	}
	for _, declaration := range file.Decls {
		if function, ok := declaration.(*ast.FuncDecl); ok {
			function.Body = nil
		}
	}
	return file, nil
}

// hardErrors returns the errors of a package, except for those that go/types calls "soft", such as unused
// imports. Soft errors are expected here, because parseDeclarations drops the function bodies.
func hardErrors(p *packages.Package) error {
	var all []error
	for _, err := range p.Errors {
		if err.Kind != packages.TypeError {
			all = append(all, err)
		}
	}
	for _, err := range p.TypeErrors {
		if !err.Soft {
			all = append(all, err)
		}
	}
	return errors.Join(all...)
}

// importable reports whether another module may import p.
func importable(p *types.Package) bool {
	return p.Name() != "main" && !isInternalPath(p.Path())
}

// isInternalPath reports whether an import path lies in a directory named internal.
func isInternalPath(path string) bool {
	return slices.Contains(strings.Split(path, "/"), "internal")
}
