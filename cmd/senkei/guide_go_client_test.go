package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const rpcStore = repository + "/examples/rpcstore"

func readText(t *testing.T, path string) string {
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(text)
}

// enterRPCStore changes into a new module with the server and the library of the example rpcstore.
func enterRPCStore(t *testing.T) {
	dir := t.TempDir()
	for _, folder := range []string{"internal", "server"} {
		require.NoError(t, os.CopyFS(filepath.Join(dir, folder), os.DirFS(filepath.Join(rpcStore, folder))))
	}
	t.Chdir(dir)
	require.NoError(t, os.WriteFile("go.mod", []byte("module senkei/examples/rpcstore\n\ngo 1.26\n"), 0o644))
}

// applyDiff applies a diff as the guide shows it: "--- FILE" begins a file, and "@@" a further change in it.
func applyDiff(t *testing.T, diff string) {
	for _, part := range strings.Split("\n"+diff, "\n--- ")[1:] {
		path, changes, _ := strings.Cut(part, "\n")
		text := readText(t, path)
		for change := range strings.SplitSeq(changes, "\n@@\n") {
			var before, after string
			for line := range strings.Lines(change) {
				if line[0] != '+' {
					before += strings.TrimSuffix(line[1:], "\n") + "\n"
				}
				if line[0] != '-' {
					after += strings.TrimSuffix(line[1:], "\n") + "\n"
				}
			}
			require.Equal(t, 1, strings.Count(text, before), "%s must have this once:\n%s", path, before)
			text = strings.Replace(text, before, after, 1)
		}
		require.NoError(t, os.WriteFile(path, []byte(text), 0o644))
	}
}

func TestGuideQuotesTheStoreOnRPCAsItIs(t *testing.T) {
	page := readText(t, repository+"/docs/guide/go-client.md")
	require.Contains(t, readText(t, rpcStore+"/senkeiclient/client.go"), codeBlocks(page, "go")[0])

	description := regexp.MustCompile(` +#.*`).ReplaceAllString(readText(t, rpcStore+"/system.yaml"), "")
	for line := range strings.Lines(codeBlocks(page, "yaml")[0]) {
		require.Contains(t, description, line)
	}

	enterRPCStore(t)
	applyDiff(t, codeBlocks(page, "diff")[0])
}
