package history

import (
	"cmp"
	"fmt"
	"slices"

	"senkei/history/internal/fields"
	"senkei/internal/base/textfmt"
)

// This file merges statements into transactions. A database's log has a row for each statement. The statements of one
// transaction either share an id, or stand between control statements (begin, commit, rollback) of their client:
//
//	client  txn  f       key  value
//	a       7    read    x    1
//	b       8    read    x    1
//	a       7    write   x    2
//	a       7    commit
//
// The Assembler first reads each statement as an operation, and merges the operations at the end. In the example,
// client a gets the committed transaction [r x 1, w x 2]. Client b gets a transaction of unknown outcome, because its
// commit is missing.

// The statements type collects the evidence that a file's operations are statements of larger transactions.
// It holds the transaction id of each operation, and the kinds of control statement (begin, commit, rollback)
// that occur in the file.
type statements struct {
	ids      map[int]string // transaction id of each operation, by Op.ID
	controls [fields.Rollback + 1]bool
}

// record stores e's transaction id, if it has one, under opID. If e is a begin, a commit or a rollback, it
// also notes that the file uses that kind of statement.
func (s *statements) record(e *Event, opID int) {
	if _, known := signatures[Func(e.F)]; !known {
		s.controls[fields.ControlOf(e.F)] = true
	}
	if e.Txn != "" && Func(e.F) != Txn {
		if s.ids == nil {
			s.ids = map[int]string{}
		}
		s.ids[opID] = e.Txn
	}
}

func (s *statements) hasControls() bool { return slices.Contains(s.controls[:], true) }

// found reports whether the file's operations may be statements of larger transactions. The signs are a
// transaction id, or a control statement such as commit.
func (s *statements) found() bool { return s.ids != nil || s.hasControls() }

// statementGroup holds the statements of one transaction. Each statement is given by its index in
// History.Ops.
type statementGroup struct {
	id         string
	ops        []int
	explicit   bool // more statements may join it; false for an autocommitted statement
	terminated bool // its last statement is a commit or a rollback
}

// groupStatements divides the operations into transactions, and returns the transactions in the order in which they
// began. If two clients use the same transaction id, each client gets its own transaction, because many programs number
// the transactions of each session separately.
func (a *Assembler) groupStatements() ([]*statementGroup, error) {
	type owner struct{ client, id string }
	var all []*statementGroup
	open := map[owner]*statementGroup{}
	latest := map[string]*statementGroup{} // by client
	for i := range a.h.Ops {
		op := &a.h.Ops[i]
		at := owner{op.ClientName(), a.statements.ids[i]}
		control := fields.ControlOf(string(op.In.F))
		if a.h.Anonymous {
			at.client = ""
			if at.id == "" && control != 0 {
				return nil, NewLineError(a.lineOf(i), "the %s has neither a client nor a transaction id; add one",
					op.In.F)
			}
		}
		g := open[at]
		// Normally a statement belongs to the open transaction with the same transaction id. But some files
		// leave the id out of a transaction's first or last statements. So if the lookup failed, try the
		// client's latest transaction.
		last := latest[at.client]
		hasOpenGroup := !a.h.Anonymous && last != nil && !last.terminated
		if g == nil && hasOpenGroup {
			if last.id == "" && last.explicit {
				// The transaction began without an id, and the database has only now assigned one.
				delete(open, owner{at.client, ""})
				last.id = at.id
				open[at] = last
				g = last
			} else if at.id == "" && control > fields.Begin && last.explicit {
				// This is a COMMIT or ROLLBACK without an id.
				g, at.id = last, last.id
			}
		}
		if g == nil || control == fields.Begin {
			g = &statementGroup{id: at.id}
			all = append(all, g)
			delimitedByCommits := a.statements.controls[fields.Commit] && !a.statements.controls[fields.Begin] &&
				a.statements.ids == nil
			if at.id != "" || control == fields.Begin || delimitedByCommits {
				g.explicit = true
				open[at] = g
			}
		}
		g.ops = append(g.ops, i)
		latest[at.client] = g
		if control > fields.Begin {
			g.terminated = true
			delete(open, at)
		}
	}
	return all, nil
}

