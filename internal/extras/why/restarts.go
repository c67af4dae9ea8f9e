package why

import (
	"fmt"
	"path"
	"slices"
	"time"

	"senkei/internal/base/gostack"
	"senkei/internal/check/facts"
	"senkei/internal/virtual/trace"
)

// This file shows how the cluster took a node back after its restart: the code with which it joined, the peers that
// never connected to it again, and the files that it never loaded.

// joinTime is how long after a start the code that runs may belong to joining. It is less than an election timeout.
const joinTime = 100 * time.Millisecond

// restarts returns the starts of nodes after the run's beginning and before the failure showed, the latest first.
func (in *investigation) restarts() []trace.Event {
	until, hasShown := in.shownAt()
	if !hasShown {
		until = in.profile.end
	}

	starts := in.events(func(e trace.Event) bool {
		return e.Kind == trace.Start && e.Node != trace.ClientHost && 0 < e.At && e.At <= until
	})
	slices.Reverse(starts)
	return starts
}

// joinEvidence shows the functions that change a node's state, and that run only as another node starts. They let a node
// in, and must tell a new member from one that comes back with old data.
func (in *investigation) joinEvidence() *evidence {
	ev := newEvidence("Code that ran only when another node had started")
	restarts := in.restarts()
	if len(restarts) == 0 || in.isAboutDeath() {
		return ev
	}

	var joins []clue
	isUsual := map[string]bool{}
	for _, v := range in.visitsIn(trace.Window{To: in.profile.end}, func(v trace.Visit) bool { return v.From > joinTime }) {
		stack := in.code.receiverOf(in.code.stacks[v.Stack])
		if len(stack) == 0 {
			continue
		}

		i := slices.IndexFunc(restarts, func(start trace.Event) bool {
			return start.Node != v.Node && start.At <= v.From && v.To <= start.At+joinTime
		})
		if i < 0 {
			isUsual[stack[0].Function] = true
			continue
		}

		text := fmt.Sprintf("%s ran this just after %s had restarted at %s. During the workload, it was seen only after restarts.",
			v.Node, restarts[i].Node, facts.Seconds(restarts[i].At))
		joins = append(joins, clue{weight: (plausible + strong) / 2, stack: stack, text: text, isAboutRole: true})
	}

	for _, join := range joins {
		if !isUsual[join.stack[0].Function] {
			ev.add(join)
		}
	}
	in.listClues(ev, goroutinesShown)
	return ev
}

// redialEvidence shows the calls of nodes that have not dialled since a peer restarted. A client of net/rpc never connects
// again by itself, unlike those of HTTP and gRPC.
func (in *investigation) redialEvidence() *evidence {
	ev := newEvidence("Calls on connections from before a restart")
	if in.isAboutDeath() {
		return ev
	}

	// With a wrong answer, the lack of a connection is at most one of the causes.
	weight := plausible
	if in.isStuck() {
		weight = strong + 5
	}

	dialled := map[int]time.Duration{} // by process: the last time
	for _, v := range in.trace.Visits {
		if last, ok := dialled[v.Process]; in.code.passesThrough(v.Stack, dialCalls) && (!ok || v.To > last) {
			dialled[v.Process] = v.To
		}
	}

	restarts := in.restarts()
	isCall := func(v trace.Visit) bool {
		return v.Node != trace.ClientHost && in.code.passesThrough(v.Stack, rpcCalls)
	}
	seen := map[gostack.Frame]bool{}
	for _, v := range in.visitsIn(trace.Window{To: in.profile.end}, isCall) {
		last, hasDialled := dialled[v.Process]
		i := slices.IndexFunc(restarts, func(start trace.Event) bool {
			return start.Node != v.Node && last < start.At && start.At+startTime < v.To
		})
		stack := in.code.stacks[v.Stack]
		if !hasDialled || i < 0 || seen[stack[0]] {
			continue
		}
		seen[stack[0]] = true

		text := fmt.Sprintf("%s still called through net/rpc here at %s, but was not seen to dial since %s restarted at %s.",
			v.Node, facts.Seconds(v.To), restarts[i].Node, facts.Seconds(restarts[i].At))
		ev.add(clue{weight: weight, stack: stack, text: text, isExact: true})
	}

	in.listClues(ev, goroutinesShown)
	return ev
}

// addUnloaded adds the code with which a process started, if it never opened a file that its node had written before. A
// package that saves a state should also load it.
func (in *investigation) addUnloaded(ev *evidence, start trace.Event, earlier []trace.Event) {
	read := in.filesRead(start.Process)
	written := map[string]string{} // by the folder of a function on the writing stack
	for _, e := range earlier {
		if e.Kind != trace.Write && e.Kind != trace.Rename {
			continue
		}
		if slices.Contains(read, fileOf(e).Path) {
			return
		}

		for _, f := range in.code.stackOf(e) {
			written[path.Dir(f.File)] = fileOf(e).Path
		}
	}

	isStart := func(v trace.Visit) bool { return v.Process == start.Process && v.Goroutine == mainGoroutine }
	for _, v := range in.visitsIn(trace.Window{From: start.At, To: start.At + joinTime}, isStart) {
		stack := in.code.stacks[v.Stack]
		for depth, f := range stack {
			if file := written[path.Dir(f.File)]; file != "" && in.code.isStoreLogic(f) && !in.code.isAccessor(f) {
				text := fmt.Sprintf("%s ran this as it restarted at %s. It had written `%s` before, but did not open it for reading.",
					start.Node, facts.Seconds(start.At), file)

				// The function main mostly leaves the loading to a constructor.
				weight := strong + 5
				if plainName(f) == "main" {
					weight = plausible
				}
				ev.add(clue{weight: weight, stack: stack[depth:], text: text, isAboutRole: true})
				break
			}
		}
	}
}
