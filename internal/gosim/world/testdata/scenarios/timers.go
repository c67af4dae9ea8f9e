package main

import (
	"fmt"
	"math/rand/v2"
	"time"
)

func init() {
	scenarios["timers of two nodes draw different numbers"] = func() {
		first := output(host("n1"), "draw-in-timer")
		second := output(host("n2"), "draw-in-timer")
		expect(first != second, first)
	}

	roles["draw-in-timer"] = func([]string) {
		drawn := make(chan uint64)
		time.AfterFunc(time.Second, func() { drawn <- rand.Uint64() })
		fmt.Println(<-drawn)
	}
}
