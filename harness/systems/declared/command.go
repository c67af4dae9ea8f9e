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
)

// askCommand queries the store by running a command on this machine, in the folder that holds the store's YAML
// file. `words` holds the program and its arguments. The command's standard output becomes the response.
//
// A non-zero exit status counts as an error response from the store. The error text quotes the last line of
// the command's stderr, or of its stdout if stderr is empty.
func (d *Description) askCommand(ctx context.Context, words []string) (response, error) {
	cmd := exec.CommandContext(ctx, d.executable(words[0]), words[1:]...)
	cmd.Dir = d.folder
	cmd.Env = scrubEnvironment(os.Environ())
	cmd.WaitDelay = waitDelay
	setProcessGroup(cmd)
	cmd.Cancel = func() error {
		killGroup(cmd)
		return nil
	}
	var stdout, stderr boundedBuffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Start(); err != nil {
		if ctx.Err() != nil {
			return response{}, ctx.Err()
		}
		return response{}, fmt.Errorf("%w (%w)", err, cluster.ErrPermanent)
	}
	err := cmd.Wait()
	exit, failed := errors.AsType[*exec.ExitError](err)
	switch {
	case err != nil && ctx.Err() != nil:
		return response{}, fmt.Errorf("%s did not end: %w", words[0], ctx.Err())
	case failed:
		message := strings.TrimSuffix(fmt.Sprint(exit, ": ", cmp.Or(stderr.lastLine(), stdout.lastLine())), ": ")
		return response{serverError: message, text: string(stdout.kept)}, nil
	case err != nil && !errors.Is(err, exec.ErrWaitDelay):
		return response{}, err
	}
	doc, ambiguity := parseBody(bytes.TrimSpace(stdout.kept))
	return response{text: string(stdout.kept), doc: doc, ambiguity: ambiguity}, nil
}

// boundedBuffer keeps the first maxResponseBytes that are written to it.
type boundedBuffer struct{ kept []byte }

func (b *boundedBuffer) Write(p []byte) (int, error) {
	b.kept = append(b.kept, p[:min(len(p), maxResponseBytes-len(b.kept))]...)
	return len(p), nil
}

func (b *boundedBuffer) lastLine() string {
	text := bytes.TrimSpace(b.kept)
	return string(text[bytes.LastIndexByte(text, '\n')+1:])
}
