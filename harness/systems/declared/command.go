package declared

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/internal/protocol"
	"senkei/harness/systems/declared/program"
	"senkei/internal/base/child"
)

// askCommand queries the store by running a command on this machine, in the folder that holds the store's YAML
// file. words holds the program and its arguments. The command's standard output becomes the response.
//
// A non-zero exit status counts as an error response from the store. The error text quotes the last line of
// the command's stderr, or of its stdout if stderr is empty.
func askCommand(ctx context.Context, d *Description, words []string) (protocol.Response, error) {
	cmd := exec.Command(d.Executable(words[0]), words[1:]...)
	cmd.Dir = d.Folder()
	cmd.Env = program.ScrubEnvironment(os.Environ())
	stdout, stderr := &child.Head{Max: protocol.MaxResponseBytes}, &child.Head{Max: protocol.MaxResponseBytes}
	cmd.Stdout, cmd.Stderr = stdout, stderr
	err := child.Run(ctx, cmd)
	if cmd.Process == nil {
		if ctx.Err() != nil {
			return protocol.Response{}, ctx.Err()
		}
		return protocol.Response{}, fmt.Errorf("%w (%w)", err, cluster.ErrPermanent)
	}
	exit, failed := errors.AsType[*exec.ExitError](err)
	switch {
	case err != nil && ctx.Err() != nil:
		return protocol.Response{}, fmt.Errorf("%s did not end: %w", words[0], ctx.Err())
	case failed:
		said := cmp.Or(child.LastLine(stderr.String()), child.LastLine(stdout.String()))
		message := strings.TrimSuffix(fmt.Sprint(exit, ": ", said), ": ")
		return protocol.Response{ServerError: message, Text: stdout.String()}, nil
	case err != nil && !errors.Is(err, exec.ErrWaitDelay):
		return protocol.Response{}, err
	}
	doc, ambiguity := protocol.ParseBody(bytes.TrimSpace(stdout.Bytes))
	return protocol.Response{Text: stdout.String(), Doc: doc, Ambiguity: ambiguity}, nil
}
