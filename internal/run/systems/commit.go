package systems

import (
	"context"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// Commit returns the Git commit of the checkout that holds the named description, with "-dirty" if files have changed
// since. It returns "" for a built-in system, or if Git cannot tell.
func Commit(ctx context.Context, name string) string {
	if !IsDescriptionFile(name) {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	git := func(args ...string) (string, error) {
		options := []string{"-C", filepath.Dir(name), "--no-optional-locks", "-c", "core.fsmonitor=false"}
		out, err := exec.CommandContext(ctx, "git", append(options, args...)...).Output()
		return strings.TrimSpace(string(out)), err
	}
	commit, err1 := git("rev-parse", "--short=12", "HEAD")
	changes, err2 := git("status", "--porcelain", "--untracked-files=no")
	switch {
	case err1 != nil || err2 != nil:
		return ""
	case changes != "":
		return commit + "-dirty"
	}
	return commit
}
