package main

import (
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// These cases make the system calls that arm64 lacks.

func init() {
	cases["legacy calls on paths"] = func() {
		var stat unix.Stat_t
		target := make([]byte, 8)
		times := unsafe.Pointer(&[2]unix.Timeval{{Sec: 1}, {Sec: 2}})
		must(rawCall(unix.SYS_MKDIR, "dir", 0o700))
		must(unix.Write(must(rawCall(unix.SYS_CREAT, "dir/old", 0o600)), []byte("data")))
		must(rawCall(unix.SYS_RENAME, "dir/old", "dir/new"))
		must(rawCall(unix.SYS_LINK, "dir/new", "file"))
		must(rawCall(unix.SYS_SYMLINK, "file", "link"))
		must(rawCall(unix.SYS_CHMOD, "link", 0o640))
		must(rawCall(unix.SYS_CHOWN, "link", -1, -1))
		must(rawCall(unix.SYS_LCHOWN, "link", -1, -1))
		must(rawCall(unix.SYS_UTIMES, "link", times))
		must(rawCall(unix.SYS_FUTIMESAT, unix.AT_FDCWD, "link", times))
		must(rawCall(unix.SYS_MKNOD, "empty", unix.S_IFREG|0o600))
		must(rawCall(unix.SYS_PIPE, unsafe.Pointer(new([2]int32))))
		must(rawCall(unix.SYS_STAT, "link", unsafe.Pointer(&stat)))
		show("stat", stat.Mode, stat.Size, stat.Nlink)
		must(rawCall(unix.SYS_LSTAT, "link", unsafe.Pointer(&stat)))
		show("lstat", stat.Mode)
		n := must(rawCall(unix.SYS_READLINK, "link", unsafe.Pointer(&target[0]), len(target)))
		show("readlink", string(target[:n]))
		fd := must(rawCall(unix.SYS_DUP2, must(rawCall(unix.SYS_OPEN, "link", unix.O_RDONLY)), 100))
		show("open", fd, must(unix.Read(fd, target)))
		must(rawCall(unix.SYS_UNLINK, "dir/new"))
		must(rawCall(unix.SYS_RMDIR, "dir"))
		show("access", errorOf(rawCall(unix.SYS_ACCESS, "dir", 0)), errorOf(rawCall(unix.SYS_ACCESS, "file", unix.R_OK)))
	}

	cases["legacy calls on the process"] = func() {
		show("group", must(rawCall(unix.SYS_GETPGRP)) == must(unix.Getpgid(0)))
		show("time", isNow(int64(must(rawCall(unix.SYS_TIME)))))
	}

	cases["legacy polling"] = func() {
		counter := must(rawCall(unix.SYS_EVENTFD, 0))
		request := []unix.PollFd{{Fd: int32(counter), Events: unix.POLLIN}}
		start := time.Now()
		n := uninterrupted(func() (int, error) { return rawCall(unix.SYS_POLL, unsafe.Pointer(&request[0]), 1, 20) })
		show("timeout", n, time.Since(start) >= 20*time.Millisecond)

		poller := must(rawCall(unix.SYS_EPOLL_CREATE, 1))
		check(unix.EpollCtl(poller, unix.EPOLL_CTL_ADD, counter, &unix.EpollEvent{Events: unix.EPOLLOUT}))
		var event unix.EpollEvent
		show("epoll", must(rawCall(unix.SYS_EPOLL_WAIT, poller, unsafe.Pointer(&event), 1)), event)
		check(unix.Close(poller))
		show("closed", errorOf(rawCall(unix.SYS_EPOLL_WAIT, poller, unsafe.Pointer(&event), 1)))
		show("inotify", eventsOf(must(rawCall(unix.SYS_INOTIFY_INIT))))
	}
}
