// Package program runs the programs that a user supplies on the clients' side.
//
// A client program talks to the store on Senkei's behalf. Senkei writes each request as one line of JSON to the program's
// standard input, and reads one line of JSON from its standard output. A [Client] sends it operations, and a [Probe] asks
// it about a node. Users' programs depend on the names of the JSON fields.
//
// A workload program sends requests of its own, and asserts what the answers must be. Senkei writes two lines to its
// standard input, "stop" and "final". Users' programs depend on these words.
//
// A [Launcher] starts both kinds, on this machine or, through a [Process], in a simulation.
package program
