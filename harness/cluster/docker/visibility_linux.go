package docker

import (
	"context"
	"errors"
	"net"
	"os"
	"strings"

	"github.com/docker/docker/client"
	"golang.org/x/sys/unix"

	"senkei/internal/base/dockerapi"
)

// This file checks whether this process can see the processes in containers. Clock faults need that, because they write
// into the memory of a node's processes.

// checkProcessVisibility returns an error if the containers' processes are invisible from here, for example
// because the daemon runs on another machine.
//
// The check is a heuristic, so a nil result is no guarantee. If the processes turn out to be invisible after
// all, the first attempt to find a node's processes fails.
func checkProcessVisibility(ctx context.Context, cli *client.Client) error {
	daemon, err := cli.Info(ctx)
	if err != nil {
		return dockerapi.ExplainError(err)
	}
	var system unix.Utsname
	var memory unix.Sysinfo_t
	if err := errors.Join(unix.Uname(&system), unix.Sysinfo(&memory)); err != nil {
		return err
	}
	sameKernel := daemon.KernelVersion == unix.ByteSliceToString(system.Release[:])
	sameMemory := daemon.MemTotal == int64(memory.Totalram)*int64(memory.Unit)
	if !sameKernel || !sameMemory {
		return errors.New("the Docker daemon runs in a virtual machine or on another one, and its processes " +
			"cannot be seen from here")
	}
	// If this process is in the host's PID namespace, it can see all processes. That namespace always has the
	// same inode number.
	if namespace, err := os.Readlink("/proc/self/ns/pid"); err == nil && namespace == "pid:[4026531836]" {
		return nil
	}
	if !isListenerVisible(ctx, cli.DaemonHost()) {
		return errors.New("senkei runs in a container, from which the processes of others cannot be seen")
	}
	return nil
}

// isListenerVisible reports whether this process can see the process that listens on the Unix socket host,
// a unix:// URL. It connects to the socket and asks for the peer's PID. The kernel answers 0 if the peer is
// not visible from this process's PID namespace.
func isListenerVisible(ctx context.Context, host string) bool {
	path, local := strings.CutPrefix(host, "unix://")
	if !local {
		return false
	}
	conn, err := (&net.Dialer{}).DialContext(ctx, "unix", path)
	if err != nil {
		return false
	}
	defer conn.Close()
	raw, err := conn.(*net.UnixConn).SyscallConn()
	if err != nil {
		return false
	}
	var peer *unix.Ucred
	err = raw.Control(func(fd uintptr) { peer, _ = unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED) })
	return err == nil && peer != nil && peer.Pid != 0
}
