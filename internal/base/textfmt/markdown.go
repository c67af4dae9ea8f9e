package textfmt

import (
	"fmt"
	"strings"
)

// This file puts untrusted text into Markdown, so that it is rendered as text.

// EscapeMarkdown makes Markdown render s literally. If s contains a character that is special to Markdown or
// to an issue tracker, it is wrapped in a code span.
func EscapeMarkdown(s string) string {
	if !strings.ContainsAny(s, "\\`*_[]<#@~|&$\n") {
		return s
	}
	fence := strings.Repeat("`", 1+longestRun(s, '`'))
	return fence + " " + strings.ReplaceAll(s, "\n", " ") + " " + fence
}

// MarkdownCodeBlock wraps s in a code block, with a fence longer than any run of backquotes in s.
func MarkdownCodeBlock(s string) string {
	fence := strings.Repeat("`", max(3, 1+longestRun(s, '`')))
	return fmt.Sprintf("%stext\n%s\n%s\n", fence, strings.TrimRight(s, "\n"), fence)
}

// longestRun is the length of the longest run of a character.
func longestRun(s string, of rune) int {
	most, run := 0, 0
	for _, r := range s {
		run++
		if r != of {
			run = 0
		}
		most = max(most, run)
	}
	return most
}

// MarkdownParagraphs makes a paragraph of each sentence that is not empty.
func MarkdownParagraphs(sentences ...string) string {
	var out strings.Builder
	for _, s := range sentences {
		if s != "" {
			fmt.Fprintf(&out, "\n%s\n", EscapeMarkdown(s))
		}
	}
	return out.String()
}

// MarkdownCollapsible hides body behind a title, or returns "" if body is empty. The title is not escaped. The body must
// begin with a blank line, or it is not rendered as Markdown.
func MarkdownCollapsible(title, body string) string {
	if body == "" {
		return ""
	}
	return fmt.Sprintf("\n<details><summary>%s</summary>\n%s\n</details>\n", title, body)
}
