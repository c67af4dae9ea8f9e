package sum

import (
	"fmt"
	"slices"

	"senkei/checker/model"
	"senkei/checker/models/internal/inspect"
	"senkei/checker/models/internal/prose"
	"senkei/history"
)

// TotalFunc adds up a map of balances. ok is false if the argument is not a valid result of a read.
type TotalFunc func(balances history.Value) (sum int64, ok bool)

// ExplainBank describes a read whose result is impossible. If the read shows the wrong total, it says how
// much money was created or lost. Otherwise it says that no combination of the transfers leads to that
// result.
func ExplainBank(ops, essential []history.Op, total TotalFunc) *prose.Narrative {
	last := essential[len(essential)-1]
	is, isRead := total(last.Out.Value)
	if last.In.F != history.Read || !isRead {
		return nil
	}
	claim := fmt.Sprintf("%s's read%s found %s", last.ClientName(), last.On(), last.Out.Value)
	reads := inspect.FilterByFunc(essential, history.Read)
	was, fromRead, known := bankTotal(ops, reads[0], total)
	showsTotal := len(reads) == 2 || (len(reads) < 2 && !fromRead) // known from a second read or the initial balances
	if known && is != was && showsTotal {
		source := "the accounts began with"
		if fromRead {
			source = fmt.Sprintf("%s's read%s found", reads[0].ClientName(), reads[0].On())
		}
		change := fmt.Sprintf("%d went missing", was-is)
		if is > was {
			change = fmt.Sprintf("%d came from nowhere", is-was)
		}
		return prose.Tell(fmt.Sprintf("%s, which makes %d, but %s %d: %s", claim, is, source, was, change)).About(reads...)
	}
	moved, together := inspect.FilterByFunc(essential, history.Transfer), ""
	if len(moved) > 0 {
		together = " together with " + prose.ListRequests(moved)
	}
	switch {
	case len(reads) == 1:
		return prose.Tell(fmt.Sprintf("%s, but no combination of the transfers begun by then leads there%s",
			claim, together)).About(last).About(prose.ListedOps(moved)...)
	case len(reads) == 2:
		first := reads[0]
		outside := func(op history.Op) bool { return !inspect.Precedes(first, op) || !inspect.Precedes(op, last) }
		if len(moved) > 0 && !slices.ContainsFunc(moved, outside) {
			return prose.Tell(fmt.Sprintf("%s after %s's read%s had found %s, but %s had been acknowledged in "+
				"between, and no other transfers make up for that", claim, first.ClientName(), first.On(),
				first.Out.Value, prose.ListRequests(moved))).About(reads...).About(prose.ListedOps(moved)...)
		}
		return prose.Tell(fmt.Sprintf(
			"%s, and %s's read%s found %s: no combination of transfers leads from one to the other%s",
			claim, first.ClientName(), first.On(), first.Out.Value, together)).About(reads...).About(prose.ListedOps(moved)...)
	default:
		return nil
	}
}

// bankTotal returns the total amount of money in the bank. It adds up the initial balances if they were given.
// Otherwise it adds up the result of the given read, and sets fromRead.
//
// known is false if the total is unreliable, because there are accounts whose balances no read returned.
func bankTotal(ops []history.Op, read history.Op, total TotalFunc) (sum int64, fromRead, known bool) {
	for _, op := range ops {
		if model.IsStep(op) {
			sum, _ = total(op.In.Value)
			return sum, false, op.In.Value.IsMap()
		}
	}
	sum, known = total(read.Out.Value)
	return sum, true, known
}
