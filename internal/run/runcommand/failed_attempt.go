package runcommand

import (
	"os"
	"path/filepath"

	"senkei/internal/base/output"
)

// A run that fails may leave the link "latest" at an earlier run, or at one without a result. Its error is therefore
// saved next to that link, so that "senkei view" shows the error and not the earlier verdict.

// FailureSuffix ends the name of the file that holds such an error.
const FailureSuffix = ".error"

// RecordFailure saves the error of a command that should have recorded a run in store. It does nothing if that directory
// does not exist.
func RecordFailure(store, message string) {
	path := filepath.Join(store, "latest"+FailureSuffix)
	if output.WriteFile(path, output.Bytes([]byte(message))) != nil {
		// On a full disk, an empty file may still fit. The command prints its error either way.
		_ = output.WriteFile(path, output.Bytes(nil))
	}
}

// FailureAfter returns the error of a run that failed after the run at path was last written to, or "".
func FailureAfter(path string) string {
	saved := filepath.Clean(path) + FailureSuffix
	failed, err := os.Stat(saved)
	if err != nil || filepath.Base(path) != "latest" {
		return ""
	}

	// Nothing removes the error, so a later run or check shows only in the times of the files.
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
