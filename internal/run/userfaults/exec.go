package userfaults

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"senkei/harness/cluster"
	"senkei/internal/base/child"
	"senkei/internal/base/redact"
	"senkei/internal/base/textfmt"
)

const (
	// commandTimeout is the longest that a command may run. The command's context may end it sooner.
	commandTimeout = 20 * time.Second
	// maxOutputBytes bounds how much of a command's output is kept, for example to match it against a
	// pattern. maxQuotedRunes bounds how much of that output an error message quotes.
	maxOutputBytes = 64 << 10
	maxQuotedRunes = 200
)

// runner runs external commands, and masks the system's secrets in their output. The zero value masks nothing.
type runner struct {
	secrets       *redact.Redactor
	secretSources []string // see [redact.Source]
}

func newRunner(sys cluster.System) runner {
	source, err := cluster.SystemAs[redact.Source](sys)
	if err != nil {
		return runner{}
	}
	return runner{source.Secrets(), source.SecretSources()}
}

// execute runs a command to its end, and returns the beginning of its output. An error names only the program, since
// the arguments may hold a password.
func (r runner) execute(ctx context.Context, dir string, command []string) (output string, err error) {
	captured := child.Head{Max: maxOutputBytes}
	err = executeTo(ctx, dir, command, &captured)
	return captured.String(), r.quoteOutput(err, captured.String())
}

// quoteOutput adds an excerpt of a command's output to the command's error. It returns nil if err is nil. Secrets are
// masked in the excerpt, because the error is stored in the run's files.
func (r runner) quoteOutput(err error, output string) error {
	if err != nil {
		output = r.secrets.Text(output)
	}
	text := strings.Join(strings.Fields(output), " ")
	if err == nil || text == "" {
		return err
	}
	return fmt.Errorf("%w: %s", err, textfmt.Escape(textfmt.Shorten(text, maxQuotedRunes)))
}

// executeTo runs a command to its end, and writes both of its output streams to w.
//
// The output goes through a file, not a pipe. The command may start a server that inherits its output, and that server
// would die of SIGPIPE once the pipe was closed.
func executeTo(ctx context.Context, dir string, command []string, w io.Writer) error {
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	output, err := os.CreateTemp("", "senkei-output-")
	if err != nil {
		return err
	}
	if os.Remove(output.Name()) != nil { // Windows cannot remove an open file
		defer os.Remove(output.Name())
	}
	defer output.Close()

	program := filepath.Base(command[0])
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Dir = dir
	cmd.Stdout, cmd.Stderr = output, output
	failure := child.Run(ctx, cmd)
	if cmd.Process == nil {
		return fmt.Errorf("start %s: %w", program, failure)
	}
	info, err := output.Stat()
	if err == nil {
		_, err = io.Copy(w, io.NewSectionReader(output, 0, info.Size()))
	}
	switch {
	case failure == nil:
		return err
	case ctx.Err() != nil:
		return fmt.Errorf("%s did not end in time: %w", program, ctx.Err())
	default:
		return fmt.Errorf("%s: %w", program, failure)
	}
}

// inForce runs the fault's confirm command, and reports whether the fault is in force. c.Confirm must not be empty.
func (r runner) inForce(ctx context.Context, c cluster.FaultCommands) (bool, error) {
	output, err := r.execute(ctx, c.Dir, c.Confirm)
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == 1 && c.Shows == "" {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("confirm: %w", err)
	}
	return regexp.MatchString(c.Shows, strings.TrimSpace(output))
}

// heal runs the fault's heal command. Many heal commands fail if there is nothing to heal. A failure is therefore
// ignored if the confirm command finds that the fault is gone.
func (r runner) heal(ctx context.Context, c cluster.FaultCommands) error {
	_, failure := r.execute(ctx, c.Dir, c.Heal)
	if len(c.Confirm) == 0 {
		return failure
	}
	for range maxConfirmations {
		remains, err := r.inForce(ctx, c)
		if err == nil && !remains {
			return nil
		}
		if failure != nil || err != nil {
			return errors.Join(failure, err)
		}
		pause(ctx)
	}
	return errors.New("the heal command succeeded, but confirm still finds the fault in force")
}

// A fault may take a moment to appear or to vanish, so the command that tests for the fault is run
// repeatedly. confirmInterval is the pause between two attempts. maxConfirmations limits the attempts after a
// heal command.
const (
	maxConfirmations = 10
	confirmInterval  = 500 * time.Millisecond
)

// pause waits for confirmInterval, or until ctx ends.
func pause(ctx context.Context) {
	select {
	case <-time.After(confirmInterval):
	case <-ctx.Done():
	}
}
