package picturetest

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"senkei/history"
)

// This file checks the picture. Each check returns the problems that it finds.

// checkRows finds the operation of each row in the history. The other checks depend on it.
func (p *page) checkRows() (problems []string) {
	for i, r := range p.rows {
		at := slices.IndexFunc(p.history.Ops, func(op history.Op) bool {
			isTaken := slices.ContainsFunc(p.rows[:i], func(other row) bool { return other.op == op })
			return isStamp(r.from, op.Start) && !isTaken && r.describes(op)
		})
		if at < 0 {
			problems = append(problems, fmt.Sprintf("the history has no %q by %s at %s", r.label, r.who, r.from))
			continue
		}
		p.rows[i].op = p.history.Ops[at]
	}
	return problems
}

// hasOutcome reports whether the row states an outcome.
func (r row) hasOutcome() bool { return !strings.HasPrefix(r.outcome, "unknown") }

var selectionPattern = regexp.MustCompile(`→ ([\d,]+) elements?(?:, with (.*?))?(?:, without (.*))?$`)

// describes reports whether op has the row's client, final outcome, arguments and result.
func (r row) describes(op history.Op) bool {
	if r.who != op.ClientName()+op.On() || r.hasOutcome() == (op.Outcome == history.Unknown) {
		return false
	}
	if r.hasOutcome() && (!isStamp(r.to, op.End) || (r.outcome == "ok") != (op.Outcome == history.OK)) {
		return false
	}

	label := strings.TrimPrefix(r.label, op.In.Key+": ")
	label = strings.TrimSuffix(label, fmt.Sprintf(" (revision %d)", op.Out.Revision))
	if op.In.F == history.Follow {
		cursor := op.In.Value.Cursor()
		request, _, _ := strings.Cut(label, " → ")
		return request == fmt.Sprintf("watch %d after %d", cursor.Watch, cursor.After)
	}
	if m := selectionPattern.FindStringSubmatch(label); m != nil {
		elements := slices.Collect(op.Out.Value.Elements())
		holds := func(word string) bool { return slices.Contains(elements, history.Value(word)) }
		lacks := func(word string) bool { return !holds(word) }
		return strings.ReplaceAll(m[1], ",", "") == strconv.Itoa(len(elements)) &&
			!slices.ContainsFunc(words(m[2]), lacks) && !slices.ContainsFunc(words(m[3]), holds)
	}
	if op.In.F == history.Txn { // its label may leave out steps and elements
		_, did, _ := strings.Cut(label, " ")
		did, _, _ = strings.Cut(did, " and ")
		whole := words(string(op.Done()))
		return !slices.ContainsFunc(words(did), func(word string) bool {
			return history.IsWhole(word) && !slices.Contains(whole, word) && !strings.Contains(label, "element")
		})
	}
	start, _, isClipped := strings.Cut(label, "…")
	want := op.Label(func(s string) string { return s })
	return label == want || isClipped && strings.HasPrefix(want, start)
}

// red returns the operation that is marked as the violation. A cycle of transactions has none.
func (p *page) red() (history.Op, bool) {
	for _, r := range p.rows {
		if r.isRed {
			return r.op, true
		}
	}
	return history.Op{}, false
}

var (
	transactionPattern = regexp.MustCompile(`\bT\d+\b`)
	lapsePattern       = regexp.MustCompile(`([\d.]+ (?:ns|µs|ms|s)) (?:later|before|after)( the last )?`)
)

// checkHeadline checks that the unfolded picture has the headline's operations, as far apart as the headline says.
func (p *page) checkHeadline() (problems []string) {
	for _, m := range findMentions(p.headline) {
		if !slices.ContainsFunc(p.rows, func(r row) bool { return m.fits(r.op) && !r.isFolded }) {
			problems = append(problems, fmt.Sprintf("the picture lacks %q", m.text))
		}
	}
	for _, name := range transactionPattern.FindAllString(p.headline, -1) {
		if !slices.ContainsFunc(p.rows, func(r row) bool { return strings.HasPrefix(r.label, name+": ") }) {
			problems = append(problems, "the picture lacks "+name)
		}
	}

	for _, m := range lapsePattern.FindAllStringSubmatch(p.headline, -1) {
		lapse, _ := time.ParseDuration(strings.ReplaceAll(m[1], " ", ""))
		isGap := false
		for _, a := range p.rows {
			for _, b := range p.rows {
				isGap = isGap || (b.op.Start-a.op.End-lapse).Abs() <= lapse/100
			}
		}
		if !isGap && m[2] == "" { // the last write or fault of the run need not be drawn
			problems = append(problems, "no operations of the picture are "+m[1]+" apart")
		}
	}
	return problems
}

var (
	unwrittenPattern = regexp.MustCompile(`No operation wrote (.*?)\.(?: |$)`)
	undrawnPattern   = regexp.MustCompile(`The writes? of (.*?) (?:is|are) not shown\.`)
	crowdedPattern   = regexp.MustCompile(`of [\d,]+ operations of the \w+ are drawn`)
)

