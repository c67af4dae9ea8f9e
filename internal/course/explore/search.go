package explore

import (
	"context"
	"unsafe"

	"senkei/node/raft"
)

// explorer holds the interning tables and the state of one breadth-first search.
type explorer struct {
	options       Options
	hooks         faultHooks
	names         []raft.ID
	configuration raft.Configuration
	renamings     []renaming // all permutations; the first is the identity

	servers   table[*server]
	messages  table[raft.Message]
	outboxes  table[[]uint32] // each is a list of message IDs, ascending
	histories table[safetyHistory]

	// outcomes caches the result of an input, which depends only on the input and the server's state.
	outcomes map[outcomeKey]outcome
	unions   map[[2]uint32]uint32 // caches the union of two outboxes

	states      stateList // in the order found; states at the last depth are not stored
	visited     fingerprintSet
	key         func(*clusterState) uint64 // a state's key in x.visited; x.canonical, except in tests
	view        view                       // the state being checked
	transitions int
}

// faultHooks let tests inject bugs by tampering with the Raft core's inputs and outputs. The tests then check
// that the explorer finds a violation.
type faultHooks struct {
	restart func(*raft.Disk)                         // edits the disk at a restart
	ready   func(*raft.Ready)                        // edits a Ready before it is handled
	deliver func(*server, raft.Message) raft.Message // edits a message before its delivery
}

// stateNode is a cluster state that the search has found, together with how the search first got there: the
// previous state, and the move made from it. Following the parents gives the trace of a violation.
type stateNode struct {
	clusterState
	parent uint32 // index in explorer.states
	move   move
}

// stateList is a list of states. It stores them in fixed-size blocks, so that growing the list never copies
// them.
type stateList struct {
	blocks [][]stateNode
	count  int
}

const blockStates = 1 << 16

func (s *stateList) add(f stateNode) {
	if s.count%blockStates == 0 {
		s.blocks = append(s.blocks, make([]stateNode, 0, blockStates))
	}
	last := &s.blocks[len(s.blocks)-1]
	*last = append(*last, f)
	s.count++
}

func (s *stateList) at(i int) *stateNode { return &s.blocks[i/blockStates][i%blockStates] }

func newExplorer(o Options, d faultHooks) *explorer {
	all := renamings(o.Nodes)
	x := &explorer{
		options: o, hooks: d, names: allNames[:o.Nodes], renamings: all,
		servers: newTable[*server](len(all)), messages: newTable[raft.Message](len(all)),
		outboxes: newTable[[]uint32](len(all)), histories: newTable[safetyHistory](len(all)),
		outcomes: map[outcomeKey]outcome{}, unions: map[[2]uint32]uint32{},
		view: view{servers: make([]*server, o.Nodes)},
	}
	x.key = x.canonical
	var members []raft.Server
	for _, id := range x.names {
		members = append(members, raft.Server{ID: id})
	}
	x.configuration = raft.NewConfiguration(members...)
	return x
}

// run expands the states in order of discovery, so each state is first reached by a shortest path.
func (ex *explorer) run(ctx context.Context) (r Result) {
	ex.states.add(stateNode{clusterState: ex.initialState()})
	ex.visited.add(ex.key(&ex.states.at(0).clusterState))
	for begin := 0; r.Depth < ex.options.Depth && !r.Exhausted; {
		end := ex.states.count
		for at := begin; at < end && r.Violation == nil; at++ {
			r.Stopped = ex.checkLimits(ctx, at)
			if r.Stopped != nil {
				r.Followed, r.Waiting = at-begin, end-begin
				return ex.withCounts(r)
			}
			r.Violation = ex.expand(at, r.Depth+1 < ex.options.Depth)
		}
		if r.Violation != nil {
			return ex.withCounts(r)
		}
		r.Depth++
		begin, r.Exhausted = end, ex.visited.count == r.States
		r = ex.withCounts(r)
		if ex.options.Completed != nil {
			ex.options.Completed(r.Progress)
		}
	}
	return r
}

func (ex *explorer) withCounts(r Result) Result {
	r.States, r.Transitions = ex.visited.count, ex.transitions
	return r
}

// checkLimits returns an error if the search must stop before it expands the state with the given index.
func (ex *explorer) checkLimits(ctx context.Context, at int) error {
	o := ex.options
	switch {
	case o.States > 0 && ex.visited.count >= o.States:
		return ErrStates
	case at%256 != 0:
		return nil
	case o.MemoryBytes > 0 && ex.bytes() >= o.MemoryBytes:
		return ErrMemory
	}
	return ctx.Err()
}

// bytes estimates the memory in use. It returns twice the size of the live data, because the garbage collector lets the
// heap grow to that size.
func (ex *explorer) bytes() int {
	const serverBytes, otherBytes, mapBytes = 2000, 200, 100 // rough sizes, excluding the encoding
	live := len(ex.states.blocks)*blockStates*int(unsafe.Sizeof(stateNode{})) + 8*len(ex.visited.slots) +
		ex.servers.bytes + len(ex.servers.items)*serverBytes +
		ex.messages.bytes + ex.outboxes.bytes + ex.histories.bytes +
		(len(ex.messages.items)+len(ex.outboxes.items)+len(ex.histories.items))*otherBytes +
		(len(ex.outcomes)+len(ex.unions))*mapBytes
	return 2 * live
}

// expand tries every action in the state with the given index, and checks each new state. It stops at the
// first violation of an invariant. If keep is true, it stores the new states for later expansion. The
// caller passes false at the last depth, whose states are never expanded.
func (ex *explorer) expand(at int, keep bool) (broken *Violation) {
	from := &ex.states.at(at).clusterState
	ex.successors(from, func(m move, to clusterState, panicked string) {
		switch {
		case broken != nil:
			return
		case to == *from && panicked == "": // the action changed nothing
			return
		case panicked != "":
			broken = ex.violation(at, m, "the core checks itself", panicked)
			return
		}
		ex.transitions++
		if !ex.visited.add(ex.key(&to)) {
			return
		}
		if invariant, text := ex.check(&to); text != "" {
			broken = ex.violation(at, m, invariant, text)
		}
		if keep {
			ex.states.add(stateNode{to, uint32(at), m})
		}
	})
	return broken
}
