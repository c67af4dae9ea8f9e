package yamlread

import (
	"regexp"
	"strings"

	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/token"
)

// This file splits YAML into tokens, and corrects a mistake of the YAML library.
//
// Within braces, the library ends a key at a colon even if no space follows. So it takes the item of
// {nodes: [db:80]} for a mapping, although YAML 1.2, §7.3.3, makes it a string.

// hiddenColon stands in for a colon while the library reads the text. It is a Unicode noncharacter, which is reserved
// for such internal use.
const hiddenColon = "\ufdd0"

// colons matches a run of colons with its neighbours.
var colons = regexp.MustCompile(`["'\]}]?:+[\s,\[\]{}]?`)

// tokenize returns the tokens of a YAML text.
func tokenize(text string) token.Tokens {
	tokens := lexer.Tokenize(text)
	if !splitsListItem(tokens) {
		return tokens // such as {a:1}, which the library accepts as a mapping
	}
	tokens = lexer.Tokenize(colons.ReplaceAllStringFunc(text, hideInnerColons))
	for _, t := range tokens {
		t.Value = strings.ReplaceAll(t.Value, hiddenColon, ":")
		t.Origin = strings.ReplaceAll(t.Origin, hiddenColon, ":")
	}
	return tokens
}

// hideInnerColons hides the colons in a match of the pattern colons, unless they may end a key.
func hideInnerColons(match string) string {
	if strings.Trim(match, ":") != "" {
		return match
	}
	return strings.Repeat(hiddenColon, len(match))
}

// splitsListItem reports whether a colon makes a mapping of an item in square brackets.
func splitsListItem(tokens token.Tokens) bool {
	var open []token.Type
	for _, t := range tokens {
		switch t.Type {
		case token.SequenceStartType, token.MappingStartType:
			open = append(open, t.Type)
		case token.SequenceEndType, token.MappingEndType:
			open = open[:max(0, len(open)-1)]
		case token.MappingValueType:
			if len(open) > 1 && open[len(open)-1] == token.SequenceStartType {
				return true
			}
		}
	}
	return false
}
