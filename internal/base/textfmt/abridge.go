package textfmt

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Abridgements returns the shorter forms of prose, shortest first, and then the prose itself. Each form ends after a
// whole sentence, or after a clause that a semicolon closes.
func Abridgements(prose string) []string { return append(prefixesAt(prose, ".?;"), prose) }

// AbridgeFunc returns the longest of the [Abridgements] that fits. If none does, it drops the elaboration after a
// colon too. It returns "" if that is still too long.
func AbridgeFunc(prose string, fits func(string) bool) string {
	if fits(prose) {
		return prose
	}
	for _, marks := range []string{".?;", ":"} {
		for _, form := range slices.Backward(prefixesAt(prose, marks)) {
			if fits(form) {
				return form
			}
		}
	}
	return ""
}

// Abridge limits prose to maxRunes characters by dropping sentences from its end, as [AbridgeFunc] does. Text that has
// no place to stop is truncated.
func Abridge(prose string, maxRunes int) string {
	fits := func(form string) bool { return utf8.RuneCountInString(form) <= maxRunes }
	if form := AbridgeFunc(prose, fits); form != "" {
		return form
	}
	return Truncate(prose, maxRunes)
}

// Truncate limits a quotation, such as a store's error, to maxRunes characters. It marks the missing end with "…".
func Truncate(quotation string, maxRunes int) string {
	if len(quotation) <= maxRunes {
		return quotation
	}

	// A quotation may be far longer than the result, so only as much is decoded as one rune too many can take.
	start := quotation[:min(len(quotation), utf8.UTFMax*(maxRunes+1))]
	if utf8.RuneCountInString(start) <= maxRunes {
		return quotation
	}

	head := string([]rune(start)[:maxRunes-1])
	if i := strings.LastIndex(head, " "); i >= len(head)/2 {
		head = head[:i+1]
	}
	return head + "…"
}

// isApostrophe reports whether prose[i] is a single quote that a letter follows, as in "n1's".
func isApostrophe(prose string, i int) bool {
	next, _ := utf8.DecodeRuneInString(prose[i+1:])
	return prose[i] == '\'' && unicode.IsLetter(next)
}

// prefixesMax bounds the work on hostile text.
const prefixesMax = 100

// prefixesAt returns the prefixes of prose that end at one of the punctuation marks, outside quotes and brackets.
// They end with a full stop if the prose does.
func prefixesAt(prose, marks string) (prefixes []string) {
	depth := 0
	var quote byte // the mark that opened the current quotation, or 0
	for i := 0; i+1 < len(prose) && len(prefixes) < prefixesMax; i++ {
		switch c := prose[i]; {
		case c == '\\':
			i++
		case quote != 0:
			if c == quote && !isApostrophe(prose, i) {
				quote = 0
			}
		case c == '"', c == '\'' && (i == 0 || prose[i-1] == ' '):
			quote = c
		case strings.IndexByte("([{", c) >= 0:
			depth++
		case strings.IndexByte(")]}", c) >= 0:
			depth = max(0, depth-1)
		case depth > 0 || prose[i+1] != ' ' || strings.IndexByte(marks, c) < 0:
		case c == '.' || c == '?':
			prefixes = append(prefixes, prose[:i+1])
		case strings.HasSuffix(prose, "."):
			prefixes = append(prefixes, prose[:i]+".")
		default:
			prefixes = append(prefixes, prose[:i])
		}
	}
	return prefixes
}
