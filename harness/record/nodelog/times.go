package nodelog

import (
	"context"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"senkei/harness/record/rundir"
	"senkei/history"
	"senkei/internal/base/logline"
)

// This file gives each log line a time on the run's clock. A line's own timestamp may be missing, coarse or skewed by a
// fault. So a live run also notes when each log grew.

// mark is a line of log-times.jsonl: a log had reached a size by a time.
type mark struct {
	Log  history.NodeID `json:"log"` // the file's name without .log
	Size int64          `json:"size"`
	At   time.Duration  `json:"time"`
}

const (
	markInterval  = 20 * time.Millisecond
	marksBytesMax = 32 << 20
	// stampedBytesMax is how far into a log its timestamps refine the marks. Parsing those of a flood would take minutes.
	stampedBytesMax = 16 << 20
)

// Marker writes log-times.jsonl. It ignores errors, because the lines' own timestamps can stand in.
type Marker struct {
	log     rundir.Log
	cancel  func()
	watcher sync.WaitGroup
}

// StartMarker begins to watch the logs in dir. now reads the run's clock.
func StartMarker(dir rundir.Dir, now func() time.Duration) *Marker {
	ctx, cancel := context.WithCancel(context.Background())
	m := &Marker{cancel: cancel}
	m.log, _ = rundir.CreateLog(dir.LogTimes(), marksBytesMax)
	m.watcher.Go(func() {
		sizes := map[string]int64{}
		for ; ctx.Err() == nil; time.Sleep(markInterval) {
			files, _ := os.ReadDir(dir.NodeLogs())
			for _, file := range files {
				name, isLog := strings.CutSuffix(file.Name(), ".log")
				info, err := file.Info()
				if isLog && err == nil && info.Size() != sizes[name] {
					sizes[name] = info.Size()
					m.Mark(history.NodeID(name), info.Size(), now())
				}
			}
		}
	})
	return m
}

// Stop ends the watching. From then on, the caller may call Mark.
func (m *Marker) Stop() {
	m.cancel()
	m.watcher.Wait()
}

// Mark notes that a log had the given size at the given time.
func (m *Marker) Mark(log history.NodeID, size int64, at time.Duration) {
	_ = m.log.Append(mark{log, size, at})
}

// Close stops m, and closes its file.
func (m *Marker) Close() {
	m.Stop()
	_ = m.log.Close()
}

// Logs reads the logs of a finished run.
type Logs struct {
	Dir   rundir.Dir
	Nodes []history.NodeID
	Run   Interval
	Began time.Time // when the run's clock read zero
}

// Line is a line of a log.
type Line struct {
	At         time.Duration
	Source     history.NodeID // the node, or one of its programs, as in "n1-etcd"
	Number     int            // in the log of Source
	isMeasured bool           // At is Senkei's own observation, and not just the log's word
	raw        string
	mask       func(string) string
}

// Text returns the line masked, shortened and without colour codes.
func (l Line) Text() string { return clean(l.mask, l.raw, longRunesMax) }

// clientHost is the name under which a merged log has the lines of client programs.
const clientHost = "client"

// Each calls do for each line whose time is known, until ctx ends. It skips the logs that it cannot read.
func (l Logs) Each(ctx context.Context, do func(Line)) {
	mask := l.Dir.Masker()
	numbers := map[history.NodeID]int{}
	err := eachLineOf(l.Dir.MergedLog(), func(line string, _ int64) bool {
		stamp, rest, _ := strings.Cut(strings.TrimLeft(line, " "), " ")
		name, text, _ := strings.Cut(rest, "  ")
		node := history.NodeID(name)
		if node == clientHost && !slices.Contains(l.Nodes, node) {
			return ctx.Err() == nil
		}

		numbers[node]++
		if at, err := time.ParseDuration(stamp); err == nil {
			do(Line{at, node, numbers[node], true, text, mask})
		}
		return ctx.Err() == nil
	})
	if err == nil || l.Began.IsZero() {
		return
	}
	marks := l.readMarks()
	for _, source := range slices.Sorted(maps.Keys(marks)) {
		clock := lineClock{Logs: l, marks: marks[source]}
		_ = eachLineOf(l.Dir.NodeLog(source), func(text string, offset int64) bool {
			numbers[source]++
			if clock.advance(text, offset) {
				do(Line{clock.at, source, numbers[source], len(clock.marks) > 0, text, mask})
			}
			return ctx.Err() == nil
		})
	}
}

