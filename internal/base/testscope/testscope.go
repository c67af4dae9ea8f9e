// Package testscope keeps Senkei's own tests apart from each other, and from the developer's runs.
//
// A scope is a name that becomes part of the identities of owners and of the names of images. Cleanup sees only the
// runs of its own scope. Each test binary of Senkei that links this package starts in a new scope, and its child
// processes inherit it. All other programs have the empty scope. That includes the tests of other modules, so that
// "senkei heal" finds their clusters.
package testscope

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime/debug"
	"strconv"
	"strings"
	"testing"

	"senkei/internal/base/processes"
)

// Variable names the environment variable that holds the scope.
const Variable = "SENKEI_TEST_SCOPE"

func init() {
	if _, inherited := os.LookupEnv(Variable); inherited || !isOwnTest() {
		return
	}
	enter(func(name, value string) { _ = os.Setenv(name, value) }, os.TempDir()) // the names are valid
}

func isOwnTest() bool {
	if !testing.Testing() {
		return false
	}
	info, ok := debug.ReadBuildInfo()
	return ok && (info.Main.Path == "senkei" || strings.HasPrefix(info.Main.Path, "senkei/internal/"))
}

// Enter moves the test t into a new scope, apart from the other tests of its package.
func Enter(t testing.TB) { enter(t.Setenv, t.TempDir()) }

// enter starts a scope whose state folder is created in dir, when it is needed. It also fixes the default seed of runs.
func enter(setenv func(name, value string), dir string) {
	name := fmt.Sprintf("%d-%08x", os.Getpid(), rand.Uint32())
	setenv(Variable, name)
	setenv("XDG_STATE_HOME", filepath.Join(dir, "senkei-state-"+name))
	if os.Getenv("SENKEI_SEED") == "" {
		setenv("SENKEI_SEED", "1")
	}
}

// Current returns the scope of this process.
func Current() string { return os.Getenv(Variable) }

// Ended reports whether the test binary that created the scope has exited. The empty scope never ends.
func Ended(scope string) bool {
	number, _, _ := strings.Cut(scope, "-")
	pid, err := strconv.Atoi(number)
	if err != nil {
		return false
	}
	_, lives := processes.Find(pid)
	return !lives
}

// Sees reports whether this process may clean up after the runs of a scope. A test sees only its own scope. The
// developer also sees the scopes that have ended, so that "senkei heal" removes the leftovers of a killed test.
func Sees(scope string) bool {
	return scope == Current() || Current() == "" && Ended(scope)
}
