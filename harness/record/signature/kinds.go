package signature

import (
	"cmp"
	"strings"

	"senkei/checker"
)

// This file gives each kind of violation the words of its signature. Users keep these words in their files, so they
// never change, even if the summary from which they were once taken does. To add a check, give its Invalid verdicts a
// [checker.Kind], add a row here, and update internal/dev/rules/testdata/signatures.golden.

// words holds the parts of a signature that follow from the kind of a verdict.
type words struct {
	property string // if empty, it is the name of the check
	symptom  string // subjectMark stands for the verdict's Subject
}

const subjectMark = "{}"

// wordsByKind lacks the kinds whose signatures need more facts than their verdict: losses, violations of
// linearizability, failures of nodes, and broken rules of the simulator.
var wordsByKind = map[checker.Kind]words{
	// Histories.
	"failed-write-seen":        {"failed writes stay invisible", "a failed write took effect"},
	"unexplained-answer":       {"origins of values", "no requests explain an answer"},
	"broken-session-guarantee": {"", "violated"},
	"broken-promise":           {"", "the store broke its promise of {} consistency"},
	"isolation-anomaly":        {"", "the history violates {}"},

	// Revisions and lasting watches.
	"revision-fell":    {"revisions", "the store's revision fell"},
	"revision-shared":  {"revisions", "two changes have one revision"},
	"change-repeated":  {"revisions", "a change has a second revision"},
	"watch-went-back":  {"revisions", "a watch went back"},
	"watch-early":      {"revisions", "a watch began too early"},
	"watch-invented":   {"revisions", "a watch delivered a change that nobody made"},
	"watch-skipped":    {"revisions", "a watch skipped a change"},
	"watch-wrong-key":  {"revisions", "a watch delivered a change under the wrong key"},
	"read-misdated":    {"revisions", "a read returned the wrong revision"},
	"read-not-current": {"revisions", "a read did not return the current state"},
	"delete-missed":    {"revisions", "a delete did not find a key that was there"},
	"progress-early":   {"revisions", "a watch announced progress too early"},
	"watch-split":      {"revisions", "a watch delivered only part of a revision"},
	"range-wrong":      {"revisions", "a range read does not match its revision"},
	"range-future":     {"revisions", "a range read was served at a future revision"},
	"not-compacted":    {"revisions", "the store discarded a revision that nobody had compacted"},

	// Convergence.
	"unexplained-sum":     {"eventual counter", "a read returned a sum that no adds explain"},
	"wrong-final-sum":     {"eventual counter", "the counter is wrong at the end"},
	"skipped-message":     {"eventual log", "a poll skipped a message"},
	"foreign-message":     {"eventual log", "a poll returned a message that was not appended"},
	"append-went-back":    {"eventual log", "the offsets of a client's appends went back"},
	"poll-went-back":      {"eventual log", "a poll went back"},
	"lost-message":        {"eventual log", "a message is missing at the end"},
	"shared-offset":       {"eventual log", "two messages have the same offset"},
	"repeated-message":    {"eventual log", "a message has more offsets than appends"},
	"foreign-value":       {"eventual register", "a read returned a value that was not written"},
	"final-values-differ": {"eventual register", "the replicas differ at the end"},
	"foreign-element":     {"eventual set", "a read returned an element that was not added"},
	"repeated-element":    {"eventual set", "a read returned an element twice"},
	"lost-element":        {"eventual set", "an element is missing at the end"},

	// The cluster and its service.
	"missed-expectation":   {Expectations, "missed {}"},
	"write-without-quorum": {"availability", "writes succeeded without a quorum"},
	"shared-term":          {"election safety", "a term had two leaders"},
	"diverged":             {"replicas", "the replicas have diverged"},
	"stuck-replica":        {"replicas", "a replica does not catch up"},
	"no-service":           {"service", NoService},
	"read-only":            {"writes after the faults", "the store never accepted another write"},

	// The user's programs.
	"failed-program-assertion": {"workload", FailedAssertion + ": {}"},

	// The evidence after the faults.
	"key-unreadable":           {"recovery", "a key cannot be read"},
	"operation-without-effect": {"recovery", "no {} has an effect"},
	"watch-mute":               {"recovery", "a watch delivers nothing"},
	"update-never-shown":       {"recovery", "reads never show an update"},
	"node-silent":              {"recovery", "a node does not answer"},

	// Maelstrom's workloads.
	"no-echo":            {"echo", "a text did not come back"},
	"success-of-each":    {"every kind of request succeeds", "no {} succeeded"},
	"share-of-successes": {"share of successes", "too few requests succeeded"},
}

// OfKind returns the signature of a violation by its kind and its subject. It reports false if these do not determine
// one. A user's own check gets a signature by setting a subject.
func OfKind(v checker.Verdict) (Signature, bool) {
	w, isBuiltIn := wordsByKind[v.Kind]
	if !isBuiltIn {
		return Signature{Property: v.Property, Symptom: v.Subject}, v.Subject != ""
	}

	s := Signature{Property: cmp.Or(w.property, v.Property), Symptom: strings.Replace(w.symptom, subjectMark, v.Subject, 1)}
	return s.withoutRepetition(), true
}

// ofSummary returns the signature of a violation for which [OfKind] has none: one that an earlier release stored, or
// that a user's own check found.
func ofSummary(v checker.Verdict) Signature {
	s := Signature{Property: v.Property, Symptom: v.Summary}

	// A user's own check may quote values. Earlier releases had no evidence for sessions either.
	if core := checker.CoreOf(v.Evidence); core == nil || core.Picture != nil && core.Picture.Separate {
		s.Symptom = Normalize(v.Summary, nil)
	}

	s = s.withoutRepetition()
	if strings.HasSuffix(s.Symptom, s.Property) { // it only says that the property does not hold
		s.Symptom = "violated"
	}
	return s
}

// withoutRepetition shortens "serializability: the history violates serializability: lost update" to
// "serializability: lost update".
func (s Signature) withoutRepetition() Signature {
	name := s.Property + ": "
	if _, rest, found := strings.Cut(s.Symptom, name); found {
		s.Symptom = rest
	}
	return s
}
