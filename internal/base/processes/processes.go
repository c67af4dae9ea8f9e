package processes

import (
	"errors"
	"maps"
	"net/netip"
	"slices"
)

// Process identifies a process by PID and start time. A PID alone can be reused.
type Process struct {
	ID    int
	Began uint64 // start time, in the operating system's units
}

// Find returns the process with the given PID, and whether it is alive. A zombie is not alive.
func Find(id int) (p Process, lives bool) {
	p, _, lives = find(id)
	return p, lives
}

// Lives reports whether the process is still alive.
func (p Process) Lives() bool {
	now, lives := Find(p.ID)
	return lives && sameProcess(now, p)
}

// Table is a snapshot of the process table.
type Table struct {
	living   map[int]Process
	children map[int][]Process // by the id of the parent
}

// entry is a living process and the id of its parent.
type entry struct {
	Process
	parent int
}

// Look returns a snapshot of all live processes.
func Look() (Table, error) {
	entries, err := snapshot()
	if err != nil {
		return Table{}, err
	}
	t := Table{map[int]Process{}, map[int][]Process{}}
	for _, e := range entries {
		t.living[e.ID] = e.Process
		t.children[e.parent] = append(t.children[e.parent], e.Process)
	}
	return t, nil
}

// All returns all processes, sorted by PID.
func (t Table) All() []Process {
	return slices.SortedFunc(maps.Values(t.living), func(a, b Process) int { return a.ID - b.ID })
}

// Family returns a process followed by all its descendants, or nil if the process has ended. It follows parent PIDs,
// because a child may leave its parent's session and process group, as PostgreSQL's children do.
func (t Table) Family(id int) []Process {
	p, lives := t.living[id]
	if !lives {
		return nil
	}
	all := []Process{p}
	for i := 0; i < len(all); i++ {
		for _, child := range t.children[all[i].ID] {
			// Skip a child that is older than its supposed parent. On Windows an orphan keeps the PID of its
			// dead parent, and a newer process may have reused that PID.
			if !slices.Contains(all, child) && !startedBefore(child, all[i]) {
				all = append(all, child)
			}
		}
	}
	return all
}

// Family returns the process with the given PID, followed by all its current descendants. It returns nil if the
// process has ended.
func Family(id int) ([]Process, error) {
	t, err := Look()
	return t.Family(id), err
}

// IDs returns the PIDs of the processes.
func IDs(all []Process) []int {
	ids := make([]int, len(all))
	for i, p := range all {
		ids[i] = p.ID
	}
	return ids
}

// Ends holds the local (From) and remote (To) addresses of a TCP connection.
type Ends struct{ From, To netip.AddrPort }

// Signal is a platform-independent signal.
type Signal int

const (
	Stop      Signal = iota // SIGSTOP
	Continue                // SIGCONT
	Terminate               // SIGTERM
	Kill                    // SIGKILL
)

// Signal sends s to the process. It first checks that the process is still alive, and does nothing if it is
// not. This keeps the signal from hitting another process that has since been given the same PID.
//
// There is a short gap between the check and the signal. It is harmless in practice: to reuse the PID within
// the gap, the system would have to cycle through all other PIDs.
func (p Process) Signal(s Signal) error {
	if !p.Lives() {
		return nil
	}
	return p.send(s)
}

// SignalAll sends s to each process, and joins the errors.
func SignalAll(all []Process, s Signal) error {
	var failed []error
	for _, p := range all {
		failed = append(failed, p.Signal(s))
	}
	return errors.Join(failed...)
}
