// Package search looks for a linearization by stepping a model through a history.
//
// [NewTimeline] turns the operations into a sequence of invocations and completions. A search walks along it
// with configurations, each holding a model state and the status of the open operations. Operations are
// applied just in time: the search branches only at the completion of an operation that may not have taken
// effect yet. [Depth] follows one configuration and backtracks. [Frontier] advances all configurations
// together. The history is linearizable if and only if some configuration reaches the end of the timeline.
//
// For example, take a register that holds 0:
//
//	A: |------ write(1) ------|
//	B:    |-- read = 1 --|
//
// Nothing is applied until B completes. B cannot read 1 in state 0, so the search must apply A first, and
// then B. When A completes, nothing is left to do, so the order is A, B. Had B returned 2, no configuration
// would pass its completion.
//
// Each configuration stands for a legal order of the history so far. These shortcuts save work without
// changing the answer:
//
//   - A read takes effect as soon as the state matches its result.
//   - Of several identical operations, the one that completes first is used first.
//   - Of identical operations that never complete, the search only counts how many have taken effect.
//   - A configuration is dropped if another one can do everything that it can.
//   - A step is not taken if the model can tell that it makes another operation impossible.
//
// The backtracking search is due to Wing and Gong ("Testing and verifying concurrent objects", 1993).
// Just-in-time linearization and the cache of configurations are due to Lowe ("Testing for linearizability",
// 2017).
package search
