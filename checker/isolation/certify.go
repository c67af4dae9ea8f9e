package isolation

import (
	"context"
	"slices"

	"senkei/checker"
	"senkei/checker/certificate"
	"senkei/checker/verify/levels"
	"senkei/history/txn"
)

// This file turns verdicts into a certificate, which an independent verifier can check without trusting this package. A
// valid level is proved by an order of the transactions. A violation is proved by one impossible read, or by a case
// analysis in which every case ends in a cycle. If no proof is found, the certificate must say unknown, whatever the
// verdict was.

// Certify returns a certificate for the verdicts. The certificate marks a level as unknown if no proof for that level
// is found before ctx is done.
func (an *Analysis) Certify(ctx context.Context, verdicts []Verdict) certificate.Transactions {
	c := certificate.Transactions{History: certificate.DigestTransactions(an.r.h)}
	for _, v := range verdicts {
		l := certificate.Level{Level: string(v.Level), Status: certificate.Unknown, Reason: v.Reason}
		isUndefined := an.r.h.Lists && v.Level.isRegistersOnly() && v.Level != ReadCommitted
		switch {
		case v.Status == checker.Valid && isUndefined:
			l.Reason = "this level is defined for registers only"
		case v.fromSourceSearch:
			l.Reason = "a value was written more than once, and a certificate cannot say which write each read found"
		case v.Status == checker.Valid:
			l.Status, l.Order = certificate.Valid, certificate.Pack(v.Order())
		case v.Status == checker.Invalid:
			l.Reason = "the level does not allow the history, but no short proof of that was found"
			l.Flaw, l.Cases = an.refute(ctx, v)
			if l.Flaw != nil || l.Cases != nil {
				l.Status, l.Reason = certificate.Invalid, ""
			} else if ctx.Err() != nil {
				l.Reason = "the level does not allow the history, but " + stopReason(ctx) + " before that was proved"
			}
		}
		c.Levels = append(c.Levels, l)
	}
	return c
}

// refute looks for a proof of the violation in v. It sets at most one of its results. flaw is the index in
// History.Ops of a read that no order can explain. cases is a case analysis in which every case ends in a
// cycle. Both are nil if it finds no proof.
func (an *Analysis) refute(ctx context.Context, v Verdict) (flaw *int32, cases []certificate.Case) {
	h, why := an.r.h, Refutation{Flaw: v.Flaw}
	if v.Flaw == nil {
		if cases := an.proveByDirectCycle(ctx, v); cases != nil {
			return nil, cases
		}
		why = an.explainSuspects(ctx, v)
	}
	core := why.Core
	if why.Flaw != nil && why.Flaw.Op >= 0 {
		at := int32(h.Txns[why.Flaw.Txn].First) + int32(why.Flaw.Op)
		if why.Flaw.Anomaly == Misordered {
			at = misorderedRead(h, *why.Flaw)
		}
		return &at, nil
	} else if why.Flaw != nil {
		core = withSources(h, why.Flaw.Txn, why.Flaw.Other)
	}
	if ctx.Err() != nil && len(core) > txnsAfterDeadlineMax {
		return nil, nil
	}
	small := Part(h, core)
	p := prover{h: small, level: string(v.Level), assumed: map[[2]int32]int{}, snapshots: shapes[v.Level].snapshots}
	p.checkStep = levels.Steps(small, p.level, p.assumed)
	cases = p.prove(ctx)
	for n := range cases { // translate positions in the part to positions in the whole history
		for m := range cases[n].Either {
			cases[n].Either[m] = core[cases[n].Either[m]]
		}
		for m, s := range cases[n].Cycle {
			whole := func(at int32) int32 {
				if s.Kind == certificate.InSession || s.Kind == certificate.InTime {
					return core[at]
				}
				i := small.TxnOf(at)
				return at - int32(small.Txns[i].First) + int32(h.Txns[core[i]].First)
			}
			cases[n].Cycle[m].From, cases[n].Cycle[m].To = whole(s.From), whole(s.To)
		}
	}
	return nil, cases
}

// proveByDirectCycle returns a proof of the violation that consists of a single cycle. It gets the cycle from
// findDirectCycle, and converts it to the certificate's form in linear time. The result is nil if there is no
// such cycle, or if the verifier would reject one of its steps.
func (an *Analysis) proveByDirectCycle(ctx context.Context, v Verdict) []certificate.Case {
	f, h := an.findDirectCycle(ctx, v.Broken), an.r.h
	if f == nil {
		return nil
	}
	kinds := [...]certificate.Kind{WriteWrite: certificate.WriteWrite, WriteRead: certificate.WriteRead,
		ReadWrite: certificate.ReadWrite, InSession: certificate.InSession, InTime: certificate.InTime}
	follows := levels.Steps(h, string(v.Level), nil)
	var cycle []certificate.Step
	for _, s := range f.Cycle.Steps {
		step := certificate.Step{Kind: kinds[s.Kind], From: s.FromOp, To: s.ToOp}
		switch {
		case s.Kind == InSession || s.Kind == InTime:
			step.From, step.To = s.From, s.To
		case s.Kind == WriteWrite && !h.Lists: // the second writer read the first one's value
			step.Kind, step.To = certificate.WriteRead, an.r.findOp(s.To, txn.Read, s.Key, s.version)
		}
		if _, _, ok := follows(step); !ok {
			return nil
		}
		cycle = append(cycle, step)
	}
	return []certificate.Case{{Cycle: cycle}}
}

// withSources returns the given transactions together with the transactions that they read from, in ascending
// order.
func withSources(h *txn.History, txns ...int32) []int32 {
	all := slices.Clone(txns)
	for _, i := range txns {
		for _, op := range h.OpsOf(i) {
			v := op.Version
			if op.Kind() == txn.Read && h.Lists && v > 0 {
				v = h.Orders[op.Key()][v-1]
			} else if op.Kind() == txn.Read && h.Lists {
				v = txn.Nothing
			}
			if v != txn.Nothing && h.Versions[v].Writer >= 0 {
				all = append(all, h.Versions[v].Writer)
			}
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}