func (a *Assembler) lineOf(opID int) int { return a.h.Origins[opID].InvokeLine }

// mergeStatements treats the history's operations as statements, groups them into transactions, and replaces
// each group with a single Txn operation. It leaves the operations unchanged if every group has only one
// statement and the file has no control statements.
func (a *Assembler) mergeStatements() error {
	groups, err := a.groupStatements()
	if err != nil {
		return err
	}
	if len(groups) == len(a.h.Ops) && !a.statements.hasControls() {
		a.checkSharedIDs()
		return nil
	}
	var ops []Op
	var origins []Origin
	for _, g := range groups {
		op, origin, err := a.mergeGroup(g)
		if err != nil {
			return err
		}
		if op.In.Value != List() {
			op.ID = len(ops)
			ops, origins = append(ops, op), append(origins, origin)
		}
	}
	a.checkSharedIDs()
	a.Note("%s were read as the statements of %s.",
		textfmt.Count(len(a.h.Ops), "operation"), textfmt.Count(len(ops), "transaction"))
	a.h.Ops, a.h.Origins = ops, origins
	a.separateProcesses()
	return nil
}

// checkSharedIDs adds a note to the history if several clients use the same transaction id. The user may expect all
// statements with that id to form one transaction, but we make a separate transaction for each client.
//
// A history that names no clients (History.Anonymous) gets no note, because its statements are grouped by id alone.
func (a *Assembler) checkSharedIDs() {
	clients := map[string]string{}
	for i := range a.h.Ops {
		id, who := a.statements.ids[i], a.h.Ops[i].ClientName()
		other, used := clients[id]
		isShared := id != "" && used && other != who
		if isShared && !a.h.Anonymous {
			a.Note("Several clients use the transaction id %s, as on line %d. Each counts as a transaction of its own.",
				printable(id), a.lineOf(i))
			return
		}
		clients[id] = who
	}
}

// mergeGroup merges a group of statements into one transaction.
func (a *Assembler) mergeGroup(g *statementGroup) (Op, Origin, error) {
	first, last := g.ops[0], g.ops[len(g.ops)-1]
	op := a.h.Ops[first]
	outcome := a.outcomeOf(g)
	var micros []Micro
	for _, i := range g.ops {
		statement := &a.h.Ops[i]
		if statement.Outcome == OK && statement.Complete > a.h.Ops[last].Complete {
			last = i
		}
		op.Err, op.ErrKind = cmp.Or(op.Err, statement.Err), cmp.Or(op.ErrKind, statement.ErrKind)
		effect, err := microsOf(statement)
		if err != nil {
			return op, Origin{}, NewLineError(a.lineOf(i), "%v", err)
		}
		// If the transaction aborted, keep all its statements, even failed ones. Should someone read one of the
		// aborted writes, the checker can then name the writer.
		isAborted := outcome == Failed
		// If the transaction's outcome is unknown, also keep its statements of unknown outcome. Their writes
		// may have taken effect, so other transactions may have read them.
		bothUnknown := outcome == Unknown && statement.Outcome == Unknown
		if statement.Outcome == OK || isAborted || bothUnknown {
			micros = append(micros, effect...)
		}
	}
	done := Transaction(micros...)
	op.In = Input{F: Txn, Value: done.withoutReadResults()}
	if a.h.Ops[first].In.F == Txn && len(g.ops) == 1 {
		op.In.Key = a.h.Ops[first].In.Key
	}
	end := &a.h.Ops[last]
	finishOp(&op, Output{Value: done}, outcome, op.Err, end.Complete, end.End)
	origin := a.h.Origins[last]
	origin.InvokeLine = a.lineOf(first)
	return op, origin, nil
}

