// Package golden compares text with expected output that is kept in testdata files. Senkei's own tests use
// it, so that rewording a message needs no change to test code. To regenerate the files, run the tests of one
// package with -update:
//
//	go test ./cmd/senkei -update
package golden

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/stretchr/testify/require"
)

var update = flag.Bool("update", false, "write the golden files anew")

// packageDir is the directory of the package under test. It is captured at startup, because a test may change
// directory.
var packageDir, _ = os.Getwd()

// Equal compares text with testdata/NAME.golden of the package under test.
func Equal(t testing.TB, name, text string) {
	t.Helper()
	path := filepath.Join(packageDir, "testdata", name+".golden")
	if *update {
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
		require.NoError(t, os.WriteFile(path, []byte(text), 0o644))
	}
	want, err := os.ReadFile(path)
	require.NoError(t, err)
	if diff := cmp.Diff(string(want), text); diff != "" {
		t.Fatalf("if the new text is right, run the tests with -update (-%s +actual):\n%s", path, diff)
	}
}

// Sentences collects the messages of several test cases, to compare them as one golden file.
type Sentences struct{ text strings.Builder }

// Add appends a test case's name and the message that it produced, such as an error, to the text that
// [Sentences.Equal] compares with the golden file.
func (s *Sentences) Add(testCase string, message any) {
	fmt.Fprintf(&s.text, "%s\n    %v\n", testCase, message)
}

// Equal compares the collected messages with testdata/NAME.golden.
func (s *Sentences) Equal(t testing.TB, name string) {
	t.Helper()
	Equal(t, name, s.text.String())
}
