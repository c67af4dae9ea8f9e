package table

// This file maps the clients of a table to the processes of a history.

import (
	"slices"
	"strconv"

	"senkei/history"
	"senkei/internal/textfmt"
)

// stringIndex numbers strings consecutively from 0.
type stringIndex struct {
	index map[string]int
	list  []string
}

func (n *stringIndex) number(name string) int {
	i, known := n.index[name]
	if !known {
		if n.index == nil {
			n.index = map[string]int{}
		}
		i = len(n.list)
		n.index[name] = i
		n.list = append(n.list, name)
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

// register adds new clients to the allocator. `names` lists all clients seen so far. It must begin with the
// clients that are already registered, in the order in which they were registered.
//
// If a client's name is a number, such as "3", the client gets process 3, unless that process has already
// been allocated.
func (l *processAllocator) register(names []string) {
	from := len(l.clients)
	for _, name := range names[from:] {
		own := history.Process(-1)
		if n, err := strconv.ParseUint(name, 10, 31); err == nil && !l.isAllocated(history.Process(n)) {
			own = history.Process(n)
		}
		l.clients = append(l.clients, clientProcesses{name: name, firstProcess: own, numbered: own >= 0})
	}
	if l.next == l.firstAllocated { // none has been allocated yet
		for _, c := range l.clients {
			l.firstAllocated = max(l.firstAllocated, c.firstProcess+1)
		}
		l.next = l.firstAllocated
	}
	for i := from; i < len(l.clients); i++ {
		if c := &l.clients[i]; c.firstProcess < 0 && harnessProcesses[c.name] == 0 {
			c.firstProcess = l.allocate()
		}
	}
}

func (l *processAllocator) isAllocated(p history.Process) bool {
	return l.firstAllocated <= p && p < l.next
}

func (l *processAllocator) allocate() history.Process {
	l.next++
	return l.next - 1
}

// acquire returns an idle process of client for a new operation, allocating one if necessary.
func (l *processAllocator) acquire(client int) history.Process {
	c := &l.clients[client]
	if last := len(c.idle) - 1; last >= 0 {
		p := c.idle[last]
		c.idle = c.idle[:last]
		return p
	}
	if !c.isUsed {
		c.isUsed = true
		return c.firstProcess
	}
	if c.name != "" && !slices.Contains(l.splitClients, c.name) {
		l.splitClients = append(l.splitClients, c.name)
	}
	return l.allocate()
}

// release marks process p of client as idle.
func (l *processAllocator) release(client int, p history.Process) {
	l.clients[client].idle = append(l.clients[client].idle, p)
}

// label returns the value for Op.Client when l.clients[client] runs an operation as the process `as`. That is
// the client's name in the table, or "" if the name would only repeat the process number.
func (l *processAllocator) label(client int, as history.Process) string {
	if c := &l.clients[client]; !c.numbered || as != c.firstProcess {
		return c.name
	}
	return ""
}

// clientsShown is the maximum number of clients that a note lists.
const clientsShown = 10

// noteSplitClients adds a note that tells the user which clients appear in the history as several processes.
// That happens to a client that continued after an unknown outcome, or that ran several operations at once.
func (l *processAllocator) noteSplitClients(a *history.Assembler) {
	if len(l.splitClients) > 0 {
		a.Note("These clients went on after an unknown outcome, or did several things at once, "+
			"and count as more than one process: %s.", textfmt.JoinTruncated(l.splitClients, clientsShown))
	}
}
