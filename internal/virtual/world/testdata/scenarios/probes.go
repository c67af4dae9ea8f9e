//go:build senkei_sim

package main

import (
	"fmt"
	"io"
	"log"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"senkei/internal/virtual/trace"
)

func init() {
	scenarios["logging"] = func() { equal(output(host("n1"), "log-or-not"), "same: true") }
	roles["log-or-not"] = func([]string) {
		log.SetOutput(io.MultiWriter()) // with io.Discard, a logger does nothing
		silent := interleave(func(int) {})
		logged := interleave(func(i int) {
			log.Print(i)
			slog.Info("step", "fields", map[string]int{"i": i})
		})
		fmt.Println("same:", silent == logged)
	}

	probes["tracing"] = trace.Probe{Trace: true, Windows: []trace.Window{{To: time.Hour}}}
	scenarios["tracing"] = func() {
		start(host("n1"), "traced-server")
		time.Sleep(time.Second)
		check(must(http.Get("http://n1:80/key")).Body.Close())
		t := w.Trace()
		has := func(kind trace.Kind, path, function string) {
			expect(slices.ContainsFunc(t.Events, func(e trace.Event) bool {
				return e.Kind == kind && e.Path == path && strings.Contains(t.Stacks[e.Stack], function)
			}), kind, path, function)
		}
		has(trace.Request, "", "")
		has(trace.Write, "state", "main.saveAndAnswer")
		has(trace.Remove, "state", "main.saveAndAnswer")
		has(trace.Pass, "", "main.answerWithoutLock")
		has(trace.Reply, "", "finishRequest")
	}
	roles["traced-server"] = func([]string) { check(http.ListenAndServe(":80", http.HandlerFunc(saveAndAnswer))) }
}

// interleave returns what a few racing goroutines see of the scheduler, the clock, maps and math/rand.
func interleave(note func(int)) string {
	time.Sleep(time.Second)
	runtime.SimSeed(1)
	began := time.Now()
	var mu sync.Mutex
	var all sync.WaitGroup
	var seen []any
	for i := range 4 {
		all.Go(func() {
			for range 200 {
				note(i)
				mu.Lock()
				for key := range map[int]bool{1: true, 2: true, 3: true} {
					seen = append(seen, key)
				}
				seen = append(seen, i, rand.Int(), time.Since(began))
				mu.Unlock()
			}
		})
	}
	all.Wait()
	return fmt.Sprint(seen...)
}

func saveAndAnswer(w http.ResponseWriter, _ *http.Request) {
	check(os.WriteFile("state", []byte("1"), 0o644))
	check(os.Remove("state"))
	answerWithoutLock(w)
}

func answerWithoutLock(w io.Writer) { fmt.Fprint(w, "done") }
