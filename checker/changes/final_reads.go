package changes

import (
	"fmt"
	"slices"

	"senkei/history"
	"senkei/internal/base/textfmt"
)

// A store whose reads may be stale must still keep its batches. Only range reads see their keys, so the check for lost
// writes of registers does not cover them.

// ShowsBatches reports whether the last range reads in h show all acknowledged batches.
func ShowsBatches(h history.History) bool {
	read, _ := newScan(Log{ReadRevisions: true}, h.ByKey()).findMissingBatch(h.Faults)
	return read == nil
}

// checkFinalReads reports an acknowledged batch that no node shows in the end. If the batch may still arrive, it sets
// s.doubt instead.
func (s *scan) checkFinalReads(faults []history.FaultInterval) {
	if s.Lag == 0 || len(s.findings) > 0 {
		return
	}
	read, m := s.findMissingBatch(faults)
	if read == nil {
		return
	}

	reason := fmt.Sprintf("%s %s. No node's final read showed all acknowledged batches, for which replicas have %s",
		name(read), m, textfmt.Duration(s.Lag))
	isRecent := func(op *history.Op) bool { return op.In.F == history.Batch && read.Start-op.Start < s.Lag }
	if slices.ContainsFunc(s.results, isRecent) {
		s.doubt = reason
		return
	}
	s.report(readNotCurrent, read, m.contrary.witness, "%s", reason)
}

// findMissingBatch returns the last read of a range that lacks an acknowledged batch on every node, or nil. Only a
// node's last read counts, and only if it follows all faults and batches.
func (s *scan) findMissingBatch(faults []history.FaultInterval) (*history.Op, *mismatch) {
	quiet := -1                         // the position of the last fault or batch
	acknowledged := map[string]uint64{} // the revision of each key's last batch
	for _, f := range faults {
		quiet = max(quiet, f.From)
		if f.To != history.Never {
			quiet = max(quiet, f.To)
		}
	}
	for _, e := range s.entries {
		if e.witness.In.F == history.Batch && e.witness.Changed() {
			quiet, acknowledged[e.Key] = max(quiet, e.witness.Complete), e.Revision
		}
	}

	var reads []*history.Op
	asked := map[history.Value][]history.NodeID{} // by query
	isShown := map[history.Value]bool{}
	mismatches := map[*history.Op]*mismatch{}
	for _, op := range slices.Backward(s.results) {
		query := op.In.Value
		if op.Invoke < quiet || op.In.F != history.Range || !s.isCheckedRead(op) || slices.Contains(asked[query], op.Node) {
			continue
		}
		reads, asked[query] = append(reads, op), append(asked[query], op.Node)

		v, low := s.viewOf(op), uint64(0)
		for _, row := range v.rows {
			low = max(low, acknowledged[row.Key])
		}
		_, mismatches[op] = s.match(v, low, never)
		isShown[query] = isShown[query] || v.isPast || mismatches[op] == nil
	}

	for _, op := range reads {
		if !isShown[op.In.Value] {
			return op, mismatches[op]
		}
	}
	return nil, nil
}
