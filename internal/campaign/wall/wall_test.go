package wall

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"senkei/internal/campaign"
	"senkei/internal/dev/browsertest"
	"senkei/internal/dev/golden"
	"senkei/node/marks"
)

// attack runs a script and requests a file if it is ever rendered as HTML.
const attack = `</small></style><img src="http://senkei.invalid/x" onerror="window.hacked=1"><script>window.hacked=2</script>'"` + "\u202e\x1b"

// allMarksButFirst counts every coverage mark as reached, except the first.
var allMarksButFirst = func() map[string]uint64 {
	counts := map[string]uint64{}
	for _, m := range marks.All()[1:] {
		counts[m.String()] = 7
	}
	return counts
}()

// nightlyResult is the result of one night: a canary that was found or not, simulations with these findings,
// and a planted bug.
func nightlyResult(day int, canary bool, finders ...string) campaign.Result {
	at := time.Date(2026, 11, day, 3, 0, 0, 0, time.UTC)
	done := func(number int, part string, change func(*campaign.Done)) campaign.Done {
		d := campaign.Done{
			Facts: campaign.Facts{Number: number, Part: part, Runs: 1000, Marks: allMarksButFirst},
			Cost:  campaign.Cost{Began: at, CPU: time.Minute},
		}
		change(&d)
		return d
	}
	found := func(d *campaign.Done, finder string) {
		d.Failed, d.First = d.Failed+1, 30
		d.Findings = append(d.Findings, campaign.Finding{
			Finder: finder, Shape: "write, read; kill", Place: d.Part, Runs: 1,
			Text: "a read returned what was overwritten", Replay: "senkei replay 7",
			Plan: json.RawMessage(`{"seed":7,"text":"</pre><script>window.hacked=4</script>"}`),
		})
	}
	r := campaign.Result{Campaign: "nightly", ID: "0123456789abcdef", Version: "v1", Shards: 3}
	r.Done = []campaign.Done{
		done(1, "canary: swarm register with the bug lost-vote", func(d *campaign.Done) {
			if d.Canary, d.Bug = true, "lost-vote"; canary {
				found(d, "I3")
			}
		}),
		done(2, "swarm register", func(d *campaign.Done) {
			for _, finder := range finders {
				found(d, finder)
			}
		}),
		done(3, "swarm register with the bug fsync-after-ack", func(d *campaign.Done) {
			d.Bug = "fsync-after-ack"
			found(d, "I8")
		}),
	}
	return r
}

func render(t *testing.T, results ...campaign.Result) string {
	var page bytes.Buffer
	w := Wall{Results: results, Links: func(g campaign.Group) []Link {
		return []Link{{"Watch it", "#" + g.Name()}, {"A trap", "javascript:window.hacked=3"}}
	}}
	require.NoError(t, w.Write(&page))
	path := filepath.Join(t.TempDir(), "wall.html")
	require.NoError(t, os.WriteFile(path, page.Bytes(), 0o644))
	return path
}

func TestWallShowsFindingStatusAndCanary(t *testing.T) {
	path := render(t, nightlyResult(20, true, "linearizable", attack), nightlyResult(2, true, "I1"),
		nightlyResult(9, false, "linearizable"))
	browser := browsertest.Start(t)
	for _, width := range []int64{1400, 400} {
		p := browsertest.Open(t, browser, path, "main")
		p.Do(chromedp.EmulateViewport(width, 1000))
		text := func(selector string) string {
			return browsertest.Eval[string](p,
				`[...document.querySelectorAll("`+selector+`")].map(e => e.textContent.trim()).join(" ")`)
		}
		require.Equal(t, "✓ ✕ ✓", text(".beats li"), "the oldest first")
		require.Equal(t, "new known gone planted", text(".findings tbody .pill"))
		require.Equal(t, marks.All()[0].String(), text(".marks"))
		require.Contains(t, text("table th[scope=row]"), "fsync-after-ack")
		require.Equal(t, "2026-11-16 2026-11-09 2026-11-02", text(".weeks tbody td:first-child"),
			"weeks begin on Mondays")
		require.LessOrEqual(t, browsertest.Eval[float64](p, "document.documentElement.scrollWidth"), float64(width),
			"the page itself is not wider than the window")

		require.False(t, browsertest.Eval[bool](p, `document.querySelector(".findings details").open`))
		click := func(selector string) {
			browsertest.Eval[bool](p, `document.querySelector("`+selector+`").click() || true`)
		}
		click(".findings summary")
		p.Until(`document.querySelector(".findings details").open`)
		require.Equal(t, "senkei replay failure.json", text(".findings tr:first-child .replay"),
			"the sentence is about the plan, and not about the whole run of its seed")
		click(".findings details a")
		p.Until(`location.hash.length > 5`)
		click(".findings details p:nth-of-type(3) a")
		require.Equal(t, "undefined", browsertest.Eval[string](p, "typeof window.hacked"))
		require.Zero(t, browsertest.Eval[float64](p, `document.querySelectorAll("img, script").length`))
		p.Picture(fmt.Sprintf("wall-%d.png", width), chromedp.FullScreenshot(100))
	}
}

func TestEmptyWall(t *testing.T) {
	text, err := os.ReadFile(render(t))
	require.NoError(t, err)
	_, main, _ := strings.Cut(string(text), "<main>")
	golden.Says(t, main)
}
