package verdict

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"senkei/checker"
	"senkei/checker/linearizable/secondopinion"
	"senkei/checker/parallel"
	"senkei/checker/promise"
	"senkei/harness/record"
	"senkei/history"
	"senkei/internal/base/output"
	"senkei/internal/base/textfmt"
)

// This file asks Porcupine for its verdict on each key of a run, and compares it with that of Senkei's checker.

// Porcupine's budget. Its search can take exponential time where Senkei's checker needs none, and a second opinion
// must not cost much more than the first.
const (
	// porcupineTimeMin is the time that Porcupine gets for a short run, or for the violations alone.
	porcupineTimeMin = 2 * time.Second
	// For a longer run, it gets this percentage of the history's duration.
	porcupineRunPercent = 10
	// It never gets more than this percentage of the time that the check has left.
	porcupineCheckPercent = 25
	// porcupineBytesMax bounds its memory, as does half of the check's limit. This also ends the search of a hopeless
	// key after about a second.
	porcupineBytesMax = 256 << 20
	// A search may be slow without using memory. So in each round, a key gets only this percentage of the time left.
	porcupineKeyPercentFirst, porcupineKeyPercentMax = 10, 50
)

// keyBudget bounds Porcupine's search of one key.
type keyBudget struct {
	bytes       int64
	timePercent int // of the time that is left when the search begins
}

// timeShared is a property whose check of one key takes at most a percentage of the time left.
type timeShared struct {
	checker.Keyed
	percent int
}

// CheckKey implements checker.Keyed.
func (p timeShared) CheckKey(ctx context.Context, key string, h history.History, lim checker.Limits) checker.Verdict {
	ctx, stop := parallel.WithTimeShare(ctx, p.percent)
	defer stop()
	return p.Keyed.CheckKey(ctx, key, h, lim)
}

// secondOpinionProperty names the check that fails if the two checkers disagree.
const secondOpinionProperty = "agreement with Porcupine"

// askPorcupine lets Porcupine check the keys that own has decided. own is the verdict of Senkei's checker on the
// workload's property, with the anomalies tolerated that the store permits. Porcupine tolerates the same ones.
//
// askPorcupine returns nil if there is nothing to ask.
func (rc *runChecker) askPorcupine(
	ctx context.Context, promised promise.Checker, own checker.Verdict, lim checker.Limits,
) *record.SecondOpinion {
	p, isKeyed := rc.workload.Property.(checker.Keyed)
	if !isKeyed || !secondopinion.Applies(p) || rc.VerdictOnly {
		return nil
	}
	if promised.IsWeak() && own.Status != checker.Valid {
		return nil // the run is judged by a weaker model than linearizability
	}

	asked := []checker.Status{checker.Invalid, checker.Valid} // violations first, in case the time runs out
	limit := max(porcupineTimeMin, promised.Duration/100*porcupineRunPercent)
	if rc.ConfirmViolationsOnly {
		asked, limit = asked[:1], porcupineTimeMin
	}

	ctx, stopShare := parallel.WithTimeShare(parallel.WithoutGauge(ctx), porcupineCheckPercent)
	defer stopShare()
	ctx, stop := context.WithTimeout(ctx, limit)
	defer stop()
	bytesMax := min(porcupineBytesMax, (cmp.Or(lim.MemoryBytes, checker.DefaultMemoryBytes)+1)/2)

	// The history files a lasting watch under the prefix of the keys that it watches, which is no key itself.
	lookup := promised.Lookup()
	isOnlyWatched := func(key string) bool {
		if !slices.Contains(rc.workload.Functions, history.Follow) {
			return false
		}
		ops, err := lookup(key)
		return err == nil && !slices.ContainsFunc(ops, func(op history.Op) bool { return !op.In.F.SpansKeys() })
	}

	opinion := &record.SecondOpinion{}
	open := make([][]string, len(asked)) // the undecided keys of each status
	for i, status := range asked {
		open[i] = slices.DeleteFunc(keysWithStatus(own, status), isOnlyWatched)
		opinion.Keys += len(open[i])
	}
	if opinion.Keys == 0 {
		return nil
	}

	// Every key gets the small budget before any gets the large one.
	rounds := []keyBudget{
		{min(parallel.PorcupineBytesFirst, bytesMax), porcupineKeyPercentFirst},
		{bytesMax, porcupineKeyPercentMax},
	}
	for _, budget := range rounds {
		for i, status := range asked {
			if len(open[i]) == 0 || ctx.Err() != nil {
				continue
			}
			if isLastKey := len(slices.Concat(open...)) == 1; isLastKey {
				budget.timePercent = 100
			}

			counterpart := timeShared{secondopinion.Porcupine(p, open[i]), budget.timePercent}
			_, theirs := promised.CheckProperty(ctx, counterpart, checker.Limits{MemoryBytes: budget.bytes})
			open[i] = compareOpinions(opinion, open[i], status, theirs)
		}
	}
	opinion.Unfinished = slices.Concat(open...)
	return opinion
}

// keysWithStatus returns the keys that have the given status in v, which must be a result of [checker.MergeKeys].
func keysWithStatus(v checker.Verdict, status checker.Status) (keys []string) {
	for _, part := range v.Parts {
		if part.Status == status {
			keys = append(keys, part.Key)
		}
	}
	return keys
}

