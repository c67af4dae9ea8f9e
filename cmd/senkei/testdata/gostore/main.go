// Gostore is a store of registers on one node, for the tests of simulated Go programs. It speaks HTTP and Redis'
// protocol, and can be given a defect.
package main

import (
	"bufio"
	"flag"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"time"
	_ "unsafe" // for go:linkname
)

var (
	httpAddress  = flag.String("http", "", "where to serve HTTP")
	redisAddress = flag.String("redis", "", "where to serve Redis' protocol")
	defect       = flag.String("defect", "none", "none, forget, unsynced, slow, stuck, child, in-place, or one of those in misbehave and main")
	erratic      = flag.Bool("erratic", false, "send the CPU's cycle counter, which is not simulated, so that each run differs")
)

// longBytes is the length from which the defects that end in "-long" hit a value.
const longBytes = 1024

//go:linkname cputicks runtime.cputicks
func cputicks() int64

type store struct {
	mu     sync.Mutex
	values map[string]string
	file   *os.File
	dir    *os.File
}

func open() *store {
	s := &store{values: map[string]string{}}
	text, _ := os.ReadFile("log")
	for line := range strings.Lines(string(text)) {
		// A power cut may leave zeros anywhere in a line.
		record, isWhole := strings.CutSuffix(strings.TrimSuffix(line, "\n"), " end")
		key, value, _ := strings.Cut(record, " ")
		isLost := *defect == "forget-long" && len(value) > longBytes
		if isWhole && !strings.Contains(record, "\x00") && !isLost && *defect != "forget" {
			s.values[key] = value
		}
	}
	var err error
	s.file, err = os.OpenFile("log", os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	check(err)
	s.dir, err = os.Open(".")
	check(err)
	check(s.dir.Sync())
	if *defect != "unsynced" { // a killed process may have left a write unsynced, which is about to be read
		check(s.file.Sync())
	}
	log.Printf("recovered %d keys", len(s.values))
	return s
}

func (s *store) get(key string) (string, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	value, ok := s.values[key]
	return value, ok
}

func (s *store) put(key, value string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if *defect == "slow" {
		time.Sleep(70 * time.Millisecond)
	}
	if *defect == "child" {
		startChild()
	}
	if *defect == "stuck" && value == "20" {
		select {}
	}
	_, err := fmt.Fprintf(s.file, "\n%s %s end\n", key, value)
	check(err)
	if *defect != "unsynced" {
		check(s.file.Sync())
	}
	s.values[key] = value
}

// compact rewrites the log. With the defect "in-place", a crash meanwhile loses it.
func (s *store) compact() {
	s.mu.Lock()
	defer s.mu.Unlock()
	name := "log.new"
	if *defect == "in-place" {
		name = "log"
	}
	var text strings.Builder
	for key, value := range s.values {
		fmt.Fprintf(&text, "%s %s end\n", key, value)
	}
	check(s.file.Close())
	var err error
	s.file, err = os.Create(name)
	check(err)
	_, err = s.file.WriteString(text.String())
	check(err)
	check(s.file.Sync())
	check(os.Rename(name, "log"))
	check(s.dir.Sync())
}

func startChild() {
	if err := exec.Command("/bin/true").Run(); err != nil {
		panic(err)
	}
}

func (s *store) serveRedis(c net.Conn) {
	defer c.Close()
	for in := bufio.NewReader(c); ; {
		var count, length int
		if _, err := fmt.Fscanf(in, "*%d\r\n", &count); err != nil {
			return
		}
		words := make([]string, count)
		for i := range words {
			if _, err := fmt.Fscanf(in, "$%d\r\n%s\r\n", &length, &words[i]); err != nil {
				return
			}
		}
		if words[0] != "GET" {
			fmt.Fprint(c, "-ERR unknown command\r\n")
		} else if value, ok := s.get(words[1]); ok {
			fmt.Fprintf(c, "$%d\r\n%s\r\n", len(value), value)
		} else {
			fmt.Fprint(c, "$-1\r\n")
		}
	}
}

// misbehave carries out the defects that show as the process starts.
func misbehave() {
	written, _ := os.ReadFile("log")
	_, simulated := os.LookupEnv("SENKEI_SIM_SEED")
	switch *defect {
	case "early-child":
		startChild()
	case "occasional-child":
		if rand.IntN(5) == 0 {
			startChild()
		}
	case "chatter":
		for {
			log.Print(strings.Repeat("again ", 200))
		}
	case "no-restart":
		panicIf(len(written) > 0)
	case "no-simulated-restart":
		panicIf(simulated && len(written) > 0)
	case "no-late-simulated-restart":
		panicIf(simulated && strings.Count(string(written), "end") > 100)
	case "no-simulated-start":
		panicIf(simulated)
		panicIf(os.TempDir() == "/tmp") // a cross-check must keep real processes out of it
	case "simulated-hang":
		if simulated {
			time.Sleep(time.Hour)
		}
	}
}

func panicIf(broken bool) {
	if broken {
		panic("cannot open the log")
	}
}

func main() {
	flag.Parse()
	misbehave()
	var cycles int64
	if *erratic {
		cycles = cputicks()
	}
	s := open()
	listener, err := net.Listen("tcp", *redisAddress)
	check(err)
	go func() {
		for {
			c, err := listener.Accept()
			check(err)
			go s.serveRedis(c)
		}
	}()
	http.HandleFunc("GET /{$}", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, cycles) })
	http.HandleFunc("POST /compact", func(http.ResponseWriter, *http.Request) {
		if *defect == "mute-compaction" {
			panic(http.ErrAbortHandler)
		}
		s.compact()
	})
	http.HandleFunc("PUT /{key}", func(w http.ResponseWriter, r *http.Request) {
		value, err := io.ReadAll(r.Body)
		switch isLong := len(value) > longBytes; {
		case err != nil:
		case isLong && *defect == "refuse-long":
			w.WriteHeader(http.StatusRequestEntityTooLarge)
		case isLong && *defect == "panic-long":
			go panic("the value does not fit a page")
		case isLong && *defect == "cut-long":
			s.put(r.PathValue("key"), string(value[:longBytes])+`"`)
		case isLong && *defect == "tear-long":
			s.put(r.PathValue("key"), string(value[:longBytes]))
		case *defect == "numbers-only":
			n, _ := strconv.Atoi(string(value))
			s.put(r.PathValue("key"), strconv.Itoa(n))
		default:
			s.put(r.PathValue("key"), string(value))
		}
	})
	check(http.ListenAndServe(*httpAddress, nil))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
