package nodelog

import (
	"fmt"
	"path"
	"regexp"
	"strings"

	"senkei/harness/record/rundir"
	"senkei/history"
	"senkei/internal/base/redact"
	"senkei/internal/base/textfmt"
)

// Patterns is a set of regular expressions for log lines.
type Patterns []*regexp.Regexp

// Compile compiles each of the expressions.
func Compile(expressions []string) (Patterns, error) {
	var all Patterns
	for _, expression := range expressions {
		compiled, err := regexp.Compile(expression)
		if err != nil {
			return nil, err
		}
		all = append(all, compiled)
	}
	return all, nil
}

// Match reports whether a pattern matches the line as its node wrote it, with or without its colour codes.
func (p Patterns) Match(line string) bool { return redact.MatchesLine(p, line) }

// plainWords matches the words that follow a match, up to the first number or other variable data.
var plainWords = regexp.MustCompile(`^[A-Za-z :]{0,60}`)

// Narrow returns a regular expression for a quoted line that one of the patterns matches: that pattern, followed by the
// next words of the line. If the quotation has lost the match, it returns all patterns in one.
func (p Patterns) Narrow(line string) string {
	var all []string
	for _, r := range p {
		if match := r.FindStringIndex(line); match != nil {
			return "(?:" + r.String() + ")" + strings.TrimRight(plainWords.FindString(line[match[1]:]), " :")
		}
		all = append(all, "(?:"+r.String()+")")
	}
	return strings.Join(all, "|")
}

// Find describes the first line of a node's log that matches a pattern in wanted and none in allowed. It returns "" if
// there is no such line. [EachError] reports the parts of a log that cannot be searched.
func Find(dir rundir.Dir, n history.NodeID, wanted, allowed Patterns) (description string, err error) {
	number := 0
	err = eachWholeLine(dir, n, func(text string) bool {
		number++
		if wanted.Match(text) && !allowed.Match(text) {
			description = placeLine(n, quote(dir, text), number)
		}
		return description == ""
	})
	return description, err
}

// placeLine quotes a line of a node's log, and says where the line is. Its text must have no secrets.
func placeLine(n history.NodeID, text string, number int) string {
	return fmt.Sprintf("%s in line %d of %s", textfmt.Quote(text), number, path.Base(relativePath(n)))
}
