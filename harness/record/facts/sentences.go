package facts

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"senkei/checker"
	"senkei/checker/election"
	"senkei/checker/violation"
	"senkei/harness/cluster/diskloss"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// Run holds the records of a run from which [Facts.Describe] selects.
type Run struct {
	Verdict   checker.Verdict
	Faults    []history.FaultInterval
	Plays     []Play
	PowerCuts []diskloss.Cut
	Polls     []Poll
	KeyPrefix string
	IsCrash   func(kind string) bool // reports whether such faults end a node's processes
	// PromisesNothing is set if the description claims no consistency.
	PromisesNothing bool
	// NeedsBrokenOrder is set if the failure's signature blames a power cut that broke a journal's order. TriedCut is the
	// time of the cut with which a simulation has tested that, or 0.
	NeedsBrokenOrder bool
	TriedCut         time.Duration
}

// Describe selects the faults and power cuts that came before the failure, and writes the sentences. The caller must
// have set the window, the outage and the deaths.
func (f *Facts) Describe(r Run) {
	var before []Fault // those that began before things went wrong
	for _, s := range r.Faults {
		fault := Fault{s, r.playOf(s).Scene}
		if f.isInTime(s.Start) {
			f.Faults = append(f.Faults, fault)
		}
		if onset := f.Onset(); onset == nil || s.Start <= onset.To {
			before, f.Attack = append(before, fault), fault.Attack
		}
	}
	cuts := slices.DeleteFunc(slices.Clone(r.PowerCuts), func(c diskloss.Cut) bool { return !f.isInTime(c.At) })
	for _, c := range cuts {
		slices.SortStableFunc(c.Losses, func(a, b diskloss.Loss) int {
			return cmp.Or(cmp.Compare(f.rankLoss(a), f.rankLoss(b)), cmp.Compare(b.Bytes, a.Bytes))
		})
	}
	f.PowerCuts = tail(cuts, maxPowerCuts)

	core := checker.CoreOf(r.Verdict.Evidence)
	if core != nil {
		core = violation.Shown(core)
	}
	order := f.describeJournalOrder(r, cuts)
	if r.NeedsBrokenOrder {
		f.say(order)
	}
	if r.PromisesNothing && core != nil {
		f.say("The description promises no consistency, so the store may allow this.")
	}
	f.say(f.describeDeaths(r.Verdict)...)
	f.say(f.describeOutage())
	f.say(f.describePowerCuts(r, cuts, core)...)
	f.say(f.describeResent())
	if r.Verdict.Kind != election.SharedTermKind { // its reason has that sentence
		f.say(f.describeSharedTerm(r.Polls))
	}
	deposed := r.describeDeposed(f.Witness)
	for i := 0; i < len(f.Operations) && deposed == ""; i++ {
		deposed = r.describeDeposed(&f.Operations[i].Op)
	}
	f.say(deposed)
	if !r.NeedsBrokenOrder {
		f.say(order)
	}
	f.say(f.describeAttacks(r, before)...)
	if f.Attack == "" && f.Onset() != nil && (core == nil || len(core.Faults) == 0) { // the verdict may name none
		f.say(describeLastFaults(before))
	}
	f.say(f.describeEarlierViolation(r.Verdict))
	if core != nil && core.Loss != nil && f.Window != nil {
		f.say(fmt.Sprintf("The write went missing between %s and %s.", Seconds(f.Window.From), Seconds(f.Window.To)))
	}
	if core != nil && core.Key != "" {
		f.Key = r.KeyPrefix + core.Key
	}
	switch {
	case core == nil || r.KeyPrefix == "":
	case f.Key == "":
		f.say(fmt.Sprintf("Every key was sent with the prefix `%s`.", r.KeyPrefix))
	default:
		f.say(fmt.Sprintf("The key was sent as `%s`.", f.Key))
	}
	f.EarlierFaults = max(0, len(f.Faults)-maxFaults)
	f.Faults = tail(f.Faults, maxFaults)
}

// say adds a few sentences on one subject, and the first of them to Brief. It skips empty ones.
func (f *Facts) say(sentences ...string) {
	const most = 3
	sentences = slices.DeleteFunc(sentences, func(s string) bool { return s == "" })
	if len(sentences) > 0 {
		f.Sentences = append(f.Sentences, sentences[:min(len(sentences), most)]...)
		f.Brief = append(f.Brief, sentences[0])
	}
}

// Seconds formats a time on the run's clock.
func Seconds(at time.Duration) string { return fmt.Sprintf("%.3f s", at.Seconds()) }

// playOf returns the play that a fault belongs to, or the zero Play.
func (r Run) playOf(s history.FaultInterval) Play {
	for _, p := range r.Plays {
		if p.First <= s.ID && s.ID <= p.Last {
			return p
		}
	}
	return Play{}
}

