// Package nemesis describes faults as data: their kind, their targets and their timing.
//
// A [Schedule] is a list of steps. A [Step] says which [Fault] to inject, when, and for how long. It may also
// state an [Expectation] about the cluster.
//
// [WriteSchedule] stores a schedule as YAML, and [ReadSchedule] reads that exact form. [Plan] generates a schedule
// of single faults from a seed; a generated schedule is called a plan. Two packages build on this one:
//
//   - [senkei/nemesis/schedulefile] reads handwritten schedules, which may use heal steps and other tools' words.
//   - [senkei/nemesis/scenes] plans scenes, such as killing a leader that has uncommitted entries, and holds the named
//     mixes of faults and scenes.
//
// A fault goes through these stages:
//
//  1. Bind resolves symbolic Targets, such as "the leader", to node names. The fault is then "bound". Bind
//     rejects a fault that no store is expected to survive (see budget.go).
//  2. Inject applies the fault to the cluster. From then on the fault is active, or "in force".
//  3. Heal undoes the fault.
//
// [Confirm] checks independently that an injection or a healing took effect. Faults act on the cluster
// through its capabilities, which are optional interfaces such as cluster.Killer.
//
// Planning and binding are pure. The package reads no clock and starts nothing: the harness decides when a
// step is due.
//
// The files fault_*.go define the kinds of fault. To add one, implement [Fault] in a new file, call [Describe] there,
// and add the result to [Kinds].
package nemesis
