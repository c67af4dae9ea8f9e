package table

import "senkei/history"

// This file detects tables that put keys in the value column.
//
// A read takes no argument, so its value cell usually holds its result. But in some tables that cell holds
// the key: either as a copy of the key column, or as an object such as {"key":"a"}. Such a key must not be
// mistaken for the result.

// readsRepeatKey reports whether the value column of a read just holds a copy of the key, as in key=x,
// value=x, result=5. It returns false if no read has data in the result column.
func (s *sample) readsRepeatKey(l *layout) bool {
	repeated, hasResult := false, false
	for _, row := range s.rowsOf(l, history.Read) {
		switch v := l.cell(row, roleValue); {
		case isNullText(v):
		case v == l.cell(row, roleKey):
			repeated = true
		default:
			return false
		}
		hasResult = hasResult || !isNullOrStatus(l.cell(row, roleResult))
	}
	return repeated && hasResult
}

// hasEmbeddedKeys reports whether the table has no key column, and puts keys in its value column instead, as in
// {"key":"a","value":1}.
func (s *sample) hasEmbeddedKeys(l *layout) bool {
	if l.has(roleKey) || !l.has(roleValue) {
		return false
	}
	for _, row := range s.rowsOf(l, history.Read) {
		v, err := history.ParseValue([]byte(l.cell(row, roleValue)))
		// To tell whether the value column also holds the keys, look for a read whose value is just
		// {"key":"a"}. That almost certainly says which key to read. A write of {"key":"a","value":1} would
		// prove nothing, because the whole object could be the data.
		if _, rest, ok := v.Named(); err == nil && ok && rest == history.Absent {
			return true
		}
	}
	return false
}

// extractEmbeddedKey unwraps a value or a result of the form {"key":"a","value":1}. It stores the key in
// r.key, and leaves only the 1 in the cell. A cell of any other form stays unchanged.
func (r *row) extractEmbeddedKey(c *cellParser) error {
	for _, to := range []*cell{&r.value, &r.result} {
		k, rest, ok := to.value.Named()
		if !ok {
			continue
		}
		r.key = k
		*to = cell{}
		if rest != history.Absent {
			var err error
			*to, err = c.parseText(string(rest), fieldJSON)
			if err != nil {
				return err
			}
		}
	}
	return nil
}
