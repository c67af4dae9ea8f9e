// Package server runs a replica on real sockets, disks and clocks. It feeds the replica its inputs and
// carries out its effects. The order of the replica's effects determines when a message or a reply may be sent.
// The package adds one protocol of its own: before Raft hears from a peer, the two servers check that they
// belong to one cluster and have kept their disks (meeting.go).
//
// One goroutine, Server.loop, owns the replica. Clients, peers and the background disk writer communicate
// with it through channels. Start at Server.Run.
package server
