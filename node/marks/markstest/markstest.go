// Package markstest lists the coverage marks in the node's sources. A coverage mark flags a rare situation that
// tests should reach, so a test can use the list to check that it has reached them all.
package markstest

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"strings"
	"testing"
	"unicode"

	"github.com/stretchr/testify/require"

	"senkei/node/marks"
)

// In returns the coverage marks that are used in the directory dir. It scans the non-test Go files for
// references such as marks.LogTruncated, and returns one element per reference, in file order.
func In(t testing.TB, dir string) []marks.Mark {
	byName := map[string]marks.Mark{}
	for _, m := range marks.All() {
		byName[m.String()] = m
	}
	paths, err := filepath.Glob(filepath.Join(dir, "*.go"))
	require.NoError(t, err)
	var found []marks.Mark
	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
		require.NoError(t, err)
		ast.Inspect(file, func(n ast.Node) bool {
			if s, ok := n.(*ast.SelectorExpr); ok {
				x, named := s.X.(*ast.Ident)
				if m, known := byName[Name(s.Sel.Name)]; named && x.Name == "marks" && known {
					found = append(found, m)
				}
			}
			return true
		})
	}
	return found
}

// Name converts a mark's Go identifier to the name that Mark.String returns. For example, VoteRefusedLog
// becomes "vote-refused-log".
func Name(identifier string) string {
	var name strings.Builder
	for i, letter := range identifier {
		if i > 0 && unicode.IsUpper(letter) {
			name.WriteByte('-')
		}
		name.WriteRune(unicode.ToLower(letter))
	}
	return name.String()
}
