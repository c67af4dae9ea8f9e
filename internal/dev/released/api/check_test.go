package main

import (
	"go/types"
	"maps"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// files maps paths to contents. Empty contents stand for no file.
type files map[string]string

func (f files) write(t *testing.T) string {
	dir := t.TempDir()
	for name, text := range f {
		if text == "" {
			continue
		}
		path := filepath.Join(dir, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
		require.NoError(t, os.WriteFile(path, []byte(text), 0o644))
	}
	return dir
}

var release = files{
	"go.mod":          "module m\ngo 1.26",
	acceptedFile:      "# none",
	newPackagesFile:   "# none",
	"a/plan.go":       "package a; type Plan struct{ Seed int }; func (Plan) Len() int",
	"a/max.go":        "package a; const Max = 1",
	"a/store.go":      "package a; type Store interface{ Get() }",
	"a/file.go":       "package a; type File struct{ Name string `json:\"name\"` }",
	"a/set.go":        "package a; type Set[T comparable] struct{}; func (*Set[T]) Add(T)",
	"b/b.go":          `package b; import ("m/a"; "m/internal/i"); func Run(a.Plan) i.Result`,
	"empty/e.go":      "package empty",
	"internal/i/i.go": "package i; type Result struct{ OK bool }; func Helper()",
}

// problemsAfter returns the problems that check finds in release after some changes.
func problemsAfter(t *testing.T, released *types.Package, changes files) []string {
	changed := maps.Clone(release)
	maps.Copy(changed, changes)
	dir := changed.write(t)
	require.NoError(t, os.Mkdir(filepath.Join(dir, snapshotDir), 0o755))
	require.NoError(t, writeSnapshot(filepath.Join(dir, snapshotDir, "v1"+snapshotSuffix), released))

	problems, err := check(dir, dir)
	require.NoError(t, err)
	return problems
}

func TestCheck(t *testing.T) {
	released, err := load(release.write(t))
	require.NoError(t, err)

	const movedPlan = `package a; import "m/internal/p"; type Plan = p.Plan`
	for _, c := range []struct {
		name    string
		changes files
		want    []string
	}{
		{"no change", nil, nil},
		{"added name", files{"a/new.go": "package a; func New()"}, nil},
		{"removed name", files{"a/max.go": ""}, []string{"v1 m/a.Max: removed"}},
		{"removed package", files{"empty/e.go": ""}, []string{"v1 package m/empty: removed"}},
		{"changed constant", files{"a/max.go": "package a; const Max = 2"},
			[]string{"v1 m/a.Max: value changed from 1 to 2"}},
		{"removed method", files{"a/plan.go": "package a; type Plan struct{ Seed int }"},
			[]string{"v1 m/a.Plan.Len: removed"}},
		{"removed method of a generic type", files{"a/set.go": "package a; type Set[T comparable] struct{}"},
			[]string{"v1 (*m/a.Set[T]).Add: removed"}},
		{"method added to an interface", files{"a/store.go": "package a; type Store interface{ Get(); Put() }"},
			[]string{"v1 m/a.Store.Put: added"}},
		{"private field that is not comparable",
			files{"a/plan.go": "package a; type Plan struct{ Seed int; f func() }; func (Plan) Len() int"},
			[]string{"v1 m/a.Plan: old is comparable, new is not"}},
		{"renamed JSON field", files{"a/file.go": "package a; type File struct{ Name string `json:\"id\"` }"},
			[]string{`v1 m/a.File.Name: json name changed from "name" to "id"`}},
		{"moved type", files{
			"a/plan.go":       movedPlan,
			"internal/p/p.go": "package p; type Plan struct{ Seed int }; func (Plan) Len() int",
		}, nil},
		{"moved type that lost a field", files{
			"a/plan.go":       movedPlan,
			"internal/p/p.go": "package p; type Plan struct{}; func (Plan) Len() int",
		}, []string{"v1 m/a.Plan.Seed: removed"}},
		{"type that became an instance", files{
			"a/plan.go": "package a; type Plan = G[int]; type G[T any] struct{ Seed T }; func (G[T]) Len() T",
		}, nil},
		{"removed internal name", files{"internal/i/i.go": "package i; type Result struct{ OK bool }"}, nil},
		{"removed field of an exposed internal type", files{"internal/i/i.go": "package i; type Result struct{}"},
			[]string{"v1 m/internal/i.Result.OK: removed"}},
		{"new public package", files{"c/c.go": "package c"},
			[]string{"package m/c is new: move it under internal/, or list it in new-packages.txt"}},
		{"new listed package", files{"c/c.go": "package c", newPackagesFile: "m/c"}, nil},
		{"new packages that nobody can import", files{
			"a/internal/c/c.go": "package c",
			"cmd/main.go":       "package main; func main() {}",
			"d/d_test.go":       "package d",
		}, nil},
		{"accepted difference", files{"a/max.go": "", acceptedFile: "v1 m/a.Max: removed"}, nil},
		{"accepted difference that does not exist", files{acceptedFile: "v1 m/a.Max: removed"},
			[]string{"accepted.txt lists a difference that does not exist: v1 m/a.Max: removed"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			require.Equal(t, c.want, problemsAfter(t, released, c.changes))
		})
	}
}

func TestCheckFailsWithoutSnapshots(t *testing.T) {
	dir := release.write(t)
	_, err := check(dir, dir)
	require.ErrorContains(t, err, "no snapshot")
}

func TestLoadFailsOnABrokenDeclaration(t *testing.T) {
	_, err := load(files{"go.mod": release["go.mod"], "a.go": "package m; var V Missing"}.write(t))
	require.ErrorContains(t, err, "undefined: Missing")
}
