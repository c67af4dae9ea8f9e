package sum

import (
	"fmt"
	"math"

	"senkei/checker/models/internal/inspect"
	"senkei/checker/models/internal/prose"
	"senkei/history"
)

// This file puts violations of a counter into words. The argument essential holds a few operations whose
// results contradict each other, whatever the other operations did. The explain functions return nil if they
// have no sentence for these operations, and the checker then uses a generic message.

// ExplainCounter says why a read is impossible, by comparing its result with the range of values that the counter
// can have had.
func ExplainCounter(ops, essential []history.Op) *prose.Narrative {
	last := essential[len(essential)-1]
	found, isNumber := inspect.ParseCounter(last.Out.Value)
	switch reads := inspect.FilterByFunc(essential, history.Read); {
	case last.In.F != history.Read:
		return nil
	case !isNumber:
		return prose.Tell(fmt.Sprintf("%s's read of %s returned %s, which is not a whole number",
			last.ClientName(), prose.ObjectName("counter", last), last.Out.Value))
	case len(reads) == 1:
		return explainSum(ops, essential, last, found)
	case len(reads) == 2 && inspect.Precedes(reads[0], reads[1]):
		return explainStep(ops, essential, reads[0], reads[1])
	default:
		return nil
	}
}

// explainSum explains a single read whose result, "found", is impossible. It compares that result with the
// lowest and the highest value that the counter can have had; see changeBounds.
func explainSum(ops, essential []history.Op, read history.Op, found int64) *prose.Narrative {
	// The counter's value is the amount by which it has changed since an imaginary read before the history began.
	least, most, cited := changeBounds(ops, essential, history.Op{Invoke: -1, Complete: -1}, read)
	claim := fmt.Sprintf("%s's read of %s%s returned %s",
		read.ClientName(), prose.ObjectName("counter", read), read.On(), read.Out.Value)
	say := func(sentence string) *prose.Narrative {
		return prose.Tell(sentence).About(read).About(prose.ListedOps(cited)...)
	}
	switch acknowledged := prose.ListRequests(cited); {
	case found < least && len(cited) > 0:
		return say(fmt.Sprintf("%s, but it stood at %d or more: %s had been acknowledged before the read began",
			claim, least, acknowledged))
	case found > most && len(cited) > 0:
		return say(fmt.Sprintf("%s, but it stood at %d or less: %s had been acknowledged before the read began",
			claim, most, acknowledged))
	case found < least:
		return say(fmt.Sprintf("%s, but at least %d had been added by then", claim, least))
	case found > most:
		return say(fmt.Sprintf("%s, but at most %d had been added by then", claim, most))
	case len(cited)+1 < len(essential): // the proof has operations that the sentence would not name
		return nil
	case len(cited) > 0:
		return say(fmt.Sprintf("%s, but %s had been acknowledged before the read began, "+
			"and no combination of the other additions makes that sum", claim, acknowledged))
	default:
		return say(fmt.Sprintf("%s, but no combination of the additions made by then has that sum", claim))
	}
}

// explainStep explains why two successive reads contradict each other. It compares the difference between
// their results with the range of changes that were possible in between.
func explainStep(ops, essential []history.Op, before, read history.Op) *prose.Narrative {
	was, _ := inspect.ParseCounter(before.Out.Value)
	least, most, cited := changeBounds(ops, essential, before, read)
	found, _ := inspect.ParseCounter(read.Out.Value)
	claim := fmt.Sprintf("%s's read of %s%s returned %d after %s's read%s had returned %d",
		read.ClientName(), prose.ObjectName("counter", read), read.On(), found, before.ClientName(), before.On(), was)
	also := ""
	if len(cited) > 0 {
		also = ", with " + prose.ListRequests(cited)
	}
	say := func(sentence string) *prose.Narrative {
		return prose.Tell(sentence).About(before, read).About(prose.ListedOps(cited)...)
	}
	switch {
	case found-was < least && least == 0:
		return say(claim + ", but nothing was subtracted in between" + also)
	case found-was < least:
		return say(fmt.Sprintf("%s, but it had grown by %d at least in between%s", claim, least, also))
	case found-was > most && most == 0:
		return say(claim + ", but nothing was added in between" + also)
	case found-was > most:
		return say(fmt.Sprintf("%s, but it had grown by %d at most in between%s", claim, most, also))
	default:
		return say(claim + ", but no combination of the additions in between makes that difference" + also)
	}
}

// changeBounds returns the least and the most that the counter can have changed between the reads "before" and
// "read". It also returns the adds that an explanation should cite as evidence for those bounds.
//
// essential holds the few operations to which the checker has narrowed the violation down. Only they are cited.
func changeBounds(ops, essential []history.Op, before, read history.Op) (least, most int64, cited []history.Op) {
	// An add that ran entirely between the two reads certainly took effect between them. But the explanation names
	// only the operations in essential, and the user should be able to follow it from those alone. So treat only
	// these adds as certain, and all others as optional.
	certain := map[int]bool{}
	for _, op := range essential {
		if op.In.F == history.Add && inspect.Precedes(before, op) && inspect.Precedes(op, read) {
			certain[op.ID] = true
			cited = append(cited, op)
		}
	}
	for _, op := range ops {
		n, _ := inspect.ParseInt(op.In.Value, math.MaxInt64)
		switch {
		case op.In.F != history.Add || op.Outcome == history.Failed:
		case inspect.Precedes(op, before) || inspect.Precedes(read, op):
		case certain[op.ID] || op.ID < 0: // a negative ID marks the initial value
			least, most = least+n, most+n
		default:
			// This add may or may not have taken effect between the reads, so allow for both. A positive amount
			// raises the upper bound, and a negative amount lowers the lower bound.
			least, most = least+min(n, 0), most+max(n, 0)
		}
	}
	return least, most, cited
}