// checkValues checks that each value that the picture shows as read has its write in the picture, or a true note.
func (p *page) checkValues() (problems []string) {
	unwritten, undrawn := submatch(unwrittenPattern, p.caption), submatch(undrawnPattern, p.caption)
	for _, r := range p.rows {
		shown := r.label
		if m := selectionPattern.FindStringSubmatch(shown); m != nil {
			shown = m[2]
		}
		for _, found := range readBy(r.op) {
			isLeftOut := r.op.In.F == history.Txn && !slices.Contains(words(shown), found.key)
			if !r.hasOutcome() || isLeftOut || !containsValue(shown, found.value) {
				continue
			}
			isDrawn := slices.ContainsFunc(p.rows, func(other row) bool { return writes(other.op, found) })
			isWritten := slices.ContainsFunc(p.history.Ops, func(op history.Op) bool { return writes(op, found) })
			note := unwritten
			if isWritten {
				note = undrawn
			}
			isNoted := containsValue(note, found.value) || strings.HasSuffix(note, " more")
			isTotal := r.op.In.F == history.Read && strings.Contains(p.caption, "the result of all earlier changes")
			if !isDrawn && !isNoted && !isTotal && !crowdedPattern.MatchString(p.caption) {
				problems = append(problems, fmt.Sprintf("%s in %q has neither its write nor a note", found.value, r.label))
			}
		}
	}
	return problems
}

// checkBugReport checks that the bug report has the page's headline, operations and notes.
func (p *page) checkBugReport() (problems []string) {
	for _, want := range []string{p.headline, unwrittenPattern.FindString(p.caption), undrawnPattern.FindString(p.caption)} {
		if !strings.Contains(p.bugReport, want) {
			problems = append(problems, fmt.Sprintf("the bug report lacks %q", want))
		}
	}

	squeeze := func(text string) string { return strings.Join(strings.Fields(text), " ") }
	for _, r := range p.rows {
		isListed := slices.ContainsFunc(strings.Split(p.bugReport, "\n"), func(line string) bool {
			from, rest, _ := strings.Cut(line, " s ")
			return isStamp(from, r.op.Start) && strings.Contains(squeeze(rest), squeeze(r.who+" "+r.label))
		})
		if !isListed {
			problems = append(problems, fmt.Sprintf("the bug report lacks %q at %s", r.label, r.from))
		}
	}
	return problems
}

// stored is a value or an element under a key.
type stored struct {
	key   string
	value history.Value
}

// readBy returns the values and elements that op found.
func readBy(op history.Op) (all []stored) {
	add := func(key string, v history.Value) {
		if v.IsList() {
			for element := range v.Elements() {
				all = append(all, stored{key, element})
			}
		} else if v != history.Absent {
			all = append(all, stored{key, v})
		}
	}
	switch {
	case op.Outcome != history.OK:
	case op.In.F == history.Txn:
		for m := range op.Out.Value.Micros() {
			if m.F == history.Read {
				add(m.Key, m.Value)
			}
		}
	case op.In.F == history.Watch:
		for v := range op.Out.Value.Versions() {
			add(op.In.Key, v.Value)
		}
	case op.Out.Swapped:
		add(op.In.Key, op.In.Expect)
	case slices.Contains([]history.Func{history.Read, history.CAS, history.Poll, history.Dequeue, history.Drain}, op.In.F):
		add(op.In.Key, op.Out.Value)
	}
	return all
}

// writes reports whether op asked to store s.
func writes(op history.Op, s stored) bool {
	if op.In.F != history.Txn {
		return !op.In.F.IsRead() && stored{op.In.Key, op.In.Value} == s
	}
	for m := range op.In.Value.Micros() {
		if m.F != history.Read && (stored{m.Key, m.Value}) == s {
			return true
		}
	}
	return false
}

var wordPattern = regexp.MustCompile(`"[^"]*"|[\w-]+`)

// words splits a text into words, numbers and quoted strings. It leaves out whatever follows a cut.
func words(text string) []string {
	if whole, _, isClipped := strings.Cut(text, "…"); isClipped {
		text = strings.TrimRight(whole, "0123456789")
	}
	return wordPattern.FindAllString(text, -1)
}

func containsValue(text string, v history.Value) bool {
	return slices.Contains(words(text), v.String())
}

// isStamp reports whether a text such as "1.250 s" is the time at, rounded.
func isStamp(text string, at time.Duration) bool {
	number := strings.TrimSuffix(text, " s")
	_, fraction, _ := strings.Cut(number, ".")
	seconds, err := strconv.ParseFloat(number, 64)
	return err == nil && math.Abs(seconds-at.Seconds()) <= math.Pow10(-len(fraction))/2+1e-6
}
