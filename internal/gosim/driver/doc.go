// Driver carries out one simulated run of a Go store. It is Senkei's ordinary harness, with its ordinary clients, built
// with the overlay of package overlay. So its clock is virtual and its randomness is seeded, like those of the nodes.
// The same process is the coordinator of the simulated world (package world).
//
// Package launch builds and starts it:
//
//	driver RUN-DIRECTORY PROGRAMS-DIRECTORY SCRATCH-DIRECTORY <job.json
//
// The driver only records the run. Judging needs a real clock, so it is left to the senkei command.
//
// A job may also ask for a validation of the store's description; see validation.go.
package main
