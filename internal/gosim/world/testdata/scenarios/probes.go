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

	"senkei/internal/gosim/trace"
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
		has(trace.Write, "state", "main.saveAndAnswer")
		has(trace.Open, "state", "main.saveAndAnswer")
		has(trace.Remove, "state", "main.saveAndAnswer")
		has(trace.Pass, "", "main.answerWithoutLock")
		has(trace.Send, "", "finishRequest")
	}
	roles["traced-server"] = func([]string) { check(http.ListenAndServe(":80", http.HandlerFunc(saveAndAnswer))) }

	// Each round of the loop is traced, which takes more CPU time in all than the watchdog allows without progress.
	probes["traced polling"] = trace.Probe{Trace: true, ProfileUntil: time.Hour}
	scenarios["traced polling"] = func() { output(host("n1"), "poll-with-lock") }
	roles["poll-with-lock"] = func([]string) {
		var mu sync.Mutex
		began := time.Now()
		for isDone := false; !isDone; {
			mu.Lock()
			isDone = time.Since(began) > 8*time.Second
			mu.Unlock()
		}
	}

	probes["wakers"] = trace.Probe{Trace: true, Windows: []trace.Window{{To: time.Hour}}}
	scenarios["wakers"] = func() {
		start(host("n1"), "waker")
		time.Sleep(time.Second)
		t := w.Trace()
		for _, function := range []string{"main.onlyStart(", "main.onlySend(", "main.onlyClose(", "main.onlyLog("} {
			isThere := func(e trace.Event) bool { return strings.Contains(t.Stacks[e.Stack], function) }
			expect(slices.ContainsFunc(t.Events, isThere), function)
		}
	}
	roles["waker"] = func([]string) {
		c := make(chan bool, 1)
		onlyStart()
		onlySend(c)
		onlyClose(c)
		onlyLog()
	}

	probes["holders"] = trace.Probe{Trace: true, ProfileUntil: time.Hour}
	scenarios["holders"] = func() {
		p := start(host("n1"), "deadlock")
		time.Sleep(2 * time.Second)
		p.Kill()

		t := w.Trace()
		find := func(events []trace.Event, text string) trace.Event {
			i := slices.IndexFunc(events, func(e trace.Event) bool { return strings.Contains(t.Stacks[e.Stack], text) })
			expect(i >= 0, text)
			return events[i]
		}
		equal(len(t.Holds), 2) // the reader's, and the writer's on the mutex that keeps other writers out
		hold := find(t.Holds, "main.sendUnderLock(")
		equal(find(t.Waits, "[chan send]").Goroutine, hold.Goroutine)
		equal(find(t.Waits, "[sync.RWMutex.RLock]").Lock, hold.Lock)
	}
	roles["deadlock"] = func([]string) {
		var rw sync.RWMutex
		rw.Lock()
		rw.Unlock()
		rw.RLock()
		rw.RUnlock()

		go sendUnderLock(&rw)
		time.AfterFunc(time.Second/2, rw.Lock)
		time.Sleep(time.Second)
		rw.RLock()
	}
}

func onlyStart()            { go time.Sleep(0) }
func onlySend(c chan bool)  { c <- true }
func onlyClose(c chan bool) { close(c) }
func onlyLog()              { log.Print("here") }

func sendUnderLock(rw *sync.RWMutex) {
	rw.RLock()
	make(chan bool) <- true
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
	must(os.ReadFile("state"))
	check(os.Remove("state"))
	answerWithoutLock(w)
}

func answerWithoutLock(w io.Writer) { fmt.Fprint(w, "done") }
