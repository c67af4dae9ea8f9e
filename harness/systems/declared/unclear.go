package declared

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/base/errmark"
	"senkei/internal/base/grpc"
	"senkei/internal/base/textfmt"
)

// This file tells apart two reasons why an operation's outcome is unknown: the store was unavailable, or it sent
// a response that we cannot interpret. The second may be caused by a mistake in the YAML file that describes the
// store, so it must not count as an outage of the store.

// unclearError is the error for a response that cannot be interpreted.
type unclearError struct {
	why, answer   string
	advice        string // proposes a rule that would match the answer, if none did
	isServerError bool   // the server itself marks the answer as an error
	isOutage      bool   // the status says that the store is unavailable, whatever the request was

	unreadable history.ErrorKind // 0 unless the answer may be a result; see unreadable.go
	accepted   *acceptedAnswer   // set with unreadable, if a rule has accepted the answer
	absentRule string            // set with accepted: a rule by which the answer would mean an empty key
}

func (u *unclearError) Error() string { return u.why + ": " + u.answer }

// ErrorKind returns the kind of an unreadable value. Otherwise its result applies only if classifyError did not wrap u in
// cluster.ErrMayServe.
func (u *unclearError) ErrorKind() history.ErrorKind {
	return cmp.Or(u.unreadable, history.ErrorUnlisted)
}

// Answer returns the status and the text of the response. Its secrets are not masked.
func (u *unclearError) Answer() string { return u.answer }

// AbsentRule returns a rule by which an unreadable value would mean an empty key, or "" if no rule accepted the response.
func (u *unclearError) AbsentRule() string { return u.absentRule }

func unclearf(a response, format string, args ...any) error {
	return &unclearError{
		why:           fmt.Sprintf(format, args...),
		answer:        summarize(a),
		isServerError: a.serverError != "" || a.status >= 500,
		isOutage:      a.isOutage(),
	}
}

// isOutage reports whether the status says that the store is unavailable.
func (a response) isOutage() bool {
	return http.StatusBadGateway <= a.status && a.status <= http.StatusGatewayTimeout || a.code == "UNAVAILABLE"
}

// isServerFailure reports whether the answer says that the server has failed, and not something about the request.
func (a response) isServerFailure() bool {
	return a.status >= http.StatusInternalServerError || a.isOutage() || a.unsent
}

// isSuccess reports whether the protocol marks the answer as a success.
func (a response) isSuccess() bool {
	isHTTPSuccess := http.StatusOK <= a.status && a.status < http.StatusMultipleChoices
	return isHTTPSuccess || a.status == 0 && a.serverError == "" && !a.unsent
}

// isNotFound reports whether the status says that the key does not exist, or no longer does.
func (a response) isNotFound() bool {
	return a.status == http.StatusNotFound || a.status == http.StatusGone || a.code == "NOT_FOUND"
}

// noRuleError returns the error for a response to f that no rule matches, with a rule that would.
func noRuleError(a response, f history.Func) error {
	conditions, _ := conditionsOf(a)
	// A secret would not be masked once it is escaped.
	conditions = slices.DeleteFunc(conditions, func(c string) bool { return strings.Contains(c, `\`) })
	err := unclearf(a, reasonNoRule).(*unclearError)
	meaning, is := "leaves the outcome open", "info"
	switch {
	case isFollowerRefusal(a):
		meaning, is = "means that "+notLeaderMeaning, notLeader
	case a.isNotFound() && (f == history.Read || f == history.CAS || f == history.Delete):
		meaning, is = "means that nothing was there", "absent"
	}
	err.advice = fmt.Sprintf("if it %s, end the answers with {%s}", meaning,
		strings.Join(append(conditions, "is: "+is), ", "))

	// The store says that this answer holds a result. A corrupt value may be why it fits no rule.
	if f.Tells() && a.isSuccess() {
		err.unreadable = a.unreadableKind()
	}
	return err
}

// withAdvice adds advice to the error for an answer, in place of any proposal of a rule.
func withAdvice(err error, advice string) error {
	if unclear, ok := errors.AsType[*unclearError](err); ok {
		unclear.advice = advice
		return err
	}
	return fmt.Errorf("%w (%s)", err, advice)
}

// classifyError decides whether an operation's error is evidence that the store is down. If the store did
// respond, and we merely could not understand the response, then the user's YAML may be at fault. In that case
// classifyError wraps the error in cluster.ErrMayServe.
//
// Call classifyError after every operation, even if err is nil, because earlier successes affect the decision.
func (s *System) classifyError(o history.Object, f history.Func, err error) error {
	operation := string(o) + " " + string(f)
	if err == nil {
		s.succeeded.Store(operation, true)
		return nil
	}
	why, ok := errors.AsType[*unclearError](err)
	if !ok {
		if isProtocolError(err) {
			return mayServeError{err}
		}
		return err
	}

	// If the server reports an error (status 500, say) for a kind of operation that has worked before, then the
	// user's YAML has the request right, and the store is to blame.
	_, worked := s.succeeded.Load(operation)
	isStoreDown := why.isOutage || why.isServerError && worked
	if isStoreDown && why.unreadable == 0 {
		return err
	}

	if m := why.accepted; m != nil {
		why.absentRule = s.d.proposeRule(*m, "absent")

		// A summary may keep only one short sentence, so the first has both the answer's beginning and the remedies.
		brief := m.answer
		brief.text = textfmt.Truncate(s.d.redact(brief.text), 60)
		err = errmark.Mark(fmt.Errorf("%s, which %s accepts (%s). %s", quoteAnswer(brief), m.rule.Is.whereInDescription(),
			s.d.adviseOnUnreadable(*m, f), textfmt.Capitalize(why.why)), err)
	} else if why.advice != "" {
		err = fmt.Errorf("%w (%s)", err, why.advice)
	}
	return mayServeError{err}
}

// mayServeError makes an error match cluster.ErrMayServe, without changing its text.
type mayServeError struct{ error }

func (e mayServeError) Unwrap() []error { return []error{cluster.ErrMayServe, e.error} }

// isProtocolError reports whether the server's response violated its protocol. net/http has no type for
// such errors, but their messages all contain "malformed".
func isProtocolError(err error) bool {
	_, syntax := errors.AsType[*json.SyntaxError](err)
	isTyped := syntax || errors.Is(err, errBadRESP) || errors.Is(err, grpc.ErrMalformed)
	return isTyped || strings.Contains(err.Error(), ": malformed ")
}
