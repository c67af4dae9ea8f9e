//go:build !portable

package local

import (
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// port is a TCP port of 127.0.0.1 that is reserved for one node, even while the node is dead. Without the
// reservation, a client that dials the dead node could reach an unrelated process. The client could even
// connect to itself, if the kernel happened to pick the same number as its source port.
//
// The reservation is a socket that is bound to the port but never listens. The kernel skips a bound port when
// it picks a free port. The node can still bind the port if it sets SO_REUSEADDR, as servers do in order to
// restart quickly.
type port struct {
	fd     int
	number int
}

func reservePort() (port, error) {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return port{}, os.NewSyscallError("reserve a port: socket", err)
	}
	number, err := bind(fd)
	if err != nil {
		_ = unix.Close(fd)
		return port{}, fmt.Errorf("reserve a port: %w", err)
	}
	return port{fd, number}, nil
}

func bind(fd int) (int, error) {
	if err := unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1); err != nil {
		return 0, os.NewSyscallError("setsockopt", err)
	}
	if err := unix.Bind(fd, &unix.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}); err != nil {
		return 0, os.NewSyscallError("bind", err)
	}
	addr, err := unix.Getsockname(fd)
	if err != nil {
		return 0, os.NewSyscallError("getsockname", err)
	}
	return addr.(*unix.SockaddrInet4).Port, nil
}

func (p port) String() string { return fmt.Sprintf("127.0.0.1:%d", p.number) }

func (p port) release() { _ = unix.Close(p.fd) }
