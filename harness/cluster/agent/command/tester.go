//go:build linux

package command

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"

	"senkei/harness/cluster"
	"senkei/harness/cluster/agent"
)

// tester sends and receives the UDP packets of link tests.
//
// A packet begins with three big-endian numbers: the test's session ID (8 bytes), a sequence number (4 bytes)
// and the send time (8 bytes). tester.Send encodes them, and tester.listen decodes them. Times come from
// CLOCK_MONOTONIC, which all containers on a machine share.
type tester struct {
	conn *net.UDPConn
	port uint16 // the same for all agents of a run

	mu    sync.Mutex
	tests map[uint64]*session
}

// session records the packets that arrive during one link test, in which another agent sends probe packets to this one.
type session struct {
	arrivals              []arrival
	duplicates            int
	seen                  map[uint32]bool
	initialChecksumErrors float64 // the kernel's checksum error count when the test began
	arrived               chan struct{}
}

// arrival records one received packet.
type arrival struct {
	number      uint32
	at, latency time.Duration
}

const (
	headerBytes = 8 + 4 + 8
	ipBytes     = 20 + 8 // size of the IPv4 and UDP headers
	// maxSessions limits how many link tests this agent tracks at once. A test is normally forgotten when the
	// harness fetches its result, so abandoned tests would pile up. At the limit, tester.Expect forgets them all.
	maxSessions = 256
)

func newTester(port uint16) (*tester, error) {
	conn, err := net.ListenUDP("udp4", &net.UDPAddr{Port: int(port)})
	if err != nil {
		return nil, fmt.Errorf("listen for tests: %w", err)
	}
	_ = conn.SetReadBuffer(readBufferBytes)
	dialled, err := net.ListenTCP("tcp4", &net.TCPAddr{Port: int(port)})
	if err != nil {
		return nil, fmt.Errorf("listen for tests: %w", err)
	}
	go acceptAndClose(dialled)
	t := &tester{conn: conn, port: port, tests: map[uint64]*session{}}
	go t.listen()
	return t, nil
}

func monotonic() time.Duration {
	var now unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &now) // cannot fail on Linux
	return time.Duration(now.Nano())
}

// listen records incoming test packets until the socket is closed.
func (t *tester) listen() {
	packet := make([]byte, 2048)
	for {
		n, err := t.conn.Read(packet)
		if err != nil {
			return
		}
		if n < headerBytes {
			continue
		}
		at := monotonic()
		sent := time.Duration(binary.BigEndian.Uint64(packet[12:]))
		t.recordArrival(binary.BigEndian.Uint64(packet), arrival{binary.BigEndian.Uint32(packet[8:]), at, at - sent})
	}
}

func (t *tester) recordArrival(number uint64, a arrival) {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := t.tests[number]
	if s == nil {
		return
	}
	if s.seen[a.number] {
		s.duplicates++
	} else {
		s.seen[a.number] = true
		s.arrivals = append(s.arrivals, a)
	}
	select {
	case s.arrived <- struct{}{}:
	default:
	}
}

// Expect prepares for a link test: it starts recording the incoming probe packets that carry the given session ID.
func (t *tester) Expect(number uint64) error {
	badChecksums, err := checksumErrors()
	if err != nil {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.tests) >= maxSessions {
		clear(t.tests)
	}
	t.tests[number] = &session{
		seen:                  map[uint32]bool{},
		initialChecksumErrors: badChecksums,
		arrived:               make(chan struct{}, 1),
	}
	return nil
}

// checksumErrors returns this network namespace's count of UDP packets with a bad checksum.
func checksumErrors() (float64, error) {
	self, err := procfs.Self()
	if err != nil {
		return 0, err
	}
	snmp, err := self.Snmp()
	if err != nil {
		return 0, fmt.Errorf("read the kernel's count of wrong checksums: %w", err)
	}
	if snmp.Udp.InCsumErrors == nil {
		return 0, errors.New("the kernel does not count wrong checksums")
	}
	return *snmp.Udp.InCsumErrors, nil
}

