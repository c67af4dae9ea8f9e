//go:build linux

package command

import (
	"container/heap"
	"context"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"sync"
	"time"

	"github.com/florianl/go-nfqueue/v2"
	"golang.org/x/sys/unix"

	"senkei/harness/cluster"
)

// shaper takes packets from the kernel's queue and says when each goes on, or that it does not.
// It is what netem is, for kernels that have none.
type shaper struct {
	mu      sync.Mutex
	queue   *nfqueue.Nfqueue // nil before the first packet may come
	doubles int              // the socket that doubled packets are sent on
	streams map[netip.Addr]*stream
	held    held
	count   uint64 // of packets that were held
	wake    chan struct{}
	broken  error
}

// stream is what comes from one peer.
type stream struct {
	traffic cluster.Traffic
	late    cluster.Lateness
	last    time.Time // when the latest packet that keeps its order goes on
	free    time.Time // when it has carried all that came, where bandwidth is limited
}

const (
	// packetBytesMax is a whole packet, queueMax how many wait in the kernel.
	packetBytesMax = 0xffff
	queueMax       = 0xffff
	readBytesMax   = 8 << 20
	// reorderBy is the most that a packet is held back to be overtaken, on top of the delay.
	reorderBy = 50 * time.Millisecond
	// longestQueue is how long a packet waits at most for a stream with little bandwidth.
	longestQueue = time.Second
)

// shape makes these the peers that are shaped. What waits from others goes on at once.
func (s *shaper) shape(shaped map[netip.Addr]cluster.Traffic) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(shaped) > 0 && s.queue == nil {
		if err := s.open(); err != nil {
			return err
		}
	}
	for peer := range s.streams {
		if _, still := shaped[peer]; !still {
			delete(s.streams, peer)
			s.held.release(peer)
		}
	}
	for peer, traffic := range shaped {
		if s.streams[peer] == nil {
			s.streams[peer] = &stream{}
		}
		s.streams[peer].traffic = traffic
	}
	s.nudge()
	return nil
}

// open begins to take packets, which goes on until the process ends.
func (s *shaper) open() error {
	raw, err := unix.Socket(unix.AF_INET, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.IPPROTO_RAW)
	if err == nil {
		err = unix.SetsockoptInt(raw, unix.SOL_SOCKET, unix.SO_MARK, doubledMark)
	}
	if err != nil {
		return fmt.Errorf("open a raw socket: %w", err)
	}
	queue, err := nfqueue.Open(&nfqueue.Config{
		NfQueue: queueNumber, MaxPacketLen: packetBytesMax, MaxQueueLen: queueMax, Copymode: nfqueue.NfQnlCopyPacket,
	})
	if err != nil {
		return fmt.Errorf("open the netfilter queue: %w", err)
	}
	_ = queue.Con.SetReadBuffer(readBytesMax) // less only loses packets sooner
	take := func(a nfqueue.Attribute) int {
		s.take(a)
		return 0
	}
	overrun := func(err error) int { return 0 } // packets that the queue had no room for are lost
	if err := queue.RegisterWithErrorFunc(context.Background(), take, overrun); err != nil {
		return fmt.Errorf("take packets from the netfilter queue: %w", err)
	}
	s.queue, s.doubles = queue, raw
	go s.run()
	return nil
}

