// Package liveness decides whether a store served when it had to. It works from the history, the applied faults, the
// nodes' status reports (see [polling.Observation]) and the run's [recovery.Record], and reads no clock.
//
// These checks scan the history. To use one as a [checker.Property], wrap it in a [checker.Scanned].
//
//   - [Expectations]: the conditions that the user wrote in the fault schedule hold, such as "a new leader is elected".
//   - [Availability]: writes succeed while a majority is connected, and only then.
//   - [NoIdleNode]: no node fails all its requests while another follower serves.
//   - [Served]: the store serves clients again after all faults are healed.
//
// [CheckNodes], [CheckWrites] and [CheckGaps] judge what the runner found missing after the faults. That makes a run
// invalid only if a node is dead or hangs, or if no node serves a request. Any other gap makes it unknown.
//
// # When the store is to blame
//
// A time without writes makes a run INVALID only if the store has missed a [Demand], and none of the exemptions in
// exemptions.go applies. With an exemption, the run is UNKNOWN, and its verdict quotes it.
//
// An exemption needs a fact. Those about the machine are a signal that Senkei did not send, Docker's report of a kill for
// memory, the error of which a node died, and Senkei's own measured stalls. A phrase in a log is none.
//
// Only [history.Op.Wrote] shows that the store accepts writes, whatever the workload. A read, a read-only transaction, a
// refused compare-and-set or a dequeue from an empty queue does not.
//
// A time without writes that misses no demand is never INVALID. A healthy majority is one whose nodes no fault has hit, and
// that are connected to each other.
//
//   - If the planned faults leave no healthy majority, the store owes nothing. The run can be VALID.
//   - If they leave one, but the store does not promise that a majority serves, it owes nothing while a fault is in force,
//     however short its time to recover. The run can be VALID, with a warning. See [Owed].
//   - Any other time without writes makes the run UNKNOWN if it is longer than the time to recover, because the cause may be
//     a busy machine. That is a gap between two faults, or one under a fault that was not planned to test the promise.
//
// A demand is missed only if the run has watched for all of its time. If the run ended first, or another fault took the
// majority away before then, the run is UNKNOWN. After the faults, that time does not include a stall of Senkei, and begins
// anew with each answer that was not understood. The requests must also have reached the store, and have worked before: if
// no write ever succeeded, or most failed throughout the run, it is UNKNOWN too.
package liveness
