// Liststore is a register store that starts as many small stores do. A node listens for its peers on its own entry in
// -peers, and for clients on the next port. It recognizes a repeated write by its client and serial number.
//
// One node holds the data: the one at -primary, or else the first. The others forward each request to its client port.
package main

import (
	"flag"
	"fmt"
	"hash/crc32"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"
)

var (
	id      = flag.Int("id", 1, "this node's position in -peers, from 1")
	peers   = flag.String("peers", "", "the peer addresses of all nodes, separated by commas")
	primary = flag.String("primary", "", "the peer address of a node outside -peers that must serve at the start")
	delay   = flag.Duration("delay", 0, "how long to wait before starting")
	gossip  = flag.Bool("gossip", false, "send this node's own entry along with each forwarded request")
	strict  = flag.Duration("strict", 0, "after this time, drop the requests of nodes that have another list of peers")
	lossy   = flag.Duration("lossy", 0, "after this time, drop all requests")
	timeout = flag.Duration("timeout", 300*time.Millisecond, "how long to wait for another node")
)

var started = time.Now()

// isDue reports whether a flag's time has come. 0 is never.
func isDue(after time.Duration) bool { return after > 0 && time.Since(started) > after }

// client makes a connection for each request, so none stays open for a test to see.
var client = http.Client{Transport: &http.Transport{DisableKeepAlives: true}}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// clientAddress returns the address of the client port that belongs to a peer address.
func clientAddress(peer string) string {
	host, port, _ := net.SplitHostPort(peer)
	return net.JoinHostPort(host, strconv.Itoa(must(strconv.Atoi(port))+1))
}

func listHash() string { return fmt.Sprint(crc32.ChecksumIEEE([]byte(*peers))) }

type store struct {
	mu      sync.Mutex
	log     *os.File
	values  map[string]string
	serials map[string]int // the latest of each client
}

func openStore() *store {
	s := &store{values: map[string]string{}, serials: map[string]int{}}
	s.log = must(os.OpenFile("log", os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o600))
	for line := range strings.Lines(string(must(io.ReadAll(s.log)))) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		s.values[key] = value
	}
	return s
}

func (s *store) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	// A dropped request is answered as if its key were empty. The lists stand for the versions of a hash ring.
	list := r.Header.Get("List")
	if isDue(*lossy) || isDue(*strict) && list != "" && list != listHash() {
		return
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	key, from := r.URL.Path, r.FormValue("client")
	if serial, _ := strconv.Atoi(r.FormValue("serial")); serial > s.serials[from] {
		must(fmt.Fprintln(s.log, key, r.FormValue("value")))
		s.values[key], s.serials[from] = r.FormValue("value"), serial
	}
	fmt.Fprint(w, s.values[key])
}

// forwarder returns a handler that passes requests on to the node with the given peer address.
func forwarder(own, to string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		request := must(http.NewRequest(r.Method, "http://"+clientAddress(to)+r.RequestURI, nil))
		request.Header.Set("List", listHash())
		if *gossip {
			request.Header.Set("From", own)
		}

		response, err := client.Do(request)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadGateway)
			return
		}
		defer response.Body.Close()

		value, err := io.ReadAll(response.Body)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadGateway)
			return
		}
		w.Write(value)
	}
}

func main() {
	flag.Parse()
	client.Timeout = *timeout
	time.Sleep(*delay)
	all := strings.Split(*peers, ",")
	own := all[*id-1]
	log.Print("peers: ", *peers)

	var handler http.Handler
	switch {
	case *primary != "":
		must(client.Get("http://" + *primary)).Body.Close()
		handler = forwarder(own, *primary)
	case *id > 1:
		handler = forwarder(own, all[0])
	default:
		handler = openStore()
	}

	go http.Serve(must(net.Listen("tcp", own)), http.NotFoundHandler())
	log.Fatal(http.Serve(must(net.Listen("tcp", clientAddress(own))), handler))
}
