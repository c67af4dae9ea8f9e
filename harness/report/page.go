package report

import (
	"cmp"
	"embed"
	"encoding/json"
	"fmt"
	"html/template"
	"maps"
	"slices"
	"strings"
	"sync"

	"senkei/checker"
	"senkei/harness/record"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

//go:embed assets
var assets embed.FS

var pageTemplate = sync.OnceValue(func() *template.Template {
	return template.Must(template.ParseFS(assets, "assets/*.html"))
})

var (
	// Head is the source of the template "head", which writes the start of an HTML page, including [Mark]
	// and the other meta tags. The report and the campaign wall begin with it. Its data must have a Policy field
	// or method that gives the page's content security policy.
	Head = asset("head.html")
	// Style is the report's style sheet. Senkei's other pages use it too.
	Style = asset("report.css")
	// script returns the JavaScript that is inlined into the report.
	script = sync.OnceValue(func() string {
		return "(() => {\n\"use strict\";\n" + asset(
			"data.js", "view.js", "paint.js", "lanes.js", "timeline.js", "charts.js", "details.js", "motion.js", "input.js",
			"share.js", "trace.js", "scale.js", "lamport.js", "arrows.js", "walk.js", "main.js",
		) + "})();\n"
	})
)

// asset reads and joins embedded files.
func asset(names ...string) string {
	var b strings.Builder
	for _, name := range names {
		text, err := assets.ReadFile("assets/" + name)
		if err != nil {
			panic("report: " + err.Error())
		}
		b.Write(text)
	}
	return b.String()
}

// page is the input of the template assets/report.html. The template refers to the exported fields and
// methods by name. The interactive drawings do not come from the template. Scripts make them in the browser,
// from the field data, which is embedded as JSON.
//
// All text from the run must be truncated with the clip function, so that the page stays within MaxBytes.
type page struct {
	Why          *whyView
	Title        string
	Subject      []fact // the run in one line
	Banner       banner
	Explanation  *explanation
	Failure      *violationView // the lanes of a violation that has no Explanation
	Recorded     *factsView
	Promise      string
	Judged       string
	Weaker       *weakerModels
	Figures      []record.Figure
	Trace        *diagram
	Empty        bool   // there is nothing to draw
	Located      bool   // the violation is in the drawing
	Drawn        string // describes the omitted operations
	HasLanes     bool
	LaneLegend   []stripeStyle
	LaneNotes    []string
	Functions    []kindLegend
	HasTimes     bool
	Notes        []string
	Facts        []fact
	Counts       []countRow
	Errors       []*errorRow
	Faults       []faultRow
	FaultNote    string
	Leaders      []leaderRow
	LeadNote     string
	Expected     []verdictRow
	Situations   []record.Situation
	NotTested    string
	Omissions    []omissionRow
	Availability *availability
	Verdicts     []verdictRow
	Replay       string
	Again        string
	Replayed     string
	Paste        string // the text for a bug report
	Alongside    []string

	PorcupinePicture string // the name of its file

	data   pageData
	clock  clock
	marked *highlights
	total  int // number of operations in the run
}

type fact struct{ Name, Text string }

type kindLegend struct{ Kind, Tone string }

// functionLegend returns the colour legend for the operation types (history.Func) that occur in ops. All
// types other than read and write share one colour.
func functionLegend(ops []history.Op) []kindLegend {
	const maxNamed = 3
	used := map[history.Func]bool{}
	for i := range ops {
		used[ops[i].In.F] = true
	}
	var legend []kindLegend
	var others []string
	for _, f := range slices.Sorted(maps.Keys(used)) {
		if class := funcClass(f); class != "other" {
			legend = append(legend, kindLegend{f.Noun(), class})
		} else {
			others = append(others, clip(f.Noun(), 24))
		}
	}
	if len(others) > maxNamed {
		others = append(others[:maxNamed], "others")
	}
	if len(others) > 0 {
		legend = append(legend, kindLegend{strings.Join(others, ", "), "other"})
	}
	return legend
}

// ShowExpectationsFirst reports whether the table of expectations should move up, above the timeline.
// Expectations are conditions from the fault schedule, such as "a new leader is elected". The table moves up if
// any of them was violated or could not be decided.
func (p *page) ShowExpectationsFirst() bool {
	return slices.ContainsFunc(p.Expected, func(row verdictRow) bool { return row.Class != checker.Valid.String() })
}

// pageData is the JSON that the page embeds for the scripts in the assets directory. Its JSON names must match the
// names that those scripts read.
type pageData struct {
	End        int64          `json:"end"`   // end of the axis, in microseconds
	Timed      bool           `json:"timed"` // if false, times are event positions multiplied by 10^6
	Rows       []string       `json:"rows"`
	Lanes      []lane         `json:"lanes"`
	Cuts       []cut          `json:"cuts"`
	Styles     []stripeStyle  `json:"styles"`
	Faults     []faultData    `json:"faults"` // for the message diagram
	Measures   *measures      `json:"measures"`
	Violation  *violationData `json:"violation"`
	Operations operations     `json:"operations"`
	Trace      *diagramData   `json:"trace,omitempty"`
}

type faultData struct {
	Kind  string      `json:"kind"`
	Class stripeClass `json:"class"`
	Text  string      `json:"text"`
	From  int64       `json:"from"`
	To    int64       `json:"to"`
}

// violationData tells the page's scripts where the violation is in the timeline. The field Core lists the
// operations that prove the violation, and the field Culprit is the operation that exposed it. Both are given
// as indexes into the drawn operations.
type violationData struct {
	Key     string `json:"key"`
	From    int64  `json:"from"` // start of the range that "jump to the violation" shows
	To      int64  `json:"to"`
	At      int64  `json:"at"` // when the operation that exposed the violation ended
	Culprit int    `json:"culprit"`
	Core    []int  `json:"core"`
}

// newPage builds the page for r, except for the drawn operations. The draw method adds those.
func newPage(r Report) *page {
	c := newClock(r.History, r.Duration)
	sum := newTotals(r, c)
	nodes := newNodeHistory(r, c, sum.answers)
	e := newEvidenceView(r, c, nodes)
	p := &page{
		Title:        clip(cmp.Or(r.Name, "Run"), nameRunes),
		Promise:      clipProse(r.Promise, sentenceRunes),
		Judged:       clipProse(r.Judged, sentenceRunes),
		Banner:       newBanner(r),
		Explanation:  e.explanation,
		Recorded:     newFactsView(r),
		Weaker:       newWeakerModels(r.Consistency, r.Verdict.Reason),
		Trace:        newDiagram(r, c, e.marked),
		clock:        c,
		marked:       e.marked,
		total:        sum.operations,
		Empty:        sum.operations == 0,
		HasTimes:     c.timed,
		Notes:        clipAll(r.Notes, sentenceRunes, maxNotes),
		Counts:       sum.rows(),
		Errors:       sum.reasons.rows(),
		Verdicts:     verdictRows(r.Verdict, 0, nil),
		Expected:     expectedRows(r.Expectations),
		Situations:   r.Situations,
		NotTested:    SummarizeOmissions(r.NotTested),
		Omissions:    omissionRows(r.NotTested),
		Why:          newWhyView(r),
		Availability: newAvailability(r),
		Replay:       clip(r.Replay, commandRunes),
		Again:        clip(r.Again, commandRunes),
		Replayed:     r.Replayed,
		Alongside:    clipAll(r.Alongside, nameRunes, maxNotes),
	}
	p.PorcupinePicture = clip(r.PorcupinePicture, nameRunes)
	if p.Explanation != nil && p.Explanation.Lead != "" && strings.HasPrefix(p.Banner.Reason, p.Explanation.Lead) {
		p.Banner.Reason = "" // the explanation right below starts with the same sentence
	}
	if p.Explanation == nil {
		p.Failure = newFailureView(r, c, nodes, sum.answers)
	}
	if r.Verdict.Status == checker.Invalid {
		p.Paste = Markdown(r)
	}
	for _, f := range r.Figures[:min(len(r.Figures), maxNotes)] {
		p.Figures = append(p.Figures, record.Figure{
			Name: clip(f.Name, nameRunes), Value: clip(f.Value, nameRunes), Remark: clip(f.Remark, errorRunes),
		})
	}
	p.describeRun(r, sum)
	p.data = pageData{End: c.end, Timed: c.timed, Measures: sum.measures.read(), Styles: stripeStyles}
	p.Functions = functionLegend(r.History.Ops)
	p.addLanes(r, nodes)
	p.addFaults(r, nodes)
	p.addLeaders(r.History.Leaders)
	if p.Trace != nil {
		p.data.Trace = &p.Trace.data
	}
	return p
}

// draw adds the run's operations to the page's timeline. If their encoding would take more than the given
// number of bytes, it adds only a sample.
func (p *page) draw(r Report, bytes int) {
	if !p.NeedsScripts() {
		return
	}
	l := newRows(r.History.Ops, r.Clients, p.clock)
	p.data.Rows = l.labels
	for _, label := range l.labels {
		bytes -= 6*len(label) + 3
	}
	picker := newPicker(r.History, p.total, p.marked, p.clock)
	var kept []int
	p.data.Operations, kept, p.Drawn = picker.fit(bytes, func(kept []int) operations {
		return encode(r.History.Ops, kept, p.clock, l)
	})
	p.locateViolation(r.History.Ops, kept)
}

const (
	// When the reader clicks "jump to the violation", the timeline zooms in on the operations that prove the
	// violation. jumpLookBackMicros keeps that view narrow: it leaves out whatever happened more than this long
	// before the violation, apart from a small margin.
	jumpLookBackMicros = 3_000_000
	// maxMarked is the maximum number of operations that the timeline highlights.
	maxMarked = 300
)

// locateViolation records where the violation is in the timeline, so that the page's scripts can highlight it
// and jump to it (see violationData). kept holds the indexes in ops of the operations that are drawn.
func (p *page) locateViolation(ops []history.Op, kept []int) {
	m := p.marked
	if m == nil {
		return
	}
	from, end := p.clock.op(m.culprit)
	v := &violationData{Key: clip(m.key, nameRunes), At: end, Culprit: -1}
	for _, op := range m.ops {
		begin, _ := p.clock.op(op)
		from = min(from, begin)
	}
	if p.clock.timed {
		from = max(from, end-jumpLookBackMicros)
	}
	margin := max((end-from)/6, 1000)
	v.From, v.To = max(from-margin, 0), min(end+margin, p.clock.end)
	involved := m.involved()
	for at, i := range kept {
		if involved[ops[i].ID] != notInvolved {
			v.Core = append(v.Core, at)
		}
		if involved[ops[i].ID] == isCulprit {
			v.Culprit = at
		}
	}
	v.Core = v.Core[max(len(v.Core)-maxMarked, 0):]
	p.data.Violation = v
	p.Located = true
}

// NeedsScripts reports whether the page needs its JavaScript, which draws the timeline of operations and the
// message diagram. It is false if the run has neither.
func (p *page) NeedsScripts() bool { return !p.Empty || p.Trace != nil }

// Data returns the JSON that the scripts read. The encoder escapes <, > and &, so that text from the run cannot close
// the HTML element that holds the JSON.
func (p *page) Data() template.JS {
	text, err := json.Marshal(p.data)
	if err != nil {
		panic("report: page data: " + err.Error())
	}
	return template.JS(text)
}

// Policy is the page's content security policy.
func (p *page) Policy() string { return Policy(Digest(Style), Digest(script())) }

// Style is the page's style sheet.
func (p *page) Style() template.CSS { return template.CSS(Style) }

// Script returns the page's JavaScript.
func (p *page) Script() template.JS { return template.JS(script()) }

// Styles lists the patterns that the page's drawings and legends refer to.
func (p *page) Styles() []stripeStyle { return stripeStyles }

// addLanes adds the nodes' lanes to the drawing of the whole run.
func (p *page) addLanes(r Report, nodes *nodeHistory) {
	stripes := nodes.stripes
	if len(stripes) > maxStripes {
		p.LaneNotes = append(p.LaneNotes,
			"Faults and leaders from "+p.clock.stamp(stripes[maxStripes].From, 3)+" on are not drawn.")
		stripes = stripes[:maxStripes]
	}
	drawn := nodes.nodes[:min(len(nodes.nodes), maxLanes)]
	if note := truncationNote(len(nodes.nodes)+nodes.omitted, maxLanes, "node"); note != "" {
		p.LaneNotes = append(p.LaneNotes, note)
	}

	// Among the faults of a whole run, the leaders are easier to follow on a track of their own.
	hasLeaders := slices.ContainsFunc(stripes, func(s stripe) bool { return s.Class == classLeader })
	p.data.Lanes, p.data.Cuts = arrangeLanes(drawn, stripes, !hasLeaders), cutsAmong(drawn, r, p.clock)
	p.HasLanes, p.LaneLegend = len(p.data.Lanes) > 0, stylesOf(stripes)
}

// addFaults adds the faults to the table, and to the message diagram.
func (p *page) addFaults(r Report, nodes *nodeHistory) {
	spans := r.History.Faults
	p.FaultNote = truncationNote(len(spans), maxFaults, "fault")
	for i, s := range spans[:min(len(spans), maxFaults)] {
		from, _ := p.clock.span(s)
		to := nodes.faultEnds[i]
		kind, class, text := clip(s.Kind, kindRunes), r.lookOf(s.Kind).class, clip(s.Text, nameRunes)
		if p.Trace != nil {
			p.data.Faults = append(p.data.Faults, faultData{Kind: kind, Class: class, Text: text, From: from, To: to})
		}

		row := faultRow{
			Kind: kind, What: text,
			From: p.clock.stamp(from, 3), To: p.clock.stamp(to, 3), Lasted: latency(to - from),
		}
		if s.To == history.Never || slices.Contains(r.Lasting, s.Kind) {
			row.To = "not healed"
		}
		if !p.clock.timed {
			row.Lasted = ""
		}
		p.Faults = append(p.Faults, row)
	}
}

// addLeaders fills in the page's table of leader changes.
func (p *page) addLeaders(leaders []history.LeaderChange) {
	p.LeadNote = truncationNote(len(leaders), maxLeaders, "leader change")
	for _, l := range leaders[:min(len(leaders), maxLeaders)] {
		at := p.clock.at(l.Position, l.Time)
		node := clip(string(l.Node), nameRunes)
		p.Leaders = append(p.Leaders, leaderRow{At: p.clock.stamp(at, 3), Node: node, Term: l.Term})
	}
}

// truncationNote returns the note for a list of n entries that is cut off after "most" entries, such as "The
// first 10 of 25 faults." It returns "" if all entries are shown.
func truncationNote(n, most int, noun string) string {
	if n <= most {
		return ""
	}
	return fmt.Sprintf("The first %s of %s.", textfmt.Number(most), textfmt.Count(n, noun))
}
