package history

import (
	"fmt"
	"slices"
	"strings"

	"senkei/internal/base/textfmt"
)

// This file turns operations into English text. Checker messages, diagram labels and terminal output all share this
// wording.

// Noun returns the English noun for an operation of f: "read", "compare-and-set", "transaction".
func (f Func) Noun() string {
	switch f {
	case CAS:
		return "compare-and-set"
	case Txn:
		return "transaction"
	case Follow:
		return "watch"
	case Range:
		return "range read"
	case Generate:
		return "request for a name"
	default:
		return string(f)
	}
}

// String describes the request: "read of k1", "write of 8 to k1", "compare-and-set of k1
// from 7 to 8", "poll of k1 from offset 3", "transaction [r x, append y 4]". An empty key is
// left out.
func (in Input) String() string { return in.describe(in.Value) }

// describe is like String, but uses value, such as a transaction's result, in place of in.Value.
func (in Input) describe(value Value) string {
	text := in.F.Noun()
	switch in.F {
	case Write, Append, Add, Enqueue, Push:
		return text + " of " + value.String() + in.keyPhrase(" to ")
	case CAS:
		return fmt.Sprintf("%s%s from %s to %s", text, in.keyPhrase(" of "), in.Expect, value)
	case Poll:
		if in.pollsSeveral() {
			return text + " from offsets " + value.String()
		}
		return text + in.keyPhrase(" of ") + " from offset " + value.String()
	case Watch:
		return text + in.keyPhrase(" of ") + " after revision " + value.String()
	case Follow:
		c := value.Cursor()
		return fmt.Sprintf("%s %d after revision %d", text, c.Watch, c.After)
	case Batch:
		return text + " " + value.String()
	case Range:
		return text + describeRange(value)
	case Transfer:
		if t, err := ParseTransfer(value); err == nil {
			return fmt.Sprintf("%s of %d from %s to %s%s", text, t.Amount, t.From, t.To, in.keyPhrase(" in "))
		}
		return text + " of " + value.String() + in.keyPhrase(" in ")
	case Txn:
		return text + in.keyPhrase(" of ") + " " + describeTransaction(value)
	default: // Read, Delete, Dequeue, Drain, Pop, Acquire, Release, Generate
		return text + in.keyPhrase(" of ")
	}
}

func (in Input) keyPhrase(preposition string) string {
	if in.Key == "" {
		return ""
	}
	if IsWhole(in.Key) { // a bare number would look like a value, not a key
		return preposition + "key " + in.Key
	}
	return preposition + ShowKey(in.Key)
}

// describeRange formats the argument of a range read, as in " of k3* at revision 7".
func describeRange(v Value) string {
	parts := slices.Collect(v.Elements())
	if len(parts) != 2 {
		return " " + v.String()
	}
	text := " of " + ShowKey(KeyOf(parts[0])) + "*"
	if parts[1] == "0" {
		return text
	}
	return text + " at revision " + parts[1].String()
}

// describeTransaction formats a transaction, such as "[r x = 3, append y 4]". Long ones are truncated.
func describeTransaction(v Value) string {
	const limit = 8
	var parts []string
	for m := range v.Micros() {
		parts = append(parts, m.String())
	}
	return "[" + textfmt.JoinTruncated(parts, limit) + "]"
}

// String describes the operation and its result, such as "read of k1 = 7", "write of 8 to
// k1", "compare-and-set of k1 from 7 to 8 (refused: found 9)", "dequeue = nothing".
func (o Op) String() string {
	switch o.Outcome {
	case Unknown:
		return o.In.String() + o.describeToken() + " (outcome unknown)"
	case Failed:
		return o.In.String() + o.describeToken() + " (failed)"
	}
	text := o.In.describe(o.Done()) + o.describeToken()
	switch o.In.F {
	case Read, Dequeue, Drain, Pop, Poll, Watch, Follow, Range, Generate:
		return text + " = " + o.Out.Value.String()
	case Append:
		if IsWhole(o.Out.Value) {
			return text + " at offset " + o.Out.Value.String()
		}
	case CAS:
		if !o.Out.Swapped {
			return text + fmt.Sprintf(" (refused: found %s)", o.Out.Value)
		}
	}
	return text
}

