package main

import (
	"fmt"
	"math/rand/v2"
	"time"
)

// unseededTimers names the scenario whose world is that of a run of release 7.
const unseededTimers = "unseeded timers"

func init() {
	scenarios["timers of two nodes draw different numbers"] = func() {
		first := output(host("n1"), "draw-in-timer")
		second := output(host("n2"), "draw-in-timer")
		expect(first != second, first)
	}

	scenarios[unseededTimers] = func() {
		equal(output(host("n1"), "draw-in-timer"), output(host("n2"), "draw-in-timer"))
	}

	roles["draw-in-timer"] = func([]string) {
		drawn := make(chan uint64)
		time.AfterFunc(time.Second, func() { drawn <- rand.Uint64() })
		fmt.Println(<-drawn)
	}
}
