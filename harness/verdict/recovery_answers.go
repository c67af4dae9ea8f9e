package verdict

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"maps"
	"math"
	"path/filepath"
	"slices"
	"sync"

	"senkei/checker"
	"senkei/checker/consistency"
	"senkei/checker/parallel"
	"senkei/checker/pipeline"
	"senkei/checker/promise"
	"senkei/harness/record"
	"senkei/harness/record/recovery"
	"senkei/harness/verdict/internal/liveness"
	"senkei/history"
)

// This file checks the answers that the store gave to the probe after the faults. The probe's operations are not part
// of the history, so they are appended to a copy of it, and that is checked against the store's promise.

const probeAnswersProperty = "answers after the faults"

// probeBatchOpsMax bounds the operations of a long history that are in memory at once. Its keys are checked in batches
// of about that size.
const probeBatchOpsMax = 100_000

// checkProbeAnswers returns a verdict if the probe's answers contradict the history h, or were not all checked. It also sets
// rc.wrongAnswers. The store must have kept its promise in h itself.
func (rc *runChecker) checkProbeAnswers(ctx context.Context, h *parallel.History, lim checker.Limits) []checker.Verdict {
	probe, err := rc.readProbe()
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return unprovedAnswers(err.Error())
	}

	var undecided []checker.Verdict
	for extended, err := range rc.extendWithProbe(h, probe) {
		if err != nil {
			return unprovedAnswers(err.Error())
		}

		held := parallel.Hold(extended)
		var violations []checker.Verdict
		for _, v := range rc.checkExtended(ctx, held, lim) {
			if v.Status == checker.Invalid {
				violations = append(violations, v)
			}
			if v.Status == checker.Unknown && undecided == nil {
				undecided = unprovedAnswers(fmt.Sprintf("the answers in %s were not shown to be right: %s", rc.probeName(), v.Reason))
				undecided[0].Remedy = v.Remedy
			}
		}
		if len(violations) > 0 {
			return rc.reportWrongAnswers(violations, held)
		}
	}
	return undecided
}

func (rc *runChecker) probeName() string { return filepath.Base(rc.dir.Files().Probe()) }

// reportWrongAnswers returns the verdict on the violations of an extended history, and sets rc.wrongAnswers.
func (rc *runChecker) reportWrongAnswers(violations []checker.Verdict, held *parallel.History) []checker.Verdict {
	reason := fmt.Sprintf("%s The operations after the final reads are in %s.", violations[0].Reason, rc.probeName())
	if !isBuiltIn(rc.workload) {
		return unprovedAnswers(reason + " " + liveness.OwnWorkload + ".")
	}

	// The verdict has no evidence, because the report can picture only operations of the history.
	rc.wrongAnswers = record.WrongAnswers{Verdicts: violations, Extended: held}
	return []checker.Verdict{{
		Property: probeAnswersProperty, Status: checker.Invalid, Kind: recovery.WrongAnswer,
		Summary: "the store gave a wrong answer after the final reads", Reason: reason,
	}}
}

func unprovedAnswers(reason string) []checker.Verdict {
	return []checker.Verdict{{Property: probeAnswersProperty, Summary: checker.SummaryUnknown, Reason: reason}}
}

// probeLookup returns a function that finds the probe's operations on a key.
func (rc *runChecker) probeLookup() func(key string) []history.Op {
	byKey := sync.OnceValue(func() map[string][]history.Op {
		probe, _ := rc.readProbe() // without it, the final reads have the last word
		return maps.Collect(probe.ByKey())
	})
	return func(key string) []history.Op { return byKey()[key] }
}

// extendWithProbe yields the operations of the probe, after those of h on the same keys. Each of the probe's keys is in
// exactly one of the histories.
func (rc *runChecker) extendWithProbe(h *parallel.History, probe history.History) iter.Seq2[history.History, error] {
	// A weak model relates the keys to each other, so it needs them together.
	isBatched := !h.InMemory() && !rc.test.Guarantees().IsWeak()

	return func(yield func(history.History, error) bool) {
		var earlier, later []history.Op
		lookup := h.Lookup()
		for key, ops := range probe.ByKey() {
			ofKey, err := lookup(key)
			if err != nil {
				yield(history.History{}, err)
				return
			}

			earlier, later = append(earlier, ofKey...), append(later, ops...)
			if isBatched && len(earlier) >= probeBatchOpsMax {
				if !yield(rc.joinOps(h, earlier, later), nil) {
					return
				}
				earlier, later = nil, nil
			}
		}
		if len(later) > 0 {
			yield(rc.joinOps(h, earlier, later), nil)
		}
	}
}

