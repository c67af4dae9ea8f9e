package main

import (
	"bytes"
	"io"
	"net"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

func init() {
	cases["TCP without a connection"] = func() {
		fd, address := bindLoopback(unix.SOCK_STREAM)
		show("use", receiveText(fd, 0), sendText(fd, "x"), errorOf(unix.Getpeername(fd)), unix.Shutdown(fd, unix.SHUT_WR))
		_, _, err := unix.Accept(fd)
		show("accept", err)
		show("bind again", unix.Bind(fd, address))
		show("refused", unix.Connect(newInternetSocket(unix.SOCK_STREAM), address))
	}

	cases["TCP half close"] = func() {
		a, b := connectTCP()
		peer := must(unix.Getpeername(a)).(*unix.SockaddrInet4)
		show("names", peer.Addr, peer.Port == must(unix.Getsockname(b)).(*unix.SockaddrInet4).Port, unix.Connect(a, peer))
		show("shut", sendText(a, "abc"), unix.Shutdown(a, unix.SHUT_WR), sendText(a, "d"))
		show("read", receiveText(b, unix.MSG_WAITALL), receiveText(b, 0))
		show("back", sendText(b, "e"), receiveText(a, 0))
		show("shut for reading", unix.Shutdown(a, unix.SHUT_RD), receiveText(a, 0))
	}

	cases["TCP close"] = func() {
		a, b := connectTCP()
		show("all is read", sendText(a, "abc"), receiveText(b, 0), unix.Close(b))
		show("peer", receiveText(a, 0), sendText(a, "x"), sendUntilError(a), receiveText(a, 0))
	}

	cases["TCP close with unread data"] = func() {
		a, b := connectTCP()
		show("unread", sendText(a, "abc"), receiveText(b, unix.MSG_PEEK))
		show("last words", sendText(b, "bye"), receiveText(a, unix.MSG_PEEK), unix.Close(b))
		show("peer", sendUntilError(a), sendText(a, "x"), receiveText(a, 0), receiveText(a, 0))
	}

	cases["TCP close with linger 0"] = func() {
		a, b := connectTCP()
		check(unix.SetsockoptLinger(b, unix.SOL_SOCKET, unix.SO_LINGER, &unix.Linger{Onoff: 1}))
		check(unix.Close(b))
		show("peer", receiveText(a, 0), receiveText(a, 0), sendText(a, "x"), errorOf(unix.Getpeername(a)))
	}

	cases["TCP back-pressure"] = func() {
		listener := must(net.Listen("tcp4", "127.0.0.1:0"))
		a := must(net.Dial("tcp", listener.Addr().String()))
		b := must(listener.Accept())
		chunk := make([]byte, 1<<20)
		sent := 0
		var err error
		for err == nil && sent < 256<<20 {
			check(a.SetWriteDeadline(time.Now().Add(200 * time.Millisecond)))
			var n int
			n, err = a.Write(chunk)
			sent += n
		}
		show("blocked", os.IsTimeout(err))
		go func() {
			check(a.SetWriteDeadline(time.Time{}))
			must(a.Write(bytes.Repeat(chunk, 8)))
			check(a.Close())
		}()
		check(b.SetReadDeadline(time.Now().Add(50 * time.Second)))
		show("arrived later", int(must(io.Copy(io.Discard, b)))-sent)
	}

	cases["TCP backlog"] = func() {
		listener, address := bindLoopback(unix.SOCK_STREAM)
		check(unix.Listen(listener, 1))
		first := newInternetSocket(unix.SOCK_STREAM)
		check(unix.Connect(first, address))
		var held []net.Conn
		var err error
		for err == nil && len(held) < 20 {
			var conn net.Conn
			to := net.TCPAddr{IP: address.Addr[:], Port: address.Port}
			conn, err = net.DialTimeout("tcp", to.String(), 300*time.Millisecond)
			held = append(held, conn)
		}
		show("full", os.IsTimeout(err))
		show("never accepted", unix.Close(listener), receiveText(first, 0))
	}

	cases["shared ports"] = func() {
		for _, kind := range []int{unix.SOCK_STREAM, unix.SOCK_DGRAM} {
			for _, option := range []int{unix.SO_KEEPALIVE, unix.SO_REUSEADDR, unix.SO_REUSEPORT} {
				first, address := bindLoopback(kind, option)
				second := newInternetSocket(kind)
				check(unix.SetsockoptInt(second, unix.SOL_SOCKET, option, 1))
				err := unix.Bind(second, address)
				show("bind", kind, option, err)
				if err == nil {
					show("listen", unix.Listen(first, 1), unix.Listen(second, 1))
				}
			}
		}
	}

	cases["TCP vectors and files"] = func() {
		a, b := connectTCP()
		buffers := [][]byte{{0}, {0, 0, 0}}
		show("vectors", must(unix.Writev(a, [][]byte{{1, 2}, {3}})), must(unix.Readv(b, buffers)), buffers)
		check(os.WriteFile("file", []byte("abcdef"), 0o644))
		file := must(unix.Open("file", unix.O_RDONLY, 0))
		offset := int64(4)
		show("sendfile", must(unix.Sendfile(a, file, &offset, 9)), must(unix.Sendfile(a, file, nil, 9)))
		show("sent", receiveText(b, unix.MSG_WAITALL), offset, must(unix.Seek(file, 0, io.SeekCurrent)))
	}
}

// connectTCP returns the two blocking sockets of a connection.
func connectTCP() (dialled, accepted int) {
	listener, address := bindLoopback(unix.SOCK_STREAM)
	check(unix.Listen(listener, 1))
	dialled = newInternetSocket(unix.SOCK_STREAM)
	check(unix.Connect(dialled, address))
	fd, _, errno := unix.Syscall(unix.SYS_ACCEPT, uintptr(listener), 0, 0) // package net uses accept4
	if errno != 0 {
		check(errno)
	}
	return dialled, int(fd)
}
