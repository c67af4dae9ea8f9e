package table

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"

	"senkei/history"
	"senkei/internal/base/textfmt"
)

// cell is a parsed field. (A field is the raw text at one row and column.) Tables have no types, so the type
// of a cell is inferred from its text. Text that looks like a number is a number, so 1 and 1.0 are equal.
// Text that looks like a JSON string, list or object is parsed as JSON.
type cell struct {
	text     string        // the field's text, without JSON quotes
	isQuoted bool          // the field has JSON quotes inside CSV, so it is data and never a status word
	value    history.Value // "" for a blank field, "null" for a spelling of null
	key      string        // the value as a key, see history.KeyOf; "" for none
	outcome  outcome       // the outcome, if the text is a status word
}

// keyValue returns the cell's value for use in a composite key, which is a key made of several columns.
func (c *cell) keyValue() history.Value {
	if c.key == "" {
		return c.value
	}
	return history.KeyValue(c.key)
}

// isData reports whether the cell holds a value other than null, "", a status word or an error.
func (c *cell) isData() bool { return c.hasValue() && c.outcome == outcomeNone && !c.isError() }

// isRejection reports whether the cell holds the status "rejected". Some programs mean that the operation had no
// effect, and others, like JavaScript's promises, mean any error.
func (c *cell) isRejection() bool {
	return c.outcome == outcomeUnknown && normalizeWord(c.text) == "rejected"
}

// hasValue reports whether the cell holds a value other than null and "".
func (c *cell) hasValue() bool { return !c.isNull() && !c.isEmpty() }

// isNull reports whether the cell holds no value.
func (c *cell) isNull() bool { return c.value == "" || c.value == "null" }

// isEmpty reports whether the cell holds an empty string that may stand for null. Many programs write "" when
// they have no value.
//
// It returns false for the CSV field """""", which is the JSON text "" with CSV's escaping. Such a deliberate
// spelling stands for a real empty string.
func (c *cell) isEmpty() bool { return c.value == `""` && !c.isQuoted }

// isBlank reports whether the cell counts as not filled in: it has no text, or holds an empty string (see
// isEmpty).
//
// For a cell that holds null, the answer depends on f, the kind of operation in its row. For a write, null is
// just a placeholder, so the cell is blank. For a read, null is a real result: the read found nothing.
func (c *cell) isBlank(f history.Func) bool {
	if c.value == "null" {
		return !f.RequiresResult()
	}
	return c.value == "" || c.isEmpty()
}

// isNumericString reports whether the cell holds a string that looks like a number.
func (c *cell) isNumericString() bool {
	isString := len(c.value) > 2 && c.value[0] == '"'
	return isString && c.value[1] <= '9' && isNumber(c.text)
}

// hasNumericString reports whether the cell holds a list with a string that looks like a number.
func (c *cell) hasNumericString() bool {
	for v := range c.value.Elements() {
		if text, isText := v.Text(); isText && isNumber(text) {
			return true
		}
	}
	return false
}

// cellParser parses fields into cells. Short fields tend to repeat, so it caches their cells in a hash table
// of fixed size. It is not safe for concurrent use.
type cellParser struct {
	decimalComma bool // numbers have a decimal comma
	cache        [1 << 12]struct {
		field string
		kind  fieldKind
		cell  cell
	}
}

// maxCachedBytes is the length in bytes of the longest field that is cached.
const maxCachedBytes = 32

// parse parses a field.
func (c *cellParser) parse(f field) (cell, error) {
	if len(f.text) == 0 && f.kind == fieldBare {
		return cell{}, nil
	}
	if len(f.text) > maxCachedBytes {
		return c.parseText(string(f.text), f.kind)
	}
	hash := uint32(2166136261) // FNV-1a
	for _, b := range f.text {
		hash = (hash ^ uint32(b)) * 16777619
	}
	k := &c.cache[hash%uint32(len(c.cache))]
	if k.field != string(f.text) || k.kind != f.kind {
		read, err := c.parseText(string(f.text), f.kind)
		if err != nil {
			return cell{}, err
		}
		k.field, k.kind = string(f.text), f.kind
		k.cell = read
	}
	return k.cell, nil
}

