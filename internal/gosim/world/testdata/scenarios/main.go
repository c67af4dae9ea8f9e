// Command scenarios holds the tests of package world, which can run only in a program that has the overlay.
//
//	scenarios list
//	scenarios drive NAME SEED DIR
//	scenarios node ROLE ARGS...
//
// A scenario fails by exiting with a message. What it prints, and the world's digest, must depend only on the seed.
package main

import (
	"fmt"
	"log"
	"maps"
	"os"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"time"

	"senkei/internal/gosim/trace"
	"senkei/internal/gosim/world"
)

var (
	scenarios = map[string]func(){}
	roles     = map[string]func(args []string){}
	probes    = map[string]trace.Probe{} // by scenario

	w *world.World
)

func main() {
	switch os.Args[1] {
	case "list":
		fmt.Println(strings.Join(slices.Sorted(maps.Keys(scenarios)), "\n"))
	case "node":
		roles[os.Args[2]](os.Args[3:])
	case "drive":
		seed := must(strconv.ParseUint(os.Args[3], 10, 64))
		w = must(world.New(world.Config{
			Seed: seed, Dir: os.Args[4], Inputs: userInputs(), StuckAfter: 2 * time.Second, MemoryMiB: 256,
			Probe: probes[os.Args[2]],
		}))
		time.AfterFunc(time.Hour, func() { log.Fatal("the scenario hangs") })
		scenarios[os.Args[2]]()
		fmt.Println(w.Digest())
		check(w.Close())
	}
}

func check(err error) {
	if err != nil {
		log.Fatalf("%v\n%s", err, debug.Stack())
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}

func expect(ok bool, saw ...any) {
	if !ok {
		check(fmt.Errorf("unexpected: %v", saw))
	}
}

func equal[T comparable](got, want T) {
	if got != want {
		check(fmt.Errorf("got %v, want %v", got, want))
	}
}

func host(name string) *world.Host { return must(w.AddHost(name)) }

func start(h *world.Host, role string, args ...string) *world.Process {
	return must(h.Start(world.Command{Path: must(os.Executable()), Args: append([]string{"scenarios", "node", role}, args...)}))
}

// output runs a role to its end, and returns what it printed.
func output(h *world.Host, role string, args ...string) string {
	before := len(h.Log())
	p := start(h, role, args...)
	<-p.Done()
	text := joined(h.Log()[before:])
	expect(p.Err() == nil && w.Err() == nil, p.Err(), w.Err(), text)
	return text
}

func joined(lines []world.LogLine) string {
	var texts []string
	for _, line := range lines {
		texts = append(texts, line.Text)
	}
	return strings.Join(texts, "\n")
}

// varies expects a role to print something else in each of two runs, and prints both.
func varies(role string) {
	h := host(role)
	first, second := output(h, role), output(h, role)
	expect(first != second, first)
	fmt.Println(first, second)
}

// plainProgram returns the path of a Go program that lacks the overlay.
func plainProgram() string { return os.Getenv("PLAIN_PROGRAM") }
