// Package live has what all runtimes with a real clock share: the clock, one worker for each client process,
// concurrent actions, and the queue of completions. It does not start or stop nodes, and knows no faults:
// runtimes embed a Shell and add those. Start at Shell.
//
//	shell.go    Shell: clock, operations, actions, completions; clients, and the operations of one process
//	nodes.go    what is done to several nodes, and waiting until a node answers
//	equip.go    what is offered for a system, and what a cluster can do because of it
//	members.go  membership and leadership, changed through the leader
package live
