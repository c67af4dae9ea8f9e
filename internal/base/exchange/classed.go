package exchange

import (
	"fmt"
	"regexp"
)

// Classed is an answer to which a rule of a description has given a meaning other than success. A history stores it as the
// text of the operation's error. That text serves only to word explanations: verdicts rest on the error's kind.
type Classed struct {
	Answer string // such as 503 "no quorum"; only the store's own words stand in quotes
	Rule   string // such as "line 7 of the description"
	Is     string // such as "fail"
}

func (c Classed) Error() string {
	return fmt.Sprintf("%s, which %s classes as `%s`", c.Answer, c.Rule, c.Is)
}

var classedText = regexp.MustCompile("(?s)^(.*), which (line \\d+ of .*) classes as `([a-z-]+)`")

// ParseClassed is the inverse of [Classed.Error]. It reports false for the text of any other error.
func ParseClassed(text string) (Classed, bool) {
	parts := classedText.FindStringSubmatch(text)
	if parts == nil {
		return Classed{}, false
	}
	return Classed{Answer: parts[1], Rule: parts[2], Is: parts[3]}, true
}
