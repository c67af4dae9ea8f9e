package serve

import (
	"cmp"
	"embed"
	"fmt"
	"html/template"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"senkei/internal/base/cmdline"
	"senkei/internal/base/textfmt"
)

// This file builds the data for the HTML pages: the index of runs, a single run, and the comparison of two
// runs. The templates in assets/*.html refer to the exported fields and methods by name. The routes are in
// server.go.

//go:embed assets
var assets embed.FS

// ownStyle is the CSS for the list of runs and for a run's page. It is added to the style sheet of the reports.
//
//go:embed assets/serve.css
var ownStyle string

var pages = template.Must(template.New("").Funcs(template.FuncMap{
	"join":    func(texts []string) string { return strings.Join(texts, ", ") },
	"at":      func(t time.Time) string { return t.Local().Format("2006-01-02 15:04:05") },
	"runtime": cmdline.RuntimeName,
	"bytes":   textfmt.Bytes[int64],
	"path":    func(p string) string { return (&url.URL{Path: p}).EscapedPath() },
	"short":   func(text string) string { return textfmt.Abridge(text, 200) },
	"number":  textfmt.Number,
	"label":   func(state string) string { return cmp.Or(stateLabels[state], state) },
}).ParseFS(assets, "assets/*.html"))

// stateLabels maps values of Run.State to the names that pages display. (URLs use the values themselves.) A
// state that is not listed is displayed unchanged.
var stateLabels = map[string]string{Going: "running", Unfinished: "interrupted", Unjudged: "not checked"}

// serveError responds with a page that names the problem and suggests a remedy.
func serveError(w http.ResponseWriter, status int, title, advice string) {
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(status)
	render(w, "missing.html", struct{ Title, Advice string }{title, advice})
}

func render(w http.ResponseWriter, name string, data any) {
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	if err := pages.ExecuteTemplate(w, name, data); err != nil {
		panic(http.ErrAbortHandler) // the browser went away
	}
}

// runsPerPage is the number of runs on one page of the index.
const runsPerPage = 100

// filter selects runs for the index. An empty field matches every run.
type filter struct {
	Text, System, Workload, Fault, State string
}

func filterOf(q url.Values) filter {
	return filter{strings.ToLower(q.Get("q")), q.Get("system"), q.Get("workload"), q.Get("fault"), q.Get("state")}
}

func (f filter) matches(r Run) bool {
	fits := func(wanted, is string) bool { return wanted == "" || wanted == is }
	if !fits(f.System, r.Test.System) || !fits(f.Workload, r.Test.Workload) || !fits(f.State, r.State) {
		return false
	}
	if f.Fault != "" && !slices.Contains(r.Test.Nemesis, f.Fault) {
		return false
	}
	all := strings.ToLower(strings.Join([]string{r.Path, r.Test.Name, cmdline.RuntimeName(r.Test.Runtime), r.Test.Bug,
		r.Result.Checks.Summary, r.Result.Reason}, " "))
	return !slices.ContainsFunc(strings.Fields(f.Text), func(word string) bool { return !strings.Contains(all, word) })
}

type indexPage struct {
	Text          string
	Choices       []choice
	Campaigns     []string
	Runs          []Run
	All, Found    int
	Counts        map[string]int // matching runs, by state
	Before, After string         // addresses of the neighbouring pages
}

// choice is one drop-down list in the form that filters the index of runs.
type choice struct {
	Name, Chosen string
	All          []string
}

func (s *Store) serveIndex(w http.ResponseWriter, r *http.Request) {
	all, err := s.Runs()
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	query := r.URL.Query()
	wanted := filterOf(query)
	p := indexPage{Text: query.Get("q"), Campaigns: s.campaignNames(), All: len(all), Counts: map[string]int{}}
	var systems, workloads, kinds []string
	for _, run := range all {
		systems = append(systems, run.Test.System)
		workloads = append(workloads, run.Test.Workload)
		kinds = append(kinds, run.Test.Nemesis...)
		if wanted.matches(run) {
			p.Runs = append(p.Runs, run)
			p.Counts[run.State]++
		}
	}
	sortedUnique := func(names []string) []string { return slices.Compact(slices.Sorted(slices.Values(names))) }
	p.Choices = []choice{
		{"system", wanted.System, sortedUnique(systems)}, {"workload", wanted.Workload, sortedUnique(workloads)},
		{"fault", wanted.Fault, sortedUnique(kinds)}, {"state", wanted.State, States},
	}
	p.Found = len(p.Runs)
	number, _ := strconv.Atoi(query.Get("page")) // an invalid number selects the first page
	number = min(max(number, 1), max(1, (p.Found+runsPerPage-1)/runsPerPage))
	pageURL := func(n int) string {
		query.Set("page", strconv.Itoa(n))
		return "/?" + query.Encode()
	}
	if number > 1 {
		p.Before = pageURL(number - 1)
	}
	if number*runsPerPage < p.Found {
		p.After = pageURL(number + 1)
	}
	p.Runs = p.Runs[(number-1)*runsPerPage : min(number*runsPerPage, p.Found)]
	render(w, "index.html", p)
}

