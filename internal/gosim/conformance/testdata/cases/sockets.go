package main

import (
	"fmt"
	"net"
	"os"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// The cases for sockets reach only sockets that they hold themselves.

func init() {
	cases["socket options"] = func() {
		fd := newInternetSocket(unix.SOCK_STREAM)
		for _, name := range []int{unix.SO_TYPE, unix.SO_DOMAIN, unix.SO_PROTOCOL, unix.SO_ACCEPTCONN, unix.SO_ERROR} {
			show("fixed", name, must(unix.GetsockoptInt(fd, unix.SOL_SOCKET, name)))
		}
		for _, o := range [][3]int{
			{unix.SOL_SOCKET, unix.SO_KEEPALIVE, 1}, {unix.SOL_SOCKET, unix.SO_RCVBUF, 10000},
			{unix.SOL_TCP, unix.TCP_NODELAY, 1}, {unix.SOL_TCP, unix.TCP_USER_TIMEOUT, 20000},
			{unix.SOL_TCP, unix.TCP_KEEPIDLE, 5}, {unix.SOL_TCP, unix.TCP_KEEPIDLE, 0}, {unix.SOL_IP, unix.IP_TTL, 9},
		} {
			show("set", o, unix.SetsockoptInt(fd, o[0], o[1], o[2]), must(unix.GetsockoptInt(fd, o[0], o[1])))
		}
		show("unknown", unix.SetsockoptInt(fd, unix.SOL_TCP, 999, 1), errorOf(unix.GetsockoptInt(fd, unix.SOL_TCP, 999)))
		check(unix.SetsockoptLinger(fd, unix.SOL_SOCKET, unix.SO_LINGER, &unix.Linger{Onoff: 1, Linger: 3}))
		show("linger", must(unix.GetsockoptLinger(fd, unix.SOL_SOCKET, unix.SO_LINGER)))
		check(unix.SetsockoptTimeval(fd, unix.SOL_SOCKET, unix.SO_RCVTIMEO, &unix.Timeval{Sec: 2}))
		show("timeout", must(unix.GetsockoptTimeval(fd, unix.SOL_SOCKET, unix.SO_RCVTIMEO)))
		show("state", must(unix.GetsockoptTCPInfo(fd, unix.SOL_TCP, unix.TCP_INFO)).State)
	}

	cases["socket descriptors"] = func() {
		a, b := connectTCP()
		twin := must(unix.Dup(a))
		check(unix.SetNonblock(a, true))
		unix.CloseOnExec(a)
		show("flags", must(unix.FcntlInt(uintptr(twin), unix.F_GETFL, 0)), must(unix.FcntlInt(uintptr(twin), unix.F_GETFD, 0)))
		check(unix.Close(a))
		show("closed", unix.Listen(a, 1), sendText(a, "x"))
		show("twin", sendText(twin, "abc"), receiveText(b, unix.MSG_PEEK), must(unix.IoctlGetInt(b, unix.TIOCINQ)))
		var stat unix.Stat_t
		show("as a file", unix.Fstat(b, &stat), unix.Fsync(b), errorOf(unix.Seek(b, 0, 0)))
		show("mode", stat.Mode)
		file := os.NewFile(uintptr(b), "b")
		conn := must(net.FileConn(file)).(*net.TCPConn)
		check(file.Close())
		show("from a file", must(must(conn.File()).Read(make([]byte, 9))))
		show("no socket", unix.Listen(must(unix.Open(".", unix.O_RDONLY, 0)), 1))
	}

	cases["UDP messages"] = func() {
		a, from := bindLoopback(unix.SOCK_DGRAM)
		b, to := bindLoopback(unix.SOCK_DGRAM)
		show("no address", sendText(a, "x"))
		show("too long", unix.Sendto(a, make([]byte, 65508), 0, to))
		show("sent", must(unix.SendmsgBuffers(a, [][]byte{[]byte("ab"), []byte("cde")}, nil, to, 0)))
		show("peek", receiveText(b, unix.MSG_PEEK))
		buffers := [][]byte{{0}, {0, 0}}
		n, _, flags, sender, err := unix.RecvmsgBuffers(b, buffers, nil, 0)
		show("truncated", n, buffers, flags, sender.(*unix.SockaddrInet4).Port == from.Port, err)
		show("the rest", receiveText(b, unix.MSG_DONTWAIT))
		show("empty", unix.Sendto(a, nil, 0, to), receiveText(b, 0))
	}

	cases["a refused datagram"] = func() {
		deaf, to := bindLoopback(unix.SOCK_DGRAM)
		check(unix.Connect(deaf, to)) // it keeps the port, but hears only itself
		fd := newInternetSocket(unix.SOCK_DGRAM)
		check(unix.Connect(fd, to))
		show("refused", sendText(fd, "x"), receiveText(fd, 0), receiveText(fd, unix.MSG_DONTWAIT))
	}

	cases["batches of datagrams"] = func() {
		pair := must(unix.Socketpair(unix.AF_UNIX, unix.SOCK_DGRAM, 0))
		transfer := func(trap uintptr, fd int, data []byte) {
			batch := make([]struct {
				unix.Msghdr
				bytes uint32
			}, len(data))
			for i := range batch {
				batch[i].Msghdr = unix.Msghdr{Iov: &unix.Iovec{Base: &data[i], Len: 1}, Iovlen: 1}
			}
			n, _, _ := syscall.Syscall6(trap, uintptr(fd), uintptr(unsafe.Pointer(&batch[0])), uintptr(len(batch)),
				unix.MSG_DONTWAIT, 0, 0)
			show("messages", n, batch[1].bytes, data)
		}
		transfer(unix.SYS_SENDMMSG, pair[0], []byte{1, 2})
		transfer(unix.SYS_RECVMMSG, pair[1], make([]byte, 3))
	}

	cases["the loopback interface"] = func() {
		lo := must(net.InterfaceByName("lo"))
		show("lo", lo.Index, lo.Flags&(net.FlagUp|net.FlagLoopback), must(lo.Addrs())[0])
	}

	cases["other kinds of socket"] = func() {
		fmt.Printf("IPv6 %d, netlink %d, raw %d\n",
			errorOf(unix.Socket(unix.AF_INET6, unix.SOCK_STREAM, 0)),
			errorOf(unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW, 0)),
			errorOf(unix.Socket(unix.AF_INET, unix.SOCK_RAW, unix.IPPROTO_ICMP)))
	}

	cases["control messages"] = func() {
		fd, address := bindLoopback(unix.SOCK_DGRAM)
		check(unix.SetsockoptInt(fd, unix.SOL_IP, unix.IP_PKTINFO, 1))
		check(unix.Sendto(fd, []byte("x"), 0, address))
		_, bytes, _, _, err := unix.Recvmsg(fd, make([]byte, 1), make([]byte, 100), 0)
		check(err)
		show("bytes", bytes)
	}
}

func newInternetSocket(kind int) int { return must(unix.Socket(unix.AF_INET, kind, 0)) }

// bindLoopback returns a blocking socket with a free port, on which the given options are on.
func bindLoopback(kind int, options ...int) (int, *unix.SockaddrInet4) {
	fd := newInternetSocket(kind)
	for _, name := range options {
		check(unix.SetsockoptInt(fd, unix.SOL_SOCKET, name, 1))
	}
	check(unix.Bind(fd, &unix.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}))
	return fd, must(unix.Getsockname(fd)).(*unix.SockaddrInet4)
}

func sendText(fd int, text string) error { return errorOf(unix.Write(fd, []byte(text))) }

// receiveText returns up to eight bytes in quotes, or the error.
func receiveText(fd, flags int) string {
	buffer := make([]byte, 8)
	n, _, err := unix.Recvfrom(fd, buffer, flags)
	if err != nil {
		return err.Error()
	}
	return fmt.Sprintf("%q", buffer[:n])
}

// sendUntilError keeps sending, because a reset takes time to arrive.
func sendUntilError(fd int) error {
	for {
		if err := sendText(fd, "x"); err != nil {
			return err
		}
		time.Sleep(time.Millisecond)
	}
}
