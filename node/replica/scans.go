package replica

import "senkei/node/limits"

// This file paces scans: the reads, transactions and watches that return more than limits.SmallScanItemsMax items.
// Such a request is a few bytes long but slow to answer, so a burst of them in one step would hold up heartbeats.
// Each kind has a budget of items per tick, and the scans beyond it wait for a later tick.
//
// A small write to a large value is slow too: an append of one byte copies and hashes the whole value, and writes it to
// disk. So the stored bytes that a write touches count as items, and can make it a scan.

// scanQueues holds one queue for each kind of scan, so that a flood of one kind does not delay the others.
type scanQueues struct{ reads, txns, writes, watches scanQueue }

func newScanQueues() scanQueues {
	return scanQueues{
		reads:   scanQueue{budget: limits.ScanItemsMax, waitingMax: limits.QueuedScansMax},
		txns:    scanQueue{budget: limits.TxnScanItemsMax, waitingMax: limits.QueuedTxnScansMax},
		writes:  scanQueue{budget: limits.TxnScanItemsMax, waitingMax: limits.QueuedScansMax},
		watches: scanQueue{budget: limits.ScanItemsMax, waitingMax: limits.WatchesMax},
	}
}

type scanQueue struct {
	budget, waitingMax int

	spent   int        // the items of the started scans that no earlier tick's budget has covered
	latest  *request   // the last scan that has started since the budget was renewed, or nil
	waiting []*request // oldest first. Invariant: empty unless spent >= budget
}

// admitWrite reports whether the leader may propose a write now. If not, it has queued or refused the write.
func (r *Replica) admitWrite(req *request) bool {
	q := &r.scans.writes
	if req.command.Txn != nil {
		q = &r.scans.txns
	}
	if !r.admitScan(q, req) || !r.admitGrowth(req) {
		return false
	}

	r.open.addIncoming(req)
	return true
}

// addIncoming records the values of a large write, so that the writes behind it are paced before it is applied.
func (r *requests) addIncoming(req *request) {
	if req.command.Bytes() <= limits.SmallBodyBytesMax {
		return
	}
	req.isIncoming = true
	for key, value := range req.command.Values() {
		r.incoming[key] += len(value)
	}
}

func (r *requests) removeIncoming(req *request) {
	if !req.isIncoming {
		return
	}
	req.isIncoming = false
	for key, value := range req.command.Values() {
		r.incoming[key] -= len(value)
		if r.incoming[key] == 0 {
			delete(r.incoming, key)
		}
	}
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

// countItems returns how many items or events the request would get or touch now. It may stop counting at limit.
func (r *Replica) countItems(req *request, limit int) int {
	switch {
	case req.read != nil:
		return r.store.CountRange(req.read.Query, limit)
	case req.watch != nil:
		return r.store.CountChanges(*req.watch, limit)
	case req.command.Txn != nil:
		n := r.store.CountRanges(req.command.Txn, limit)
		if n == limit {
			return n
		}
		return n + r.countTouched(req)
	default:
		return r.countTouched(req)
	}
}

// countTouched converts the stored bytes that a write touches to items. As many bytes as the write carries are free,
// because limits.UncommittedBytesMax bounds those.
func (r *Replica) countTouched(req *request) int {
	touched := r.store.TouchedBytes(&req.command, r.open.incoming)
	return max(touched-req.command.Bytes(), 0) / limits.ScanItemBytes
}

// resumeScans renews the queue's budget, and calls resume for as many waiting scans as the budget covers.
func (r *Replica) resumeScans(q *scanQueue, resume func(*request)) {
	// A transaction scans only when it is applied. Without this wait, the transactions of many ticks could pile up
	// behind a slow disk, and then be applied in one step.
	if q.latest != nil && r.open.holds(q.latest) {
		return
	}

	// One transaction can cost many budgets, and the following ticks pay for it.
	q.spent, q.latest = max(q.spent-q.budget, 0), nil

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
