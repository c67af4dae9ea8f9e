package rules

import (
	"go/ast"
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// This file checks the Go names in the manual's text. The manual's blocks of Go are quoted from tests, which compile them.

var (
	quotedPath    = regexp.MustCompile("`([a-z/]*[a-z])`")
	qualifiedName = regexp.MustCompile(`\b([a-z]+)\.([A-Z]\w*)`)
)

func TestTheManualShowsOnlyGoNamesThatExist(t *testing.T) {
	declared := promisedNames(t)

	checked := 0
	for _, page := range manualPages(t) {
		text, err := os.ReadFile(page)
		require.NoError(t, err)
		for _, found := range qualifiedName.FindAllStringSubmatch(string(text), -1) {
			names, isPromised := declared[found[1]]
			if !isPromised {
				continue
			}
			checked++
			if !names[found[2]] {
				t.Errorf("%s shows %s, which does not exist", page, found[0])
			}
		}
	}
	require.Greater(t, checked, 50)
}

// manualPages returns the paths of the pages for users. It leaves out upgrading.md, which lists names that are gone.
func manualPages(t *testing.T) []string {
	pages := []string{"README.md"}
	require.NoError(t, fs.WalkDir(os.DirFS("."), "docs", func(file string, _ fs.DirEntry, err error) error {
		isForUsers := !strings.HasPrefix(file, "docs/dev/") || file == "docs/dev/extending.md"
		if strings.HasSuffix(file, ".md") && isForUsers && file != "docs/upgrading.md" {
			pages = append(pages, file)
		}
		return err
	}))
	return pages
}

// promisedNames returns the top-level names of each package that compatibility.md promises, by the package's name.
func promisedNames(t *testing.T) map[string]map[string]bool {
	text, err := os.ReadFile("docs/compatibility.md")
	require.NoError(t, err)
	_, section, _ := strings.Cut(string(text), "\n## Go packages\n")
	section, _, _ = strings.Cut(section, "\n## ")

	declared := map[string]map[string]bool{}
	for _, found := range quotedPath.FindAllStringSubmatch(section, -1) {
		dir := found[1]
		names := map[string]bool{}
		for _, s := range sources(t) {
			if s.dir == dir {
				addTopLevelNames(names, s.file)
			}
		}
		require.NotEmpty(t, names, "the promised package %s is gone", dir)
		declared[path.Base(dir)] = names
	}
	require.Len(t, declared, 22)
	return declared
}

// addTopLevelNames adds the functions, types, constants and variables of a file to names.
func addTopLevelNames(names map[string]bool, file *ast.File) {
	for _, decl := range file.Decls {
		switch decl := decl.(type) {
		case *ast.FuncDecl:
			if decl.Recv == nil {
				names[decl.Name.Name] = true
			}
		case *ast.GenDecl:
			for _, spec := range decl.Specs {
				switch spec := spec.(type) {
				case *ast.TypeSpec:
					names[spec.Name.Name] = true
				case *ast.ValueSpec:
					for _, name := range spec.Names {
						names[name.Name] = true
					}
				}
			}
		}
	}
}
