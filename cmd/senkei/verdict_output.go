package main

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"senkei/checker"
	"senkei/internal/base/textfmt"
)

// This file lays out the verdict with which a command ends. The command adds all that it has to say to a verdictText,
// each paragraph with a rank. The ranks decide which paragraphs fit the limit on lines. --verbose prints them all.

// The limits count lines as a terminal of verdictColumns shows them, so a verdict has the same words on every screen.
const (
	verdictColumns = 100
	validLinesMax  = 5
	otherLinesMax  = 12
)

// These bound the warnings that are printed without --verbose.
const (
	warningsMax     = 20 // nodes that keep crashing cause more
	warningLinesMax = 5  // a longer warning ends in a quoted log
)

// rank is a paragraph's claim to the lines of a verdict, the strongest first.
type rank int

const (
	rankWarning     rank = iota // always printed, on top of the limit
	rankList                    // likewise: what was left out
	rankGroups                  // the symptoms, however many; they stand above the verdict
	rankLink                    // the report and the next command; always printed, and never abridged
	rankEssential               // the headline, the cause, the fault and the remedy; abridged until all of them fit
	rankProof                   // the operations of a violation; always printed, beyond the limit if need be
	rankFact                    // what a failed run recorded; abridged, and skipped if it does not fit
	rankExplanation             // printed in order while there is room
	rankFigure                  // likewise, in the room that is left
	rankVerbose                 // printed only with --verbose
)

type paragraph struct {
	rank   rank
	text   string // escaped
	isCode bool   // it holds a path or a command, which must not be wrapped
	isHint bool   // it points to --verbose, which therefore omits it
	// endsInQuote says that its last sentence is its point: the line with which a node died.
	endsInQuote bool
}

// verdictText is the closing output of a command. Its first paragraph is the headline.
type verdictText struct {
	status     checker.Status
	paragraphs []paragraph
}

// newVerdictText starts a verdict with a headline such as "VALID: the history is linearizable".
func newVerdictText(status checker.Status, word, summary string) *verdictText {
	v := &verdictText{status: status}
	v.add(rankEssential, "%s: %s", word, summary)
	return v
}

func verdictWord(s checker.Status) string { return strings.ToUpper(s.String()) }

// add appends a paragraph. Its arguments may be untrusted.
func (v *verdictText) add(r rank, format string, args ...any) {
	v.paragraphs = append(v.paragraphs, paragraph{rank: r, text: textfmt.Escape(fmt.Sprintf(format, args...))})
}

// addCode appends a labelled path or command, unless it is empty.
func (v *verdictText) addCode(r rank, label, code string) {
	if code != "" {
		v.add(r, "%-10s %s", label+":", code)
		v.paragraphs[len(v.paragraphs)-1].isCode = true
	}
}

// addHint says what --verbose would add.
func (v *verdictText) addHint(format string, args ...any) {
	v.add(rankEssential, format, args...)
	v.paragraphs[len(v.paragraphs)-1].isHint = true
}

// warn appends a warning, unless v has it already.
func (v *verdictText) warn(format string, args ...any) {
	warning := newWarning(fmt.Sprintf(format, args...))
	if !slices.Contains(v.paragraphs, warning) {
		v.paragraphs = append(v.paragraphs, warning)
	}
}

// newWarning labels text as a warning. A stored note may have the label already.
func newWarning(text string) paragraph {
	text = textfmt.Abridge(strings.TrimPrefix(text, "Warning: "), noteRunes)
	return paragraph{rank: rankWarning, text: "Warning: " + textfmt.Escape(text)}
}

// print prints the verdict after an empty line.
func (v *verdictText) print(out io.Writer, verbose bool) {
	paragraphs := v.paragraphs
	if !verbose {
		paragraphs = limitWarnings(v.abridge())
		isGroup := func(p paragraph) bool { return p.rank == rankGroups }
		if groups := slices.DeleteFunc(slices.Clone(paragraphs), func(p paragraph) bool { return !isGroup(p) }); len(groups) > 0 {
			paragraphs = slices.Concat(groups, []paragraph{{}}, slices.DeleteFunc(paragraphs, isGroup))
		}
	}
	fmt.Fprintln(out)
	for _, p := range paragraphs {
		switch {
		case p.isHint && verbose:
		case p.isCode:
			fmt.Fprintln(asCode(out), p.text)
		default:
			fmt.Fprintln(out, p.text)
		}
	}
}

