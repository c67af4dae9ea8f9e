package main

import (
	"crypto/rand"
	"io"
	"net"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

func init() {
	cases["the file of a Unix socket"] = func() {
		dial := func(path string) error { return errorOf(net.Dial("unix", path)) }
		show("missing", dial("s"), errorOf(net.Listen("unix", "dir/s")))
		listener := must(net.Listen("unix", "s"))
		show("file", os.Chmod("s", 0o600), must(os.Stat("s")).Mode(), errorOf(os.Open("s")))
		show("in use", errorOf(net.Listen("unix", "s")), errorOf(net.Dial("unixgram", "s")))
		show("renamed", os.Rename("s", "t"), dial("s"), dial("t"))
		show("linked", os.Symlink("t", "u"), dial("u"))
		show("stale", listener.Close(), dial("t"), errorOf(net.Listen("unix", "t")))
		check(os.Remove("t"))
		listener = must(net.Listen("unix", "t"))
		show("new", dial("t"), listener.Close(), errorOf(os.Stat("t")))
		show("no socket", dial("."))
	}

	cases["Unix streams"] = func() {
		for _, name := range []string{"s", os.TempDir() + "/s", "@" + rand.Text()} {
			if len(name) > 100 {
				name = "short"
			}
			listener := must(net.Listen("unix", name))
			a := must(net.Dial("unix", name))
			b := must(listener.Accept())
			show("names", a.LocalAddr(), b.RemoteAddr(), a.RemoteAddr().String() == name, b.LocalAddr().String() == name)
			show("in use", errorOf(net.Listen("unix", name)))
			go func() {
				must(a.Write(make([]byte, 1<<20)))
				check(a.Close())
			}()
			show("arrived", must(io.Copy(io.Discard, b)), listener.Close())
		}
	}

	cases["Unix datagrams"] = func() {
		a := must(net.ListenPacket("unixgram", "a"))
		b := must(net.ListenPacket("unixgram", "b"))
		unnamed := must(net.Dial("unixgram", "b"))
		must(a.WriteTo([]byte("abc"), b.LocalAddr()))
		must(unnamed.Write([]byte("d")))
		for range 2 {
			n, from, err := b.ReadFrom(make([]byte, 2))
			show("received", n, from, err)
		}
		show("closed", b.Close(), errorOf(unnamed.Write(nil)), errorOf(a.WriteTo(nil, b.LocalAddr())), a.Close())
	}

	cases["socket pairs"] = func() {
		for _, kind := range []int{unix.SOCK_STREAM, unix.SOCK_SEQPACKET, unix.SOCK_DGRAM} {
			pair := must(unix.Socketpair(unix.AF_UNIX, kind|unix.SOCK_NONBLOCK, 0))
			a, b := pair[0], pair[1]
			show("peer", int(must(unix.GetsockoptUcred(a, unix.SOL_SOCKET, unix.SO_PEERCRED)).Pid) == os.Getpid())
			show("boundaries", sendText(a, "ab"), sendText(a, "c"), receiveText(b, 0), receiveText(b, 0))
			var err error
			for err == nil {
				_, err = unix.Write(a, make([]byte, 10000))
			}
			show("full", err)
			show("half closed", unix.Shutdown(b, unix.SHUT_WR), sendText(b, "x"), receiveText(a, 0))
			show("closed", unix.Close(b), receiveText(a, 0), receiveText(a, 0))
		}
	}

	cases["waiting for a pipe"] = func() {
		r, w, err := os.Pipe()
		check(err)
		show("file", must(r.Stat()).Mode(), errorOf(r.Write([]byte("x"))), errorOf(w.Read([]byte{0})), w.Sync())
		check(r.SetReadDeadline(time.Now().Add(time.Millisecond)))
		show("empty", errorOf(r.Read([]byte{0})), r.SetReadDeadline(time.Time{}))
		check(os.WriteFile("from", make([]byte, 300_000), 0o644))
		go func() {
			must(io.Copy(w, must(os.Open("from"))))
			check(w.Close())
		}()
		show("arrived", must(io.Copy(must(os.Create("to")), r)))
		r, w, err = os.Pipe()
		show("no reader", err, r.Close(), errorOf(w.WriteString("x")))
	}
}
