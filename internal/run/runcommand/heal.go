package runcommand

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"senkei/harness/cluster/docker"
	"senkei/harness/cluster/local"
	"senkei/harness/cluster/owner"
	"senkei/internal/base/processes"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/userfaults"
)

// This file removes the containers, processes, mounts and files that earlier runs left behind. It asks an
// owner.Reaper whether each run has ended, so that it never touches a run that is still in progress.
//
// Its functions write a line to out for each step that they take.

// Heal cleans up after runs that have ended. The judge argument decides which runs those are. Heal returns
// the number of faults healed plus the number of resources removed. It continues after an error.
//
// It first heals the custom faults: those that a system's description injects and heals with its own commands. The
// healing commands may need the nodes, so they must run before the nodes are removed.
func Heal(ctx context.Context, out io.Writer, judge *owner.Reaper) (int, error) {
	healed, healErr := userfaults.Heal(ctx, judge, func(line string) { fmt.Fprintln(out, textfmt.Escape(line)) })
	removed, removeErr := remove(ctx, out, judge)
	return healed + removed, errors.Join(healErr, removeErr)
}

// HasLeftovers reports whether this process still has something to clean up: a child process, a custom fault, or the
// temporary directory of a cluster or a build. That directory is removed last, so as long as it exists, cleanup has not
// finished.
func HasLeftovers() bool {
	family, _ := processes.Family(os.Getpid()) // on error, assume there are no children
	dirs, _ := owner.Dirs()
	isOurs := func(d owner.Dir) bool { return d.Owner == owner.Self() && !d.Kept() }
	return len(family) > 1 || slices.ContainsFunc(dirs, isOurs) || userfaults.Held()
}

// RemoveCrashed removes what earlier runs left behind when their senkei process died. It spares the clusters
// that were kept on purpose.
//
// It does not heal the custom faults of a system's description. If an earlier run may have left such a fault
// in force, it prints a hint to run "senkei heal".
func RemoveCrashed(ctx context.Context, out io.Writer) error {
	if faults := userfaults.Abandoned(); len(faults) > 0 {
		fmt.Fprintf(out, "An earlier run may have left faults in force (%s). To heal them, run `senkei heal`.\n",
			textfmt.Escape(strings.Join(faults, ", ")))
	}
	dirs, err := owner.Dirs()
	crashed := map[string]bool{}
	for _, dir := range dirs {
		if !dir.Kept() && owner.Gone(dir.Owner) == nil {
			crashed[dir.Run] = true
		}
	}
	if err != nil || len(crashed) == 0 {
		return err
	}
	fmt.Fprintln(out, "An earlier run was killed. Removing what it left behind:")
	if _, err := remove(ctx, out, &owner.Reaper{Scope: func(run string) bool { return crashed[run] }}); err != nil {
		return fmt.Errorf("remove what an earlier run left behind: %w", err)
	}
	return nil
}

// remove deletes the resources of the runs that judge selects, and returns how many it deleted. Containers are
// deleted before mounts, because the containers use the mounts.
func remove(ctx context.Context, out io.Writer, judge *owner.Reaper) (removed int, err error) {
	log := func(line string) { fmt.Fprintln(out, line) }
	if unavailable := docker.Available(ctx); unavailable != nil {
		fmt.Fprintf(out, "Skipped containers: %v\n", unavailable)
	} else {
		removed, err = docker.Heal(ctx, judge, log)
	}
	n, failure := local.Heal(ctx, judge, log)
	return removed + n, errors.Join(err, failure)
}
