// The race detector cannot observe code in a browser, so race builds skip the browser driver.

//go:build !race

package report

import (
	"context"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/internal/dev/browsertest"
	"senkei/internal/dev/testlevel"
)

// tab is a report in a browser.
type tab struct {
	*browsertest.Tab
	t *testing.T
}

// open shows a report in a browser.
func open(t *testing.T, browser context.Context, r Report) *tab {
	path := filepath.Join(t.ArtifactDir(), "report.html")
	save(t, path, r)
	return &tab{Tab: browsertest.Open(t, browser, path, "footer"), t: t}
}

// eval returns the value of an expression in the page.
func eval[T any](p *tab, expression string) T {
	p.t.Helper()
	return browsertest.Eval[T](p.Tab, expression)
}

// command sends a DevTools protocol command.
func command[P, R any](p *tab, c cdp.Command[P, R], params P) {
	p.t.Helper()
	browsertest.Command(p.Tab, c, params)
}

const rangeText = `document.getElementById("range").textContent`

// inked counts the distinct colours of a canvas, up to 50.
func inked(id string) string {
	return fmt.Sprintf(`(() => {
		const c = document.getElementById(%q), p = c.getContext("2d").getImageData(0, 0, c.width, c.height).data, seen = new Set();
		for (let i = 0; i < p.length && seen.size < 50; i += 4) seen.add(p[i] << 16 | p[i+1] << 8 | p[i+2]);
		return seen.size;
	})()`, id)
}

// centre scrolls to an element and returns the window coordinates of its centre.
func (t *tab) centre(id string) (x, y float64) {
	t.t.Helper()
	t.Do(chromedp.ScrollIntoView("#" + id))
	box := eval[[]float64](t, fmt.Sprintf(`(() => { const b = document.getElementById(%q).getBoundingClientRect(); return [b.x + b.width / 2, b.y + b.height / 2]; })()`, id))
	return box[0], box[1]
}

// drawn waits until the run is drawn and returns the visible range.
func (t *tab) drawn() string {
	t.t.Helper()
	t.Until(rangeText + ` !== ""`)
	return eval[string](t, rangeText)
}

// changed waits until the visible range differs from "from", and returns it.
func (t *tab) changed(from string) string {
	t.t.Helper()
	t.Until(fmt.Sprintf(`%s !== %q`, rangeText, from))
	return eval[string](t, rangeText)
}

// shows waits until the visible range is text.
func (t *tab) shows(text string) {
	t.t.Helper()
	t.Until(fmt.Sprintf(`%s === %q`, rangeText, text))
}

func TestThePageInTheBrowser(t *testing.T) {
	testlevel.Slow(t, testlevel.Browser)
	browser := browsertest.Start(t)
	for _, c := range []struct {
		name string
		test func(t *testing.T, browser context.Context)
	}{
		{"draws every sample without an error or a request", drawsEverySample},
		{"zooms and moves by buttons, keys, wheel and dragging", zoomsAndMoves},
		{"leaves the wheel to the page while the drawings are not in use", leavesTheWheelToThePage},
		{"shows the details of an operation to pointer and keyboard", showsDetails},
		{"tells who could hear whom during a partition", tellsWhoHeardWhom},
		{"has the violation in view", hasTheViolationInView},
		{"jumps to the violation", jumpsToTheViolation},
		{"shows the violation among 500 clients", showsItAmongManyClients},
		{"keeps the key and the time that are shown in its address", keepsItsAddress},
		{"gives away the picture and the text of the violation", exportsTheViolation},
		{"marks a key that does not occur", marksAnUnknownKey},
		{"can be printed in dark mode", printsInDarkMode},
	} {
		t.Run(c.name, func(t *testing.T) { c.test(t, browser) })
	}
}

func drawsEverySample(t *testing.T, browser context.Context) {
	for name, make := range samples {
		t.Run(name, func(t *testing.T) {
			r := make()
			p := open(t, browser, r)
			if len(r.History.Ops) == 0 {
				require.True(t, eval[bool](p, `document.querySelector("canvas") === null`))
				return
			}
			p.drawn()
			for _, id := range []string{"overview", "ops"} {
				require.Greater(t, eval[int](p, inked(id)), 2, id)
			}
			if len(r.Nodes) > 0 {
				require.Greater(t, eval[int](p, inked("lanes")), 2)
			}
			require.True(t, eval[bool](p, `document.getElementById("trouble").hidden`))
		})
	}
}

