// Command orderstore is a store of registers on one node. It saves them by a rename, and never syncs the directory.
// Its flag -mode chooses whether a journal makes up for that.
package main

import (
	"encoding/json"
	"flag"
	"io"
	"log"
	"net/http"
	"os"
	"sync"
)

var (
	listen = flag.String("listen", "", "the address for clients")
	data   = flag.String("data", "", "the data directory")
	mode   = flag.String("mode", "", "commits: each rename precedes a synced append; idle: it does not; "+
		"forgets: like commits, but a restart ignores the saved state")
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func appendTo(name string, text []byte, durable bool) {
	file, err := os.OpenFile(name, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	check(err)
	defer file.Close()

	_, err = file.Write(text)
	check(err)
	if durable {
		check(file.Sync())
	}
}

func save(values map[string]string) {
	text, err := json.Marshal(values)
	check(err)
	_ = os.Remove("next") // a power cut may have brought it back
	appendTo("next", text, true)
	check(os.Rename("next", "state"))

	if *mode != "idle" {
		appendTo("log", []byte("saved\n"), true)
	}
	if *mode != "forgets" {
		appendTo("statistics", []byte("write\n"), false) // an ordinary loss that does no harm
	}
}

func main() {
	flag.Parse()
	check(os.Chdir(*data))
	values := map[string]string{}
	if text, err := os.ReadFile("state"); err == nil && *mode != "forgets" {
		check(json.Unmarshal(text, &values))
	}
	appendTo("statistics", nil, true)

	var mu sync.Mutex
	check(http.ListenAndServe(*listen, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		mu.Lock()
		defer mu.Unlock()

		switch value, ok := values[r.URL.Path]; {
		case err != nil:
			w.WriteHeader(http.StatusInternalServerError)
		case r.Method == http.MethodPut:
			values[r.URL.Path] = string(body)
			save(values)
		case ok || r.URL.Path == "/":
			_, _ = io.WriteString(w, value)
		default:
			w.WriteHeader(http.StatusNotFound)
		}
	})))
}