// take decides what becomes of a packet.
func (s *shaper) take(a nfqueue.Attribute) {
	if a.PacketID == nil || a.Payload == nil || len(*a.Payload) < 20 {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	packet := *a.Payload
	peer := netip.AddrFrom4([4]byte(packet[12:16]))
	p := parcel{id: *a.PacketID, peer: peer, due: time.Now()}
	if l := s.streams[peer]; l != nil {
		if !l.send(&p, packet) {
			s.verdict(parcel{id: p.id, drop: true})
			return
		}
	}
	s.count++
	p.number = s.count
	heap.Push(&s.held, p)
	if s.held[0].number == p.number {
		s.nudge()
	}
}

// send says when the packet goes on and how, and false if it is lost.
func (l *stream) send(p *parcel, packet []byte) bool {
	t, now := l.traffic, p.due
	if chance(t.Loss) || t.Gone(monotonic()) {
		return false
	}
	at := now.Add(l.late.At(now, t, rand.Int64N))
	if t.Bandwidth > 0 {
		if l.free.Before(now) {
			l.free = now
		}
		free := l.free.Add(time.Duration(8*len(packet)) * time.Millisecond / time.Duration(t.Bandwidth))
		if free.Sub(now) > longestQueue {
			return false
		}
		l.free = free
		at = at.Add(free.Sub(now))
	}
	if chance(t.Reorder) {
		at = at.Add(time.Duration(rand.Int64N(int64(reorderBy + t.Delay))))
	} else {
		if at.Before(l.last) {
			at = l.last
		}
		l.last = at
	}
	p.due = at
	if chance(t.Duplicate) {
		p.twice = append([]byte(nil), packet...)
	}
	if chance(t.Corrupt) {
		p.changed = flipped(packet)
	}
	return true
}

func chance(percent int) bool { return percent > 0 && rand.IntN(100) < percent }

// flipped returns the packet with one wrong bit, behind the addresses and ports.
func flipped(packet []byte) []byte {
	begin := min(int(packet[0]&0xf)*4+8, len(packet)-1)
	changed := append([]byte(nil), packet...)
	at := begin + rand.IntN(len(packet)-begin)
	changed[at] ^= 1 << rand.IntN(8)
	return changed
}

// run lets packets go on when they are due.
func (s *shaper) run() {
	timer := time.NewTimer(time.Hour)
	for {
		s.mu.Lock()
		wait := time.Hour
		for len(s.held) > 0 {
			if wait = time.Until(s.held[0].due); wait > 0 {
				break
			}
			s.verdict(heap.Pop(&s.held).(parcel))
			wait = time.Hour
		}
		s.mu.Unlock()
		timer.Reset(wait)
		select {
		case <-timer.C:
		case <-s.wake:
		}
	}
}

func (s *shaper) nudge() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// verdict tells the kernel what becomes of a packet.
func (s *shaper) verdict(p parcel) {
	var err error
	switch {
	case p.drop:
		err = s.queue.SetVerdict(p.id, nfqueue.NfDrop)
	case p.changed != nil:
		err = s.queue.SetVerdictWithOption(p.id, nfqueue.NfAccept, nfqueue.WithAlteredPacket(p.changed))
	default:
		err = s.queue.SetVerdict(p.id, nfqueue.NfAccept)
	}
	if err == nil && p.twice != nil {
		to := &unix.SockaddrInet4{Addr: [4]byte(p.twice[16:20])}
		err = unix.Sendto(s.doubles, p.twice, 0, to)
	}
	if err != nil {
		s.broken = fmt.Errorf("let a packet go on: %w", err)
	}
}

// failed reports packets that were not passed on as they should have been.
func (s *shaper) failed() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	err := s.broken
	s.broken = nil
	return err
}

// parcel is a packet that waits in the kernel.
type parcel struct {
	id      uint32
	number  uint64 // of two that are due at the same time, the one with the smaller goes first
	peer    netip.Addr
	due     time.Time
	drop    bool
	changed []byte // what arrives in its place
	twice   []byte // what arrives after it
}

// held is a heap of parcels: the one that is due first is the first.
type held []parcel

func (h held) Len() int      { return len(h) }
func (h held) Swap(i, j int) { h[i], h[j] = h[j], h[i] }
func (h held) Less(i, j int) bool {
	return h[i].due.Before(h[j].due) || h[i].due.Equal(h[j].due) && h[i].number < h[j].number
}
func (h *held) Push(p any) { *h = append(*h, p.(parcel)) }

func (h *held) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}

// release makes all that came from a peer due, in the order in which it came.
func (h *held) release(peer netip.Addr) {
	for i := range *h {
		if (*h)[i].peer == peer {
			(*h)[i].due = time.Time{}
		}
	}
	heap.Init(h)
}
