//go:build unix

package description

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/systems/declared/internal/declaredtest"
	"senkei/history"
)

func TestOnlyAProgramFromAPackageIsBuiltAndSimulated(t *testing.T) {
	d := read(t, declaredtest.ProgramWithRoles)
	require.NoError(t, d.CheckVirtual())
	packages := d.PackagesToBuild(LaunchOptions{})
	require.Equal(t, Package{Process: ClientProgram, Dir: d.path("client"), Path: ".", Tags: "fast"}, packages[len(packages)-1])

	before, _, _ := strings.Cut(declaredtest.ProgramWithRoles, "program:")
	d = read(t, before+"program: {run: [go, run, ./client], objects: {register: [read]}}")
	require.ErrorContains(t, d.CheckVirtual(), "replace run with its package")
}

func TestAProgramStartsInExactlyOneWay(t *testing.T) {
	before, _, _ := strings.Cut(declaredtest.ProgramWithRoles, "program:")
	for fields, want := range map[string]string{
		"run: [a], package: ./a":    "not from both",
		"run: [a], args: [b]":       "args apply only to a package",
		"run: [a], tags: [b]":       "tags apply only to a package",
		"package: ./a, tags: [b c]": "is not a build tag",
		"env: {A: b}":               "say how to start it",
	} {
		_, err := Read([]byte(before+"program: {"+fields+", objects: {register: [read]}}"), "chain.yaml", ".", nil)
		require.ErrorContains(t, err, want, fields)
	}
}

func TestAProgramIsAskedOnlyForTheFunctionsThatItLists(t *testing.T) {
	d := read(t, "like: etcd\nprogram: {package: ./client, objects: {register: [read, write]}}")
	require.Equal(t, []history.Func{history.Read, history.Write}, d.Functions(history.OnRegister))
	require.Contains(t, d.Functions(history.OnLock), history.Acquire, "requests still serve the other objects")
}

func TestBorrowedRulesSayNothingAboutTheDeletesOfAProgram(t *testing.T) {
	require.True(t, read(t, "like: etcd").DeletesReturnRevisions())

	d := read(t, "like: etcd\nprogram: {package: ./client, objects: {register: [read, write, delete, follow]}}")
	require.False(t, d.DeletesReturnRevisions())
}
