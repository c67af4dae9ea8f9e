// The race detector cannot observe code in a browser, so race builds skip the browser driver.

//go:build !race

package page

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"

	"senkei/internal/course/play"
	"senkei/internal/dev/browsertest"
	"senkei/internal/dev/testlevel"
	"senkei/internal/sim/simulation"
	"senkei/node/bugs"
)

const staleReads = "stale-leader-local-read"

// writePage builds the player with a bug, and returns the path of its page.
func writePage(t *testing.T) string {
	root, err := bugs.FindRoot(".")
	require.NoError(t, err)
	program, err := compile(t.Context(), root, staleReads)
	require.NoError(t, err)
	text, err := assemble(program, []Bug{
		{Name: staleReads, Wrong: "A leader answers reads at once.", Schedule: "Cut it off."},
	}, []History{{Name: "sequential", Text: sequential}})
	require.NoError(t, err)
	path := filepath.Join(t.ArtifactDir(), "play.html")
	require.NoError(t, os.WriteFile(path, text, 0o644))
	return path
}

// tab is the player in a browser.
type tab struct {
	*browsertest.Tab
	t *testing.T
}

func openTab(t *testing.T, browser context.Context, path string) *tab {
	p := &tab{browsertest.Open(t, browser, path, "main"), t}
	p.Until(`document.documentElement.classList.contains("ready")`)
	return p
}

func eval[T any](p *tab, expression string) T {
	p.t.Helper()
	return browsertest.Eval[T](p.Tab, expression)
}

func command[P, R any](p *tab, c cdp.Command[P, R], params P) {
	p.t.Helper()
	browsertest.Command(p.Tab, c, params)
}

// press sends key presses to the page.
func (t *tab) press(keys string) { t.Do(chromedp.KeyEvent(keys)) }

// runs advances virtual time until a condition on the frame f holds, independently of real time.
func (t *tab) runs(condition string) {
	t.t.Helper()
	require.True(t.t, eval[bool](t, fmt.Sprintf(`(() => {
		const holds = (f) => %s;
		for (let i = 0; i < 1000 && !holds(player.frame); i++) {
			player.calls.run(player.frame.now + 20e3);
			player.look();
		}
		return holds(player.frame);
	})()`, condition)), condition)
}

// leader returns the digit of the node that leads in the highest term.
func (t *tab) leader() string {
	return eval[string](t,
		`player.frame.servers.filter((s) => s.state === "leader").sort((a, b) => b.term - a.term)[0].node.slice(1)`)
}

func TestThePlayerInTheBrowser(t *testing.T) {
	testlevel.Slow(t, testlevel.Browser)
	path := writePage(t)
	browser := browsertest.Start(t)
	for _, c := range []struct {
		name string
		test func(t *testing.T, p *tab)
	}{
		{"elects, writes, loses its leader, writes and heals, by keys alone", losesItsLeader},
		{"goes back and forth, and a link leads to the same", goesBack},
		{"finds a stale read and tells of it", findsAStaleRead},
		{"opens a failure that senkei sim found and shrank", opensAFailure},
		{"says what a history promises that one drags into another", checksEditedHistory},
		{"draws every frame, and advances it by the chosen speed", keepsTime},
		{"leads through the tour", leadsThroughTheTour},
		{"shows the logs beside the picture", showsLogsBeside},
		{"fits a phone", fitsAPhone},
	} {
		t.Run(c.name, func(t *testing.T) { c.test(t, openTab(t, browser, path)) })
	}
}

const (
	anyLeader = `f.servers.some((s) => s.state === "leader")`
	hash      = `[player.frame.now, player.frame.hash].join()`
)

func losesItsLeader(t *testing.T, p *tab) {
	p.runs(anyLeader)
	first := p.leader()
	p.press(first + "w")
	p.runs(`f.ops.length === 1 && f.ops[0].state === "ok"`)
	p.press("k")
	p.runs(anyLeader)
	second := p.leader()
	require.NotEqual(t, first, second)
	p.press(second + "w")
	p.runs(`f.ops.length === 2 && f.ops[1].state === "ok"`)
	p.press(first + "k")
	p.runs(`f.servers.every((s) => s.applied >= 4 && s.items[0] === "x = 2")`)
	require.Contains(t, eval[string](p, `document.getElementById("holds").textContent`),
		"the history of 2 operations is linearizable")
	p.Picture("healed.png", chromedp.FullScreenshot(100))
}

