// Package testprocess runs the tests of one package side by side, each in a process of its own.
//
// It is for packages whose tests mostly wait for real nodes, but cannot call t.Parallel because they change the
// working directory, the environment or other state of their process. Each process also has its own scope (see
// package testscope), so that no test heals the cluster of another.
package testprocess

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"senkei/internal/base/testscope"
)

// Run is a replacement for m.Run in TestMain. It runs one more test at a time than the flag -parallel allows, because
// some of them wait, and prints each test's output when that test ends.
//
// It simply calls m.Run with -short, which leaves little waiting, and with -run, so that a single test can be debugged.
func Run(m *testing.M) int {
	flag.Parse()
	if !shouldSplit() {
		return m.Run()
	}
	names, err := listTests()
	if err != nil {
		fmt.Fprintln(os.Stderr, "list the tests:", err)
		return 1
	}
	if len(names) == 0 {
		return m.Run()
	}

	passed := runEach(names[1:])

	// This process runs one test itself, and does so last, because m.Run then reports the coverage of all processes.
	_ = flag.Set("test.run", "^"+names[0]+"$") // it takes any string
	code := m.Run()
	if code == 0 && !passed {
		fmt.Println("FAIL")
		return 1
	}
	return code
}

// shouldSplit reports whether the flags ask for all tests, and allow several processes.
func shouldSplit() bool {
	if testing.Short() {
		return false
	}
	isSet := func(name string) bool { return testFlag(name) != "" }
	selectsWork := slices.ContainsFunc([]string{"run", "list", "bench", "fuzz"}, isSet)

	// These files describe one process. The go command asks for the first one if it may cache the result, to learn
	// which files the tests read. It does not with -count=1.
	recordsProcess := slices.ContainsFunc([]string{"testlogfile", "cpuprofile", "memprofile", "trace"}, isSet)
	return !selectsWork && !recordsProcess
}

func testFlag(name string) string { return flag.Lookup("test." + name).Value.String() }

// listTests returns the names of this binary's tests, examples and fuzz targets.
func listTests() ([]string, error) {
	output, err := self("-test.list=^(Test|Example|Fuzz)").Output()
	return strings.Fields(string(output)), err
}

// verdictLine matches the lines with which a test binary sums up its run. The go command's flag -json adds the marker.
var verdictLine = regexp.MustCompile(`(?m)^\x16?(PASS|FAIL|coverage: .*)\n`)

// runEach runs each named test in a child process, and reports whether all of them passed.
func runEach(names []string) bool {
	parallel, _ := strconv.Atoi(testFlag("parallel")) // it is an integer flag
	slots := make(chan struct{}, parallel+1)
	var running sync.WaitGroup
	var mu sync.Mutex // guards passed, and keeps the output of each test together
	passed := true

	for _, name := range names {
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()

			// Of two equal flags, the later one counts.
			args := append(slices.Clone(os.Args[1:]), "-test.run=^"+name+"$", "-test.coverprofile=")
			output, err := self(args...).CombinedOutput()

			mu.Lock()
			defer mu.Unlock()
			fmt.Printf("%s", verdictLine.ReplaceAll(output, nil))
			if err != nil {
				fmt.Printf("the process of %s failed: %v\n", name, err)
				passed = false
			}
		})
	}
	running.Wait()
	return passed
}

// self returns a command that starts this test binary in a new scope.
func self(args ...string) *exec.Cmd {
	cmd := exec.Command(os.Args[0], args...)
	cmd.Env = slices.DeleteFunc(os.Environ(), func(setting string) bool {
		return strings.HasPrefix(setting, testscope.Variable+"=")
	})
	return cmd
}
