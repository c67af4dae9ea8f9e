package checkertest

import "senkei/checker"

// Order returns the order that shows a verdict to be right; nil if none does.
func Order(v checker.Verdict) []int {
	if o, ok := v.Evidence.(*checker.Order); ok {
		return o.IDs
	}
	return nil
}
