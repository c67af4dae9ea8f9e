package api

import (
	"errors"
	"fmt"
	"net/http"

	"senkei/node/limits"
	"senkei/node/raft"
	"senkei/node/replica"
)

// The JSON names in this file are part of the HTTP API (docs/raft/api.md). Clients depend on them, so they must not change.

// Code says why a request failed. It is either a code from package replica or one of the constants below.
type Code = replica.Code

const (
	// NotFound: the key to read does not exist.
	NotFound Code = "not_found"
	// UnknownPath: no route has this path.
	UnknownPath Code = "unknown_path"
	// UnknownMethod: the path does not offer this HTTP method.
	UnknownMethod Code = "unknown_method"
	// Unauthorized: the request does not carry the token of the cluster.
	Unauthorized Code = "unauthorized"
	// Stopping: the node shut down before the request was answered.
	Stopping Code = "stopping"
	// NotMember: the node is not healthy, because it was removed from the cluster or cannot join it.
	NotMember Code = "not_member"
	// TooSlow: the server ended a watch because its client read the events too slowly. All watches share a limited
	// buffer for unread events, and other watches were waiting for room in it.
	TooSlow Code = "too_slow"
	// Unsent: the client sent no byte of the request.
	Unsent Code = "unsent"
	// Unanswered: the client sent all or part of the request, and got no valid response.
	Unanswered Code = "unanswered"
)

// Error describes why a request failed. Its Message field is a human-readable sentence.
type Error struct {
	Code    Code   `json:"code"`
	Message string `json:"message"`
	// Definite means that the operation had no effect and never will.
	Definite      bool    `json:"definite"`
	Leader        raft.ID `json:"leader,omitempty"`         // whom to ask instead, if known
	LeaderAddress string  `json:"leader_address,omitempty"` // its client address, if known
	// Operation is the index, from 0, of the failed operation in the chosen branch of a transaction.
	Operation *int `json:"operation,omitempty"`
	// Consistency is set when a read finds no key (NotFound). It is the level that the read asked for, as in
	// Reply.Consistency.
	Consistency string `json:"consistency,omitempty"`

	cause error
}

// Error formats the error as "code: message".
func (e *Error) Error() string { return fmt.Sprintf("%s: %s", e.Code, e.Message) }

// Unwrap returns the underlying network or decoding error, if any.
func (e *Error) Unwrap() error { return e.cause }

// Definite reports whether err proves that the operation had no effect and never will. That is the case if the server
// said so, or if no byte of the request was sent.
func Definite(err error) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && e.Definite
}

// CodeOf returns the code of an error that a Client returned. It returns "" for any other error, and for nil.
func CodeOf(err error) Code {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Code
	}
	return ""
}

// isStoreResult reports whether an error code comes from applying a command, as when an increment finds a
// value that is not a number. The store records these errors in the client's session, just as it records a
// success.
func isStoreResult(code Code) bool {
	switch code {
	case replica.TooLarge, replica.NotNumber, replica.OutOfRange, replica.ResultTooLarge:
		return true
	default:
		return false
	}
}

func refuse(code Code, format string, args ...any) *Error {
	return &Error{Code: code, Definite: true, Message: fmt.Sprintf(format, args...)}
}

// httpStatus maps an error to an HTTP status. Status 503 means that the operation had no effect, so a retry is safe.
// Status 504 means that the outcome is unknown.
func (e *Error) httpStatus() int {
	switch e.Code {
	case replica.NotLeader:
		return http.StatusMisdirectedRequest
	case replica.Invalid:
		return http.StatusBadRequest
	case replica.TooLarge:
		return http.StatusRequestEntityTooLarge
	case replica.NotNumber, replica.OutOfRange, replica.ResultTooLarge:
		return http.StatusUnprocessableEntity
	case replica.QuotaExceeded:
		return http.StatusInsufficientStorage
	case Unauthorized:
		return http.StatusUnauthorized
	case replica.SessionExpired, replica.StaleSequence, replica.ChangePending:
		return http.StatusConflict
	case NotFound, UnknownPath:
		return http.StatusNotFound
	case replica.AlreadyMember:
		return http.StatusPreconditionFailed
	case replica.Compacted:
		return http.StatusGone
	case UnknownMethod:
		return http.StatusMethodNotAllowed
	}
	if e.Definite {
		return http.StatusServiceUnavailable
	}
	return http.StatusGatewayTimeout
}

// explain returns the message for a replica's error.
func explain(failure *replica.Error) string {
	const doubt = "whether the operation took effect is unknown"
	switch failure.Code {
	case replica.NotLeader:
		if failure.Leader == raft.None {
			return "this server does not lead and knows no leader"
		}
		return fmt.Sprintf("this server does not lead, %s does", failure.Leader)
	case replica.NoLeader:
		return "no leader appeared in time"
	case replica.LeaderLost:
		return "the leader lost its leadership meanwhile, and " + doubt
	case replica.Timeout:
		return "no answer came in time, and " + doubt
	case replica.Overloaded:
		return "too many requests are open"
	case replica.Invalid:
		return "the request is not valid"
	case replica.SessionExpired:
		return "the session is not known or expired: begin a new one with sequence number 1"
	case replica.StaleSequence:
		return "a later command of this session was applied, or another one with this sequence number, " +
			"so this one has no reply"
	case replica.TooLarge:
		return fmt.Sprintf("the value would have more than %d bytes", limits.ValueBytesMax)
	case replica.NotNumber:
		return "the key holds a value that is no decimal number of 64 bits"
	case replica.OutOfRange:
		return "the sum does not fit into 64 bits"
	case replica.ResultTooLarge:
		return fmt.Sprintf("the transaction would read more than %d bytes or %d items: give its ranges a limit",
			limits.ResultBytesMax, limits.RangeItemsMax)
	case replica.Compacted:
		return "this server does not remember all changes after that revision: read the keys, " +
			"and watch on after the revision of the answer"
	case replica.ChangePending:
		return "another change of the members is under way: try again once it is done"
	case replica.LastVoter:
		return "the change would leave no member that votes"
	case replica.AlreadyMember:
		return "a member with another address has this id: give the new server another id"
	case replica.TooManyServers:
		return fmt.Sprintf("the cluster already has %d members, which is the limit", limits.ServersMax)
	case replica.NoTransferee:
		return "there is no such other member that votes and answers"
	case replica.QuotaExceeded:
		return "the store would exceed its quota: delete keys, or restart the nodes with a larger --quota-bytes"
	case replica.UpgradePending:
		return "a server of the cluster runs an older version that does not know this kind of request: upgrade it first"
	case replica.TransferFailed:
		return "the other server did not take over the leadership in time"
	case Stopping:
		if failure.Definite {
			return "the server is stopping"
		}
		return "the server stopped meanwhile, and " + doubt
	default:
		return string(failure.Code)
	}
}
