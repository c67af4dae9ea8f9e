package explore

import (
	"context"
	"errors"
	"fmt"
	"math"
)

// Options configures an exploration and sets its limits.
type Options struct {
	Depth   int // the maximum number of actions in an execution, at least 1
	Nodes   int // the number of servers, 2 to NodesMax
	Terms   int // how many terms there may be beyond the first, 0 to TermsMax
	Entries int // how many entries clients may propose, 0 to EntriesMax
	States  int // stop after this many distinct states; 0 means no limit
	// MemoryBytes is an approximate memory limit; 0 means no limit.
	MemoryBytes int
	// PreVotes includes the pre-vote phase in the search. If PreVotes is false, a server that times out campaigns at
	// once.
	PreVotes bool
	// Completed, if set, reports the progress of the search. It is called once all executions of one action
	// have been checked, again after all executions of two actions, and so on.
	Completed func(Progress)
}

// These are the largest allowed values of Options.Nodes, Options.Terms and Options.Entries.
const (
	NodesMax   = 5
	TermsMax   = 6
	EntriesMax = 9
)

func (o Options) validate() error {
	for _, b := range []struct {
		name            string
		value, min, max int
	}{
		{"depth", o.Depth, 1, 1000},
		{"nodes", o.Nodes, 2, NodesMax},
		{"terms", o.Terms, 0, TermsMax},
		{"entries", o.Entries, 0, EntriesMax},
		{"states", o.States, 0, math.MaxInt},
		{"memory", o.MemoryBytes, 0, math.MaxInt},
	} {
		if b.value < b.min || b.value > b.max {
			return fmt.Errorf("%s %d: choose %d to %d", b.name, b.value, b.min, b.max)
		}
	}
	return nil
}

// Progress is how far an exploration has come.
type Progress struct {
	Depth       int // all states within this many actions have been checked
	States      int // states found; those that differ only in server names count as one
	Transitions int // actions that changed the state
}

// Result is what an exploration found.
type Result struct {
	Progress
	// Exhausted means that every reachable state has been found, so a deeper search would find nothing new.
	Exhausted bool
	Violation *Violation // nil if none was found
	// Stopped says why the search ended early: ErrStates, ErrMemory or the context's error. It is nil if the
	// search reached the requested depth or found a violation.
	Stopped error
	// The search is breadth-first. If it stopped early, the next two fields say how far it got through the last
	// level, that is, through the states that take Progress.Depth steps to reach. Otherwise they are zero.
	Followed int // the states of that level whose successors were checked
	Waiting  int // all states of that level
}

// These errors appear in Result.Stopped when a limit ends an exploration early.
var (
	// ErrStates means that the number of distinct states reached the limit in Options.States.
	ErrStates = errors.New("as many states as allowed were found")
	// ErrMemory means that the estimated memory use reached the limit in Options.MemoryBytes.
	ErrMemory = errors.New("as much memory as allowed is in use")
)

// Violation describes a broken invariant. Its trace is minimal: no shorter sequence of actions breaks any
// invariant.
type Violation struct {
	Invariant string   // such as "I1, election safety (§5.2)"
	Text      string   // what is wrong, in a sentence
	Trace     []string // the actions that lead to the violation, in words
	State     []string // the final state, one line per server
}

// Run explores breadth first until it completes o.Depth, finds a violation, or reaches a limit. The same
// options give the same result, unless ctx ends. Run returns an error only if an option is out of bounds.
func Run(ctx context.Context, o Options) (Result, error) {
	if err := o.validate(); err != nil {
		return Result{}, err
	}
	return newExplorer(o, faultHooks{}).run(ctx), nil
}
