//go:build linux && !portable

package world

import (
	"container/heap"
	"math/rand/v2"
	"slices"
	"time"

	"senkei/harness/cluster"
)

// A healthy link takes between minLatency and twice that. Within a host, it takes loopbackLatency.
const (
	minLatency      = 500 * time.Microsecond
	loopbackLatency = 50 * time.Microsecond
)

// link is one direction of the network between two hosts.
type link struct {
	loopback bool
	rng      *rand.Rand
	cut      bool
	traffic  cluster.Traffic
	lateness cluster.Lateness
	busy     time.Duration // until when earlier packets use up the bandwidth
}

func (w *World) link(from, to *Host) *link {
	key := [2]*Host{from, to}
	if w.links[key] == nil {
		// The seed must not depend on the order in which links are first used, which a fault would change.
		ends := uint64(slices.Index(w.hosts, from))<<32 | uint64(slices.Index(w.hosts, to))
		w.links[key] = &link{loopback: from == to, rng: w.newRand(w.config.Seed, ends+1)}
	}
	return w.links[key]
}

// Cut makes a link drop everything. TCP sends it again after [World.Mend].
func (w *World) Cut(from, to *Host) {
	w.link(from, to).cut = true
	watchConnections(from, to)
}

// Mend undoes [World.Cut].
func (w *World) Mend(from, to *Host) { w.link(from, to).cut = false }

// Shape degrades a link, or restores it if t is zero. Packets that are on their way keep their delay, but see
// lingeringDelayMax. Of the fields of t, Duplicate, Reorder and Corrupt have no effect.
func (w *World) Shape(from, to *Host, t cluster.Traffic) {
	l := w.link(from, to)
	longestDelay := max(l.busy-w.now, 0) + l.traffic.Delay + l.traffic.Jitter
	if t == (cluster.Traffic{}) && longestDelay > lingeringDelayMax {
		w.release(l)
	}

	l.traffic, l.busy = t, 0
	watchConnections(from, to)
}

// lingeringDelayMax is the longest delay that TCP segments keep when their link is restored. Later segments queue
// behind them, so a longer one would block a link that counts as healthy.
const lingeringDelayMax = 4 * time.Second

// release makes the TCP segments that are on their way over l due now.
func (w *World) release(l *link) {
	for _, e := range w.events {
		if e.stream == nil || e.stream.link != l {
			continue
		}
		e.at = w.now
		for i, seg := range e.stream.segments {
			e.stream.segments[i].arrival = max(w.now, seg.sent)
		}
	}
	heap.Init(&w.events)
}

// arrival returns the time at which a packet arrives, unless it is dropped.
func (l *link) arrival(sent time.Duration, bytes int) time.Duration {
	if l.loopback {
		return sent + loopbackLatency
	}
	if kilobits := l.traffic.Bandwidth; kilobits > 0 {
		l.busy = max(l.busy, sent) + time.Duration(bytes)*8*time.Millisecond/time.Duration(kilobits)
		sent = l.busy
	}
	late := l.lateness.At(time.Unix(0, int64(sent)), l.traffic, l.rng.Int64N)
	return sent + late + minLatency + time.Duration(l.rng.Int64N(int64(minLatency)))
}

// drops decides the fate of a packet that is about to arrive.
func (l *link) drops(now time.Duration) bool {
	return l.cut || l.traffic.Gone(now) || l.traffic.Loss > 0 && l.rng.IntN(100) < l.traffic.Loss
}

// isLossy reports whether a packet may fail to arrive.
func (l *link) isLossy() bool {
	return l.cut || l.traffic.Reset || l.traffic.Flap > 0 || l.traffic.Loss > 0
}

// TestLink works out what would happen to the packets of a test, by the rules for real packets. It takes no time and
// changes nothing. It tests the link alone, even if a host has no power. The result's Link is not set.
func (w *World) TestLink(from, to *Host, t cluster.LinkTest) cluster.LinkResult {
	l := *w.link(from, to)
	l.rng, l.busy = rand.New(rand.NewPCG(w.config.Seed, uint64(w.now))), 0
	result := cluster.LinkResult{Sent: t.Packets}
	if t.Connect {
		result.Sent = 1
		result.Reset = l.traffic.Reset && !l.cut
		if !l.traffic.Reset && !l.drops(w.now) {
			result.Received = 1
		}
		return result
	}
	var delays, arrivals []time.Duration
	for i := range t.Packets {
		sent := w.now + t.Over*time.Duration(i)/time.Duration(t.Packets)
		arrival := l.arrival(sent, t.Bytes)
		if arrival <= w.now+t.Over+t.Wait && !l.drops(arrival) {
			delays, arrivals = append(delays, arrival-sent), append(arrivals, arrival)
		}
	}
	if result.Received = len(delays); result.Received == 0 {
		return result
	}
	slices.Sort(delays)
	result.Delay = max(0, delays[len(delays)/2]-minLatency)
	if span := slices.Max(arrivals) - slices.Min(arrivals); span > 0 {
		result.Rate = int(time.Duration((result.Received-1)*t.Bytes*8) * time.Millisecond / span)
	}
	return result
}
