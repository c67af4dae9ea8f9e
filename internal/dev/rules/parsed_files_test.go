package rules

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

// A source is a parsed Go file.
type source struct {
	dir  string // the package's directory, relative to the root, which is "."
	path string
	file *ast.File
	set  *token.FileSet
}

// sources returns every Go file of the module that is not a test. All tests share the result, so none may change it.
func sources(t *testing.T) []source {
	all, err := parseModuleOnce()
	require.NoError(t, err)
	require.Greater(t, len(all), 50)
	return all
}

var parseModuleOnce = sync.OnceValues(parseModule)

// foreignDirs lists the names of directories that hold no packages of this module.
var foreignDirs = []string{"testdata", "bench", "store", "dist", "packaging", "added"}

func parseModule() ([]source, error) {
	var all []source
	set := token.NewFileSet()
	err := filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}

		isHidden := path != "." && strings.HasPrefix(d.Name(), ".")
		if d.IsDir() && (isHidden || slices.Contains(foreignDirs, d.Name())) {
			return filepath.SkipDir
		}
		if !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return nil
		}

		file, err := parser.ParseFile(set, path, nil, parser.ParseComments)
		if err != nil {
			return err
		}
		all = append(all, source{dir: filepath.ToSlash(filepath.Dir(path)), path: path, file: file, set: set})
		return nil
	})
	return all, err
}

// importPath returns the path of an import without its quotes.
func importPath(spec *ast.ImportSpec) string {
	return strings.Trim(spec.Path.Value, "\"`")
}

// ownDir returns the directory of the package with an import path, and true, if that package belongs to Senkei.
// Otherwise it returns the path and false.
func ownDir(path string) (string, bool) {
	if path == "senkei" {
		return ".", true
	}
	return strings.CutPrefix(path, "senkei/")
}

// under reports whether pkg matches pattern. The pattern "x/" matches x and everything below it.
func under(pkg, pattern string) bool {
	if tree, ok := strings.CutSuffix(pattern, "/"); ok {
		return pkg == tree || strings.HasPrefix(pkg, pattern)
	}
	return pkg == pattern
}

// underAny reports whether pkg matches one of the patterns.
func underAny(pkg string, patterns []string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool { return under(pkg, pattern) })
}