func goesBack(t *testing.T, p *tab) {
	p.runs(anyLeader)
	p.press(p.leader() + "w")
	p.runs(`f.ops[0].state === "ok"`)
	p.press(kb.ArrowRight)
	before := eval[string](p, hash)
	p.press(kb.ArrowRight)
	require.NotEqual(t, before, eval[string](p, hash))
	p.press(kb.ArrowLeft)
	require.Equal(t, before, eval[string](p, hash))

	link := eval[string](p, "location.hash")
	p.press(kb.Home)
	require.NotEqual(t, before, eval[string](p, hash))
	p.Do(chromedp.Evaluate[chromedp.Void](fmt.Sprintf("location.hash = %q", link)))
	p.Until(fmt.Sprintf(`%s === %q`, hash, before))
}

// findsAStaleRead isolates the leader, writes through its successor, and reads from the old leader.
func findsAStaleRead(t *testing.T, p *tab) {
	p.runs(anyLeader)
	old := p.leader()
	p.press(old + "w")
	p.runs(`f.ops[0].state === "ok"`)
	p.press("i")
	p.runs(`f.servers.filter((s) => s.state === "leader").length === 2`)
	p.press(p.leader() + "w")
	p.runs(`f.ops[1].state === "ok"`)
	p.press(old + "r")
	p.runs(`f.ops[2].state === "ok"`)
	said := eval[string](p, `document.getElementById("violation").textContent`)
	require.Contains(t, said, "Not linearizable: what clients saw of x")
	require.Contains(t, said, "read → 1")
	require.Equal(t, 3, eval[int](p, `document.querySelectorAll("#violation li").length`), said)
	require.Contains(t, eval[string](p, `document.getElementById("broken").textContent`), "fresh reads")
	p.Picture("stale.png", chromedp.FullScreenshot(100))
	command(p, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
		Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: "dark"}},
	})
	p.Picture("stale-dark.png", chromedp.FullScreenshot(100))
}

func opensAFailure(t *testing.T, p *tab) {
	file, err := os.Open("testdata/stale-read.json")
	require.NoError(t, err)
	defer file.Close()
	failure, err := simulation.ReadFailure(file)
	require.NoError(t, err)
	link, err := play.Pack(play.Saved{Bug: failure.Bug, Plan: failure.Plan})
	require.NoError(t, err)
	p.Do(chromedp.Evaluate[chromedp.Void](fmt.Sprintf(`location.hash = "#bug=%s&s=%s"`, failure.Bug, link)))
	p.Until("player.frame.ends > 0")
	require.Contains(t, eval[string](p, `document.getElementById("bugnote").textContent`), staleReads)
	require.True(t, eval[bool](p, `document.getElementById("bughint").hidden`))
	p.runs(`document.getElementById("violation") !== null`)
	require.Contains(t, eval[string](p, `document.getElementById("violation").textContent`), "read → ")
	p.runs(`f.over !== undefined`)
	require.Contains(t, eval[string](p, "player.frame.over"), "fresh reads",
		"the invariants, which the plan was shrunk without, see it first")
}

const sequential = `{"process":1,"type":"invoke","f":"write","key":"x","value":1}
{"process":1,"type":"ok","f":"write","key":"x","value":1}
{"process":2,"type":"invoke","f":"read","key":"x","value":null}
{"process":2,"type":"ok","f":"read","key":"x","value":null}`

// checksEditedHistory edits a history: it moves a stale read so that it overlaps the write.
func checksEditedHistory(t *testing.T, p *tab) {
	p.Do(chromedp.Evaluate[chromedp.Void](
		`(() => { const h = document.getElementById("histories"); h.open = true; h.scrollIntoView(); })()`))
	verdicts := `[...document.querySelectorAll("#promises tr")].slice(0, 2).map((r) => r.children[1].className).join()`
	p.Until(verdicts + ` === "invalid,valid"`)
	p.Picture("histories.png", chromedp.FullScreenshot(100))
	box := eval[[]float64](p, `(() => {
		const r = document.querySelectorAll("#line .op")[1].getBoundingClientRect();
		return [r.x + r.width / 2, r.y + r.height / 2, document.querySelectorAll("#line .op")[0].getBoundingClientRect().x];
	})()`)
	p.Do(chromedp.DragAndDropXY(box[0], box[1], box[2], box[1]))
	require.Equal(t, "valid,valid", eval[string](p, verdicts))
	p.press(kb.ArrowDown)
	require.Contains(t, eval[string](p, `document.querySelector("#line .chosen").getAttribute("aria-label")`),
		"process 3")
}

// fakeClock replaces the browser's clock and its animation frames. Real time then passes only in playFrame(ms), which
// plays the frame that was requested, so many milliseconds after the last. It returns the virtual milliseconds that the
// frame has drawn. Each call that advances the simulation takes 2 ms.
const fakeClock = `(() => {
	let now = Math.ceil(performance.now()), requested = [];
	performance.now = () => now;
	window.requestAnimationFrame = (callback) => requested.push(callback);

	const run = player.calls.run;
	player.calls.run = (until) => { now += 2; return run(until); };

	const drawn = () => Math.round(1000 * parseFloat(document.getElementById("clock").textContent));
	let lastFrame = now;
	window.playFrame = (ms) => {
		const before = drawn();
		now = lastFrame += ms;
		for (const callback of requested.splice(0)) callback(now);
		return drawn() - before;
	};
})()`

