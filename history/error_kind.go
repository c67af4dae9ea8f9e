package history

import (
	"slices"
	"strings"
)

// ErrorKind tells checkers why an operation did not succeed, so that they need not read the error's text.
type ErrorKind uint8

// The kinds of errors. The zero value means that no kind was recorded; see [Op.EndedWith].
const (
	// OtherError is any error that checkers give no special meaning.
	OtherError ErrorKind = iota + 1
	// DataGone means that a healthy node said that previously stored data no longer exists.
	DataGone
	// ReplyUnclear means that the store replied, but the client did not understand the reply.
	ReplyUnclear
	// NotAsked means that the client was not ready, and sent nothing.
	NotAsked
	// ErrorUnlisted means that the store reported an error of its own, for which the client has no rule.
	ErrorUnlisted
	// NotLeader means that a node refused the operation because only the leader serves it.
	NotLeader
	// ClientFailed means that a client program crashed or hung. It is a special case of ReplyUnclear: the store may
	// have replied, but the reply did not get through.
	ClientFailed
	// ClientSilent means that a client program did not answer in time. It may have hung, or waited for the store.
	ClientSilent
	// Compacted means that a node has discarded the changes that a watch asked for, and did not say which are left.
	Compacted
	// ValueUnreadable means that a reply counts as a result, but that no value could be read from it. The value may be
	// corrupt. It is a special case of ReplyUnclear.
	ValueUnreadable
	// ValueIncomplete is like ValueUnreadable, but the reply ended with its connection, in the middle of a value. A fault
	// may have cut it off.
	ValueIncomplete
)

// errorKindNames holds the values of the field "error_kind". They are stored, and must not change.
var errorKindNames = []string{
	OtherError: "other", DataGone: "gone", ReplyUnclear: "unclear", NotAsked: "not-asked", ErrorUnlisted: "unlisted",
	NotLeader: "not-leader", ClientFailed: "client-failed", ClientSilent: "client-silent", Compacted: "compacted",
	ValueUnreadable: "unreadable", ValueIncomplete: "incomplete",
}

// String returns the kind's name in a history file, such as "gone", or "" for the zero value.
func (k ErrorKind) String() string { return errorKindNames[k] }

// isUnclearReply reports whether k is a special case of ReplyUnclear.
func (k ErrorKind) isUnclearReply() bool { return k == ClientFailed || k.IsUnreadable() }

// IsUnreadable reports whether k is ValueUnreadable or ValueIncomplete.
func (k ErrorKind) IsUnreadable() bool { return k == ValueUnreadable || k == ValueIncomplete }

// errorKindOf is the inverse of [ErrorKind.String]. It returns 0 for any other name.
func errorKindOf(name string) ErrorKind { return ErrorKind(max(0, slices.Index(errorKindNames, name))) }

// EndedWith reports whether the operation ended with an error of the given kind. If no kind was recorded, as
// in the files of earlier releases and of other tools, the error's text decides.
func (o Op) EndedWith(kind ErrorKind) bool {
	switch {
	case o.Outcome == OK:
		return false
	case o.ErrKind != 0:
		return o.ErrKind == kind || kind == ReplyUnclear && o.ErrKind.isUnclearReply()
	case kind > NotAsked: // no text marks the later kinds
		return false
	case kind == OtherError:
		return !hasStoredMarker(o.Err, DataGone, ReplyUnclear, NotAsked)
	}
	return hasStoredMarker(o.Err, kind)
}

// Gone is the text that marks an error as [DataGone] in a file that records no kinds.
const Gone = "what was stored is gone"

// IsGone reports whether the operation failed because stored data no longer exists. The durability checker
// treats that as evidence of data loss.
func (o Op) IsGone() bool { return o.Outcome == Failed && o.EndedWith(DataGone) }

// hasStoredMarker reports whether an error's text has the words by which earlier releases marked one of the
// kinds. The words belong to the stored format, and do not follow today's messages.
func hasStoredMarker(text string, kinds ...ErrorKind) bool {
	markers := [...]string{DataGone: Gone, ReplyUnclear: "the store may serve", NotAsked: "the store was not asked"}
	return slices.ContainsFunc(kinds, func(k ErrorKind) bool { return k > OtherError && strings.Contains(text, markers[k]) })
}

// kindToStore returns the kind that a recorder stores with an error's text. It leaves out OtherError, which
// most errors are, unless the text would then be taken for another kind.
func kindToStore(kind ErrorKind, text string) ErrorKind {
	if kind == OtherError && !hasStoredMarker(text, DataGone, ReplyUnclear, NotAsked) {
		return 0
	}
	return kind
}
