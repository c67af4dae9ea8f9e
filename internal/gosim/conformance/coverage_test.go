//go:build linux && (amd64 || arm64) && !portable

package conformance

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/gosim/abi"
)

// supportedSyscalls returns the names of the system calls that have a case in a switch of the overlay, where they are
// spelled SYS_CLOCK_GETTIME or sysCopyFileRange.
func supportedSyscalls(t *testing.T) []string {
	fold := func(name string) string { return strings.ToLower(strings.ReplaceAll(name, "_", "")) }
	paths, err := filepath.Glob("../overlay/added/syscall/*.go")
	require.NoError(t, err)
	handled := map[string]bool{}
	for _, path := range paths {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		require.NoError(t, err)
		for node := range ast.Preorder(file) {
			clause, ok := node.(*ast.CaseClause)
			if !ok {
				continue
			}
			for _, value := range clause.List {
				if name, ok := value.(*ast.Ident); ok {
					handled[fold(name.Name)] = true
				}
			}
		}
	}
	var names []string
	for _, name := range abi.SyscallNames {
		if handled["sys"+fold(name)] {
			names = append(names, name)
		}
	}
	require.Subset(t, names, []string{"clock_gettime", "getrandom"})
	return names
}
