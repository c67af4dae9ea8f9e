// Package gostack reads the tracebacks of Go programs, and tells a program's own code from the libraries below it.
package gostack

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Frame is one call on a stack.
type Frame struct {
	Function string `json:"function"` // with its import path, as in "example.com/store.(*Log).append"
	File     string `json:"file"`
	Line     int    `json:"line"`
}

// Stack lists calls, the innermost first.
type Stack []Frame

// Goroutine is one entry of a traceback.
type Goroutine struct {
	ID      int
	State   string // such as "chan receive"
	Stack   Stack
	Creator Frame // the go statement; zero for the main goroutine
}

// WaitsForIO reports whether g is blocked on a socket or a pipe.
func (g Goroutine) WaitsForIO() bool { return g.State == "IO wait" }

// WaitsToSend reports whether g is blocked in a send on a channel, outside a select.
func (g Goroutine) WaitsToSend() bool { return strings.HasPrefix(g.State, "chan send") }

// WaitsForMutex reports whether g is blocked on a sync.Mutex or a sync.RWMutex.
func (g Goroutine) WaitsForMutex() bool {
	return strings.HasPrefix(g.State, "sync.Mutex.") || strings.HasPrefix(g.State, "sync.RWMutex.")
}

// Parse returns the goroutines in a traceback, and skips all other text. The first may lack its header:
//
//	goroutine 7 [chan receive, 2 minutes]:
//	main.(*store).compact(0xc000012345)
//		example.com/store/compact.go:41 +0x1d
//	created by main.main in goroutine 1
//		example.com/store/main.go:12 +0x25
func Parse(text string) []Goroutine {
	var all []Goroutine
	previous := ""
	for line := range strings.Lines(text) {
		line = strings.TrimRight(line, "\r\n")
		if g, ok := parseHeader(line); ok {
			all = append(all, g)
		}
		call, isCreator := strings.CutPrefix(previous, "created by ")
		previous = line
		frame, ok := parseFrame(call, line)
		if !ok {
			continue
		}
		if len(all) == 0 {
			all = append(all, Goroutine{})
		}
		if g := &all[len(all)-1]; isCreator {
			g.Creator = frame
		} else {
			g.Stack = append(g.Stack, frame)
		}
	}
	return all
}

func parseHeader(line string) (Goroutine, bool) {
	rest, isHeader := strings.CutPrefix(line, "goroutine ")
	if !isHeader {
		return Goroutine{}, false
	}
	number, rest, _ := strings.Cut(rest, " ")
	_, state, _ := strings.Cut(rest, "[")
	end := strings.IndexAny(state, ",]")
	id, err := strconv.Atoi(number)
	if err != nil || end < 0 {
		return Goroutine{}, false
	}
	return Goroutine{ID: id, State: state[:end]}, true
}

func parseFrame(call, place string) (Frame, bool) {
	place, isIndented := strings.CutPrefix(place, "\t")
	colon := strings.LastIndex(place, ":")
	if !isIndented || colon < 0 {
		return Frame{}, false
	}
	number, _, _ := strings.Cut(place[colon+1:], " ")
	line, err := strconv.Atoi(number)
	function, _, _ := strings.Cut(call, " in goroutine ")
	if arguments := strings.LastIndex(function, "("); arguments > 0 && strings.HasSuffix(function, ")") {
		function = function[:arguments]
	}
	isName := function != "" && !strings.ContainsAny(function, " \t")
	return Frame{Function: function, File: place[:colon], Line: line}, err == nil && isName
}

// standardRoots are the first elements of the standard library's import paths.
var standardRoots = strings.Fields(`archive bufio bytes cmp compress container context crypto database debug embed
	encoding errors expvar flag fmt go hash html image index internal io iter log maps math mime net os path plugin
	reflect regexp runtime slices sort strconv strings structs sync syscall testing text time unicode unique uuid
	vendor weak`)

// IsStandard reports whether f is in the standard library, or in golang.org/x/sys, which stands in for a part of it.
func (f Frame) IsStandard() bool {
	// The closure of an inlined function is named after the caller. Only its file tells, if the path is trimmed.
	if dir, _, _ := strings.Cut(f.File, "/"); slices.Contains(standardRoots, dir) {
		return true
	}
	root, _, isNested := strings.Cut(f.Function, "/")
	if !isNested {
		root, _, _ = strings.Cut(root, ".")
	}
	return root == "panic" || slices.Contains(standardRoots, root) || strings.HasPrefix(f.Function, "golang.org/x/sys")
}

