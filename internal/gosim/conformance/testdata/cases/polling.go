package main

import (
	"encoding/binary"
	"fmt"
	"os"
	"slices"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

const anyEvent = unix.POLLIN | unix.POLLOUT | unix.POLLRDHUP

func init() {
	cases["polling a connection"] = func() {
		listener, address := bindLoopback(unix.SOCK_STREAM)
		check(unix.Listen(listener, 1))
		a := newInternetSocket(unix.SOCK_STREAM)
		show("new", eventsOf(listener), eventsOf(a))
		check(unix.Connect(a, address))
		show("connected", eventsAfter(listener, unix.POLLIN), eventsOf(a))
		check(unix.Close(listener))
		show("reset", eventsAfter(a, unix.POLLHUP))

		a, b := connectTCP()
		show("data", sendText(a, "x"), eventsAfter(b, unix.POLLIN), receiveText(b, 0), eventsOf(b))
		show("half closed", unix.Shutdown(a, unix.SHUT_WR), eventsAfter(b, unix.POLLRDHUP), eventsOf(a))
		show("closed", unix.Close(b), eventsAfter(a, unix.POLLHUP), eventsOf(b))
	}

	cases["polling other descriptors"] = func() {
		r, w := newPipe()
		show("pipe", eventsOf(r), eventsOf(w), sendText(w, "x"), eventsOf(r))
		show("no writer", unix.Close(w), eventsOf(r), must(unix.Read(r, []byte{0})), eventsOf(r))
		r, w = newPipe()
		show("no reader", unix.Close(r), eventsOf(w))
		pair := must(unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM, 0))
		show("Unix", eventsOf(pair[0]), unix.Shutdown(pair[1], unix.SHUT_WR), eventsOf(pair[0]))
		show("no peer", unix.Close(pair[1]), eventsOf(pair[0]))
		udp, address := bindLoopback(unix.SOCK_DGRAM)
		show("UDP", eventsOf(udp), unix.Sendto(udp, nil, 0, address), eventsAfter(udp, unix.POLLIN))
		show("file and none", eventsOf(must(unix.Creat("file", 0o600))), eventsOf(-1))
	}

	cases["polling for room"] = func() {
		for _, open := range []func() (int, int){newPipe, connectTCP} {
			r, w := open()
			check(unix.SetNonblock(w, true))
			chunk := make([]byte, 64<<10)
			for eventsOf(w) != 0 {
				_, _ = unix.Write(w, chunk)
			}
			time.AfterFunc(10*time.Millisecond, func() { discard(r) })
			show("drained", eventsAfter(w, unix.POLLOUT))
		}
	}

	cases["polling takes time"] = func() {
		r, w := newPipe()
		start := time.Now()
		events := pollOne(r, unix.POLLIN, &unix.Timespec{Nsec: 20e6})
		show("timeout", events, time.Since(start) >= 20*time.Millisecond)
		time.AfterFunc(10*time.Millisecond, func() { check(sendText(w, "x")) })
		for eventsOf(r) == 0 {
		}
		show("a busy loop ends", eventsOf(r))
	}

	cases["epoll"] = func() {
		poller := must(unix.EpollCreate1(unix.EPOLL_CLOEXEC))
		a, b := connectTCP()
		control := func(op, fd int, events uint32) error {
			return unix.EpollCtl(poller, op, fd, &unix.EpollEvent{Events: events, Fd: 7, Pad: 8})
		}
		show("add", control(unix.EPOLL_CTL_ADD, b, unix.EPOLLIN), nextEvent(poller, 5))
		show("level", sendText(a, "x"), nextEvent(poller, -1), nextEvent(poller, 0), eventsOf(poller))
		show("edge", control(unix.EPOLL_CTL_MOD, b, unix.EPOLLIN|unix.EPOLLET), nextEvent(poller, 0), nextEvent(poller, 0))
		show("next edge", sendText(a, "x"), nextEvent(poller, 60000))
		check(control(unix.EPOLL_CTL_MOD, b, unix.EPOLLIN|unix.EPOLLONESHOT))
		show("once", nextEvent(poller, 0), sendText(a, "x"), nextEvent(poller, 5))
		show("mistakes", control(unix.EPOLL_CTL_ADD, b, 0), control(unix.EPOLL_CTL_MOD, a, 0),
			control(unix.EPOLL_CTL_ADD, poller, 0), control(unix.EPOLL_CTL_ADD, 999, 0))
		check(control(unix.EPOLL_CTL_MOD, b, unix.EPOLLIN))
		check(control(unix.EPOLL_CTL_ADD, a, unix.EPOLLOUT))
		show("in turn", nextEvent(poller, 0), nextEvent(poller, 0), nextEvent(poller, 0))
		show("removed", control(unix.EPOLL_CTL_DEL, a, 0), unix.Close(b), nextEvent(poller, 0))

		outer := must(unix.EpollCreate1(0))
		check(unix.EpollCtl(outer, unix.EPOLL_CTL_ADD, poller, &unix.EpollEvent{Events: unix.EPOLLIN}))
		show("loop", control(unix.EPOLL_CTL_ADD, outer, 0))
		show("nested", control(unix.EPOLL_CTL_ADD, a, unix.EPOLLIN), nextEvent(outer, -1))
		check(unix.Close(outer))
		show("closed", errorOf(rawCall(unix.SYS_EPOLL_PWAIT, outer, unsafe.Pointer(new(unix.EpollEvent)), 1)))
	}

	cases["each write to a pipe is an edge"] = func() {
		poller := must(unix.EpollCreate1(0))
		r, w := newPipe()
		check(unix.EpollCtl(poller, unix.EPOLL_CTL_ADD, r, &unix.EpollEvent{Events: unix.EPOLLIN | unix.EPOLLET}))
		for range 3 {
			show("written", sendText(w, "x"), nextEvent(poller, -1))
		}
	}

	cases["an edge follows a short write"] = func() {
		const chunks, chunkBytes = 4, 256 << 10
		poller := must(unix.EpollCreate1(0))
		a, b := connectTCP()
		check(unix.SetNonblock(a, true))
		check(unix.EpollCtl(poller, unix.EPOLL_CTL_ADD, a, &unix.EpollEvent{Events: unix.EPOLLOUT | unix.EPOLLET}))
		go discard(b)
		for rest := make([]byte, chunks*chunkBytes); len(rest) > 0; {
			nextEvent(poller, -1)
			n, _ := unix.Writev(a, slices.Collect(slices.Chunk(rest, chunkBytes)))
			rest = rest[max(n, 0):]
		}
		fmt.Println("all written")
	}

	cases["eventfd"] = func() {
		add := func(fd int, n uint64) error { return errorOf(unix.Write(fd, binary.NativeEndian.AppendUint64(nil, n))) }
		take := func(fd int) string {
			var value [8]byte
			_, err := unix.Read(fd, value[:])
			return fmt.Sprint(value, err)
		}
		fd := must(unix.Eventfd(2, unix.EFD_NONBLOCK))
		show("sum", add(fd, 3), eventsOf(fd), take(fd), take(fd), eventsOf(fd))
		show("full", add(fd, 1<<64-1), add(fd, 1<<64-2), add(fd, 1), eventsOf(fd))
		show("mistakes", sendText(fd, "x"), unix.Listen(fd, 1))
		show("semaphore", take(must(unix.Eventfd(2, unix.EFD_SEMAPHORE))))
		blocking := must(unix.Eventfd(0, 0))
		time.AfterFunc(time.Millisecond, func() { check(add(blocking, 9)) })
		show("blocking", take(blocking))
	}

	cases["watching a file that does not change"] = func() {
		fd := must(unix.InotifyInit1(unix.IN_NONBLOCK))
		path := must(os.Executable())
		watch := must(unix.InotifyAddWatch(fd, path, unix.IN_MODIFY))
		show("watches", watch, must(unix.InotifyAddWatch(fd, path, unix.IN_MODIFY)), eventsOf(fd))
		show("missing", errorOf(unix.InotifyAddWatch(fd, "missing", unix.IN_MODIFY)))
		file := os.NewFile(uintptr(fd), "inotify")
		check(file.SetReadDeadline(time.Now().Add(10 * time.Millisecond)))
		show("read", errorOf(file.Read(make([]byte, 4096))))
		show("removed", errorOf(unix.InotifyRmWatch(fd, uint32(watch))), errorOf(unix.InotifyRmWatch(fd, uint32(watch))))
		check(file.Close())
	}

	cases["watching its own files"] = func() {
		fmt.Println(errorOf(unix.InotifyAddWatch(must(unix.InotifyInit1(0)), ".", unix.IN_MODIFY)))
	}
}

