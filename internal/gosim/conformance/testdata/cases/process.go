package main

import (
	"errors"
	"fmt"
	"os"
	"os/signal"
	"os/user"
	"runtime"
	"strings"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// rawCall makes a system call as a library that was translated from C does. An argument is an int, a string or an
// unsafe.Pointer.
func rawCall(number uintptr, args ...any) (int, error) {
	var words [6]uintptr
	var pinner runtime.Pinner
	defer pinner.Unpin()
	for i, arg := range args {
		if text, ok := arg.(string); ok {
			arg = unsafe.Pointer(must(syscall.BytePtrFromString(text)))
		}
		if pointer, ok := arg.(unsafe.Pointer); ok {
			pinner.Pin(pointer)
			words[i] = uintptr(pointer)
		} else {
			words[i] = uintptr(arg.(int))
		}
	}
	result, _, errno := syscall.Syscall6(number, words[0], words[1], words[2], words[3], words[4], words[5])
	if errno != 0 {
		return int(result), errno
	}
	return int(result), nil
}

// unusedPID is beyond the kernel's limit.
const unusedPID = 1 << 23

func init() {
	cases["CPUs"] = func() { fmt.Printf("NumCPU %d, GOMAXPROCS %d\n", runtime.NumCPU(), runtime.GOMAXPROCS(0)) }

	cases["finalizers"] = func() {
		finalized := make(chan bool, 1)
		runtime.SetFinalizer(new([64]byte), func(*[64]byte) { finalized <- true })
		runtime.GC()
		time.Sleep(time.Second)
		fmt.Println(len(finalized), "ran")
	}

	cases["CPU time"] = func() {
		var usage unix.Rusage
		check(unix.Getrusage(unix.RUSAGE_SELF, &usage))
		fmt.Println(time.Duration(usage.Utime.Nano() + usage.Stime.Nano()))
	}

	cases["process IDs"] = func() {
		show("all routes agree", unix.Getpid() == os.Getpid(), must(rawCall(unix.SYS_GETPID)) == os.Getpid())
		show("on the parent too", unix.Getppid() == os.Getppid())
		show("group", must(unix.Getpgid(os.Getpid())) == must(unix.Getpgid(0)), errorOf(unix.Getpgid(unusedPID)))
		show("session", errorOf(unix.Getsid(0)))
		show("signal 0", unix.Kill(unix.Getpid(), 0), unix.Kill(unix.Getppid(), 0), unix.Kill(unusedPID, 0))
		show("through package os", must(os.FindProcess(unusedPID)).Signal(syscall.Signal(0)))
		show("no children", errorOf(unix.Wait4(-1, nil, 0, nil)), unix.Waitid(unix.P_ALL, 0, nil, unix.WEXITED, nil))
	}

	cases["user IDs"] = func() {
		var dir unix.Stat_t
		check(unix.Stat(".", &dir))
		uid, _, _ := unix.Getresuid()
		gid, _, _ := unix.Getresgid()
		show("owns its directory", unix.Geteuid() == int(dir.Uid))
		show("all routes agree", os.Getuid() == uid, os.Getgid() == gid, unix.Getegid() == gid)
		show("groups", errorOf(os.Getgroups()))
	}

	cases["the user"] = func() {
		me := must(user.Current())
		fmt.Println(me.Username, must(user.LookupGroupId(me.Gid)).Name, me.HomeDir)
	}

	cases["the distribution"] = func() {
		release := must(os.ReadFile("/etc/lsb-release"))
		show(strings.TrimSpace(string(release)), errorOf(os.Stat("/etc/machine-id")))
	}

	cases["resource limits"] = func() {
		var files unix.Rlimit
		check(unix.Getrlimit(unix.RLIMIT_NOFILE, &files))
		check(unix.Setrlimit(unix.RLIMIT_NOFILE, &unix.Rlimit{}))
		fmt.Println(files, errorOf(os.ReadFile("/proc/self/io")))
	}

	cases["signals to itself"] = func() {
		signals := make(chan os.Signal, 1)
		signal.Notify(signals, unix.SIGUSR1)
		show("kill", unix.Kill(unix.Getpid(), unix.SIGUSR1), <-signals)
		show("tgkill", unix.Tgkill(unix.Getpid(), unix.Gettid(), unix.SIGUSR1), <-signals)
		show("tkill", errorOf(rawCall(unix.SYS_TKILL, unix.Gettid(), int(unix.SIGUSR1))), <-signals)
		show("no such signal", unix.Kill(unix.Getpid(), 99))
		show("sigaction", errorOf(rawCall(unix.SYS_RT_SIGACTION, int(unix.SIGUSR1), unsafe.Pointer(new([4]uint64)), 0, 8)))
	}

	cases["exit"] = func() {
		fmt.Println("before")
		unix.Exit(0)
		fmt.Println("after")
	}

	cases["scheduling"] = func() {
		runtime.LockOSThread()
		var allowed unix.CPUSet
		check(unix.SchedGetaffinity(0, &allowed))
		show("affinity", allowed.Count() == runtime.NumCPU(), unix.SchedSetaffinity(0, &allowed))
		cpu := uint32(1 << 20)
		must(rawCall(unix.SYS_GETCPU, unsafe.Pointer(&cpu)))
		show("on an allowed CPU", allowed.IsSet(int(cpu)))
		show("yield", errorOf(rawCall(unix.SYS_SCHED_YIELD)))
		niceness := 20 - must(unix.Getpriority(unix.PRIO_PROCESS, 0))
		show("priorities", unix.Setpriority(unix.PRIO_PROCESS, 0, niceness), errorOf(rawCall(unix.SYS_IOPRIO_SET, 1, 0, 0)))
	}

	cases["settings of the process"] = func() {
		runtime.LockOSThread()
		var limit unix.Rlimit
		must(rawCall(unix.SYS_SETRLIMIT, unix.RLIMIT_NOFILE, unsafe.Pointer(&unix.Rlimit{Cur: 100, Max: 200})))
		check(unix.Prlimit(os.Getpid(), unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: 150, Max: 200}, &limit))
		show("old limit", limit)
		must(rawCall(unix.SYS_GETRLIMIT, unix.RLIMIT_NOFILE, unsafe.Pointer(&limit)))
		show("new limit", limit)
		show("bad limits", unix.Setrlimit(unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: 2, Max: 1}), unix.Getrlimit(99, &limit))
		unix.Umask(0o077)
		show("umask", must(must(os.Create("file")).Stat()).Mode(), syscall.Umask(0))
		var name [16]byte
		must(rawCall(unix.SYS_PRCTL, unix.PR_SET_NAME, "store"))
		must(rawCall(unix.SYS_PRCTL, unix.PR_GET_NAME, unsafe.Pointer(&name)))
		show("name", unix.ByteSliceToString(name[:]))
	}

	cases["results of raw calls"] = func() {
		memory := must(unix.Mmap(-1, 0, 2*page, unix.PROT_READ, unix.MAP_PRIVATE|unix.MAP_ANON))
		_, second, errno := unix.Syscall6(unix.SYS_MREMAP, uintptr(unsafe.Pointer(&memory[0])), uintptr(2*page), uintptr(page), 0, 0, 0)
		show("success", second, errno)
		first, second, errno := unix.Syscall(unix.SYS_CLOSE, 999, 0, 7)
		show("failure", int(first), second, errno)
		show("unknown call", errorOf(rawCall(9999)))
		show("random bytes", must(unix.Getrandom(make([]byte, 16), 0)))
	}

	cases["resident pages"] = func() {
		memory := must(unix.Mmap(-1, 0, page, unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANON))
		memory[0] = 1
		var pages [2]byte
		must(rawCall(unix.SYS_MINCORE, unsafe.Pointer(&memory[0]), 1, unsafe.Pointer(&pages)))
		show("mincore", pages)
	}

	cases["the machine"] = func() {
		var name unix.Utsname
		check(unix.Uname(&name))
		show("uname", unix.ByteSliceToString(name.Sysname[:]), unix.ByteSliceToString(name.Machine[:]))
		var info unix.Sysinfo_t
		check(unix.Sysinfo(&info))
		show("page size", page)
		show("sysinfo", info.Totalram > info.Freeram, info.Uptime > 0)
		fields := func(path string) []string { return strings.Fields(string(must(os.ReadFile(path)))) }
		for _, file := range []string{"meminfo", "cpuinfo", "stat", "version", "self/status", "self/limits", "net/dev"} {
			show(file+" begins with", fields("/proc/" + file)[0])
		}
		for _, file := range []string{"loadavg", "uptime", "self/stat", "self/statm"} {
			show(file+" has fields", len(fields("/proc/"+file)))
		}
		show("self", must(os.Readlink("/proc/self")) == fmt.Sprint(os.Getpid()))
		show("own directory", errorOf(os.ReadDir(fmt.Sprint("/proc/", os.Getpid(), "/fd"))))
		show("another directory", errorOf(os.Stat(fmt.Sprint("/proc/", unusedPID))))
		show("executable", errorOf(os.Open(must(os.Executable()))))
	}

	cases["calls that burden the machine"] = func() {
		check(unix.Setrlimit(unix.RLIMIT_MEMLOCK, &unix.Rlimit{}))
		memory := make([]byte, 1<<20)
		unix.Sync()
		show("errors", errors.Join(unix.Mlock(memory), unix.Munlock(memory), unix.Mlockall(unix.MCL_CURRENT), unix.Munlockall()))
	}

	cases["extended attributes"] = func() {
		showCommonError(unix.SYS_SETXATTR, unix.SYS_LSETXATTR, unix.SYS_FSETXATTR, unix.SYS_GETXATTR, unix.SYS_LGETXATTR,
			unix.SYS_FGETXATTR, unix.SYS_LISTXATTR, unix.SYS_LLISTXATTR, unix.SYS_FLISTXATTR, unix.SYS_REMOVEXATTR,
			unix.SYS_LREMOVEXATTR, unix.SYS_FREMOVEXATTR)
	}

	cases["optional kernel features"] = func() {
		showCommonError(unix.SYS_FANOTIFY_INIT, unix.SYS_IO_SETUP,
			unix.SYS_IO_URING_SETUP, unix.SYS_MBIND, unix.SYS_GET_MEMPOLICY, unix.SYS_SET_MEMPOLICY, unix.SYS_MEMFD_CREATE,
			unix.SYS_USERFAULTFD, unix.SYS_MEMBARRIER, unix.SYS_PERF_EVENT_OPEN, unix.SYS_BPF, unix.SYS_SECCOMP,
			unix.SYS_LANDLOCK_CREATE_RULESET, unix.SYS_ADD_KEY, unix.SYS_KEYCTL, unix.SYS_QUOTACTL,
			unix.SYS_NAME_TO_HANDLE_AT, unix.SYS_PIDFD_OPEN, unix.SYS_STATX, unix.SYS_OPENAT2, unix.SYS_SPLICE)
	}
}

// showCommonError makes calls without arguments, and prints each error that differs from the one before.
func showCommonError(numbers ...uintptr) {
	var previous error
	for _, number := range numbers {
		if _, err := rawCall(number); err != previous || err == nil {
			fmt.Println(err)
			previous = err
		}
	}
}
