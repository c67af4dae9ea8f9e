package violation

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"senkei/checker"
	"senkei/history"
	"senkei/internal/base/exchange"
	"senkei/internal/base/textfmt"
)

// This file chooses the operations that are shown of a violation. The terminal, the report's picture, the bug report and
// the facts all take them from [Shown].

// Shown returns a copy of c that holds the operations that its explanation is about. They need not be those of the
// proof: the proof of a lost write ends in a final read, long after the loss.
//
// In the result, Culprit, Named and Picture.Origins hold every operation that the first sentence names.
func Shown(c *checker.Core) *checker.Core {
	shown := *c
	shown.Picture = cmp.Or(c.Picture, choose(c))
	shown.Ops, shown.Culprit = shown.Picture.Ops, shown.Picture.Culprit

	// A picture of something other than the proof holds only what the explanation names.
	isOtherViolation := c.Loss != nil || shown.Picture.Separate
	isProof := !isOtherViolation && shown.Culprit.ID == c.Culprit.ID
	shown.Named = slices.DeleteFunc(slices.Clone(shown.Ops), func(op history.Op) bool { return isProof && !has(c.Named, op) })

	if shown.Picture.Separate {
		shown.Key = shown.Culprit.In.Key
	}
	if slices.ContainsFunc(shown.Ops, func(op history.Op) bool { return op.In.Key != shown.Culprit.In.Key }) {
		shown.Key = ""
	}

	// The order and the selection of parts describe the proof.
	if isOtherViolation {
		shown.Parts = nil
	}
	if !isProof {
		shown.Order, shown.State, shown.Refused = nil, "", nil
	}
	if c.Loss != nil {
		if in := c.Loss.Write.In; in.F == history.Add || in.F == history.Append || in.F == history.Enqueue {
			shown.Parts = []string{string(in.Value)}
		}
	}
	return &shown
}

// Listed returns all operations that are shown of c, which may be nil. The most important come first, so that a list
// with too little room can drop the last: the culprit, those that the explanation names, those that the model refused,
// and then the latest.
func Listed(c *checker.Core) []history.Op {
	if c == nil {
		return nil
	}
	shown := Shown(c)

	rank := map[int]int{}
	for _, r := range shown.Refused {
		rank[r.Op.ID] = 1
	}
	for _, op := range slices.Concat(shown.Named, shown.Picture.Origins) {
		rank[op.ID] = 2
	}
	rank[shown.Culprit.ID] = 3

	ops := slices.Concat(shown.Ops, shown.Picture.Origins)
	slices.SortStableFunc(ops, func(a, b history.Op) int { return cmp.Or(rank[b.ID]-rank[a.ID], b.Invoke-a.Invoke) })
	return ops
}

// OfSessions returns the evidence that ops break a model of sessions, such as causal consistency, for the given reason.
// The operations may be on several keys, and must not be empty. faults lists those of the run.
func OfSessions(reason string, ops []history.Op, faults []history.FaultInterval) *checker.Core {
	ops = Distinct(ops...)
	last := ops[len(ops)-1]
	for _, op := range ops {
		if op.Outcome == history.OK && (last.Outcome != history.OK || op.Complete > last.Complete) {
			last = op
		}
	}
	return &checker.Core{
		Sentences: []string{textfmt.Sentence(reason)}, Culprit: last, Ops: ops,
		Faults:  history.History{Faults: faults}.During(ops[0].Invoke, last.Complete),
		Picture: &checker.Picture{Ops: ops, Culprit: last, Separate: true},
	}
}

// choose returns the picture that follows from c alone.
func choose(c *checker.Core) *checker.Picture {
	if l := c.Loss; l != nil {
		return &checker.Picture{Culprit: l.Missed, Ops: Distinct(l.Write, l.Seen, l.Missed)}
	}
	if len(c.Ops) == 0 {
		return &checker.Picture{Culprit: c.Culprit}
	}
	// The copies in c.Ops come first, because they may be cut down to their relevant parts.
	return &checker.Picture{Culprit: c.Culprit, Ops: Distinct(slices.Concat(c.Ops, c.Named, []history.Op{c.Culprit})...)}
}

// onlyDates reports whether op is an unrelated write, which c has only to date the read of a value that nobody stored.
// recorded holds all operations on the key.
func onlyDates(op history.Op, c *checker.Core, recorded []history.Op) bool {
	isWrite := op.In.F == history.Write || op.In.F == history.CAS
	if !isWrite || len(c.Ops) != 1 || len(c.Named) != 2 || op.ID == c.Ops[0].ID {
		return false
	}
	found := readItems(c.Ops[0])
	if len(found) != 1 || len(findWriters(c.Ops, recorded)[found[0]]) > 0 {
		return false
	}

	// A compare-and-set may have found the value of a refused one.
	if slices.Contains(readItems(op), item{op.In.Key, c.Ops[0].In.Value}) {
		return false
	}

	return !resembles(found[0].value, op.In.Value)
}

// resembles reports whether a value that was found may be a garbled form of one that was written: it has lost its last
// digits or its type, or it is a text that goes on.
func resembles(found, written history.Value) bool {
	const significantBytes = 8

	a, b := strings.Trim(string(found), `"`), strings.Trim(string(written), `"`)
	_, isText := written.Text()
	beginsAlike := len(b) >= significantBytes && strings.HasPrefix(a, b[:significantBytes])
	return a == b || beginsAlike || isText && strings.HasPrefix(a, b)
}

