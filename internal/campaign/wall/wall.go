package wall

import (
	"bytes"
	"cmp"
	"embed"
	"encoding/json"
	"fmt"
	"html/template"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"senkei/harness/report"
	"senkei/internal/base/textfmt"
	"senkei/internal/campaign"
	"senkei/node/marks"
)

// Wall is the dashboard. Its Write method summarizes the results, and renders them with the template
// assets/wall.html.
type Wall struct {
	Results []campaign.Result           // one per execution of a campaign, in any order
	Links   func(campaign.Group) []Link // returns the links of a finding; must not be nil
}

// Link is a hyperlink that is shown with a failure and leads to its evidence, such as a report.
type Link struct{ Name, Address string }

// Limits on the size of the page.
const (
	groupsMax = 200
	weeksMax  = 26
	beatsMax  = 60
	textRunes = 300
)

//go:embed assets
var assets embed.FS

// wallStyle is the extra CSS that this package's page needs on top of report.Style.
//
//go:embed assets/wall.css
var wallStyle string

var (
	style = report.Style + wallStyle
	pages = template.Must(template.Must(template.New("").Funcs(template.FuncMap{
		"day":   func(t time.Time) string { return t.UTC().Format("2006-01-02") },
		"short": func(text string) string { return textfmt.Abridge(textfmt.Escape(text), textRunes) },
		"took":  formatCPUTime,
		"plan":  formatPlan,
		"more":  func(n, most int) int { return max(0, n-most) },
	}).Parse(report.Head)).ParseFS(assets, "assets/*.html"))
)

// formatCPUTime formats processor time in the unit that suits its size.
func formatCPUTime(d time.Duration) string {
	switch {
	case d >= 48*time.Hour:
		return fmt.Sprintf("%.1f days", d.Hours()/24)
	case d >= 2*time.Hour:
		return fmt.Sprintf("%.1f h", d.Hours())
	case d >= 2*time.Minute:
		return fmt.Sprintf("%.1f min", d.Minutes())
	default:
		return fmt.Sprintf("%.2f s", d.Seconds())
	}
}

// formatPlan indents a plan's JSON and escapes its control characters. It returns "" if the JSON is invalid.
func formatPlan(text json.RawMessage) string {
	var indented bytes.Buffer
	if json.Indent(&indented, text, "", "  ") != nil {
		return ""
	}
	lines := strings.Split(indented.String(), "\n")
	for i, line := range lines {
		lines[i] = textfmt.Escape(line)
	}
	return strings.Join(lines, "\n")
}

// page is the data for the template assets/wall.html. If you rename an exported field or method here or in
// the types below, update the template too.
type page struct {
	Policy    string
	Style     template.CSS
	From, To  time.Time
	Results   int
	Campaigns []section
}

// section is the part of the page about one campaign. It summarizes all results that have the same campaign
// name.
type section struct {
	Name, Version string
	Last          campaign.Summary
	Beats         []canaryResult // the canary in the latest beatsMax results, oldest first
	Weeks         []week         // the latest weeksMax weeks, newest first
	Groups        []finding
	Hidden        int // number of groups beyond groupsMax
	Kills         []detection
	Never         []string // coverage marks that the latest result did not reach
	Reached       int
}

// countGroups returns the number of failure groups whose status is one of those given. It does not count
// failures that were caused by deliberately injected bugs.
func (s section) countGroups(only ...campaign.Status) (n int) {
	for _, g := range s.Groups {
		if g.Bug == "" && slices.Contains(only, g.Status) {
			n++
		}
	}
	return n
}

// Headline summarizes the latest result in a few words.
func (s section) Headline() string {
	fresh, old := s.countGroups(campaign.New, campaign.Back), s.countGroups(campaign.Known)
	switch {
	case s.Last.Canary == campaign.Missed:
		return "Canary not found"
	case fresh > 0:
		return fmt.Sprintf("New failures: %d, known: %d", fresh, old)
	case old > 0:
		return fmt.Sprintf("Known failures: %d", old)
	case len(s.Last.Missing) > 0:
		return fmt.Sprintf("%d of %d shards", s.Last.Done, s.Last.Shards)
	case s.Last.Unknown > 0 || len(s.Last.Disputed) > 0:
		return "Unknown"
	case slices.ContainsFunc(s.Groups, func(g finding) bool { return g.Bug != "" && g.Status != campaign.Gone }):
		return "Only planted bugs found"
	default:
		return "No findings"
	}
}

// Class returns the CSS class that colours the section's verdict.
func (s section) Class() string {
	switch {
	case s.countGroups(campaign.New, campaign.Back, campaign.Known) > 0:
		return "invalid"
	case s.Last.Canary == campaign.Missed || s.Last.Unknown > 0 || len(s.Last.Missing)+len(s.Last.Disputed) > 0:
		return "unknown"
	default:
		return "valid"
	}
}

// canaryResult says whether one execution of a campaign passed its self-test. The self-test, or canary, is a
// simulation with an injected bug that the campaign must find.
type canaryResult struct {
	At     time.Time
	Canary campaign.Canary
}

// Class returns the CSS class that colours the result of the self-test: "valid" if the campaign found the
// injected bug, and "invalid" if it missed the bug. It returns "" if the campaign has no self-test, or if the
// result is not in yet.
func (r canaryResult) Class() string {
	return map[campaign.Canary]string{campaign.Found: "valid", campaign.Missed: "invalid"}[r.Canary]
}

