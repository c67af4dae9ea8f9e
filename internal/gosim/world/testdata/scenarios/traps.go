package main

import (
	"fmt"
	"os"
	"sync"
	"time"

	"senkei/internal/gosim/world"
)

type worker struct{ mu sync.Mutex }

// work makes one operation of each kind that a trap counts, and prints its number afterwards.
func (wk *worker) work() {
	c, other := make(chan int, 1), make(chan int)

	wk.mu.Lock()
	fmt.Println(1)
	wk.mu.Unlock()

	c <- 1
	fmt.Println(2)

	<-c
	fmt.Println(3)

	close(c)
	fmt.Println(4)

	select {
	case <-c:
	case <-other:
	}
	fmt.Println(5)

	go func() {}()
	fmt.Println(6)

	os.Getuid()
	fmt.Println(7)
}

const workOperations = 7

// notify is small enough to be inlined.
func notify(c chan int) { c <- 1 }

func isSprung(t *world.Trap) bool {
	select {
	case <-t.Sprung():
		return true
	default:
		return false
	}
}

func init() {
	roles["worker"] = func([]string) {
		time.Sleep(time.Second)
		new(worker).work()
	}
	scenarios["traps"] = func() {
		for count := 1; count <= workOperations; count++ {
			h := host(fmt.Sprint("n", count))
			trap := must(h.SetTrap("worker.work", count))
			p := start(h, "worker")

			<-trap.Sprung()
			time.Sleep(time.Minute)
			equal(len(h.Log()), count-1)

			trap.Remove()
			<-p.Done()
			equal(len(h.Log()), workOperations)
		}
	}

	scenarios["a trap holds nothing outside its function"] = func() {
		h := host("n1")
		late := must(h.SetTrap("work", workOperations+1))
		overlay := must(h.SetTrap("run", 1)) // the overlay has a method of this name
		output(h, "worker")
		expect(!isSprung(late) && !isSprung(overlay))
	}

	scenarios["a goroutine passes from one trap to another without moving"] = func() {
		h := host("n1")
		first := must(h.SetTrap("work", 3))
		p := start(h, "worker")
		<-first.Sprung()

		second := must(h.SetTrap("work", 1))
		first.Remove()
		<-second.Sprung()
		time.Sleep(time.Minute)
		equal(len(h.Log()), 2)

		second.Remove()
		<-p.Done()
	}

	roles["notifier"] = func([]string) {
		go func() {
			for range time.Tick(time.Second) {
				fmt.Println("tick")
			}
		}()
		notify(make(chan int, 1))
		os.Exit(0)
	}
	scenarios["a trap sees an inlined function, and lets the other goroutines run"] = func() {
		h := host("n1")
		trap := must(h.SetTrap("main.notify", 1))
		start(h, "notifier")
		time.Sleep(3500 * time.Millisecond)
		expect(isSprung(trap))
		equal(len(h.Log()), 3)
	}
}
