package damage

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"senkei/checker"
	"senkei/history"
)

// This file reads a sentence as a user would. A sentence is true if it is a sequence of clauses, each of which holds in
// the recorded history. The files claims_*_test.go list the clauses, so a new wording needs a new clause there.
//
// A clause is text with alternatives, as in "<was|had been>", and with these placeholders:
//
//	{op}      an operation, by its client, request and node
//	{ops}     a list of them
//	{who}     an operation, by its client alone
//	{whos}    a list of clients, each standing for one or more operations
//	{next}    no text, but a later operation of the same client
//	{some}    no text, but any operation on the key
//	{claim} {answer}   an operation with its whole result, in two forms; {claims} and {answers} are lists of them
//	{fault}   a fault, by its description
//	{T}       a transaction, by its short name
//	{on}      the node of the last operation
//	{result}  the result of the last operation, which becomes the topic
//	{topic}   any value, which becomes the topic
//	{v} {n} {d} {k} {noun} {text}   a value, number, duration, key, kind of operation, or the rest of the sentence
//
// A name may fit several operations, so the reader tries them all.

// A clause is a piece of a sentence, with the condition under which it is true.
type clause struct {
	text  string
	holds func(c claim) bool
}

// An account is what a report shows of one violation, together with the recorded run.
type account struct {
	run
	shown *checker.Core
	steps []history.Op // the operations, and the steps of transactions as operations of their own
	drawn map[int]bool // the IDs of the operations on the report's first screen
}

func newAccount(r run, shown *checker.Core) *account {
	e := &account{run: r, shown: shown, drawn: map[int]bool{shown.Culprit.ID: true}}
	e.steps = slices.Concat(r.initial, singleKeyed(r.Ops), filter(r.Ops, func(op history.Op) bool { return op.In.F == history.Txn }))
	for _, op := range slices.Concat(shown.Named, shown.Picture.Origins) {
		e.drawn[op.ID] = true
	}
	return e
}

// A claim is one way to understand a sentence, up to the end of a clause.
type claim struct {
	*account
	onlyDrawn bool         // names refer only to operations that are drawn
	headline  []history.Op // the operations of the first sentence, if this is a later one

	ops   []history.Op  // the operations that have been named
	key   string        // the key that was last named
	topic history.Value // the value that "which" and "it" refer to

	// These hold the placeholders of the current clause.
	from  int // the index in ops of its first operation
	v     []history.Value
	n     []int64
	d, k  []string
	noun  string
	text  string
	fault history.FaultInterval
}

// subject returns the first operation of the sentence, or else of the headline.
func (c claim) subject() history.Op {
	return slices.Concat(c.ops, c.headline, []history.Op{c.culprit()})[0]
}

func (c claim) culprit() history.Op  { return c.Ops[c.shown.Culprit.ID] }
func (c claim) last() history.Op     { return c.back(1) }
func (c claim) listed() []history.Op { return c.ops[c.from:] }

// back returns the nth operation from the end of those named so far, or the zero Op.
func (c claim) back(n int) history.Op {
	if n > len(c.ops) {
		return history.Op{}
	}
	return c.ops[len(c.ops)-n]
}

// template is one alternative of a clause, split into its literals and placeholders.
type template struct {
	parts []string
	clause
}

var templates = compile(slices.Concat(
	commonClauses, registerClauses, collectionClauses, sumClauses, lockClauses, revisionClauses, lossClauses,
	sessionClauses, transactionClauses, pictureClauses,
))

func compile(clauses []clause) (all []template) {
	alternatives, part := regexp.MustCompile(`<[^<>]*>`), regexp.MustCompile(`\{\w+\}|[^{]+`)
	var expand func(text string, c clause)
	expand = func(text string, c clause) {
		at := alternatives.FindStringIndex(text)
		if at == nil {
			all = append(all, template{part.FindAllString(text, -1), c})
			return
		}
		for choice := range strings.SplitSeq(text[at[0]+1:at[1]-1], "|") {
			expand(text[:at[0]]+choice+text[at[1]:], c)
		}
	}
	for _, c := range clauses {
		expand(c.text, c)
	}
	return all
}

// readingsMax bounds the readings of a sentence that are collected.
const readingsMax = 200

