package checker

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"senkei/history"
)

// CheckKeys implements Check for a Keyed property: it checks each key in turn and merges the verdicts.
func CheckKeys(ctx context.Context, p Keyed, h history.History, lim Limits) Verdict {
	var verdicts []Verdict
	for key, ops := range h.ByKey() {
		verdicts = append(verdicts, p.CheckKey(ctx, key, history.History{Ops: ops, Faults: h.Faults}, lim))
	}
	return MergeKeys(p.Name(), verdicts...)
}

// MergeKeys merges the verdicts on individual keys. If there are several keys and any are invalid, the summary counts
// and lists the invalid keys.
func MergeKeys(name string, parts ...Verdict) Verdict {
	v := Merge(name, parts...)
	if v.Status != Invalid || len(parts) == 1 {
		return v
	}
	broken, undecided := BrokenKeys(v), 0
	for _, part := range parts {
		if part.Status == Unknown {
			undecided++
		}
	}
	verb := "are"
	if len(broken) == 1 {
		verb = "is"
	}
	v.Summary += fmt.Sprintf("; %d of %d keys %s broken: %s", len(broken), len(parts), verb, ListKeys(broken))
	if undecided > 0 {
		v.Summary += fmt.Sprintf("; %d could not be checked", undecided)
	}
	return v
}

// BrokenKeys returns the keys that have an Invalid verdict in v, which must be a result of MergeKeys. The
// keys are in natural order, so k2 comes before k10.
//
// A history of a single unnamed object has just the key "". BrokenKeys returns nil for such a history.
func BrokenKeys(v Verdict) []string {
	var broken []string
	for _, part := range v.Parts {
		isOfKey := part.Key != "" || len(v.Parts) > 1
		if part.Status == Invalid && part.Property == v.Property && isOfKey {
			broken = append(broken, part.Key)
		}
	}
	slices.SortFunc(broken, compareNatural)
	return broken
}

// compareNatural compares keys in natural order: by prefix, then by trailing number.
func compareNatural(a, b string) int {
	textA, textB := strings.TrimRight(a, "0123456789"), strings.TrimRight(b, "0123456789")
	return cmp.Or(cmp.Compare(textA, textB), cmp.Compare(len(a), len(b)), cmp.Compare(a, b))
}

// ListKeys formats keys for use in a sentence. It names the first ten and counts the rest.
func ListKeys(keys []string) string {
	const most = 10
	var names []string
	for _, key := range keys[:min(len(keys), most)] {
		names = append(names, history.ShowKey(cmp.Or(key, `""`)))
	}
	text := strings.Join(names, ", ")
	if more := len(keys) - most; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}