type runPage struct {
	Run
	Facts        []fact
	Files        []File
	Going        bool
	CheckCommand string // the command that checks the run, if it has no verdict yet
	Part         bool   // only the beginning of the history was counted
}

func (s *Store) serveRun(w http.ResponseWriter, r *http.Request, run Run) {
	p := runPage{Going: run.State == Going}
	if run.Result.Verdict == "" && !p.Going {
		all := false
		run.Result, all = s.countHistory(r.Context(), run)
		p.Part = !all
		p.CheckCommand = cmdline.Senkei("check", path.Join(s.root.Name(), run.Path)).String()
	}
	files, err := s.Files(run)
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	p.Run, p.Facts, p.Files = run, facts(run), files
	render(w, "run.html", p)
}

// HasReport reports whether the run has an HTML report.
func (p runPage) HasReport() bool {
	return slices.ContainsFunc(p.Files, func(f File) bool { return f.Name == "report.html" })
}

// fact is one row of the table that describes a run: a label and its value.
type fact struct{ Name, Value string }

// facts describes a run. It always returns the same rows in the same order, so that two runs can be
// compared by index.
func facts(r Run) []fact {
	t, result := r.Test, r.Result
	injected := ""
	if len(result.Faults) > 0 {
		injected = textfmt.FaultCounts(result.Faults)
	}
	counted := func(n int) string {
		if result.Verdict == "" && result.Counts.Total() == 0 {
			return "" // the history has not been counted yet
		}
		return textfmt.Number(n)
	}
	rate := ""
	if seconds := time.Duration(result.Duration).Seconds(); seconds > 0 {
		rate = fmt.Sprintf("%.0f ok/s", float64(result.Counts.OK)/seconds)
	}
	return []fact{
		{"state", cmp.Or(stateLabels[r.State], r.State)},
		{"verdict", result.Checks.Summary},
		{"system", t.System},
		{"runtime", cmdline.RuntimeName(t.Runtime)},
		{"workload", t.Workload},
		{"faults planned", strings.Join(t.Nemesis, ", ")},
		{"faults injected", injected},
		{"planted bug", t.Bug},
		{"nodes", strconv.Itoa(len(t.Nodes))},
		{"clients", strconv.Itoa(t.Clients)},
		{"time", time.Duration(t.Time).String()},
		{"seed", strconv.FormatUint(t.Seed, 10)},
		{"ok", counted(result.Counts.OK)},
		{"failed", counted(result.Counts.Failed)},
		{"unknown", counted(result.Counts.Unknown)},
		{"rate", rate},
		{"leader changes", counted(result.Leaders)},
		{"Senkei", t.Version},
		{"reproduce", cmp.Or(result.Replay, t.Replay)},
	}
}

type comparePage struct {
	A, B Run
	Rows []comparedFact
}

// Both returns the two compared runs, so that the template can range over them.
func (p comparePage) Both() []Run { return []Run{p.A, p.B} }

type comparedFact struct {
	Name, A, B string
	Differs    bool
}

func (s *Store) serveComparison(w http.ResponseWriter, r *http.Request) {
	var p comparePage
	names := append(r.URL.Query()["run"], "", "")
	a, errA := s.Run(names[0])
	b, errB := s.Run(names[1])
	if errA != nil || errB != nil {
		serveError(w, http.StatusNotFound, "Nothing to compare", "Choose two runs in the list, then press Compare.")
		return
	}
	p.A, p.B = a, b
	other := facts(p.B)
	for i, f := range facts(p.A) {
		if f.Value+other[i].Value != "" {
			p.Rows = append(p.Rows, comparedFact{f.Name, f.Value, other[i].Value, f.Value != other[i].Value})
		}
	}
	render(w, "compare.html", p)
}
