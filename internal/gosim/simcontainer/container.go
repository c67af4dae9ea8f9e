package simcontainer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"syscall"
	"time"

	cerrdefs "github.com/containerd/errdefs"
	"github.com/docker/docker/api/types"
	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/client"
	"github.com/docker/docker/pkg/stdcopy"

	"senkei/harness/cluster/owner"
)

// This file runs a container as if it were a child process: it carries its output, its signals and its exit code.

const (
	// requestTimeout limits the requests to the daemon that a cancelled context must not cut short.
	requestTimeout = time.Minute
	// signalTimeout is how long a Ctrl-C waits for the daemon.
	signalTimeout = 3 * time.Second
	// stopGrace is how long the command may take to end by itself, once the caller's context has ended.
	stopGrace = 30 * time.Second
	// exitKilled is the exit code of a container after SIGKILL.
	exitKilled = 128 + 9
)

// Container is a senkei command that runs in a container.
type Container struct {
	docker   *client.Client
	dir      owner.Dir
	terminal *terminal // nil unless the command's output goes to one

	id       string
	attached types.HijackedResponse
	stdout   outputWriter
	stderr   outputWriter
	writeErr error // of the first write to either that failed
}

func (c *Container) start(ctx context.Context, command Command, config *container.Config, host *container.HostConfig) error {
	if err := ctx.Err(); err != nil {
		return err
	}

	// After a cancelled request, the daemon might create the container when we have already looked for it.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), requestTimeout)
	defer cancel()

	config.OpenStdin = command.Debugs
	config.StdinOnce = command.Debugs
	if c.terminal != nil {
		config.Tty = true
		host.ConsoleSize = c.terminal.size()
	} else if isSameFile(command.Stdout, command.Stderr) {
		// The daemon would reorder the lines of two streams, and might put a line of progress after the verdict.
		config.Entrypoint = []string{"/bin/sh", "-c", `exec "$0" "$@" 2>&1`, senkeiPath}
	}
	created, err := c.docker.ContainerCreate(ctx, config, host, nil, nil, "senkei-"+c.dir.Run)
	if err != nil {
		return err
	}
	c.id = created.ID

	streams := container.AttachOptions{Stream: true, Stdin: command.Debugs, Stdout: true, Stderr: true}
	if c.attached, err = c.docker.ContainerAttach(ctx, c.id, streams); err != nil {
		return err
	}
	if err := c.docker.ContainerStart(ctx, c.id, container.StartOptions{}); err != nil {
		return err
	}

	c.stdout = outputWriter{to: command.Stdout, container: c}
	c.stderr = outputWriter{to: command.Stderr, container: c}
	if command.Debugs {
		// Nobody can wait for this goroutine, because a read from a terminal cannot be cancelled. The process ends soon
		// after the container.
		go func() {
			_, _ = io.Copy(c.attached.Conn, command.Stdin) // fails if the container has ended
			_ = c.attached.CloseWrite()
		}()
	}
	return nil
}

// isSameFile reports whether both writers lead to one file or pipe, as after "2>&1".
func isSameFile(a, b io.Writer) bool {
	stat := func(w io.Writer) os.FileInfo {
		file, _ := w.(*os.File)
		info, _ := file.Stat() // an error leaves it nil, which is the same as no file
		return info
	}
	return os.SameFile(stat(a), stat(b))
}

// Signal sends a signal to the senkei in the container.
func (c *Container) Signal(s os.Signal) error {
	number, ok := s.(syscall.Signal)
	if !ok {
		return errors.ErrUnsupported
	}

	// Those signals that end a command have the same numbers on all systems.
	ctx, cancel := context.WithTimeout(context.Background(), signalTimeout)
	defer cancel()
	return c.docker.ContainerKill(ctx, c.id, strconv.Itoa(int(number)))
}

// Wait copies the command's output until it has ended, removes the container, and returns the exit code. If ctx ends
// first, or the output cannot be written, it interrupts the command, and still waits for it.
func (c *Container) Wait(ctx context.Context) (exitCode int, err error) {
	defer func() { err = errors.Join(err, c.remove(ctx)) }()

	waiting, giveUp := context.WithCancel(context.WithoutCancel(ctx))
	defer giveUp()
	defer context.AfterFunc(waiting, c.attached.Close)()
	defer context.AfterFunc(ctx, func() {
		_ = c.Signal(syscall.SIGTERM) // the container may have ended
		time.AfterFunc(stopGrace, giveUp)
	})()

	if err := c.copyOutput(waiting); err != nil {
		return 0, cmp.Or(ctx.Err(), fmt.Errorf("read the output of the simulation's container: %w", err))
	}
	exitCode, err = c.exitCode(waiting)
	return exitCode, cmp.Or(c.writeErr, err)
}

func (c *Container) copyOutput(ctx context.Context) error {
	if c.terminal == nil {
		_, err := stdcopy.StdCopy(c.stdout, c.stderr, c.attached.Reader)
		return err
	}

	release := c.terminal.lend(ctx, func(size [2]uint) {
		// If this fails, the container has ended, or its lines keep their width.
		_ = c.docker.ContainerResize(ctx, c.id, container.ResizeOptions{Height: size[0], Width: size[1]})
	})
	defer release()
	_, err := io.Copy(c.stdout, c.attached.Reader)
	return err
}

func (c *Container) exitCode(ctx context.Context) (int, error) {
	ended, failed := c.docker.ContainerWait(ctx, c.id, container.WaitConditionNotRunning)
	select {
	case err := <-failed:
		return 0, fmt.Errorf("wait for the simulation's container: %w", err)
	case status := <-ended:
		if status.Error != nil {
			return 0, fmt.Errorf("wait for the simulation's container: %s", status.Error.Message)
		}
		if status.StatusCode == exitKilled {
			return 0, errors.New("the simulation's container was killed. If nobody did that, Docker has run out of " +
				"memory; give it more, or lower --jobs")
		}
		return int(status.StatusCode), nil
	}
}

// remove removes the container, if there is one, with its temporary files. If that fails, the host's temporary folder
// stays too, by which a later run finds the container.
func (c *Container) remove(ctx context.Context) error {
	defer c.docker.Close()
	if c.attached.Conn != nil {
		c.attached.Close()
	}

	if c.id != "" {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), requestTimeout)
		defer cancel()
		err := c.docker.ContainerRemove(ctx, c.id, container.RemoveOptions{Force: true, RemoveVolumes: true})
		if err != nil && !cerrdefs.IsNotFound(err) && !cerrdefs.IsConflict(err) { // a conflict is another removal
			return fmt.Errorf("remove the simulation's container: %w; to try again, run `senkei heal`", err)
		}
	}
	return c.dir.Remove()
}

// outputWriter passes on one stream of the container's output. After a failed write, it interrupts the command, and
// discards the rest of both streams. So the command does not block while it cleans up, and does not report a request to
// stop that the user never made.
type outputWriter struct {
	to        io.Writer
	container *Container
}

func (w outputWriter) Write(p []byte) (int, error) {
	c := w.container
	if c.writeErr != nil {
		return len(p), nil
	}
	if _, c.writeErr = w.to.Write(p); c.writeErr != nil {
		_ = c.Signal(syscall.SIGTERM) // the container may have ended
	}
	return len(p), nil
}
