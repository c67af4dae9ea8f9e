package main

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
	"senkei/internal/base/textfmt"
	"senkei/internal/dev/testdir"
)

// testdata/cases holds histories as people and other tools write them. expected.tsv gives the exit
// code of "senkei check" for each, and fragments of its output.
func TestCheckCases(t *testing.T) {
	text, err := os.ReadFile(filepath.Join("testdata", "cases", "expected.tsv"))
	require.NoError(t, err)
	for line := range strings.Lines(string(text)) {
		columns := strings.Split(strings.TrimRight(line, "\n"), "\t")
		if strings.HasPrefix(line, "#") {
			continue
		}
		require.Len(t, columns, 5, line)
		t.Run(columns[0]+" "+columns[1], func(t *testing.T) {
			code, says := runCase(columns[0], columns[1])
			require.Equal(t, columns[2], strconv.Itoa(code), says)
			require.Empty(t, outputProblem(says, columns[3]), says)
		})
	}
}

// runCase runs a case, whose arguments are written as in a shell.
func runCase(file, arguments string) (code int, says string) {
	path := filepath.Join("testdata", "cases", file)
	var args []string
	for _, arg := range regexp.MustCompile(`'[^']*'|\S+`).FindAllString(arguments, -1) {
		args = append(args, strings.Trim(arg, "'"))
	}
	if len(args) > 0 && args[0] == "run" {
		args = append(args, path)
	} else {
		args = append([]string{"check", path}, args...)
	}
	code, stdout, stderr := senkei(args...)
	return code, stdout + stderr
}

// outputProblem describes how an output misses the expected pieces, or returns "". Whatever the history
// holds, a line is no longer than a sentence, and no control character reaches the terminal.
func outputProblem(output, pieces string) string {
	for piece := range strings.SplitSeq(pieces, " | ") {
		text, forbidden := strings.CutPrefix(strings.ReplaceAll(piece, `\n`, "\n"), "!")
		if text != "" && strings.Contains(output, text) == forbidden {
			return "it does not fit: " + piece
		}
	}
	for line := range strings.Lines(testdir.Mask(output)) {
		if utf8.RuneCountInString(line) > 310 {
			return fmt.Sprintf("a line has %d characters", utf8.RuneCountInString(line))
		}
		if line = strings.TrimSuffix(line, "\n"); strings.ContainsFunc(line, func(r rune) bool {
			return !unicode.IsGraphic(r) || r == utf8.RuneError
		}) {
			return "a line has control characters: " + textfmt.Escape(line)
		}
	}
	return ""
}

// Porcupine's tests state whether each of its histories is linearizable. The
// expected verdicts are parsed from them.
var (
	etcdCase = regexp.MustCompile(`checkJepsen\(t, (\d+), (true|false)\)`)
	kvCase   = regexp.MustCompile(`checkKv\(t, "([\w-]+)", (true|false), true\)`)
)

func TestPorcupineHistoriesGetTheExpectedVerdicts(t *testing.T) {
	dir, err := exec.CommandContext(t.Context(), "go", "list", "-m", "-f", "{{.Dir}}",
		"github.com/anishathalye/porcupine").Output()
	require.NoError(t, err)
	root := strings.TrimSpace(string(dir))
	tests, err := os.ReadFile(filepath.Join(root, "porcupine_test.go"))
	require.NoError(t, err)

	expected := map[string]string{} // file -> "true" or "false"
	for _, c := range etcdCase.FindAllStringSubmatch(string(tests), -1) {
		n, err := strconv.Atoi(c[1])
		require.NoError(t, err)
		expected[fmt.Sprintf("jepsen/etcd_%03d.log", n)] = c[2]
	}
	for _, c := range kvCase.FindAllStringSubmatch(string(tests), -1) {
		expected["kv/"+c[1]+".txt"] = c[2]
	}
	require.Len(t, expected, 102+6)

	violations, proved := 0, 0
	for i, file := range slices.Sorted(maps.Keys(expected)) {
		if testing.Short() && i%6 != 0 {
			continue
		}
		linearizable := expected[file]
		model, code := "register", map[string]int{"true": 0, "false": 1}[linearizable]
		if strings.HasPrefix(file, "kv/") {
			model = "kv"
		}
		// The violation of kv/c50-bad.txt is found at once, but minimizing it
		// takes all the time that it is given.
		within := "2m"
		if file == "kv/c50-bad.txt" {
			within = "10s"
		}
		path, cert := filepath.Join(root, "test_data", file), filepath.Join(t.TempDir(), "certificate")
		got, stdout, stderr := senkei("check", "--model", model, "--check-time", within, path, "--certificate", cert)
		require.Equal(t, code, got, "%s: %s%s", file, stdout, stderr)
		got, stdout, stderr = senkei("verify", path, cert)
		if file == "kv/c50-bad.txt" { // no time was left for its other keys
			require.Contains(t, []int{0, cli.ExitUnknown}, got, "%s: %s%s", file, stdout, stderr)
		} else {
			require.Zero(t, got, "%s: %s%s", file, stdout, stderr)
		}
		if code == 1 {
			violations++
			if strings.Contains(stdout, ", proved by ") {
				proved++
			}
		}
	}
	// The core of kv/c50-bad.txt may still be too large to verify when its time runs out.
	require.GreaterOrEqual(t, proved, violations-1)
}
