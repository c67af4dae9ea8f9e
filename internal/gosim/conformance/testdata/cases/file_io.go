package main

import (
	"bytes"
	"io"
	"os"
	"runtime/debug"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

// openWith writes text to a file, and returns a descriptor of it.
func openWith(name, text string, flags int) int {
	check(os.WriteFile(name, []byte(text), 0o644))
	return must(unix.Open(name, flags, 0))
}

func quotedFile(name string) string { return strconv.Quote(string(must(os.ReadFile(name)))) }

// storeFaults reports whether a store to memory raises a signal.
func storeFaults(memory []byte) (faults bool) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() { faults = recover() != nil }()
	memory[0] = '!'
	return false
}

func init() {
	cases["reads and writes of a file"] = func() {
		fd := openWith("file", "0123456789", unix.O_RDWR)
		parts := [][]byte{[]byte("ab"), nil, []byte("c")}
		show("write", must(unix.Write(fd, []byte("x"))), must(unix.Write(fd, nil)))
		show("writev", must(unix.Writev(fd, parts)))
		show("pwrite", must(unix.Pwrite(fd, []byte("y"), 5)), errorOf(unix.Pwrite(fd, []byte("y"), -1)))
		show("pwritev", must(unix.Pwritev(fd, parts, 11)))
		show("position", must(unix.Seek(fd, 0, io.SeekCurrent)), quotedFile("file"))
		show("readv", must(unix.Readv(fd, parts)), parts)
		show("preadv", must(unix.Preadv(fd, parts, 12)), parts)
		show("pread", must(unix.Pread(fd, parts[0], 0)), parts[0])
		show("readahead", unix.Fadvise(fd, 0, 0, unix.FADV_WILLNEED), errorOf(rawCall(unix.SYS_READAHEAD, fd, 0, 4)))
	}
	cases["the position follows every call"] = func() {
		fd := openWith("file", "0123456789", unix.O_RDWR)
		duplicate := must(unix.Dup(fd))
		after := func(label string, _ int) { show(label, must(unix.Seek(fd, 0, io.SeekCurrent))) }
		after("open", 0)
		after("write", must(unix.Write(fd, []byte("ab"))))
		after("read", must(unix.Read(duplicate, make([]byte, 3))))
		after("pwrite", must(unix.Pwrite(fd, []byte("c"), 8)))
		after("seek", int(must(unix.Seek(duplicate, 1, io.SeekStart))))
		after("writev", must(unix.Writev(duplicate, [][]byte{{'d'}, {'e'}})))
		must(unix.FcntlInt(uintptr(duplicate), unix.F_SETFL, unix.O_APPEND))
		after("append", must(unix.Write(fd, []byte("f"))))
		show("file", quotedFile("file"))
	}
	cases["overwrites of whole pages"] = func() {
		const page = 4096 // of a B-tree, which may be smaller than the kernel's
		fd := openWith("file", "", unix.O_RDWR)
		mapped := must(unix.Mmap(fd, 0, page, unix.PROT_READ, unix.MAP_SHARED))
		fill := byte('a')
		overwrite := func(label string) {
			for range 3 {
				fill++
				must(unix.Pwrite(fd, bytes.Repeat([]byte{fill}, 2*page), 0))
				content := must(os.ReadFile("file"))
				show(label, len(content), bytes.Count(content, []byte{fill}), mapped[0] == fill)
			}
		}
		overwrite("new")
		check(unix.Ftruncate(fd, page+1))
		overwrite("after ftruncate")
		check(os.Link("file", "link"))
		check(unix.Truncate("link", page+1))
		overwrite("after truncate")
		must(unix.Write(must(unix.Open("link", unix.O_WRONLY|unix.O_TRUNC, 0)), make([]byte, page+1)))
		overwrite("after O_TRUNC")
		check(unix.Fallocate(fd, unix.FALLOC_FL_KEEP_SIZE|unix.FALLOC_FL_PUNCH_HOLE, 0, page))
		overwrite("after a hole")
		must(unix.FcntlInt(uintptr(fd), unix.F_SETFL, unix.O_APPEND))
		overwrite("with O_APPEND")

		check(unix.Munmap(mapped))
		check(unix.Flock(fd, unix.LOCK_EX))
		check(unix.Close(fd))
		show("lock after close", unix.Flock(must(unix.Open("file", unix.O_RDONLY, 0)), unix.LOCK_EX|unix.LOCK_NB))
	}
	cases["file calls on unfit descriptors"] = func() {
		try := func(label string, fd int) {
			show(label, errorOf(unix.Pwrite(fd, []byte("x"), 0)), unix.Ftruncate(fd, 0), unix.Fallocate(fd, 0, 0, 9),
				unix.Fsync(fd), unix.Fdatasync(fd))
		}
		fd := openWith("file", "text", unix.O_RDONLY)
		try("read-only", fd)
		check(unix.Close(fd))
		try("closed", fd)
		show("syncfs", unix.Syncfs(fd))
		try("path only", must(unix.Open("file", unix.O_PATH, 0)))
		try("directory", must(unix.Open(".", unix.O_RDONLY, 0)))
		show("device", unix.Fsync(must(unix.Open("/dev/null", unix.O_WRONLY, 0))))
		show("file", quotedFile("file"))
	}
	cases["duplicates share a position and flags"] = func() {
		const shown = unix.O_ACCMODE | unix.O_APPEND | unix.O_SYNC | unix.O_NONBLOCK
		fd := openWith("file", "0123456789", unix.O_WRONLY|unix.O_DSYNC)
		second, third := openWith("second", "", unix.O_WRONLY), openWith("third", "", unix.O_RDONLY)
		check(unix.Dup2(fd, second))
		check(unix.Dup3(fd, third, unix.O_CLOEXEC))
		for i, each := range []int{fd, second, third, must(unix.Dup(fd)), must(unix.FcntlInt(uintptr(fd), unix.F_DUPFD, 0))} {
			must(unix.Write(each, []byte{'a' + byte(i)}))
		}
		must(unix.FcntlInt(uintptr(second), unix.F_SETFL, unix.O_APPEND))
		must(unix.Pwrite(fd, []byte("end"), 0))
		show("flags", must(unix.FcntlInt(uintptr(third), unix.F_GETFL, 0))&shown)
		show("files", quotedFile("file"), quotedFile("second"))
		must(unix.Writev(must(unix.Dup(1)), [][]byte{[]byte("standard "), []byte("output\n")}))
	}
	cases["a file reports the flags that outlast its opening"] = func() {
		for _, flags := range []int{
			unix.O_RDWR | unix.O_CREAT | unix.O_EXCL | unix.O_CLOEXEC, unix.O_WRONLY | unix.O_TRUNC | unix.O_APPEND,
			unix.O_NOFOLLOW | unix.O_NOCTTY | unix.O_SYNC, unix.O_PATH,
		} {
			fd := uintptr(must(unix.Open("file", flags, 0o644)))
			opened := must(unix.FcntlInt(fd, unix.F_GETFL, 0))
			_, err := unix.FcntlInt(fd, unix.F_SETFL, unix.O_NONBLOCK|unix.O_NOATIME)
			show("flags", opened, err, must(unix.FcntlInt(fd, unix.F_GETFL, 0)))
		}
	}
	cases["sizes of a file"] = func() {
		fd := openWith("file", "0123456789", unix.O_RDWR)
		show("ftruncate", unix.Ftruncate(fd, 8), unix.Ftruncate(fd, -1), quotedFile("file"))
		show("truncate", unix.Truncate("file", 6), unix.Truncate("missing", 0), unix.Truncate(".", 0), quotedFile("file"))
		show("allocate", unix.Fallocate(fd, 0, 2, 6), unix.Fallocate(fd, 0, 0, 0), quotedFile("file"))
		show("reserve", unix.Fallocate(fd, unix.FALLOC_FL_KEEP_SIZE, 0, 99), quotedFile("file"))
		show("punch", unix.Fallocate(fd, unix.FALLOC_FL_KEEP_SIZE|unix.FALLOC_FL_PUNCH_HOLE, 1, 2), quotedFile("file"))
		show("sync", unix.SyncFileRange(fd, 0, 0, unix.SYNC_FILE_RANGE_WRITE), unix.Fdatasync(fd), unix.Fsync(fd))
		var space unix.Statfs_t
		show("fstatfs", unix.Fstatfs(fd, &space), space.Bavail > 0)
	}
	cases["locks of a file"] = func() {
		fd := openWith("file", "text", unix.O_RDWR)
		other := must(unix.Open("file", unix.O_WRONLY, 0))
		show("flock", unix.Flock(fd, unix.LOCK_EX), unix.Flock(other, unix.LOCK_EX|unix.LOCK_NB))
		lock := unix.Flock_t{Type: unix.F_WRLCK}
		show("lock", unix.FcntlFlock(uintptr(fd), unix.F_SETLKW, &lock))
		must(unix.Write(other, []byte("new")))
		check(unix.Munmap(must(unix.Mmap(fd, 0, 4, unix.PROT_WRITE, unix.MAP_SHARED))))
		show("after a write and a mapping", unix.FcntlFlock(uintptr(other), unix.F_OFD_SETLK, &lock))
		check(unix.Close(fd))
		show("after close", unix.FcntlFlock(uintptr(other), unix.F_OFD_SETLK, &lock), unix.Flock(other, unix.LOCK_EX))
	}
	cases["mappings of a file"] = func() {
		const readWrite = unix.PROT_READ | unix.PROT_WRITE
		fd := openWith("file", "0123456789", unix.O_RDWR)
		shared := must(unix.Mmap(fd, 0, 2*page, readWrite, unix.MAP_SHARED|unix.MAP_POPULATE))
		show("read into it", must(unix.Pread(fd, shared[:2], 8)), quotedFile("file"))
		show("msync", unix.Msync(shared, unix.MS_SYNC), unix.Msync(shared[1:], unix.MS_SYNC),
			unix.Msync(shared, unix.MS_SYNC|unix.MS_ASYNC))
		show("store", storeFaults(shared[2:]), quotedFile("file"))
		show("private", storeFaults(must(unix.Mmap(fd, 0, page, readWrite, unix.MAP_PRIVATE))), quotedFile("file"))
		shared = must(unix.Mremap(shared, 64*page, unix.MREMAP_MAYMOVE))
		show("moved", storeFaults(shared[3:]), quotedFile("file"))
		show("beyond the end", storeFaults(shared[page:]))
		show("read-only", unix.Mprotect(shared[:page], unix.PROT_READ), storeFaults(shared))
		show("writable", unix.Mprotect(shared, readWrite), storeFaults(shared))
		show("unmapped", unix.Madvise(shared, unix.MADV_DONTNEED), unix.Munmap(shared), quotedFile("file"))
		show("of a read-only file", errorOf(unix.Mmap(openWith("other", "text", unix.O_RDONLY), 0, 4, readWrite, unix.MAP_SHARED)))
	}
	cases["chosen times of a file"] = func() {
		fd := openWith("file", "text", unix.O_RDWR)
		check(os.Mkdir("dir", 0o755))
		var stat unix.Stat_t
		for _, name := range []string{"file", "dir"} {
			check(os.Chtimes(name, time.Unix(1000, 0), time.Unix(2000, 0)))
			check(os.Chtimes(name, time.Time{}, time.Unix(0, 0)))
			check(unix.Stat(name, &stat))
			show(name, stat.Atim, stat.Mtim)
		}
		check(unix.Ftruncate(fd, 1))
		check(unix.Fstat(fd, &stat))
		show("after a change", time.Since(time.Unix(stat.Mtim.Unix())).Abs() < time.Hour)
	}
}
