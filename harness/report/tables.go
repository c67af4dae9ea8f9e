package report

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"senkei/checker/violation"
	"senkei/history"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/textfmt"
)

// This file builds the page's plain tables: the run's parameters, and the counts and latencies of its
// operations. It also defines the rows of the tables of faults and leaders.

// Limits on the rows of each list on the page.
const (
	maxNotes   = 50
	maxFaults  = 1000
	maxKinds   = 12
	maxLeaders = 1000
	maxNodes   = 100
	maxFuncs   = 50
)

type faultRow struct{ Kind, What, From, To, Lasted string }

type leaderRow struct {
	At, Node string
	Term     uint64
}

// countRow is a row in the table of operation counts. A row covers one operation type, such as reads. The row
// with the Sum field set holds the totals over all types.
type countRow struct {
	Func, OK, Refused, Failed, Unknown, Total string
	P50, P99, Max                             string // latency of acknowledged operations
	Sum                                       bool
}

type tally struct {
	ok, refused, failed, unknown int
	latency                      latencies
}

func (t *tally) add(op *history.Op) {
	switch op.Outcome {
	case history.OK:
		t.ok++
		t.latency.add(max(op.End-op.Start, 0).Microseconds())
		if op.In.F == history.CAS && !op.Out.Swapped {
			t.refused++
		}
	case history.Failed:
		t.failed++
	default:
		t.unknown++
	}
}

func (t *tally) row(name string) countRow {
	row := countRow{
		Func: name, OK: textfmt.Number(t.ok), Failed: textfmt.Number(t.failed), Unknown: textfmt.Number(t.unknown),
		Total: textfmt.Number(t.ok + t.failed + t.unknown), P50: "–", P99: "–", Max: "–",
	}
	if t.refused > 0 {
		row.Refused = fmt.Sprintf("%s refused", textfmt.Number(t.refused))
	}
	if t.latency.max > 0 {
		row.P50, row.P99, row.Max = latency(t.latency.quantile(50)), latency(t.latency.quantile(99)), latency(t.latency.max)
	}
	return row
}

// describeRun fills in the summary line below the title, and the table of parameters.
func (p *page) describeRun(r Report, sum totals) {
	nodes := make([]string, len(r.Nodes))
	for i, n := range r.Nodes {
		nodes[i] = string(n)
	}
	seed := textIf(r.Seed != 0, fmt.Sprint(r.Seed))
	lasted := textIf(r.length() > 0, elapsed(r.length()))
	showKeys := sum.keys > 0 || sum.operations == 0
	p.Subject = facts(nameRunes,
		fact{"system", r.System},
		fact{"bug", r.Bug},
		fact{"runtime", cmdline.RuntimeName(r.Runtime)},
		fact{"workload", r.Workload},
		fact{"", textIf(len(r.Nodes) > 0, textfmt.Count(len(r.Nodes), "node"))},
		fact{"", textIf(r.Clients > 0, textfmt.Count(r.Clients, "client"))},
		fact{"", textfmt.Count(sum.operations, "operation")},
		fact{"", textIf(showKeys, textfmt.Count(sum.keys, "key"))},
		fact{"", textfmt.Count(len(r.History.Faults), "fault")},
		fact{"", lasted},
		fact{"seed", seed})
	p.Facts = facts(sentenceRunes,
		fact{"System", strings.TrimSpace(r.System + " " + r.Store)},
		fact{"Senkei", r.Version},
		fact{"Planted bug", r.Bug},
		fact{"Node flags", strings.Join(clipAll(r.NodeArgs, nameRunes, maxNotes), " ")},
		fact{"Runtime", cmdline.RuntimeName(r.Runtime)},
		fact{"Workload", r.Workload},
		fact{"Faults planned", strings.Join(clipAll(r.Nemesis, nameRunes, maxNotes), ", ")},
		fact{"Nodes", strings.Join(clipAll(nodes, nameRunes, maxNodes), ", ")},
		fact{"Clients", textIf(r.Clients > 0, textfmt.Number(r.Clients))},
		fact{"Seed", seed},
		fact{"Started", textIf(!r.Started.IsZero(), r.Started.UTC().Format("2006-01-02 15:04:05 UTC"))},
		fact{"Duration", lasted},
		fact{"Operations", textfmt.Number(sum.operations) + textIf(showKeys, " on "+textfmt.Count(sum.keys, "key"))},
		fact{
			"Leader changes",
			textIf(len(r.History.Leaders) > 0, textfmt.Number(violation.LeaderChanges(r.History.Leaders))),
		},
		fact{"Snapshots installed", textIf(r.Snapshots > 0, textfmt.Number(r.Snapshots))},
		fact{"Membership changes", textIf(r.MembershipChanges > 0, textfmt.Number(r.MembershipChanges))})
}

// length returns how long the run lasted. A simulation goes on after the last event of its history, and may fail then.
func (r Report) length() time.Duration {
	if r.traits().InProcess && r.Facts != nil && r.Facts.Window != nil {
		return max(r.Duration, r.Facts.Window.To)
	}
	return r.Duration
}

// textIf returns text if the condition is true, and "" otherwise.
func textIf(is bool, text string) string {
	if !is {
		return ""
	}
	return text
}

// facts prepares labelled texts for display. It truncates each text to the given number of runes, and drops
// the entries whose text is empty.
func facts(runes int, all ...fact) []fact {
	for i := range all {
		all[i].Text = clip(all[i].Text, runes)
	}
	return slices.DeleteFunc(all, func(f fact) bool { return f.Text == "" })
}
