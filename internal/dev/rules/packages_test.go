package rules

import (
	"go/ast"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// This file checks the contents of packages. architecture_test.go checks their imports.

func TestEveryPackageSaysWhatItIs(t *testing.T) {
	documented := map[string]bool{}
	for _, s := range sources(t) {
		documented[s.dir] = documented[s.dir] || s.file.Doc != nil
	}
	for dir, ok := range documented {
		require.True(t, ok, "the package %q has no doc comment", dir)
	}
}

func TestTheOracleCallsNothingOfTheStoreThatItJudges(t *testing.T) {
	functions := map[string]bool{} // exported functions and methods
	judge := func(n ast.Node) bool {
		if x, ok := n.(*ast.SelectorExpr); ok && functions[x.Sel.Name] {
			t.Errorf("the oracle uses %s, which is code of package kv", x.Sel.Name)
		}
		return true
	}
	all := sources(t)
	for _, s := range all {
		for _, d := range s.file.Decls {
			if f, ok := d.(*ast.FuncDecl); ok && s.dir == "node/kv" && f.Name.IsExported() {
				functions[f.Name.Name] = true
			}
		}
	}
	require.True(t, functions["Apply"] && functions["Decode"])
	for _, s := range all {
		if s.dir == "node/kv/oracle" {
			ast.Inspect(s.file, judge)
		}
	}
}

// yamlParsers lists the functions of YAML libraries that parse text, by import path. Other YAML packages are forbidden.
var yamlParsers = map[string][]string{
	"github.com/goccy/go-yaml": {
		"Unmarshal", "UnmarshalWithOptions", "UnmarshalContext", "NewDecoder", "YAMLToJSON", "JSONToYAML", "PathString",
	},
	"github.com/goccy/go-yaml/ast":   {},
	"github.com/goccy/go-yaml/token": {},
	"sigs.k8s.io/yaml":               {"Unmarshal", "UnmarshalStrict", "YAMLToJSON", "YAMLToJSONStrict", "JSONToYAML"},
}

func TestOnlyOnePackageParsesYAML(t *testing.T) {
	for _, s := range sources(t) {
		if s.dir == "internal/base/yamlread" {
			continue
		}
		forbidden := map[string][]string{} // by the local name of an import
		for _, spec := range s.file.Imports {
			path := importPath(spec)
			if strings.Contains(path, "compose-go") {
				require.Equal(t, "harness/cluster/compose/composefile", s.dir, "%s: only that package checks a compose file's limits", s.path)
			}
			if !strings.Contains(path, "yaml") || strings.HasPrefix(path, "senkei/") {
				continue
			}
			parsers, isKnown := yamlParsers[path]
			require.True(t, isKnown, "%s imports %q; use internal/base/yamlread", s.path, path)
			name := strings.TrimPrefix(filepath.Base(path), "go-")
			if spec.Name != nil {
				name = spec.Name.Name
			}
			forbidden[name] = parsers
		}

		ast.Inspect(s.file, func(n ast.Node) bool {
			if call, ok := n.(*ast.SelectorExpr); ok {
				if x, ok := call.X.(*ast.Ident); ok && slices.Contains(forbidden[x.Name], call.Sel.Name) {
					t.Errorf("%s parses YAML without limits; use internal/base/yamlread", s.set.Position(n.Pos()))
				}
			}
			return true
		})
	}
}

func TestTheHarnessComparesNoNameOfARuntime(t *testing.T) {
	harnessCore := []string{
		"harness/record", "harness/report", "harness/runner", "harness/runner/loop", "harness/verdict",
		"harness/verdict/internal/liveness",
	}
	isRuntime := func(e ast.Expr) bool {
		field, ok := e.(*ast.SelectorExpr)
		return ok && field.Sel.Name == "Runtime"
	}

	for _, s := range sources(t) {
		if !underAny(s.dir, harnessCore) {
			continue
		}
		for n := range ast.Preorder(s.file) {
			var operands []ast.Expr
			switch n := n.(type) {
			case *ast.BinaryExpr:
				operands = []ast.Expr{n.X, n.Y}
			case *ast.SwitchStmt:
				operands = []ast.Expr{n.Tag}
			}
			if slices.ContainsFunc(operands, isRuntime) {
				t.Errorf("%s: ask for a trait instead; see harness/cluster/traits", s.set.Position(n.Pos()))
			}
		}
	}
}