// Send sends the packets of a test, spread over s.OverMS milliseconds. If s.OverMS is 0, it sends them in one burst.
func (t *tester) Send(s agent.Send) error {
	if err := s.Check(); err != nil {
		return err
	}
	packet := make([]byte, s.Bytes)
	binary.BigEndian.PutUint64(packet, s.Session)
	to := netip.AddrPortFrom(s.To, t.port)
	for i := range s.Packets {
		binary.BigEndian.PutUint32(packet[8:], uint32(i))
		binary.BigEndian.PutUint64(packet[12:], uint64(monotonic()))
		if _, err := t.conn.WriteToUDPAddrPort(packet, to); err != nil {
			return fmt.Errorf("send a packet to %s: %w", to, err)
		}
		switch {
		case s.OverMS > 0:
			time.Sleep(time.Duration(s.OverMS) * time.Millisecond / time.Duration(s.Packets))
		case i%16 == 15: // pause, so as not to overflow the socket buffers
			time.Sleep(100 * time.Microsecond)
		}
	}
	return nil
}

// acceptAndClose accepts and immediately closes connections until the listener is closed.
func acceptAndClose(l *net.TCPListener) {
	for {
		conn, err := l.AcceptTCP()
		if err != nil {
			return
		}
		_ = conn.Close()
	}
}

// Dial tests whether a TCP connection to another agent can be opened. A failure to connect is reported in the
// result, not as an error.
func (t *tester) Dial(ctx context.Context, d agent.Dial) (cluster.LinkResult, error) {
	dialer := net.Dialer{Timeout: time.Duration(d.WaitMS) * time.Millisecond}
	conn, err := dialer.DialContext(ctx, "tcp4", netip.AddrPortFrom(d.To, t.port).String())
	if err == nil {
		return cluster.LinkResult{Sent: 1, Received: 1}, conn.Close()
	}
	reset := errors.Is(err, unix.ECONNREFUSED) || errors.Is(err, unix.ECONNRESET)
	return cluster.LinkResult{Sent: 1, Reset: reset}, ctx.Err()
}

// Heard finishes a test of the network link from another agent to this one. It waits for the test's UDP
// packets, and reports how many of them arrived and how fast.
func (t *tester) Heard(ctx context.Context, h agent.Hear) (cluster.LinkResult, error) {
	t.mu.Lock()
	s := t.tests[h.Session]
	t.mu.Unlock()
	if s == nil {
		return cluster.LinkResult{}, fmt.Errorf("unknown test %d", h.Session)
	}
	timeout := time.NewTimer(h.Wait())
	defer timeout.Stop()
	for waiting := true; waiting; {
		t.mu.Lock()
		waiting = len(s.arrivals) < h.Packets
		t.mu.Unlock()
		if !waiting {
			break
		}
		select {
		case <-s.arrived:
			timeout.Reset(h.Wait())
		case <-timeout.C:
			waiting = false
		case <-ctx.Done():
			return cluster.LinkResult{}, ctx.Err()
		}
	}
	badChecksums, err := checksumErrors()
	if err != nil {
		return cluster.LinkResult{}, err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.tests, h.Session)
	result := s.result(h)
	result.Corrupted = int(badChecksums - s.initialChecksumErrors)
	return result, nil
}

// result summarizes the packets that have arrived. The rate is in kbit/s, and the delay is the median latency.
func (s *session) result(h agent.Hear) cluster.LinkResult {
	r := cluster.LinkResult{Sent: h.Packets, Received: len(s.arrivals), Duplicates: s.duplicates}
	if len(s.arrivals) == 0 {
		return r
	}
	latest := uint32(0)
	for _, a := range s.arrivals {
		if a.number < latest {
			r.Overtaken++
		}
		latest = max(latest, a.number)
	}
	if span := s.arrivals[len(s.arrivals)-1].at - s.arrivals[0].at; span > 0 {
		r.Rate = int(int64(8*(h.Bytes+ipBytes)*(len(s.arrivals)-1)) * int64(time.Millisecond) / int64(span))
	}
	slices.SortFunc(s.arrivals, func(a, b arrival) int { return cmp.Compare(a.latency, b.latency) })
	r.Delay = s.arrivals[len(s.arrivals)/2].latency
	return r
}
