package durability

import (
	"senkei/checker/observed"
	"senkei/history"
)

// decisivePages replaces each pass through a log, which is a series of polls that continue each other, by the one poll
// that shows best what the log lacks. That is the first which contradicts an acknowledged append, or else the last.
// Reads other than polls stay as they are.
//
// Say that a, b, c and d were appended. Of the pages [a b] and [], only the second shows a loss. Of the pages [a c], [d]
// and [], the first shows that b is lost, while the last would suggest d.
func decisivePages(reads, ops []history.Op) []history.Op {
	appended := map[history.Value]history.Value{} // by offset
	for _, op := range ops {
		if op.In.F == history.Append && op.Outcome == history.OK {
			appended[op.Out.Value] = op.In.Value
		}
	}

	var decisive []history.Op
	next, isDecided := -1, false // of the current pass
	for _, read := range reads {
		if read.In.F != history.Poll {
			decisive = append(decisive, read)
			continue
		}

		from, entries := observed.Page(read)
		switch {
		case from == 0 || from != next:
			decisive, isDecided = append(decisive, read), false
		case !isDecided:
			decisive[len(decisive)-1] = read
		}

		next = from + len(entries)
		for i, entry := range entries {
			want, isKnown := appended[history.Int(int64(from+i))]
			isDecided = isDecided || isKnown && entry != want
		}
	}
	return decisive
}
