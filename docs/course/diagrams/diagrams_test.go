// Package diagrams holds the course's pictures of histories, and tests that all diagrams of the course are true. Each
// picture is drawn from the file of the same name in ../histories. To draw them anew, run:
//
//	go test ./docs/course/diagrams -update
package diagrams

import (
	"encoding/json"
	"flag"
	"fmt"
	"html"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/consistency"
	"senkei/history"
)

var update = flag.Bool("update", false, "draw the pictures anew")

func read(t *testing.T, path string) string {
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(text)
}

func TestEveryHistoryIsDrawnInBothLanguages(t *testing.T) {
	paths, err := filepath.Glob("../histories/*.jsonl")
	require.NoError(t, err)
	require.NotEmpty(t, paths)

	for _, path := range paths {
		name := strings.TrimSuffix(filepath.Base(path), ".jsonl")
		t.Run(name, func(t *testing.T) {
			picture := draw(layOut(t, read(t, path)))
			if *update {
				require.NoError(t, os.WriteFile(name+".svg", []byte(picture), 0o644))
			}
			require.Equal(t, picture, read(t, name+".svg"), "if the history has changed, run the test with -update")

			// The picture stands right above the command that checks its history.
			shown := regexp.MustCompile(`diagrams/` + name + `\.svg\)\n\n` + "```" + `sh.*\n.*/` + name + `\.jsonl\n`)
			for _, page := range []string{"../2-consistency.md", "../ja/2-consistency.md"} {
				require.True(t, shown.MatchString(read(t, page)), "%s does not show the picture", page)
			}
		})
	}
}

func TestBarsOverlapOnlyIfTheirOperationsDo(t *testing.T) {
	bars := layOut(t, read(t, "../histories/1-linearizable.jsonl"))
	write, firstRead, secondRead := bars[0], bars[1], bars[2]
	require.IsIncreasing(t,
		[]int{write.left, firstRead.left, firstRead.right, secondRead.left, write.right, secondRead.right})
}

// Where the page speaks of the session guarantees, the marked reads are exactly those that break one.
func TestStaleReadsAreThoseThatBreakASessionGuarantee(t *testing.T) {
	paths, err := filepath.Glob("../histories/[4-8]-*.jsonl")
	require.NoError(t, err)
	require.NotEmpty(t, paths)

	for _, path := range paths {
		bars := layOut(t, read(t, path))
		whole, err := history.ReadFile(path)
		require.NoError(t, err)

		// Judge each operation together with all that are not marked.
		for judged, b := range bars {
			h := whole
			h.Ops = nil
			for i, op := range whole.Ops {
				if i == judged || !bars[i].isStale(bars) {
					h.Ops = append(h.Ops, op)
				}
			}
			verdict := consistency.Sessions().Check(t.Context(), h, checker.Limits{})
			require.Equal(t, b.isStale(bars), verdict.Status == checker.Invalid, "%s: %+v", path, b)
		}
	}
}

var (
	mermaidBlock = regexp.MustCompile("(?s)```mermaid\n(.*?)```")
	// serverArrow and serverNote match the lines of a sequence diagram that quote a script. A number in parentheses
	// names a step of the page's list.
	serverArrow = regexp.MustCompile(`^(n\d)-?->>(n\d): (?:\(.*?\) )?(.*)`)
	serverNote  = regexp.MustCompile(`^Note over (n\d): (?:\(.*?\) )?((?:persists|commits|applies|became) .*)`)
)

// The Japanese page needs no test here, because its code blocks must equal the English ones.
func TestSequenceDiagramsFollowTheirScripts(t *testing.T) {
	scripts := []string{"election_majority", "replication_commit"}
	diagrams := mermaidBlock.FindAllStringSubmatch(read(t, "../3-raft.md"), -1)
	require.Len(t, diagrams, len(scripts))

	for i, script := range scripts {
		var quotes []string
		for line := range strings.Lines(diagrams[i][1]) {
			line = strings.TrimSpace(line)
			if m := serverArrow.FindStringSubmatch(line); m != nil {
				quotes = append(quotes, m[1]+"->"+m[2]+" "+m[3])
			}
			if m := serverNote.FindStringSubmatch(line); m != nil {
				quotes = append(quotes, m[1]+" "+m[2])
			}
		}
		require.NotEmpty(t, quotes, script)

		rest := read(t, "../../../node/raft/testdata/"+script+".txt")
		for _, quote := range quotes {
			var found bool
			_, rest, found = strings.Cut(rest, quote)
			require.True(t, found, "%s does not go on with %q", script, quote)
		}
	}
}

