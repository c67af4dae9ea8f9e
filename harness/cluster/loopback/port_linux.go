//go:build !portable

package loopback

import (
	"os"

	"golang.org/x/sys/unix"
)

// Port is a TCP port of 127.0.0.1 that is reserved for one node, even while the node is dead. Without the
// reservation, a client that dials the dead node could reach an unrelated process. The client could even
// connect to itself, if the kernel happened to pick the same number as its source port.
//
// The reservation is a socket that is bound to the port but never listens. The kernel skips a bound port when
// it picks a free port. The node can still bind the port if it sets SO_REUSEADDR, as servers do in order to
// restart quickly.
type Port struct {
	fd     int
	number int
}

// reserve fails if the port is in use, or reserved by any run.
func reserve(number int) (Port, error) {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return Port{}, os.NewSyscallError("socket", err)
	}
	if err := bind(fd, number); err != nil {
		_ = unix.Close(fd)
		return Port{}, err
	}
	return Port{fd, number}, nil
}

// bind sets SO_REUSEADDR only afterwards, because two reservations could otherwise share the port.
func bind(fd, number int) error {
	if err := unix.Bind(fd, &unix.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}, Port: number}); err != nil {
		return os.NewSyscallError("bind", err)
	}
	return os.NewSyscallError("setsockopt", unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1))
}

// Release ends the reservation.
func (p Port) Release() { _ = unix.Close(p.fd) }