// read returns the ways in which a sentence is true. If there are none, it names the clause at which the best reading
// failed.
func (e *account) read(sentence string, start claim) (readings []claim, mistake string) {
	start.key = cmp.Or(start.key, e.shown.Key)
	shortest := len(sentence) + 1 // the least text that any attempt has left unread

	var readOn func(text string, c claim)
	readOn = func(text string, c claim) {
		if text == "" {
			readings = append(readings, c)
			return
		}
		if len(text) < shortest {
			shortest, mistake = len(text), "no clause fits "+outline(text)
		}

		c.from, c.v, c.n, c.d, c.k, c.noun = len(c.ops), nil, nil, nil, nil, ""
		for _, t := range templates {
			match(t.parts, text, c, func(rest string, c claim) {
				switch {
				case len(readings) >= readingsMax:
				case t.holds == nil || t.holds(c):
					readOn(rest, c)
				case len(rest) < shortest:
					shortest, mistake = len(rest), "false: "+t.text
				}
			})
		}
	}
	readOn(strings.TrimSuffix(sentence, "."), start)
	return readings, mistake
}

var digits = regexp.MustCompile(`\d+`)

// outline returns the start of a text without its numbers, so that similar mistakes are counted together.
func outline(text string) string {
	return strconv.Quote(digits.ReplaceAllString(text[:min(len(text), 32)], "N"))
}

// The placeholders that stand for a word or two.
var words = map[string]*regexp.Regexp{
	"{v}":     valuePattern,
	"{topic}": valuePattern,
	"{n}":     regexp.MustCompile(`^(only once|twice|(three|four|five|\d+) times|-?\d+)`),
	"{d}":     regexp.MustCompile(`^[\d.]+ m?s\b`),
	"{k}":     regexp.MustCompile(`^k\w*`),
	"{noun}":  regexp.MustCompile(`^(compare-and-set|request for a name|range read|[a-z]+)`),
	"{text}":  regexp.MustCompile(`^.+`),
}

var valuePattern = regexp.MustCompile(`^((?i:nothing|the empty value)|-?\d+|"[^"]*"|\[[^\[\]]*\]|\{[^{}]*\})`)

var timesInWords = map[string]int64{"only once": 1, "twice": 2, "three times": 3, "four times": 4, "five times": 5}

// match calls found for each way in which the parts of a template fit the start of a text.
func match(parts []string, text string, c claim, found func(rest string, c claim)) {
	if len(parts) == 0 {
		found(text, c)
		return
	}
	goOn := func(rest string, c claim) { match(parts[1:], rest, c, found) }

	switch part := parts[0]; {
	case part[0] != '{':
		if rest, ok := cutPhrase(text, part); ok {
			goOn(rest, c)
		}
	case words[part] != nil:
		if word := words[part].FindString(text); word != "" {
			goOn(text[len(word):], c.withWord(part, word))
		}
	case part == "{on}":
		if rest, ok := cutPhrase(text, c.last().On()); ok {
			goOn(rest, c)
		}
	case part == "{result}":
		c.topic = c.last().Out.Value
		for _, spelling := range c.spellResult() {
			if rest, ok := cutPhrase(text, spelling); ok && succeeded(c.last()) && !c.last().Out.Swapped {
				goOn(rest, c)
			}
		}
	case part == "{ops}":
		matchList("{op}", text, c, goOn)
	case part == "{claims}", part == "{answers}":
		matchList(strings.Replace(part, "s}", "}", 1), text, c, goOn)
	case part == "{fault}":
		for _, c.fault = range c.Faults {
			if rest, ok := cutPhrase(text, c.fault.Text); ok {
				goOn(rest, c)
			}
		}
	case part == "{whos}":
		c.matchClients(text, goOn)
	default:
		c.matchOperation(part, text, goOn)
	}
}

// cutPhrase is like [strings.CutPrefix], but ignores case, and does not end within a number.
func cutPhrase(text, phrase string) (rest string, ok bool) {
	if len(text) < len(phrase) || !strings.EqualFold(text[:len(phrase)], phrase) {
		return "", false
	}
	rest = text[len(phrase):]
	isDigit := func(b byte) bool { return '0' <= b && b <= '9' }
	return rest, phrase == "" || rest == "" || !isDigit(rest[0]) || !isDigit(phrase[len(phrase)-1])
}

func (c claim) withWord(placeholder, word string) claim {
	value := history.Value(word)
	if strings.EqualFold(word, "nothing") || strings.EqualFold(word, "the empty value") {
		value = history.Absent
	}

	switch placeholder {
	case "{v}":
		c.v = append(slices.Clip(c.v), value)
	case "{topic}":
		c.topic = value
	case "{n}":
		c.n = append(slices.Clip(c.n), cmp.Or(timesInWords[word], integer(history.Value(strings.TrimSuffix(word, " times")))))
	case "{d}":
		c.d = append(slices.Clip(c.d), word)
	case "{k}":
		c.k, c.key = append(slices.Clip(c.k), word), word
	case "{noun}":
		c.noun = word
	default:
		c.text = word
	}
	return c
}

