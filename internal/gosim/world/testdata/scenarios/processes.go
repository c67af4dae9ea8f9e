package main

import (
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"syscall"
	"time"

	"senkei/internal/gosim/world"
)

func init() {
	scenarios["a kill closes sockets and frees ports"] = func() {
		h := host("n1")
		p := start(h, "echo")
		conn := must(net.Dial("tcp", "n1:7"))
		must(roundTrip(conn))
		p.Kill()
		<-p.Done()
		equal(p.Err().Error(), "signal: killed")
		_, err := conn.Read(make([]byte, 1))
		equal(err, io.EOF)
		_, err = net.Dial("tcp", "n1:7")
		expect(errors.Is(err, syscall.ECONNREFUSED), err)
		start(h, "echo")
		must(roundTrip(must(net.Dial("tcp", "n1:7"))))
	}

	scenarios["a paused process answers when it resumes"] = func() {
		p := start(host("n1"), "echo")
		p.Pause()
		time.AfterFunc(5*time.Second, p.Resume)
		equal(must(roundTrip(must(net.Dial("tcp", "n1:7")))).Round(time.Second), 5*time.Second)
	}

	roles["tickers"] = func([]string) {
		for range 50 {
			go func() {
				for range time.Tick(time.Second) {
					fmt.Println("tick")
				}
			}()
		}
		select {}
	}
	scenarios["a stall freezes some goroutines until it ends"] = func() {
		h := host("n1")
		p := start(h, "tickers")
		p.Stall(3)
		time.Sleep(1500 * time.Millisecond)
		frozen := p.Stalled()
		expect(frozen > 0 && frozen < 50, frozen)
		equal(len(h.Log()), 50-frozen)
		p.Stall(0)
		time.Sleep(50 * time.Millisecond)
		equal(p.Stalled(), 0)
		equal(len(h.Log()), 50)
	}

	roles["lockers"] = func([]string) {
		for range 50 {
			go func() {
				var mu sync.RWMutex
				for range time.Tick(time.Second) {
					mu.Lock()
					fmt.Println("locked")
					mu.Unlock()
				}
			}()
		}
		select {}
	}
	scenarios["a stall at locks freezes all goroutines in a function, or none"] = func() {
		h := host("n1")
		p := start(h, "lockers")
		time.Sleep(500 * time.Millisecond)
		seen := map[int]bool{}
		for round := range 20 {
			p.StallAtLocks(2)
			time.Sleep(900 * time.Millisecond)
			seen[p.Stalled()] = true
			p.Stall(0)
			time.Sleep(100 * time.Millisecond)
			equal(len(h.Log()), 50*(round+1))
		}
		expect(len(seen) == 2 && seen[0] && seen[50], seen)
	}

	scenarios["stacks show every goroutine of a paused process"] = func() {
		h := host("n1")
		p := start(h, "tickers")
		p.Pause()
		time.Sleep(5 * time.Second)
		equal(strings.Count(p.Stacks(), "[chan receive"), 50)
		equal(len(h.Log()), 0)
	}

	scenarios["a fast clock fires timers early"] = func() {
		h := host("n1")
		time.AfterFunc(2*time.Second, func() { h.SetClockRate(400) })
		equal(output(h, "sleep"), "wall 10s, monotonic 10s")
		equal(w.Now().Round(100*time.Millisecond), 4*time.Second)
		equal(h.ReadClock().Ahead.Round(100*time.Millisecond), 6*time.Second)
	}

	scenarios["a strobe moves the wall clock in every second period"] = func() {
		h := host("n1")
		h.StrobeClock(time.Minute, 8*time.Second)
		equal(output(h, "sleep"), "wall 1m10s, monotonic 10s")
		equal(output(h, "sleep"), "wall -50s, monotonic 10s")
	}

	scenarios["a program without the overlay is refused"] = func() {
		_, err := host("n1").Start(world.Command{Path: plainProgram(), Args: []string{"plain"}})
		expect(errors.Is(err, world.ErrNoOverlay), err)
	}
}