func zoomsAndMoves(t *testing.T, browser context.Context) {
	p := open(t, browser, staleRead())
	whole := p.drawn()

	p.Do(chromedp.Click("#in"))
	half := p.changed(whole)
	p.Do(chromedp.Click("#later"))
	p.changed(half)
	p.Do(chromedp.Click("#all"))
	p.shows(whole)

	p.Do(chromedp.Focus("#plots"), chromedp.KeyEvent("+"))
	require.Equal(t, half, p.changed(whole))
	p.Do(chromedp.KeyEvent(kb.ArrowRight))
	p.changed(half)
	p.Do(chromedp.KeyEvent("0"), chromedp.Evaluate[chromedp.Void](`document.activeElement.blur()`))
	p.shows(whole)

	x, y := p.centre("ops")
	wheel := input.DispatchMouseEventParams{Type: chromedp.MouseWheel, X: x, Y: y, DeltaX: 0.01, DeltaY: -240, Modifiers: int64(chromedp.ModifierCtrl)}
	command(p, input.DispatchMouseEvent, wheel)
	wheeled := p.changed(whole)
	x, y = p.centre("ops")
	p.Do(chromedp.DragAndDropXY(x, y, x+150, y))
	p.changed(wheeled)
}

func leavesTheWheelToThePage(t *testing.T, browser context.Context) {
	p := open(t, browser, staleRead())
	whole := p.drawn()
	x, y := p.centre("ops")
	before := eval[float64](p, "scrollY")
	command(p, input.DispatchMouseEvent, input.DispatchMouseEventParams{Type: chromedp.MouseWheel, X: x, Y: y, DeltaX: 0.01, DeltaY: 240})
	p.Until(fmt.Sprintf("scrollY > %f", before))
	p.shows(whole)
}

const tipText = `document.getElementById("tip").textContent`

func showsDetails(t *testing.T, browser context.Context) {
	p := open(t, browser, staleRead())
	whole := p.drawn()
	p.Do(chromedp.Click("#in"), chromedp.Click("#in"))
	p.changed(whole)
	x, y := p.centre("ops")
	p.Do(chromedp.MouseEvent(chromedp.MouseMoved, x, y))
	p.Until(`!document.getElementById("tip").hidden`)
	require.Contains(t, eval[string](p, tipText), "client")

	p.Do(chromedp.Focus("#plots"), chromedp.KeyEvent("."))
	first := eval[string](p, tipText)
	p.Do(chromedp.KeyEvent("."))
	require.NotEqual(t, first, eval[string](p, tipText))
	p.Do(chromedp.KeyEvent(kb.Escape))
	p.Until(`document.getElementById("tip").hidden`)
}

func tellsWhoHeardWhom(t *testing.T, browser context.Context) {
	isolation, oneWay := aimed("partition", `["n1"]`, 1, 19), aimed("partition", `["n3"]`, 8, 12)
	isolation.Links, oneWay.Links = `[["n1","n2"],["n2","n1"],["n1","n3"],["n3","n1"]]`, `[["n2","n3"]]`
	p := open(t, browser, runOf([]history.FaultInterval{isolation, oneWay}, answer("n1", history.OK, 0, 1)))
	p.drawn()

	// The first lane begins at the top of the canvas.
	x, _ := p.centre("lanes")
	y := eval[float64](p, `document.getElementById("lanes").getBoundingClientRect().top`) + 7
	for offset, want := range map[float64]string{
		60:   "n1 could hearnobodyn2 could hearn3n3 could hearnobody",
		-250: "n1 could hearnobodyn2 could hearn3n3 could hearn2",
	} {
		p.Do(chromedp.MouseEvent(chromedp.MouseMoved, x+offset, y))
		p.Until(fmt.Sprintf(`%s.endsWith(%q)`, tipText, want))
	}
}

func hasTheViolationInView(t *testing.T, browser context.Context) {
	p := open(t, browser, staleRead())
	for _, width := range []int64{1400, 400} {
		command(p, emulation.SetDeviceMetricsOverride, emulation.SetDeviceMetricsOverrideParams{Width: width, Height: 900, DeviceScaleFactor: 1})
		p.Until(`(() => {
			const inside = (part) => { const { left, right, top } = document.querySelector(".violation-view " + part).getBoundingClientRect(); return right > left && left >= 0 && right <= innerWidth && top < 900; };
			return innerWidth === ` + fmt.Sprint(width) + ` && [".drawing .bar.culprit", ".listed .bar.culprit"].some(inside) && document.documentElement.scrollWidth <= innerWidth;
		})()`)
		p.Picture(fmt.Sprintf("first-%d.png", width), chromedp.CaptureScreenshot())
	}

	// A laptop's first screen holds the whole picture, however long the proof is.
	for _, r := range []Report{staleRead(), longProof()} {
		p = open(t, browser, r)
		command(p, emulation.SetDeviceMetricsOverride, emulation.SetDeviceMetricsOverrideParams{Width: 1366, Height: 660, DeviceScaleFactor: 1})
		p.Until(`(() => {
			const { top, bottom } = document.querySelector(".drawing").getBoundingClientRect();
			return innerWidth === 1366 && bottom > top && bottom <= innerHeight;
		})()`)
	}
}

