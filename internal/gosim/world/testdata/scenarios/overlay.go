package main

import (
	cryptorand "crypto/rand"
	"errors"
	"fmt"
	"io"
	"math/rand"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"reflect"
	"runtime"
	"runtime/debug"
	"runtime/pprof"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"

	"senkei/internal/gosim/world"
)

// Each change of the overlay has a scenario of the same name here.

var garbage []byte

func init() {
	scenarios["scheduler"] = func() { varies("race") }
	roles["race"] = func([]string) {
		var all sync.WaitGroup
		for i := range 20 {
			all.Go(func() { fmt.Print(i, " ") })
		}
		all.Wait()
	}

	scenarios["threads"] = func() { equal(output(host("n1"), "threads"), "1 1 1") }
	roles["threads"] = func([]string) {
		runtime.GOMAXPROCS(8)
		runtime.LockOSThread()
		time.Sleep(time.Second)
		runtime.GC()
		threads, _ := runtime.ThreadCreateProfile(nil)
		fmt.Println(runtime.GOMAXPROCS(0), runtime.NumCPU(), threads)
	}

	// The writer of a CPU profile blocks in the kernel, so the runtime starts a second thread while it holds a lock.
	scenarios["a node survives a CPU profile"] = func() { equal(output(host("n1"), "profile"), "survived") }
	roles["profile"] = func([]string) {
		check(pprof.StartCPUProfile(io.Discard))
		time.Sleep(time.Second)
		fmt.Println("survived")
	}

	scenarios["select"] = func() {
		// The driver's clock is exact, so both timers are due at once.
		const rounds = 100
		lowerWins := 0
		for range rounds {
			lower, higher := time.After(time.Second), time.After(time.Second)
			if reflect.ValueOf(lower).Pointer() > reflect.ValueOf(higher).Pointer() {
				lower, higher = higher, lower
			}
			select {
			case <-lower:
				lowerWins++
			case <-higher:
			case <-lower: // a channel may occur twice
				lowerWins++
			}
		}
		equal(lowerWins > rounds/4 && lowerWins < rounds*9/10, true)
	}

	scenarios["stacks"] = func() {
		growsStack := func() bool {
			grew := make(chan bool, 1)
			go func() {
				var local byte
				before := uintptr(unsafe.Pointer(&local))
				useLargeFrame(0)
				grew <- uintptr(unsafe.Pointer(&local)) != before
			}()
			return <-grew
		}
		growsStack()
		equal(growsStack(), false)
	}

	scenarios["pages"] = func() {
		// The driver has the same runtime as a node, and may look at /proc.
		_, err := os.Stat("/sys/kernel/mm/transparent_hugepage")
		mappings := string(must(os.ReadFile("/proc/self/smaps")))
		equal(strings.Contains(mappings, " hg"), err == nil)
	}

	scenarios["processes that start together read different times"] = func() {
		n1, n2 := host("n1"), host("n2")
		start(n1, "now")
		start(n2, "now")
		time.Sleep(time.Second)
		expect(joined(n1.Log()) != joined(n2.Log()), joined(n1.Log()))
	}
	roles["now"] = func([]string) { fmt.Println(time.Now().UnixNano()) }

	scenarios["spinning"] = func() { equal(output(host("n1"), "spin"), "done") }
	roles["spin"] = func([]string) {
		var done atomic.Bool
		time.AfterFunc(time.Second, func() { done.Store(true) })
		for !done.Load() {
			runtime.Gosched()
		}
		fmt.Println("done")
	}

	scenarios["locks"] = func() { equal(output(host("n1"), "check-then-act"), "lost updates: true") }
	roles["check-then-act"] = func([]string) {
		var mu sync.Mutex
		var all sync.WaitGroup
		counter := 0
		for range 2 {
			all.Go(func() {
				for range 5000 {
					mu.Lock()
					seen := counter
					mu.Unlock()
					mu.Lock()
					counter = seen + 1
					mu.Unlock()
				}
			})
		}
		all.Wait()
		fmt.Println("lost updates:", counter < 10000)
	}

	scenarios["randomness"] = func() {
		for _, source := range []string{"math", "crypto", "urandom", "maps", "select"} {
			varies(source)
		}
	}
	roles["math"] = func([]string) { fmt.Println(rand.Int63()) }
	roles["crypto"] = func([]string) { fmt.Println(cryptorand.Text()) }
	roles["urandom"] = func([]string) { fmt.Println(must(io.ReadAll(io.LimitReader(must(os.Open("/dev/urandom")), 8)))) }
	roles["maps"] = func([]string) {
		byPointer := map[*int]bool{}
		for i := range 50 {
			byPointer[&i] = true
		}
		for key := range byPointer {
			fmt.Print(*key, " ")
		}
	}
	roles["select"] = func([]string) {
		ready := make(chan int)
		close(ready)
		for range 50 {
			select {
			case <-ready:
				fmt.Print("a")
			case <-ready:
				fmt.Print("b")
			}
		}
	}

	scenarios["collector"] = func() {
		equal(output(host("n1"), "collect"), "collected: true, pooled: true, finalized: false, interrupted: false")
	}
	roles["collect"] = func([]string) {
		var pool sync.Pool
		pool.Put(new(int))
		finalized, interrupted := false, false
		runtime.SetFinalizer(new([64]byte), func(*[64]byte) { finalized = true })
		runtime.AddCleanup(new([64]byte), func(int) { finalized = true }, 0)
		go func() { interrupted = true }()
		for range 4000 {
			garbage = make([]byte, 64<<10)
		}
		wasInterrupted := interrupted
		time.Sleep(time.Second)
		var stats runtime.MemStats
		runtime.ReadMemStats(&stats)
		fmt.Printf("collected: %t, pooled: %t, finalized: %t, interrupted: %t\n",
			stats.NumGC > 2, pool.Get() != nil, finalized, wasInterrupted)
	}

	scenarios["clock"] = func() {
		h := host("n1")
		time.AfterFunc(time.Second, func() { h.JumpClock(-time.Hour) })
		equal(output(h, "sleep"), "wall -59m50s, monotonic 10s")
	}
	roles["sleep"] = func([]string) {
		began := time.Now()
		time.Sleep(10 * time.Second)
		wall := time.Now().Round(0).Sub(began.Round(0))
		fmt.Printf("wall %s, monotonic %s\n", wall.Round(time.Second), time.Since(began).Round(time.Second))
	}

	scenarios["panics"] = func() {
		h := host("n1")
		p := start(h, "panic")
		<-p.Done()
		equal(p.Err().Error(), "exit status 2")
		equal(joined(h.Log()[:2]), "last words\npanic: boom")
		equal(h.Log()[1].At.Truncate(100*time.Millisecond), 3*time.Second)
	}
	roles["panic"] = func([]string) {
		fmt.Println("last words")
		time.Sleep(3 * time.Second)
		panic("boom")
	}

	scenarios["syscalls"] = func() {
		equal(output(host("n1"), "identify"), "n1 4194306 2027-01-01 true")
		expectRefusal("pass-descriptor", "sending descriptors or credentials over a socket")
	}
	roles["identify"] = func([]string) {
		check(os.WriteFile("file", nil, 0o644))
		_, err := os.ReadFile("/proc/self/maps")
		modified := must(os.Stat(world.NodeDir + "/file")).ModTime()
		fmt.Println(must(os.Hostname()), os.Getpid(), modified.Format(time.DateOnly), errors.Is(err, os.ErrNotExist))
	}
	roles["pass-descriptor"] = func([]string) {
		pair := must(syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM, 0))
		_ = syscall.Sendmsg(pair[0], nil, syscall.UnixRights(0), nil, 0)
	}

	scenarios["poller"] = func() {
		start(host("n1"), "echo")
		conn := must(net.Dial("tcp", "n1:7"))
		check(conn.SetReadDeadline(time.Now().Add(time.Minute)))
		_, err := conn.Read(make([]byte, 1))
		expect(errors.Is(err, os.ErrDeadlineExceeded), err)
		equal(w.Now().Round(time.Second), time.Minute)
	}

	scenarios["interfaces"] = func() { equal(output(host("n1"), "interfaces"), "lo [127.0.0.1/8]\neth0 [10.0.0.2/16]") }
	roles["interfaces"] = func([]string) {
		for _, i := range must(net.Interfaces()) {
			fmt.Println(i.Name, must(i.Addrs()))
		}
	}

	scenarios["signals"] = func() {
		h := host("n1")
		p := start(h, "graceful")
		p.Signal(syscall.SIGHUP)
		time.Sleep(time.Second)
		equal(joined(h.Log()), "hangup")
		p.Signal(syscall.SIGTERM)
		<-p.Done()
		equal(p.Err().Error(), "signal: terminated")
	}
	roles["graceful"] = func([]string) {
		signals := make(chan os.Signal, 1)
		signal.Notify(signals, syscall.SIGHUP)
		for s := range signals {
			fmt.Println(s)
		}
	}

	scenarios["a program can die of a signal that it had caught"] = func() {
		p := start(host("n1"), "resign")
		<-p.Done()
		equal(p.Err().Error(), "signal: terminated")
	}
	roles["resign"] = func([]string) {
		signal.Notify(make(chan os.Signal, 1), syscall.SIGTERM)
		var usualEffect [4]uint64 // a struct sigaction
		syscall.RawSyscall6(syscall.SYS_RT_SIGACTION, uintptr(syscall.SIGTERM), uintptr(unsafe.Pointer(&usualEffect)), 0, 8, 0, 0)
		check(syscall.Kill(os.Getpid(), syscall.SIGTERM))
		time.Sleep(time.Second)
	}

	scenarios["watchdog"] = func() { expectRefusal("loop", "a loop that never blocks") }
	scenarios["a loop of tiny sleeps lets time pass"] = func() { output(host("n1"), "doze") }
	roles["doze"] = func([]string) {
		for began := time.Now(); time.Since(began) < 200*time.Millisecond; {
			time.Sleep(time.Nanosecond)
		}
	}
	roles["loop"] = func([]string) {
		var done atomic.Bool
		for !done.Load() {
		}
	}

	scenarios["watching"] = func() { equal(output(host("n1"), "watch", "300ms"), "300ms") }
	scenarios["watching the clock without end is refused"] = func() {
		expectRefusal("watch", "a loop that never blocks", "1000h")
	}
	roles["watch"] = func(args []string) {
		began := time.Now()
		for end := began.Add(must(time.ParseDuration(args[0]))); time.Now().Before(end); {
		}
		fmt.Println(time.Since(began).Round(10 * time.Millisecond))
	}

	scenarios["garbage"] = func() { equal(output(host("n1"), "litter"), "collected: true") }
	roles["litter"] = func([]string) {
		debug.SetGCPercent(-1)
		for range 2 {
			garbage = make([]byte, 600<<20)
		}
		var stats runtime.MemStats
		runtime.ReadMemStats(&stats)
		fmt.Println("collected:", stats.NumGC > 0)
	}

	scenarios["children"] = func() { expectRefusal("fork", "a child process") }
	roles["fork"] = func([]string) { _ = exec.Command("/bin/true").Run() }
}

func expectRefusal(role, what string, args ...string) {
	h := host(role)
	start(h, role, args...)
	<-w.Failed()
	var unsupported *world.Unsupported
	expect(errors.As(w.Err(), &unsupported), w.Err())
	expect(strings.HasPrefix(unsupported.What, what), unsupported.What)
	expect(strings.Contains(unsupported.Place, "testdata/scenarios/"), unsupported.Place, unsupported.Stack)
	equal(joined(h.Log()), "")
}

//go:noinline
func useLargeFrame(i int) byte {
	var frame [20 << 10]byte
	frame[i] = 1
	return frame[i/2]
}
