package loop

import (
	"cmp"
	"slices"

	"senkei/history"
	"senkei/workloads"
)

// clients manages the clients of a run. Each client is connected to one node and issues operations. A client
// is identified by its "slot", which is its index, starting at 0.
//
// The history attributes each operation to a process, as in Jepsen. A process has at most one operation open.
// An operation with an unknown outcome may take effect at any later time, so its process is never used again.
// The client continues with a new process.
//
// If Loop.Overlap is in effect, a client does not wait for replies. It uses several processes at once, one
// for each of its open operations.
type clients struct {
	bySlot []workloads.Client
	free   []workloads.Client // in ascending order of slot
	open   int                // the number of operations in flight

	first   history.Process
	last    []history.Process   // by slot: the highest process number so far
	idle    [][]history.Process // by slot: processes available for reuse; the last is used first
	overlap int                 // the limit on open operations; 0 means one per slot
	share   int                 // the limit on the open operations of one slot; 0 means none
	openBy  []int               // by slot: the number of operations in flight
	// prefersNew is set once the idle processes are suspected of having expired; see [clients.addProcesses].
	prefersNew bool

	// These fields are set once clients have moved; see [clients.moveTo].
	nodes []history.NodeID  // those that are left
	moved []history.Process // by slot: all lower processes belong to a node that the client has left
}

// newClients creates n clients. Client i connects to nodes[i mod len(nodes)]. In the history, it uses the
// process numbers first+i, first+i+n, first+i+2n, and so on.
func newClients(n int, first history.Process, nodes []history.NodeID) clients {
	c := clients{first: first, idle: make([][]history.Process, n), openBy: make([]int, n)}
	for slot := range n {
		p := first + history.Process(slot)
		c.bySlot = append(c.bySlot, workloads.Client{Slot: slot, Process: p, Node: nodes[slot%len(nodes)]})
		c.last = append(c.last, p)
	}
	c.free = slices.Clone(c.bySlot)
	return c
}

// ready returns the clients that can take an operation.
func (c *clients) ready() []workloads.Client {
	if c.overlap > 0 && c.open >= c.overlap {
		return nil
	}
	return c.free
}

func (c *clients) find(slot int) (int, bool) {
	return slices.BinarySearchFunc(c.free, slot, func(free workloads.Client, slot int) int {
		return cmp.Compare(free.Slot, slot)
	})
}

// startOperation records that the client at index slot has started an operation.
func (c *clients) startOperation(slot int) {
	c.open++
	c.openBy[slot]++
	i, free := c.find(slot)
	switch {
	case !free:
	case c.overlap == 0, c.openBy[slot] == c.share: // the client is busy until an operation ends
		c.free = slices.Delete(c.free, i, i+1)
	default:
		// The client does not wait for replies, so it stays free. But it needs another process number for its
		// next operation, because a history allows only one open operation per process.
		c.free[i] = c.next(slot)
	}
}

// next chooses the process number under which a client's next operation will appear in the history, and returns
// the updated client. slot is the client's index.
//
// Only one operation may be open under each number. So the client reuses one of its earlier numbers if that
// number's last operation has a known outcome, and takes a new number otherwise.
func (c *clients) next(slot int) workloads.Client {
	if n := len(c.idle[slot]); n > 0 {
		c.bySlot[slot].Process, c.idle[slot] = c.idle[slot][n-1], c.idle[slot][:n-1]
	} else {
		c.last[slot] += history.Process(len(c.bySlot))
		c.bySlot[slot].Process = c.last[slot]
	}
	return c.bySlot[slot]
}

// addProcesses puts a new process ahead of the others of each client.
func (c *clients) addProcesses() {
	c.prefersNew = true
	for slot, client := range c.bySlot {
		c.last[slot] += history.Process(len(c.bySlot))
		if i, free := c.find(slot); free {
			c.idle[slot] = append(c.idle[slot], client.Process, c.last[slot])
			c.free[i] = c.next(slot)
		} else {
			c.idle[slot] = append(c.idle[slot], c.last[slot])
		}
	}
}

// finishOperation records the end of the operation that ran under process number p. If the outcome is known, p
// becomes available for another operation. If it is unknown, the operation could still take effect, so p is
// never used again.
//
// The result slot is the index of the client that issued the operation. canReuse is true if that client has
// any process number available now.
func (c *clients) finishOperation(p history.Process, outcome history.Outcome) (slot int, canReuse bool) {
	c.open--
	slot = int(p-c.first) % len(c.bySlot)
	c.openBy[slot]--
	switch {
	case c.moved != nil && p < c.moved[slot]: // its session was with another node
	case outcome == history.OK:
		c.idle[slot] = append(c.idle[slot], p)
	case outcome == history.Failed: // reuse p last, since a store at its connection limit may have refused it
		c.idle[slot] = slices.Insert(c.idle[slot], 0, p)
	case c.prefersNew:
		c.idle[slot] = nil
	}
	return slot, len(c.idle[slot]) > 0
}

// markFree makes the client in the given slot available for another operation, and chooses the process for
// that operation (see clients.next). It does nothing if the client is already free.
func (c *clients) markFree(slot int) {
	if i, free := c.find(slot); !free {
		c.free = slices.Insert(c.free, i, c.next(slot))
	}
}

// moveTo moves each client whose node is not among the given ones to the first of them that has the fewest clients. The
// client goes on with new processes, because a store need not keep a session's guarantees across nodes.
func (c *clients) moveTo(nodes []history.NodeID) {
	if c.moved == nil {
		c.moved = make([]history.Process, len(c.bySlot))
	}
	c.nodes = nodes

	counts := map[history.NodeID]int{}
	for _, client := range c.bySlot {
		counts[client.Node]++
	}
	for slot, client := range c.bySlot {
		if slices.Contains(nodes, client.Node) {
			continue
		}
		to := slices.MinFunc(nodes, func(a, b history.NodeID) int { return cmp.Compare(counts[a], counts[b]) })
		counts[to]++

		c.bySlot[slot].Node, c.idle[slot] = to, nil
		c.moved[slot] = c.last[slot] + 1
		if i, free := c.find(slot); free {
			c.free[i] = c.next(slot)
		}
	}
}

// nodeFor returns the node that gets the next operation of client. A generator may have chosen one that the clients have
// left, and the client then asks its own.
func (c *clients) nodeFor(client workloads.Client) history.NodeID {
	if c.nodes != nil && !slices.Contains(c.nodes, client.Node) {
		return c.bySlot[client.Slot].Node
	}
	return client.Node
}
