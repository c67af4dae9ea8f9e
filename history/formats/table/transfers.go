package table

import (
	"slices"

	"senkei/history"
)

// transferParts names the fields of a bank transfer. Some tables have a column for each field. This file
// combines those three cells into one value, such as {"amount":5,"from":1,"to":2}.
var transferParts = []string{"amount", "from", "to"}

// claimTransferColumns looks for one column for each name in transferParts. It marks those columns as taken and returns
// them. It returns nil if any of the columns is missing.
func (s *sample) claimTransferColumns(l *layout) (columns []int) {
	if len(s.rowsOf(l, history.Transfer)) == 0 {
		return nil
	}
	for _, part := range transferParts {
		at := s.findFree(l, 0, func(i int) bool { return s.canonicalName(i) == part })
		if at < 0 {
			return nil
		}
		columns = append(columns, at)
	}
	for _, at := range columns {
		l.taken[at] = true
	}
	return columns
}

// readTransfer handles tables that spread a bank transfer over several columns (see transferParts). If the
// row is a transfer, readTransfer combines those cells into one value, and stores it in to.value. It does
// nothing if any of the cells is blank.
func (r *rowReader) readTransfer(fields []field, to *row) error {
	if r.transferColumns == nil || slices.Max(r.transferColumns) >= len(fields) ||
		r.resolveFunc(to.function) != history.Transfer {
		return nil
	}
	var parts []history.Entry
	for i, at := range r.transferColumns {
		c, err := r.cells.parse(fields[at])
		if err != nil || !c.hasValue() {
			return err
		}
		parts = append(parts, history.Entry{Key: history.Text(transferParts[i]), Value: c.value})
	}
	v, err := history.Map(parts...)
	if err == nil {
		to.value, err = r.cells.parseText(string(v), fieldJSON)
	}
	return err
}
