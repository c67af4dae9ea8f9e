package liveness

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/harness/record/polling"
	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/nemesis"
)

// Availability is a property that checks whether the store served writes when it should have, and only then.
// Writes must succeed while the cluster is Healthy, meaning that a majority of its nodes is connected and
// free of faults. No write may succeed while the cluster is Lost, meaning that no majority can form. See
// [Health].
//
// It also lists the outages, measures how long writes took to resume after each fault, and reports which nodes the
// faults hit.
type Availability struct {
	Applied nemesis.Schedule // the faults as they were actually applied
	Periods []Period         // derived from Applied; see Periods
	// The longest tolerated gap between successful writes while a majority is connected. A longer gap makes
	// the verdict Unknown rather than Invalid, because the cause may be an overloaded test machine and not
	// the store.
	Within time.Duration
	Nodes  []history.NodeID
	Roles  cluster.Roles // the roles of Nodes; nil if all nodes have the same role
	// Observations holds the nodes' answers to Senkei's periodic status polls. This check uses only the times
	// of the polls. An unusually long gap between two polls shows that Senkei itself was stalled, and the store
	// is not blamed for that time.
	Observations []polling.Observation
	// Set Voters to true if the store needs a majority of its nodes for every write, as Raft does. It is then a
	// violation to acknowledge a write while no majority can form.
	Voters bool
	// ClientsEnd is the time at which the clients stopped starting operations, or 0 if that is not known.
	ClientsEnd time.Duration
	// OneFaultSuffices accepts faults that met no operation, if another fault met one.
	OneFaultSuffices bool
	// ProgramStartTimeout is how long client programs may take for their first answer, before their silence counts as
	// a gap in service.
	ProgramStartTimeout time.Duration
	// Unconfirmed holds the faults that may have been in force besides Applied, each from its Begun to its At.
	Unconfirmed nemesis.Schedule
	// MayNeedEveryNode is set if the store does not promise that a majority serves. Within then applies only to the time
	// without any fault, and a longer gap under a fault gets a warning.
	MayNeedEveryNode bool
	// HasWarned leaves out that warning, because the run has given it already.
	HasWarned bool
}

// writeWithoutQuorum is the kind of the only violation of [Availability].
const writeWithoutQuorum checker.Kind = "write-without-quorum"

func (Availability) Name() string { return "availability" }

