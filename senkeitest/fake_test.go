package senkeitest_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"go.uber.org/goleak"
)

// TestMain redirects the tests' artifacts to a temporary directory, and checks for leaked goroutines.
func TestMain(m *testing.M) {
	dir, err := os.MkdirTemp("", "senkeitest-*")
	if err != nil {
		panic(err)
	}
	os.Setenv("TMPDIR", dir)
	goleak.VerifyTestMain(m, goleak.Cleanup(func(code int) {
		os.RemoveAll(dir)
		os.Exit(code)
	}))
}

// fake is a testing.TB that records failures instead of reporting them.
type fake struct {
	testing.TB
	said     []string
	cleanups []func()
}

func (f *fake) Helper() {}
func (f *fake) Errorf(format string, args ...any) {
	f.said = append(f.said, fmt.Sprintf(format, args...))
}
func (f *fake) Failed() bool     { return len(f.said) > 0 }
func (f *fake) Cleanup(c func()) { f.cleanups = append(f.cleanups, c) }

// end runs the cleanups and returns the recorded failure messages. It unquotes the history's path, which needs
// quotes only with some values of TMPDIR.
func (f *fake) end() string {
	for _, c := range f.cleanups {
		c()
	}
	f.cleanups = nil

	said := strings.Join(f.said, "\n")
	path := pathIn(said, "History")
	return strings.ReplaceAll(said, "check '"+path+"'", "check "+path)
}

// pathIn returns the path that follows the given label in a failure message.
func pathIn(said, what string) string {
	_, after, _ := strings.Cut(said, what+": ")
	path, _, _ := strings.Cut(after, "\n")
	return path
}