func newPipe() (r, w int) {
	var ends [2]int
	check(unix.Pipe(ends[:]))
	return ends[0], ends[1]
}

// discard reads for ever.
func discard(fd int) {
	buffer := make([]byte, 64<<10)
	for {
		_, _ = unix.Read(fd, buffer)
	}
}

// uninterrupted repeats a call that one of the runtime's signals has interrupted.
func uninterrupted(call func() (int, error)) int {
	for {
		if n, err := call(); err != unix.EINTR {
			return must(n, err)
		}
	}
}

func pollOne(fd int, events int16, timeout *unix.Timespec) int16 {
	request := []unix.PollFd{{Fd: int32(fd), Events: events}}
	uninterrupted(func() (int, error) { return unix.Ppoll(request, timeout, nil) })
	return request[0].Revents
}

func eventsOf(fd int) int16 { return pollOne(fd, anyEvent, &unix.Timespec{}) }

// eventsAfter waits for one event, and returns all that hold then.
func eventsAfter(fd int, event int16) int16 {
	pollOne(fd, event, nil)
	_, _ = unix.IoctlGetInt(fd, unix.TIOCINQ) // takes the socket's lock; poll can see a change that is half done
	return eventsOf(fd)
}

// nextEvent returns at most one event of an epoll instance.
func nextEvent(poller, milliseconds int) []unix.EpollEvent {
	events := make([]unix.EpollEvent, 1)
	return events[:uninterrupted(func() (int, error) { return unix.EpollWait(poller, events, milliseconds) })]
}