func showsItAmongManyClients(t *testing.T, browser context.Context) {
	r := staleRead()
	for i := range 500 {
		op := history.Op{ID: 1_000_000 + i, Process: history.Process(1000 + i), In: history.Input{F: history.Read, Key: "k7"}, Start: 18 * time.Second, End: 19 * time.Second}
		op.Client = history.ClientName(op.Process)
		r.History.Ops = append(r.History.Ops, op)
	}
	for _, width := range []int64{1400, 400} {
		p := open(t, browser, r)
		command(p, emulation.SetDeviceMetricsOverride, emulation.SetDeviceMetricsOverrideParams{Width: width, Height: 900, DeviceScaleFactor: 1})
		whole := p.drawn()
		p.Do(chromedp.Click("#jump"))
		p.changed(whole)
		p.Until(`/^[1-5] of 5\d\d clients$/.test(document.getElementById("shown").textContent)`)
		// Find the first canvas row with more pixels in the violation's colour than the dashed line has.
		p.Until(`(() => {
			const c = document.getElementById("ops"), box = c.getBoundingClientRect(), p = c.getContext("2d").getImageData(0, 0, c.width, c.height);
			for (let y = 0; y < p.height; y++) {
				let red = 0;
				for (let x = 0; x < p.width; x++) if (p.data[4 * (y * p.width + x)] === 0xc4 && p.data[4 * (y * p.width + x) + 1] === 0x12) red++;
				if (red > 3) return box.top + y > 150 && box.top + y < innerHeight;
			}
			return false;
		})()`)
		p.Picture(fmt.Sprintf("many-%d.png", width), chromedp.CaptureScreenshot())
	}
}

func jumpsToTheViolation(t *testing.T, browser context.Context) {
	p := open(t, browser, staleRead())
	p.drawn()
	p.Do(chromedp.Click("#jump"))
	p.Until(rangeText + `.startsWith("17.1")`)
	require.Equal(t, "k7", eval[string](p, `document.getElementById("key").value`))
	require.False(t, eval[bool](p, `document.getElementById("other-keys").hidden`), "the legend explains the pale bars")
	p.Do(chromedp.Focus("#plots"), chromedp.KeyEvent(","), chromedp.KeyEvent("."))
	details := eval[string](p, tipText)
	for _, part := range []string{"read → 5713", "the violation", "client 7", "18.902100 s", "300 µs"} {
		require.Contains(t, details, part)
	}
	p.Do(chromedp.ScrollIntoView("#usage"), chromedp.ScrollIntoView("#run"))
	for _, scheme := range []string{"light", "dark"} {
		command(p, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}}})
		p.Picture(scheme+".png", chromedp.FullScreenshot(100))
	}
}

func keepsItsAddress(t *testing.T, browser context.Context) {
	p := open(t, browser, staleRead())
	whole := p.drawn()
	p.Do(chromedp.Evaluate[chromedp.Void](`location.hash = "#key=k7&from=18.5&to=18.9"`))
	shown := p.changed(whole)
	require.Contains(t, shown, "18.5")
	require.Equal(t, "k7", eval[string](p, `document.getElementById("key").value`))
	p.Do(chromedp.Click("#later"))
	p.Until(`location.hash.startsWith("#key=k7&from=18.") && !location.hash.includes("18.500000")`)
	p.Do(chromedp.Click("#all"))
	p.Until(`location.hash === "#key=k7"`)
}

func exportsTheViolation(t *testing.T, browser context.Context) {
	p := open(t, browser, staleRead())
	p.drawn()
	// The test browser has no download folder and no clipboard.
	p.Do(chromedp.Evaluate[chromedp.Void](`
		globalThis.saved = globalThis.copied = "";
		URL.createObjectURL = (picture) => { picture.text().then((text) => { saved = text; }); return "data:,"; };
		HTMLAnchorElement.prototype.click = () => {};
		navigator.clipboard.writeText = async (text) => { copied = text; };`), chromedp.Click("#save"))
	p.Until(`saved.startsWith("<svg")`)
	picture := eval[string](p, `saved`)
	require.Contains(t, picture, `xmlns="http://www.w3.org/2000/svg"`)
	require.Contains(t, picture, "read → 5713")
	require.Contains(t, picture, `<pattern id="fault-cut"`)
	require.NotContains(t, picture, "class=")
	p.Do(chromedp.Click("#copy"))
	p.Until(`copied.includes("The operations:")`)
}

func marksAnUnknownKey(t *testing.T, browser context.Context) {
	p := open(t, browser, staleRead())
	p.drawn()
	p.Do(chromedp.SendKeys("#key", "nowhere"))
	p.Until(`document.getElementById("key").getAttribute("aria-invalid") === "true"`)
}

func printsInDarkMode(t *testing.T, browser context.Context) {
	p := open(t, browser, staleRead())
	p.drawn()
	dark := []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: "dark"}}
	command(p, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: dark})
	p.Picture("report.pdf", chromedp.PrintToPDF())
	require.False(t, eval[bool](p, `document.documentElement.classList.contains("paper")`))
}
