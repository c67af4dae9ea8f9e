// Package relax, an implementation detail of Senkei, finds violations in the history of a cell, which is a
// single-value object such as a register. It searches relaxations: weaker versions of the history that are
// much faster to search. If the history is linearizable, so is every relaxation. A relaxation can therefore
// prove a violation, but never the absence of one.
//
// The main relaxation is a window, a short stretch of the history. For example, suppose that a window holds
// only these operations, and that no other write is pending:
//
//	|-- write(1) --|  |-- read = 2 --|
//
// The window is illegal whatever came before it, so the rest of the history need not be searched.
//
// [CellWindow] searches a window from every state that could precede it. [ValueWindow] does the same, but
// tracks only whether the cell holds one given value. [NewWindows] returns an engine that tries growing
// windows around the point where another search is stuck.
//
// Every relaxation must only add legal orders: it may forget the state before the window, make an operation
// optional or merge values, but never require an operation or rule out a state. The proof for windows is at
// the top of window.go. Each window is searched by [search.Frontier], after Lowe ("Testing for
// linearizability", 2017).
package relax
