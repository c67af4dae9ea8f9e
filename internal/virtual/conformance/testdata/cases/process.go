package main

import (
	"fmt"
	"os"
	"runtime"
	"syscall"
)

func init() {
	cases["CPUs"] = func() { fmt.Printf("NumCPU %d, GOMAXPROCS %d\n", runtime.NumCPU(), runtime.GOMAXPROCS(0)) }

	cases["process IDs"] = func() {
		show("signal 0 to itself", syscall.Kill(os.Getpid(), 0))
	}
}
