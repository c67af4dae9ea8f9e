// Package picturetest compares the report of a violation with the history of its run.
//
// It reads report.html and bug-report.md as a person would, and shares no logic with the code that words or draws them.
package picturetest

import (
	"cmp"
	"fmt"
	"html"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/harness/record"
	"senkei/history"
	"senkei/history/formats"
)

// A Tally counts the pictures that were checked, by the signatures of their failures. It is safe for concurrent use.
type Tally struct {
	mu     sync.Mutex
	counts map[string]int
}

// Check tests the report of the run in dir, if that draws a violation:
//
//   - The operations that the headline names are in the picture and not folded away, and the bug report lists the same ones.
//   - Each value that is read in the picture has its write there, or a note.
//   - No sentence contradicts the history.
func (c *Tally) Check(t *testing.T, dir harness.Dir) {
	p := readPage(t, dir)
	if p == nil {
		return
	}
	if problems := append(p.check(), p.checkBugReport()...); len(problems) > 0 {
		t.Errorf("the report is untrue:\n  %s\n%s", strings.Join(problems, "\n  "), p)
	}

	result, err := dir.ReadResult()
	require.NoError(t, err)
	kind := result.Signature
	kind.Fault = ""
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.counts == nil {
		c.counts = map[string]int{}
	}
	c.counts[kind.String()]++
}

// Total returns the number of pictures that were checked.
func (c *Tally) Total() (total int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, n := range c.counts {
		total += n
	}
	return total
}

// String lists the counts, one to a line.
func (c *Tally) String() string {
	text := fmt.Sprintf("%d pictures", c.Total())
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, kind := range slices.Sorted(maps.Keys(c.counts)) {
		text += fmt.Sprintf("\n%5d %s", c.counts[kind], kind)
	}
	return text
}

// page holds the section "What happened" of a report, and the records of its run.
type page struct {
	headline  string
	story     []string // the other sentences
	caption   string
	rows      []row
	bugReport string

	test    record.Record
	history history.History
}

// row is one operation of the picture.
type row struct {
	label, who, from, to, outcome string
	isRed, isFolded               bool
	op                            history.Op // set by checkRows
}

// startsAs reports whether a text such as "client 1 on n2 1.250 s" has the row's client and start. The two drawings may
// round times differently.
func (r row) startsAs(text string) bool {
	at, isClient := strings.CutPrefix(text, r.who+" ")
	from, err := time.ParseDuration(strings.ReplaceAll(r.from, " ", ""))
	return isClient && err == nil && isStamp(at, from)
}

var (
	listedPattern  = regexp.MustCompile(`</code> <span class="who">([^<]*)</span>\s*<small>([\d.]+ s) `)
	sectionPattern = regexp.MustCompile(`(?s)<h2 id="story">.*?</section>`)
	leadPattern    = regexp.MustCompile(`<p class="lead">(.*?)</p>`)
	storyPattern   = regexp.MustCompile(`<ol class="story"><li>(.*?)</li></ol>`)
	captionPattern = regexp.MustCompile(`(?s)<figcaption>(.*?)</figcaption>`)
	rowPattern     = regexp.MustCompile(`<tr( class="culprit")?><th scope="row"><code>(.*?)</code>.*?</th>` +
		`<td>(.*?)</td><td class="number">(.*?)</td><td class="number">(.*?)</td><td>(.*?)</td></tr>`)
)

// readPage returns nil if the report has no picture.
func readPage(t *testing.T, dir harness.Dir) *page {
	text, err := os.ReadFile(dir.Report())
	require.NoError(t, err)
	section := string(sectionPattern.Find(text))
	if section == "" {
		return nil
	}

	p := &page{headline: html.UnescapeString(submatch(leadPattern, section))}

	// A long proof has a second drawing, which is folded away and has the notes.
	unfolded, folded, _ := strings.Cut(section, `id="proof"`)
	p.caption = html.UnescapeString(strings.Join(strings.Fields(submatch(captionPattern, cmp.Or(folded, unfolded))), " "))
	var starts []string // the client and the time of each unfolded operation
	for _, m := range listedPattern.FindAllStringSubmatch(unfolded, -1) {
		starts = append(starts, html.UnescapeString(m[1])+" "+m[2])
	}

	p.story = strings.Split(html.UnescapeString(submatch(storyPattern, section)), "</li><li>")
	for _, m := range rowPattern.FindAllStringSubmatch(section, -1) {
		for i := range m {
			m[i] = html.UnescapeString(m[i])
		}
		r := row{isRed: m[1] != "", label: m[2], who: m[3], from: m[4], to: m[5], outcome: m[6]}
		r.isFolded = folded != "" && !slices.ContainsFunc(starts, r.startsAs)
		p.rows = append(p.rows, r)
	}
	require.NotEmpty(t, p.rows, "a violation without a picture: %s", p.headline)

	text, err = os.ReadFile(dir.BugReport())
	require.NoError(t, err)
	p.bugReport = string(text)
	p.test, err = dir.ReadTest()
	require.NoError(t, err)
	p.history, err = formats.All().ReadFile(dir.History(), formats.Options{Format: "jsonl"})
	require.NoError(t, err)
	name := history.NameClients(p.test.Clients, len(p.test.Nodes))
	for i := range p.history.Ops {
		name(&p.history.Ops[i])
	}
	return p
}

// check returns whatever is untrue or missing in the page.
func (p *page) check() []string {
	if problems := p.checkRows(); len(problems) > 0 {
		return problems
	}
	return slices.Concat(p.checkHeadline(), p.checkValues(), p.checkSentences())
}

// submatch returns the first group of the first match, or "".
func submatch(pattern *regexp.Regexp, text string) string {
	if m := pattern.FindStringSubmatch(text); m != nil {
		return m[1]
	}
	return ""
}

// String returns the page as text, for the message of a failed test.
func (p *page) String() string {
	lines := []string{p.headline}
	for _, r := range p.rows {
		lines = append(lines, fmt.Sprintf("    %s – %s  %s: %s (%s)", r.from, r.to, r.who, r.label, r.outcome))
	}
	return strings.Join(slices.Concat(lines, []string{p.caption}, p.story), "\n")
}
