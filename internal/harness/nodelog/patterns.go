package nodelog

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/internal/harness/rundir"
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

func (p Patterns) match(line string) bool {
	return slices.ContainsFunc(p, func(r *regexp.Regexp) bool { return r.MatchString(line) })
}

// Find describes the first line of a node's log that matches a pattern in wanted and none in allowed. It
// returns "" if there is no such line, and an error if it could not search the whole log.
func Find(dir rundir.Dir, n history.NodeID, wanted, allowed Patterns) (description string, err error) {
	number := 0
	truncated := false
	err = eachLine(dir, n, 0, func(text string) bool {
		number++
		truncated = truncated || len(text) >= logLineBytesMax
		if wanted.match(text) && !allowed.match(text) {
			description = describeLine(dir, n, text, number)
		}
		return description == ""
	})
	if description != "" || err != nil {
		return description, err
	}
	if truncated {
		return "", fmt.Errorf("only the first %d MiB of a line are searched", logLineBytesMax>>20)
	}
	info, err := os.Stat(dir.NodeLog(n))
	if err == nil && info.Size() > logBytesMax {
		err = fmt.Errorf("only its first %d MiB are searched", logBytesMax>>20)
	}
	return "", err
}

// describeLine quotes a line of a node's log, and says where the line is.
func describeLine(dir rundir.Dir, n history.NodeID, text string, number int) string {
	return fmt.Sprintf("%s in line %d of %s",
		textfmt.Quote(quote(dir, text)), number, filepath.Base(dir.NodeLog(n)))
}
