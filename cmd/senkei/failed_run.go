package main

import (
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"senkei/internal/base/output"
)

// A run that fails may leave store/latest at an earlier run, or at one without a result. Its error is therefore
// saved next to that link, so that "senkei view" shows the error and not the earlier verdict.

const failureSuffix = ".error"

// recordFailedRun saves the error of a command that should have recorded a run. It does nothing for other commands,
// or if the store does not exist.
func recordFailedRun(cmd *cobra.Command, args []string, failure error) {
	store, _ := findFlag(cmd, args, "results")
	if store == "" || !slices.Contains([]string{"senkei run", "senkei maelstrom test"}, cmd.CommandPath()) {
		return
	}
	if isDry, _ := cmd.Flags().GetBool("dry-run"); isDry {
		return
	}
	path := filepath.Join(store, "latest"+failureSuffix)
	if output.WriteFile(path, output.Bytes([]byte(escapedErrorText(args, failure)))) != nil {
		// On a full disk, an empty file may still fit. The error is printed either way.
		_ = output.WriteFile(path, output.Bytes(nil))
	}
}

// failureAfter returns the error of a run that failed after the run at path was last written to, or "".
func failureAfter(path string) string {
	saved := filepath.Clean(path) + failureSuffix
	failed, err := os.Stat(saved)
	if err != nil || filepath.Base(path) != "latest" {
		return ""
	}
	for _, name := range []string{"test.json", "result.json"} {
		if info, err := os.Stat(filepath.Join(path, name)); err == nil && info.ModTime().After(failed.ModTime()) {
			return ""
		}
	}
	if text, _ := os.ReadFile(saved); len(text) > 0 {
		return string(text)
	}
	return "the disk is full"
}
