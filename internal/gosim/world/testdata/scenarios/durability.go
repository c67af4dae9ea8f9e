package main

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"senkei/harness/cluster"
)

// page is the size of the kernel's pages.
var page = os.Getpagesize()

func mapShared(file *os.File, length int) []byte {
	return must(unix.Mmap(int(file.Fd()), 0, length, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED))
}

// afterCut runs a role, and returns the files that are left when all unsynced changes are lost.
func afterCut(role string) string {
	h, disk := hostWithDisk()
	output(h, role)
	check(disk.CutPower(nil))
	return strings.ReplaceAll(files(h), "\x00", "")
}

func init() {
	scenarios["mappings"] = func() {
		equal(afterCut("map"), "async=old fsync=new moved=newfar protected=old range=oldnew read=old unmapped=old")
	}
	roles["map"] = func([]string) {
		memory := mapShared(save("async", "old"), 3)
		copy(memory, "new")
		check(unix.Msync(memory, unix.MS_ASYNC))

		memory = mapShared(save("fsync", "old"), 3)
		copy(memory, "new")
		check(must(os.Open("fsync")).Sync())
		copy(memory, "bad")

		file := save("moved", "old")
		memory = mapShared(file, 2*page)
		copy(memory, "new")
		check(file.Truncate(int64(100 * page)))
		check(file.Close())
		memory = must(unix.Mremap(memory, 100*page, unix.MREMAP_MAYMOVE))
		copy(memory[99*page:], "far")
		check(unix.Msync(memory, unix.MS_SYNC))
		copy(memory[99*page:], "bad")

		memory = must(unix.Mmap(int(save("protected", "old").Fd()), 0, 3, unix.PROT_READ, unix.MAP_SHARED))
		check(unix.Mprotect(memory, unix.PROT_READ|unix.PROT_WRITE))
		copy(memory, "new")

		memory = mapShared(save("range", "old"+string(make([]byte, page))), 2*page)
		copy(memory, "bad")
		copy(memory[page:], "new")
		check(unix.Msync(memory[page:], unix.MS_SYNC))

		must(must(os.Open("async")).Read(mapShared(save("read", "old"), 3)))

		memory = mapShared(save("unmapped", "old"), 3)
		copy(memory, "new")
		check(unix.Munmap(memory))
	}

	scenarios["a store through a huge mapping outlives a kill, but not a later power cut"] = func() {
		h, disk := hostWithDisk()
		p := start(h, "map-huge")
		time.Sleep(time.Second)
		p.Kill()
		expect(!disk.Unused(""))
		equal(output(h, "read-huge"), "new")
		check(disk.CutPower(nil))
		equal(output(h, "read-huge"), "old")
	}
	roles["map-huge"] = func([]string) {
		file := must(os.Create("huge"))
		check(file.Truncate(64 << 30))
		memory := mapShared(file, 64<<30)
		copy(memory[1<<30:], "old")
		check(unix.Msync(memory, unix.MS_SYNC))
		copy(memory[1<<30:], "new")
		time.Sleep(time.Minute)
	}
	roles["read-huge"] = func([]string) {
		fmt.Printf("%s\n", mapShared(must(os.OpenFile("huge", os.O_RDWR, 0)), 2<<30)[1<<30:][:3])
	}

	scenarios["a sync covers only earlier changes"] = func() { equal(afterCut("overlap"), "early= log=before") }
	roles["overlap"] = func([]string) {
		file := save("log", "")
		must(file.WriteString("before"))
		time.AfterFunc(time.Microsecond, func() { must(file.WriteString("+during")) })
		check(file.Sync())

		must(os.Create("early"))
		time.AfterFunc(time.Microsecond, func() { must(os.Create("late")) })
		check(must(os.Open(".")).Sync())
	}

	scenarios["syncfs covers only its own file system"] = func() { equal(afterCut("syncfs"), "log=old+saved") }
	roles["syncfs"] = func([]string) {
		file := save("log", "old")
		must(file.WriteString("+saved"))
		check(unix.Syncfs(int(must(os.Open(".")).Fd())))
		must(file.WriteString("+lost"))
		for _, other := range []string{"/dev/null", "/proc/meminfo", "/"} {
			check(unix.Syncfs(int(must(os.Open(other)).Fd())))
		}
	}

	scenarios["an overwrite extends a file that someone else has shortened"] = func() {
		h := host("n1")
		path := filepath.Join(h.Dir(), "pages")
		start(h, "overwrite")
		time.Sleep(2500 * time.Millisecond)
		output(h, "shorten")
		time.Sleep(time.Second)
		equal(len(must(os.ReadFile(path))), page)

		time.Sleep(2 * time.Second)
		check(os.Truncate(path, 0)) // the node is not told, so its store faults, as it would on a full disk
		time.Sleep(time.Second)
		equal(len(must(os.ReadFile(path))), page)
	}
	roles["overwrite"] = func([]string) {
		for file := save("pages", ""); ; time.Sleep(time.Second) {
			must(file.WriteAt(make([]byte, page), 0))
		}
	}
	roles["shorten"] = func([]string) { check(os.Truncate("pages", 1)) }

	scenarios["no file bypasses the disk"] = func() { equal(afterCut("bypass"), "log=old") }
	roles["bypass"] = func([]string) {
		must(save("log", "old").WriteString("+new"))
		equal(syscall.Rename(must(os.CreateTemp("", "")).Name(), "status"), error(syscall.EXDEV))
		_, err := syscall.Open(".", unix.O_TMPFILE|os.O_RDWR, 0o600)
		equal(err, error(syscall.EOPNOTSUPP))
	}

	// Real file systems differ here, so this is no case of the conformance suite.
	scenarios["direct transfers must be aligned"] = func() { output(host("n1"), "direct") }
	roles["direct"] = func([]string) {
		fd := must(syscall.Open("file", os.O_CREATE|os.O_RDWR|syscall.O_DIRECT, 0o600))
		for _, transfer := range []func(int, []byte, int64) (int, error){syscall.Pwrite, syscall.Pread} {
			equal(must(transfer(fd, make([]byte, page), 0)), page)
			_, err := transfer(fd, make([]byte, 100), 0)
			equal(err, error(syscall.EINVAL))
			_, err = transfer(fd, make([]byte, page), 100)
			equal(err, error(syscall.EINVAL))
		}
	}

	scenarios["any history of writes leaves what was synced"] = func() {
		h, disk := hostWithDisk()
		for round := range 40 {
			if round == 20 {
				disk.Trouble(cluster.DiskSlow, "") // from now on, each write is a call
			}
			synced := output(h, "write-at-random")
			check(disk.CutPower(nil))
			equal(checksum(filepath.Join(h.Dir(), "file")), synced)
		}
	}
	roles["write-at-random"] = func([]string) { fmt.Println(writeAtRandom()) }
}

