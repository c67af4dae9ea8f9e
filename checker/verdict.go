package checker

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"senkei/internal/base/textfmt"
)

// Status is the outcome of a check. Its zero value is Unknown, which never passes.
type Status uint8

const (
	// Unknown means the question was not decided; Verdict.Reason says why.
	Unknown Status = iota
	// Valid means the property was proved for the whole history.
	Valid
	// Invalid means a violation was found.
	Invalid
)

// String returns "unknown", "valid" or "invalid".
func (s Status) String() string {
	switch s {
	case Unknown:
		return "unknown"
	case Valid:
		return "valid"
	case Invalid:
		return "invalid"
	default:
		panic(fmt.Sprintf("checker: status %d", uint8(s)))
	}
}

// ExitCode returns the process exit code for s: 0 for Valid, 1 for Invalid and 2 for Unknown.
func (s Status) ExitCode() int { return [...]int{Valid: 0, Invalid: 1, Unknown: 2}[s] }

// MarshalText encodes s as its String.
func (s Status) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText is the inverse of MarshalText.
func (s *Status) UnmarshalText(text []byte) error {
	for _, known := range []Status{Unknown, Valid, Invalid} {
		if string(text) == known.String() {
			*s = known
			return nil
		}
	}
	return fmt.Errorf("verdict %q is not one of unknown, valid, invalid", text)
}

// Kind tells programs what a verdict found, so that they need not read its Summary or its Reason, whose
// wording may change. Every Invalid verdict of a built-in property has a kind, from which the signature of the failure
// follows. Most other verdicts have none. A property may define kinds of its own.
type Kind string

// The kinds of the built-in properties. They are stored in result.json.
const (
	// NotLinearizable means that no order of an object's operations is legal in its model.
	NotLinearizable Kind = "not-linearizable"
	// LostForGood means that an acknowledged write is on no node.
	LostForGood Kind = "lost"
	// MissingAtEnd means that a final read lacks an acknowledged write, which another node may still have, or
	// which arrived later.
	MissingAtEnd Kind = "missing"
	// DesignDiffers means that a simulated node behaved unlike the reference node, which need not be a bug.
	DesignDiffers Kind = "design"
	// NoAnswer means that the one algorithm that Limits.Algorithm allows cannot decide the history.
	NoAnswer Kind = "no-answer"
	// InsufficientCoverage means that the verdict is unknown only because too little succeeded, overlapped or met a fault.
	InsufficientCoverage Kind = "thin-evidence"
	// Measurement means that the verdict is always Valid, and that its Reason only states figures.
	Measurement Kind = "measurement"
	// Interrupted means that a run was cancelled, and that its harness had no other problem.
	Interrupted Kind = "interrupted"
	// NotUnderstood means that too many of the store's answers matched no rule. Another run would end alike.
	NotUnderstood Kind = "not-understood"
)

// Verdict is the result of checking one property, or several such results combined by Merge.
type Verdict struct {
	Property string // "linearizable register", "coverage", …
	Key      string // set in a verdict on a single key
	Status   Status
	Kind     Kind
	// Subject tells apart the violations of one Kind, as the name of an anomaly does. It is part of the failure's
	// signature, so it must never change, nor depend on a node, a key, a value or a time.
	Subject string
	// Summary states the status in one line, in the property's own terms, such as "the history is
	// not linearizable". It is empty for a valid verdict that is not worth mentioning.
	Summary string
	// Reason explains the status in one sentence. It may be empty only if Status is Valid.
	Reason string
	// Remedy, if set, is the way to a better verdict.
	Remedy Remedy
	// Evidence supports the verdict. It may be nil.
	Evidence Evidence
	// Parts holds the verdicts that this one merges, worst first.
	Parts []Verdict
}

// SummaryUnknown is the text that every property uses as the Summary of an Unknown verdict.
const SummaryUnknown = "nothing is proved either way"

// Merge combines verdicts under one name. The result has the worst status among the parts: Invalid is worse
// than Unknown, which is worse than Valid. With no parts the result is Unknown, because an unchecked history
// is never valid.
//
// The kind, subject, summary, reason and remedy come from the first part that has the worst status. If all parts
// are valid, the summary joins their summaries instead.
//
// Only an Invalid result inherits that part's evidence. One violation refutes the whole, but one valid part
// does not prove it.
func Merge(name string, parts ...Verdict) Verdict {
	if len(parts) == 0 {
		return Verdict{Property: name, Summary: SummaryUnknown, Reason: "nothing was checked"}
	}
	severity := func(s Status) int { return [...]int{Unknown: 1, Valid: 2, Invalid: 0}[s] }
	parts = slices.Clone(parts)
	slices.SortStableFunc(parts, func(a, b Verdict) int { return severity(a.Status) - severity(b.Status) })
	worst := parts[0]
	v := Verdict{
		Property: name, Status: worst.Status, Kind: worst.Kind, Subject: worst.Subject, Summary: worst.Summary,
		Reason: worst.Reason, Remedy: worst.Remedy, Parts: parts,
	}
	switch worst.Status {
	case Invalid:
		v.Evidence = worst.Evidence
	case Valid:
		v.Summary = joinSummaries(parts)
	}
	return v
}

