package serve

import (
	"archive/zip"
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"html"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/harness/cluster/owner"
	"senkei/harness/record"
	"senkei/internal/base/output"
	"senkei/internal/campaign"
	"senkei/internal/dev/browsertest"
	"senkei/internal/dev/golden"
	"senkei/internal/dev/testdir"
)

const markup = `<img src=x onerror=alert(1)><script>alert(2)</script>`

// store creates a store with a valid run, an invalid run whose texts are all markup, and a run in
// progress.
func store(t *testing.T) (dir string, server *httptest.Server) {
	dir = t.TempDir()
	put := func(name, text string) {
		path := filepath.Join(dir, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
		require.NoError(t, os.WriteFile(path, []byte(text), 0o644))
	}
	run := func(name, workload string, began int64, over bool, result string) {
		test := record.Record{Test: harness.Test{Name: name, System: "node", Workload: workload, Nemesis: []string{"kill"}, Started: time.Unix(began, 0)}}
		if over {
			test.Ended = test.Started.Add(time.Minute)
		}
		text, err := json.Marshal(test)
		require.NoError(t, err)
		put(name+"/test.json", string(text))
		put(name+"/history.jsonl", `{"index":0,"time":1000000000,"process":0,"type":"invoke","f":"read","key":"x"}`+"\n")
		if result != "" {
			put(name+"/result.json", result)
			put(name+"/report.html", "<!doctype html><title>r</title><p id=report>"+name+"</p><script>document.title='ran'</script>")
		}
	}
	run("a/one", "register", 1000, true, `{"verdict":"valid","operations":{"ok":7},"checks":{"status":"valid","summary":"all is well"}}`)
	quoted, err := json.Marshal(markup)
	require.NoError(t, err)
	run("b/two", markup, 2000, true, `{"verdict":"invalid","checks":{"status":"invalid","summary":`+string(quoted)+`}}`)
	run("c/three", "set", 3000, false, "")
	put("secret.txt", "nobody may read this")
	s, err := Open(dir)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, s.Close()) })
	server = httptest.NewServer(s.Handler())
	t.Cleanup(server.Close)
	return dir, server
}

func get(t *testing.T, server *httptest.Server, path string) (int, string) {
	answer, err := server.Client().Get(server.URL + path)
	require.NoError(t, err)
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	require.NoError(t, err)
	return answer.StatusCode, string(text)
}

func TestIndexSortsAndFilters(t *testing.T) {
	_, server := store(t)
	_, page := get(t, server, "/")
	shown := func() int { return strings.Count(page, `type="checkbox"`) }
	require.Equal(t, 3, shown())
	require.Less(t, strings.Index(page, "c/three"), strings.Index(page, "a/one"))
	for query, only := range map[string]string{
		"state=valid": "a/one", "q=WELL": "a/one", "workload=set": "c/three", "state=going": "c/three", "q=two&fault=kill": "b/two",
	} {
		_, page = get(t, server, "/?"+query)
		require.Equal(t, 1, shown(), query)
		require.Contains(t, page, `value="`+only+`"`, query)
	}
	_, page = get(t, server, "/?fault=power&page=99")
	require.Zero(t, shown())
}

func TestNoPathLeavesTheStoreOrARunsFolder(t *testing.T) {
	dir, server := store(t)
	outside := filepath.Join(t.TempDir(), "outside")
	require.NoError(t, os.WriteFile(outside, []byte("outside"), 0o644))
	require.NoError(t, os.Symlink(outside, filepath.Join(dir, "a/one/link.txt")))
	for _, path := range []string{
		"/file/secret.txt", "/file/a/one/../../secret.txt", "/file/a/one/..%2f..%2fsecret.txt", "/file/a/one/%2e%2e/%2e%2e/secret.txt",
		"/file/a/one/link.txt", "/file//etc/passwd", "/file/a/one", "/run/a", "/archive/.", "/live/%00",
	} {
		status, text := get(t, server, path)
		require.NotEqual(t, http.StatusOK, status, path)
		require.NotContains(t, text, "nobody may read", path)
		require.NotContains(t, text, "outside", path)
	}
	status, text := get(t, server, "/file/a/one/history.jsonl")
	require.Equal(t, http.StatusOK, status)
	require.Contains(t, text, "invoke")
}