// String returns the whole text, as --verbose prints it.
func (v *verdictText) String() string {
	var text strings.Builder
	v.print(&text, true)
	return strings.TrimSpace(text.String())
}

// warnings returns the lines of [verdictText.String] that are warnings, or say what was left out.
func (v *verdictText) warnings() (lines []string) {
	for _, p := range v.paragraphs {
		if p.rank == rankWarning || p.rank == rankList {
			lines = append(lines, p.text)
		}
	}
	return lines
}

// abridge returns the paragraphs that fit the limit, and the warnings.
func (v *verdictText) abridge() []paragraph {
	room := otherLinesMax
	if v.status == checker.Valid {
		room = validLinesMax
	}
	shown := slices.Clone(v.paragraphs)
	byRank := map[rank][]int{}
	for i, p := range v.paragraphs {
		byRank[p.rank] = append(byRank[p.rank], i)
		if p.rank == rankLink {
			room -= p.height()
		}
		if p.rank > rankLink {
			shown[i].text = ""
		}
	}
	room = max(room, 1) // the headline shows even beside an endless path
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
	essential := byRank[rankEssential]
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
	for _, i := range byRank[rankFact] {
		if first := textfmt.Abridgements(v.paragraphs[i].text)[0]; (paragraph{text: first}).height() <= room {
			extend(i, first, 0)
			essential = append(essential, i)
		}
	}
	for _, i := range essential {
		extend(i, v.paragraphs[i].text, 0)
	}
	for _, i := range byRank[rankProof] {
		shown[i] = v.paragraphs[i]
		room -= shown[i].height()
	}
	for _, r := range []rank{rankExplanation, rankFigure} {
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
	for _, i := range byRank[rankEssential] {
		firstSentence := textfmt.Abridgements(v.paragraphs[i].text)[0]
		isLabel := strings.HasPrefix(firstSentence, strings.TrimSuffix(shown[i].text, ".")+":")
		hinted := paragraph{text: strings.TrimSuffix(shown[i].text, ".") + ": --verbose prints the details."}
		if isLabel && hinted.height() == shown[i].height() {
			shown[i].text = hinted.text
		}
	}
	return slices.DeleteFunc(shown, func(p paragraph) bool { return p.text == "" })
}

// height returns the number of lines that p takes in a terminal of verdictColumns.
func (p paragraph) height() (lines int) {
	text := p.text
	if !p.isCode {
		text = wrapLine(text, verdictColumns)
	}
	for line := range strings.SplitSeq(text, "\n") {
		lines += (utf8.RuneCountInString(line) + verdictColumns - 1) / verdictColumns
	}
	return lines
}

// limitWarnings abridges long warnings, and replaces those beyond warningsMax with their count.
func limitWarnings(all []paragraph) (kept []paragraph) {
	warnings := 0
	for _, p := range all {
		if p.rank == rankWarning {
			warnings++
			isShort := func(form string) bool { return paragraph{text: form}.height() <= warningLinesMax }
			if isShort(textfmt.Abridgements(p.text)[0]) {
				p.text = textfmt.AbridgeFunc(p.text, isShort)
			}
		}
		if p.rank != rankWarning || warnings <= warningsMax {
			kept = append(kept, p)
		}
	}
	if more := warnings - warningsMax; more > 0 {
		kept = append(kept, paragraph{text: fmt.Sprintf("Warning: --verbose shows %s.", textfmt.Count(more, "more warning"))})
	}
	return kept
}

// verdictCommands are the commands that end in a verdictText.
var verdictCommands = []string{
	"run", "demo", "hunt", "sim", "replay", "shrink", "check", "view", "matrix", "maelstrom test",
	"campaign run", "campaign merge", "campaign show",
}

// addVerboseFlag adds --verbose to the verdictCommands at or below cmd.
func addVerboseFlag(cmd *cobra.Command) {
	if slices.Contains(verdictCommands, suiteName(cmd)) {
		cmd.Flags().Bool("verbose", false, "print every detail of the verdict")
	}
	for _, sub := range cmd.Commands() {
		addVerboseFlag(sub)
	}
}

func isVerbose(cmd *cobra.Command) bool {
	verbose, _ := cmd.Flags().GetBool("verbose") // false for a command without the flag
	return verbose
}
