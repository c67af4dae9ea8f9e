package main

import (
	"os"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

func readClock(clock int32) time.Duration {
	var now unix.Timespec
	check(unix.ClockGettime(clock, &now))
	return time.Duration(now.Nano())
}

func isNow(seconds int64) bool { return time.Since(time.Unix(seconds, 0)).Abs() < 2*time.Minute }

// sleepFully repeats a sleep that a signal of Go's runtime has interrupted.
func sleepFully(sleep func() error) error {
	for {
		if err := sleep(); err != unix.EINTR {
			return err
		}
	}
}

func init() {
	cases["all wall clocks agree"] = func() {
		var viaSyscall syscall.Timeval
		check(syscall.Gettimeofday(&viaSyscall))
		var viaUnix unix.Timeval
		check(unix.Gettimeofday(&viaUnix))
		show("gettimeofday", isNow(viaSyscall.Sec), isNow(viaUnix.Sec))
		show("time", isNow(int64(must(syscall.Time(nil)))))
		show("clock_gettime", isNow(int64(readClock(unix.CLOCK_REALTIME).Seconds())))
		show("resolution", unix.ClockGetres(unix.CLOCK_REALTIME, new(unix.Timespec)))
		show("no such clock", unix.ClockGettime(99, new(unix.Timespec)))
	}

	cases["sleeping in the kernel"] = func() {
		const nap = 30 * time.Millisecond
		ticks := must(unix.Times(new(unix.Tms)))
		began := time.Now()
		check(sleepFully(func() error { return unix.Nanosleep(&unix.Timespec{Nsec: int64(nap)}, nil) }))
		show("for a time", time.Since(began) >= nap)
		end := readClock(unix.CLOCK_MONOTONIC) + nap
		deadline := unix.NsecToTimespec(int64(end))
		check(sleepFully(func() error { return unix.ClockNanosleep(unix.CLOCK_MONOTONIC, unix.TIMER_ABSTIME, &deadline, nil) }))
		show("until a time", readClock(unix.CLOCK_MONOTONIC) >= end, time.Since(began) < 2*time.Minute)
		show("ticks", must(unix.Times(new(unix.Tms))) > ticks)
		show("invalid", errorOf(rawCall(unix.SYS_NANOSLEEP, unsafe.Pointer(&unix.Timespec{Nsec: 1e9}))))
	}

	cases["watching the clock"] = func() {
		began := time.Now()
		check(os.WriteFile("file", []byte("data"), 0o644))
		show("a write takes time", time.Since(began) > 0)
		for time.Since(began) < 5*time.Millisecond {
		}
		for end := readClock(unix.CLOCK_MONOTONIC) + 5*time.Millisecond; readClock(unix.CLOCK_MONOTONIC) < end; {
		}
		began = time.Now()
		time.Sleep(time.Millisecond)
		show("a sleep is not short", time.Since(began) >= time.Millisecond)
	}
}
