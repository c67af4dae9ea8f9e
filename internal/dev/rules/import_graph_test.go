package rules

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// This file checks an import graph against the rules of architecture_test.go.

// An importGraph maps the directory of each package of Senkei to its sorted imports. An import is the directory of
// another package of Senkei, or the import path of a foreign package.
type importGraph map[string][]string

// importsOf returns the import graph of files. It ignores build constraints, so it covers every platform.
func importsOf(files []source) importGraph {
	graph := importGraph{}
	for _, s := range files {
		imports := graph[s.dir]
		for _, spec := range s.file.Imports {
			imported, _ := ownDir(importPath(spec))
			imports = append(imports, imported)
		}

		slices.Sort(imports)
		graph[s.dir] = slices.Compact(imports)
	}
	return graph
}

// packages returns the packages of Senkei, sorted.
func (g importGraph) packages() []string {
	return slices.Sorted(maps.Keys(g))
}

// isOwn reports whether pkg is a package of Senkei.
func (g importGraph) isOwn(pkg string) bool {
	_, ok := g[pkg]
	return ok
}

// hasMatch reports whether pattern matches a package of Senkei.
func (g importGraph) hasMatch(pattern string) bool {
	return slices.ContainsFunc(g.packages(), func(pkg string) bool { return under(pkg, pattern) })
}

// shortestChain returns the shortest chain of imports that leads from a package to a target, or nil if there is none.
// It does not look inside foreign packages.
func (g importGraph) shortestChain(from string, isTarget func(pkg string) bool) []string {
	seen := map[string]bool{from: true}
	for queue := [][]string{{from}}; len(queue) > 0; queue = queue[1:] {
		chain := queue[0]
		for _, imported := range g[chain[len(chain)-1]] {
			if seen[imported] {
				continue
			}
			seen[imported] = true

			longer := append(slices.Clone(chain), imported)
			if isTarget(imported) {
				return longer
			}
			queue = append(queue, longer)
		}
	}
	return nil
}

// A layer is a group of packages that may import each other.
type layer struct {
	name     string
	packages []string // patterns
}

// layerOf returns the index of the layer with the longest pattern that matches pkg, and whether there is one.
func layerOf(pkg string, layers []layer) (index int, ok bool) {
	longest := 0
	for i, l := range layers {
		for _, pattern := range l.packages {
			// The pattern "x" is more specific than "x/", although it is shorter.
			if pattern == pkg {
				return i, true
			}
			if under(pkg, pattern) && len(pattern) > longest {
				index, longest = i, len(pattern)
			}
		}
	}
	return index, longest > 0
}

// checkLayers returns a message for each package without a layer, each import from a higher layer, and each pattern
// that matches no package.
func checkLayers(graph importGraph, layers []layer) (problems []string) {
	for _, pkg := range graph.packages() {
		own, ok := layerOf(pkg, layers)
		if !ok {
			problems = append(problems, fmt.Sprintf(
				"%s is in no layer: move it into the folder of one, or add it to layers in architecture_test.go", pkg))
			continue
		}

		for _, imported := range graph[pkg] {
			other, ok := layerOf(imported, layers)
			if ok && other > own {
				problems = append(problems, fmt.Sprintf(
					"%s (layer %s) imports %s (layer %s), which is higher: move the code that it needs down, "+
						"or let a caller pass it in", pkg, layers[own].name, imported, layers[other].name))
			}
		}
	}

	for _, l := range layers {
		for _, pattern := range l.packages {
			if !graph.hasMatch(pattern) {
				problems = append(problems, fmt.Sprintf("layer %s lists %s, which matches no package", l.name, pattern))
			}
		}
	}
	return problems
}

// A prohibition limits the direct and indirect imports of some packages. It sets either only or never.
type prohibition struct {
	rule  string
	from  []string // patterns of the packages that the rule binds
	only  []string // patterns of all packages of Senkei that they may depend on
	never []string // patterns of the packages, Senkei's or foreign, that they must not depend on
}

// forbids reports whether p forbids a dependency on pkg.
func (p prohibition) forbids(graph importGraph, pkg string) bool {
	if p.only != nil {
		return graph.isOwn(pkg) && !underAny(pkg, p.only)
	}
	return underAny(pkg, p.never)
}

// checkProhibitions returns a message for each package that breaks a prohibition. It also reports a prohibition that
// binds no package, as happens after a move.
func checkProhibitions(graph importGraph, prohibitions []prohibition) (problems []string) {
	for _, p := range prohibitions {
		for _, pattern := range p.from {
			if !graph.hasMatch(pattern) {
				problems = append(problems, fmt.Sprintf("the rule that %s binds %s, which matches no package", p.rule, pattern))
			}
		}

		for _, pkg := range graph.packages() {
			if !underAny(pkg, p.from) {
				continue
			}
			chain := graph.shortestChain(pkg, func(imported string) bool { return p.forbids(graph, imported) })
			if chain != nil {
				problems = append(problems, fmt.Sprintf(
					"%s, but %s: remove one of these imports", p.rule, strings.Join(chain, " imports ")))
			}
		}
	}
	return problems
}

func TestTheCheckOfLayersFindsEachMistake(t *testing.T) {
	layers := []layer{
		{name: "low", packages: []string{"a/", "b"}},
		{name: "high", packages: []string{"b/", "a/up/"}},
	}
	correct := importGraph{"a": {"b", "os"}, "a/up": {"b/c"}, "b": nil, "b/c": {"a"}}

	for _, c := range []struct {
		name    string
		changes importGraph
		want    string
	}{
		{"an import from a higher layer", importGraph{"a": {"b/c"}}, "a (layer low) imports b/c (layer high)"},
		{"a new package takes its folder's layer", importGraph{"a/new": {"b/c"}}, "a/new (layer low) imports"},
		{"the longest pattern decides", importGraph{"b": {"a/up"}}, "b (layer low) imports a/up (layer high)"},
		{"a package in no layer", importGraph{"ab": nil}, "ab is in no layer"},
	} {
		t.Run(c.name, func(t *testing.T) {
			graph := maps.Clone(correct)
			maps.Copy(graph, c.changes)

			problems := checkLayers(graph, layers)
			require.Len(t, problems, 1)
			require.Contains(t, problems[0], c.want)
		})
	}

	require.Empty(t, checkLayers(correct, layers))
	delete(correct, "a/up")
	require.Equal(t, []string{"layer high lists a/up/, which matches no package"}, checkLayers(correct, layers))
}

func TestTheCheckOfProhibitionsFollowsIndirectImports(t *testing.T) {
	graph := importGraph{"a": {"b", "os"}, "b": {"c"}, "c": {"net"}}
	from := []string{"a"}

	for _, c := range []struct {
		prohibition prohibition
		want        []string
	}{
		{prohibition{from: from, only: []string{"b", "c"}}, nil},
		{prohibition{from: from, never: []string{"net/http"}}, nil},
		{
			prohibition{rule: "a is small", from: from, only: []string{"b"}},
			[]string{"a is small, but a imports b imports c: remove one of these imports"},
		},
		{
			prohibition{rule: "a is offline", from: from, never: []string{"net"}},
			[]string{"a is offline, but a imports b imports c imports net: remove one of these imports"},
		},
		{
			prohibition{rule: "d is offline", from: []string{"d"}, never: []string{"net"}},
			[]string{"the rule that d is offline binds d, which matches no package"},
		},
	} {
		require.Equal(t, c.want, checkProhibitions(graph, []prohibition{c.prohibition}))
	}
}
