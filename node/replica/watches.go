package replica

import (
	"slices"

	"senkei/node/kv"
)

// Any server answers a watch from its own state, one page at a time. The client asks again from
// where the answer ends.

// watch takes a watch, and answers it at once if there is something to tell.
func (r *Replica) watch(req *request) {
	w := *req.watch
	req.watch, req.stage = &w, watching
	if !r.tell(req) {
		r.watches = append(r.watches, req)
	}
}

// tell answers a watch, unless nothing has happened to its keys.
func (r *Replica) tell(req *request) bool {
	found := r.store.Changes(*req.watch)
	if found.Code == kv.Done && len(found.Events) == 0 {
		req.watch.After = found.Revision
		return false
	}
	r.finish(req, Reply{Result: found, Err: refusal(found.Code)})
	return true
}

// tellAll answers the watches that something happened for. Those whose time is up were answered.
func (r *Replica) tellAll() {
	r.watches = slices.DeleteFunc(r.watches, func(req *request) bool { return !r.open.holds(req) || r.tell(req) })
}