// Scan measures availability and returns the figures as the verdict's evidence.
func (a Availability) Scan(keys iter.Seq2[string, []history.Op], _ []history.FaultInterval) checker.Verdict {
	s := a.collectStats(keys)
	var stalled time.Duration
	for _, stall := range Stalls(a.Observations) {
		s.ended.markUnobserved(stall.From, stall.To)
		stalled += stall.To - stall.From
	}

	e := &checker.Availability{Healthy: s.sum(Healthy), Lost: s.sum(Lost), Hits: a.hits(s)}
	e.Outages = s.outages(slices.Concat(a.Applied, a.Unconfirmed))
	e.Recoveries = s.recoveries(e.Outages)
	e.Sentences = append(describeAvailability(e, s.sum(Unclear), s.sum(probablyLost).Time, a.Roles.For(a.Nodes)), e.Caveats...)
	e.Recoveries = e.Recoveries[:min(len(e.Recoveries), recoveriesMax)]

	overdue, isOverdue := a.longestOverdue(s, !a.MayNeedEveryNode)

	v := checker.Verdict{Property: a.Name(), Status: checker.Valid, Evidence: e}
	switch {
	case e.Lost.Acknowledged > 0 && a.Voters:
		v.Status, v.Summary = checker.Invalid, "writes succeeded without a quorum"
		v.Kind = writeWithoutQuorum
		v.Reason = fmt.Sprintf("%s's %s on %s succeeded at %s, when no node was connected to a majority",
			s.unbackedWrite.ClientName(), s.unbackedWrite.In.F, s.unbackedWrite.Node, formatTime(s.unbackedWrite.End))
		e.Sentences = append([]string{v.Reason}, e.Sentences...)
	case isOverdue:
		v.Status, v.Summary, v.Reason = checker.Unknown, checker.SummaryUnknown, a.describeSilence(overdue)
		v.Reason += " (if the store may take so long, raise `times.recover`; if not, give the step `expect: {available: true}`)"
	case a.ClientsEnd >= starvedRunMin && 100*e.Lost.Time > starvedPercent*a.ClientsEnd:
		v.Status, v.Summary = checker.Unknown, checker.SummaryUnknown
		v.Kind = checker.InsufficientCoverage
		v.Remedy = checker.MoreService
		v.Reason = fmt.Sprintf("the faults let the store serve for only %s of %s",
			formatTime(a.ClientsEnd-e.Lost.Time), formatTime(a.ClientsEnd))
		e.Sentences = append([]string{textfmt.Sentence(v.Reason)}, e.Sentences...)
	default:
		unmet := describeUntested(e.Hits)
		if len(unmet) > 0 && (!a.OneFaultSuffices || len(unmet) == len(e.Hits)) {
			v.Status, v.Summary, v.Reason = checker.Unknown, checker.SummaryUnknown, strings.Join(unmet, "; ")
			v.Kind = checker.InsufficientCoverage
		}
	}

	if underFault, found := a.longestOverdue(s, true); found && v.Status == checker.Valid && !a.HasWarned {
		v.Reason = textfmt.Sentence(a.describeSilence(underFault)) +
			" If the store must survive that, give the step an `expect` with `recovers-within`."
	}

	if stalled > 2*time.Second {
		overload := fmt.Sprintf("This machine was overloaded: Senkei itself stood still for %s. "+
			"The figures on availability leave that time out.", formatTime(stalled))
		if v.Status == checker.Valid {
			v.Reason = strings.TrimSpace(v.Reason + " " + overload) // a note of the result, which summaries of many runs repeat
		} else {
			e.Sentences = append(e.Sentences, overload)
			e.Caveats = append(e.Caveats, overload)
		}
	}
	return v
}

// longestOverdue returns the longest time without a write in which the store owed one, if that is longer than a.Within, and
// a client had asked in time.
func (a Availability) longestOverdue(s *serviceStats, promisesMajority bool) (longest eventGap, found bool) {
	faults := slices.Concat(a.Applied, a.Unconfirmed)
	slices.SortStableFunc(faults, func(x, y nemesis.Step) int { return cmp.Compare(x.Start(), y.Start()) })

	for _, p := range a.Periods {
		if p.Health != Healthy {
			continue
		}
		for _, owed := range Owed(history.Period{From: p.From, To: p.To}, promisesMajority, faults) {
			for g := range s.ended.gaps(owed.From, owed.To) {
				if g.length > max(a.Within, longest.length) && s.writeAttempted(g.from, g.to-a.Within) {
					longest, found = g, true
				}
			}
		}
	}
	return longest, found
}

func (a Availability) describeSilence(g eventGap) string {
	return fmt.Sprintf("no write succeeded for %s from %s on, although %s",
		formatDelay(g.length), formatTime(g.from), termsFor(a.Roles.For(a.Nodes)).condition)
}

// A run of at least starvedRunMin proves too little if the cluster was [Lost] for more than starvedPercent of it. A
// shorter run may be meant to test one outage.
const (
	starvedRunMin  = 30 * time.Second
	starvedPercent = 90
)

// serviceStats records when a run's operations began and when its writes were acknowledged. The availability
// figures are computed from it.
type serviceStats struct {
	periods           []Period
	counts            []checker.Service // by period
	begun, ended      timeHistogram     // starts of writes, and their acknowledgements
	opened, closed    timeHistogram     // starts and ends of all operations
	unserved, refused timeHistogram     // see noteUnserved
	faultEvents       []faultEvent
	heldBack          []history.Period // see [HeldBack]
	faultsEnd         time.Duration    // the end of the last period or of the last fault, whichever is later
	writes            int              // successful or not
	lastAsked         time.Duration    // start time of the last write
	unbackedWrite     history.Op       // a write acknowledged in a period without a majority
}

