package replica

import (
	"slices"

	"senkei/node/kv"
)

// This file answers watches, which are long polls for changes to keys. Any server can answer a watch from its
// own state, without a leader. Each answer is one page of events. The client then sends a new watch that
// starts at the revision where the page ended.

// watch answers a new watch at once if matching events already exist. Otherwise it adds the watch to
// r.watches, to wait for a change.
func (r *Replica) watch(req *request) {
	w := *req.watch
	req.watch, req.stage = &w, watching
	if r.admitScan(&r.scans.watches, req) && !r.tryAnswerWatch(req) {
		r.watches = append(r.watches, req)
	}
}

// tryAnswerWatch answers a watch if there are events or an error to report, and returns whether it did. Otherwise
// it moves the watch up to the current revision, so that the next attempt looks only at newer changes.
func (r *Replica) tryAnswerWatch(req *request) bool {
	found := r.store.Changes(*req.watch)
	if found.Code == kv.Done && len(found.Events) == 0 {
		req.watch.After = found.Revision
		return false
	}
	r.finish(req, Reply{Result: found, Err: refusal(found.Code)})
	return true
}

// answerWatches answers the watches whose keys have changed, and drops those that have timed out.
func (r *Replica) answerWatches() {
	r.watches = slices.DeleteFunc(r.watches,
		func(req *request) bool { return !r.open.holds(req) || r.tryAnswerWatch(req) })
}
