package main

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"senkei/internal/course/play"
	"senkei/internal/course/player"
	"senkei/internal/dev/browsertest"
	"senkei/internal/dev/testlevel"
	"senkei/machine/program"
)

// startUserNodePlayer serves the player for a Raft node written in Python.
func startUserNodePlayer(t *testing.T) *httptest.Server {
	needsPython(t)
	const command = "python3 ../../examples/python/raft.py"
	host, err := program.New(command)
	require.NoError(t, err)
	t.Cleanup(host.Close)
	pages, err := player.UserNodeHandler(play.Node{New: host.Node, Command: command}, "")
	require.NoError(t, err)
	server := httptest.NewServer(pages)
	t.Cleanup(server.Close)
	return server
}

func TestUserNodesRunInThePlayer(t *testing.T) {
	testlevel.Slow(t, testlevel.Browser)
	server := startUserNodePlayer(t)
	tab := browsertest.Visit(t, browsertest.Start(t), server.URL, "/", "main")
	tab.Until(`document.documentElement.classList.contains("ready")`)
	runs := func(condition string) {
		t.Helper()
		require.True(t, browsertest.Eval[bool](tab, `(() => {
			const holds = (f) => `+condition+`;
			for (let i = 0; i < 200 && !holds(player.frame); i++) {
				player.calls.run(player.frame.now + 50e3);
				player.look();
			}
			return holds(player.frame);
		})()`), condition)
	}
	runs(`f.servers.some((s) => s.state === "leader")`)
	leader := browsertest.Eval[string](tab, `player.frame.servers.find((s) => s.state === "leader").node.slice(1)`)
	tab.Do(chromedp.KeyEvent(leader + "w"))
	runs(`f.ops.length === 1 && f.ops[0].state === "ok"`)
	tab.Do(chromedp.KeyEvent("k"))
	runs(`f.servers.some((s) => s.state === "leader" && s.node !== "n` + leader + `")`)
	require.Contains(t, browsertest.Eval[string](tab, `document.getElementById("logs").textContent`), "write x 1")
	tab.Do(chromedp.KeyEvent("t"))
	require.Contains(t, browsertest.Eval[string](tab, `document.getElementById("trouble").textContent`),
		"only the reference store can do that")
	tab.Picture("own.png", chromedp.FullScreenshot(100))
}

func TestPlayerRejectsCrossOriginCalls(t *testing.T) {
	server := startUserNodePlayer(t)
	for name, change := range map[string]func(*http.Request){
		"another page":    func(r *http.Request) { r.Header.Set("Origin", "http://elsewhere.example") },
		"a borrowed name": func(r *http.Request) { r.Host = "rebound.example" },
	} {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, server.URL+"/call/frame",
			strings.NewReader("[]"))
		require.NoError(t, err)
		change(r)
		answer, err := server.Client().Do(r)
		require.NoError(t, err)
		require.NoError(t, answer.Body.Close())
		require.Equal(t, http.StatusForbidden, answer.StatusCode, name)
	}
}
