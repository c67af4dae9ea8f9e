package junit

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"senkei/internal/base/textfmt"
)

// Markdown summarizes s for a CI job. It shows the first case, which usually stands for the whole command, and each
// case that failed. The others are in a collapsed section.
func (s Suite) Markdown() string {
	var shown, hidden strings.Builder
	for i, c := range s.Cases {
		out := &hidden
		if i == 0 || c.Status == Failed || c.Status == Errored {
			out = &shown
		}
		if len(s.Cases) > 1 {
			out.WriteString(textfmt.MarkdownParagraphs(fmt.Sprintf("Test case %s, %s:", c.Class, c.Name)))
		}
		out.WriteString(c.markdown())
	}

	heading := fmt.Sprintf("### %s\n", textfmt.EscapeMarkdown(s.Name+" "+s.describeEnd()))
	return heading + shown.String() + textfmt.MarkdownCollapsible("More test cases", hidden.String()) + "\n"
}

// describeEnd completes a sentence about the command, in line with its exit code.
func (s Suite) describeEnd() string {
	has := func(status Status) bool {
		return slices.ContainsFunc(s.Cases, func(c Case) bool { return c.Status == status })
	}
	switch {
	case has(Failed):
		return "failed"
	case has(Errored):
		return "came to no verdict"
	}
	return "passed"
}

// markdown returns the headline of c, its warnings, and then its other lines as a terminal shows them.
func (c Case) markdown() string {
	// The details of most cases begin with a fuller form of the message.
	headline, details := c.Message, c.Details
	if len(details) > 0 && strings.HasSuffix(details[0], c.Message) {
		headline, details = details[0], details[1:]
	}
	headline = cmp.Or(strings.TrimSpace(headline), c.Name)
	text := fmt.Sprintf("\n**%s**\n", textfmt.EscapeMarkdown(headline)) + textfmt.MarkdownParagraphs(c.Warnings...)

	details = slices.DeleteFunc(slices.Clone(details), func(line string) bool { return slices.Contains(c.Warnings, line) })
	if len(details) > 0 {
		text += "\n" + textfmt.MarkdownCodeBlock(strings.Join(details, "\n"))
	}
	return text
}
