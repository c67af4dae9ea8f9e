package observed

import (
	"strings"

	"senkei/history"
)

// IsPlaceholder reports whether a store might return v for a key without a value, as with 0, "", -1 or "none". No built-in
// workload writes such a value, because each of theirs has a positive number in it.
func IsPlaceholder(v history.Value) bool {
	isNegative := strings.HasPrefix(strings.TrimPrefix(string(v), `"`), "-")
	return v != history.Absent && (isNegative || !strings.ContainsAny(string(v), "123456789"))
}