func TestANodesFileIsNeverAPage(t *testing.T) {
	dir, server := store(t)
	data := filepath.Join(dir, "a/one/data/n1")
	require.NoError(t, os.MkdirAll(data, 0o755))
	require.NoError(t, os.WriteFile(filepath.Join(data, "test.json"), []byte(`{"name":"x"}`), 0o644))
	for name, want := range map[string]string{"a/one/report.html": "text/html", "a/one/data/n1/report.html": "text/plain"} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte("<p>"), 0o644))
		reply, err := server.Client().Get(server.URL + "/file/" + name)
		require.NoError(t, err)
		require.NoError(t, reply.Body.Close())
		require.Contains(t, reply.Header.Get("Content-Type"), want)
	}
}

func TestAnOldRunShowsACommandThatWorks(t *testing.T) {
	dir, server := store(t)
	const result = `{"verdict":"valid","replay":"senkei run --replay a/one","checks":{"status":"valid"}}`
	require.NoError(t, os.WriteFile(filepath.Join(dir, "a/one/result.json"), []byte(result), 0o644))

	_, page := get(t, server, "/run/a/one")
	require.Contains(t, page, "senkei replay a/one")
}

func TestUnjudgedRunShowsCounts(t *testing.T) {
	dir, server := store(t)
	died := harness.Test{Name: "four", System: "node", Workload: "set", Started: time.Unix(4000, 0)}
	write := func(name string, text []byte) {
		require.NoError(t, os.MkdirAll(filepath.Join(dir, "d"), 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(dir, "d", name), text, 0o644))
	}
	write("history.jsonl", []byte(`{"time":1,"process":0,"type":"invoke","f":"add","value":1}
{"time":2000000000,"process":0,"type":"ok","f":"add","value":1}
{"process":"nemesis","type":"info","f":"kill","fault":1,"phase":"inject","text":"kill n1"}
{"process":"nemesis","type":"info","f":"pause","fault":2,"phase":"inject","error":"no such node"}
`))
	state := func(owner string) string {
		died.Owner = owner
		text, err := json.Marshal(died)
		require.NoError(t, err)
		write("test.json", text)
		_, page := get(t, server, "/run/d")
		return page
	}
	require.Contains(t, state(owner.Self()), "<h2>Running</h2>")
	ended, _, _ := strings.Cut(owner.Self(), ":")
	page := state(ended + ":1") // same PID, but another start time
	for _, part := range []string{"interrupted", "Operations recorded: 1", "senkei check TEMP/d", "1 kill"} {
		require.Contains(t, testdir.Mask(html.UnescapeString(page)), part)
	}
}

func TestForeignHostIsRefused(t *testing.T) {
	_, server := store(t)
	request, err := http.NewRequest(http.MethodGet, server.URL, nil)
	require.NoError(t, err)
	request.Host = "rebound.example:80"
	answer, err := server.Client().Do(request)
	require.NoError(t, err)
	require.NoError(t, answer.Body.Close())
	require.Equal(t, http.StatusForbidden, answer.StatusCode)
}

func TestArchiveHoldsRun(t *testing.T) {
	dir, server := store(t)
	require.NoError(t, os.Symlink("history.jsonl", filepath.Join(dir, "a", "one", "link")), "no archive holds it")
	_, text := get(t, server, "/archive/a/one")
	files, err := zip.NewReader(bytes.NewReader([]byte(text)), int64(len(text)))
	require.NoError(t, err)
	require.Len(t, files.File, 4)
}

func TestLiveViewFollowsRunToItsEnd(t *testing.T) {
	dir, server := store(t)
	answer, err := server.Client().Get(server.URL + "/live/c/three")
	require.NoError(t, err)
	defer answer.Body.Close()
	lines := bufio.NewScanner(answer.Body)
	until := func(done func(Moment) bool) {
		for lines.Scan() {
			text, is := strings.CutPrefix(lines.Text(), "data: ")
			if !is {
				continue
			}
			var m Moment
			require.NoError(t, json.Unmarshal([]byte(text), &m))
			if done(m) {
				return
			}
		}
		require.Fail(t, "the events ended", "%v", lines.Err())
	}
	until(func(m Moment) bool { return m.Open == 1 && m.Counts.Total() == 0 })
	history, err := os.OpenFile(filepath.Join(dir, "c/three/history.jsonl"), os.O_APPEND|os.O_WRONLY, 0)
	require.NoError(t, err)
	_, err = history.WriteString(`{"time":2000000000,"process":0,"type":"ok","f":"read","key":"x","value":1}
{"time":2000000001,"process":"nemesis","type":"info","f":"kill","fault":1,"phase":"inject","text":"kill n1"}
{"time":2000000002,"process":"poller","type":"info","f":"leader","value":3,"node":"n2"}
`)
	require.NoError(t, err)
	require.NoError(t, history.Close())
	require.NoError(t, os.WriteFile(filepath.Join(dir, "c/three/noticed.jsonl"), []byte(`{"key":"x","at":5}`+"\n"), 0o644))
	until(func(m Moment) bool {
		return m.Counts.OK == 1 && m.Open == 0 && len(m.Faults) == 1 && m.Leader == "n2 in term 3" && len(m.Violations) == 1
	})
	text, err := json.Marshal(record.Record{
		Test:    record.Test{Workload: "set"},
		Outcome: record.Outcome{Ended: time.Unix(4000, 0)},
	})
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "c/three/test.json"), text, 0o644))
	until(func(m Moment) bool { return m.Over })
}

