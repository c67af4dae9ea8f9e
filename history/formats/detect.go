package formats

import (
	"regexp"
	"slices"
	"strings"

	"senkei/history"
	"senkei/history/formats/edn/form"
)

// This file detects the format of a file from its first bytes. It holds the detection functions for JSON and
// EDN. The function All says which detection function each format uses. This file also recognizes common
// mistakes, such as a printed Python dictionary, so that the error can name the fix.

// headBytes is the number of bytes at the start of a file that are examined to detect its format.
const headBytes = 64 << 10

// detect returns the first format in t that recognizes head, which is the beginning of a file without
// leading white space. An empty file is an empty history in every format, so it gets the first format. For
// some common kinds of unsupported file, the error says how to convert the file.
//
// Only the beginning of the file is examined. If the file switches to another format later, the reader of the
// detected format must report that.
func (t Table) detect(head string) (Format, error) {
	if strings.Contains(head[:min(len(head), 2)], "\x00") {
		return Format{}, history.NewLineError(0,
			"the file is binary, or UTF-16 without a byte-order mark; save it as UTF-8")
	}
	if dbcopText.MatchString(head) {
		return Format{}, history.NewLineError(0,
			"this is dbcop's text format, which Senkei does not read; write the sessions in dbcop's JSON")
	}
	if pythonDictPattern.MatchString(head) {
		return Format{}, history.NewLineError(1,
			"the file holds dictionaries as Python prints them; write them with json.dumps")
	}
	if curlyQuotePattern.MatchString(head) {
		return Format{}, history.NewLineError(1, `the JSON has curly quotes; replace each “ and ” with "`)
	}
	if drawnTablePattern.MatchString(head) {
		return Format{}, history.NewLineError(1, "the table is formatted for display; "+
			"write it as CSV, as psql --csv, mysql --batch, sqlite3 -csv and duckdb -csv do")
	}
	valueFields := []string{"key", "value", "result", "observed"} // these may hold anything
	if list := nestedEventsPattern.FindStringSubmatch(head); list != nil && !slices.Contains(valueFields, list[1]) {
		return Format{}, history.NewLineError(1,
			"the events are in a list within an object; write that list alone, as jq .%s does", list[1])
	}
	for i, f := range t {
		replaced := slices.ContainsFunc(t[i+1:], func(later Format) bool { return later.Name == f.Name })
		if replaced {
			continue
		}
		if head == "" || f.Begins(head) {
			return f, nil
		}
	}
	for _, mark := range []string{"#", "//", "```"} {
		if strings.HasPrefix(head, mark) {
			return Format{}, history.NewLineError(1,
				"the file begins with a comment or a code fence, which no format has; delete that, also at its end")
		}
	}
	if strings.HasPrefix(head, "PK\x03\x04") {
		return Format{}, history.NewLineError(0,
			"the file is a spreadsheet or another zip archive; save the sheet as CSV, or unpack the archive")
	}
	if strings.HasPrefix(head, "JEPSEN\x00") {
		return Format{}, history.NewLineError(0, "this is an internal file of Jepsen; "+
			"name history.edn or jepsen.log in the same directory, or the directory")
	}
	return Format{}, history.NewLineError(0, "unknown format; if it is one of %s, pass --format",
		strings.Join(t.names(), ", "))
}

// dbcopText matches the start of a file in the text format of the dbcop checker: optional comment lines, and
// then a transaction such as [x:=1 y==2].
var dbcopText = regexp.MustCompile(`^(?://.*\n\s*)*\[\s*\w+\s*[:=]=`)

// curlyQuotePattern matches a JSON object whose quotes a word processor has changed.
var curlyQuotePattern = regexp.MustCompile(`^[\[\s]*\{\s*[“”„]`)

// pythonDictPattern matches a dictionary in single quotes.
var pythonDictPattern = regexp.MustCompile(`^[\[\s]*\{\s*'`)

// drawnTablePattern matches a query result that a database shell has formatted for people to read. Such a
// result is either drawn with box characters, or printed vertically with one cell per line.
var drawnTablePattern = regexp.MustCompile(`^(?:[^\n"{\[]*[│┃║┌┏╔╭]|\*{3,} 1\. row|-\[ RECORD )`)

// nestedEventsPattern matches a JSON object whose first field holds the list of events, as in {"history":
// [{"type": "invoke", …}]}. It captures the name of that field.
var nestedEventsPattern = regexp.MustCompile(`^\{\s*"(\w+)"\s*:\s*\[\s*\{[^{}]*"type"\s*:\s*"invoke"`)

// looksJSON reports whether head starts a JSON object. An EDN map starts with a keyword, not a string.
func looksJSON(head string) bool {
	inner, isObject := strings.CutPrefix(strings.TrimLeft(head, "[ \t\r\n"), "{")
	inner = strings.TrimLeft(inner, " \t\r\n")
	continuesAsJSON := inner == "" || strings.HasPrefix(inner, `"`) || strings.HasPrefix(inner, "}")
	return isObject && continuesAsJSON
}

// ednBegins matches the start of an EDN history, which is a map whose first key is a keyword. Comments, the
// opening bracket of a list, and a Jepsen tag may precede the map.
var ednBegins = regexp.MustCompile(`^` + ednBlank + `[\[(]?` + ednBlank + `(?:#jepsen[^\s{]*\s*)?\{\s*:`)

const ednBlank = `(?:[\s,]|;[^\n]*\n)*`

func looksEDN(head string) bool { return ednBegins.MatchString(head) && !looksKV(head) }

// looksKV reports whether head is the start of Porcupine's key-value log.
//
// That log is also EDN, so looksKV examines the first event to tell it apart from other EDN histories. The
// event must be a get, put or append, with a string as :key and a string or nil as :value. It must also have
// no :index, which rules out the EDN that Senkei writes.
func looksKV(head string) bool {
	f, _ := form.NewReader(head).Next()
	key, _ := f.Get("key")
	value, _ := f.Get("value")
	name, _ := f.Get("f")
	_, indexed := f.Get("index")
	isKV := !indexed && slices.Contains([]string{"get", "put", "append"}, name.Text)
	hasStringValue := value.Kind == form.Text || value.Kind == form.Nil
	return isKV && key.Kind == form.Text && hasStringValue
}
