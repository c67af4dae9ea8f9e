package isolation

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"senkei/history"
	"senkei/history/txn"
	"senkei/internal/base/textfmt"
)

// Explanation is a human-readable explanation of a violation, in standard database terms.
// Analysis.Describe builds it from a Refutation.
//
// "senkei check --json" prints explanations as part of a Report, so the JSON names in this file must not change.
type Explanation struct {
	Name string `json:"name"` // such as "write skew (G2-item)"
	// The transactions involved, under the names that Sentences uses.
	Cast      []Participant `json:"transactions"`
	Sentences []string      `json:"sentences"`
	// Cycle lists the edges of the dependency cycle in order. It is empty unless the violation is a
	// single short cycle.
	Cycle []Precedence `json:"cycle,omitempty"`
}

// Precedence is one edge of the dependency cycle in an Explanation. It says why the transaction Before must
// precede the transaction After. Both are indices into the explanation's list of transactions,
// Explanation.Cast.
type Precedence struct {
	Before int    `json:"before"`
	After  int    `json:"after"`
	Why    string `json:"why"`
}

// Participant describes one transaction of an Explanation.
type Participant struct {
	Name string `json:"name"` // T1, T2 and so on, in the order in which they ended
	Txn  int32  `json:"index"`
	Who  string `json:"who"` // its session, and its line in the history file
	Did  string `json:"did"`
}

// Limits beyond which an explanation is abridged.
const (
	stepsMax        = 12 // steps in a cycle that is shown in full
	stepsShown      = 4  // steps shown of a longer cycle
	participantsMax = 24
	opsMax          = 10 // operations in a transaction that is shown in full
)

// formatter formats transactions and refutations as text. Its methods for flaws are in format_flaw.go, and
// those for the results of reads are in format_list.go.
type formatter struct {
	h    *txn.History
	name func(i int32) string
	// The operations and list elements that the explanation depends on, as sets of indices into History.Ops
	// and History.Versions. The formatter never omits these when it shortens a long transaction or list.
	// markRelevant fills in both sets.
	ops, versions map[int32]bool
}

func newFormatter(h *txn.History, f Refutation, name func(i int32) string) formatter {
	t := formatter{h, name, map[int32]bool{}, map[int32]bool{}}
	t.markRelevant(f)
	return t
}

// Describe puts a refutation into words. It abridges a long one.
func (an *Analysis) Describe(f Refutation) Explanation {
	t := newFormatter(an.r.h, f, coreNamer(f.Core))
	explanation, cast := Explanation{}, f.Core[:min(len(f.Core), participantsMax)]
	if f.Cycle != nil && len(f.Cycle.Steps) > stepsMax {
		steps := f.Cycle.rotatedSteps()
		cast = nil
		for _, s := range steps[:stepsShown+1] {
			cast = append(cast, s.From)
		}
		cast = sortUnique(cast)
	} else if f.Cycle != nil {
		for _, s := range f.Cycle.rotatedSteps() {
			explanation.Cycle = append(explanation.Cycle,
				Precedence{slices.Index(f.Core, s.From), slices.Index(f.Core, s.To),
					t.describeStep(s)})
		}
	}
	for _, i := range cast {
		explanation.Cast = append(explanation.Cast, Participant{t.name(i), i, t.formatOrigin(i), t.formatOps(i)})
	}
	explanation.Name, explanation.Sentences = t.describe(f)
	if f.Cycle == nil && len(cast) < len(f.Core) {
		explanation.Sentences = append(explanation.Sentences, fmt.Sprintf("The first %d of %d transactions follow.",
			len(cast), len(f.Core)))
	}
	return explanation
}

// anomaly returns the name of the anomaly that refutation shows, such as G1c. It returns "" if refutation merely lists the
// transactions involved, without saying what went wrong.
func (refutation Refutation) anomaly() Anomaly {
	switch {
	case refutation.Flaw != nil:
		return refutation.Flaw.Anomaly
	case refutation.sources != nil:
		return refutation.sources[0].then.anomaly()
	case refutation.Cycle != nil || refutation.Either != nil:
		return refutation.mildestCycle().Anomaly
	default:
		return ""
	}
}

