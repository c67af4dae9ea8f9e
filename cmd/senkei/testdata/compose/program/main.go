// Command program is every service of the compose files in testdata. As "serve", it keeps registers in files on the
// primary, and forwards requests to the primary elsewhere.
package main

import (
	"io"
	"log"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"sync"
)

func main() {
	switch os.Args[1] {
	case "init":
		name, err := os.ReadFile("/seed/primary")
		check(err)
		check(os.WriteFile("/seed/primary", []byte("overwritten"), 0o644))
		check(os.WriteFile("/shared/primary", name, 0o644))
	case "health":
		_, err := http.Get("http://127.0.0.1:8000/health")
		check(err)
	case "second-try": // fails once, and then needs a file
		if os.Mkdir("/tried", 0o755) == nil {
			log.Fatal("the first try fails")
		}
		_, err := os.Stat(os.Args[2])
		check(err)
	case "prepare":
		prepare()
	case "look":
		look()
	case "serve":
		serve()
	default:
		log.Fatal("this job fails")
	}
}

func serve() {
	primary, err := os.ReadFile("/shared/primary")
	check(err)
	_, err = os.Stat("/etc/store/store.conf")
	check(err)
	name, err := os.Hostname()
	check(err)
	if name != string(primary) {
		proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: string(primary) + ":8000"})
		log.Fatal(http.ListenAndServe(":8000", proxy))
	}
	var mu sync.Mutex
	log.Fatal(http.ListenAndServe(":8000", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			panic(http.ErrAbortHandler)
		}
		mu.Lock()
		defer mu.Unlock()
		path := "/data" + r.URL.Path
		switch value, err := os.ReadFile(path); {
		case r.URL.Path == "/leader":
			w.Write([]byte(`{"leader": "http://` + name + `:8000"}`))
		case r.Method == http.MethodPut:
			check(os.WriteFile(path+".new", body, 0o644))
			check(os.Rename(path+".new", path))
		case err != nil:
			w.WriteHeader(http.StatusNotFound)
		default:
			w.Write(value)
		}
	})))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
