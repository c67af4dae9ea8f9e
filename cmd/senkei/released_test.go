package main

import (
	"archive/tar"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/harness/campaign"
	"senkei/harness/matrix"
)

// unpackFirstRelease unpacks the files stored by the first release, commit 0ade458, and changes
// into their directory.
func unpackFirstRelease(t *testing.T) { unpackRelease(t, "../../internal/dev/released/stored.tar.gz") }

// unpackRelease unpacks an archive of stored files into a temporary directory, and changes into it.
func unpackRelease(t *testing.T, archive string) {
	file, err := os.Open(archive)
	require.NoError(t, err)
	defer file.Close()
	unpacked, err := gzip.NewReader(file)
	require.NoError(t, err)
	dir := t.TempDir()
	for files := tar.NewReader(unpacked); ; {
		h, err := files.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		require.NoError(t, err)
		path := filepath.Join(dir, filepath.FromSlash(h.Name))
		if h.Typeflag == tar.TypeDir {
			require.NoError(t, os.MkdirAll(path, 0o755))
			continue
		}
		if h.Typeflag == tar.TypeSymlink {
			require.NoError(t, os.Symlink(h.Linkname, path))
			continue
		}
		text, err := io.ReadAll(files)
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(path, text, 0o644))
	}
	t.Chdir(dir)
}

// TestFilesOfTheFirstReleaseStillOpen reads each kind of file that commit 0ade458 wrote, and gets the same verdict.
func TestFilesOfTheFirstReleaseStillOpen(t *testing.T) {
	unpackFirstRelease(t)
	s := newTranscript(t)
	for _, c := range []struct {
		code int
		args []string
	}{
		{0, []string{"view", "runs/valid"}},
		{0, []string{"check", "runs/valid"}},
		{0, []string{"view", "runs/invalid"}},
		{1, []string{"check", "runs/invalid"}},
		{1, []string{"check", "simulated/shrunk"}},
		{0, []string{"verify", "runs/valid", "histories/run.cert"}},
		{0, []string{"verify", "histories/stale.jsonl", "histories/stale.cert"}},
		{0, []string{"verify", "histories/queue.jsonl", "histories/queue.cert"}},
		{0, []string{"verify", "histories/store.jsonl", "histories/store.cert"}},
		{0, []string{"verify", "--initial", "5", "histories/initial.jsonl", "histories/initial.cert"}},
		{1, []string{"campaign", "show", "campaign/out/result.json"}},
		{1, []string{"campaign", "merge", "campaign/out/shards", "-o", "merged.json"}},
	} {
		s.senkei(c.code, c.args...)
	}
	// The output of these commands depends on the current node.
	for _, args := range [][]string{
		{"replay", "plans/sequence-stale.json", "--store", "again"},
		{"sim", "--seeds", "1-4", "--jobs", "1", "--corpus", "plans", "--store", "again"},
		{
			"matrix", "matrix.yaml", "--store", "matrix", "--argument=--clients=3", "--argument=--rate=40",
			"--argument=--nodes=3",
		},
	} {
		code, stdout, stderr := senkei(args...)
		require.Zero(t, code, "%v: %s%s", args, stdout, stderr)
	}
}

// The first release treated every drain as atomic.
func TestFirstReleaseDrainCertificateVerifies(t *testing.T) {
	newTranscript(t).senkei(0, "verify", "../../internal/dev/released/drains/queue.jsonl", "../../internal/dev/released/drains/queue.cert")
}

// releasedLines returns the lines of the file with this name in every release.
func releasedLines(t *testing.T, name string) []string {
	later, err := filepath.Glob("../../internal/dev/released/*/" + name)
	require.NoError(t, err)
	require.NotEmpty(t, later)
	all := lines(t, "../../internal/dev/released/"+name)
	for _, path := range later {
		all = append(all, lines(t, path)...)
	}
	return all
}

// A line of flags.txt is a command, perhaps with a flag, such as "campaign merge --output -o".
func TestEveryReleasedCommandAndFlagIsStillThere(t *testing.T) {
	root := newRoot()
	for _, line := range releasedLines(t, "flags.txt") {
		var command []string
		var flag, short string
		for _, word := range strings.Fields(line) {
			switch {
			case strings.HasPrefix(word, "--"):
				flag = word[2:]
			case strings.HasPrefix(word, "-"):
				short = word[1:]
			default:
				command = append(command, word)
			}
		}
		found, rest, err := root.Find(command)
		require.NoError(t, err, line)
		require.Empty(t, rest, line)
		if flag == "" {
			continue
		}
		f := found.Flag(flag)
		require.NotNil(t, f, line)
		if short != "" {
			require.Equal(t, short, f.Shorthand, line)
		}
	}
}

// TestEveryReleasedFieldIsStillThere looks up each line of two files in the store schema and the schedule
// schema. A line is a field, such as "clients.of", or a field with an allowed value, such as "clients.of=leader".
func TestEveryReleasedFieldIsStillThere(t *testing.T) {
	for file, command := range map[string]string{"fields.txt": "system", "schedule-fields.txt": "faults"} {
		code, stdout, _ := senkei(command, "schema")
		require.Zero(t, code)
		var schema map[string]any
		require.NoError(t, json.Unmarshal([]byte(stdout), &schema))
		known := map[string]bool{}
		collectSchemaFields(schema, "", known)
		for _, line := range releasedLines(t, file) {
			require.True(t, known[line], "%s: %s", file, line)
		}
	}
}

func TestFirstReleaseCampaignAndMatrixAreRead(t *testing.T) {
	c, err := harness.ReadFile("../../internal/dev/released/campaign.yaml", campaign.Read)
	require.NoError(t, err)
	require.Len(t, c.Shards(), 10)
	m, err := harness.ReadFile("../../internal/dev/released/matrix.yaml", matrix.Read)
	require.NoError(t, err)
	require.NoError(t, m.Validate())
	require.Len(t, m.Cells(), 12)
}

// collectSchemaFields adds to known every field and value that a JSON schema allows below path.
func collectSchemaFields(schema map[string]any, path string, known map[string]bool) {
	words, _ := schema["enum"].([]any)
	if word, ok := schema["const"]; ok {
		words = append(words, word)
	}
	for _, word := range words {
		known[fmt.Sprintf("%s=%v", path, word)] = true
	}
	below, _ := schema["properties"].(map[string]any)
	for name, value := range below {
		at := strings.TrimPrefix(path+"."+name, ".")
		known[at] = true
		collectSchemaFields(value.(map[string]any), at, known)
	}
	for key, mark := range map[string]string{"items": "[]", "additionalProperties": ".*"} {
		if value, ok := schema[key].(map[string]any); ok {
			collectSchemaFields(value, path+mark, known)
		}
	}
	for _, key := range []string{"anyOf", "oneOf", "allOf"} {
		choices, _ := schema[key].([]any)
		for _, choice := range choices {
			collectSchemaFields(choice.(map[string]any), path, known)
		}
	}
}

func lines(t *testing.T, path string) []string {
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	return strings.Split(strings.TrimSpace(string(text)), "\n")
}
