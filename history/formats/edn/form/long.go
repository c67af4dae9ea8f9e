package form

import "iter"

// longBytes is the size of source text above which a collection is called long. To save memory, the Form of a
// long collection has no Items. It keeps the source text instead, and Elements parses that text again on
// demand. A set of a million elements thus needs little more memory than its text in the file.
//
// Code that may meet a long collection must use Len, Elements or Pick instead of Items.
const longBytes = 4 << 10

// Len returns the number of elements in a collection. A map has two per entry.
func (f *Form) Len() int { return max(int(f.count), len(f.Items)) }

// Elements yields the elements of a collection. For a map, keys and values alternate.
func (f *Form) Elements() iter.Seq[Form] {
	return func(yield func(Form) bool) {
		if f.count > 0 {
			f.reparse(yield)
			return
		}
		for _, item := range f.Items {
			if !yield(item) {
				return
			}
		}
	}
}

// Pick returns the elements of f if f is a list of exactly n elements. Otherwise it returns nil.
func (f *Form) Pick(n int) []Form {
	switch {
	case f.Kind != List || f.Len() != n:
		return nil
	case f.count == 0:
		return f.Items
	}
	items := make([]Form, 0, n)
	for item := range f.Elements() {
		items = append(items, item)
	}
	return items
}

// getLong implements Form.Get for a large map, which is stored as source text instead of in f.Items.
func (f *Form) getLong(keyword string) (Form, bool) {
	isKey, found := true, false
	for item := range f.reparse {
		if found {
			return item, true
		}
		found = isKey && item.Kind == Keyword && item.Text == keyword
		isKey = !isKey
	}
	return Form{}, false
}

// reparse yields the elements of a large collection by parsing its source text, f.Text, again. To save memory,
// the parsed elements of such a collection are not stored in f.Items (see longBytes).
func (f *Form) reparse(yield func(Form) bool) {
	r := NewReaderOf(f.Text, f.Line)
	r.inCollection = true
	for range f.count {
		var item Form
		if err := r.parseNext(&item, 1); err != nil {
			panic("form: what was read once is wrong the second time: " + err.Error())
		}
		if !yield(item) {
			return
		}
		if len(r.Items) > minItemsCap/2 {
			r.Items = nil // do not reuse the buffer: the caller may still hold items
		}
	}
}