func keepsTime(t *testing.T, p *tab) {
	p.runs(anyLeader)
	p.Do(chromedp.Evaluate[chromedp.Void](fakeClock))
	playFrame := func(speed string, after int) int {
		return eval[int](p, fmt.Sprintf(`(() => {
			const s = document.getElementById("speed");
			s.value = %q;
			s.dispatchEvent(new Event("change"));
			return playFrame(%d);
		})()`, speed, after))
	}
	toggle := chromedp.Evaluate[chromedp.Void](`document.getElementById("run").click()`)

	p.Do(toggle)
	require.Equal(t, 20, playFrame("1", 20))
	require.Equal(t, 30, playFrame("1", 30))
	require.Equal(t, 2, playFrame("0.1", 20))
	require.Equal(t, 400, playFrame("20", 20))
	require.Equal(t, 100, playFrame("1", 5000), "time does not leap after the tab was hidden")
	require.Equal(t, 600, playFrame("Infinity", 20), "six slices of 100 ms begin within the frame's 11 ms")

	p.Do(toggle)
	require.Zero(t, playFrame("1", 20))
}

func leadsThroughTheTour(t *testing.T, p *tab) {
	step := func(want string) {
		t.Helper()
		require.Equal(t, want, eval[string](p, `document.getElementById("tour-step").textContent`))
	}
	answered := func(writes int) { p.runs(fmt.Sprintf(`f.ops.filter((o) => o.state === "ok").length === %d`, writes)) }
	step("1 of 8")
	p.runs(anyLeader)
	step("2 of 8")
	first := p.leader()
	require.Contains(t, eval[string](p, `document.getElementById("tour-text").textContent`), "n"+first+" leads")
	p.press(first + "w")
	answered(1)
	step("3 of 8")
	p.press("k")
	p.runs(anyLeader)
	step("4 of 8")
	p.press(p.leader() + "w")
	answered(2)
	step("5 of 8")
	p.press(first + "k")
	p.runs(`f.servers.every((s) => s.commit === f.servers[0].commit)`)
	step("6 of 8")
	p.Picture("tour.png", chromedp.FullScreenshot(100))
	term := eval[int](p, `Math.max(...player.frame.servers.map((s) => s.term))`)
	p.press(p.leader() + "i")
	p.runs(fmt.Sprintf(`f.servers.some((s) => s.state === "leader" && s.term > %d)`, term))
	step("7 of 8")
	p.press(kb.ArrowLeft)
	step("8 of 8")
	p.Do(chromedp.Evaluate[chromedp.Void](`document.getElementById("tour-close").click()`))
	require.True(t, eval[bool](p,
		`document.getElementById("tour").hidden && !document.getElementById("tour-again").hidden`))
}

func showsLogsBeside(t *testing.T, p *tab) {
	p.runs(anyLeader)
	for range 8 {
		p.press(p.leader() + "w")
		p.runs(`f.ops.at(-1).state === "ok"`)
	}
	require.True(t, eval[bool](p, `(() => {
		scrollTo(0, 0);
		const ring = document.getElementById("ring").getBoundingClientRect(), box = document.getElementById("logs").parentElement, logs = box.getBoundingClientRect();
		return logs.left >= ring.right && logs.bottom <= innerHeight && ring.top < logs.bottom && box.scrollWidth <= box.clientWidth;
	})()`))
	p.Picture("wide.png", chromedp.FullScreenshot(100))
}

func fitsAPhone(t *testing.T, p *tab) {
	command(p, emulation.SetDeviceMetricsOverride, emulation.SetDeviceMetricsOverrideParams{
		Width: 400, Height: 800, DeviceScaleFactor: 2,
	})
	p.runs(anyLeader)
	p.press(p.leader() + "w")
	p.runs(`f.ops[0].state === "ok"`)
	require.LessOrEqual(t, eval[int](p, "document.documentElement.scrollWidth"), 400)
	require.True(t, eval[bool](p, `(() => {
		scrollTo(0, document.documentElement.scrollHeight);
		return ["run", "step", "back"].every((id) => {
			const r = document.getElementById(id).getBoundingClientRect();
			return r.top >= 0 && r.bottom <= innerHeight && r.right <= innerWidth;
		});
	})()`), "Run and Step stay in view")
	p.Picture("phone-end.png", chromedp.CaptureScreenshot())
	p.Picture("phone.png", chromedp.FullScreenshot(100))
}