// joinSummaries joins the distinct non-empty summaries of the verdicts.
func joinSummaries(of []Verdict) string {
	var all []string
	for _, v := range of {
		if v.Summary != "" && !slices.Contains(all, v.Summary) {
			all = append(all, v.Summary)
		}
	}
	return strings.Join(all, ", and ")
}

// sentenceRunes limits the length, in characters, of each sentence that Verdict.Because returns. Checks shorten
// the values and errors that they quote, so only a hostile input should reach this limit.
const sentenceRunes = 1500

// Because returns sentences that explain the verdict: those of its evidence, or v.Reason if the evidence has
// none, and then the advice on v.Remedy. Each sentence is one line, and is escaped for terminals.
func (v Verdict) Because() []string { return v.Explain(nil) }

// Explain is like Because, but takes the wording of v.Remedy from advice if it is listed there.
func (v Verdict) Explain(advice map[Remedy]string) []string {
	var sentences sentenceCollector
	if v.Evidence != nil {
		v.Evidence.Visit(&sentences)
	}
	if len(sentences) == 0 && v.Reason != "" {
		sentences = []string{v.Reason}
	}
	if text := cmp.Or(advice[v.Remedy], v.Remedy.Advice()); text != "" {
		sentences = append(sentences, text)
	}
	for i, text := range sentences {
		text = strings.ReplaceAll(strings.TrimSpace(text), "\n", " ")
		sentences[i] = textfmt.Abridge(textfmt.Escape(text), sentenceRunes)
	}
	return sentences
}

// sentenceCollector is the EvidenceVisitor with which Verdict.Because extracts sentences from evidence.
type sentenceCollector []string

// Order implements EvidenceVisitor. A linearization is the evidence for a valid verdict, which needs no
// explanation, so there are no sentences to collect.
func (*sentenceCollector) Order(*Order) {}

// Core collects the explanation of the violation.
func (s *sentenceCollector) Core(c *Core) { *s = slices.Clone(c.Sentences) }

// Availability implements EvidenceVisitor. It collects the sentences that say how well the store served its
// clients during faults.
func (s *sentenceCollector) Availability(a *Availability) { *s = slices.Clone(a.Sentences) }

// verdictJSON is the form of a Verdict in result.json. Stored runs must stay readable, so the JSON names must not
// change (see docs/compatibility.md).
type verdictJSON struct {
	Property string        `json:"property"`
	Key      string        `json:"key,omitempty"`
	Status   Status        `json:"verdict"`
	Kind     Kind          `json:"kind,omitempty"`
	Subject  string        `json:"subject,omitempty"`
	Summary  string        `json:"summary,omitempty"`
	Reason   string        `json:"reason,omitempty"`
	Remedy   Remedy        `json:"remedy,omitempty"`
	Evidence *evidenceJSON `json:"evidence,omitempty"`
	Parts    []Verdict     `json:"parts,omitempty"`
}

// evidenceJSON is the JSON form of Evidence. Exactly one field is set, and its JSON name tells the decoder the kind of
// evidence. The type implements EvidenceVisitor, and each method sets the matching field.
type evidenceJSON struct {
	OrderFound *Order        `json:"order,omitempty"`
	CoreFound  *Core         `json:"core,omitempty"`
	Served     *Availability `json:"availability,omitempty"`
}

func (e *evidenceJSON) Order(o *Order) { e.OrderFound = o }

func (e *evidenceJSON) Core(c *Core) { e.CoreFound = c }

func (e *evidenceJSON) Availability(a *Availability) { e.Served = a }

// MarshalJSON writes the verdict with its parts and its evidence.
func (v Verdict) MarshalJSON() ([]byte, error) {
	text := verdictJSON{
		Property: v.Property, Key: v.Key, Status: v.Status, Kind: v.Kind, Subject: v.Subject, Summary: v.Summary,
		Reason: v.Reason, Remedy: v.Remedy, Parts: v.Parts,
	}
	if v.Evidence != nil {
		text.Evidence = &evidenceJSON{}
		v.Evidence.Visit(text.Evidence)
	}
	return json.Marshal(text)
}

// UnmarshalJSON is the inverse of MarshalJSON.
func (v *Verdict) UnmarshalJSON(data []byte) error {
	var text verdictJSON
	if err := json.Unmarshal(data, &text); err != nil {
		return err
	}
	*v = Verdict{Property: text.Property, Key: text.Key, Status: text.Status, Kind: text.Kind, Subject: text.Subject,
		Summary: text.Summary, Reason: text.Reason, Remedy: text.Remedy, Parts: text.Parts}
	switch e := text.Evidence; {
	case e == nil:
	case *e == (evidenceJSON{OrderFound: e.OrderFound}) && e.OrderFound != nil:
		v.Evidence = e.OrderFound
	case *e == (evidenceJSON{CoreFound: e.CoreFound}) && e.CoreFound != nil:
		v.Evidence = e.CoreFound
	case *e == (evidenceJSON{Served: e.Served}) && e.Served != nil:
		v.Evidence = e.Served
	default:
		return fmt.Errorf("the evidence of the verdict on %q is not of one kind that this version knows", v.Property)
	}
	return nil
}