// parseText parses the text of a field into a cell. Unlike cellParser.parse, it does not use the cache.
func (c *cellParser) parseText(text string, kind fieldKind) (parsed cell, err error) {
	parsed.text, parsed.value = text, history.Value(text)
	_, isWhole := parseDigits(text)
	hasLeadingZero := len(text) > 1 && text[0] == '0'
	if isWhole && !hasLeadingZero { // the common case
		parsed.key = text
		return parsed, nil
	}
	if kind != fieldJSON {
		parsed.value, err = c.parseValue(text)
		if err != nil {
			return cell{}, err
		}
		parsed.isQuoted = len(text) > 1 && text[0] == '"' && parsed.value != history.Text(text)
	}
	isJSONString := kind == fieldJSON && text[0] == '"'
	if isJSONString || parsed.isQuoted {
		parsed.text, _ = parsed.value.Text()
	}
	if !parsed.isNull() {
		parsed.key = history.KeyOf(parsed.value)
	}
	if kind != fieldJSON && isNumber(text) { // 1.1 and 1.10 are equal as numbers, but distinct as keys
		parsed.key = strings.TrimPrefix(text, "'")
		if c.decimalComma {
			parsed.key = strings.Replace(parsed.key, ",", ".", 1)
		}
	}
	if !parsed.isQuoted {
		parsed.outcome = statusWords[normalizeWord(parsed.text)]
	}
	return parsed, nil
}

// Patterns for cells that a spreadsheet has altered.
var (
	// roundedNumberPattern matches a long number that a spreadsheet has rounded, such as 1.23457E+13 for
	// 12345678901234.
	roundedNumberPattern = regexp.MustCompile(`^-?\d([.,]\d+)?E\+\d\d+$`)
	// formulaErrorPattern matches errors such as #NAME?. A spreadsheet writes one when it mistakes a text such as =a or
	// -b for a formula.
	formulaErrorPattern = regexp.MustCompile(`^#(NAME\?|VALUE!|REF!|DIV/0!|NUM!|NULL!|ERROR!|N/A)$`)
	// numberPattern matches a number, optionally after the apostrophe that protects it in a spreadsheet.
	numberPattern = regexp.MustCompile(`^'?-?\d+(?:[.,]\d+)?(?:[eE][+-]?\d+)?$`)
)

// parseValue returns the value that a field of a table holds.
func (c *cellParser) parseValue(text string) (history.Value, error) {
	switch {
	case text == "":
		return `""`, nil
	case !utf8.ValidString(text):
		return "", errors.New("text that is not UTF-8; " +
			"save the table as UTF-8, or convert it with: iconv -f WINDOWS-1252 -t UTF-8")
	case text[len(text)-1] <= '9' && roundedNumberPattern.MatchString(text) && hasLostDigits(text):
		return "", fmt.Errorf("%s has lost its last digits, as spreadsheets do with long numbers; "+
			"format the column as text before the table is saved", text)
	case text[0] == '#' && formulaErrorPattern.MatchString(text):
		return "", fmt.Errorf("a spreadsheet read this cell as a formula, and wrote %s; "+
			"format the column as text before the table is filled", text)
	case text[0] == '[' || text[0] == '{':
		v, err := history.ParseValue([]byte(text))
		if err != nil {
			return "", fmt.Errorf(`%s is not valid JSON (%w); write a list as [1,"a",null]`, clip(text), err)
		}
		return v, nil
	case isBool(text):
		return history.Value(strings.ToLower(text)), nil
	case nullWords[normalizeWord(text)]:
		return "null", nil
	}
	json := text
	switch {
	case text[0] <= '9' && numberPattern.MatchString(text): // a protective apostrophe is not part of the number
		json = strings.TrimPrefix(text, "'")
		if c.decimalComma {
			json = strings.Replace(json, ",", ".", 1)
		}
	case text[0] != '"':
		return history.Text(text), nil
	}
	if v, err := history.ParseValue([]byte(json)); err == nil {
		return v, nil
	}
	return history.Text(text), nil
}

func isBool(text string) bool {
	return strings.EqualFold(text, "true") || strings.EqualFold(text, "false")
}

// isNumber reports whether a cell's text is a number, such as 42, -1.5 or 1e+05.
func isNumber(text string) bool {
	if _, isWhole := parseDigits(text); isWhole {
		return true
	}
	return text != "" && text[0] <= '9' && numberPattern.MatchString(text)
}

// clip escapes and shortens text for an error message.
func clip(text string) string { return textfmt.Shorten(textfmt.Escape(text), 40) }