// week holds the totals of the results that began in one calendar week (Monday to Sunday, UTC).
type week struct {
	Monday       time.Time
	Runs, Failed int
	CPU          time.Duration
	Width        int // this week's runs, as a percentage of the busiest week's runs
}

type finding struct {
	campaign.Remembered
	Links []Link
}

// Pill returns the text and CSS class of the finding's badge. The text is "planted" for a deliberately
// injected bug. Otherwise it is the finding's status, such as "new".
func (f finding) Pill() (p struct{ Text, Class string }) {
	p.Text, p.Class = string(f.Status), "invalid"
	switch {
	case f.Bug != "":
		p.Text, p.Class = "planted", "planted"
	case f.Status == campaign.Gone:
		p.Class = "valid"
	case f.Status == campaign.Known:
		p.Class = "unknown"
	}
	return p
}

// detection is a row in the dashboard's table of deliberately injected bugs. It shows how quickly the tests find
// one such bug, both in their latest execution and in earlier ones.
type detection struct {
	Bug, Place string
	// LatestRuns is the number of seeds that the campaign had to run to find the bug, the last time that it
	// looked for the bug. It is 0 if the campaign missed the bug that time.
	LatestRuns int
	// FewestRuns and MostRuns are the smallest and the largest number of seeds that it has ever taken to find
	// the bug. The times when the bug was missed do not count.
	FewestRuns, MostRuns int
	CPU                  time.Duration // processor time to find the bug in the latest result
	Missed, Times        int           // number of results that missed the bug, and that looked for it
}

// Write writes the page.
func (w Wall) Write(out io.Writer) error {
	byName := map[string][]campaign.Result{}
	for _, r := range w.Results {
		byName[r.Campaign] = append(byName[r.Campaign], r)
	}
	p := page{
		Style: template.CSS(style), Policy: report.Policy(report.Digest(style), "'none'"), Results: len(w.Results),
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		c := w.buildSection(byName[name])
		for _, b := range c.Beats {
			if p.From.IsZero() || b.At.Before(p.From) {
				p.From = b.At
			}
			if b.At.After(p.To) {
				p.To = b.At
			}
		}
		p.Campaigns = append(p.Campaigns, c)
	}
	return pages.ExecuteTemplate(out, "wall.html", p)
}

// buildSection builds the section for a list of results with the same campaign name. The list must not be empty.
func (w Wall) buildSection(results []campaign.Result) section {
	all := make([]campaign.Summary, len(results))
	version := map[time.Time]string{}
	for i, r := range results {
		all[i] = r.Summary()
		version[all[i].Began] = r.Version
	}
	campaign.ByTime(all)
	last := all[len(all)-1]
	c := section{
		Name: results[0].Campaign, Version: version[last.Began], Last: last, Weeks: sumByWeek(all),
		Kills: detections(all),
	}
	for _, s := range all[max(0, len(all)-beatsMax):] {
		c.Beats = append(c.Beats, canaryResult{s.Began, s.Canary})
	}
	groups := campaign.Compare(last, all[:len(all)-1]...)
	// List real failures first, and injected bugs last.
	slices.SortStableFunc(groups, func(a, b campaign.Remembered) int {
		return cmp.Compare(min(len(a.Bug), 1), min(len(b.Bug), 1))
	})
	c.Hidden = max(0, len(groups)-groupsMax)
	for _, g := range groups[:len(groups)-c.Hidden] {
		c.Groups = append(c.Groups, finding{g, w.Links(g.Group)})
	}
	for _, m := range marks.All() {
		if last.Marks[m.String()] == 0 {
			c.Never = append(c.Never, m.String())
		}
	}
	c.Reached = len(marks.All()) - len(c.Never)
	return c
}

// sumByWeek sums the summaries by week, and returns the latest weeksMax weeks, newest first.
func sumByWeek(all []campaign.Summary) []week {
	byMonday := map[time.Time]*week{}
	most := 1
	for _, s := range all {
		day := s.Began.UTC().Truncate(24 * time.Hour)
		monday := day.AddDate(0, 0, -(int(day.Weekday())+6)%7)
		k := byMonday[monday]
		if k == nil {
			k = &week{Monday: monday}
			byMonday[monday] = k
		}
		k.Runs += s.Runs
		k.Failed += s.Failed
		k.CPU += s.CPU
		most = max(most, k.Runs)
	}
	var sorted []week
	for _, k := range byMonday {
		k.Width = k.Runs * 100 / most
		sorted = append(sorted, *k)
	}
	slices.SortFunc(sorted, func(a, b week) int { return b.Monday.Compare(a.Monday) })
	return sorted[:min(len(sorted), weeksMax)]
}

// detections reports how quickly a campaign found the bugs that were injected on purpose. It returns one
// entry for each simulation that injects a bug, sorted by the simulation's name.
func detections(all []campaign.Summary) (sorted []detection) {
	byPart := map[string]*detection{}
	for _, s := range all {
		for _, p := range s.Parts {
			if p.Bug == "" {
				continue
			}
			k := byPart[p.Name]
			if k == nil {
				k = &detection{Bug: p.Bug, Place: p.Name}
				byPart[p.Name] = k
			}
			k.Times++
			k.LatestRuns, k.CPU = p.KillRuns, p.KillCPU
			if p.KillRuns == 0 {
				k.Missed++
				continue
			}
			k.MostRuns = max(k.MostRuns, p.KillRuns)
			if k.FewestRuns == 0 || p.KillRuns < k.FewestRuns {
				k.FewestRuns = p.KillRuns
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(byPart)) {
		sorted = append(sorted, *byPart[name])
	}
	return sorted
}
