package signature

import (
	"regexp"
	"strings"

	"senkei/checker"
)

// This file understands the verdicts and the lines of earlier releases. Only here is anything told by its text.

// WithKinds returns a verdict of an earlier release with the kinds that its signatures need today. kindsByProperty has
// those of the caller's own checks.
func WithKinds(v checker.Verdict, kindsByProperty map[string]checker.Kind) checker.Verdict {
	if v.Status != checker.Invalid {
		return v
	}

	parts := v.Parts
	v.Parts = nil
	for _, part := range parts {
		v.Parts = append(v.Parts, WithKinds(part, kindsByProperty))
	}

	switch {
	case v.Kind != "":
	case v.Property == Durability:
		v.Kind = checker.LostForGood
	case strings.HasPrefix(v.Property, "linearizable "):
		v.Kind = checker.NotLinearizable
	default:
		v.Kind = kindsByProperty[v.Property]
	}
	return v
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

// formerExpectation matches a line such as "leader: new, step 2 (kill n3): an expectation was not met".
var formerExpectation = regexp.MustCompile(`^(.+?), step \d+ \(.*\): an expectation was not met$`)

// hadLine reports whether release 079ccbc7 may have printed line for a failure that has the signature s today.
func (s Signature) hadLine(line string) bool {
	if s.IsOf(Expectations) {
		match := formerExpectation.FindStringSubmatch(line)
		return match != nil && strings.HasPrefix(s.Symptom, "missed "+match[1]+" (")
	}

	// That release knew no details, and named no crash before the failure of a node.
	s.Detail = ""
	if s.IsOf(Node) {
		s.Fault = ""
	}
	return s.String() == line
}
