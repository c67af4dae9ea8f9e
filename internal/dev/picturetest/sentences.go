package picturetest

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"senkei/checker/changes"
	"senkei/history"
)

// This file checks the sentences of an explanation against the history.

// A mention is a phrase that names an operation, such as "client 2's write of 5 to k1 on n3 was acknowledged".
type mention struct {
	text                string
	who, noun           string
	arguments, node, at string // each may be empty
	verb, value         string // the claim about the result, if any
}

const valuePattern = `(nothing|-?\d+\b|"[^"…]*"|\[[^\[\]…]*\])`

var mentionPattern = regexp.MustCompile(`(?i)((?:client|process|final reader) \w+)'s (?:final |last )?` +
	`(compare-and-set|request for a name|range read|[a-z]+)` +
	`((?: (?:of|to|from|from offset|in|after revision|offset|with token|naming) (?:key )?(?:nothing|[a-z]*-?\d+\b|"[^"]*"))*)` +
	`(?: on (n\d+))?(?: at ([\d.]+ s))?(?:, [\d.]+ \S+ later,|, later,)?` +
	`(?: (?:was|had been) (acknowledged|never acknowledged)| (failed|showed it)|` +
	`(?: had)? (returned|found|replaced|(?:was|been) refused because it found|(?:still )?does not show it: it found) ` +
	valuePattern + `(?: elements?| entries)?)?`)

// clausePattern matches the other way to name an operation, as in "client 2 wrote 5 to k1".
var clausePattern = regexp.MustCompile(`(?i)((?:client|process|final reader) \w+) (?:had )?` +
	`(read|wrote|replaced|enqueued|added|appended) ` + valuePattern + `((?: (?:by|from|to|in) [a-z]*\d+\b)*)`)

var nouns = map[string]string{
	"read": "read", "wrote": "write", "replaced": "compare-and-set", "enqueued": "enqueue", "added": "add", "appended": "append",
}

// findMentions returns the mentions of both forms, those of mentionPattern first.
func findMentions(sentence string) (all []mention) {
	for _, m := range mentionPattern.FindAllStringSubmatch(sentence, -1) {
		all = append(all, mention{
			text: m[0], who: strings.ToLower(m[1]), noun: m[2], arguments: m[3], node: m[4], at: m[5],
			verb: m[6] + m[7] + m[8], value: m[9],
		})
	}
	for _, m := range clausePattern.FindAllStringSubmatch(sentence, -1) {
		named := mention{text: m[0], who: strings.ToLower(m[1]), noun: nouns[m[2]], arguments: m[3] + m[4]}
		if m[2] == "read" || m[2] == "replaced" {
			named.verb, named.value = "found", m[3]
		}
		all = append(all, named)
	}
	return all
}

// fits reports whether all that m says is true of op.
func (m mention) fits(op history.Op) bool {
	isElsewhere := m.node != "" && m.node != string(op.Node)
	if m.who != op.ClientName() || isElsewhere || m.at != "" && !isStamp(m.at, op.Start) {
		return false
	}
	if op.In.F == history.Txn && m.noun != "transaction" { // a sentence may name one of its steps
		return slices.ContainsFunc(steps(op), m.fits)
	}
	// Some sentences call a compare-and-set a read or a write, by its effect.
	actsAs := op.In.F == history.CAS && !strings.Contains(m.text, "'s ") && (m.noun == "read" || m.noun == "write")
	if m.noun != op.In.F.Noun() && m.noun != op.In.F.Noun()+"s" && !actsAs {
		return false
	}

	arguments := words(op.In.Key + " " + op.In.Value.String() + " " + op.In.Expect.String() + " " + op.Out.Value.String())
	if op.In.F == history.Range {
		q, _ := changes.ParseQuery(op.In.Value)
		arguments = append(arguments, words(q.Prefix)...)
	}
	for _, word := range words(m.arguments) {
		if strings.ContainsAny(word, "0123456789") && !slices.Contains(arguments, word) {
			return false
		}
	}

	switch {
	case m.verb == "":
		return true
	case m.verb == "never acknowledged":
		return op.Outcome != history.OK
	case m.verb == "failed":
		return op.Outcome == history.Failed
	case op.Outcome != history.OK:
		return false
	case m.verb == "acknowledged":
		return !op.WasReadOnly()
	case m.verb == "showed it" || op.In.F == history.Txn || op.In.F == history.Watch || op.In.F == history.Follow:
		return true
	case op.Out.Swapped:
		return m.value == op.In.Expect.String()
	case m.value == "nothing" && op.Out.Value == history.List():
		return true
	}
	// The result of a collection may be quoted in part.
	result := words(op.Out.Value.String())
	isQuoted := !slices.ContainsFunc(words(m.value), func(word string) bool { return !slices.Contains(result, word) })
	return isQuoted || op.Out.Value.IsList() && strings.Contains(op.Out.Value.String(), "…")
}

// steps returns the steps of a transaction as operations of their own. Any other operation has none.
func steps(txn history.Op) (all []history.Op) {
	if txn.In.F != history.Txn {
		return nil
	}
	for m := range txn.Done().Micros() {
		op := txn
		op.In, op.Out = history.Input{F: m.F, Key: m.Key, Value: m.Value}, history.Output{}
		if m.F == history.Read {
			op.In.Value, op.Out.Value = history.Absent, m.Value
		}
		all = append(all, op)
	}
	return all
}

