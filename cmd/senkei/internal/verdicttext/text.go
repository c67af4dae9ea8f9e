// Package verdicttext lays out the text with which a command ends: the verdict on a history, on a run or on many runs. It
// decides no verdict.
package verdicttext

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"senkei/checker"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/internal/base/textfmt"
)

// This file lays out the verdict with which a command ends. The command adds all that it has to say to a Text,
// each paragraph with a rank. The ranks decide which paragraphs fit the limit on lines. --verbose prints them all.

// The limits count lines as a terminal of Columns shows them, so a verdict has the same words on every screen. A link
// counts as one line however long its path is, so a verdict also has the same words in every folder.
const (
	Columns       = 100
	ValidLinesMax = 5
	otherLinesMax = 12
	doubtLinesMax = 6 // the further lines of a RankDoubt come on top of the limit
)

// These bound the warnings that are printed without --verbose.
const (
	warningsMax     = 20 // nodes that keep crashing cause more
	warningLinesMax = 5  // a longer warning ends in a quoted log
)

// Rank is a paragraph's claim to the lines of a verdict, the strongest first.
type Rank int

const (
	RankWarning     Rank = iota // always printed, on top of the limit
	RankList                    // likewise: what was left out
	RankGroups                  // the symptoms, however many; they stand above the verdict
	RankLink                    // the report and the next command; always printed, and never abridged
	RankDoubt                   // why a run is unknown; never abridged, because it ends in the line that settles that
	RankEssential               // the headline, the cause, the fault and the remedy; abridged until all of them fit
	RankProof                   // the operations of a violation, or the faults of a pass; always printed, beyond the limit if need be
	RankFact                    // what a failed run recorded; abridged, and skipped if it does not fit
	RankExplanation             // printed in order while there is room
	RankFigure                  // likewise, in the room that is left
	RankVerbose                 // printed only with --verbose
)

type paragraph struct {
	rank   Rank
	text   string // escaped
	isCode bool   // it holds a path or a command, which must not be wrapped
	isHint bool   // it points to --verbose, which therefore omits it
	// endsInQuote says that its last sentence is its point: the line with which a node died.
	endsInQuote bool
}

// Text is the closing output of a command. Its first paragraph is the headline.
type Text struct {
	Status     checker.Status
	paragraphs []paragraph
}

// New starts a verdict with a headline such as "VALID: the history is linearizable".
func New(status checker.Status, word, summary string) *Text {
	v := &Text{Status: status}
	v.Add(RankEssential, "%s: %s", word, summary)
	return v
}

// Word returns VALID, INVALID or UNKNOWN.
func Word(s checker.Status) string { return strings.ToUpper(s.String()) }

// Add appends a paragraph. Its arguments may be untrusted.
func (v *Text) Add(r Rank, format string, args ...any) {
	v.paragraphs = append(v.paragraphs, paragraph{rank: r, text: textfmt.Escape(fmt.Sprintf(format, args...))})
}

// AddCode appends a labelled path or command, unless it is empty.
func (v *Text) AddCode(r Rank, label, code string) {
	if code != "" {
		v.Add(r, "%-10s %s", label+":", code)
		v.paragraphs[len(v.paragraphs)-1].isCode = true
	}
}

// AddHint says what --verbose would add.
func (v *Text) AddHint(format string, args ...any) {
	v.Add(RankEssential, format, args...)
	v.paragraphs[len(v.paragraphs)-1].isHint = true
}

// Warn appends a warning, unless v has it already.
func (v *Text) Warn(format string, args ...any) {
	warning := newWarning(fmt.Sprintf(format, args...))
	if !slices.Contains(v.paragraphs, warning) {
		v.paragraphs = append(v.paragraphs, warning)
	}
}

// newWarning labels text as a warning. A stored note may have the label already.
func newWarning(text string) paragraph {
	text = textfmt.Abridge(strings.TrimPrefix(text, "Warning: "), NoteRunes)
	return paragraph{rank: RankWarning, text: "Warning: " + textfmt.Escape(text)}
}

// HasRoomFor reports whether lines fit between the headline of a failure and reserved further lines.
func (v *Text) HasRoomFor(lines []string, reserved int) bool {
	height := v.paragraphs[0].height() + reserved
	for _, line := range lines {
		height += paragraph{text: line}.height()
	}
	return height <= otherLinesMax
}

// Print prints the verdict after an empty line.
func (v *Text) Print(out io.Writer, verbose bool) {
	paragraphs := v.paragraphs
	if !verbose {
		paragraphs = limitWarnings(v.abridge())
		isGroup := func(p paragraph) bool { return p.rank == RankGroups }
		if groups := slices.DeleteFunc(slices.Clone(paragraphs), func(p paragraph) bool { return !isGroup(p) }); len(groups) > 0 {
			paragraphs = slices.Concat(groups, []paragraph{{}}, slices.DeleteFunc(paragraphs, isGroup))
		}
	}
	fmt.Fprintln(out)
	for _, p := range paragraphs {
		switch {
		case p.isHint && verbose:
		case p.isCode:
			fmt.Fprintln(terminal.AsCode(out), p.text)
		default:
			fmt.Fprintln(out, p.text)
		}
	}
}