// describeAttacks describes the last attack before the failure, and then the earlier ones that reach into its window.
func (f *Facts) describeAttacks(r Run, before []Fault) (sentences []string) {
	onset := f.Onset()
	var plays []Play
	faults := map[Play][]string{}
	for i, fault := range before {
		p := r.playOf(fault.Span)
		faults[p] = slices.Insert(faults[p], 0, fault.String()) // a short verdict may drop the end
		isRecent := i == len(before)-1 || onset != nil && fault.Span.End >= onset.From
		if p.Scene != "" && isRecent && !slices.Contains(plays, p) {
			plays = append(plays, p)
		}
	}
	which := "The last attack before the failure"
	if onset == nil {
		which = "The run's last attack"
	}
	for _, p := range slices.Backward(plays) {
		sentences = append(sentences, fmt.Sprintf("%s was the scene %q. Latest faults first: %s.",
			which, p.Scene, strings.Join(faults[p], "; ")))
		which = "An earlier attack"
	}
	return sentences
}

// String returns a phrase such as "kill n1 at 2.500 s".
// A fault that took long to inject gets both times, unless it is known when it struck.
func (f Fault) String() string {
	const noticeable = 250 * time.Millisecond
	at := violation.StruckAt(f.Span)
	if f.Span.SeenAt-at > noticeable {
		return fmt.Sprintf("%s began between %s and %s", f.Span.Text, Seconds(f.Span.Start), Seconds(f.Span.SeenAt))
	}
	return f.Span.Text + " at " + Seconds(at)
}

func describeLastFaults(faults []Fault) string {
	if len(faults) == 0 {
		return ""
	}
	var last []string
	for _, fault := range slices.Backward(faults) {
		last = append(last, fault.String())
	}
	return "Faults before the failure, latest first: " + textfmt.JoinClauses(last, 3) + "."
}

// describeResent warns if a refused update was sent more than once, as after a redirect.
func (f *Facts) describeResent() string {
	for _, o := range f.Operations {
		wasRefused := !o.Op.In.ReadOnly() && o.Op.Outcome != history.Unknown && !o.Op.Changed()
		if wasRefused && o.Exchanges.IsResent() && o.Op.In.Value == f.Witness.Out.Value {
			return textfmt.Sentence(o.Op.Request() + " took several requests, so a node that it tried earlier may have applied it")
		}
	}
	return ""
}

// describeEarlierViolation warns if the history was invalid before some of the listed faults began, or before the
// loss that the verdict shows.
func (f *Facts) describeEarlierViolation(v checker.Verdict) string {
	if f.Window == nil {
		return ""
	}
	first := firstViolation(v, f.Window.To)
	later := slices.IndexFunc(f.Faults, func(fault Fault) bool { return fault.Span.Start > first })

	switch core := checker.CoreOf(v.Evidence); {
	case later >= 0:
		return fmt.Sprintf("The run had a violation by %s already, before the faults from %s on.",
			Seconds(first), Seconds(f.Faults[later].Span.Start))
	case core != nil && core.Loss != nil && first < f.Window.From:
		return fmt.Sprintf("The run had a violation by %s already, before this write went missing.", Seconds(first))
	default:
		return ""
	}
}

// firstViolation returns the earliest time at which a proof in v was complete, or limit if that is earlier.
func firstViolation(v checker.Verdict, limit time.Duration) time.Duration {
	if v.Status != checker.Invalid {
		return limit
	}
	if w := OfCore(checker.CoreOf(v.Evidence)).Window; w != nil {
		limit = min(limit, w.To)
	}
	for _, part := range v.Parts {
		limit = firstViolation(part, limit)
	}
	return limit
}

// describeDeaths leaves out the deaths after the failure, and those that the verdict itself is about.
func (f *Facts) describeDeaths(v checker.Verdict) (sentences []string) {
	for _, d := range f.Deaths {
		if v.Evidence != nil && d.At > 0 && f.isInTime(d.At) {
			sentences = append(sentences, d.String()+" "+textfmt.Truncate(d.Line, 300))
		}
	}
	return sentences
}

// String introduces the quotation of d.Line.
func (d Death) String() string {
	when := ""
	if d.At > 0 {
		when = " at " + Seconds(d.At)
	}
	return fmt.Sprintf("%s died after it logged this%s (%s, line %d):", d.Node, when, d.Log, d.Number)
}

// lossRank says how likely a loss is to explain a failure. The lowest rank is the most likely.
type lossRank int

