// Package errmark classifies errors without changing their messages.
package errmark

// Mark returns an error that has the same message as err, and that errors.Is matches with both err and kind. err must
// not be nil.
func Mark(err, kind error) error { return &marked{err, kind} }

type marked struct{ err, kind error }

func (m *marked) Error() string   { return m.err.Error() }
func (m *marked) Unwrap() []error { return []error{m.err, m.kind} }
