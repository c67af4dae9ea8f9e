package declared

import (
	"maps"

	"senkei/harness/systems/declared/description"
	"senkei/harness/systems/declared/internal/protocol"
	"senkei/history"
)

// A lock's handle is what its acquire took from the store's answers, such as the ID of a lease. The client keeps
// it, and the release of the same key gets it as {{.Taken.NAME}}.

// keepHandle stores the handle of a lock that was acquired. a is the last answer, which the rule r matched.
func (c *client) keepHandle(
	q *description.RequestTemplate, r *description.Rule, a protocol.Response, scope description.RequestData,
) error {
	taken, err := r.Capture(a)
	if err != nil {
		return err
	}
	if c.handles == nil {
		c.handles = map[string]map[string]string{}
	}
	handle := maps.Clone(scope.Taken)
	maps.Copy(handle, q.CaptureDefaults())
	maps.Copy(handle, taken)
	c.handles[scope.Key] = handle
	return nil
}

// takeHandle removes and returns the handle of the lock that is being released. If this client did not acquire
// the lock, the result is empty, and a request that needs a handle fails without being sent.
func (c *client) takeHandle(in history.Input) map[string]string {
	if in.F != history.Release {
		return nil
	}
	handle := c.handles[in.Key]
	delete(c.handles, in.Key)
	return handle
}
