package history

import (
	"slices"
	"strings"

	"senkei/history/internal/fields"
	"senkei/internal/base/textfmt"
)

// This file handles the "info" events of clients that have no open operation. Jepsen's tests write such events for work
// that does not concern the object, such as starting a packet capture, so they are skipped.
//
// If its function is unknown, such an event may also be an update whose invocation is missing from the file. Skipping it
// cannot hide a violation, because an update of unknown outcome need not have happened. But it can make one up, since a
// read may have seen the update. See [Ignored.MayBeUpdate].

// foreignEvent is a skipped event whose function is unknown.
type foreignEvent struct {
	f     string
	value Value
	line  int
}

// isHousekeeping reports whether e is skipped. An event that names a known update never is.
func (a *Assembler) isHousekeeping(e *Event) bool {
	if e.Type != typeInfo || e.Process == nil || e.isFromHarness() {
		return false
	}
	if a.clients.get(*e.Process).stage == clientBusy {
		return false
	}
	return a.isForeign(e) || resolveFunc(e.F, a.options.Functions).IsRead() && !e.isTransaction()
}

// isForeign reports whether the function of e is none that a history knows, under any name.
func (a *Assembler) isForeign(e *Event) bool {
	f := resolveFunc(e.F, a.options.Functions)
	_, isKnown := signatures[f]
	isAlias := f == "lock" || f == "unlock"
	return f != "" && !isKnown && !isAlias && fields.ControlOf(e.F) == 0 && !e.isTransaction()
}

// skipHousekeeping counts e, and keeps it for [Assembler.reportSeenEvents] if its value decides whether it matters.
func (a *Assembler) skipHousekeeping(e *Event) {
	a.notes.housekeeping.add(e.F)
	if !a.isForeign(e) || slices.Contains(a.options.Ignore, e.F) {
		return
	}

	event := foreignEvent{f: e.F, value: orAbsent(e.Value), line: a.line}
	guess := guessFunc(e.F)
	isNamedAsUpdate := guess != "" && !guess.IsRead()
	switch {
	case isNamedAsUpdate, e.Key != "": // it may be a delete, which needs no value to have an effect
		a.reportPossibleUpdate(event)
	case event.value != Absent:
		a.foreignEvents = append(a.foreignEvents, event)
	}
}

// reportSeenEvents reports the skipped events whose value, or a part of it, some operation may have seen.
func (a *Assembler) reportSeenEvents() {
	if len(a.foreignEvents) == 0 {
		return
	}

	seen := map[Value]bool{}
	hasSums, hasAppends := false, false
	for i := range a.h.Ops {
		op := &a.h.Ops[i]
		for _, scalar := range appendScalars(appendScalars(nil, op.Out.Value), op.In.Expect) {
			seen[scalar] = true
		}
		hasSums = hasSums || op.In.F == Add || op.In.F == Transfer
		hasAppends = hasAppends || op.In.F == Append
	}

	// A read shows neither the terms of a sum, nor where an appended text begins.
	mayBeSeen := func(scalar Value) bool {
		if seen[scalar] || hasSums && IsWhole(string(scalar)) {
			return true
		}
		text, isText := scalar.Text()
		if !hasAppends || !isText {
			return false
		}
		for other := range seen {
			if whole, _ := other.Text(); strings.Contains(whole, text) {
				return true
			}
		}
		return false
	}
	for _, event := range a.foreignEvents {
		if slices.ContainsFunc(appendScalars(nil, event.value), mayBeSeen) {
			a.reportPossibleUpdate(event)
		}
	}
}

func (a *Assembler) reportPossibleUpdate(event foreignEvent) {
	f := printable(event.f)
	a.Ignore(Ignored{
		What: "the info of " + f + " without an invocation", Line: event.line, MayBeUpdate: true,
		Remedy: "If it is an update, add its invocation and " + unknownFuncs{event.f}.remedy() +
			"; if it changes no data, pass --ignore " + textfmt.ShellQuote(f) + ".",
	})
}

// appendScalars appends the numbers, texts and other scalars in v, at any depth. It leaves out nulls and the keys of maps.
func appendScalars(scalars []Value, v Value) []Value {
	switch {
	case v.IsList():
		for element := range v.Elements() {
			scalars = appendScalars(scalars, element)
		}
	case v.IsMap():
		for _, part := range v.Entries() {
			scalars = appendScalars(scalars, part)
		}
	case orAbsent(v) != Absent:
		scalars = append(scalars, v)
	}
	return scalars
}
