package replica

// admitGrowth reserves room for a write under Config.QuotaBytes. If there is none, it refuses the write and returns
// false.
//
// Only the leader checks the quota, and only before it proposes. A command in the log is always applied, so servers
// with different quotas, or of a release that has none, keep equal states.
func (r *Replica) admitGrowth(req *request) bool {
	if r.cfg.QuotaBytes == 0 {
		return true
	}

	growth := r.store.Growth(&req.command)
	if growth > 0 && r.store.Bytes()+r.open.growth+growth > r.cfg.QuotaBytes {
		r.finish(req, Reply{Err: &Error{Code: QuotaExceeded, Definite: true}})
		return false
	}

	// A delete that is ahead in the log may free the value that this write replaces. No other write may take that room.
	req.growth = r.store.GrowthMax(&req.command)
	r.open.growth += req.growth
	return true
}
