// Package player provides the player for "senkei play": a single HTML page that simulates a Raft cluster in the
// browser. It finds or builds that page, serves it, and makes the links that open a failure in it. Package play is the
// simulation behind the page.
package player

import (
	"bytes"
	"context"
	"net/http"
	"os"
	"time"

	"senkei/internal/course/play/page"
	"senkei/internal/run/binaries"
	"senkei/internal/run/usage"
	"senkei/node/bugs"
)

// PageFile is the name of the player's HTML file, which "make play" puts next to the senkei executable.
const PageFile = "senkei-play.html"

// FindPage returns the page, with the named bug compiled into its node code. An empty name means no bug. embedded
// returns the page without a bug if the executable holds one, and nil otherwise.
func FindPage(ctx context.Context, bug string, embedded func() ([]byte, error)) ([]byte, error) {
	// A build takes a minute, so the pages that exist already come first.
	if bug == "" {
		if text, err := embedded(); text != nil || err != nil {
			return text, err
		}
	}
	if path := binaries.Sibling(PageFile); path != "" {
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		if bytes.Contains(text, []byte(`data-bug="`+bug+`"`)) {
			return text, nil
		}
	}

	root, err := binaries.SourceRoot()
	if err != nil {
		return nil, err
	}
	if bug != "" {
		if _, err := bugs.Get(bug); err != nil {
			return nil, usage.Errorf("--bug: %w", err)
		}
	}
	return page.Build(ctx, root, bug)
}

// PageHandler serves the page whose HTML is text, and nothing else.
func PageHandler(text []byte) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		isRead := r.Method == http.MethodGet || r.Method == http.MethodHead
		if r.URL.Path != "/" || !isRead {
			http.NotFound(w, r)
			return
		}

		w.Header().Set("Content-Type", "text/html; charset=utf-8")
		w.Header().Set("Cache-Control", "no-store")
		http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(text))
	})
}