func TestPagesSupportKeyboardAndEscapeText(t *testing.T) {
	_, server := store(t)
	browser := browsertest.Start(t)
	p := browsertest.Visit(t, browser, server.URL, "/", "#runs")
	browsertest.Eval[bool](p, `["j","j","x","j","x"].forEach(key => document.dispatchEvent(new KeyboardEvent("keydown", {key, bubbles: true}))) || true`)
	require.Equal(t, "b/two a/one", browsertest.Eval[string](p, `[...document.querySelectorAll("#runs input:checked")].map(e => e.value).join(" ")`))
	require.False(t, browsertest.Eval[bool](p, `document.getElementById("compare").disabled`))

	p = browsertest.Visit(t, browser, server.URL, "/compare?"+url.Values{"run": {"a/one", "b/two"}}.Encode(), "#compared")
	require.Equal(t, float64(2), browsertest.Eval[float64](p, `document.querySelectorAll("iframe").length`))
	require.Equal(t, float64(0), browsertest.Eval[float64](p, `document.querySelectorAll("#compared img, #compared script").length`))

	p = browsertest.Visit(t, browser, server.URL, "/run/c/three", "#live")
	p.Until(`document.querySelector("[data-is=open]").textContent === "1"`)

	for _, width := range []int64{1400, 400} {
		for name, page := range map[string]string{"runs": "/", "run": "/run/a/one", "going": "/run/c/three", "compared": "/compare?run=a/one&run=b/two"} {
			p := browsertest.Visit(t, browser, server.URL, page, "main")
			browsertest.Command(p, emulation.SetDeviceMetricsOverride, emulation.SetDeviceMetricsOverrideParams{Width: width, Height: 900, DeviceScaleFactor: 1})
			require.LessOrEqual(t, browsertest.Eval[float64](p, "document.documentElement.scrollWidth"), float64(width), page)
			p.Picture(fmt.Sprintf("%s-%d.png", name, width), chromedp.FullScreenshot(100))
		}
	}
}

func TestUnfinishedCampaignIsShown(t *testing.T) {
	dir, server := store(t)
	c, err := campaign.Read(strings.NewReader("name: nightly\nsimulations: [{profile: swarm, seeds: 1-20, shards: 2}]"))
	require.NoError(t, err)
	shard := func(number int) {
		r := campaign.NewResult(c, "v1")
		r.Done = []campaign.Done{{Facts: campaign.Facts{Number: number, Part: markup, Runs: 10}, Cost: campaign.Cost{Began: time.Unix(1000, 0).UTC()}}}
		require.NoError(t, output.WriteFile(filepath.Join(dir, "campaigns/nightly/shards", fmt.Sprintf("%d.json", number)), r.Write))
	}
	require.NoError(t, os.MkdirAll(filepath.Join(dir, "campaigns/nightly/shards"), 0o755))
	_, page := get(t, server, "/")
	require.Contains(t, page, `href="/campaign/nightly"`)
	status, page := get(t, server, "/campaign/nightly")
	require.Equal(t, http.StatusOK, status)
	_, main, _ := strings.Cut(page, "<main>")
	golden.Says(t, main)
	for _, none := range []string{"/campaign/other", "/campaign/..%2f..%2fa"} {
		status, _ := get(t, server, none)
		require.Equal(t, http.StatusNotFound, status, none)
	}
	require.NoError(t, os.WriteFile(filepath.Join(dir, "campaigns/nightly/shards/9.json"), []byte("no result"), 0o644))
	for i, says := range []string{"1 of 2 shards", "No findings"} {
		shard(i + 1)
		answer, err := server.Client().Get(server.URL + "/campaign/nightly")
		require.NoError(t, err)
		text, err := io.ReadAll(answer.Body)
		require.NoError(t, errors.Join(err, answer.Body.Close()))
		require.Contains(t, string(text), says)
		require.NotContains(t, string(text), "<img")
		require.Equal(t, i == 0, answer.Header.Get("Refresh") != "", "it is shown again as long as it goes on")
	}
}
