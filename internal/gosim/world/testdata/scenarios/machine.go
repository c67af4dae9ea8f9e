package main

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"senkei/internal/gosim/world"
)

// escapes are ways to change the file "file" in a directory that is not the node's own.
var escapes = map[string]func(dir string) error{
	"an absolute path": func(dir string) error { return os.WriteFile(dir+"/file", nil, 0o644) },
	"dots":             func(dir string) error { return os.Truncate("../../../.."+dir+"/file", 0) },
	"remove":           func(dir string) error { return os.Remove(dir + "/file") },
	"rename":           func(dir string) error { return os.Rename(dir+"/file", dir+"/other") },
	"chmod":            func(dir string) error { return os.Chmod(dir+"/file", 0) },
	"fchmod":           func(dir string) error { return must(os.Open(dir + "/file")).Chmod(0) },
	"chtimes":          func(dir string) error { return os.Chtimes(dir+"/file", time.Now(), time.Now()) },
	"a directory descriptor": func(dir string) error {
		return must(os.OpenRoot(dir)).WriteFile("file", nil, 0o644)
	},
	"reopening": func(dir string) error {
		return os.WriteFile(fmt.Sprint("/dev/fd/", must(os.Open(dir+"/file")).Fd()), nil, 0o644)
	},
	"a link": func(dir string) error {
		expect(errors.Is(os.Link(dir+"/file", "link"), syscall.EXDEV))
		check(os.Symlink(dir+"/file", "link"))
		return os.WriteFile("link", nil, 0o644)
	},
	"chdir": func(dir string) error {
		check(os.Chdir(dir))
		return os.WriteFile("file", nil, 0o644)
	},
}

// userDir returns a real directory that belongs to no host, and holds the file "file".
func userDir() string {
	dir := filepath.Join(must(filepath.EvalSymlinks(filepath.Dir(os.Args[4]))), "user")
	check(os.MkdirAll(dir, 0o755))
	check(os.WriteFile(dir+"/file", []byte("the user's"), 0o644))
	return dir
}

// userInputs returns the inputs that let nodes see userDir.
func userInputs() []string {
	parent := must(filepath.EvalSymlinks(filepath.Dir(os.Args[4])))
	return regexp.MustCompile(`^(/tmp|/var/tmp|/dev/shm)/[^/]+`).FindAllString(parent, 1)
}

