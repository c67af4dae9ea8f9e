// Package node adapts Senkei's reference node as a system under test. System starts the nodes, and its clients
// send operations over the node's HTTP API. A client repeats a write only if the harness gives it a fallback node, and
// then within its session, so that each operation in the history has at most one effect.
package node
