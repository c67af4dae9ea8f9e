package report

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"text/tabwriter"

	"senkei/checker"
	"senkei/checker/violation"
	"senkei/history"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/redact"
	"senkei/internal/base/textfmt"
)

// This file renders a Report as Markdown. Text from the run is untrusted, so it must pass through
// package markdown.

// These limits keep the Markdown summary short. It shows the first unfoldedSentences sentences, and hides the
// rest in a collapsed section. It hides a whole table of operations if that has more than unfoldedOperations
// rows.
const (
	unfoldedSentences  = 7
	unfoldedNotes      = 3
	unfoldedOperations = 10
)

// Markdown summarizes a report for a pull request, a CI job or a bug report. The verdict, the counts and a
// short proof are visible. The logs and the steps to reproduce the run are in collapsed sections.
//
// r.History may omit any operation that the evidence does not mention.
func Markdown(r Report) string {
	var out strings.Builder
	b := newBanner(r)
	fmt.Fprintf(&out, "**%s**\n", textfmt.EscapeMarkdown(b.Headline))
	sentences := []string{b.Reason, b.Remedy}
	if core := checker.CoreOf(r.Verdict.Evidence); core != nil {
		sentences = clipAll(core.Sentences, sentenceRunes, maxSentences)
	}
	visible := min(len(sentences), unfoldedSentences)
	out.WriteString(textfmt.MarkdownParagraphs(sentences[:visible]...))
	out.WriteString(textfmt.MarkdownCollapsible("More about the violation", textfmt.MarkdownParagraphs(sentences[visible:]...)))
	out.WriteString(textfmt.MarkdownParagraphs(r.Judged, b.Checkers))
	out.WriteString(r.proofMarkdown())
	if v := newFactsView(r); v != nil {
		out.WriteString(v.markdown())
		out.WriteString(textfmt.MarkdownParagraphs(clipProse(r.Promise, sentenceRunes)))
	}
	out.WriteString(r.whyMarkdown())
	out.WriteString(textfmt.MarkdownParagraphs(r.Activity, SummarizeOmissions(r.NotTested)))
	if about := r.describeSetup(); about != "" {
		fmt.Fprintf(&out, "\nTested: %s\n", textfmt.EscapeMarkdown(about))
	}
	notes := clipAll(r.Notes, sentenceRunes, maxNotes)
	visible = min(len(notes), unfoldedNotes)
	out.WriteString(textfmt.MarkdownParagraphs(notes[:visible]...))
	out.WriteString(textfmt.MarkdownCollapsible("More notes", textfmt.MarkdownParagraphs(notes[visible:]...)))

	if r.Verdict.Status == checker.Valid {
		// The run passed, so the command to repeat it is enough. Only a failure needs full instructions.
		if r.Replay != "" {
			out.WriteString(textfmt.MarkdownCollapsible("How to repeat it", "\n"+textfmt.MarkdownCodeBlock(r.Replay)))
		}
		return out.String()
	}
	if r.Facts == nil {
		out.WriteString(textfmt.MarkdownCollapsible("Faults and logs", r.faultsAndLogs()))
	}
	out.WriteString(textfmt.MarkdownCollapsible("How to reproduce it", r.reproduction()+r.exactReplay()))
	return out.String()
}

// MarkdownOfError is the summary of a run that came to no verdict, because of the error with the given text.
func MarkdownOfError(text string) string {
	lines := clipAll(strings.Split(text, "\n"), bannerRunes, maxSentences)
	return "**Error: the run came to no verdict**\n\n" + textfmt.MarkdownCodeBlock(strings.Join(lines, "\n"))
}

// proofMarkdown lists the operations that show the violation.
func (r Report) proofMarkdown() string {
	e := newEvidenceView(r, newClock(r.History, r.Duration), &nodeHistory{}).explanation // a list has no lanes
	if e == nil || e.Proof == nil {
		return ""
	}
	list := "\n" + textfmt.MarkdownCodeBlock(e.Proof.text())
	if len(e.Proof.Table) > unfoldedOperations {
		return textfmt.MarkdownCollapsible("The operations", list+textfmt.MarkdownParagraphs(e.Proof.Omitted))
	}
	return "\nThe operations:\n" + list + textfmt.MarkdownParagraphs(e.Proof.Omitted)
}

