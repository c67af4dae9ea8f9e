package declared

import (
	"errors"

	"senkei/harness/systems/declared/internal/protocol"
	"senkei/history"
)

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
	why, ok := errors.AsType[*protocol.UnclearError](err)
	if !ok {
		if protocol.IsProtocolError(err) {
			return protocol.MarkMayServe(err)
		}
		return err
	}

	// If the server reports an error (status 500, say) for a kind of operation that has worked before, then the
	// user's YAML has the request right, and the store is to blame.
	_, worked := s.succeeded.Load(operation)
	isStoreDown := why.IsOutage || why.IsServerError && worked
	if isStoreDown && why.Unreadable == 0 {
		return err
	}

	return protocol.MarkMayServe(s.d.AddAdvice(err, why, f))
}