const (
	namedAtDeath     lossRank = iota // a node named the file in its fatal line
	namedBeforeDeath                 // a node named it in the line before that
	lostRename
	otherLoss
	minorLoss // a text log, or a file that is back
	emptyLoss // a file that was never written
)

func (f *Facts) rankLoss(l diskloss.Loss) lossRank {
	name := path.Base(l.Path)
	isSeparator := func(r rune) bool { return strings.ContainsRune(" /\\\"'`=:,;()[]", r) }
	namesFile := func(line string) bool { return slices.Contains(strings.FieldsFunc(line, isSeparator), name) }

	switch {
	case slices.ContainsFunc(f.Deaths, func(d Death) bool { return namesFile(d.Line) }):
		return namedAtDeath
	case l.TookNoData():
		return emptyLoss
	case diskloss.IsTextLog(name):
		return minorLoss
	case slices.ContainsFunc(f.Deaths, func(d Death) bool { return namesFile(d.Previous) }):
		return namedBeforeDeath
	case l.Kind == diskloss.Removal:
		return minorLoss
	case l.OldPath != "":
		return lostRename
	default:
		return otherLoss
	}
}

// describeTime returns the time of a power cut as the verdict gives it for the fault. The cut's own time is a little later
// on real nodes, because it is taken once all targets are known to be dead.
func (r Run) describeTime(c diskloss.Cut) string {
	for _, s := range r.Faults {
		cutsPower := s.Kind == "power" || s.Kind == "crash"
		if cutsPower && violation.Hits(s, c.Node) && s.Start <= c.At && c.At <= s.SeenAt {
			return Seconds(violation.StruckAt(s))
		}
	}
	return Seconds(c.At)
}

// describePowerCuts describes the cuts that took something since the write, and then the earlier ones that undid a rename: a
// node that returns to an old file, such as that of its vote, may lose a write much later.
//
// It orders the cuts by their first loss, then prefers the node that died or answered wrongly, and then the first cut since a
// lost write was last seen, or else the latest.
func (f *Facts) describePowerCuts(r Run, cuts []diskloss.Cut, core *checker.Core) (sentences []string) {
	isEarly := func(c diskloss.Cut) bool { return f.Write != nil && c.At < f.Write.Start }
	undidRename := func(c diskloss.Cut) bool {
		isRename := func(l diskloss.Loss) bool { return f.rankLoss(l) == lostRename }
		return c.Losses[0].OldPath != "" || slices.ContainsFunc(c.Losses, isRename)
	}
	cuts = slices.DeleteFunc(slices.Clone(cuts), func(c diskloss.Cut) bool {
		if len(c.Losses) == 0 || isEarly(c) && !undidRename(c) {
			return true
		}
		// A file without data may keep a node from starting, but it explains no wrong result.
		return core != nil && f.rankLoss(c.Losses[0]) == emptyLoss
	})
	rankNode := func(n history.NodeID) int {
		if f.Witness != nil && f.Witness.Node == n || len(f.Deaths) > 0 && f.Deaths[0].Node == n {
			return 0
		}
		return 1
	}
	slices.SortStableFunc(cuts, func(a, b diskloss.Cut) int {
		byTime := cmp.Compare(b.At, a.At)
		if isEarly(a) != isEarly(b) {
			return byTime
		}
		if core != nil && core.Loss != nil && min(a.At, b.At) >= core.Loss.Seen.Start {
			byTime = -byTime
		}
		byLoss := cmp.Compare(f.rankLoss(a.Losses[0]), f.rankLoss(b.Losses[0]))
		return cmp.Or(byLoss, rankNode(a.Node)-rankNode(b.Node), byTime)
	})
	for _, c := range cuts {
		sentence := fmt.Sprintf("Power cut at %s: %s lost %s.", r.describeTime(c), c.Node, c.Losses[0])
		var others []string
		for _, l := range c.Losses {
			if name := "`" + l.Path + "`"; l.Path != c.Losses[0].Path && !slices.Contains(others, name) {
				others = append(others, name)
			}
		}
		if len(others) > 0 {
			sentence += " It also lost changes to " + textfmt.JoinFirst(others, 3) + "."
		}
		sentences = append(sentences, sentence)
	}
	return sentences
}

// DescribeLosses returns at least one phrase to follow "n2 lost": the first losses of c, and the count of the rest.
func DescribeLosses(c diskloss.Cut, limit int) (phrases []string) {
	if len(c.Losses) == 0 {
		return []string{"nothing"}
	}
	for _, loss := range c.Losses[:min(len(c.Losses), limit)] {
		phrases = append(phrases, loss.String())
	}
	if more := len(c.Losses) - len(phrases) + c.Omitted; more > 0 {
		phrases = append(phrases, textfmt.Count(more, "more change"))
	}
	return phrases
}