// faultsAndLogs lists the faults and the nodes' log lines at the time of the violation.
func (r Report) faultsAndLogs() string {
	var out strings.Builder
	if core := checker.CoreOf(r.Verdict.Evidence); core != nil && len(core.Faults) > 0 {
		fmt.Fprintf(&out, "\nThe faults:\n\n%s", textfmt.MarkdownCodeBlock(faultLines(core.Faults, r.Lasting)))
		if slices.ContainsFunc(core.Faults, func(s history.FaultInterval) bool { return s.Kind == "power" }) {
			out.WriteString("\nA power cut kills the node. Its disk keeps what was synced, and may lose everything else.\n")
		}
	}
	if len(r.Logs) > 0 {
		fmt.Fprintf(&out, "\nThe nodes' last log lines before the violation:\n\n%s",
			textfmt.MarkdownCodeBlock(strings.Join(r.Logs, "\n")))
	}
	return out.String()
}

// exactReplay returns the paragraph of the Markdown summary that explains how to replay the recorded
// operations and faults at their original times. This works only for someone who has the run's directory.
// Report.reproduction gives instructions for everyone else.
func (r Report) exactReplay() string {
	if r.Again == "" {
		return ""
	}
	const intro = "If you have the directory of this run, Senkei can also repeat each operation and fault at its " +
		"original time:"
	const warning = "\nA pass of these commands proves no fix, because any change can make a run miss the bug. " +
		"Run the last one with `--seeds`, before the fix and after it.\n"
	return "\n" + intro + "\n\n" + textfmt.MarkdownCodeBlock(r.Again) + textfmt.MarkdownParagraphs(r.Replayed) + warning
}

// reproduction returns instructions for repeating the run, for a reader who has nothing but this text. The
// instructions start from an empty folder.
func (r Report) reproduction() string {
	if r.Replay == "" && r.Again == "" {
		return ""
	}
	var out strings.Builder
	out.WriteString("\nSenkei tests stores under faults. It is a single program, `senkei`. " +
		"If it is not attached, ask the author of this report for it.\n")
	folder := "an empty folder"
	if r.Bug != "" {
		fmt.Fprintf(&out, "\nThe bug %s was put into the reference store on purpose. To build the store with it, you need Go.\n", textfmt.EscapeMarkdown(r.Bug))
	}
	isSimulated := r.traits().SimulatesPrograms()
	needsSources := r.System != "node" && (isSimulated || slices.Contains(r.Programs, "go"))
	if needsSources {
		folder = "the store's checkout"
		out.WriteString("\nThe run builds Go code, so work in a checkout of the store's source, at the commit that was tested.\n")
	}
	if isSimulated {
		out.WriteString("\nThe simulation needs Go 1.26, and Linux or Docker.\n")
	}
	if r.Replay == "" { // a shrunk run can be repeated only from its directory
		return out.String()
	}
	command := r.Replay
	local := func(path string) string {
		if needsSources && path == r.System {
			return path // the description names its packages relative to its own folder
		}
		if !strings.Contains(command, path) {
			return path // the store's description file refers to it by this relative path
		}
		name := filepath.Base(path)
		command = strings.ReplaceAll(command, path, name)
		return name
	}
	for _, path := range r.Binaries {
		fmt.Fprintf(&out, "\nCopy this program of the store into %s: %s\n", folder, textfmt.EscapeMarkdown(local(path)))
	}
	for _, path := range r.Attached {
		fmt.Fprintf(&out, "\nCopy this file, which is private or unfit to quote, into %s: %s\n",
			folder, textfmt.EscapeMarkdown(local(path)))
	}
	if len(r.Programs) > 0 {
		version := ""
		if r.Store != "" {
			version = fmt.Sprintf(" This run tested %s %s.", r.System, r.Store)
		}
		fmt.Fprintf(&out, "\nInstall %s on your PATH.%s\n",
			textfmt.EscapeMarkdown(strings.Join(r.Programs, " and ")), textfmt.EscapeMarkdown(version))
	}
	var masked []string
	for _, path := range slices.Sorted(maps.Keys(r.Files)) {
		name := textfmt.EscapeMarkdown(local(path))
		fmt.Fprintf(&out, "\nSave this as %s:\n\n%s", name, textfmt.MarkdownCodeBlock(compactJSON(path, r.Files[path])))
		if slices.Contains(r.Masked, path) {
			masked = append(masked, name)
		}
	}
	out.WriteString(r.secretsParagraph(masked))

	as := ""
	hasDiskFaults := slices.ContainsFunc(r.Nemesis, func(kind string) bool {
		return kind == "power" || kind == "disk" || kind == "crash"
	})
	if r.traits().DisksNeedRoot && hasDiskFaults {
		as = " as root on Linux, because the nodes get disks of their own through FUSE"
	}
	fmt.Fprintf(&out, "\nThen run this%s:\n\n%s", as, textfmt.MarkdownCodeBlock(command))
	return out.String()
}

