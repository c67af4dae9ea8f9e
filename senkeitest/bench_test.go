package senkeitest_test

import (
	"flag"
	"sync"
	"testing"
	"time"

	"senkei/history"
	"senkei/internal/base/processes"
	"senkei/senkeitest"
)

func flagArtifacts(value string) error { return flag.Set("test.artifacts", value) }

// BenchmarkRecord measures recording one operation, on all processors in parallel.
func BenchmarkRecord(b *testing.B) {
	r := senkeitest.New(&fake{TB: b}, register)
	in, out := read, found(1)
	b.ReportAllocs()
	defer reportCPU(b, processes.Used())
	b.RunParallel(func(pb *testing.PB) {
		c := r.Client()
		for pb.Next() {
			c.Begin(in).OK(out)
		}
	})
}

// BenchmarkMutexAppend measures the usual approach for comparison: two events, without timestamps,
// appended to a shared slice under a mutex.
func BenchmarkMutexAppend(b *testing.B) {
	type event struct {
		client int
		in     history.Input
		out    history.Output
	}
	var mu sync.Mutex
	var events []event
	in, out := read, found(1)
	b.ReportAllocs()
	defer reportCPU(b, processes.Used())
	b.RunParallel(func(pb *testing.PB) {
		for pb.Next() {
			mu.Lock()
			events = append(events, event{client: 1, in: in})
			mu.Unlock()
			mu.Lock()
			events = append(events, event{client: 1, out: out})
			mu.Unlock()
		}
	})
}

// reportCPU reports the CPU time of the process, which depends little on other load.
func reportCPU(b *testing.B, before time.Duration) {
	b.ReportMetric(float64(processes.Used()-before)/float64(b.N), "cpu-ns/op")
}
