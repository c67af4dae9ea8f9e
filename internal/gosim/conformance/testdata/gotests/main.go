// Command gotests runs tests of a package of Go's standard library, each in a simulated process of its own.
//
//	gotests GOROOT PACKAGE EXECUTABLE SKIP [PACKAGE.TEST...]
//
// It leaves out the first SKIP tests, and prints a line of JSON for each other. The named tests fail without being run.
// It stops after a test that the world refuses, because a world fails only once. Both it and the executable need the
// overlay.
package main

import (
	"encoding/json"
	"errors"
	"log"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"senkei/internal/gosim/world"
)

type result struct {
	Name    string
	Failed  bool
	Refusal string
	Log     string
}

func main() {
	goroot, pkg, executable := os.Args[1], os.Args[2], os.Args[3]
	skip := must(strconv.Atoi(os.Args[4]))
	w := must(world.New(world.Config{Seed: 1, Dir: must(os.Getwd())}))
	defer w.Close()
	host := must(w.AddHost("n1"))
	source := filepath.Join("src", pkg)
	for _, dir := range []string{source, "src/testdata", "lib/time"} {
		check(os.CopyFS(filepath.Join(host.Dir(), dir), os.DirFS(filepath.Join(goroot, dir))))
	}
	run := func(args ...string) result {
		return runProcess(w, host, world.Command{
			Path: executable, Args: append([]string{"/proc/self/exe", "-test.short"}, args...), Dir: source,
			Env: []string{"GOROOT=" + world.NodeDir, "PATH=/usr/bin:/bin"},
		})
	}

	list := run("-test.list=^Test")
	if list.Failed {
		log.Fatal("list the tests: ", list)
	}
	for _, name := range strings.Fields(list.Log)[skip:] {
		r := result{Failed: true}
		if !slices.Contains(os.Args[5:], pkg+"."+name) {
			r = run("-test.v", "-test.run=^"+name+"$")
		}
		r.Name = name
		check(json.NewEncoder(os.Stdout).Encode(r))
		if r.Refusal != "" {
			return
		}
	}
}

func runProcess(w *world.World, host *world.Host, command world.Command) result {
	before := len(host.Log())
	p := must(host.Start(command))
	var text strings.Builder
	select {
	case <-p.Done():
	case <-w.Failed():
	case <-time.After(2 * time.Minute):
		text.WriteString("the test hangs:\n" + p.Stacks())
	}
	p.Kill()
	for _, line := range host.Log()[before:] {
		text.WriteString(line.Text + "\n")
	}
	if unsupported, ok := errors.AsType[*world.Unsupported](w.Err()); ok {
		return result{Failed: true, Refusal: unsupported.What, Log: text.String() + unsupported.Stack}
	}
	check(w.Err())
	return result{Failed: p.Err() != nil, Log: text.String()}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}
