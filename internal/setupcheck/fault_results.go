package setupcheck

import (
	"slices"
	"strings"
	"time"

	"senkei/internal/setupcheck/proving"
)

// This file adds up the rows that [Faults] reports, and gives them their JSON form.

// FaultTotals adds up rows. The zero value has none.
type FaultTotals struct {
	Rows, Failures int

	injectTimes []time.Duration // of the faults that were tried, and worked
}

// Add adds one row. A fault that the runtime does not support is neither tried nor a failure.
func (t *FaultTotals) Add(r proving.Row) {
	t.Rows++
	switch {
	case !r.Passes():
		t.Failures++
	case r.Unsupported == nil:
		t.injectTimes = append(t.injectTimes, r.Inject)
	}
}

// Tried counts the faults that were not skipped as unsupported.
func (t *FaultTotals) Tried() int { return len(t.injectTimes) + t.Failures }

// InjectTimes returns the median and the longest time that it took to inject a fault that worked. It reports false if
// none did.
func (t *FaultTotals) InjectTimes() (median, longest time.Duration, ok bool) {
	if len(t.injectTimes) == 0 {
		return 0, 0, false
	}
	sorted := slices.Sorted(slices.Values(t.injectTimes))
	return sorted[len(sorted)/2], sorted[len(sorted)-1], true
}

// FaultRow is the JSON form of a row. Times are in milliseconds.
//
// It is the output of --json, which users' scripts read, so the JSON names must not change.
type FaultRow struct {
	Runtime     string  `json:"runtime"`
	System      string  `json:"system"`
	Kind        string  `json:"kind"`
	Fault       string  `json:"fault"`
	Unsupported string  `json:"unsupported,omitempty"`
	Failed      string  `json:"failed,omitempty"`
	Inject      float64 `json:"inject_ms"`
	See         float64 `json:"see_ms"`
	Heal        float64 `json:"heal_ms"`
	SeeHealed   float64 `json:"see_healed_ms"`
	Saw         string  `json:"saw,omitempty"`
	SawHealed   string  `json:"saw_healed,omitempty"`
}

// NewFaultRow returns the JSON form of r, a row for the given runtime and system.
func NewFaultRow(runtime, system string, r proving.Row) FaultRow {
	return FaultRow{
		Runtime: runtime, System: system, Kind: r.Kind, Fault: r.Fault,
		Unsupported: errorLine(r.Unsupported), Failed: errorLine(r.Failed),
		Inject: Milliseconds(r.Inject), See: Milliseconds(r.See),
		Heal: Milliseconds(r.Heal), SeeHealed: Milliseconds(r.SeeHealed),
		Saw: r.Saw, SawHealed: r.SawHealed,
	}
}

// Milliseconds converts d to the unit of a [FaultRow].
func Milliseconds(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }

func errorLine(err error) string {
	if err == nil {
		return ""
	}
	return strings.ReplaceAll(err.Error(), "\n", "; ")
}
