package edn

import (
	"math/big"
	"regexp"
	"slices"
	"strings"

	"senkei/history"
	"senkei/history/formats/edn/form"
)

// This file converts Clojure's values and keys to those of package history, and back:
//
//	keyword :a                  the string ":a"
//	string ":a"                 a history.Symbol, to keep it apart from the keyword
//	symbol, character, ratio    a history.Symbol
//	set, map, tagged value      its equivalent in package history

// keywordPattern matches the tokens that form.Reader reads as keywords.
var keywordPattern = regexp.MustCompile("^:[^ \t\r\n,;\"()\\[\\]{}]+$")

func isKeyword(text string) bool {
	return strings.HasPrefix(text, ":") && keywordPattern.MatchString(text)
}

// toValue converts a form to a value. nil becomes history.Absent.
func toValue(f form.Form) (v history.Value, err error) {
	f = f.Untagged()
	switch f.Kind {
	case form.Nil:
		return history.Absent, nil
	case form.Bool:
		return history.Value(f.Text), nil
	case form.Number:
		if history.IsWhole(f.Text) { // already canonical
			return history.Value(strings.Clone(f.Text)), nil
		}
		v, err = history.ParseValue([]byte(f.Text))
	case form.Keyword:
		return history.Text(":" + f.Text), nil
	case form.Text:
		if isKeyword(f.Text) {
			return history.Symbol(form.Quote(f.Text)), nil
		}
		return history.Text(f.Text), nil
	case form.Tagged:
		inner, err := toValue(f.Items[0])
		return history.Tagged(f.Text, inner), err
	case form.List, form.Set, form.Map:
		v, err = toCollection(f)
	default:
		return toNumber(f.Text), nil
	}
	if err != nil {
		return v, history.NewLineError(f.Line, "the value %s: %v; correct it", excerpt(f), err)
	}
	return v, nil
}

// clojureNumberPattern matches the number formats that JSON lacks: hexadecimal, octal and ratios.
var clojureNumberPattern = regexp.MustCompile(`^[+-]?(0[xX][0-9a-fA-F]+N?|0[0-7]+N?|(0|[1-9][0-9]*)/(0|[1-9][0-9]*))$`)

// maxClojureNumberLen is the length of the longest hexadecimal, octal or ratio token that is parsed as a
// number. The limit exists because parsing takes superlinear time.
const maxClojureNumberLen = 1 << 10

// toNumber converts a hexadecimal, octal or ratio token to a number, and any other token to a symbol.
//
// A ratio becomes a number only if it equals an integer. Any other ratio is reduced and becomes a symbol: 2/4
// gives the symbol 1/2.
func toNumber(text string) history.Value {
	if len(text) <= maxClojureNumberLen && clojureNumberPattern.MatchString(text) {
		if ratio, ok := new(big.Rat).SetString(text); ok && strings.Contains(text, "/") {
			if ratio.IsInt() {
				v, _ := history.ParseValue([]byte(ratio.RatString()))
				return v
			}
			return history.Symbol(ratio.RatString())
		}
		if n, ok := new(big.Int).SetString(strings.TrimSuffix(text, "N"), 0); ok {
			v, _ := history.ParseValue([]byte(n.String()))
			return v
		}
	}
	return history.Symbol(strings.Clone(text))
}

func toCollection(f form.Form) (history.Value, error) {
	items := make([]history.Value, 0, f.Len())
	for item := range f.Elements() {
		v, err := toValue(item)
		if err != nil {
			return history.Absent, err
		}
		items = append(items, v)
	}
	switch f.Kind {
	case form.List:
		return history.List(items...), nil
	case form.Set:
		return history.Set(items...)
	default:
		entries := make([]history.Entry, 0, len(items)/2)
		for pair := range slices.Chunk(items, 2) {
			entries = append(entries, history.Entry{Key: pair[0], Value: pair[1]})
		}
		return history.Map(entries...)
	}
}

// toField converts a form to a value for a field of history.Event. Unlike toValue, it converts nil to "null"
// rather than to history.Absent, because Absent in an Event means that the field is missing.
func toField(f form.Form) (history.Value, error) {
	v, err := toValue(f)
	if v == history.Absent {
		v = "null"
	}
	return v, err
}

// toKey converts a form to a key.
func toKey(f form.Form) (string, error) {
	v, err := toValue(f)
	return history.KeyOf(v), err
}

// writeKey formats a key as EDN. It is the inverse of toKey.
func writeKey(key string) string { return writeValue(history.KeyValue(key)) }

// writeValue formats v as EDN. It is the inverse of toValue.
func writeValue(v history.Value) string { return v.Spelled(" ", " ", writeScalar) }

func writeScalar(v history.Value) string {
	switch text, isText := v.Text(); {
	case v == history.Absent || v == "null":
		return "nil"
	case !isText:
		return string(v)
	case isKeyword(text):
		return text
	default:
		return form.Quote(text)
	}
}

// excerpt returns the text of f, shortened for use in an error message.
func excerpt(f form.Form) string {
	const maxRunes = 40
	text := f.String()
	if runes := []rune(text); len(runes) > maxRunes {
		return string(runes[:maxRunes]) + "…"
	}
	return text
}
