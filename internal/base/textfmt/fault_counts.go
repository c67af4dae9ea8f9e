package textfmt

import (
	"maps"
	"slices"
)

// FaultCounts lists how often each kind of fault happened, as in "2 kill, 1 partition". It returns "none" if there was
// none.
//
// A kind keeps the name by which a schedule asks for it. The kinds that the simulator adds by itself are in no
// schedule, so they get plain words.
func FaultCounts(counts map[string]int) string {
	return JoinNames(slices.Sorted(maps.Keys(counts)), func(kind string) string {
		switch n := counts[kind]; kind {
		case "noise": // one fault stands for all the messages that were lost, repeated or late
			return "an unreliable network"
		case "operator":
			return Count(n, "operator action")
		case "fault": // an imported history does not say which kind
			if len(counts) == 1 {
				return Number(n)
			}
			return Count(n, "unnamed fault")
		case "cut-off":
			return Count(n, "node") + " cut off for good"
		default:
			return Number(n) + " " + kind
		}
	})
}
