package description

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestMistakesAboutVersionsAreExplained(t *testing.T) {
	for fields, want := range map[string]string{
		`version: {since: {b: 1}}`:                 "b is no variable",
		`version: {before: {b=1: 1}}`:              "b is no variable",
		`version: {var: b}`:                        "b is no variable",
		`version: {var: a}`:                        `the variable a is "new", which is not a version`,
		`version: {since: {a: soon}}`:              `"soon" is not a version`,
		`version: {}, args: ['{{.Since "soon"}}']`: `"soon" is not a version`,
		`args: ['{{.Since "2"}}']`:                 "needs the field version",
	} {
		_, err := Read([]byte("like: etcd\nvars: {a: new}\nprocesses: {kv: {binary: sh, "+fields+"}}"), "kv.yaml", ".", nil)
		require.ErrorContains(t, err, want, fields)
	}
}
