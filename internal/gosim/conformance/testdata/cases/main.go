// Command cases holds the cases of the conformance suite.
//
//	cases list
//	cases run NAME
//	cases simulate NAME SEED FILE
//
// The last form needs the overlay. It starts the second form in a simulated node, and prints the node's log. It
// writes the names of the node's system calls to the file.
package main

import (
	"errors"
	"fmt"
	"log"
	"maps"
	"os"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"senkei/internal/gosim/world"
)

// cases holds the cases by name. Each starts in an empty working directory, and prints what it observes. Its output on
// Linux must not depend on the user or the load, nor on more of the machine than its architecture and page size.
var cases = map[string]func(){}

// page is the size of the kernel's pages.
var page = os.Getpagesize()

func main() {
	log.SetFlags(0)
	switch os.Args[1] {
	case "list":
		fmt.Println(strings.Join(slices.Sorted(maps.Keys(cases)), "\n"))
	case "run":
		cases[os.Args[2]]()
	case "simulate":
		simulate(os.Args[2], must(strconv.ParseUint(os.Args[3], 10, 64)), os.Args[4])
	}
}

func simulate(name string, seed uint64, syscallsFile string) {
	w := must(world.New(world.Config{Seed: seed, Dir: must(os.Getwd())}))
	host := must(w.AddHost("n1"))
	must(host.UseFaultyDisk())
	node := must(host.Start(world.Command{Path: must(os.Executable()), Args: []string{"cases", "run", name}}))
	select {
	case <-node.Done():
	case <-w.Failed():
	case <-time.After(time.Hour):
		fmt.Println("the case hangs:", node.Stacks())
	}
	check(w.Close())
	check(os.WriteFile(syscallsFile, []byte(strings.Join(node.Syscalls(), "\n")), 0o644))
	for _, line := range host.Log() {
		fmt.Println(line.Text)
	}
	if err := errors.Join(w.Err(), node.Err()); err != nil {
		log.Fatal(err)
	}
}

// show prints an observation. It reduces an error to its errno, if it has one, because paths and ports vary.
func show(label string, values ...any) {
	for i, value := range values {
		err, _ := value.(error)
		if errno, ok := errors.AsType[syscall.Errno](err); ok {
			values[i] = errno
		}
	}
	fmt.Print(label, ": ", fmt.Sprintln(values...))
}

// errorOf returns the error of a call with two results.
func errorOf[T any](_ T, err error) error { return err }

func check(err error) {
	if err != nil {
		log.Fatalf("%v\n%s", err, debug.Stack())
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}
