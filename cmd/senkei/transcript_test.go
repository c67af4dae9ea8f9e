package main

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/dev/golden"
	"senkei/internal/dev/testdir"
	"senkei/internal/dev/testlevel"
)

// variableOutput matches output that differs between runs of a test, and gives its placeholder in golden files.
var variableOutput = []struct {
	what *regexp.Regexp
	name string
}{
	{regexp.MustCompile(`\d{8}T\d{6}\.\d{3}Z`), "TIME"},
	{regexp.MustCompile(`in \d+\.\d s, \d+ states/s`), "in 0.0 s, 0 states/s"},
	{regexp.MustCompile(`transitions in \d+\.\d s`), "transitions in 0.0 s"},
	{regexp.MustCompile(`[0-9.]+ ?[a-zµ]+ of processor time`), "0s of processor time"},
	{regexp.MustCompile(`, ([0-9]+ runs/s|[0-9.]+ s a run)`), ""},
	{regexp.MustCompile(`still running: process \d+`), "still running: process 1"},
	{regexp.MustCompile(`(senkei-far away)-\d+`), "$1"},
	// How many keys of a broken history Porcupine finishes depends on the machine.
	{regexp.MustCompile(`(?m)^(Porcupine and Senkei's checker (both )?(reject|accept)|Only Senkei's checker decided).*`), "PORCUPINE'S ANSWER"},
}

// transcript collects the output of a test's commands.
type transcript struct {
	t    *testing.T
	text strings.Builder
}

// newTranscript starts a transcript, which must equal testdata/said/TEST.golden when the test ends. So each message
// is spelled out in one file, and the test itself asserts only exit codes and file contents.
func newTranscript(t *testing.T) *transcript {
	s := &transcript{t: t}
	t.Cleanup(func() {
		if !t.Failed() {
			golden.Equal(t, "said/"+t.Name(), s.text.String())
		}
	})
	return s
}

// senkei runs a command line that must end with this code, and returns what it printed.
func (t *transcript) senkei(code int, args ...string) (stdout, stderr string) {
	t.t.Helper()
	got, stdout, stderr := senkei(args...)
	require.Equal(t.t, code, got, "%v: %s%s", args, stdout, stderr)
	t.record(fmt.Sprintf("$ senkei %s\n%s%s", strings.Join(args, " "), stdout, stderr))
	return stdout, stderr
}

// record adds a command and its output, with placeholders for the parts that vary.
func (t *transcript) record(text string) {
	if dir, err := os.Getwd(); err == nil {
		text = strings.ReplaceAll(text, dir, "HERE")
	}
	text = testdir.Mask(text)
	for _, v := range variableOutput {
		text = v.what.ReplaceAllString(text, v.name)
	}
	t.text.WriteString(strings.TrimRight(text, "\n") + "\n\n")
}

// needsPython skips the test if Python is not installed.
func needsPython(t *testing.T) {
	t.Helper()
	testlevel.Slow(t, testlevel.Python)
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("python3 is not here: apt-get install python3")
	}
}
