package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"syscall"
	"time"

	"senkei/harness/cluster"
)

func init() {
	roles["echo"] = func([]string) {
		datagrams := must(net.ListenPacket("udp", ":7"))
		go func() {
			for buffer := make([]byte, 100); ; {
				n, from, err := datagrams.ReadFrom(buffer)
				check(err)
				must(datagrams.WriteTo(buffer[:n], from))
			}
		}()
		for listener := must(net.Listen("tcp", ":7")); ; {
			conn := must(listener.Accept())
			go func() {
				_, _ = io.Copy(conn, conn)
				_ = conn.Close()
			}()
		}
	}
	roles["web"] = func([]string) {
		check(http.ListenAndServe(":80", http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
			fmt.Fprint(out, "hello, ", strings.Split(r.RemoteAddr, ":")[0])
		})))
	}
	roles["get"] = func(args []string) { fmt.Println(string(must(io.ReadAll(must(http.Get(args[0])).Body)))) }

	scenarios["hosts reach each other by name"] = func() {
		n1, n2 := host("n1"), host("n2")
		start(n1, "web")
		equal(output(n2, "get", "http://n1"), "hello, "+n2.IP().String())
		equal(output(n1, "get", "http://localhost"), "hello, 127.0.0.1")
		_, err := net.Dial("tcp", "127.0.0.1:80")
		expect(errors.Is(err, syscall.ECONNREFUSED), err)
		_, err = net.Dial("tcp", "10.0.0.200:80")
		expect(errors.Is(err, syscall.ENETUNREACH), err)
		var unknown *net.DNSError
		_, err = net.Dial("tcp", "n3:80")
		expect(errors.As(err, &unknown) && unknown.IsNotFound, err)
	}

	scenarios["a peek leaves the data"] = func() {
		start(host("n1"), "echo")
		conn := must(net.Dial("tcp", "n1:7"))
		peek := func() (n int, err error) {
			check(must(conn.(syscall.Conn).SyscallConn()).Read(func(fd uintptr) bool {
				n, _, err = syscall.Recvfrom(int(fd), make([]byte, 10), syscall.MSG_PEEK|syscall.MSG_DONTWAIT)
				return true
			}))
			return n, err
		}
		_, err := peek()
		expect(errors.Is(err, syscall.EAGAIN), err)
		must(conn.Write([]byte("abc")))
		time.Sleep(time.Second)
		equal(must(peek()), 3)
		equal(must(conn.Read(make([]byte, 10))), 3)
	}

	scenarios["a port has one listener"] = func() {
		first := must(net.Listen("tcp", ":0"))
		_, err := net.Listen("tcp", first.Addr().String())
		expect(errors.Is(err, syscall.EADDRINUSE), err)
		check(first.Close())
		must(net.Listen("tcp", first.Addr().String()))
	}

	scenarios["a large stream arrives whole after a half close"] = func() {
		start(host("n1"), "echo")
		conn := must(net.Dial("tcp", "n1:7")).(*net.TCPConn)
		sent := bytes.Repeat([]byte("0123456789abcde"), 1<<20)
		go func() {
			must((&net.Buffers{sent[:100], sent[100:]}).WriteTo(conn))
			check(conn.CloseWrite())
		}()
		expect(bytes.Equal(must(io.ReadAll(conn)), sent))
	}

	scenarios["a cut holds data until it is mended"] = func() {
		h := host("n1")
		start(h, "echo")
		conn := must(net.Dial("tcp", "n1:7"))
		w.Cut(h, w.Client())
		equal(w.TestLink(h, w.Client(), linkTest).Received, 0)
		equal(w.TestLink(w.Client(), h, linkTest).Received, linkTest.Packets)
		_, err := net.DialTimeout("tcp", "n1:7", time.Second)
		expect(os.IsTimeout(err), err)
		time.AfterFunc(10*time.Second, func() { w.Mend(h, w.Client()) })
		took := must(roundTrip(conn))
		expect(took > 10*time.Second && took < 11*time.Second, took)
	}

	scenarios["a full window blocks the writer"] = func() {
		start(host("n1"), "echo").Pause()
		conn := must(net.Dial("tcp", "n1:7"))
		check(conn.SetWriteDeadline(time.Now().Add(time.Second)))
		n, err := conn.Write(make([]byte, 16<<20))
		expect(errors.Is(err, os.ErrDeadlineExceeded) && n < 5<<20, n, err)
	}

	scenarios["no reset crosses a cut"] = func() {
		h := host("n1")
		start(h, "echo")
		conn := must(net.Dial("tcp", "n1:7"))
		must(roundTrip(conn))
		w.Shape(w.Client(), h, cluster.Traffic{Reset: true})
		w.Cut(h, w.Client())
		_, err := roundTrip(conn)
		expect(errors.Is(err, os.ErrDeadlineExceeded), err)
	}

	scenarios["a shaped link delays and resets"] = func() {
		h := host("n1")
		start(h, "echo")
		conn := must(net.Dial("tcp", "n1:7"))
		must(roundTrip(conn))
		w.Shape(w.Client(), h, cluster.Traffic{Delay: 3 * time.Second})
		equal(must(roundTrip(conn)).Round(time.Second), 3*time.Second)
		equal(w.TestLink(w.Client(), h, linkTest).Delay.Round(time.Second), 3*time.Second)
		w.Shape(w.Client(), h, cluster.Traffic{Reset: true})
		_, err := roundTrip(conn)
		expect(errors.Is(err, syscall.ECONNRESET), err)
		_, err = net.Dial("tcp", "n1:7")
		expect(errors.Is(err, syscall.ECONNREFUSED), err)
		w.Shape(w.Client(), h, cluster.Traffic{})
		took := must(roundTrip(must(net.Dial("tcp", "n1:7"))))
		expect(took < 10*time.Millisecond, took)
	}

	scenarios["a cut loses datagrams"] = func() {
		h := host("n1")
		start(h, "echo")
		conn := must(net.Dial("udp", "n1:7"))
		must(roundTrip(conn))
		w.Cut(w.Client(), h)
		time.AfterFunc(time.Second, func() { w.Mend(w.Client(), h) })
		_, err := roundTrip(conn)
		expect(errors.Is(err, os.ErrDeadlineExceeded), err)
		must(roundTrip(conn))
	}
}

var linkTest = cluster.LinkTest{Packets: 10, Bytes: 100, Wait: 5 * time.Second}

func roundTrip(conn net.Conn) (time.Duration, error) {
	began := time.Now()
	check(conn.SetDeadline(began.Add(time.Minute)))
	if _, err := conn.Write([]byte("ping")); err != nil {
		return 0, err
	}
	_, err := io.ReadFull(conn, make([]byte, 4))
	return time.Since(began), err
}