// The measures of a picture, in pixels.
const (
	margin     = 12
	namesWidth = 84 // of the column that names the processes
	laneHeight = 48
	barHeight  = 38
	charWidth  = 8
	gap        = 8  // between an operation and the next
	overlap    = 32 // between two events while an operation is open, so that overlaps are easy to see
)

// bar is one operation in a picture.
type bar struct {
	process       int // counts from 1
	f, key, value string
	left, right   int
}

func (b bar) label() string { return b.key + "=" + b.value }

// isStale reports whether b is a read that misses a newer write, although that write ended before b began. A write is
// newer if it began after the write that b saw had ended. No history writes a value twice.
func (b bar) isStale(all []bar) bool {
	if b.f != "read" {
		return false
	}

	seenEnd := 0 // stays 0 for a read that found nothing
	for _, w := range all {
		if w.f == "write" && w.label() == b.label() {
			seenEnd = w.right
		}
	}
	return slices.ContainsFunc(all, func(w bar) bool {
		return w.f == "write" && w.key == b.key && seenEnd < w.left && w.right < b.left
	})
}

// staleTitle replaces the word "read" in a stale read, so that the mark does not depend on colour.
const staleTitle = "✗ read"

// layOut returns the operations of a history. Each event lies to the right of the one before it, so two bars overlap
// exactly if their operations do.
func layOut(t *testing.T, lines string) []bar {
	var bars []bar
	open := map[int]int{} // the index of each process's unfinished bar
	x := margin + namesWidth

	for line := range strings.Lines(lines) {
		var event struct {
			Process      int
			Type, F, Key string
			Value        json.RawMessage
		}
		require.NoError(t, json.Unmarshal([]byte(line), &event))

		if len(open) > 0 {
			x += overlap
		} else {
			x += gap
		}
		if event.Type == "invoke" {
			open[event.Process] = len(bars)
			bars = append(bars, bar{process: event.Process, f: event.F, left: x})
			continue
		}

		require.Equal(t, "ok", event.Type, "only completed operations can be drawn")
		b := &bars[open[event.Process]]
		b.key, b.value = event.Key, string(event.Value)
		chars := max(len(b.f), len(b.label()))
		if b.isStale(bars) {
			chars = max(chars, utf8.RuneCountInString(staleTitle))
		}
		x = max(x, b.left+charWidth*chars+gap)
		b.right = x
		delete(open, event.Process)
	}
	return bars
}

// draw returns an SVG picture with one lane for each process. The picture has a background of its own, so that it is
// legible on light and dark pages.
func draw(bars []bar) string {
	lanes := slices.MaxFunc(bars, func(a, b bar) int { return a.process - b.process }).process
	end := slices.MaxFunc(bars, func(a, b bar) int { return a.right - b.right }).right + gap
	middle := func(process int) int { return margin + process*laneHeight - laneHeight/2 }
	axis := middle(lanes) + laneHeight - gap

	var svg strings.Builder
	add := func(format string, args ...any) { fmt.Fprintf(&svg, format+"\n", args...) }
	add(`<svg xmlns="http://www.w3.org/2000/svg" width="%[1]d" height="%[2]d" viewBox="0 0 %[1]d %[2]d"`+
		` font-family="Menlo, Consolas, monospace" font-size="13" fill="#1f2328">`, end+margin, axis+margin+gap)
	add(`<rect width="100%%" height="100%%" rx="6" fill="#f6f8fa"/>`)

	for process := 1; process <= lanes; process++ {
		add(`<text x="%d" y="%d">process %d</text>`, margin, middle(process)+4, process)
		add(`<path d="M%d %dH%d" stroke="#d0d7de"/>`, margin+namesWidth, middle(process), end)
	}
	add(`<text x="%d" y="%d" fill="#59636e">real time</text>`, margin, axis+4)
	add(`<path d="M%d %dH%dm-7 -4l7 4l-7 4" fill="none" stroke="#59636e"/>`, margin+namesWidth, axis, end)

	for _, b := range bars {
		title, style := b.f, `fill="#ffffff" stroke="#59636e"`
		switch {
		case b.f == "write":
			style = `fill="#b6e3ff" stroke="#59636e"`
		case b.isStale(bars):
			title, style = staleTitle, `fill="#ffebe9" stroke="#cf222e" stroke-width="3"`
		}

		center, y := (b.left+b.right)/2, middle(b.process)
		add(`<rect x="%d" y="%d" width="%d" height="%d" rx="4" %s/>`,
			b.left, y-barHeight/2, b.right-b.left, barHeight, style)
		add(`<text x="%d" y="%d" text-anchor="middle">%s</text>`, center, y-3, title)
		add(`<text x="%d" y="%d" text-anchor="middle" font-weight="bold">%s</text>`,
			center, y+12, html.EscapeString(b.label()))
	}
	add(`</svg>`)
	return svg.String()
}
