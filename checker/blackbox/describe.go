package blackbox

import (
	"fmt"
	"html"
	"regexp"
	"strconv"
	"strings"

	"github.com/anishathalye/porcupine"
)

// OperationText describes an operation. It uses the model's DescribeOperation if that is set, and otherwise
// prints the input and the output. It appends a description of the operation's metadata, if there is any.
func (m *Model) OperationText(op porcupine.Operation) string {
	var text, metadata string
	if m.DescribeOperation != nil {
		text = m.DescribeOperation(op.Input, op.Output)
	} else {
		text = fmt.Sprintf("%+v -> %+v", op.Input, op.Output)
	}
	switch {
	case op.Metadata == nil:
	case m.DescribeOperationMetadata != nil:
		metadata = plainText(m.DescribeOperationMetadata(op.Metadata))
	default:
		metadata = fmt.Sprint(op.Metadata)
	}
	if metadata == "" {
		return text
	}
	return text + " (" + metadata + ")"
}

// StateText describes a state. It uses the model's DescribeState if that is set and does not panic.
func (m *Model) StateText(state any) (text string) {
	if m.DescribeState == nil {
		return defaultStateText(state)
	}
	defer func() {
		if recover() != nil { // DescribeState may not expect the initial state
			text = defaultStateText(state)
		}
	}()
	return plainText(m.DescribeState(state))
}

// defaultStateText formats a state of any type. It quotes a string, so that an empty one remains visible.
func defaultStateText(state any) string {
	if s, ok := state.(string); ok {
		return strconv.Quote(s)
	}
	return fmt.Sprintf("%+v", state)
}

const (
	blockElements = `p|div|pre|br|hr|ul|ol|li|dl|dt|dd|table|thead|tbody|tfoot|tr|caption|h[1-6]|details|summary|blockquote|` +
		`center|section|header|footer|figure|figcaption|svg|text`
	inlineElements = `a|b|i|u|s|em|strong|span|code|tt|kbd|font|small|big|sub|sup|mark|del|ins|img|td|th|script|style|` +
		`label|abbr|samp|var|time|g|tspan|rect|circle|ellipse|line|polyline|polygon|path`
	attributes = `(?:\s(?:"[^"]*"|'[^']*'|[^<>"'])*)?/?`
)

var (
	// markupSign matches what only HTML has. A description such as "<nil>" or "<a>" is text. A paragraph or an item
	// needs no closing tag if it begins the description.
	markupSign = regexp.MustCompile(`(?i)</(?:` + blockElements + `|` + inlineElements + `)>|` +
		`<(?:br|hr|img)` + attributes + `>|^\s*<(?:p|li|ul|ol)` + attributes + `>\s*[\w<]`)
	htmlTag    = regexp.MustCompile(`(?i)<(/?)(?:(` + blockElements + `)|(` + inlineElements + `))` + attributes + `>`)
	htmlHidden = regexp.MustCompile(`(?is)<script\b.*?</script>|<style\b.*?</style>|<!--.*?-->`)
	htmlEntity = regexp.MustCompile(`&#?\w+;`)
)

// plainText turns a description that Porcupine's page would render as HTML into text. Each block gets a line of its
// own, and the items of a list get bullets.
func plainText(description string) string {
	if strings.Contains(description, "<") && markupSign.MatchString(description) {
		description = withoutTags(htmlHidden.ReplaceAllString(description, ""))
	}
	if !strings.Contains(description, "&") {
		return description
	}
	return htmlEntity.ReplaceAllStringFunc(description, html.UnescapeString)
}

func withoutTags(markup string) string {
	listDepth := 0
	text := htmlTag.ReplaceAllStringFunc(markup, func(tag string) string {
		parts := htmlTag.FindStringSubmatch(strings.ToLower(tag))
		closes, block, inline := parts[1] != "", parts[2], parts[3]
		switch isList := block == "ul" || block == "ol"; {
		case isList && closes:
			listDepth--
		case isList:
			listDepth++
		case block == "li" && !closes:
			return "\n" + strings.Repeat("  ", max(0, listDepth-1)) + "• "
		case closes && (inline == "td" || inline == "th"):
			return "  "
		case block == "":
			return ""
		}
		return "\n"
	})
	var lines []string
	for line := range strings.Lines(text) {
		if line = strings.TrimRight(line, " \t\r\n"); line != "" {
			lines = append(lines, line)
		}
	}
	return strings.Join(lines, "\n")
}