// spellResult returns the ways to quote the result of the last operation.
func (c claim) spellResult() []string {
	switch v := c.last().Out.Value; {
	case v == history.List():
		return []string{"[]", "nothing"}
	case v == history.Absent && c.workload.Object == history.OnCounter:
		return []string{"0", "nothing"}
	default:
		return []string{v.String()}
	}
}

func matchList(item, text string, c claim, found func(rest string, c claim)) {
	match([]string{item}, text, c, func(rest string, c claim) {
		if slices.Contains(c.ops[c.from:len(c.ops)-1], c.last()) {
			return
		}
		found(rest, c)
		for _, separator := range []string{", ", " and ", "; "} {
			if rest, ok := cutPhrase(rest, separator); ok {
				matchList(item, rest, c, found)
			}
		}
	})
}

var clientList = regexp.MustCompile(`^(?i:clients?) \d+(?:(?:, | and )\d+\b)*`)

// matchClients reads a list such as "clients 2 and 0". It stands for each set of operations that just these clients
// made, among those of the picture.
func (c claim) matchClients(text string, found func(rest string, c claim)) {
	list := clientList.FindString(text)
	if list == "" {
		return
	}
	names := slices.Sorted(slices.Values(digits.FindAllString(list, -1)))
	nameOf := func(op history.Op) string { return digits.FindString(op.ClientName()) }
	theirs := filter(c.Ops, func(op history.Op) bool { return c.drawn[op.ID] && slices.Contains(names, nameOf(op)) })

	for subset := 1; subset < 1<<min(len(theirs), drawnMax); subset++ {
		chosen := c
		var makers []string
		for i, op := range theirs {
			if subset>>i&1 == 1 {
				chosen.ops, makers = append(slices.Clip(chosen.ops), op), append(makers, nameOf(op))
			}
		}
		if slices.Sort(makers); slices.Equal(slices.Compact(makers), names) {
			found(text[len(list):], chosen)
		}
	}
}

var startOfName = regexp.MustCompile(`^(?i:client|process|final reader|watch|T\d)`)

// matchOperation reads a placeholder that stands for one operation.
func (c claim) matchOperation(placeholder, text string, found func(rest string, c claim)) {
	if placeholder != "{next}" && placeholder != "{some}" && !startOfName.MatchString(text) {
		return
	}
	for _, op := range c.steps {
		if c.onlyDrawn && !c.drawn[op.ID] {
			continue
		}
		for _, name := range c.namesOf(placeholder, op, text) {
			rest, ok := cutPhrase(text, name)
			if !ok {
				continue
			}
			named := c
			named.ops = append(slices.Clip(c.ops), op)
			if named.key == "" && placeholder == "{op}" {
				named.key = op.In.Key
			}
			found(rest, named)
		}
	}
}

// namesOf returns the phrases that a placeholder may have for op. It may leave out those with which text cannot begin.
func (c claim) namesOf(placeholder string, op history.Op, text string) (names []string) {
	isOnKey := c.key == "" || op.In.Key == c.key
	keyless := op
	keyless.In.Key = ""

	switch _, isByClient := cutPhrase(text, op.ClientName()); {
	case placeholder == "{next}" && op.ClientName() == c.last().ClientName() && op.Invoke > c.last().Invoke, placeholder == "{some}" && isOnKey:
		return []string{""}
	case placeholder == "{T}":
		for _, role := range c.shown.Cast {
			if role.ID == op.ID && op.In.F == history.Txn {
				names = append(names, role.Name)
			}
		}
		return names
	case placeholder == "{op}" && op.In.F == history.Follow && !isByClient:
		return []string{"watch " + strconv.FormatUint(op.In.Value.Cursor().Watch, 10) + op.On()}
	case !isByClient:
		return nil
	case placeholder == "{who}":
		return []string{op.ClientName()}
	case placeholder == "{claim}" && isOnKey:
		return []string{op.Claim()}
	case placeholder == "{answer}" && isOnKey:
		return []string{op.ClientName() + "'s " + keyless.String() + op.On()}
	case placeholder != "{op}":
		return nil
	}

	noun := op.In.F.Noun()
	requests := []string{op.In.String(), noun + " of " + op.In.Key, noun + " of counter " + op.In.Key}
	if isOnKey || op.In.F == history.Txn || op.In.F == history.Batch {
		requests = append(requests, noun, keyless.In.String(), noun+" of "+op.In.Value.String())
	}
	if !c.isMain(op) {
		requests = append(requests, "final "+noun, "final "+noun+" of "+op.In.Key)
	}
	slices.Sort(requests)
	for _, request := range slices.Compact(requests) {
		names = append(names, op.ClientName()+"'s "+request+op.On())
	}
	return names
}