// Illustrate returns a picture of c that can be understood alone. It accounts for every value that is read.
// allKeys lists the keys of the history, and lookup returns the operations on one. If it cannot, the result is c.Picture.
func Illustrate(c *checker.Core, allKeys []string, lookup func(key string) ([]history.Op, error)) *checker.Picture {
	if len(c.Ops) == 0 || len(c.Sentences) == 0 {
		return c.Picture
	}
	shown := Shown(c)
	p := &checker.Picture{Culprit: shown.Culprit, Ops: slices.Clone(shown.Ops), Separate: shown.Picture.Separate}

	var keys []string
	var recorded []history.Op
	for _, op := range p.Ops {
		if slices.Contains(keys, op.In.Key) {
			continue
		}
		ops, err := lookup(op.In.Key)
		if err != nil || len(ops) == 0 {
			return c.Picture // a part of the history would make the notes untrue
		}
		keys = append(keys, op.In.Key)
		if recorded == nil {
			recorded = slices.Clip(ops) // it may be large, and is only read
		} else {
			recorded = append(recorded, ops...)
		}
	}

	isUnrelated := func(op history.Op) bool { return op.ID != p.Culprit.ID && onlyDates(op, c, recorded) }
	p.Ops, shown.Named = slices.DeleteFunc(p.Ops, isUnrelated), slices.DeleteFunc(shown.Named, isUnrelated)

	restoreOutcomes(p, recorded, shown.Parts)
	if len(c.Cast) == 0 { // the picture of transactions has a row only for each of the cast
		addOrigins(p, recorded)
	}
	if write, ofItsKey := findMisplacedWrite(shown, recorded, allKeys, lookup); write != nil {
		p.Origins = append(p.Origins, *write)
		recorded = append(recorded, ofItsKey...)
	}
	p.Sizes = measureResults(p.Ops, recorded, shown.Parts)
	p.Notes = describeValues(p, shown, recorded)
	return p
}

// Annotate returns the sentences of c, with those that its picture adds after the first. They name the write to another
// key whose value was read. They also quote the error of each failed request, because a request that took effect although
// it failed may just have an answer that the store's description misreads.
func Annotate(c *checker.Core) []string {
	sentences := slices.Clone(c.Sentences)
	insert := func(sentence string) {
		if !slices.Contains(sentences, sentence) {
			sentences = slices.Insert(sentences, min(1, len(sentences)), sentence)
		}
	}

	shown := Shown(c)
	for _, op := range shown.Picture.Origins {
		if shown.Key != "" && op.In.Key != shown.Key {
			// The first sentence need not name the value. It may be about the revision that a watch returned with it.
			insert(fmt.Sprintf("The %s found a value that another key got, by %s's %s%s.",
				shown.Culprit.In.F.Noun(), op.ClientName(), op.In, op.On()))
		}
	}
	for _, op := range shown.Named {
		if op.Outcome != history.Failed || op.In.ReadOnly() {
			continue
		}
		if failure := describeFailure(op.Err); failure != "" {
			insert(textfmt.Capitalize(op.Subject()) + " " + failure + ".")
		}
	}
	return sentences
}

// outcomeSuffix matches the words that Senkei's clients add to an error, to say what became of the operation.
var outcomeSuffix = regexp.MustCompile(`((^|: )(the node is not the leader|` + history.Gone + `|the operation had no effect))+$`)

// describeFailure says how an operation failed with the given error, or returns "" if the error says nothing. A reader may
// pass the sentence on to the store's authors, so Senkei's own words stay outside of its quotes.
func describeFailure(errText string) string {
	const errorRunesMax = 160

	if classed, ok := exchange.ParseClassed(errText); ok {
		return "was answered with " + classed.Error()
	}
	if said := outcomeSuffix.ReplaceAllString(errText, ""); said != "" {
		return "had failed with " + textfmt.Quote(textfmt.Truncate(said, errorRunesMax))
	}
	return ""
}

// restoreOutcomes gives their final outcomes to the operations that were open when the proof ended, or that a check made
// optional. A transaction stays cut down to the given parts.
func restoreOutcomes(p *checker.Picture, recorded []history.Op, parts []string) {
	optional := map[int]int{} // from an ID to an index in p.Ops
	for i, op := range p.Ops {
		if op.Outcome == history.Unknown {
			optional[op.ID] = i
		}
	}
	for i := range recorded {
		at, ok := optional[recorded[i].ID]
		if !ok {
			continue
		}
		p.Ops[at] = recorded[i]
		if recorded[i].In.F == history.Txn {
			p.Ops[at], _ = recorded[i].Within(parts)
		}
	}
}

// Distinct returns the first copy of each operation, in the order of invocation.
func Distinct(ops ...history.Op) []history.Op {
	listed := map[int]bool{}
	var all []history.Op
	for _, op := range ops {
		if !listed[op.ID] {
			listed[op.ID] = true
			all = append(all, op)
		}
	}
	slices.SortStableFunc(all, func(a, b history.Op) int { return cmp.Compare(a.Invoke, b.Invoke) })
	return all
}

func has(ops []history.Op, op history.Op) bool {
	return slices.ContainsFunc(ops, func(other history.Op) bool { return other.ID == op.ID })
}
