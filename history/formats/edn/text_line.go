package edn

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"senkei/internal/base/logline"
	"senkei/internal/base/textfmt"
)

// This file parses a single line of Jepsen's text format.

// textEvent is a parsed line of Jepsen's text format. The fields process, kind, f and value hold EDN
// source text.
type textEvent struct {
	process, kind, f, value string
	error, time             string
	prefix                  string // the text before the process, such as a logger's name
	isLogged                bool
}

var (
	// logTime matches the time of a log line.
	logTime = regexp.MustCompile(`\d{4}-\d\d-\d\d[ T]\d\d:\d\d:\d\d(?:[.,]\d+)?(?:Z\b|\{GMT\})?`)
	// processPattern matches a process number or name.
	processPattern = regexp.MustCompile(`^(?:\d+|:?[A-Za-z][\w-]*)$`)
)

// parseLine parses one line of Jepsen's text format. "found" is false if the line holds no event.
func parseLine(line string) (e textEvent, found bool, err error) {
	line = strings.TrimSpace(strings.ReplaceAll(logline.Plain(line), "\u00a0", " ")) // non-breaking spaces, as from a web page
	before, kind, rest := cutKind(line)
	if kind == "" {
		line = spreadsheetToTabs(line)
		if line == "" {
			return e, false, nil
		}
		before, kind, rest = cutKind(line)
	}
	at := strings.LastIndexAny(before, " \t") + 1
	prefix, process := strings.TrimSpace(before[:at]), before[at:]
	isNumber := process[0] >= '0' && process[0] <= '9'
	isWordInProse := !isNumber && prefix != "" && process != ":nemesis"
	isInsideMap := strings.ContainsAny(strings.ReplaceAll(prefix, "{GMT}", ""), `{}"`)
	if !processPattern.MatchString(process) || isWordInProse || isInsideMap {
		return e, false, nil
	}
	f, rest := cutWord(rest)
	if f == "" && isNumber && prefix == "" {
		return e, true, errors.New("no event of the form \"3 :invoke :write 4\"; correct the line")
	}
	isFunction := strings.HasPrefix(f, ":") || strings.HasPrefix(f, `"`) || f == "nil"
	if !isFunction {
		return e, false, nil
	}
	rest = trimSpreadsheetQuotes(rest)
	e = textEvent{process: process, kind: kind, f: f, value: rest, prefix: prefix}
	if prefix != "" {
		e.time, e.isLogged = logTime.FindString(prefix), strings.Contains(prefix, "jepsen")
	}
	if end := ednValueEnd(rest); end < 0 {
		err = fmt.Errorf("the value %s is not complete; if the line was wrapped, join it with the next one",
			textfmt.Shorten(rest, 40))
	} else {
		e.value, e.error = rest[:end], strings.TrimSpace(rest[end:])
	}
	return e, true, err
}

// quotedKind matches an event type such as :invoke between two cell separators, with or without quotes. That
// is how the type appears in a line that a spreadsheet has saved.
var quotedKind = regexp.MustCompile(`([\t;,])"?:(?:invoke|ok|fail|info)"?[\t;,]`)

// spreadsheetToTabs converts a line that a spreadsheet saved, with quotes or other separators, to tab-separated
// form. It returns "" for any other line.
func spreadsheetToTabs(line string) string {
	found := quotedKind.FindStringSubmatch(line)
	if found == nil {
		return ""
	}
	var all []string
	for rest, more := line, true; more; {
		end := 0
		for quoted := false; end < len(rest) && (quoted || rest[end] != found[1][0]); end++ {
			quoted = quoted != (rest[end] == '"')
		}
		cell := rest[:end]
		if len(cell) > 1 && cell[0] == '"' && cell[len(cell)-1] == '"' {
			cell = strings.ReplaceAll(cell[1:len(cell)-1], `""`, `"`)
		}
		all = append(all, cell)
		more = end < len(rest)
		if more {
			rest = rest[end+1:]
		}
	}
	return strings.Join(all, "\t")
}

// trimSpreadsheetQuotes removes the quotes that a spreadsheet put around the value at the start of text. For example,
// it turns "[""a"" 1]" into ["a" 1]. No EDN form has such doubled quotes, so real EDN is not affected.
func trimSpreadsheetQuotes(text string) string {
	if !strings.HasPrefix(text, `"`) {
		return text
	}
	if end := ednValueEnd(text); end < 0 || end == len(text) || text[end] != '"' {
		return text
	}
	cell, rest, _ := strings.Cut(text, "\t")
	return strings.ReplaceAll(strings.TrimSuffix(cell[1:], `"`), `""`, `"`) + "\t" + rest
}

// cutKind splits a line around its event type, such as :invoke. It returns the text before the type, the type
// itself, and the text after it. All three are empty if the line has no event type.
func cutKind(line string) (before, kind, rest string) {
	for at := 0; at < len(line); {
		next := strings.IndexByte(line[at:], ':')
		if next < 0 {
			break
		}
		at += next
		if at > 0 && isBlank(line[at-1]) {
			switch word, rest := cutWord(line[at:]); word {
			case ":invoke", ":ok", ":fail", ":info":
				return strings.TrimRight(line[:at], " \t"), word, rest
			}
		}
		at++
	}
	return "", "", ""
}

func isBlank(c byte) bool { return c == ' ' || c == '\t' }

func cutWord(text string) (word, rest string) {
	end := strings.IndexAny(text, " \t")
	if end < 0 {
		return text, ""
	}
	return text[:end], strings.TrimLeft(text[end:], " \t")
}

// ednValueEnd returns the offset at which the first EDN value in text ends, or -1 if that value is incomplete.
func ednValueEnd(text string) int {
	depth := 0
	for at := 0; at < len(text); at++ {
		switch c := text[at]; c {
		case '"':
			for at++; at < len(text) && text[at] != '"'; at++ {
				if text[at] == '\\' {
					at++
				}
			}
			if at >= len(text) {
				return -1
			}
		case '\\':
			at++
			continue
		case '[', '(', '{':
			depth++
			continue
		case ']', ')', '}':
			depth--
		case ' ', '\t', ',':
			if depth == 0 && !isTag(text[:at]) {
				return at
			}
			continue
		default:
			continue
		}
		if depth <= 0 {
			return at + 1
		}
	}
	if depth > 0 {
		return -1
	}
	return len(text)
}

// isTag reports whether text is a tag such as #inst, without the form that the tag applies to.
func isTag(text string) bool { return text[0] == '#' && !strings.ContainsAny(text, "\"[({ \t") }
