// Package nemesis describes faults as data: their kind, their targets and their timing.
//
// A [Schedule] is a list of steps. A [Step] says which [Fault] to inject, when, and for how long. It may also
// state an [Expectation] about the cluster.
//
// [ReadSchedule] reads a schedule from YAML. A schedule can also be generated from a seed, by the [Plan]
// function or by a named [Mix]. A generated schedule is called a plan. Some mixes include scenes. A scene is
// a short sequence of faults that are triggered by protocol events, such as killing a leader when it has
// uncommitted entries.
//
// A fault goes through these stages:
//
//  1. Bind resolves symbolic Targets, such as "the leader", to node names. The fault is then "bound". Bind
//     rejects a fault that no store is expected to survive (see budget.go).
//  2. Inject applies the fault to the cluster. From then on the fault is "in force".
//  3. Heal undoes the fault.
//
// [Confirm] checks independently that an injection or a healing took effect. Faults act on the cluster
// through its capabilities, which are optional interfaces such as cluster.Killer.
//
// Planning and binding are pure. The package reads no clock and starts nothing: the harness decides when a
// step is due.
//
// The files fault_*.go define the kinds of fault, plan*.go generate schedules, scene_*.go define the scenes, and
// draft*.go read handwritten schedules.
//
// To add a kind of fault, implement [Fault] in a new file, call [Describe] there, and add the result to
// [Kinds].
package nemesis
