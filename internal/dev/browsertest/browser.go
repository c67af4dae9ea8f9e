// Package browsertest drives pages in Chromium for Senkei's own tests. A test fails if its page throws an
// exception, logs to the console, or requests a URL outside its own file or server. Call [Start] once, and
// then [Open] or [Visit] for each page.
package browsertest

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	goruntime "runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"senkei/internal/dev/testlevel"
	"senkei/internal/dev/testprogram"
)

// Start starts a browser that all pages of the test share. It skips the test if no browser is installed.
func Start(t *testing.T) context.Context {
	testlevel.Slow(t, testlevel.Browser)
	var path string
	for _, name := range []string{"chromium", "chromium-browser", "google-chrome", "chrome", "headless_shell"} {
		if found, err := exec.LookPath(name); err == nil {
			path = found
			break
		}
	}
	if path == "" {
		t.Skip("no Chromium or Chrome in PATH: the page's scripts are not run")
	}
	options := append(chromedp.DefaultExecAllocatorOptions[:],
		chromedp.ExecPath(path), chromedp.NoSandbox, chromedp.WindowSize(1400,
			1000), chromedp.Flag("force-prefers-reduced-motion", true))

	// Other tests change the machine's networks, for which Chromium would abort its requests.
	if goruntime.GOOS == "linux" {
		launcher := testprogram.Build(t, "senkei/internal/dev/nonetlink")
		options = append(options, chromedp.ExecPath(launcher), chromedp.Env("NONETLINK_PROGRAM="+path))
	}

	ctx, cancel := context.WithTimeout(t.Context(), 8*time.Minute) // a busy machine draws slowly
	t.Cleanup(cancel)
	ctx, stop := chromedp.NewExecAllocator(ctx, options...)
	t.Cleanup(stop)
	ctx, leave := chromedp.NewContext(ctx)
	t.Cleanup(leave)
	require.NoError(t, chromedp.Do(ctx))
	return ctx
}

// Tab is a page in a browser.
type Tab struct {
	t        *testing.T
	ctx      context.Context
	mu       sync.Mutex
	failures []string
}

// Open loads the HTML file at path in a new tab, and waits for an element that matches the CSS selector
// ready. If the page reports an error or requests any other URL, the test fails during its cleanup.
func Open(t *testing.T, browser context.Context, path, ready string) *Tab {
	address := "file://" + path
	return visit(t, browser, address, ready, func(url string) bool { return url == address })
}

// Visit is like Open, but loads the URL server+page, where server has the form "http://127.0.0.1:8080". The
// page may send further requests to that server.
func Visit(t *testing.T, browser context.Context, server, page, ready string) *Tab {
	return visit(t, browser, server+page, ready, func(url string) bool { return strings.HasPrefix(url, server+"/") })
}

func visit(t *testing.T, browser context.Context, address, ready string, isAllowed func(url string) bool) *Tab {
	ctx, leave := chromedp.NewContext(browser)
	t.Cleanup(leave)
	p := &Tab{t: t, ctx: ctx}
	t.Cleanup(func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		require.Empty(t, p.failures)
	})
	require.NoError(t, chromedp.Listen(ctx, func(event any) { p.listen(event, isAllowed) }))
	Command(p, network.Enable, network.EnableParams{})
	p.Do(chromedp.Navigate(address), chromedp.WaitReady(ready))
	return p
}

// listen handles one browser event. It records a test failure if the event is an exception, a log message, or
// a request for a URL that is not allowed.
func (t *Tab) listen(event any, isAllowed func(url string) bool) {
	var failure string
	switch e := event.(type) {
	case *runtime.EventExceptionThrown:
		failure = fmt.Sprintf("exception: %+v", e.ExceptionDetails)
	case *runtime.EventConsoleAPICalled:
		failure = fmt.Sprintf("console.%s", e.Type)
	case *log.EventEntryAdded:
		failure = fmt.Sprintf("%s: %s", e.Entry.Level, e.Entry.Text)
	case *network.EventRequestWillBeSent:
		if !isAllowed(e.Request.URL) && e.Request.URL != "data:," {
			failure = "request for " + e.Request.URL
		}
	}
	if failure != "" {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.failures = append(t.failures, failure)
	}
}

// Do runs actions in the page.
func (t *Tab) Do(actions ...chromedp.Action[chromedp.Void]) {
	t.t.Helper()
	require.NoError(t.t, chromedp.Do(t.ctx, actions...))
}

// Eval returns the value of an expression in the page.
func Eval[T any](p *Tab, expression string) T {
	p.t.Helper()
	value, err := chromedp.Run(p.ctx, chromedp.Evaluate[T](expression))
	require.NoError(p.t, err, expression)
	return value
}

// Command sends a Chrome DevTools Protocol command.
func Command[P, R any](p *Tab, c cdp.Command[P, R], params P) {
	p.t.Helper()
	_, err := chromedp.Call(p.ctx, c, params)
	require.NoError(p.t, err)
}

// Until waits for a JavaScript expression to become true in the page. A busy machine may take long, so it fails the test
// only when the browser's time is up.
func (t *Tab) Until(condition string) {
	t.t.Helper()
	for !Eval[bool](t, condition) {
		time.Sleep(20 * time.Millisecond)
	}
}

// Picture runs a screenshot action, and saves the image under the given name in the test's artifact
// directory.
func (t *Tab) Picture(name string, a chromedp.Action[[]byte]) {
	t.t.Helper()
	png, err := chromedp.Run(t.ctx, a)
	require.NoError(t.t, err)
	require.NoError(t.t, os.WriteFile(filepath.Join(t.t.ArtifactDir(), name), png, 0o644))
}
