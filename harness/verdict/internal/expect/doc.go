// Package expect checks a run for properties other than consistency. It works from the history, the applied faults and
// the nodes' status reports (see [polling.Observation]), and reads no clock.
//
// It has these checks:
//
//   - [Property]: the conditions that the user wrote in the fault schedule hold, such as "a new leader is
//     elected".
//   - [Availability]: writes succeed while a majority is connected, and only then.
//   - [Served]: the store serves clients again after all faults are healed.
//   - [Crossed]: no data crossed a network partition.
//   - [Understood]: Senkei could parse the store's replies.
//
// To use one of them as a [checker.Property], wrap it in a [checker.Scanned].
package expect
