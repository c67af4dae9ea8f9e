package signature

import (
	"regexp"
	"strings"
)

// This file matches the lines that earlier releases printed, and that users keep in their lists of known failures. Such a
// line may stand for several of today's signatures, so it cannot be migrated as it is read.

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