// rotatedSteps returns the steps, rotated to start at the transaction that ended first.
func (c *Cycle) rotatedSteps() []Step {
	first := 0
	for n, s := range c.Steps {
		if s.From < c.Steps[first].From {
			first = n
		}
	}
	return slices.Concat(c.Steps[first:], c.Steps[:first])
}

// coreNamer returns a function that names transactions in an explanation. The transactions in the sorted slice
// core are called T1, T2 and so on, and any other is called "another transaction".
func coreNamer(core []int32) func(i int32) string {
	return func(i int32) string {
		if at, found := slices.BinarySearch(core, i); found {
			return fmt.Sprintf("T%d", at+1)
		}
		return "another transaction"
	}
}

// Sentences describes a refutation in words. The function name supplies the name of each transaction.
func (an *Analysis) Sentences(f Refutation, name func(i int32) string) []string {
	t := newFormatter(an.r.h, f, name)
	kind, sentences := t.describe(f)
	if known, _, ok := strings.Cut(kind, " ("); ok || kind == string(LostUpdate) {
		sentences[0] = known + ": " + sentences[0]
	}
	for n := range sentences {
		sentences[n] = textfmt.Sentence(strings.TrimSuffix(sentences[n], "."))
	}
	text := strings.Join(sentences, " ")
	for _, i := range f.Core {
		if !strings.Contains(strings.ToLower(text), strings.ToLower(name(i))) {
			sentences = append(sentences, textfmt.Sentence(name(i)+" "+t.formatOps(i)))
		}
	}
	return sentences
}

// describe returns the name of the anomaly that f shows, and sentences that explain it. For a case split, the first
// sentence of each case states the case's assumption.
func (fo formatter) describe(f Refutation) (name string, sentences []string) {
	if f.traced != nil {
		fo = newFormatter(f.traced, f, fo.name)
	}
	switch {
	case f.Flaw != nil:
		return string(f.Flaw.Anomaly), []string{fo.describeFlaw(*f.Flaw)}
	case f.Cycle != nil:
		return fo.describeCycle(*f.Cycle)
	case f.Either != nil:
		name, _ = fo.describeCycle(f.mildestCycle())
		for _, c := range f.Either {
			_, then := fo.describe(c.Then)
			then[0] = fmt.Sprintf("If %s came before %s: %s", fo.name(c.First), fo.name(c.Second), then[0])
			sentences = append(sentences, then...)
		}
		return name, sentences
	case f.sources != nil:
		return fo.describeSources(f)
	default:
		return "no possible order", []string{"There is no order of these transactions in which each could " +
			"read what it did."}
	}
}

// describeSources describes a violation in which a read returned a value that was written more than once. We
// cannot tell which write the read saw, so the sentences go through the candidates: "If T3 got x = 1 from T1:
// ... If T3 got x = 1 from T2: ...".
//
// Each candidate may lead to a different anomaly. describeSources names the violation after the first
// candidate, which is normally the most recent write before the read.
func (fo formatter) describeSources(f Refutation) (name string, sentences []string) {
	read := f.sources[0].read
	reader, value, key := fo.name(fo.h.TxnOf(read)), fo.formatReadAt(read), fo.key(fo.h.Ops[read].Key())
	for _, c := range f.sources {
		caseName, then := fo.describe(c.then)
		origin := "the initial state"
		if c.writer != none {
			origin = fo.name(c.writer)
		}
		then[0] = fmt.Sprintf("If %s got %s = %s from %s: %s", reader, key, value, origin, then[0])
		name, sentences = cmp.Or(name, caseName), append(sentences, then...)
	}
	if f.otherSources > 0 {
		sentences = append(sentences, fmt.Sprintf(
			"Every other source of the %s that %s read (%d more) leads to a violation too.",
			value, reader, f.otherSources))
	}
	return name, sentences
}

// key names a key. A number is called "key 3", to tell it from the values around it.
func (fo formatter) key(k int32) string {
	name := history.ShowKey(fo.h.Keys[k])
	if history.IsWhole(name) {
		return "key " + name
	}
	return name
}