// Done returns the value to display for the operation, as in "what was done". Normally that is the argument,
// In.Value. For a successful transaction it is Out.Value, which lists the transaction's steps together with the
// results of its reads.
func (o Op) Done() Value {
	if o.In.F == Txn && o.Outcome == OK {
		return o.Out.Value
	}
	return o.In.Value
}

// describeToken describes the token or owner that a lock operation passed or received.
func (o Op) describeToken() string {
	text := ""
	if o.In.F != Acquire && o.In.F != Release {
		return text
	}
	named := o.In.Value
	isToken := o.In.F == Release && !strings.HasPrefix(string(named), `"`) // an owner is a string
	if named != Absent && isToken {
		text += " with token " + named.String()
	} else if named != Absent {
		text += " naming " + named.String()
	}
	if o.Out.Value != Absent && o.Out.Value != o.In.Value {
		text += " with token " + o.Out.Value.String()
	}
	return text
}

// Label returns a short description of the operation and its result for a diagram: "write 57", "read → 41",
// "cas 1 → 2, found 3". Each value is passed through the function fit, which may shorten it.
func (o Op) Label(fit func(string) string) string {
	show := func(v Value) string { return fit(v.String()) }
	in, ok := o.In, o.Outcome == OK
	switch in.F {
	case CAS:
		text := fmt.Sprintf("cas %s → %s", show(in.Expect), show(in.Value))
		if ok && !o.Out.Swapped {
			text += ", found " + show(o.Out.Value)
		}
		return text
	case Txn:
		return "txn " + fit(describeTransaction(o.Done()))
	}
	text := string(in.F)
	if in.Value != Absent {
		text += " " + show(in.Value)
	}
	showsAbsent := in.F == Read || in.F == Dequeue || in.F == Pop
	if ok && (o.Out.Value != Absent || showsAbsent) {
		text += " → " + show(o.Out.Value)
	}
	return text
}

// ClientName names the operation's client, as in "process 12" or "client alice". It uses the name that [NameClients]
// assigned, if any. Otherwise it uses the name or number from the history file.
func (o Op) ClientName() string {
	if strings.HasPrefix(o.Client, "client ") || strings.HasPrefix(o.Client, finalReaderPrefix) {
		return printable(o.Client)
	}
	if o.Client == "" {
		return "process " + o.Process.String()
	}
	if isNumeric(o.Client) {
		return "process " + o.Client
	}
	return "client " + printable(o.Client)
}

// Subject returns a noun phrase with the operation's client, key and node: "process 12's read of k3
// on n1".
func (o Op) Subject() string {
	return fmt.Sprintf("%s's %s%s%s", o.ClientName(), o.In.F.Noun(), o.In.keyPhrase(" of "), o.On())
}

// Request describes the request, without its key: "process 4's write of 57 on n2".
func (o Op) Request() string {
	in := o.In
	in.Key = ""
	return fmt.Sprintf("%s's %s%s", o.ClientName(), in, o.On())
}

// Claim returns a clause that states the operation's result, without the key: "process 4's dequeue on n2 returned
// nothing".
func (o Op) Claim() string {
	in := o.In
	in.Key = ""
	subject := fmt.Sprintf("%s's %s%s%s", o.ClientName(), in.describe(o.Done()), o.describeToken(), o.On())
	switch {
	case o.Outcome == Unknown:
		return subject + " has an unknown outcome"
	case o.Outcome == Failed:
		return subject + " failed"
	}
	switch in.F {
	case Read, Dequeue, Drain, Pop, Poll, Watch, Follow, Range, Generate:
		return subject + " returned " + o.Out.Value.String()
	case Append:
		if IsWhole(o.Out.Value) {
			return subject + " got offset " + o.Out.Value.String()
		}
	case CAS:
		if !o.Out.Swapped {
			return subject + " found " + o.Out.Value.String()
		}
	}
	return subject + " succeeded"
}

// On returns " on n1" for an operation sent to n1, or "" if the node is unknown.
func (o Op) On() string {
	if o.Node == "" {
		return ""
	}
	return " on " + printable(string(o.Node))
}
