package history

import "strings"

// This file handles a last line that lacks its newline. A crash of the program that wrote the file may have
// cut that line in the middle of a value, so that a read of 123 looks like a read of 12. The store under test
// must not be blamed for such a value.

// MayBeCut records that the given line may be truncated. A reader calls it for the last line of a file, if that line
// has no newline and ends in an unquoted value. Such a file may be complete, but a crash may also have cut 123 to 12.
func (a *Assembler) MayBeCut(line int) { a.unterminatedLine = line }

// handleUnterminatedLine prevents a false violation when the file's last line may be truncated (see
// Assembler.MayBeCut).
//
// The danger is a truncated result, such as 123 cut to 12. So if a successful operation ends on that line,
// and its result may have been cut short, the operation gets an unknown outcome. Otherwise the history stays
// as it is, and the user only gets a note.
func (a *Assembler) handleUnterminatedLine() {
	for i := range a.h.Ops {
		op := &a.h.Ops[i]
		if a.h.Origins[i].EndLine != a.unterminatedLine || op.Outcome != OK || !a.mayBeTruncated(op.Out.Value) {
			continue
		}
		finishOp(op, Output{}, Unknown, "the line may be cut off", Never, op.End)
		a.Ignore(Ignored{
			What: "the answer on the last line, which may be cut off", Line: a.unterminatedLine, Decisive: true,
			Remedy: "If the line is complete, end it with a line break.",
		})
		return
	}
	a.Note("Line %d has no line end, so its last value may be cut off. It was read as it stands.", a.unterminatedLine)
}

// mayBeTruncated is for the last result in a file that a crash may have cut short. It reports whether v could
// be what is left of a longer result, as 12 could be of 123.
func (a *Assembler) mayBeTruncated(v Value) bool {
	if v == Absent || v.IsList() || v.IsMap() {
		return false
	}
	prefix := strings.TrimSuffix(string(v), `"`)
	for i := range a.h.Ops {
		op := &a.h.Ops[i]
		// After one of these operations, the store can return values that no client wrote, such as sums,
		// offsets or tokens. We cannot list those values, so any result may be a truncated one.
		switch op.In.F {
		case Add, Append, Acquire, Generate:
			return true
		}
		// Otherwise the store returns only values that clients wrote. So we suspect the result 12 if some
		// operation's argument is a value such as 123.
		if op.In.Value != v && strings.HasPrefix(string(op.In.Value), prefix) {
			return true
		}
	}
	return false
}
