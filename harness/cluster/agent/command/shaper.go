//go:build linux

package command

import (
	"container/heap"
	"context"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/florianl/go-nfqueue/v2"
	"golang.org/x/sys/unix"

	"senkei/harness/cluster"
)

// shaper delays, drops, reorders, duplicates and corrupts incoming packets. It does the job of Linux's netem
// in user space, because some kernels lack netem.
//
// The nftables rules send the packets of shaped peers to a netfilter queue, where the kernel holds each
// packet until it gets a verdict. The shaper delays a packet by delaying that verdict: enqueue picks a
// release time, and run accepts the packet at that time.
type shaper struct {
	mu        sync.Mutex
	queue     *nfqueue.Nfqueue // nil until a peer is first shaped
	rawSocket int              // raw socket for sending duplicates
	peers     map[netip.Addr]*peerState
	cut       []netip.Addr // the peers whose packets are dropped when they come due
	pending   packetHeap
	count     uint64 // packets queued so far
	wake      chan struct{}
	lastErr   error
}

// peerState holds the shaping state for one peer.
type peerState struct {
	traffic   cluster.Traffic
	latency   cluster.Lateness
	lastDue   time.Time // release time of the latest in-order packet
	busyUntil time.Time // under a bandwidth limit, when the backlog will have been transmitted
}

const (
	// maxPacketBytes is the maximum IP packet size. maxQueuedPackets is the kernel queue's capacity in packets.
	maxPacketBytes   = 0xffff
	maxQueuedPackets = 0xffff
	readBufferBytes  = 8 << 20
	// To reorder a packet, the shaper holds it back so that later packets overtake it. This extra delay is
	// random, between 0 and maxReorderDelay + Traffic.Delay.
	maxReorderDelay = 50 * time.Millisecond
	// maxBacklog limits how long a packet may have to wait under a bandwidth limit. A packet that would wait longer is
	// dropped.
	maxBacklog = time.Second
)

// shape replaces the set of shaped peers. If a peer is no longer in the set, its delayed packets are released.
//
// The packets in the queue have passed the rules that cut a link, so the shaper itself must drop those of the cut peers.
func (s *shaper) shape(shaped map[netip.Addr]cluster.Traffic, cut []netip.Addr) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(shaped) > 0 && s.queue == nil {
		if err := s.open(); err != nil {
			return err
		}
	}

	s.cut = cut
	for peer := range s.peers {
		if _, still := shaped[peer]; !still {
			delete(s.peers, peer)
			s.pending.releaseBy(peer, time.Time{})
		}
	}
	for peer, traffic := range shaped {
		if s.peers[peer] == nil {
			s.peers[peer] = &peerState{}
		}
		s.reshape(peer, traffic)
	}
	s.wakeUp()
	return nil
}

// reshape changes the traffic of a shaped peer. If the delay falls, so does that of the held packets, because all later
// ones would wait behind them.
func (s *shaper) reshape(peer netip.Addr, t cluster.Traffic) {
	state := s.peers[peer]
	if longest := t.Delay + t.Jitter; longest < state.traffic.Delay+state.traffic.Jitter {
		deadline := time.Now().Add(longest)
		s.pending.releaseBy(peer, deadline)
		if state.lastDue.After(deadline) {
			state.lastDue = deadline
		}
	}
	state.traffic = t
}

// open starts reading the netfilter queue. The shaper then runs until the process exits.
func (s *shaper) open() error {
	raw, err := unix.Socket(unix.AF_INET, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.IPPROTO_RAW)
	if err == nil {
		err = unix.SetsockoptInt(raw, unix.SOL_SOCKET, unix.SO_MARK, duplicateMark)
	}
	if err != nil {
		return fmt.Errorf("open a raw socket: %w", err)
	}
	queue, err := nfqueue.Open(&nfqueue.Config{
		NfQueue: queueNumber, MaxPacketLen: maxPacketBytes, MaxQueueLen: maxQueuedPackets,
		Copymode: nfqueue.NfQnlCopyPacket,
	})
	if err != nil {
		return fmt.Errorf("open the netfilter queue: %w", err)
	}
	_ = queue.Con.SetReadBuffer(readBufferBytes) // a smaller buffer only drops packets sooner
	take := func(a nfqueue.Attribute) int {
		s.enqueue(a)
		return 0
	}
	overrun := func(err error) int { return 0 } // packets that overflow the queue are lost
	if err := queue.RegisterWithErrorFunc(context.Background(), take, overrun); err != nil {
		return fmt.Errorf("take packets from the netfilter queue: %w", err)
	}
	s.queue = queue
	s.rawSocket = raw
	go s.run()
	return nil
}

