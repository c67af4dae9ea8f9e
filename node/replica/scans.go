package replica

import "senkei/node/limits"

// This file paces scans: the reads, transactions and watches that return more than limits.SmallScanItemsMax items.
// Such a request is a few bytes long but slow to answer, so a burst of them in one step would hold up heartbeats.
// Each kind has a budget of items per tick, and the scans beyond it wait for a later tick.

// scanQueues holds one queue for each kind of scan, so that a flood of one kind does not delay the others.
type scanQueues struct{ reads, txns, watches scanQueue }

func newScanQueues() scanQueues {
	return scanQueues{
		reads:   scanQueue{budget: limits.ScanItemsMax, waitingMax: limits.QueuedScansMax},
		txns:    scanQueue{budget: limits.TxnScanItemsMax, waitingMax: limits.QueuedTxnScansMax},
		watches: scanQueue{budget: limits.ScanItemsMax, waitingMax: limits.WatchesMax},
	}
}

type scanQueue struct {
	budget, waitingMax int

	spent   int        // the items of the scans that have started since the budget was renewed
	latest  *request   // the last of those scans, or nil
	waiting []*request // oldest first. Invariant: empty unless spent >= budget
}

// admitScan reports whether an open request may proceed now. If not, it has queued or refused the request.
func (r *Replica) admitScan(q *scanQueue, req *request) bool {
	switch {
	case !r.isScan(req):
		return true
	case q.spent < q.budget:
		q.spent += r.countItems(req, limits.RangeItemsMax)
		q.latest = req
		return true
	case len(q.waiting) < q.waitingMax:
		req.stage = queuedScan
		q.waiting = append(q.waiting, req)
	default:
		r.finish(req, Reply{Err: &Error{Code: Overloaded, Definite: true}})
	}
	return false
}

func (r *Replica) isScan(req *request) bool {
	return r.countItems(req, limits.SmallScanItemsMax+1) > limits.SmallScanItemsMax
}

// countItems returns how many items or events the request would get now. It stops counting at limit.
func (r *Replica) countItems(req *request, limit int) int {
	switch {
	case req.read != nil:
		return r.store.CountRange(req.read.Query, limit)
	case req.watch != nil:
		return r.store.CountChanges(*req.watch, limit)
	case req.command.Txn != nil:
		return r.store.CountRanges(req.command.Txn, limit)
	default:
		return 0
	}
}

// resumeScans renews the queue's budget, and calls resume for as many waiting scans as the budget covers.
func (r *Replica) resumeScans(q *scanQueue, resume func(*request)) {
	// A transaction scans only when it is applied. Without this wait, the transactions of many ticks could pile up
	// behind a slow disk, and then be applied in one step.
	if q.latest != nil && r.open.holds(q.latest) {
		return
	}
	q.spent, q.latest = 0, nil

	for len(q.waiting) > 0 && q.spent < q.budget {
		req := q.waiting[0]
		q.waiting[0] = nil
		q.waiting = q.waiting[1:]
		if r.open.holds(req) {
			r.open.detach(req)
			resume(req)
		}
	}
}