// claims lists the statements that go beyond one operation. holds receives the groups of the pattern.
var claims = []struct {
	pattern *regexp.Regexp
	holds   func(p *page, m []string) bool
}{
	{regexp.MustCompile(`^(Lost for good|Missing at the end): .*does not show it`), (*page).isLoss},
	{regexp.MustCompile(`(\d+) acknowledged writes of (\S+?)[ ;]`), (*page).hasWrites},
	{regexp.MustCompile(valuePattern + `, which no operation had stored`), (*page).isNeverWritten},
	{regexp.MustCompile(`(n\d+) answered no read since then`), (*page).isUnasked},
	{regexp.MustCompile(`No fault was in force`), (*page).isCalm},
	{regexp.MustCompile(`In force (?:between|since \S+ was elected|earlier, since the write): (.*)\.$`), (*page).hasFaults},
	{regexp.MustCompile(`(n\d+)(?: took over|, which had taken over from \w+|, which .* elected again) at ([\d.]+ s)`), (*page).isElected},
}

// checkSentences checks each operation that a sentence names, and each statement that is in claims.
func (p *page) checkSentences() (problems []string) {
	for _, sentence := range append([]string{p.headline}, p.story...) {
		for _, m := range findMentions(sentence) {
			if !slices.ContainsFunc(p.history.Ops, m.fits) {
				problems = append(problems, fmt.Sprintf("the history has no %q", m.text))
			}
		}
		for _, claim := range claims {
			if m := claim.pattern.FindStringSubmatch(sentence); m != nil && !claim.holds(p, m) {
				problems = append(problems, fmt.Sprintf("the history contradicts %q", m[0]))
			}
		}
	}
	return problems
}

// lostWrite returns the write that the headline begins with.
func (p *page) lostWrite() (history.Op, bool) {
	named := findMentions(p.headline)[0]
	for _, r := range p.rows {
		for _, op := range append(steps(r.op), r.op) {
			if named.fits(op) {
				return op, true
			}
		}
	}
	return history.Op{}, false
}

// isLoss checks that the red operation comes after the write and lacks it, that no later read has it, and that no
// later write to a register would have been the better choice.
func (p *page) isLoss(m []string) bool {
	write, isDrawn := p.lostWrite()
	red, _ := p.red()
	mentions := findMentions(p.headline)
	if !isDrawn || red.Invoke < write.Complete || !mentions[len(mentions)-1].fits(red) {
		return false
	}
	isSum := write.In.F == history.Transfer || write.In.F == history.Add && !red.Out.Value.IsList()
	if isSum || write.In.F == history.Delete {
		return true
	}

	if seen := mentions[1]; len(mentions) == 3 && seen.verb == "found" && seen.value != write.In.Value.String() {
		return false // the write had been replaced by then
	}

	lastReads := map[history.NodeID]history.Op{}
	for _, op := range p.history.Ops {
		isLater := op.Invoke >= red.Invoke && op.WasReadOnly() && op.In.F != history.Watch
		if (isLater || op == red) && slices.Contains(readBy(op), stored{write.In.Key, write.In.Value}) {
			return false
		}
		if op.In.Key == write.In.Key && op.WasReadOnly() && op.Outcome == history.OK {
			lastReads[op.Node] = op
		}
	}

	isStrict := !p.test.StaleReads && slices.Contains([]string{"", "linearizable", "none"}, p.test.PromisedModel)
	if m[1] != "Lost for good" || !isStrict || red.In.F == history.Txn || write.In.F != history.Write && write.In.F != history.CAS {
		return true
	}
	return !slices.ContainsFunc(p.history.Ops, func(later history.Op) bool {
		for _, read := range lastReads {
			if read.Start-later.End < time.Second || read.Out.Value == later.In.Value {
				return false
			}
		}
		return later.In.Key == write.In.Key && later.Changed() && later.Invoke > write.Complete
	})
}

func (p *page) hasWrites(m []string) bool {
	count, _ := strconv.Atoi(m[1])
	for _, whole := range p.history.Ops {
		for _, op := range append(steps(whole), whole) {
			if op.In.Key == m[2] && op.Changed() {
				count--
			}
		}
	}
	return count <= 0
}

func (p *page) isNeverWritten(m []string) bool {
	red, _ := p.red()
	value := stored{red.In.Key, history.Value(m[1])}
	return !slices.ContainsFunc(p.history.Ops, func(op history.Op) bool { return writes(op, value) })
}

func (p *page) isUnasked(m []string) bool {
	write, _ := p.lostWrite()
	return !slices.ContainsFunc(p.history.Ops, func(op history.Op) bool {
		isRead := op.In.Key == write.In.Key && op.In.F == history.Read && op.Outcome == history.OK
		return isRead && string(op.Node) == m[1] && op.Invoke > write.Complete
	})
}

func (p *page) isCalm([]string) bool {
	red, _ := p.red()
	return !slices.ContainsFunc(p.history.Faults, func(f history.FaultInterval) bool { return f.From < red.Complete && f.To > red.Invoke })
}

var timedPattern = regexp.MustCompile(`(?:^|; )(.*?) at ([\d.]+ s)`)

func (p *page) hasFaults(m []string) bool {
	for _, clause := range timedPattern.FindAllStringSubmatch(m[1], -1) {
		isRecorded := slices.ContainsFunc(p.history.Faults, func(f history.FaultInterval) bool {
			return f.Text == clause[1] && (isStamp(clause[2], f.Start) || isStamp(clause[2], f.SeenAt))
		})
		if !isRecorded {
			return false
		}
	}
	return true
}

func (p *page) isElected(m []string) bool {
	return slices.ContainsFunc(p.history.Leaders, func(l history.LeaderChange) bool {
		return string(l.Node) == m[1] && isStamp(m[2], l.Time)
	})
}
