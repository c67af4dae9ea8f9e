package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math"
	"path/filepath"
	"slices"
	"sync"

	"senkei/checker"
	"senkei/checker/consistency"
	"senkei/history"
	"senkei/internal/check/judge"
	"senkei/internal/harness/blame"
	"senkei/internal/harness/promise"
	"senkei/internal/harness/recovery"
)

// This file checks the answers that the store gave to the probe after the faults. The probe's operations are not part
// of the history, so they are appended to a copy of it, and that is checked against the store's promise.

const probeAnswersProperty = "answers after the faults"

// probeContextOpsMax bounds the operations of the history that are checked again with the probe's. The probe's keys
// that would exceed it are left out.
const probeContextOpsMax = 100_000

// wrongAnswers holds the violations among the probe's answers. The zero value means that there are none.
type wrongAnswers struct {
	verdicts []checker.Verdict
	extended *judge.History // the history to which they refer
}

// checkProbeAnswers returns a verdict if the probe's answers contradict the history h, or could not be read. It also sets
// j.wrongAnswers. The store must have kept its promise in h itself.
func (j *runJudge) checkProbeAnswers(ctx context.Context, h *judge.History, lim checker.Limits) []checker.Verdict {
	path := j.dir.files().Probe()
	extended, err := j.extendWithProbe(h, path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return unprovedAnswers(err.Error())
	}

	// Only a violation counts. The history has given the evidence that a valid verdict needs.
	held := judge.Hold(extended)
	violations := slices.DeleteFunc(j.checkExtended(ctx, held, lim), func(v checker.Verdict) bool {
		return v.Status != checker.Invalid
	})
	if len(violations) == 0 {
		return nil
	}

	reason := fmt.Sprintf("%s The operations after the final reads are in %s.", violations[0].Reason, filepath.Base(path))
	if !isBuiltIn(j.workload) {
		return unprovedAnswers(reason + " " + blame.OwnWorkload + ".")
	}

	// The verdict has no evidence, because the report can picture only operations of the history.
	j.wrongAnswers = wrongAnswers{violations, held}
	return []checker.Verdict{{
		Property: probeAnswersProperty, Status: checker.Invalid, Kind: recovery.WrongAnswer,
		Summary: "the store gave a wrong answer after the final reads", Reason: reason,
	}}
}

func unprovedAnswers(reason string) []checker.Verdict {
	return []checker.Verdict{{Property: probeAnswersProperty, Summary: checker.NothingProved, Reason: reason}}
}

// probeLookup returns a function that finds the probe's operations on a key. Its first call reads the probe's file.
func (j *runJudge) probeLookup() func(key string) []history.Op {
	byKey := sync.OnceValue(func() map[string][]history.Op {
		probe, _ := history.ReadFile(j.dir.files().Probe()) // without it, the final reads have the last word
		return maps.Collect(probe.ByKey())
	})
	return func(key string) []history.Op { return byKey()[key] }
}

// extendWithProbe returns the operations of the probe at path, after those of h on the same keys.
func (j *runJudge) extendWithProbe(h *judge.History, path string) (history.History, error) {
	probe, err := history.ReadFile(path)
	if err != nil {
		return history.History{}, err
	}

	var earlier, later []history.Op
	lookup := h.Lookup()
	for key, ops := range probe.ByKey() {
		ofKey, err := lookup(key)
		if err != nil {
			return history.History{}, err
		}
		if len(ofKey) == 0 || len(earlier)+len(ofKey) <= probeContextOpsMax {
			earlier, later = append(earlier, ofKey...), append(later, ops...)
		}
	}

	// The probe's file counts its events from 0 again.
	offset := positionAfter(earlier, h.Faults)
	nameClient := history.NameClients(j.test.Clients, len(j.test.clientNodes()))
	for i := range later {
		op := &later[i]
		op.Invoke += offset
		if op.Complete != history.Never {
			op.Complete += offset
		}
		nameClient(op)
	}

	all := append(earlier, later...)
	slices.SortFunc(all, func(a, b history.Op) int { return cmp.Compare(a.Invoke, b.Invoke) })
	for i := range all {
		all[i].ID = i
	}
	return history.History{Ops: all, Faults: h.Faults, Leaders: h.Leaders}, nil
}

// positionAfter returns a position that follows every event of the operations and faults.
func positionAfter(ops []history.Op, faults []history.Span) (next int) {
	note := func(positions ...int) {
		for _, position := range positions {
			if position != history.Never {
				next = max(next, position+1)
			}
		}
	}
	for _, op := range ops {
		note(op.Invoke, op.Complete)
	}
	for _, f := range faults {
		note(f.From, f.To)
	}
	return next
}

// checkExtended applies those checks of the run that need no final reads to the extended history.
func (j *runJudge) checkExtended(ctx context.Context, extended *judge.History, lim checker.Limits) (all []checker.Verdict) {
	p := j.workload.Property
	promised := j.test.promiseChecker(extended, p)
	lim.Orders = false

	if !promised.IsWeak() || promise.IsTransactional(p) {
		_, allowed := promised.CheckProperty(ctx, p, lim)
		all = append(all, allowed)
	}

	// Of what the weak models forbid, convergence covers the answers that are wrong at any time. The session guarantees
	// need it too, because they say nothing about a value that nobody wrote.
	settleTime := j.test.RecoveryTime()
	if len(j.test.Recovery.Gaps) > 0 { // the probe may have waited for a stale node, and the gap's verdict weighs that
		settleTime = math.MaxInt64 / 2
	}
	converges := promise.Promise{Model: consistency.Eventual}.Convergence(p, settleTime)
	isWeak := promised.IsWeak() || p == consistency.Sessions()
	if isWeak && converges != nil && len(j.test.Outages) == 0 {
		all = append(all, promised.CheckConvergence(ctx, converges, lim))
	}

	if origins := j.test.origins(j.workload); origins != nil {
		all = append(all, extended.Check(ctx, origins, lim))
	}
	if log, _ := changeLog(j.dir.recorded(j.test, j.workload)); log != nil { // it reads no file, and cannot fail
		all = append(all, extended.Check(ctx, log, lim))
	}
	return all
}
