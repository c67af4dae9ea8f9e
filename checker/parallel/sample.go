package parallel

import (
	"cmp"
	"slices"
	"time"

	"senkei/checker"
	"senkei/history"
)

// sampleSize is roughly how many operations are kept in memory for the report, when a history is too long to
// keep in memory as a whole. See History.
const sampleSize = 1 << 17

// sampler keeps an evenly spaced sample of the operations that it is given. When the sample reaches twice sampleSize,
// the sampler drops every second operation and doubles its stride.
type sampler struct {
	ops          []history.Op
	stride, seen int
}

func (s *sampler) put(op *history.Op) {
	s.stride = max(s.stride, 1)
	if s.seen%s.stride == 0 {
		s.makeRoom()
		s.ops = append(s.ops, *op)
	}
	s.seen++
	if len(s.ops) < 2*sampleSize {
		return
	}
	for i := range sampleSize {
		s.ops[i] = s.ops[2*i]
	}
	s.ops, s.stride = s.ops[:sampleSize], 2*s.stride
}

// makeRoom makes the slice 8 times larger when it is full, up to a limit of 2*sampleSize. Plain append would
// copy it too often: with a million operations, the copying would take 20% of the check's time.
func (s *sampler) makeRoom() {
	if n := len(s.ops); n == cap(s.ops) {
		size := min(max(8*n, 64), 2*sampleSize)
		s.ops = append(make([]history.Op, 0, size), s.ops...)
	}
}

// violationMargin is how far SampleAround looks before and after the operation that violates the property.
const violationMargin = time.Second

// SampleAround adds a violation and its context to the sample that the report shows. It adds:
//
//   - all operations of the violation
//   - some evenly spaced operations that use the violation's key or ran near the time of the violation
//
// It does nothing if the violation is nil, or if the whole history is in memory.
func (h *History) SampleAround(violation *checker.Core) {
	if h.InMemory() || violation == nil {
		return
	}
	involved := map[int]bool{}
	violation.Each(func(op *history.Op) { involved[op.ID] = true })
	from, to := violation.Culprit.Start-violationMargin, violation.Culprit.End+violationMargin
	var near sampler
	for key, ops := range h.ByKey() {
		for i := range ops {
			op := &ops[i]
			switch {
			case involved[op.ID]:
				h.Ops = append(h.Ops, *op)
			case key == violation.Key, op.Start <= to && op.End >= from:
				near.put(op)
			}
		}
	}
	h.Ops = sortedByID(append(h.Ops, near.ops...))
}

// sortedByID sorts operations in place and drops duplicates.
func sortedByID(ops []history.Op) []history.Op {
	slices.SortFunc(ops, func(a, b history.Op) int { return cmp.Compare(a.ID, b.ID) })
	return slices.CompactFunc(ops, func(a, b history.Op) bool { return a.ID == b.ID })
}