func (fo formatter) formatOrigin(i int32) string {
	who := fo.h.Sessions[fo.h.Txns[i].Session]
	if who == "" {
		who = "a client"
	} else if strings.Trim(who, "-0123456789") == "" {
		who = "process " + who
	}
	if line := fo.h.Txns[i].Line; line > 0 {
		who += fmt.Sprintf(", line %d", line)
	}
	return who
}

// formatOps formats the operations of transaction i, abridging a long transaction.
func (fo formatter) formatOps(i int32) string {
	var parts []string
	ops, keys := fo.h.OpsOf(i), map[int32]bool{}
	for at := range fo.ops { // map order does not affect the result
		keys[fo.h.Ops[at].Key()] = true
	}
	for n, op := range ops {
		hasRoom := keys[op.Key()] && len(parts) < opsMax
		matters := fo.ops[int32(fo.h.Txns[i].First)+int32(n)] || hasRoom
		switch {
		case len(ops) > opsMax && len(keys) > 0 && !matters:
			if len(parts) == 0 || parts[len(parts)-1] != "…" {
				parts = append(parts, "…")
			}
		case op.Kind() == txn.Read:
			parts = append(parts, fmt.Sprintf("read %s = %s", fo.key(op.Key()), fo.formatRead(i, n)))
		case fo.value(op.Version) == "nothing":
			parts = append(parts, "deleted "+fo.key(op.Key()))
		case fo.h.Lists:
			parts = append(parts, fmt.Sprintf("appended %s to %s", fo.value(op.Version), fo.key(op.Key())))
		default:
			parts = append(parts, fmt.Sprintf("wrote %s = %s", fo.key(op.Key()), fo.value(op.Version)))
		}
	}
	if fo.h.Txns[i].Outcome == txn.Unknown {
		parts = append(parts, "unknown outcome")
	}
	return strings.Join(parts, ", ")
}

func (fo formatter) value(version int32) string {
	if text := fo.h.Show(fo.h.Versions[version].Value); text != "null" {
		return text
	}
	return "nothing"
}

// writtenVersions returns the versions that the given operations wrote to key.
func writtenVersions(ops []txn.Op, key int32) (versions []int32) {
	for _, op := range ops {
		if op.Kind() == txn.Write && op.Key() == key {
			versions = append(versions, op.Version)
		}
	}
	return versions
}

// describeCycle returns the name of a cycle and a description of its steps.
func (fo formatter) describeCycle(c Cycle) (name string, sentences []string) {
	name = string(c.Anomaly)
	common := commonName(c.Steps)
	if lostAppend(fo.h, &c) != none {
		common = lostAppendName
	}
	if common != "" {
		name = common + " (" + name + ")"
	}
	reads := slices.IndexFunc(c.Steps, func(s Step) bool { return s.Kind == ReadWrite })
	switch common {
	case readSkew:
		return name, []string{fo.describeReadSkew(c.Steps[1-reads], c.Steps[reads])}
	case lostAppendName:
		s := c.Steps[reads]
		return name, []string{fmt.Sprintf(
			"%s read %s from %s, which lacks %s, although %s had appended that and committed before.",
			fo.name(s.From), fo.formatReadAt(s.FromOp), fo.key(s.Key), fo.value(fo.h.Ops[s.ToOp].Version), fo.name(s.To))}
	case staleRead:
		return name, []string{fo.describeStaleRead(c.Steps[reads])}
	}
	var parts []string
	steps := c.rotatedSteps()
	if len(steps) > stepsMax {
		for _, s := range steps[:stepsShown] {
			parts = append(parts, fo.describeStep(s))
		}
		return name, []string{strings.Join(parts, ", and ") + ".", fmt.Sprintf(
			"%d more such steps lead back to %s, so none of these %d transactions can come first.",
			len(steps)-stepsShown, fo.name(steps[0].From), len(steps))}
	}
	for _, s := range steps {
		parts = append(parts, fo.describeStep(s))
	}
	end := "Neither can come first."
	if len(c.Steps) > 2 {
		end = "None of them can come first."
	}
	return name, []string{strings.Join(parts, ", and ") + ".", end}
}

// Conventional names of cycles. They are part of signatures, so they must not change.
const (
	lostUpdate     = "lost update"
	lostAppendName = "lost append"
	writeSkew      = "write skew"
	readSkew       = "read skew"
	staleRead      = "stale read"
	longFork       = "long fork"
	circular       = "circular information flow"
)

