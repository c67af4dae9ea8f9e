package serve

import (
	"archive/zip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/netip"
	"path"
	"slices"
	"strings"

	"senkei/harness/record/nodedata"
	"senkei/harness/report"
)

// Handler returns the handler for these routes:
//
//	/                  all runs; query parameters q, system, workload, fault and state filter them
//	/run/PATH          one run, in progress or finished
//	/campaign/NAME     the results of a campaign so far
//	/compare?run=&run= two runs side by side
//	/file/PATH         a file of a run
//	/archive/PATH      a run as one ZIP file
//	/live/PATH         the progress of a run, as server-sent events
//
// It answers only requests addressed to a loopback host (see [Local]), so that another site cannot read the
// runs through DNS rebinding.
func (s *Store) Handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /{$}", s.serveIndex)
	mux.HandleFunc("GET /campaign/{name}", s.serveCampaign)
	mux.HandleFunc("GET /compare", s.serveComparison)
	mux.HandleFunc("GET /run/{path...}", s.withRun(s.serveRun))
	mux.HandleFunc("GET /archive/{path...}", s.withRun(s.serveArchive))
	mux.HandleFunc("GET /live/{path...}", s.withRun(s.serveLive))
	mux.HandleFunc("GET /file/{path...}", s.serveFile)
	mux.HandleFunc("GET /assets/style.css", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/css; charset=utf-8")
		_, _ = io.WriteString(w, report.Style+ownStyle) // fails only if the browser has disconnected
	})
	mux.Handle("GET /assets/script.js", http.FileServerFS(assets))
	return Local("senkei serve", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy",
			"default-src 'none'; img-src data:; style-src 'self'; script-src 'self'; connect-src 'self'; frame-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'")
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("Cache-Control", "no-store")
		mux.ServeHTTP(w, r)
	}))
}

// Local wraps h so that it handles only requests whose Host is a loopback address or localhost. Other
// requests get 403 Forbidden.
//
// command is the command that started the server, such as "senkei serve". The 403 response tells the user
// to open the address that this command printed.
func Local(command string, h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !isLoopbackHost(r.Host) {
			http.Error(w, "this address is not for you: open the one that "+command+" printed", http.StatusForbidden)
			return
		}
		h.ServeHTTP(w, r)
	})
}

// isLoopbackHost reports whether a Host header is localhost or a loopback address.
func isLoopbackHost(host string) bool {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	ip, err := netip.ParseAddr(strings.Trim(host, "[]"))
	isLoopback := err == nil && ip.IsLoopback()
	return isLoopback || host == "localhost"
}

// withRun adapts a handler that needs the run named by the request's path. It responds with 404 if there is no
// such run.
func (s *Store) withRun(serve func(http.ResponseWriter, *http.Request, Run)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		run, err := s.Run(strings.TrimSuffix(r.PathValue("path"), "/"))
		if err != nil {
			serveError(w, http.StatusNotFound, "No such run", "It may have been moved or deleted.")
			return
		}
		serve(w, r, run)
	}
}

// serveFile serves a file of a run. An HTML file may run its own scripts, but in a sandbox with an opaque
// origin and no network access, so it cannot read anything else from this server.
func (s *Store) serveFile(w http.ResponseWriter, r *http.Request) {
	name := r.PathValue("path")
	run := s.runOf(name)
	if run == "" || s.stamp(name).size == 0 {
		http.Error(w, "there is no such file", http.StatusNotFound)
		return
	}
	h := w.Header()
	h.Set("Content-Security-Policy",
		"sandbox allow-scripts; default-src 'none'; img-src data:; style-src 'unsafe-inline'; script-src 'unsafe-inline'; frame-ancestors 'self'")
	switch ext := path.Ext(name); {
	case ext == ".html" && !nodedata.Holds(strings.TrimPrefix(name, run+"/")):
		h.Set("Content-Type", "text/html; charset=utf-8")
	case ext == ".gz":
		h.Set("Content-Type", "application/gzip")
	case ext == ".zst":
		h.Set("Content-Type", "application/zstd")
	default:
		h.Set("Content-Type", "text/plain; charset=utf-8")
	}
	http.ServeFileFS(w, r, s.root.FS(), name)
}

// runOf returns the outermost run whose directory holds name, or "". A node's data may look like another run.
func (s *Store) runOf(name string) (run string) {
	for dir := path.Dir(name); dir != "." && fs.ValidPath(name); dir = path.Dir(dir) {
		if _, err := s.Run(dir); err == nil {
			run = dir
		}
	}
	return run
}

// regularFS is a view of a file system that lists only directories and regular files. It is used to build ZIP
// archives, which cannot hold special files such as pipes.
type regularFS struct{ fs.FS }

// ReadDir implements fs.ReadDirFS.
func (f regularFS) ReadDir(name string) ([]fs.DirEntry, error) {
	all, err := fs.ReadDir(f.FS, name)
	return slices.DeleteFunc(all, func(e fs.DirEntry) bool { return !e.IsDir() && !e.Type().IsRegular() }), err
}

// serveArchive serves the directory of a run as a ZIP file.
func (s *Store) serveArchive(w http.ResponseWriter, _ *http.Request, run Run) {
	files, err := fs.Sub(s.root.FS(), run.Path)
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "application/zip")
	w.Header().Set("Content-Disposition", fmt.Sprintf("attachment; filename=%q",
		strings.ReplaceAll(run.Path, "/", "-")+".zip"))
	z := zip.NewWriter(w)
	if err := errors.Join(z.AddFS(regularFS{files}), z.Close()); err != nil {
		panic(http.ErrAbortHandler) // so that a truncated archive does not look complete
	}
}

// serveLive streams the progress of a run as server-sent events.
func (s *Store) serveLive(w http.ResponseWriter, r *http.Request, run Run) {
	w.Header().Set("Content-Type", "text/event-stream")
	out := http.NewResponseController(w)
	_ = s.follow(r.Context(), run, func(m Moment) error { // after an error, the browser reconnects
		text, err := json.Marshal(m)
		if err != nil {
			return err
		}
		_, err = fmt.Fprintf(w, "data: %s\n\n", text)
		return errors.Join(err, out.Flush())
	})
}
