package pipeline

import (
	"context"
	"slices"

	"senkei/checker"
	"senkei/checker/isolation"
	"senkei/checker/parallel"
	"senkei/history"
	"senkei/history/txn"
)

// This file checks a history of transactions against isolation levels, using package isolation. Histories of
// other operations go through checkOperations in check.go instead.

// defaultBytesPerOp scales the default memory limit for a history of transactions. The limit is this many
// bytes times the number of reads and writes, but at least checker.DefaultMemoryBytes.
//
// Transactions cannot be checked key by key, so the checker must hold every read and write in memory at once.
const defaultBytesPerOp = 512

// checkLevels checks the transactions in r against isolation levels, and stores the outcome in r.
func (p plan) checkLevels(ctx context.Context, r *Result) error {
	h := r.Transactions
	missing, err := r.MissingEvidence(ctx, "")
	if err != nil {
		return err
	}
	search, stop := p.searchBudget(ctx)
	defer stop()
	search, release := parallel.GuardMemory(search, p.Limits)
	r.Levels, err = checkLevels(search, h, isolation.Options{
		Level: p.Level, Model: p.Model, Initial: p.Initial, MemoryBytes: p.Limits.MemoryBytes,
		OnVerdict: func(a isolation.Answer) { parallel.GaugeOf(ctx).Violated.Store(a.Verdict == checker.Invalid) },
	})
	release()
	if err != nil {
		return err
	}
	r.Levels.Notes = slices.Concat(r.Levels.Notes, adviceOnIgnoredParts(r.Account))
	var evidence parallel.Evidence
	evidence.AddTransactions(h)
	r.Model, r.Counts, r.Notes = "rw-register", evidence.Counts, r.Levels.Notes
	if h.Lists {
		r.Model = "list-append"
	}
	isViolated := r.Levels.Verdict == checker.Invalid
	doubt := r.DoubtAboutViolations()
	switch {
	case isViolated && doubt != "":
		r.Levels.Weakest, r.Levels.Why, r.Levels.Anomalies = nil, nil, nil
		leaveUndecided(&r.Levels.Report, doubt)
	case isViolated && r.Account.IsTruncated():
		doubtSatisfiedLevels(&r.Levels.Report, missing)
	case !isViolated && missing != "":
		leaveUndecided(&r.Levels.Report, missing)
	}
	p.certify(ctx, r, nil, checker.Verdict{})
	operation := func(i int32) history.Op { return history.Op{ID: int(i), Client: h.Sessions[h.Txns[i].Session]} }
	if r.Levels.Verdict == checker.Invalid && (p.Evidence || p.Report.Path != "") {
		budget, release := parallel.GuardMemory(ctx, p.Limits)
		defer release()
		if whole, err := r.Whole(budget); err == nil {
			ids := txn.OpIDs(whole)
			operation = func(i int32) history.Op { return whole.Ops[ids[i]] }
		} else if budget.Err() == nil {
			return err
		}
	}
	r.Verdict = r.Levels.ToVerdict(operation)
	return nil
}

// leaveUndecided replaces the verdicts of r with Unknown, for the given reason.
func leaveUndecided(r *isolation.Report, reason string) {
	r.Verdict, r.Strongest = checker.Unknown, nil
	r.Levels = []isolation.Answer{{Level: r.Level, Reason: reason}}
	r.Decisive = []isolation.Verdict{{Level: r.Level, Reason: reason}}
}

// checkLevels is isolation.Check, but returns soon after ctx ends.
func checkLevels(ctx context.Context, h *txn.History, o isolation.Options) (*isolation.Result, error) {
	type answer struct {
		result *isolation.Result
		err    error
	}
	a, done := parallel.Await(ctx, func() answer {
		result, err := isolation.Check(ctx, h, o)
		return answer{result, err}
	})
	if !done {
		a.result, a.err = isolation.Check(ctx, h, o) // ctx has ended, so this only reports which limit was hit
	}
	if a.err != nil {
		return nil, UsageError{a.err}
	}
	return a.result, nil
}