// describeReadSkew describes a transaction that saw one write of another transaction, but missed a second write of the
// same transaction.
func (fo formatter) describeReadSkew(saw, missed Step) string {
	a, b := fo.h.Ops[saw.FromOp], fo.h.Ops[missed.ToOp]
	if fo.h.Lists {
		return fmt.Sprintf("%s saw only a part of what %s did at once: it read %s with %s, but %s without %s.",
			fo.name(saw.To), fo.name(saw.From), fo.key(saw.Key), fo.value(a.Version), fo.key(missed.Key), fo.value(b.Version))
	}
	return fmt.Sprintf("%s saw only a part of what %s did at once: it read %s = %s, but not %s = %s.",
		fo.name(saw.To), fo.name(saw.From), fo.key(saw.Key), fo.value(a.Version), fo.key(missed.Key), fo.value(b.Version))
}

// describeStaleRead describes a transaction that missed a write committed before it began.
func (fo formatter) describeStaleRead(s Step) string {
	missed := fo.value(fo.h.Ops[s.ToOp].Version)
	if fo.h.Lists {
		return fmt.Sprintf("%s read %s without %s, which %s had appended before.",
			fo.name(s.From), fo.key(s.Key), missed, fo.name(s.To))
	}
	return fmt.Sprintf("%s read %s from %s, although %s had written %s there before.",
		fo.name(s.From), fo.formatReadAt(s.FromOp), fo.key(s.Key), fo.name(s.To), missed)
}

// commonName returns the conventional name of a cycle, or "" if it has none.
func commonName(steps []Step) string {
	kinds := map[Kind]int{}
	keys := map[int32]bool{}
	for _, s := range steps {
		kinds[s.Kind]++
		keys[s.Key] = true
	}
	isPairOnOneKey := len(steps) == 2 && len(keys) == 1
	alternates := len(steps) == 4 && steps[0].Kind == steps[2].Kind
	switch {
	case isPairOnOneKey && kinds[ReadWrite] > 0 && kinds[ReadWrite]+kinds[WriteWrite] == 2:
		return lostUpdate
	case kinds[ReadWrite] == len(steps):
		return writeSkew
	case len(steps) == 2 && kinds[ReadWrite] == 1 && kinds[WriteRead] == 1:
		return readSkew
	case len(steps) == 2 && kinds[ReadWrite] == 1 && kinds[InTime]+kinds[InSession] == 1:
		return staleRead
	case alternates && kinds[ReadWrite] == 2 && kinds[WriteRead] == 2:
		return longFork
	case kinds[WriteRead] == len(steps):
		return circular
	default:
		return ""
	}
}

// describeStep describes why s.From precedes s.To.
func (fo formatter) describeStep(s Step) string {
	from, to := fo.name(s.From), fo.name(s.To)
	switch s.Kind {
	case InSession:
		return fmt.Sprintf("%s came before %s in the same session", from, to)
	case InTime:
		return fmt.Sprintf("%s had committed before %s began", from, to)
	}
	key, a, b := fo.key(s.Key), fo.h.Ops[s.FromOp], fo.h.Ops[s.ToOp]
	verb := "wrote"
	if fo.h.Lists {
		verb = "appended"
	}
	switch s.Kind {
	case ReadWrite:
		return fmt.Sprintf("%s read %s before %s %s %s to it", from, key, to, verb, fo.value(b.Version))
	case WriteRead:
		return fmt.Sprintf("%s %s %s to %s before %s read it", from, verb, fo.value(a.Version), key, to)
	}
	text := fmt.Sprintf("%s %s %s to %s before %s %s %s to it",
		from, verb, fo.value(a.Version), key, to, verb, fo.value(b.Version))
	if fo.h.Lists && s.Witness != none {
		read := findWitness(fo.h, s)
		text += fmt.Sprintf(" (%s read %s", fo.name(s.Witness), fo.formatReadAt(read))
		if !slices.Contains(fo.h.Orders[s.Key], b.Version) && s.Witness != s.To {
			text += ", without " + fo.value(b.Version)
		}
		text += ")"
	}
	return text
}
