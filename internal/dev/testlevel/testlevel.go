// Package testlevel separates the quick tests of "make test" from the slow ones
// that "make test-all" adds.
package testlevel

import (
	"testing"

	_ "senkei/internal/base/testscope" // for tests that only start a senkei, and link none of its runtimes
)

// A Reason says why a test is slow. The summary of "make test" counts skipped
// tests by reason.
type Reason string

const (
	Campaign   Reason = "a long random campaign or a large input"
	Cluster    Reason = "starts real nodes and waits for them"
	Process    Reason = "tests another process, or the kernel"
	Build      Reason = "builds a program"
	Python     Reason = "needs Python"
	Browser    Reason = "needs a browser"
	Containers Reason = "starts containers"
	Store      Reason = "needs a database server"
)

// Slow skips the test under -short. The reason argument says why the test is slow.
//
// There is one exception: under the race detector, a test whose reason is [Cluster] or [Store] runs in spite of
// -short. Those tests exercise most of Senkei's goroutines, and "make test-race" passes -short only to get
// fewer random cases.
func Slow(t testing.TB, reason Reason) {
	t.Helper()
	if !testing.Short() {
		return
	}
	if raceEnabled && (reason == Cluster || reason == Store) {
		return
	}
	t.Skipf("only in make test-all: %s", reason)
}