// commonLibraries holds the beginnings of the import paths of widely used transports, loggers and metrics.
var commonLibraries = strings.Fields(`golang.org/x/ google.golang.org/ github.com/grpc-ecosystem/ github.com/soheilhy/cmux
	go.uber.org/zap github.com/rs/zerolog github.com/sirupsen/logrus github.com/hashicorp/go-hclog
	go.opentelemetry.io/ go.opencensus.io/ github.com/prometheus/client_golang
	github.com/armon/go-metrics github.com/hashicorp/go-metrics github.com/hashicorp/go-msgpack`)

// IsOwn reports whether f is in the program's own code. That includes libraries such as its Raft or its storage engine.
func (f Frame) IsOwn() bool {
	isCommon := slices.ContainsFunc(commonLibraries, func(prefix string) bool { return strings.HasPrefix(f.Function, prefix) })
	return f.Function != "" && !isCommon && !f.IsStandard()
}

// Name returns the function's name with the last element of its import path, apart from a major version.
func (f Frame) Name() string {
	dir, name := path.Split(f.Function)
	pkg, function, _ := strings.Cut(name, ".")
	if _, err := strconv.Atoi(strings.TrimPrefix(pkg, "v")); err == nil && dir != "" {
		return path.Base(dir) + "." + function
	}
	return name
}

// closureSuffix matches the numbers of a function literal, which change when another is added before it.
var closureSuffix = regexp.MustCompile(`(\.(func|gowrap|deferwrap)?\d+|-range\d+|\[\.\.\.\])+$`)

// DeclaredName is like [Frame.Name], but gives a function literal the name of the function around it.
func (f Frame) DeclaredName() string { return closureSuffix.ReplaceAllString(f.Name(), "") }

// sharedHosts hold the modules of many owners.
var sharedHosts = []string{"github.com", "gitlab.com", "bitbucket.org", "codeberg.org", "gitee.com", "git.sr.ht", "gopkg.in"}

// Owner returns the part of an import path or a trimmed file name that names its owner, such as go.etcd.io or
// github.com/nats-io.
func Owner(importPath string) string {
	host, rest, _ := strings.Cut(importPath, "/")
	if !slices.Contains(sharedHosts, host) {
		return host
	}
	account, _, _ := strings.Cut(rest, "/")
	return host + "/" + account
}

// Place returns the file and the line.
func (f Frame) Place() string { return fmt.Sprintf("%s:%d", f.File, f.Line) }

// Describe returns the function's [Frame.Name] and its place, as in "store.(*Log).append (example.com/store/log.go:41)".
func (f Frame) Describe() string { return f.describeAs(f.Name()) }

// DescribeInFull is like [Frame.Describe], but gives the function its whole import path.
func (f Frame) DescribeInFull() string { return f.describeAs(f.Function) }

func (f Frame) describeAs(name string) string { return name + " (" + f.Place() + ")" }

// Own returns the frames of the program's own code.
func (s Stack) Own() Stack {
	return slices.DeleteFunc(slices.Clone(s), func(f Frame) bool { return !f.IsOwn() })
}

// panicHelper matches the functions that panic or exit on behalf of their callers.
var panicHelper = regexp.MustCompile(`(?i)\._?(must\d?|check(err)?|(assert|panic|fatal)\w*)$`)

// Failing returns the own frames of a stack that panics or exits, from the function that decided to do so.
func (s Stack) Failing() Stack {
	for i, f := range slices.Backward(s) {
		if f.Function == "panic" { // the frames further in only passed on an earlier panic
			s = s[i:]
			break
		}
	}

	own := s.Own()
	for len(own) > 0 && panicHelper.MatchString(own[0].DeclaredName()) {
		own = own[1:]
	}
	return own
}

// Has reports whether the named function is on the stack.
func (s Stack) Has(function string) bool {
	return slices.ContainsFunc(s, func(f Frame) bool { return f.Function == function })
}