// String returns the whole text, as --verbose prints it.
func (v *Text) String() string {
	var text strings.Builder
	v.Print(&text, true)
	return strings.TrimSpace(text.String())
}

// Warnings returns the lines of [Text.String] that are warnings, or say what was left out.
func (v *Text) Warnings() (lines []string) {
	for _, p := range v.paragraphs {
		if p.rank == RankWarning || p.rank == RankList {
			lines = append(lines, p.text)
		}
	}
	return lines
}

// abridge returns the paragraphs that fit the limit, and the warnings.
func (v *Text) abridge() []paragraph {
	room := otherLinesMax
	if v.Status == checker.Valid {
		room = ValidLinesMax
	}
	shown := slices.Clone(v.paragraphs)
	byRank := map[Rank][]int{}
	for i, p := range v.paragraphs {
		byRank[p.rank] = append(byRank[p.rank], i)
		switch {
		case p.rank == RankLink:
			room--
		case p.rank == RankDoubt:
			room -= min(p.height(), doubtLinesMax)
		case p.rank > RankDoubt:
			shown[i].text = ""
		}
	}
	room = max(room, 1) // the headline shows beside any number of links
	// extend shows as much of text in paragraph i as fits, if that is more than it shows already.
	extend := func(i int, text string, reserved int) {
		room += shown[i].height()
		fits := func(form string) bool { return paragraph{text: form}.height() <= max(room-reserved, min(room, 1)) }
		if form := textfmt.AbridgeFunc(text, fits); len(form) > len(shown[i].text) {
			shown[i].text = form
		}
		room -= shown[i].height()
	}
	// Every essential paragraph gets its first sentence before any gets its second.
	essential := byRank[RankEssential]
	for n, i := range essential {
		extend(i, textfmt.Abridgements(v.paragraphs[i].text)[0], len(essential)-n-1)
		if shown[i].text == "" {
			extend(i, "  A sentence is too long for this summary, and --verbose prints it.", 0)
		}
	}
	// A single sentence may end in its point, such as a node's last line, so it comes whole before the facts.
	for _, i := range essential {
		if p := v.paragraphs[i]; p.endsInQuote || !strings.Contains(p.text, ". ") {
			extend(i, p.text, 0)
		}
	}
	for _, i := range byRank[RankFact] {
		if first := textfmt.Abridgements(v.paragraphs[i].text)[0]; (paragraph{text: first}).height() <= room {
			extend(i, first, 0)
			essential = append(essential, i)
		}
	}
	for _, i := range essential {
		extend(i, v.paragraphs[i].text, 0)
	}
	for _, i := range byRank[RankProof] {
		shown[i] = v.paragraphs[i]
		room -= shown[i].height()
	}
	for _, r := range []Rank{RankExplanation, RankFigure} {
		for _, i := range byRank[r] {
			if v.paragraphs[i].height() > room {
				break // the later paragraphs may refer to this one
			}
			shown[i] = v.paragraphs[i]
			room -= shown[i].height()
		}
	}

	// A sentence that was cut at its colon may be a bare label, such as "Lost for good." If its line has room, it says
	// where the rest is.
	for _, i := range byRank[RankEssential] {
		firstSentence := textfmt.Abridgements(v.paragraphs[i].text)[0]
		isLabel := strings.HasPrefix(firstSentence, strings.TrimSuffix(shown[i].text, ".")+":")
		hinted := paragraph{text: strings.TrimSuffix(shown[i].text, ".") + ": --verbose prints the details."}
		if isLabel && hinted.height() == shown[i].height() {
			shown[i].text = hinted.text
		}
	}
	return slices.DeleteFunc(shown, func(p paragraph) bool { return p.text == "" })
}

// height returns the number of lines that p takes in a terminal of Columns.
func (p paragraph) height() (lines int) {
	text := p.text
	if !p.isCode {
		text = terminal.WrapLine(text, Columns)
	}
	for line := range strings.SplitSeq(text, "\n") {
		lines += (utf8.RuneCountInString(line) + Columns - 1) / Columns
	}
	return lines
}

// limitWarnings abridges long warnings, and replaces those beyond warningsMax with their count.
func limitWarnings(all []paragraph) (kept []paragraph) {
	warnings := 0
	for _, p := range all {
		if p.rank == RankWarning {
			warnings++
			isShort := func(form string) bool { return paragraph{text: form}.height() <= warningLinesMax }
			if isShort(textfmt.Abridgements(p.text)[0]) {
				p.text = textfmt.AbridgeFunc(p.text, isShort)
			}
		}
		if p.rank != RankWarning || warnings <= warningsMax {
			kept = append(kept, p)
		}
	}
	if more := warnings - warningsMax; more > 0 {
		kept = append(kept, paragraph{text: fmt.Sprintf("Warning: --verbose shows %s.", textfmt.Count(more, "more warning"))})
	}
	return kept
}
