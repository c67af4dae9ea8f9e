// Package userfaults runs the external commands that a user lists in the description of a store (see
// docs/reference/descriptions.md). There are two kinds. Fault commands inject and heal user-defined faults, with any
// runtime. Log commands fetch the logs of nodes that Senkei did not start.
//
// A user-defined fault may outlive Senkei, because it happens outside the run's containers and processes. So
// before injecting a fault, Senkei saves the heal command in a "record". A record is a durable file that only
// the current user can write.
//
// Closing the cluster heals every fault of the run that still has a record. [Heal] does the same for runs
// that have crashed.
package userfaults
