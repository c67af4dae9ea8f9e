package main

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// withNew returns the changes that add the internal type n.T, and declarations to the public package a.
func withNew(declarations string) files {
	return files{
		"internal/n/n.go": "package n; type T struct{}; type I interface{ M() }",
		"a/new.go":        `package a; import ("m/internal/i"; "m/internal/n"); var _ i.Result; var _ n.T; ` + declarations,
	}
}

// withOnResult returns the changes that add the internal type n.T, and declarations beside the exposed type i.Result.
func withOnResult(declarations string) files {
	changes := withNew("")
	changes["internal/i/new.go"] = `package i; import "m/internal/n"; var _ n.T; ` + declarations
	return changes
}

func TestNewExposuresAreRefused(t *testing.T) {
	released, err := load(release.write(t))
	require.NoError(t, err)

	for _, c := range []struct {
		name    string
		changes files
		want    string
	}{
		{"parameter", withNew("func F(*n.T)"), "m/a.F exposes m/internal/n.T"},
		{"result", withNew("func F() []n.T"), "m/a.F exposes m/internal/n.T"},
		{"variable", withNew("var V map[n.T]bool"), "m/a.V exposes m/internal/n.T"},
		{"field", withNew("type S struct{ F func(chan n.T) }"), "m/a.S.F exposes m/internal/n.T"},
		{"embedded field", withNew("type S struct{ n.T }"), "m/a.S.T exposes m/internal/n.T"},
		{"method of a released type", withNew("func (Plan) M() n.T"), "m/a.Plan.M exposes m/internal/n.T"},
		{"method of an interface", withNew("type I interface{ M(n.T) }"), "m/a.I.M exposes m/internal/n.T"},
		{"embedded interface", withNew("type I interface{ n.I }"), "m/a.I exposes m/internal/n.I"},
		{"type argument", withNew("var V Set[n.T]"), "m/a.V exposes m/internal/n.T"},
		{"constraint", withNew("func F[P n.T | int](P)"), "m/a.F exposes m/internal/n.T"},
		{"alias", withNew("type T = n.T"), "m/a.T exposes m/internal/n.T"},
		{"through a private type", withNew("type s struct{ F n.T }; func F() s"), "m/a.s.F exposes m/internal/n.T"},
		{"through an exposed type", withOnResult("func (Result) M() n.T"), "m/internal/i.Result.M exposes m/internal/n.T"},
		{"another way to an exposed type", withNew("func F() i.Result"), "m/a.F exposes m/internal/i.Result"},
	} {
		t.Run(c.name, func(t *testing.T) {
			want := c.want + ": use a plain public type, or move the declaration under internal/"
			require.Equal(t, []string{want}, problemsAfter(t, released, c.changes))
		})
	}
}

func TestUnreachableAndReleasedInternalTypesAreAllowed(t *testing.T) {
	released, err := load(release.write(t))
	require.NoError(t, err)

	for name, changes := range map[string]files{
		"private declarations":  withNew("type S struct{ f n.T }; func (S) m(n.T); func f(n.T); type s struct{ F n.T }"),
		"internal function":     withOnResult("func F(Result) n.T"),
		"between exposed types": withOnResult("func (Result) Merge(Result)"),
	} {
		t.Run(name, func(t *testing.T) {
			require.Empty(t, problemsAfter(t, released, changes))
		})
	}
}
