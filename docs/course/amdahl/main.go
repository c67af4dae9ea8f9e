// Command amdahl measures a program's speedup with more goroutines, and compares it with Amdahl's law. One
// tenth of the work is serial, and the rest is split among the goroutines.
package main

import (
	"fmt"
	"math"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	pieces = 100 // equal pieces of work
	alone  = 10  // pieces that must run serially
	piece  = 100_000
	rounds = 3 // the fastest round counts, because other programs can only slow it down
)

// sink stores the results, so that the compiler cannot optimize the work away.
var sink [64]struct {
	value float64
	_     [56]byte // padding, so that goroutines do not share a cache line
}

func work(goroutine, pieces int) {
	x := 1.0
	for range pieces * piece {
		x = math.Sqrt(x + 1)
	}
	sink[goroutine%len(sink)].value = x
}

// measure does all the work with n goroutines, and returns how long it took.
func measure(n int) time.Duration {
	began := time.Now()
	work(0, alone)
	var all sync.WaitGroup
	for g := range n {
		share := (pieces-alone)*(g+1)/n - (pieces-alone)*g/n
		all.Go(func() { work(g, share) })
	}
	all.Wait()
	return time.Since(began)
}

func main() {
	most := 2 * runtime.GOMAXPROCS(0)
	var speedups []float64
	var one time.Duration
	fmt.Printf("%d processors; %d of %d pieces cannot be shared\n\ngoroutines  time    speedup  Amdahl\n",
		runtime.GOMAXPROCS(0), alone, pieces)
	for n := 1; n <= most; n++ {
		took := time.Duration(math.MaxInt64)
		for range rounds {
			took = min(took, measure(n))
		}
		if n == 1 {
			one = took
		}
		speedups = append(speedups, one.Seconds()/took.Seconds())
		fmt.Printf("%10d  %4d ms  %6.2f  %6.2f  %s\n",
			n, took.Milliseconds(), speedups[n-1], predictedSpeedup(n), strings.Repeat("█", int(10*speedups[n-1])))
	}
	if err := os.WriteFile("amdahl.svg", []byte(plot(speedups)), 0o644); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	fmt.Println("\nThe plot is in amdahl.svg: dots are measured, the line is the law.")
}

// predictedSpeedup returns the speedup that Amdahl's law predicts for n goroutines. The speedup is limited by the
// share of the work that must run serially.
func predictedSpeedup(n int) float64 {
	share := float64(alone) / pieces
	return 1 / (share + (1-share)/float64(n))
}

// plot returns an SVG chart of the measured and the predicted speedups.
func plot(speedups []float64) string {
	const width, height, margin = 640.0, 400.0, 40.0
	top := max(predictedSpeedup(len(speedups)), slices.Max(speedups))
	x := func(n int) float64 { return margin + (width-2*margin)*float64(n-1)/float64(len(speedups)-1) }
	y := func(speedup float64) float64 { return height - margin - (height-2*margin)*speedup/top }
	var line, dots strings.Builder
	for i, s := range speedups {
		fmt.Fprintf(&line, "%.1f,%.1f ", x(i+1), y(predictedSpeedup(i+1)))
		fmt.Fprintf(&dots, `<circle cx="%.1f" cy="%.1f" r="5"/><text x="%.1f" y="%.1f">%d</text>`,
			x(i+1), y(s), x(i+1), height-margin/2, i+1)
	}
	return fmt.Sprintf(`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %g %g" font-family="sans-serif" font-size="14" text-anchor="middle">
<rect width="100%%" height="100%%" fill="white"/>
<polyline points="%s" fill="none" stroke="#888" stroke-width="2"/>
<g fill="#06c">%s</g>
<text x="%g" y="20">speedup by number of goroutines, up to %.1f</text>
</svg>
`, width, height, line.String(), dots.String(), width/2, top)
}
