package limits

import "cmp"

// Bounds are the limits that a test may lower, so that a short run reaches them. 0 stands for the constant of the same
// name. All servers of a cluster must have the same bounds.
type Bounds struct {
	ValueBytes   int `json:"value_bytes,omitempty"` // only bounds what an append makes of a value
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

// each calls do with every bound and its constant.
func (b *Bounds) each(do func(bound *int, most int)) {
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

// Usual returns the bounds with the constants in place of zeros.
func (b Bounds) Usual() Bounds {
	b.each(func(bound *int, most int) { *bound = cmp.Or(*bound, most) })
	return b
}

// Valid reports whether no bound is negative or above its constant.
func (b Bounds) Valid() bool {
	valid := true
	b.each(func(bound *int, most int) { valid = valid && 0 <= *bound && *bound <= most })
	return valid
}
