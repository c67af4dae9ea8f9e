// Package relax finds violations in the history of a register without searching the whole history. It also works for
// other objects that hold a single value (a model.Cell).
//
// Most violations are visible in a short stretch of the history, which we call a window. Suppose that a window
// holds only these operations, and that no other write is pending:
//
//	|-- write(1) --|  |-- read = 2 --|
//
// The window is illegal whatever came before it, so the whole history is illegal too. A legal window, on the
// other hand, proves nothing.
//
// [CellWindow] searches a window from every state that could precede it. [ValueWindow] does the same, but
// tracks only whether the register holds one given value. [NewWindows] returns an engine that tries growing
// windows around the point where another search is stuck. Each window is searched by [search.Frontier], after
// Lowe ("Testing for linearizability", 2017).
//
// To avoid false violations, any shortcut in this package must relax the rules, and never tighten them. It may
// forget a state, merge two values or make an operation optional, because every legal order then stays legal.
// The top of window.go shows that windows meet this condition.
package relax
