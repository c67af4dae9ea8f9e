package limits

import "cmp"

// Bounds holds the limits that a test may lower, so that even a short run reaches them. A field that is zero
// takes its default, which is the constant of the same name with the suffix Max. For example, Sessions
// defaults to SessionsMax. All servers of a cluster must use the same bounds. If you add a field, add it to
// forEach too.
//
// Bounds is part of the simulator's saved plans, such as failure.json, so its JSON names must not change (see
// docs/compatibility.md).
type Bounds struct {
	ValueBytes   int `json:"value_bytes,omitempty"` // limits only the value that an append produces
	RangeItems   int `json:"range_items,omitempty"`
	RangeBytes   int `json:"range_bytes,omitempty"`
	ResultBytes  int `json:"result_bytes,omitempty"`
	Sessions     int `json:"sessions,omitempty"`
	SessionBytes int `json:"session_bytes,omitempty"`
	Events       int `json:"events,omitempty"`
	EventBytes   int `json:"event_bytes,omitempty"`

	Open     int `json:"open,omitempty"`
	Forwards int `json:"forwards,omitempty"`

	AppendBytes      int `json:"append_bytes,omitempty"`
	InflightEntries  int `json:"inflight_entries,omitempty"`
	InflightBytes    int `json:"inflight_bytes,omitempty"`
	LogBytes         int `json:"log_bytes,omitempty"`
	UncommittedBytes int `json:"uncommitted_bytes,omitempty"`
	GroupBytes       int `json:"group_bytes,omitempty"`
}

// forEach calls the given function for every field of b. It passes a pointer to the field, and the field's default
// value, which is also the highest value allowed.
func (b *Bounds) forEach(do func(field *int, defaultValue int)) {
	do(&b.ValueBytes, ValueBytesMax)
	do(&b.RangeItems, RangeItemsMax)
	do(&b.RangeBytes, RangeBytesMax)
	do(&b.ResultBytes, ResultBytesMax)
	do(&b.Sessions, SessionsMax)
	do(&b.SessionBytes, SessionBytesMax)
	do(&b.Events, EventsMax)
	do(&b.EventBytes, EventBytesMax)
	do(&b.Open, OpenMax)
	do(&b.Forwards, ForwardsMax)
	do(&b.AppendBytes, AppendBytesMax)
	do(&b.InflightEntries, InflightEntriesMax)
	do(&b.InflightBytes, InflightBytesMax)
	do(&b.LogBytes, LogBytesMax)
	do(&b.UncommittedBytes, UncommittedBytesMax)
	do(&b.GroupBytes, GroupBytesMax)
}

// WithDefaults returns a copy of b in which each zero field is set to its default, such as SessionsMax for Sessions.
func (b Bounds) WithDefaults() Bounds {
	b.forEach(func(bound *int, limit int) { *bound = cmp.Or(*bound, limit) })
	return b
}

// Valid reports whether every field is between 0 and its default. A limit can be lowered but not raised.
func (b Bounds) Valid() bool {
	valid := true
	b.forEach(func(bound *int, limit int) { valid = valid && 0 <= *bound && *bound <= limit })
	return valid
}