// joinOps returns a history in which the later operations, which are the probe's, follow the earlier ones of h.
func (rc *runChecker) joinOps(h *parallel.History, earlier, later []history.Op) history.History {
	// The probe's file counts its events from 0 again.
	offset := positionAfter(earlier, h.Faults)
	nameClient := history.NameClients(rc.test.Clients, len(rc.test.ClientNodes()))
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
	return history.History{Ops: all, Faults: h.Faults, Leaders: h.Leaders}
}

// positionAfter returns a position that follows every event of the operations and faults.
func positionAfter(ops []history.Op, faults []history.FaultInterval) (next int) {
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

// checkExtended applies those checks of the run that need no final reads to the extended history. It returns no verdict that
// is unknown only for a lack of evidence, since the history has given that.
func (rc *runChecker) checkExtended(ctx context.Context, extended *parallel.History, lim checker.Limits) (all []checker.Verdict) {
	p := rc.workload.Property
	promised := promiseChecker(rc.test, extended, p)
	lim.Orders = false

	switch {
	case !promised.IsWeak() || promise.IsTransactional(p):
		_, allowed := promised.CheckProperty(ctx, p, lim)
		all = append(all, allowed)
	case convergenceProperty(rc.test, p) == nil:
		all = append(all, rc.checkWeakModel(ctx, extended, lim))
	}
	all = slices.DeleteFunc(all, func(v checker.Verdict) bool { return v.Kind == checker.InsufficientCoverage })

	// The other checks also ask for evidence, such as final reads or a watch. They count if they fail, or do not finish.
	add := func(v checker.Verdict) {
		if v.Status == checker.Invalid || record.IsUnfinished(v) {
			all = append(all, v)
		}
	}

	// Of what the weak models forbid, convergence covers the answers that are wrong at any time. The session guarantees
	// need it too, because they say nothing about a value that nobody wrote.
	settleTime := rc.test.RecoveryTime()
	if len(rc.test.Recovery.Gaps) > 0 { // the probe may have waited for a stale node, and the gap's verdict weighs that
		settleTime = math.MaxInt64 / 2
	}
	converges := promise.Promise{Model: consistency.Eventual}.Convergence(p, settleTime)
	isWeak := promised.IsWeak() || p == consistency.Sessions()
	if isWeak && converges != nil && len(rc.test.Outages) == 0 {
		add(promised.CheckConvergence(ctx, converges, lim))
	}

	if origins := originsProperty(rc.test, rc.workload); origins != nil {
		add(extended.Check(ctx, origins, lim))
	}
	if log, _ := changeLog(newRecorded(rc.dir, rc.test, rc.workload)); log != nil { // it reads no file, and cannot fail
		add(extended.Check(ctx, log, lim))
	}
	return all
}

// checkWeakModel checks the extended history against the weak model that the store promises.
func (rc *runChecker) checkWeakModel(ctx context.Context, extended *parallel.History, lim checker.Limits) checker.Verdict {
	p, sessions := rc.workload.Property, parallel.Hold(withOneNodePerSession(extended.History))
	promised := promiseChecker(rc.test, sessions, p)
	strict, _ := promised.CheckProperty(ctx, p, lim)

	var weaker *consistency.Result
	if len(rc.test.Outages) == 0 {
		input := pipeline.Input{Ops: sessions}
		weaker, _ = input.WeakerModels(ctx, p, strict, lim) // it reads no file, and cannot fail
	}
	return promised.ApplyModel(p, strict, weaker)
}

// withOneNodePerSession returns h with a process of its own for each further node that a process has asked. The probe sends
// its clients from node to node, and a store need not carry their sessions along.
func withOneNodePerSession(h history.History) history.History {
	type session struct {
		process history.Process
		node    history.NodeID
	}
	var unused history.Process
	for _, op := range h.Ops {
		unused = max(unused, op.Process+1)
	}

	processes, isTaken := map[session]history.Process{}, map[history.Process]bool{}
	h.Ops = slices.Clone(h.Ops)
	for i, op := range h.Ops {
		s := session{op.Process, op.Node}
		if _, isKnown := processes[s]; !isKnown {
			processes[s] = op.Process
			if isTaken[op.Process] {
				processes[s] = unused
				unused++
			}
			isTaken[op.Process] = true
		}
		h.Ops[i].Process = processes[s]
	}
	return h
}
