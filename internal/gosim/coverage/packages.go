package coverage

import (
	"context"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"path/filepath"
	"strings"

	"senkei/internal/base/gocmd"
	"senkei/internal/base/gostack"
)

// BuildFlags returns the flags that make "go build" instrument a program for p. They select the packages that have the
// same owner as the main package, unless the user's GOFLAGS has a -coverpkg.
func (p *Profile) BuildFlags(ctx context.Context, dir, mainPackage string, tags []string) ([]string, error) {
	const format = "{{if not .Standard}}{{.ImportPath}} {{.Dir}}{{end}}"
	list, err := gocmd.Command(ctx, dir, "list", "-e", "-deps", "-buildvcs=false", "-tags="+strings.Join(tags, ","),
		"-f", format, mainPackage).Output()
	if err != nil {
		return nil, fmt.Errorf("find the packages of %s: %w", mainPackage, err)
	}
	for line := range strings.Lines(string(list)) {
		importPath, source, _ := strings.Cut(strings.TrimSpace(line), " ")
		p.dirs[importPath] = source
		mainPackage = importPath // it comes last
	}
	flags := []string{"-covermode=set"}
	if !strings.Contains(gocmd.UserFlags(ctx, dir), "-coverpkg=") {
		flags = append(flags, "-coverpkg="+gostack.Owner(mainPackage)+"/...")
	}
	return flags, nil
}

// isGenerated reports whether a [Function.File] has the standard comment of generated code.
func (p *Profile) isGenerated(file string) bool {
	source := filepath.Join(p.dirs[path.Dir(file)], path.Base(file))
	parsed, err := parser.ParseFile(token.NewFileSet(), source, nil, parser.PackageClauseOnly|parser.ParseComments)
	return err == nil && ast.IsGenerated(parsed)
}
