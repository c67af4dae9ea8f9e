package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"senkei/checker"
	"senkei/checker/certificate"
	"senkei/checker/isolation"
	"senkei/checker/specs"
	"senkei/harness"
	"senkei/history"
	"senkei/history/formats"
	"senkei/history/txn"
)

// plainly reports whether nothing says that a file is to be judged as a history of single operations, so that
// one of transactions is judged by isolation levels.
func (j *judging) plainly() bool {
	return j.workload == "" && j.model == "" && j.algorithm == "" && len(j.initial) == 0
}

// checkLevels judges a file of transactions by isolation levels. It is false if the file holds others.
func (j *judging) checkLevels(ctx context.Context, path string) (r isolation.Report, done bool, err error) {
	if j.level != "" && !slices.Contains(isolation.Levels, isolation.Level(j.level)) {
		return r, true, usagef("--level %q: choose one of %s", j.level, list(isolation.Levels, func(l isolation.Level) string { return string(l) }))
	}
	if j.level != "" && !j.plainly() {
		return r, true, usagef("--level judges transactions by an isolation level; leave out --model, --workload, --algorithm and --initial")
	}
	if !j.plainly() {
		return r, false, nil
	}
	if j.report.Path != "" && !formats.TransactionsAlone(path) {
		return r, false, nil // the report needs all that was recorded, such as times and faults
	}
	h, err := j.transactions(ctx, path)
	if err != nil || h == nil {
		return r, err != nil, err
	}
	e := isolation.Examine(h)
	r = e.Report(ctx, isolation.Level(j.level))
	if j.report.Path != "" {
		drawn := h.Recorded()
		result := harness.Result{Checks: r.Judged(func(i int32) history.Op { return drawn.Ops[i] })}
		if err := j.reported(ctx, path, specs.Spec{ID: string(r.Level)}, result, drawn, nil); err != nil {
			return r, true, err
		}
	}
	return r, true, j.prove(ctx, e, r.Decisive)
}

// prove writes the certificate of some verdicts on transactions, if one is asked for.
func (j *judging) prove(ctx context.Context, e *isolation.Examination, verdicts []isolation.Verdict) error {
	return j.certificate.Write(context.WithoutCancel(ctx), func(w io.Writer) error {
		return certificate.EncodeTransactions(w, e.Certify(ctx, verdicts))
	})
}

// certifyTransactions writes the certificate of a run of transactions that was judged by an isolation level.
func (j *judging) certifyTransactions(ctx context.Context, dir harness.Dir, level isolation.Level, r harness.Result) error {
	h, err := harness.Until(ctx, func() (*txn.History, error) { return formats.All().ReadTransactions(dir.History(), formats.Options{}) })
	if err != nil {
		return err
	}
	if h == nil {
		return usagef("%s holds no transactions, so there is nothing to prove; omit --certificate", dir)
	}
	e := isolation.Examine(h)
	verdicts := e.Judge(ctx, level)
	allowed := slices.ContainsFunc(r.Checks.Parts, func(v checker.Verdict) bool { return v.Property == level.Words() && v.Status == checker.Valid })
	if allowed && verdicts[0].Status == checker.Invalid {
		verdicts[0] = isolation.Verdict{Level: level, Status: checker.Unknown,
			Reason: "the run was judged without transactions that read what a crash may take back, and a certificate is of the whole history"}
	}
	return j.prove(ctx, e, verdicts)
}

// checkRecorded judges a recorded history of transactions by an isolation level. It is false if the history has other operations.
func (j *judging) checkRecorded(ctx context.Context, path string, h history.History, lim checker.Limits) (r harness.Result, done bool, err error) {
	isOther := func(op history.Op) bool { return op.In.F != history.Txn }
	if !j.plainly() || len(h.Ops) == 0 || slices.ContainsFunc(h.Ops, isOther) {
		if j.level != "" {
			err = usagef("%s holds no transactions that --level could judge; docs/transactions.md has the formats", path)
		}
		return r, j.level != "", err
	}
	level := cmp.Or(isolation.Level(j.level), isolation.StrictSerializable)
	r = harness.JudgeHistory(ctx, h, isolation.Property(level), lim)
	if err := interrupted(ctx, r); err != nil {
		return r, true, err
	}
	r.Report = j.report.Path
	return r, true, j.reported(ctx, path, specs.Spec{ID: string(level)}, r, h, nil)
}

// printLevels prints what a history shows of isolation, and returns the verdict as the command's exit code.
func printLevels(out io.Writer, r isolation.Report, asJSON bool) error {
	if asJSON {
		if err := harness.EncodeJSON(asCode(out), r); err != nil {
			return err
		}
		return exitWith(r.Verdict.ExitCode())
	}
	fmt.Fprintln(out)
	words := func(l isolation.Level) string { return l.Words() }
	switch {
	case r.Verdict != checker.Invalid:
		say(out, "%s: %s", strings.ToUpper(r.Verdict.String()), r.Level.Words())
	case len(r.Levels) == 1:
		say(out, "INVALID: it violates %s: %s", r.Level.Words(), list(r.Why, func(s isolation.Story) string { return s.Name }))
	default:
		say(out, "INVALID: %s", list(r.Why, func(s isolation.Story) string { return s.Name }))
	}
	for _, s := range r.Why {
		for _, sentence := range s.Sentences {
			say(out, "  %s", sentence)
		}
		for _, t := range s.Cast {
			say(out, "    %s  %s: %s", t.Name, t.Who, history.Shorten(t.Did, sentenceRunes))
		}
	}
	if len(r.Levels) > 1 && r.Verdict != checker.Valid {
		if len(r.Strongest) > 0 {
			say(out, "Strongest level that holds: %s", list(r.Strongest, words))
		}
		if len(r.Weakest) > 0 {
			say(out, "Weakest level that is violated: %s", list(r.Weakest, words))
		}
	}
	for _, a := range r.Levels {
		if a.Verdict == checker.Unknown {
			say(out, "Not known: %s, because %s", a.Level.Words(), a.Reason)
		}
	}
	if len(r.Anomalies) > 0 {
		say(out, "All anomalies: %s", list(r.Anomalies, func(f isolation.Finding) string { return fmt.Sprintf("%d %s", f.Times, f.Anomaly) }))
	}
	for _, note := range r.Notes {
		say(out, "note: %s", note)
	}
	say(out, "%s", history.Count(r.Transactions, "transaction"))
	return exitWith(r.Verdict.ExitCode())
}
