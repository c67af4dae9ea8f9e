package table

// This file maps the clients of a table to the processes of a history.

import (
	"slices"
	"strconv"

	"senkei/history"
	"senkei/internal/base/textfmt"
)

// stringIndex numbers strings consecutively from 0.
type stringIndex struct {
	index map[string]int
	list  []string
}

func (s *stringIndex) number(name string) int {
	i, known := s.index[name]
	if !known {
		if s.index == nil {
			s.index = map[string]int{}
		}
		i = len(s.list)
		s.index[name] = i
		s.list = append(s.list, name)
	}
	return i
}

// processAllocator assigns a process to each operation of a client. As in Jepsen, a process has at most one
// open operation, and is not used again after an unknown outcome. The clients in a user's CSV file need not
// follow these rules. So a client gets another process if it continues after an unknown outcome, or if it has
// several operations open at once.
type processAllocator struct {
	clients        []clientProcesses
	firstAllocated history.Process // start of the range of allocated process numbers
	next           history.Process // next number to allocate
	splitClients   []string        // clients that needed more than one process
}

// clientProcesses is the state of one client.
type clientProcesses struct {
	name         string
	firstProcess history.Process   // the process of the client's first operation
	numbered     bool              // its name is the number of its first process
	idle         []history.Process // its processes without an open operation
	isUsed       bool
}

// register adds new clients to the allocator. names lists all clients seen so far. It must begin with the
// clients that are already registered, in the order in which they were registered.
//
// If a client's name is a number, such as "3", the client gets process 3, unless that process has already
// been allocated.
func (pa *processAllocator) register(names []string) {
	from := len(pa.clients)
	for _, name := range names[from:] {
		own := history.Process(-1)
		if n, err := strconv.ParseUint(name, 10, 31); err == nil && !pa.isAllocated(history.Process(n)) {
			own = history.Process(n)
		}
		pa.clients = append(pa.clients, clientProcesses{name: name, firstProcess: own, numbered: own >= 0})
	}
	if pa.next == pa.firstAllocated { // none has been allocated yet
		for _, c := range pa.clients {
			pa.firstAllocated = max(pa.firstAllocated, c.firstProcess+1)
		}
		pa.next = pa.firstAllocated
	}
	for i := from; i < len(pa.clients); i++ {
		if c := &pa.clients[i]; c.firstProcess < 0 && harnessProcesses[c.name] == 0 {
			c.firstProcess = pa.allocate()
		}
	}
}

func (pa *processAllocator) isAllocated(p history.Process) bool {
	return pa.firstAllocated <= p && p < pa.next
}

func (pa *processAllocator) allocate() history.Process {
	pa.next++
	return pa.next - 1
}

// acquire returns an idle process of client for a new operation, allocating one if necessary.
func (pa *processAllocator) acquire(client int) history.Process {
	c := &pa.clients[client]
	if last := len(c.idle) - 1; last >= 0 {
		p := c.idle[last]
		c.idle = c.idle[:last]
		return p
	}
	if !c.isUsed {
		c.isUsed = true
		return c.firstProcess
	}
	if c.name != "" && !slices.Contains(pa.splitClients, c.name) {
		pa.splitClients = append(pa.splitClients, c.name)
	}
	return pa.allocate()
}

// release marks process p of client as idle.
func (pa *processAllocator) release(client int, p history.Process) {
	pa.clients[client].idle = append(pa.clients[client].idle, p)
}

// label returns the value for Op.Client when pa.clients[client] runs an operation as the process "as". That is
// the client's name in the table, or "" if the name would only repeat the process number.
func (pa *processAllocator) label(client int, as history.Process) string {
	if c := &pa.clients[client]; !c.numbered || as != c.firstProcess {
		return c.name
	}
	return ""
}

// clientsShown is the maximum number of clients that a note lists.
const clientsShown = 10

// noteSplitClients adds a note that tells the user which clients appear in the history as several processes.
// That happens to a client that continued after an unknown outcome, or that ran several operations at once.
func (pa *processAllocator) noteSplitClients(a *history.Assembler) {
	if len(pa.splitClients) > 0 {
		a.Note("These clients went on after an unknown outcome, or did several things at once, "+
			"and count as more than one process: %s.", textfmt.JoinFirst(pa.splitClients, clientsShown))
	}
}
