package catalogue

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"senkei/harness/report"
	"senkei/internal/sim"
	"senkei/internal/sim/simrecord"
	"senkei/internal/sim/simulation"
	"senkei/workloads"
)

// story explains one bug in a paragraph. Page shows the story above the tables, with a picture of the run
// that triggers the bug.
type story struct {
	bug, title, text string
	last             time.Duration // how much time before the failure the picture shows; 0 shows the whole run
}

// stories lists the bugs that the catalogue's Markdown page explains in detail.
var stories = []story{
	{
		bug: "old-term-counted", title: "Figure 8: a majority has an entry, and it can still be lost",
		text: `A new leader finds an entry from an earlier term in its log, and replicates it. Once a majority has the entry,
it looks committed, but it is not. A server that led in between may have an entry with a later term at the same index.
That server can still win the next election, because its last term is higher, and it then overwrites the entry
everywhere. So a leader counts replicas only for entries of its own term. Committing one of those commits all entries
before it. In the picture, the leader of term 3 wrongly commits entry 2, from term 2, on its own.`,
	},
	{
		bug: "change-before-own-term", title: "The membership bug of 2015",
		text: `Servers join and leave one at a time, so that the old and new majorities always share a server. For a year,
that was thought to be enough. But a leader can append a change and lose its leadership before replicating it. The next
leader appends a different change. If the first leader is then re-elected, it continues with its own change. The two
configurations now differ by two servers, so their majorities need not overlap. The fix is that a leader starts no
change until it has committed an entry of its own term. By then, every change from an earlier term is either committed
or overwritten. In the picture, the leader sends a change, entry 3, while its first entry, 2, is uncommitted.`,
	},
	{
		bug: "vote-forgotten-on-restart", title: "A lost vote", last: 700 * time.Millisecond,
		text: `A server votes, restarts, and forgets its vote. It can then vote for another candidate in the same term, so
two leaders can each win a majority. This is easy to miss in tests. If the vote is written but not synced, as in
` + "`term-and-vote-not-synced`" + `, it survives a kill, and only a power loss erases it. In the picture, a
candidate votes for itself, loses power, and then votes for another candidate in the same term.`,
	},
}

// drawPicture reruns the failing plan p with tracing, and stores a drawing of the trace in Result.Picture. It
// does nothing unless the bug is listed in stories, because the catalogue shows pictures only for those
// bugs.
func (m *measurement) drawPicture(p simulation.Plan, w workloads.Workload) {
	i := slices.IndexFunc(stories, func(s story) bool { return s.bug == m.Bug })
	if i < 0 {
		return
	}
	options := m.options
	options.Trace = &sim.Trace{}
	t := simrecord.Of(p, simulation.Run(p, w, options), options.Trace).Trace
	if last := stories[i].last; last > 0 {
		t.From = max(t.From, t.To-last)
	}
	m.result.Picture = report.Drawing(p.Nodes, t)
}

// renderStories returns the Markdown for the bugs listed in stories: a heading, a paragraph and a picture
// for each. It skips a bug whose result has no picture. The picture files are expected in folder.
func renderStories(results map[string]Result, folder string) string {
	var out strings.Builder
	for _, s := range stories {
		if results[s.bug].Picture == "" {
			continue
		}
		fmt.Fprintf(&out, "\n## %s\n\n%s\n\n![%s](%s/%s.svg)\n",
			s.title, strings.TrimSpace(s.text), s.title, folder, s.bug)
	}
	return out.String()
}
