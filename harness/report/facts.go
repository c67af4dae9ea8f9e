package report

import (
	"fmt"
	"net/url"
	"strings"

	"senkei/checker/violation"
	recorded "senkei/harness/record/facts"
	"senkei/history"
	"senkei/internal/base/exchange"
	"senkei/internal/base/textfmt"
)

// This file lays out the facts about a failure once, for both the page and the Markdown.

// factsView is the section "What the run recorded".
type factsView struct {
	Sentences, Notes []prose
	Blocks           []textBlock
	Files            []string
}

// textBlock is preformatted text under a title.
type textBlock struct {
	Title  string
	Lines  []string
	Folded bool // in Markdown; the title must then be Senkei's own text
}

// prose is a sentence in pieces, of which every second is code.
type prose []string

func newProse(sentences []string) (all []prose) {
	for _, s := range clipAll(sentences, sentenceRunes, maxSentences) {
		pieces := strings.Split(s, "`")
		if len(pieces)%2 == 0 || strings.Contains(s, "``") {
			pieces = []string{s}
		}
		all = append(all, pieces)
	}
	return all
}

// IsCode reports whether piece i is code.
func (prose) IsCode(i int) bool { return i%2 == 1 }

func (p prose) markdown() string {
	whole := strings.Join(p, "`")
	for i, piece := range p {
		if !p.IsCode(i) && textfmt.EscapeMarkdown(piece) != piece {
			return textfmt.EscapeMarkdown(whole)
		}
	}
	return whole
}

const (
	maxDeaths     = 3
	maxCutLosses  = 8
	maxBlockLines = 300
)

// newFactsView returns nil if the report has no facts.
func newFactsView(r Report) *factsView {
	f := r.Facts
	if f == nil {
		return nil
	}
	v := &factsView{Sentences: newProse(f.Sentences), Notes: newProse(f.Notes), Files: r.Evidence}
	for _, d := range f.Deaths[:min(len(f.Deaths), maxDeaths)] {
		title := strings.TrimSuffix(d.String(), ":")
		if f.Window != nil && d.At > f.Window.To {
			title = "After the failure, " + title
		}
		v.add(textBlock{Title: title, Lines: d.Trace})
	}
	title := "The faults of the run"
	if f.Window != nil {
		title = "The faults until " + recorded.Seconds(f.Window.To) + ", when the failure was complete"
	}
	v.add(textBlock{Title: title, Lines: attackLines(f)})
	v.add(textBlock{Title: "What the power cuts took (a disk keeps what was synced, and may lose the rest)", Lines: cutLines(f)})
	v.add(textBlock{Title: "Requests and replies", Lines: exchangeLines(f), Folded: true})
	v.add(textBlock{Title: "Logs, faults and operations, from timeline.log", Lines: f.Timeline, Folded: true})
	return v
}

// add adds a block, unless it is empty.
func (v *factsView) add(b textBlock) {
	clipped := textBlock{Title: clip(b.Title, sentenceRunes), Folded: b.Folded}
	for _, line := range b.Lines[:min(len(b.Lines), maxBlockLines)] {
		clipped.Lines = append(clipped.Lines, clip(strings.ReplaceAll(line, "\t", "    "), exchange.MaxBytes))
	}
	if len(b.Lines) > maxBlockLines {
		clipped.Lines = append(clipped.Lines, "… result.json has the rest")
	}
	if len(b.Lines) > 0 {
		v.Blocks = append(v.Blocks, clipped)
	}
}

func attackLines(f *recorded.Facts) (lines []string) {
	if f.EarlierFaults > 0 {
		lines = append(lines, "… "+textfmt.Count(f.EarlierFaults, "earlier fault"))
	}
	for _, fault := range f.Faults {
		line := faultLines([]history.FaultInterval{fault.Span}, f.Lasting)
		if fault.Attack != "" {
			line += "  [" + fault.Attack + "]"
		}
		lines = append(lines, line)
	}
	return lines
}

func cutLines(f *recorded.Facts) (lines []string) {
	for _, c := range f.PowerCuts {
		head := fmt.Sprintf("%s  %s", recorded.Seconds(c.At), c.Node)
		if c.Point != "" {
			lines = append(lines, head+" stopped "+violation.PlainCrash(c.Point))
		}
		for _, loss := range recorded.DescribeLosses(c, maxCutLosses) {
			lines = append(lines, head+" lost "+loss)
		}
	}
	return lines
}

func exchangeLines(f *recorded.Facts) (lines []string) {
	quote := func(mark, text string) {
		for line := range strings.Lines(text) {
			lines = append(lines, mark+strings.TrimRight(line, "\r\n"))
		}
	}
	for _, o := range f.Operations {
		if len(o.Exchanges) == 0 {
			continue
		}
		head := fmt.Sprintf("%s  %s: %s", recorded.Seconds(o.Op.Start), describeClient(o.Op), label(o.Op))
		if o.Role != "" {
			head += "  <- " + o.Role
		}
		lines = append(lines, head)
		if o.Exchanges.HasSteps() {
			lines = append(lines, "  (several steps, which may not be atomic)")
		}
		for _, e := range o.Exchanges {
			quote("  > ", e.Request)
			quote("  < ", e.Reply)
		}
	}
	return lines
}

func (v *factsView) markdown() string {
	var out strings.Builder
	if len(v.Sentences) > 0 {
		out.WriteString("\nWhat the run recorded:\n\n")
	}
	for _, s := range v.Sentences {
		fmt.Fprintf(&out, "* %s\n", s.markdown())
	}
	for _, b := range v.Blocks {
		body := "\n" + textfmt.MarkdownCodeBlock(strings.Join(b.Lines, "\n"))
		if b.Folded {
			out.WriteString(textfmt.MarkdownCollapsible(b.Title, body))
		} else {
			out.WriteString(textfmt.MarkdownParagraphs(b.Title+":") + body)
		}
	}
	for _, s := range v.Notes {
		fmt.Fprintf(&out, "\n%s\n", s.markdown())
	}
	var links []string
	for _, name := range v.Files {
		links = append(links, fmt.Sprintf("[%s](%s)", textfmt.EscapeMarkdown(name), linkTo(name)))
	}
	if len(links) > 0 {
		fmt.Fprintf(&out, "\nIn the run's directory: %s.\n", strings.Join(links, ", "))
	}
	return out.String()
}

// FactsText returns the tables and excerpts of f as plain text, without its sentences. f may be nil.
func FactsText(f *recorded.Facts) string {
	if f == nil {
		return ""
	}
	var out strings.Builder
	for _, b := range newFactsView(Report{Facts: f}).Blocks {
		fmt.Fprintf(&out, "\n%s\n  %s\n", b.Title, strings.Join(b.Lines, "\n  "))
	}
	return out.String()
}

func linkTo(path string) string { return strings.ReplaceAll(url.PathEscape(path), "%2F", "/") }