// compareOpinions counts keys, which Senkei's checker gave the status own, by Porcupine's verdict on them. It returns the keys
// that Porcupine has not decided.
func compareOpinions(o *record.SecondOpinion, keys []string, own checker.Status, porcupine checker.Verdict) (undecided []string) {
	theirs := map[string]checker.Status{}
	for _, part := range porcupine.Parts {
		theirs[part.Key] = part.Status
	}

	for _, key := range keys {
		switch {
		case theirs[key] == checker.Unknown:
			undecided = append(undecided, key)
		case theirs[key] != own:
			o.Disputed = append(o.Disputed, key)
		case own == checker.Valid:
			o.Accepted++
		default:
			o.Rejected++
		}
	}
	return undecided
}

// confirmsKey reports whether Porcupine has confirmed the verdict on a key that it was asked about.
func confirmsKey(o *record.SecondOpinion, key string) bool {
	return !slices.Contains(o.Unfinished, key) && !slices.Contains(o.Disputed, key)
}

// settleDisputes returns the verdict own with every disputed key unknown, and a further verdict that explains the
// dispute. One of the checkers is wrong, and nothing says which. The other keys keep their verdicts, so a violation
// that nobody disputes still makes the run invalid.
func (rc *runChecker) settleDisputes(own checker.Verdict, disputed []string) (revised, dispute checker.Verdict) {
	var reason string
	parts := slices.Clone(own.Parts)
	for i, part := range parts {
		if !slices.Contains(disputed, part.Key) {
			continue
		}

		accepts, rejects := "Senkei's checker", "Porcupine"
		if part.Status == checker.Invalid {
			accepts, rejects = rejects, accepts
		}
		text := fmt.Sprintf("%s accepts the history of key %s, but %s rejects it. That is a bug in one of them: "+
			"please report it with %s, which holds the operations.",
			accepts, checker.ListKeys([]string{part.Key}), rejects, rc.dir.Files().Disputed())
		parts[i] = parallel.Undecided(part.Property, part.Key, text)
		parts[i].Kind = record.CheckersDisagree
		reason = cmp.Or(reason, text)
	}

	dispute = parallel.Undecided(secondOpinionProperty, "", reason)
	dispute.Kind = record.CheckersDisagree
	return checker.MergeKeys(own.Property, parts...), dispute
}

// summarize sets o.Summary for a run with the given status.
func (rc *runChecker) summarize(o *record.SecondOpinion, run checker.Status) {
	noun, total := "key", o.Keys+len(keysWithStatus(rc.byKey, checker.Unknown))
	if rc.ConfirmViolationsOnly {
		noun, total = "broken key", o.Keys
	}

	algorithm := rc.Limits.Algorithm
	both := "Porcupine and Senkei's checker"
	if algorithm != checker.AllAlgorithms {
		both += fmt.Sprintf(" (%s)", algorithm)
	}

	agreed := o.Accepted + o.Rejected
	keys := countKeys(agreed, total, noun)
	switch {
	case len(o.Disputed) > 0:
		o.Summary = fmt.Sprintf("%s disagree on %s", both, checker.ListKeys(o.Disputed))
	case algorithm == checker.Porcupine:
		o.Summary = "Porcupine alone decided " + countKeys(o.Keys, total, noun)
		return
	case agreed == 0:
		o.Summary = fmt.Sprintf("only Senkei's checker decided: Porcupine ran out of time or memory on %s",
			textfmt.Count(len(o.Unfinished), noun))
		return
	case o.Rejected > 0 && len(o.Unfinished) > 0:
		o.Summary = fmt.Sprintf("%s both reject the history; Senkei's checker alone decided %s",
			both, countKeys(len(o.Unfinished), total, noun))
		return
	case o.Rejected > 0 && o.Accepted == 0:
		o.Summary = fmt.Sprintf("%s reject %s", both, keys)
	case o.Rejected > 0:
		o.Summary = fmt.Sprintf("%s both reject the history, and agree on %s", both, keys)
	case run == checker.Valid:
		o.Summary = fmt.Sprintf("%s agree on %s", both, keys)
	case agreed == total: // under this verdict, "agree" would suggest that they found a violation
		o.Summary = both + " found no anomaly in the clients' history"
	default:
		o.Summary = fmt.Sprintf("%s both accept %s", both, keys)
	}

	if n := len(o.Unfinished); n > 0 {
		o.Summary += fmt.Sprintf("; Senkei's checker alone decided %s more", textfmt.Number(n))
	}
}

// countKeys returns a phrase such as "all 38 keys" or "2 of 38 keys".
func countKeys(n, of int, noun string) string {
	switch {
	case n < of:
		return fmt.Sprintf("%s of %s", textfmt.Number(n), textfmt.Count(of, noun))
	case n == 1:
		return "the only " + noun
	case n == 2:
		return "both " + noun + "s"
	default:
		return "all " + textfmt.Count(n, noun)
	}
}

// writeDisputed writes the operations of the disputed keys as a history file. If there are none, it removes the file
// of an earlier verdict.
func (rc *runChecker) writeDisputed(h *parallel.History, o *record.SecondOpinion) error {
	path := rc.dir.Files().Disputed()
	if o == nil || len(o.Disputed) == 0 {
		_ = os.Remove(path) // there is rarely one
		return nil
	}

	var disputed history.History
	lookup := h.Lookup()
	for _, key := range o.Disputed {
		ops, err := lookup(key)
		if err != nil {
			return fmt.Errorf("write %s: %w", filepath.Base(path), err)
		}
		disputed.Ops = append(disputed.Ops, ops...)
	}
	slices.SortFunc(disputed.Ops, func(a, b history.Op) int { return a.Invoke - b.Invoke })
	return output.WriteFile(path, func(w io.Writer) error { return history.Encode(w, disputed) })
}
