package main

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"senkei/harness/cluster"
	"senkei/internal/gosim/world"
)

func init() {
	scenarios["a host without power is silent until it is back"] = func() {
		h, p, conn := connectToEcho(noKeepAlive)
		datagrams := must(net.Dial("udp", "n1:7"))
		powerOff(h, p)
		w.Cut(w.Client(), h)
		w.Mend(w.Client(), h)
		for _, c := range []net.Conn{conn, datagrams} {
			_, err := roundTrip(c)
			expect(errors.Is(err, os.ErrDeadlineExceeded), err)
		}
		_, err := net.Dial("tcp", "n1:7")
		expect(errors.Is(err, syscall.ETIMEDOUT), err)
		w.Cut(h, w.Client())
		h.PowerOn()
		start(h, "echo")
		time.AfterFunc(10*time.Second, func() { w.Mend(h, w.Client()) })
		expectReadError(conn, syscall.ECONNRESET, 10*time.Second)
		must(roundTrip(must(net.Dial("tcp", "n1:7"))))
	}

	scenarios["queued bytes survive a kill but not a power cut"] = func() {
		h, p, conn := connectToEcho(noKeepAlive)
		queueAnswer := func() {
			w.Cut(h, w.Client())
			must(conn.Write([]byte("ghost")))
			time.Sleep(time.Second)
			p.Kill()
			w.Mend(h, w.Client())
		}
		queueAnswer()
		equal(string(must(io.ReadAll(conn))), "ghost")
		p = start(h, "echo")
		conn = must(noKeepAlive.Dial("tcp", "n1:7"))
		queueAnswer()
		h.PowerOff()
		h.PowerOn()
		expectReadError(conn, os.ErrDeadlineExceeded, readLimit)
	}

	scenarios["a handshake outlasts a power cut"] = func() {
		h, p, _ := connectToEcho(noKeepAlive)
		w.Shape(h, w.Client(), cluster.Traffic{Delay: 2 * time.Second})
		time.AfterFunc(time.Second, func() {
			powerOff(h, p)
			h.PowerOn()
			start(h, "echo")
		})
		must(roundTrip(must(net.Dial("tcp", "n1:7"))))
	}

	scenarios["a blocked writer notices a reboot"] = func() {
		h, p, conn := connectToEcho(noKeepAlive)
		p.Pause()
		time.AfterFunc(time.Second, func() { powerOff(h, p) })
		time.AfterFunc(5*time.Second, h.PowerOn)
		_, err := conn.Write(make([]byte, 8<<20))
		expect(errors.Is(err, syscall.ECONNRESET) && w.Now() > 5*time.Second, err, w.Now())
	}

	scenarios["a kill with unread data resets"] = func() {
		_, p, conn := connectToEcho(noKeepAlive)
		p.Pause()
		must(conn.Write([]byte("x")))
		time.AfterFunc(time.Second, p.Kill)
		expectReadError(conn, syscall.ECONNRESET, time.Second)
	}

	scenarios["keep-alives end a connection only after a long cut"] = func() {
		h, p, conn := connectToEcho(net.Dialer{KeepAliveConfig: net.KeepAliveConfig{
			Enable: true, Idle: 10 * time.Second, Interval: 2 * time.Second, Count: 3,
		}})
		p.Pause() // its host still answers
		time.AfterFunc(5*time.Second, func() { w.Cut(w.Client(), h) })
		time.AfterFunc(13*time.Second, func() { w.Mend(w.Client(), h) })
		time.AfterFunc(105*time.Second, func() { w.Cut(w.Client(), h) })
		expectReadError(conn, syscall.ETIMEDOUT, 120*time.Second) // probes are answered at 14, 24, ... 104 s
	}

	scenarios["keep-alives notice a reboot"] = func() {
		h, p, conn := connectToEcho(net.Dialer{KeepAlive: 15 * time.Second})
		powerOff(h, p)
		time.AfterFunc(20*time.Second, h.PowerOn)
		expectReadError(conn, syscall.ECONNRESET, 30*time.Second)
	}

	scenarios["retransmissions end at the user timeout, or at Linux's"] = func() {
		h, _, conn := connectToEcho(impatient)
		patient := must(net.Dial("tcp", "n1:7"))
		w.Cut(w.Client(), h)
		w.Cut(h, w.Client())
		must(conn.Write([]byte("x")))
		must(patient.Write([]byte("x")))
		expectReadError(conn, syscall.ETIMEDOUT, 20*time.Second)
		expectReadError(patient, syscall.ETIMEDOUT, 904500*time.Millisecond)
	}

	scenarios["the user timeout ends a wait for the window"] = func() {
		_, p, conn := connectToEcho(impatient)
		p.Pause()
		_, err := conn.Write(make([]byte, 8<<20))
		expect(errors.Is(err, syscall.ETIMEDOUT), err)
	}

	scenarios["a Unix socket is private to its host, and stale after a kill"] = func() {
		n1, n2 := host("n1"), host("n2")
		disk := must(n1.UseFaultyDisk())
		p := start(n1, "listen-unix")
		equal(output(n1, "dial-unix"), "hello\nhello")
		equal(output(n2, "dial-unix"), "no such file or directory\nconnection refused")
		p.Kill()
		equal(output(n1, "dial-unix"), "connection refused\nconnection refused")
		check(disk.CutPower(nil))
		equal(output(n1, "dial-unix"), "no such file or directory\nconnection refused")
	}
	roles["listen-unix"] = func([]string) {
		for _, l := range []net.Listener{must(net.Listen("unix", "socket")), must(net.Listen("unix", "@abstract"))} {
			conn := must(l.Accept())
			must(conn.Write([]byte("hello")))
			check(conn.Close())
		}
		time.Sleep(time.Hour)
	}
	roles["dial-unix"] = func([]string) {
		for _, name := range []string{"socket", "@abstract"} {
			conn, err := net.Dial("unix", name)
			if errno, failed := errors.AsType[syscall.Errno](err); failed {
				fmt.Println(errno)
			} else {
				fmt.Println(string(must(io.ReadAll(conn))))
			}
		}
	}
}

var (
	noKeepAlive = net.Dialer{KeepAlive: -1}
	impatient   = net.Dialer{Control: func(_, _ string, conn syscall.RawConn) error {
		return conn.Control(func(fd uintptr) { check(unix.SetsockoptInt(int(fd), unix.SOL_TCP, unix.TCP_USER_TIMEOUT, 20_000)) })
	}}
)

// connectToEcho starts an echo server on the new host n1, and returns a connection that has just been used.
func connectToEcho(dialer net.Dialer) (*world.Host, *world.Process, net.Conn) {
	h := host("n1")
	p := start(h, "echo")
	conn := must(dialer.Dial("tcp", "n1:7"))
	must(roundTrip(conn))
	return h, p, conn
}

func powerOff(h *world.Host, p *world.Process) {
	p.Kill()
	h.PowerOff()
}

const readLimit = 20 * time.Minute

// expectReadError expects a read to fail after about the given time, or up to one retransmission later.
func expectReadError(conn net.Conn, want error, after time.Duration) {
	began := time.Now()
	check(conn.SetReadDeadline(began.Add(readLimit)))
	_, err := conn.Read(make([]byte, 1))
	late := time.Since(began) - after
	expect(errors.Is(err, want) && -100*time.Millisecond < late && late < time.Second, err, late)
}