func checksum(path string) string { return fmt.Sprint(crc32.ChecksumIEEE(must(os.ReadFile(path)))) }

// writeAtRandom changes a file in every way, and returns its checksum at the last sync.
func writeAtRandom() (synced string) {
	file := save("file", "")
	synced = checksum("file")
	writers := []*os.File{
		file, must(os.OpenFile("file", os.O_WRONLY, 0)), must(os.OpenFile("file", os.O_WRONLY|os.O_APPEND, 0)),
	}
	memory := mapShared(file, 1<<30)
	for range 40 {
		fd := int(writers[rand.IntN(len(writers))].Fd())
		size := must(file.Stat()).Size()
		at := rand.Int64N(size + int64(page))
		data := bytes.Repeat([]byte{byte(rand.Int())}, 1+rand.IntN(1<<rand.IntN(19)))
		switch rand.IntN(13) {
		case 0:
			must(unix.Write(fd, data))
		case 1:
			must(unix.Seek(fd, at, io.SeekStart))
			must(unix.Writev(fd, [][]byte{data, data}))
		case 2:
			must(unix.Pwrite(fd, data, at))
		case 3:
			check(unix.Ftruncate(fd, at))
		case 4:
			check(unix.Fallocate(fd, uint32(rand.IntN(2))*unix.FALLOC_FL_ZERO_RANGE, at, int64(len(data))))
		case 5, 6:
			copy(memory[min(at, size):size], data)
		case 7:
			check(unix.Fdatasync(fd))
			synced = checksum("file")
		case 8:
			check(unix.Syncfs(fd))
			synced = checksum("file")
		case 9:
			check(unix.Msync(memory, unix.MS_SYNC))
			synced = checksum("file")
		default: // as a B-tree does
			must(file.WriteAt(bytes.Repeat(data[:1], page), rand.Int64N(2)*int64(page)))
		}
	}
	return synced
}