// environmentReference matches a value that stands for an environment variable, such as env:PGPASSWORD.
var environmentReference = regexp.MustCompile(`[\s="']` + redact.ReferencePrefix + `[A-Za-z_]`)

// secretsParagraph tells the reader to supply the secrets that the command and the quoted files lack. It is empty if they
// lack none. masked holds the names, in Markdown, of the files that have placeholders.
func (r Report) secretsParagraph(masked []string) string {
	var steps []string
	if len(masked) > 0 {
		steps = append(steps, "replace each placeholder such as `$PASSWORD` in "+textfmt.Enumerate(masked)+" with its value")
	}
	texts := append(slices.Collect(maps.Values(r.Files)), r.Replay)
	if slices.ContainsFunc(texts, environmentReference.MatchString) {
		steps = append(steps, "set the environment variable that each `env:NAME` names")
	}

	if len(steps) == 0 {
		return ""
	}
	return "\nThe secrets are left out, so " + strings.Join(steps, ", and ") + ".\n"
}

// compactJSON puts a JSON file, such as a simulation's plan, on one line. Other files are returned unchanged.
func compactJSON(path, text string) string {
	var compact bytes.Buffer
	if filepath.Ext(path) != ".json" || json.Compact(&compact, []byte(text)) != nil {
		return text
	}
	return compact.String()
}

// faultLines lists faults with their times, one a line. Those of the lasting kinds have no end, and neither has one
// that was never seen to last, such as an operator's request or an unconfirmed removal.
func faultLines(faults []history.FaultInterval, lasting []string) string {
	var lines []string
	for _, s := range faults[:min(len(faults), maxSentences)] {
		line := fmt.Sprintf("%.3f s  %s", violation.StruckAt(s).Seconds(), clipProse(s.Text, sentenceRunes))
		if s.To != history.Never && s.End > s.Certain().Start && !slices.Contains(lasting, s.Kind) {
			line += fmt.Sprintf(", until %.3f s", s.End.Seconds())
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "\n")
}

// describeSetup says in a line what was tested and how.
func (r Report) describeSetup() string {
	var parts []string
	for _, f := range facts(nameRunes,
		fact{"system", strings.TrimSpace(r.System + " " + r.Store)}, fact{"bug", r.Bug},
		fact{"runtime", cmdline.RuntimeName(r.Runtime)}, fact{"workload", r.Workload},
		fact{"nodes", textIf(len(r.Nodes) > 0, textfmt.Number(len(r.Nodes)))},
		fact{"clients", textIf(r.Clients > 0, textfmt.Number(r.Clients))},
		fact{"Senkei", r.Version}) {
		parts = append(parts, f.Name+": "+f.Text)
	}
	return strings.Join(parts, ", ")
}

// trailing matches the spaces at the end of each line.
var trailing = regexp.MustCompile(`(?m) +$`)

// text returns the operations of the violation drawing as a plain-text table, one operation per line.
func (v *violationView) text() string {
	var out strings.Builder
	columns := tabwriter.NewWriter(&out, 0, 0, 2, ' ', 0)
	for _, row := range v.Table {
		remark := ""
		if row.Culprit {
			remark = "<- the violation"
		}
		if row.Outcome == outcomes[history.Unknown] {
			// The proof stops at the violation. This operation had no answer by then, but it may have got one
			// later, so do not call its outcome unknown.
			row.To, row.Outcome = "-", "not answered before the violation"
		}
		fmt.Fprintln(columns, strings.Join([]string{row.From, row.To, row.Who, row.Op, row.Outcome, remark}, "\t"))
	}
	_ = columns.Flush() // writing to a strings.Builder cannot fail
	return trailing.ReplaceAllString(out.String(), "")
}
