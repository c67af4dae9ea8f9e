// Package agent defines the protocol for injecting faults into a node's network.
//
// An agent is a process that runs in the node's network namespace. It drops or degrades packets as a set of
// [Rules] specifies. It also runs link tests, which measure the effect by sending packets from one agent to
// another. An agent never changes a filter rule that it did not create.
//
// The agent process serves the HTTP routes of [Handler] inside the container, and the Docker runtime calls
// them through a [Client]. The handler filters packets through the [Kernel] interface, and runs link tests
// through the [Tester] interface. The control port is not published: the calls reach it through a [Relay], which
// tunnels connections through the Docker API.
package agent
