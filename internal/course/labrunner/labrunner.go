// Package labrunner runs a student's solution to a lab in whole clusters, and compares it with the real code. Package
// labs defines the exercises, and checks a solution rule by rule.
//
// The solution replaces a part of the reference node, so it cannot run in this process. Each step starts a senkei
// binary that was built with the student's files.
package labrunner

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"senkei/internal/course/labs"
)

// rules is the value of --rules with which a lab is simulated. It leaves out the design rules, which describe how
// the reference node behaves. A correct solution may behave differently.
const rules = "safety,liveness"

// Options are the settings of [Build].
type Options struct {
	// RealNodes lets [Solution.RunClusters] end with a run on real nodes, whose executables are then built too.
	RealNodes bool
	// Exec runs the executable at path, with dir as its working directory. It returns an error unless the exit code
	// is 0. The methods of [Solution] pass that error on.
	Exec func(path, dir string, args ...string) error
	// IsExitCode reports whether an error of Exec only stands for an exit code, and not for a failure to run.
	IsExitCode func(error) bool
}

// Solution is a student's solution, built into a senkei binary.
type Solution struct {
	dir     string // of the working copy
	senkei  string // path of the binary
	options Options
}

// Build compiles the solution in the working copy w.
func Build(ctx context.Context, w labs.Work, o Options) (Solution, error) {
	names := []string{"senkei"}
	if o.RealNodes {
		names = append(names, "senkei-node", "senkei-agent")
	}
	bin, err := w.Commands(ctx, names...)
	if err != nil {
		return Solution{}, err
	}
	return Solution{dir: w.Dir, senkei: filepath.Join(bin, "senkei"), options: o}, nil
}

func (s Solution) run(args ...string) error { return s.options.Exec(s.senkei, s.dir, args...) }

// simulate runs the solution in simulated clusters, one for each of the seeds, such as "1-300".
//
// If the simulation fails, simulate returns its error together with the path of a failure.json that it saved, or ""
// if it saved none. The path is relative to the working copy. Of several files, it returns the first by name.
func (s Solution) simulate(seeds string) (failure string, err error) {
	began := time.Now()
	simErr := s.run("sim", "--seeds", seeds, "--keep", "1", "--rules", rules)
	if simErr == nil {
		return "", nil
	}
	failure, err = firstFailureSince(s.dir, began)
	if err != nil || failure == "" {
		return "", errors.Join(err, simErr)
	}
	return failure, simErr
}

// firstFailureSince looks under dir for a failure.json that was saved since the time began. This excludes
// the files from earlier checks of the lab. It returns the file's path relative to dir, or "" if there is no
// such file. If there are several, it returns the first by name.
func firstFailureSince(dir string, began time.Time) (string, error) {
	kept, err := filepath.Glob(filepath.Join(dir, "store", "sim", "*", "failure.json"))
	if err != nil {
		return "", err
	}
	for _, path := range kept {
		info, err := os.Stat(path)
		if err != nil {
			return "", err
		}
		if !info.ModTime().Before(began.Truncate(time.Second)) { // some file systems have one-second timestamps
			return filepath.Rel(dir, path)
		}
	}
	return "", nil
}

// Diff writes a unified diff from the student's files to the reference solution, which is Senkei's own code. It
// needs the diff command, whose messages go to stderr.
func Diff(ctx context.Context, w labs.Work, stdout, stderr io.Writer) error {
	for _, f := range w.Lab.Functions {
		diff := exec.CommandContext(ctx, "diff", "-u",
			"--label", "yours/"+f.Path, "--label", "real/"+f.Path,
			filepath.Join(w.Dir, f.Path), filepath.Join(w.Root, f.Path))
		diff.Stdout, diff.Stderr = stdout, stderr
		err := diff.Run()
		exit, exited := errors.AsType[*exec.ExitError](err)
		filesDiffer := exited && exit.ExitCode() == 1
		if err != nil && !filesDiffer {
			return fmt.Errorf("compare %s: %w", f.Path, err)
		}
	}
	return nil
}
