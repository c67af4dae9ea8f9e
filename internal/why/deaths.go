package why

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"senkei/harness/record/facts"
	"senkei/internal/base/gostack"
	"senkei/internal/base/textfmt"
	"senkei/internal/gosim/trace"
)

// This file shows where a node died.

const (
	// exitMargin is how much earlier than the log the trace may date a death.
	exitMargin = 100 * time.Millisecond
	// startTime is how long after its start a process may still die of what it has read.
	startTime = 2 * time.Second

	mainGoroutine = 1
)

// crash is the first death of a node, as the log and the trace show it.
type crash struct {
	facts.Death
	exit  trace.Event   // zero if the trace does not have it
	start trace.Event   // of that process; likewise
	stack gostack.Stack // where it died
	// isAtStart is set if the process died within startTime, or on its main goroutine.
	isAtStart bool
	// hasTraceback is set if stack comes from the log. Otherwise it is that of the last traced event.
	hasTraceback bool
}

// isAboutDeath reports whether the failure is a death, or follows from one without an operation that shows it.
func (in *investigation) isAboutDeath() bool { return in.read == nil && len(in.facts.Deaths) > 0 }

// crashes returns the deaths of the run: those at the place in the verdict's signature first, and then the earliest.
func (in *investigation) crashes() (all []crash) {
	for _, death := range in.facts.Deaths {
		c := crash{Death: death}
		c.exit, _ = in.firstEvent(func(e trace.Event) bool {
			return e.Kind == trace.Exit && e.Node == string(death.Node) && e.At >= death.At-exitMargin
		})
		c.start, _ = in.firstEvent(func(e trace.Event) bool { return e.Kind == trace.Start && e.Process == c.exit.Process })

		// Without a traceback, as after log.Fatal, the last event is the writing of the last line.
		g := gostack.Goroutine{ID: int(c.exit.Goroutine), Stack: trimFatalLogger(in.code.stackOf(c.exit))}
		if goroutines := gostack.Parse(strings.Join(death.Trace, "\n")); len(goroutines) > 0 {
			g, c.hasTraceback = goroutines[0], true
		}
		c.stack = withoutWrappers(g.Stack.Failing())
		c.isAtStart = c.start.Kind != 0 && (g.ID == mainGoroutine || c.exit.At-c.start.At < startTime)

		all = append(all, c)
	}

	isSigned := func(c crash) bool {
		return len(c.stack) > 0 && c.stack[0].DeclaredName() == in.failure.Signature().Place
	}
	slices.SortStableFunc(all, func(a, b crash) int { return cmp.Or(trueFirst(isSigned(a), isSigned(b)), cmp.Compare(a.At, b.At)) })
	return all
}

// fatalName matches the functions that log a line and exit.
var fatalName = regexp.MustCompile(`(?i)\.fatal(f|ln|w)?$`)

// trimFatalLogger returns a stack from the caller of a function such as Fatalf on. The logger only reports the death.
func trimFatalLogger(stack gostack.Stack) gostack.Stack {
	for depth, f := range slices.Backward(stack) {
		if fatalName.MatchString(f.DeclaredName()) {
			return stack[depth+1:]
		}
	}
	return stack
}

// deathEvidence shows the stacks with which nodes died.
func (in *investigation) deathEvidence() evidence {
	ev := evidence{title: "Where nodes died", limit: shortList}
	for _, c := range in.crashes() {
		verb := "died here"
		if !c.hasTraceback {
			verb = "was last seen here, and died"
		}
		text := fmt.Sprintf("%s %s at %s: %s", c.Node, verb, facts.Seconds(cmp.Or(c.At, c.exit.At)), textfmt.Truncate(c.Line, logRunesMax))

		// A death does not open the diagnosis of a wrong answer.
		o := observation{text: text, calls: in.code.callChain(c.stack, otherCallsMax)}
		if in.isAboutDeath() {
			o.site = c.stack
		}
		ev.add(o)
	}
	return ev
}