func init() {
	for name := range escapes {
		scenarios["a change to the user's file by "+name+" is refused"] = func() {
			dir := userDir()
			before := must(os.Stat(dir + "/file"))
			expectRefusal("escape", "changing "+dir+"/file, ", name, dir)
			after := must(os.Stat(dir + "/file"))
			equal(after.Size(), before.Size())
			equal(after.Mode(), before.Mode())
			equal(after.ModTime(), before.ModTime())
		}
	}
	scenarios["an earlier process's link leads into the node's own tree"] = func() {
		n1 := host("n1")
		output(n1, "make link")
		equal(output(n1, "follow link"), "private")
	}
	roles["make link"] = func([]string) {
		check(os.WriteFile("/tmp/linked", []byte("private"), 0o644))
		check(os.Symlink("/tmp", "link"))
	}
	roles["follow link"] = func([]string) { fmt.Println(string(must(os.ReadFile("link/linked")))) }
	roles["escape"] = func(args []string) { expect(escapes[args[0]](args[1]) != nil) }

	scenarios["a new file among the user's is refused"] = func() {
		dir := userDir()
		expectRefusal("mkdir", "changing "+dir+"/new, ", dir+"/new/data")
		equal(len(must(os.ReadDir(dir))), 1)
	}
	roles["mkdir"] = func(args []string) { expect(os.MkdirAll(args[0], 0o755) != nil) }

	scenarios["a node can read the user's files"] = func() { equal(output(host("n1"), "look", userDir()), "the user's") }
	roles["look"] = func(args []string) {
		expect(errors.Is(os.Mkdir(args[0], 0o755), os.ErrExist))
		check(os.RemoveAll(args[0] + "/missing"))
		fmt.Printf("%s\n", must(os.ReadFile(args[0]+"/file")))
	}

	scenarios["temporary and home files belong to the host"] = func() {
		n1, n2 := host("n1"), host("n2")
		equal(output(n1, "visit"), "11111")
		equal(output(n2, "visit"), "11111")
		equal(output(n1, "visit"), "22222")
	}
	roles["visit"] = func([]string) {
		for _, dir := range []string{"/tmp", "/var/tmp", "/dev/shm", must(os.UserHomeDir()), ".."} {
			must(os.CreateTemp(dir, "senkei-visit-"))
			fmt.Print(len(must(filepath.Glob(dir + "/senkei-visit-*"))))
		}
	}

	scenarios["files beside the data lose power too"] = func() {
		h, disk := hostWithDisk()
		paths := []string{"/tmp/senkei-log/log", "../home/log", "../a/log"}
		output(h, "append-unsynced", paths...)
		check(disk.CutPower(nil))
		equal(output(h, "print-files", paths...), "old\nold\nold")
	}
	roles["append-unsynced"] = func(paths []string) {
		for _, path := range paths {
			check(os.MkdirAll(filepath.Dir(path), 0o755))
			must(save(path, "old").WriteString("+new"))
		}
	}
	roles["print-files"] = func(paths []string) {
		for _, path := range paths {
			fmt.Printf("%s\n", must(os.ReadFile(path)))
		}
	}

	scenarios["the assembly of package unix reaches the simulated disk"] = func() { equal(afterCut("sync-all"), "log=new") }
	roles["sync-all"] = func([]string) {
		check(os.WriteFile("log", []byte("new"), 0o644))
		unix.Sync()
	}

	scenarios["a node sees no real path"] = func() {
		equal(output(host("n1"), "locate"), strings.Repeat(world.NodeDir+"\n", 4)+"/senkei/program")
	}
	roles["locate"] = func([]string) {
		fmt.Println(must(filepath.EvalSymlinks(world.NodeDir)))
		fmt.Println(must(syscall.Getwd()))
		fmt.Println(must(os.Readlink("/proc/self/cwd")))
		fmt.Println(must(os.Readlink(fmt.Sprint("/proc/self/fd/", must(os.Open(".")).Fd()))))
		fmt.Println(must(filepath.EvalSymlinks(must(os.Executable()))))
	}

	scenarios["a PID file tells whether its process lives"] = func() {
		h := host("n1")
		owner := start(h, "write-pid")
		time.Sleep(time.Second)
		equal(output(h, "signal-pid", "0"), "true <nil>")
		equal(output(h, "signal-pid", "15"), "true <nil>")
		<-owner.Done()
		equal(owner.Err().Error(), "signal: terminated")
		equal(output(h, "signal-pid", "0"), "false no such process")
	}
	roles["write-pid"] = func([]string) {
		check(os.WriteFile("pid", fmt.Append(nil, os.Getpid()), 0o644))
		time.Sleep(time.Minute)
	}
	roles["signal-pid"] = func(args []string) {
		pid := string(must(os.ReadFile("pid")))
		_, err := os.Stat("/proc/" + pid)
		fmt.Println(err == nil, syscall.Kill(must(strconv.Atoi(pid)), syscall.Signal(must(strconv.Atoi(args[0])))))
	}

	scenarios["the addresses of mappings repeat"] = func() {
		address := output(host("n1"), "map-anonymous")
		if _, _, errno := syscall.RawSyscall(syscall.SYS_PERSONALITY, 0x40000, 0, 0); errno == 0 { // Docker forbids it
			fmt.Println(address)
		}
	}
	roles["map-anonymous"] = func([]string) {
		fmt.Printf("%p\n", must(unix.Mmap(-1, 0, 4096, unix.PROT_READ, unix.MAP_PRIVATE|unix.MAP_ANON)))
	}

	scenarios["a flood of datagrams is not all kept"] = func() { output(host("n1"), "flood-udp") }
	roles["flood-udp"] = func([]string) {
		const sent = 500
		receiver := must(net.ListenPacket("udp", "127.0.0.1:0"))
		sender := must(net.Dial("udp", receiver.LocalAddr().String()))
		data := make([]byte, 60_000)
		for range 2 {
			for range sent {
				must(sender.Write(data))
			}
			check(receiver.SetReadDeadline(time.Now().Add(time.Second)))
			received := 0
			for ; ; received++ {
				if _, _, err := receiver.ReadFrom(data); err != nil {
					break
				}
			}
			expect(0 < received && received < sent, received)
		}
	}

	scenarios["a leak is refused"] = func() { expectRefusal("leak", "a process that uses more than 256 MiB of memory") }
	roles["leak"] = func([]string) {
		for range 5000 { // their stacks overflow the port
			go time.Sleep(time.Hour)
		}
		memory := make([]byte, 1<<30) // bounds the leak, should the watchdog miss it
		for {
			for chunk := range slices.Chunk(memory, 32<<20) {
				for i := range chunk {
					chunk[i]++
				}
				time.Sleep(time.Minute)
			}
		}
	}

	scenarios["untouched memory does not count"] = func() { expectRefusal("reserve", "a loop that never blocks") }
	roles["reserve"] = func([]string) {
		file := must(os.Create("sparse"))
		check(file.Truncate(4 << 30))
		must(unix.Mmap(int(file.Fd()), 0, 4<<30, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED))
		garbage = make([]byte, 1<<30)
		roles["loop"](nil)
		runtime.KeepAlive(garbage)
	}

	scenarios["an unsupported call is named"] = func() { expectRefusal("capget", "the system call capget") }
	roles["capget"] = func([]string) { _ = unix.Capget(&unix.CapUserHeader{}, nil) }
}