// microsOf converts the statement op to the micro-operations that it contributes to its transaction. A
// control statement, such as a commit, contributes none.
func microsOf(op *Op) ([]Micro, error) {
	switch f := op.In.F; {
	case f == Read:
		return []Micro{{F: Read, Key: op.In.Key, Value: op.Out.Value}}, nil
	case f == Delete:
		return []Micro{{F: Write, Key: op.In.Key}}, nil
	case (f == Write || f == Append) && !op.In.Value.IsList():
		return []Micro{{F: f, Key: op.In.Key, Value: op.In.Value}}, nil
	case f == Txn:
		return slices.Collect(op.Done().Micros()), nil
	case fields.ControlOf(string(f)) != 0:
		return nil, nil
	}
	return nil, fmt.Errorf("the %s is a statement of a transaction, which can only read, write, append and delete "+
		"single values; to check each operation alone, pass --ignore with the name of the transaction id", op.In)
}

// outcomeOf returns the outcome of the transaction that the statements in g form. A final commit or rollback
// normally decides it, but a write of unknown outcome makes even a successful commit Unknown. Without a commit or
// rollback, as with autocommit, the transaction normally has the outcome that all its statements share, or Unknown
// if they disagree.
func (a *Assembler) outcomeOf(g *statementGroup) Outcome {
	var counts [Failed + 1]int
	unknownWrite := false
	for _, i := range g.ops {
		op := &a.h.Ops[i]
		if fields.ControlOf(string(op.In.F)) == 0 {
			counts[op.Outcome]++
			if op.Outcome == Unknown && op.In.F != Read {
				unknownWrite = true
			}
		}
	}
	last := &a.h.Ops[g.ops[len(g.ops)-1]]
	switch control := fields.ControlOf(string(last.In.F)); {
	case control == fields.Rollback && last.Outcome != Unknown, control == fields.Commit && last.Outcome == Failed:
		return Failed
	case control > fields.Begin && last.Outcome == Unknown:
		return Unknown
	case control == fields.Commit && !unknownWrite:
		// The commit succeeded, and we know which writes it covered.
		return OK
	case control != fields.Commit && g.explicit && a.statements.controls[fields.Commit]:
		// Other transactions in this file end with an explicit commit, but this one does not, so we cannot
		// assume that it committed.
		a.Ignore(Ignored{What: "the reads of transactions without a commit", Line: a.lineOf(g.ops[0]), Decisive: true,
			Remedy: "Their outcome is unknown; end each with a commit or a rollback."})
		return Unknown
	case counts[Failed]+counts[Unknown] == 0:
		return OK
	case counts[OK]+counts[Unknown] == 0:
		return Failed
	case counts[OK] > 0:
		a.Ignore(Ignored{What: "the reads of transactions whose statements ended differently", Line: a.lineOf(g.ops[0]),
			Decisive: true, Remedy: "Their outcome is unknown; give each statement the outcome of its transaction."})
	}
	return Unknown
}

// separateProcesses reassigns merged transactions to new processes where the rules of a history require it.
//
// A process may have only one open operation, and may begin no more operations after an unknown outcome. So
// if a client's previous transaction is still open or has an unknown outcome, its next transaction gets a new
// process.
func (a *Assembler) separateProcesses() {
	type current struct {
		process Process
		free    int // position from which the process may begin another transaction
	}
	clients := map[string]current{}
	for i := range a.h.Ops {
		op := &a.h.Ops[i]
		who := op.ClientName()
		c, known := clients[who]
		if !known {
			c.process = op.Process
		} else if op.Invoke < c.free {
			c.process = a.allocateProcess()
		}
		if c.process != op.Process && op.Client == "" && !a.h.Anonymous {
			op.Client = op.Process.String()
		}
		op.Process, c.free = c.process, op.Complete
		clients[who] = c
	}
}
