// Package simcontainer simulates Go programs for a host that cannot, such as a Mac. It runs the whole senkei command
// again in a Linux container, in which the user's files have the same paths as on the host.
//
// A command begins on the host as usual. When it turns out to simulate, and before it has printed or recorded anything,
// the check of its runtime returns a [NeededError]. The caller passes the command line to [Start], and takes the
// container's output and exit code for its own. So no command knows of the container.
//
// The container runs as the user, without a network or any added privilege. The host's go command downloads the
// modules, with the user's credentials, and the container takes them from the host's cache (host_go.go). image.go makes
// its image, paths.go and mounts.go decide what it sees of the host, and container.go runs it.
package simcontainer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"

	"senkei/internal/base/dockerapi"
	"senkei/internal/gosim/overlay"
	"senkei/internal/run/systems"
)

// ImageVariable names the environment variable that holds the image with Go, on which Senkei builds its own. If it is
// set, even a host that could simulate uses the container.
const ImageVariable = "SENKEI_GO_IMAGE"

// IsNeeded reports whether Go programs are simulated in a container, and not on this machine.
func IsNeeded() bool { return overlay.CheckHost() != nil || os.Getenv(ImageVariable) != "" }

// Available returns an error with a remedy if this machine can have no container for simulations.
func Available(ctx context.Context) error {
	if runtime.GOOS == "windows" { // a Linux container cannot have its paths
		return errors.New("simulating a Go program needs Linux; on Windows, run senkei in WSL 2")
	}
	if err := dockerapi.Available(ctx); err != nil {
		return fmt.Errorf("this machine simulates Go programs in a Linux container, but %s. Start Docker Desktop, "+
			"colima or Podman, so that `docker info` works for this user", dockerapi.Summarize(err))
	}
	return nil
}

// NeededError ends a command that would simulate on a machine that cannot. Its receiver calls [Start].
type NeededError struct {
	System systems.System // the store to simulate
}

func (*NeededError) Error() string {
	return "this machine simulates Go programs only in a container"
}

// Command is a senkei command line, with the files that it uses. Paths are the host's, and may be relative.
type Command struct {
	Args    []string
	System  systems.System // from the [NeededError]
	Version string         // of this senkei; may be empty

	// Results is the folder for new runs, or empty. Start creates it. The command may write there, and into the runs
	// that Args name.
	Results string
	// Outputs lists the other files that the command creates or replaces.
	Outputs []string
	// Debugs is set if the command starts Delve. Only then does it get Stdin.
	Debugs bool

	Stdin          io.Reader
	Stdout, Stderr io.Writer
	// Progress receives a line before each step that may take minutes.
	Progress func(line string)
}

// Run starts the command, waits for its end, and returns its exit code.
func Run(ctx context.Context, c Command) (exitCode int, _ error) {
	started, err := Start(ctx, c)
	if err != nil {
		return 0, err
	}
	return started.Wait(ctx)
}
