package protocol

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/base/grpc"
)

// This file tells apart two reasons why an operation's outcome is unknown: the store was unavailable, or it sent
// a response that we cannot interpret. The second may be caused by a mistake in the YAML file that describes the
// store, so it must not count as an outage of the store.

// UnclearError is the error for a response that cannot be interpreted.
type UnclearError struct {
	Why, Summary  string
	Advice        string // proposes a rule that would match the answer, if none did
	IsServerError bool   // the server itself marks the answer as an error
	IsOutage      bool   // the status says that the store is unavailable, whatever the request was

	Unreadable   history.ErrorKind // 0 unless the answer may be a result whose value cannot be read
	ProposedRule string            // a rule by which the answer would mean an empty key, if another rule has accepted it
}

func (u *UnclearError) Error() string { return u.Why + ": " + u.Summary }

// ErrorKind returns the kind of an unreadable value. Otherwise its result applies only if [MarkMayServe] has not
// wrapped u.
func (u *UnclearError) ErrorKind() history.ErrorKind {
	return cmp.Or(u.Unreadable, history.ErrorUnlisted)
}

// Answer returns the status and the text of the response. Its secrets are not masked.
func (u *UnclearError) Answer() string { return u.Summary }

// AbsentRule returns a rule by which an unreadable value would mean an empty key, or "" if no rule accepted the response.
func (u *UnclearError) AbsentRule() string { return u.ProposedRule }

// Unclearf returns an [UnclearError] for the response a. The formatted text says why it cannot be interpreted.
func Unclearf(a Response, format string, args ...any) error {
	return &UnclearError{
		Why:           fmt.Sprintf(format, args...),
		Summary:       Summarize(a),
		IsServerError: a.ServerError != "" || a.Status >= 500,
		IsOutage:      a.IsOutage(),
	}
}

// WithAdvice adds advice to the error for an answer, in place of any proposal of a rule.
func WithAdvice(err error, advice string) error {
	if unclear, ok := errors.AsType[*UnclearError](err); ok {
		unclear.Advice = advice
		return err
	}
	return fmt.Errorf("%w (%s)", err, advice)
}

// MarkMayServe makes err match cluster.ErrMayServe, without changing its text.
func MarkMayServe(err error) error { return mayServeError{err} }

type mayServeError struct{ error }

func (e mayServeError) Unwrap() []error { return []error{cluster.ErrMayServe, e.error} }

// IsProtocolError reports whether the server's response violated its protocol. net/http has no type for
// such errors, but their messages all contain "malformed".
func IsProtocolError(err error) bool {
	_, syntax := errors.AsType[*json.SyntaxError](err)
	isTyped := syntax || errors.Is(err, errBadRESP) || errors.Is(err, grpc.ErrMalformed)
	return isTyped || strings.Contains(err.Error(), ": malformed ")
}
