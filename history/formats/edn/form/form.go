// Package form parses EDN, Clojure's data notation (github.com/edn-format/edn).
//
// A [Reader] returns one [Form] at a time, with its line number, and leaves the interpretation to the caller.
// It never drops malformed input silently. For example, it returns an error if a map repeats a keyword, or if
// text follows the list that encloses all events.
package form

import (
	"slices"
	"strings"

	"senkei/history"
)

// Kind is the type of an EDN value.
type Kind uint8

// The types of EDN values. Each comment says what Form.Text or Form.Items holds for that type.
const (
	Nil     Kind = iota
	Bool         // Text is true or false
	Number       // Text is a number as JSON writes it
	Text         // a string; Text is its content
	Keyword      // Text is the name without the colon
	List         // a vector or a list
	Set          // Items are in source order
	Map          // Items are key, value, key, value, …; keyword keys are distinct
	Tagged       // Text is the tag without the #; Items holds the form that follows the tag
	Other        // a symbol, a character, a ratio, …; Text is the source text
)

// String returns a noun phrase for the kind, for error messages.
func (k Kind) String() string {
	return [...]string{
		Nil: "nil", Bool: "a boolean", Number: "a number", Text: "a string", Keyword: "a keyword", List: "a list",
		Set: "a set", Map: "a map", Tagged: "a tagged value", Other: "a symbol or a character",
	}[k]
}

// maxItems returns the maximum number of elements in a collection of kind k. A map may have twice as many as
// a list, because its keys and its values each count as elements.
func (k Kind) maxItems() int {
	if k == Map {
		return 2 * history.ListItemsMax
	}
	return history.ListItemsMax
}

// Form is one EDN value.
type Form struct {
	Kind  Kind
	count int32 // number of elements if the collection is long (see longBytes); otherwise 0
	Text  string
	Items []Form // empty for a long collection; use Elements
	Line  int    // 1-based line on which it begins
}

// String writes the form as EDN, on one line.
func (f Form) String() string {
	items := make([]string, 0, f.Len())
	for item := range f.Elements() {
		items = append(items, item.String())
	}
	inner := strings.Join(items, " ")
	switch f.Kind {
	case Nil:
		return "nil"
	case Text:
		return Quote(f.Text)
	case Keyword:
		return ":" + f.Text
	case List:
		return "[" + inner + "]"
	case Set:
		return "#{" + inner + "}"
	case Map:
		return "{" + inner + "}"
	case Tagged:
		return "#" + f.Text + " " + inner
	default:
		return f.Text
	}
}

var escapes = strings.NewReplacer("\\", `\\`, "\"", `\"`, "\n", `\n`, "\r", `\r`, "\t", `\t`)

// Quote writes a string as EDN.
func Quote(s string) string { return `"` + escapes.Replace(s) + `"` }

// Get returns the value of a keyword in a Map, and whether it is there.
func (f Form) Get(keyword string) (Form, bool) {
	if f.Kind == Map && f.count > 0 {
		return f.getLong(keyword)
	}
	for i := 0; f.Kind == Map && i+1 < len(f.Items); i += 2 { // a map that is cut off may end in a key
		if f.Items[i].Kind == Keyword && f.Items[i].Text == keyword {
			return f.Items[i+1], true
		}
	}
	return Form{}, false
}

// Untagged strips any outer Jepsen tags from f, as in #jepsen.history.Op{…}.
func (f Form) Untagged() Form {
	for f.Kind == Tagged && len(f.Text) > len("jepsen.") && f.Text[:len("jepsen.")] == "jepsen." {
		f = f.Items[0]
	}
	return f
}

// duplicateKeyword returns a keyword that occurs twice as a key, and whether there is one.
func (f Form) duplicateKeyword() (string, bool) {
	var few [16]string
	seen := few[:0]
	for i := 0; i < len(f.Items); i += 2 {
		if f.Items[i].Kind != Keyword {
			continue
		}
		if len(seen) == len(few) {
			return f.duplicateKeywordInLargeMap()
		}
		if slices.Contains(seen, f.Items[i].Text) {
			return f.Items[i].Text, true
		}
		seen = append(seen, f.Items[i].Text)
	}
	return "", false
}

func (f Form) duplicateKeywordInLargeMap() (string, bool) {
	var keywords keywordSet
	keywords.addKeys(f.Items, 0)
	return keywords.duplicate, keywords.hasDuplicate
}

// keywordSet collects the keyword keys of a map, and remembers the first one that occurs twice.
type keywordSet struct {
	seen         map[string]bool
	duplicate    string
	hasDuplicate bool
}

// addKeys adds the keys in items to s, if they are keywords.
//
// items is a contiguous part of a map's elements, in which keys and values alternate. "first" is the index
// of items[0] in the whole map, and so tells whether items[0] is a key or a value.
func (s *keywordSet) addKeys(items []Form, first int) {
	for i := first % 2; i < len(items) && !s.hasDuplicate; i += 2 {
		if items[i].Kind != Keyword {
			continue
		}
		if s.seen == nil {
			s.seen = map[string]bool{}
		}
		if s.seen[items[i].Text] {
			s.duplicate, s.hasDuplicate = items[i].Text, true
		}
		s.seen[items[i].Text] = true
	}
}