// faultEvent is the injection or the healing of a fault. We measure how long the store takes to recover from
// each such event.
type faultEvent struct {
	// Recovery is the entry that we report for this injection or healing. Its Took field is filled in at the
	// end, by serviceStats.recoveries.
	checker.Recovery
	// effectiveAt is the time from which new writes count as evidence of recovery. For an injection, that is
	// when a probe confirmed the fault, because an earlier write may have slipped through before the fault took
	// hold. For a healing, it is when the healing began.
	effectiveAt time.Duration

	// firstAck is the earliest time at which the store acknowledged a write that began between this event and
	// the next one. It is -1 if there was no such write.
	firstAck time.Duration
}

// collectStats builds the statistics in one pass over the operations. a.Periods must not be empty.
func (a Availability) collectStats(keys iter.Seq2[string, []history.Op]) *serviceStats {
	end := a.Periods[len(a.Periods)-1].To
	faultsEnd := end // later than "end" if the run was extended for a late fault
	for _, step := range a.Applied {
		faultsEnd = max(faultsEnd, step.At+step.For+bucketWidth)
	}
	s := &serviceStats{
		periods: a.Periods, counts: make([]checker.Service, len(a.Periods)), faultsEnd: faultsEnd,
		begun: newTimeHistogram(0, end), ended: newTimeHistogram(0, faultsEnd),
		unserved: newTimeHistogram(0, faultsEnd), refused: newTimeHistogram(0, faultsEnd),
		opened: newTimeHistogram(0, faultsEnd), closed: newTimeHistogram(0, faultsEnd),
	}
	for _, step := range a.Applied {
		r := checker.Recovery{Kind: step.Fault.Kind(), Text: step.Fault.String(), At: step.Start()}
		s.faultEvents = append(s.faultEvents, faultEvent{Recovery: r, effectiveAt: step.At, firstAck: -1})
		if step.For > 0 {
			r.Healed, r.At = true, step.At+step.For
			s.faultEvents = append(s.faultEvents, faultEvent{Recovery: r, effectiveAt: r.At, firstAck: -1})
		}
	}
	slices.SortStableFunc(s.faultEvents, func(a, b faultEvent) int { return cmp.Compare(a.effectiveAt, b.effectiveAt) })

	firstSilent, firstAnswered := end, end
	for _, ops := range keys {
		for i := range ops {
			op := &ops[i]
			if op.EndedWith(history.ClientSilent) {
				firstSilent = min(firstSilent, op.End)
			} else {
				firstAnswered = min(firstAnswered, op.Start)
			}

			s.opened.add(op.Start)
			if op.Ended() {
				s.closed.add(op.End)
			}
			s.noteUnserved(op)
			if !op.In.F.IsRead() {
				s.add(op)
			}
		}
	}

	// Until a client program first answers in time, it may still be starting, which is no outage of the store.
	if firstSilent <= firstAnswered && firstAnswered < end {
		s.ended.markUnobserved(0, min(firstAnswered, a.programStartDeadline()))
	}

	// Nor is the time in which Senkei held back the writes.
	s.heldBack = HeldBack(a.Applied, keys)
	for _, held := range s.heldBack {
		s.ended.markUnobserved(held.From, held.To)
	}
	return s
}

// programStartDeadline returns the time after which the silence of client programs no longer counts as their start.
//
// A replay of recorded operations injects its faults without waiting for a first answer. From its first fault on, the
// silence may be a hang that the fault caused.
func (a Availability) programStartDeadline() time.Duration {
	deadline := a.ProgramStartTimeout
	for _, step := range a.Applied {
		deadline = min(deadline, step.Start())
	}
	return deadline
}

// clientsEnd returns the time until which the clients kept writing. That is the end of the last period, unless the run
// was extended for a late fault.
func (s *serviceStats) clientsEnd() time.Duration {
	return max(s.periods[len(s.periods)-1].To, min(s.faultsEnd, s.lastAsked))
}

