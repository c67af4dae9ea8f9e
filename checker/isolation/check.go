package isolation

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"senkei/checker"
	"senkei/checker/certificate"
	"senkei/history"
	"senkei/history/txn"
)

// Options configures Check. The zero value checks all Levels, on keys that begin empty.
type Options struct {
	// Level is the level to check, by any name that ParseLevel accepts. If it is empty, all Levels are checked, and the
	// overall verdict is the verdict on the strongest level that applies to the history.
	Level string
	// Model, if set, is the kind of history that the caller expects: "rw-register" or "list-append". Check
	// returns an error if the history is of the other kind.
	Model string
	// Initial holds the values that the keys begin with.
	Initial history.Initial
	// MemoryBytes limits the memory that the check uses in addition to the history itself; 0 means no limit.
	// Check compares the limit with an estimate, and does not measure actual use. For a hard limit, watch the
	// process's memory and cancel the context with the cause checker.ErrMemory.
	MemoryBytes int64
	// OnVerdict, if set, is called as soon as the overall verdict (Report.Verdict) is known. That may be long
	// before Check returns, because Check still has to explain violations and to decide the other levels.
	// OnVerdict is called at most once, and never for Unknown.
	OnVerdict func(Answer)
}

// Result is the outcome of Check. It encodes to JSON as its Report.
type Result struct {
	Report
	exam    *Analysis // nil if the history was too large to examine
	h       *txn.History
	initial history.Initial
}

// Check checks a history and explains its violations. A level that is undecided when ctx is done is
// Unknown. An error means that the options are invalid or do not fit the history.
func Check(ctx context.Context, h *txn.History, o Options) (*Result, error) {
	var level Level
	var err error
	if o.Level != "" {
		if level, err = ParseLevel(o.Level); err != nil {
			return nil, err
		}
	}
	if err := checkModel(h, o.Model); err != nil {
		return nil, err
	}
	if h, err = h.WithInitial(o.Initial); err != nil {
		return nil, fmt.Errorf("--initial: %w", err)
	}
	result := &Result{h: h, initial: o.Initial}
	if need := estimateBytes(h); o.MemoryBytes > 0 && need > o.MemoryBytes {
		result.Report = undecidedReport(h, level, fmt.Sprintf("%s: the check needs about %d MB",
			outOfMemory, need>>20+1))
		return result, nil
	}
	if ctx.Err() != nil {
		result.Report = undecidedReport(h, level, stopReason(ctx))
		return result, nil
	}
	result.exam = Examine(h)
	result.exam.r.memoryBytes = o.MemoryBytes
	result.exam.onVerdict = o.OnVerdict
	result.Report = result.exam.Report(ctx, level)
	if normalizeName(o.Level) == "repeatable-read" {
		result.Notes = append(slices.Clip(result.Notes),
			"repeatable read is checked as serializability, from which Adya's "+
				"definition differs only in predicate reads; PostgreSQL's repeatable read is --level "+
				"snapshot-isolation")
	}
	return result, nil
}

// Certificate returns the proof of the result. The certificate marks a level as unknown if no proof for that level is
// found before ctx ends.
func (r *Result) Certificate(ctx context.Context) certificate.Transactions {
	exam := r.exam
	if exam == nil { // every verdict is Unknown, so nothing has to be examined
		exam = &Analysis{r: &record{h: r.h}}
	}
	c := exam.Certify(ctx, r.Decisive)
	c.Initial = r.initial
	return c
}

func checkModel(h *txn.History, model string) error {
	hasValues := len(h.Versions) > 0 // a history without values fits either model
	switch {
	case model != "" && !IsModel(model):
		return fmt.Errorf("--model %s: an isolation level is checked on %s or %s", model, registerModel, listModel)
	case model == registerModel && h.Lists:
		return fmt.Errorf("--model %s: the transactions work on lists; choose %s", model, listModel)
	case model == listModel && !h.Lists && hasValues:
		return fmt.Errorf("--model %s: the transactions work on registers; choose %s", model, registerModel)
	}
	return nil
}

// estimateBytes returns roughly how much memory it takes to check h. It counts the index that newRecord builds,
// and the precedence graph for one isolation level.
func estimateBytes(h *txn.History) int64 {
	const perTxn, perOp, perVersion = 32, 16, 28
	return int64(perTxn*len(h.Txns) + perOp*len(h.Ops) + perVersion*(len(h.Versions)+len(h.Keys)))
}

// Reasons why a level is undecided.
const (
	outOfTime   = "the time ran out"
	outOfMemory = "the memory ran out"
)

// stopReason says why ctx ended: because the memory ran out, or the time.
func stopReason(ctx context.Context) string {
	if errors.Is(context.Cause(ctx), checker.ErrMemory) {
		return outOfMemory
	}
	return outOfTime
}

// undecidedReport returns the report for a history that could not be checked at all.
func undecidedReport(h *txn.History, asked Level, reason string) Report {
	levels := levelsToCheck(h, asked)
	report := Report{Level: levels[len(levels)-1], Transactions: len(h.Txns), Notes: h.Notes}
	for _, l := range levels {
		report.Levels = append(report.Levels, Answer{Level: l, Reason: reason})
		report.Decisive = append(report.Decisive, Verdict{Level: l, Reason: reason})
	}
	return report
}