// enqueue handles a packet from the kernel's queue: it either drops the packet or schedules its release.
func (s *shaper) enqueue(a nfqueue.Attribute) {
	if a.PacketID == nil || a.Payload == nil || len(*a.Payload) < 20 {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	packet := *a.Payload
	peer := netip.AddrFrom4([4]byte(packet[12:16]))
	p := queuedPacket{id: *a.PacketID, peer: peer, due: time.Now()}
	if l := s.peers[peer]; l != nil {
		if !l.schedule(&p, packet) {
			s.verdict(queuedPacket{id: p.id, drop: true})
			return
		}
	}
	s.count++
	p.number = s.count
	heap.Push(&s.pending, p)
	if s.pending[0].number == p.number {
		s.wakeUp()
	}
}

// schedule decides when the packet p is released, and whether it is duplicated or corrupted. It returns false if the
// packet is to be dropped.
func (s *peerState) schedule(p *queuedPacket, packet []byte) bool {
	t, now := s.traffic, p.due
	if chance(t.Loss) || t.Gone(monotonic()) {
		return false
	}
	at := now.Add(s.latency.At(now, t, rand.Int64N))
	if t.Bandwidth > 0 {
		if s.busyUntil.Before(now) {
			s.busyUntil = now
		}
		// The packet's own transmission does not count, or a slow link would never carry a large packet.
		if s.busyUntil.Sub(now) > maxBacklog {
			return false
		}
		s.busyUntil = s.busyUntil.Add(time.Duration(8*len(packet)) * time.Millisecond / time.Duration(t.Bandwidth))
		at = at.Add(s.busyUntil.Sub(now))
	}
	if chance(t.Reorder) {
		at = at.Add(time.Duration(rand.Int64N(int64(maxReorderDelay + t.Delay))))
	} else {
		if at.Before(s.lastDue) {
			at = s.lastDue
		}
		s.lastDue = at
	}
	p.due = at

	// An intact copy would make up for a corrupted packet.
	if chance(t.Corrupt) {
		p.corrupted = flipRandomBit(packet)
	} else if chance(t.Duplicate) {
		p.duplicate = append([]byte(nil), packet...)
	}
	return true
}

func chance(percent int) bool { return percent > 0 && rand.IntN(100) < percent }

// flipRandomBit returns a copy of the packet with one bit flipped. It spares the IP header and the next 8
// bytes, which include the port numbers.
func flipRandomBit(packet []byte) []byte {
	begin := min(int(packet[0]&0xf)*4+8, len(packet)-1)
	changed := append([]byte(nil), packet...)
	at := begin + rand.IntN(len(packet)-begin)
	changed[at] ^= 1 << rand.IntN(8)
	return changed
}

// run releases packets as they become due.
func (s *shaper) run() {
	timer := time.NewTimer(time.Hour)
	for {
		s.mu.Lock()
		wait := time.Hour
		for len(s.pending) > 0 {
			wait = time.Until(s.pending[0].due)
			if wait > 0 {
				break
			}
			p := heap.Pop(&s.pending).(queuedPacket)
			if slices.Contains(s.cut, p.peer) {
				p = queuedPacket{id: p.id, drop: true}
			}
			s.verdict(p)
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

func (s *shaper) wakeUp() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// The verdict method tells the kernel to drop or accept packet p. If p was chosen for duplication, the method
// also sends the second copy.
func (s *shaper) verdict(p queuedPacket) {
	var err error
	switch {
	case p.drop:
		err = s.queue.SetVerdict(p.id, nfqueue.NfDrop)
	case p.corrupted != nil:
		err = s.queue.SetVerdictWithOption(p.id, nfqueue.NfAccept, nfqueue.WithAlteredPacket(p.corrupted))
	default:
		err = s.queue.SetVerdict(p.id, nfqueue.NfAccept)
	}
	if err == nil && p.duplicate != nil {
		to := &unix.SockaddrInet4{Addr: [4]byte(p.duplicate[16:20])}
		err = unix.Sendto(s.rawSocket, p.duplicate, 0, to)
	}
	if err != nil {
		s.lastErr = fmt.Errorf("let a packet go on: %w", err)
	}
}

// takeError returns and clears the latest error that shaper.verdict recorded.
func (s *shaper) takeError() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	err := s.lastErr
	s.lastErr = nil
	return err
}

// queuedPacket is a packet that the kernel holds in the netfilter queue until the shaper gives its verdict.
type queuedPacket struct {
	id        uint32
	number    uint64 // arrival order; breaks ties between equal due times
	peer      netip.Addr
	due       time.Time
	drop      bool
	corrupted []byte // corrupted replacement, if any
	duplicate []byte // duplicate to send afterwards, if any
}

// packetHeap is a min-heap of queued packets, ordered by due time.
type packetHeap []queuedPacket

func (h packetHeap) Len() int      { return len(h) }
func (h packetHeap) Swap(i, j int) { h[i], h[j] = h[j], h[i] }
func (h packetHeap) Less(i, j int) bool {
	if h[i].due.Equal(h[j].due) {
		return h[i].number < h[j].number
	}
	return h[i].due.Before(h[j].due)
}
func (h *packetHeap) Push(p any) { *h = append(*h, p.(queuedPacket)) }

func (h *packetHeap) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}

// releaseBy makes a peer's queued packets due at the given time, unless they are due earlier. They will leave the heap in
// arrival order.
func (h *packetHeap) releaseBy(peer netip.Addr, deadline time.Time) {
	for i, p := range *h {
		if p.peer == peer && p.due.After(deadline) {
			(*h)[i].due = deadline
		}
	}
	heap.Init(h)
}