// add updates the statistics with one write operation, whether or not it succeeded.
func (s *serviceStats) add(op *history.Op) {
	s.begun.add(op.Start)
	if !op.In.ReadOnly() {
		s.writes++
	}
	wrote := op.Wrote()
	s.lastAsked = max(s.lastAsked, op.Start)
	if wrote {
		s.ended.add(op.End)
		s.noteRecovery(op)
	}
	p, inside := slices.BinarySearchFunc(s.periods, op.Start, func(p Period, at time.Duration) int {
		switch {
		case p.To <= at:
			return -1
		case p.From > at:
			return 1
		default:
			return 0
		}
	})
	if !inside {
		return
	}
	if s.periods[p].Health == Lost && op.Start < s.periods[p].From+gracePeriod {
		return // within the grace period
	}
	if !wrote && op.Outcome == history.OK {
		return // it was served, but wrote nothing, as a refused compare-and-set
	}
	s.counts[p].Asked++
	if !wrote {
		return
	}
	if s.periods[p].Health != Lost || op.End <= s.periods[p].To {
		s.counts[p].Acknowledged++
		if s.periods[p].Health == Lost {
			s.unbackedWrite = *op
		}
	}
}

// noteRecovery helps to measure how soon writes succeed again after a fault is injected or healed. op must be
// an acknowledged write. noteRecovery finds the last injection or healing before op began. If op is the first
// write to succeed since then, as far as we have seen, it records when op was acknowledged.
func (s *serviceStats) noteRecovery(op *history.Op) {
	m, _ := slices.BinarySearchFunc(s.faultEvents, op.Start, func(m faultEvent, at time.Duration) int {
		if m.effectiveAt <= at {
			return -1
		}
		return 1
	})
	if m > 0 {
		r := &s.faultEvents[m-1]
		if r.firstAck < 0 || op.End < r.firstAck {
			r.firstAck = op.End
		}
	}
}

// sum adds up the statistics of all periods in which the cluster's health was h.
func (s *serviceStats) sum(h Health) checker.Service {
	var sum checker.Service
	for i, p := range s.periods {
		if p.Health != h {
			continue
		}
		sum.Time += p.To - p.From
		sum.Asked += s.counts[i].Asked
		sum.Acknowledged += s.counts[i].Acknowledged
		if silence, since := s.ended.gap(p.From, p.To); silence > sum.Silence {
			sum.Silence, sum.Since = silence, since
		}
	}
	return sum
}

// writeAttempted reports whether a write began between the two times.
func (s *serviceStats) writeAttempted(from, to time.Duration) bool {
	silence, _ := s.begun.gap(from, to)
	return silence < to-from
}

// recoveriesMax bounds the number of recoveries reported.
const recoveriesMax = 2000

// recoveries measures how long writes stalled each time that a fault was injected or healed. Either change can
// disturb a cluster, for example by causing an election.
func (s *serviceStats) recoveries(outages []checker.Outage) (all []checker.Recovery) {
	end := s.clientsEnd()
	endsInOutage := len(outages) > 0 && outages[len(outages)-1].Unfinished

	recoveredAt := time.Duration(-1) // earliest acknowledgement of a write begun after the event, or -1
	for _, event := range slices.Backward(s.faultEvents) {
		// The store has recovered from a fault event as soon as it acknowledges a write that began after the
		// event. That write may even have begun after the next event, which is why we walk backwards in time and
		// carry recoveredAt along.
		earlier := recoveredAt < 0 || event.firstAck < recoveredAt
		if event.firstAck >= 0 && earlier {
			recoveredAt = event.firstAck
		}

		// If no write succeeded between the event and the end, the clients may only have stopped too soon.
		r, until := event.Recovery, recoveredAt
		if recoveredAt < 0 || recoveredAt > end {
			if !endsInOutage || event.At+slowOperation > end {
				continue
			}
			r.Unfinished, until = true, end
		}

		// The obvious figure to report is the time from the event to the recovery. But that can overstate
		// the stall, because older writes that were in flight may have been acknowledged in between. So
		// report the longest stretch of that time in which no write at all was acknowledged.
		silence, _ := s.ended.gap(r.At, until)
		r.Took = min(silence, until-r.At) // silence is rounded to bucketWidth

		// If Senkei held back the writes, the store may have needed longer than it seems. Only an outage is worth a figure then.
		if r.Took < outageMin && Covered(s.heldBack, r.At, until) > 0 {
			continue
		}

		r.Impaired = !slices.ContainsFunc(s.periods, func(p Period) bool {
			return p.Health == Healthy && p.From <= event.effectiveAt && until <= p.To
		})
		all = append(all, r)
	}
	slices.Reverse(all)
	return all
}