// readMarks returns an entry for each log to read.
func (l Logs) readMarks() map[history.NodeID][]mark {
	all, _ := rundir.ReadFile(l.Dir.LogTimes(), rundir.DecodeLines[mark]) // earlier releases wrote none
	marks := map[history.NodeID][]mark{}
	for _, m := range all {
		if !filepath.IsLocal(string(m.Log)) {
			continue
		}

		// If a log has shrunk, it was trimmed, and other lines have taken the place of those that were marked.
		earlier := marks[m.Log]
		if len(earlier) > 0 && m.Size < earlier[len(earlier)-1].Size {
			kept := slices.IndexFunc(earlier, func(e mark) bool { return e.Size > min(m.Size, TrimmedFrom) })
			earlier = append(earlier[:kept], mark{m.Log, min(m.Size, TrimmedFrom), earlier[kept].At})
		}
		marks[m.Log] = append(earlier, m)
	}
	sources := slices.Collect(maps.Keys(marks))
	for _, n := range l.Nodes {
		if !slices.ContainsFunc(sources, func(source history.NodeID) bool { return l.nodeOf(source) == n }) {
			marks[n] = nil
		}
	}
	return marks
}

// nodeOf returns the node to which a log belongs.
func (l Logs) nodeOf(source history.NodeID) (node history.NodeID) {
	for _, n := range l.Nodes {
		if strings.HasPrefix(string(source+"-"), string(n+"-")) && len(n) > len(node) {
			node = n
		}
	}
	return node
}

// lineClock follows the time through the lines of one log.
type lineClock struct {
	Logs
	marks     []mark // those not yet passed
	hasPassed bool   // the first mark, which covers the whole start of the cluster
	at        time.Duration
	known     bool
}

// advance moves on to a line, and reports whether its time is known. The line's own timestamp counts if it agrees with
// the marks. A line with neither has the time of the line before.
func (c *lineClock) advance(line string, offset int64) bool {
	for len(c.marks) > 0 && c.marks[0].Size <= offset {
		c.marks = c.marks[1:]
		c.hasPassed = true
	}
	var stamp time.Time
	isStamped := false
	if offset < stampedBytesMax || len(c.marks) == 0 {
		stamp, isStamped = parseTimestamp(line, c.Run)
	}
	at := stamp.Sub(c.Began)
	if len(c.marks) == 0 && !isStamped {
		return c.known
	}
	if len(c.marks) > 0 {
		seen := c.marks[0].At
		agrees := func(t time.Duration) bool { return t <= seen && (t > seen-3*markInterval || !c.hasPassed && t < 0) }
		if !isStamped || !agrees(at) {
			at = seen
		}
		if c.known && c.at <= seen { // otherwise the log of the node's next program has begun
			at = max(at, c.at)
		}
	}
	c.at = at
	c.known = true
	return true
}

// FirstMatch returns the time of a node's first line that matches a pattern in wanted and none in allowed, or 0.
func (l Logs) FirstMatch(ctx context.Context, n history.NodeID, wanted, allowed Patterns) (at time.Duration) {
	l.Each(ctx, func(line Line) {
		if at == 0 && line.isMeasured && l.nodeOf(line.Source) == n && wanted.Match(line.raw) && !allowed.Match(line.raw) {
			at = line.At
		}
	})
	return at
}

// Quotation is the start of a line in the log of a node.
type Quotation struct {
	Node  history.NodeID
	Start string
}

// Occurrences holds the times at which a node first and last logged a line.
type Occurrences struct{ First, Last time.Duration }

// Date returns when the quoted lines were logged. It leaves out those whose time Senkei did not measure.
func (l Logs) Date(ctx context.Context, quotations []Quotation) map[Quotation]Occurrences {
	found := map[Quotation]Occurrences{}
	l.Each(ctx, func(line Line) {
		text := logline.Plain(line.raw)
		for _, q := range quotations {
			if !line.isMeasured || q.Start == "" || !strings.Contains(text, q.Start) || l.nodeOf(line.Source) != q.Node {
				continue
			}

			o, isRepeated := found[q]
			if !isRepeated {
				o.First = line.At
			}
			o.Last = line.At
			found[q] = o
		}
	})
	return found
}
