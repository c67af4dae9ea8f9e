package player

import (
	"io"
	"net/http"
	"sync"

	"senkei/internal/course/play"
	"senkei/internal/course/play/page"
	"senkei/internal/serve"
	"senkei/workloads"
)

// callBytesMax bounds the body of an HTTP request from the page. The largest request carries a whole saved session.
const callBytesMax = 16 << 20

// UserNodeHandler serves the player for a user's node program. version is that of Senkei.
//
// A browser cannot start that program, so the simulation runs in this process, and the page drives it with requests to
// POST /call/NAME. Cross-origin requests are refused.
func UserNodeHandler(node play.Node, version string) (http.Handler, error) {
	simulation, err := play.New(1, node, workloads.Named)
	if err != nil {
		return nil, err
	}
	text, err := page.Asking(node.Command)
	if err != nil {
		return nil, err
	}

	var mu sync.Mutex // guards calls
	calls := &play.Caller{Player: simulation, Version: version, Made: workloads.Register().Property}
	mux := http.NewServeMux()
	mux.Handle("/", PageHandler(text))
	mux.HandleFunc("POST /call/{name}", func(w http.ResponseWriter, r *http.Request) {
		given, err := io.ReadAll(http.MaxBytesReader(w, r.Body, callBytesMax))
		if err != nil {
			return // the browser went away, or the request body is too large
		}

		mu.Lock()
		defer mu.Unlock()
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, calls.Call(r.PathValue("name"), string(given)))
	})
	return serve.Local("senkei play", http.NewCrossOriginProtection().Handler(mux)), nil
}