// describedTimeMin is the shortest time whose writes are worth a sentence.
const describedTimeMin = 100 * time.Millisecond

// describeAvailability formats the evidence as sentences. unclear is the service during the [Unclear] periods, and
// probablyLostTime the length of the [probablyLost] ones.
func describeAvailability(
	e *checker.Availability, unclear checker.Service, probablyLostTime time.Duration, roles cluster.Roles,
) []string {
	terms := termsFor(roles)
	var sentences []string
	if h := e.Healthy; h.Asked > 0 && h.Time >= describedTimeMin {
		gap := ""
		if h.Acknowledged > 0 {
			gap = ", longest gap " + formatDelay(h.Silence)
		}
		sentences = append(sentences, fmt.Sprintf("%s (%s): %s of %s writes succeeded%s.",
			terms.healthy, formatTime(h.Time), textfmt.Number(h.Acknowledged), textfmt.Number(h.Asked), gap))
	}
	// Every injection is unclear for a moment, which is not worth a mention.
	if unclear.Asked > 0 && unclear.Time >= max(describedTimeMin, e.Healthy.Time/4) {
		sentences = append(sentences, fmt.Sprintf("With impaired nodes or links (%s): %s of %s writes succeeded.",
			formatTime(unclear.Time), textfmt.Number(unclear.Acknowledged), textfmt.Number(unclear.Asked)))
	}
	if l := e.Lost; l.Time > gracePeriod && l.Asked > 0 {
		sentences = append(sentences, fmt.Sprintf("%s (%s): %s of %s writes succeeded.",
			terms.lost, formatTime(l.Time), textfmt.Number(l.Acknowledged), textfmt.Number(l.Asked)))
	}
	// These times are too rough for a count of writes, which would include the first ones after a restart.
	if probablyLostTime > gracePeriod {
		sentences = append(sentences, fmt.Sprintf("Besides, too many nodes were down, starting or cut off for about %s.",
			formatTime(probablyLostTime)))
	}
	return slices.Concat(sentences, describeRecoveries(e.Recoveries), describeOutages(e.Outages))
}

// kindsPerSentence keeps a sentence on recoveries short enough for the report to show it whole.
const kindsPerSentence = 6

// describeRecoveries says how long writes stalled after the injections of each kind of fault.
func describeRecoveries(all []checker.Recovery) (sentences []string) {
	byKind := map[string][]checker.Recovery{}
	var kinds []string
	for _, r := range all {
		if r.Healed {
			continue
		}
		if byKind[r.Kind] == nil {
			kinds = append(kinds, r.Kind)
		}
		byKind[r.Kind] = append(byKind[r.Kind], r)
	}

	took := func(r checker.Recovery) string {
		if r.Unfinished {
			return "over " + formatDelay(r.Took)
		}
		return formatDelay(r.Took)
	}
	var texts []string
	for _, kind := range kinds {
		sorted := byKind[kind]
		slices.SortStableFunc(sorted, func(a, b checker.Recovery) int { return cmp.Compare(a.Took, b.Took) })

		// Of two middle values, the median is the lower, so that both of two recoveries are shown.
		text, most := took(sorted[(len(sorted)-1)/2]), took(sorted[len(sorted)-1])
		if text != most {
			text = fmt.Sprintf("median %s, max %s", text, most)
		}
		texts = append(texts, fmt.Sprintf("%s fault: %s", kind, text))
	}

	for some := range slices.Chunk(texts, kindsPerSentence) {
		sentences = append(sentences, "First successful write after a "+strings.Join(some, "; after a ")+".")
	}
	return sentences
}
