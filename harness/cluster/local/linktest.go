package local

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/cluster/live"
)

// This file measures the effect of the network faults on a link. It is not a Go test: a running harness calls
// TestLinks to verify that a fault took effect.

// TestLinks measures the effect of the active faults on each link. It sends packets over a new connection,
// which is subject to the link's faults just as the nodes' connections are.
//
// It also reports any connection between the two nodes that bypasses the proxies, and so escapes the faults.
func (c *Cluster) TestLinks(
	ctx context.Context, links []cluster.Link, t cluster.LinkTest,
) ([]cluster.LinkResult, error) {
	bypassing, err := c.findBypasses()
	if err != nil {
		return nil, err
	}
	return live.Gather(links, func(l cluster.Link) (cluster.LinkResult, error) {
		if c.links[l] == nil {
			return cluster.LinkResult{}, fmt.Errorf("test the link %s to %s: no such link", l.From, l.To)
		}
		result, err := testLinkAcrossFlaps(ctx, c.links[l], t)
		result.Link, result.Around = l, bypassing[l]
		return result, err
	})
}

// flapTestsMax bounds the tests of a flapping link for one result.
const flapTestsMax = 4

// testLinkAcrossFlaps measures a link that may flap. A stream ends at its first gap, so a test that begins while the link
// is cut receives nothing, even after the link has been mended. Such a test is repeated.
func testLinkAcrossFlaps(ctx context.Context, l *link, t cluster.LinkTest) (cluster.LinkResult, error) {
	shape := l.shaped.Load()
	// A repetition begins as the link is mended. With a long delay, its packets may be due in the next cut, every time.
	mayRepeat := shape != nil && 2*shape.traffic.Delay < shape.traffic.Flap

	for tests := 1; ; tests++ {
		result, err := testLink(ctx, l, t)
		if err != nil || result.Received > 0 || !mayRepeat || tests == flapTestsMax {
			return result, err
		}
	}
}

// testLink measures one link. It sets up a sender and a receiver, and relays packets between them under the
// link's faults.
//
// Each packet begins with its send time, as a big-endian uint64. receivePackets uses that time to compute the
// latency.
func testLink(ctx context.Context, l *link, t cluster.LinkTest) (cluster.LinkResult, error) {
	result := cluster.LinkResult{Sent: t.Packets}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return result, err
	}
	defer listener.Close()
	sender, in, err := connectedPair(ctx, listener)
	if err != nil {
		return result, err
	}
	out, receiver, err := connectedPair(ctx, listener)
	if err != nil {
		abort(sender)
		abort(in)
		return result, err
	}
	both := newConnPair(in, out)
	both.isLinkTest = true
	relay := l.relay(both, &both.client, &both.server)
	done := make(chan struct{})
	go func() {
		defer close(done)
		relay.run()
	}()
	defer func() {
		abort(sender)
		abort(receiver)
		both.reset()
		relay.queue.flush()
		<-done
		l.remove(relay)
	}()
	began := time.Now()
	go func() {
		packet := make([]byte, t.Bytes)
		for range t.Packets {
			binary.BigEndian.PutUint64(packet, uint64(time.Since(began)))
			if _, err := sender.Write(packet); err != nil {
				return
			}
			time.Sleep(t.Over / time.Duration(t.Packets))
		}
	}()
	arrivals, last := receivePackets(ctx, receiver, t, began)
	result.Received = len(arrivals)
	result.Reset = t.Connect && wasReset(sender, t.Wait)
	if len(arrivals) == 0 {
		return result, ctx.Err()
	}
	span := last - arrivals[0].at
	if len(arrivals) > 1 && span > 0 {
		result.Rate = int(int64(8*t.Bytes*(len(arrivals)-1)) * int64(time.Millisecond) / int64(span))
	}
	slices.SortFunc(arrivals, func(a, b arrival) int { return int(a.latency - b.latency) })
	result.Delay = arrivals[len(arrivals)/2].latency
	return result, nil
}

// wasReset reports whether the connection is reset within the given time.
func wasReset(conn *net.TCPConn, within time.Duration) bool {
	_ = conn.SetReadDeadline(time.Now().Add(within))
	_, err := conn.Read(make([]byte, 1))
	return err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, os.ErrDeadlineExceeded)
}

// arrival records a packet's arrival time, relative to the start of the test, and its latency.
type arrival struct{ at, latency time.Duration }

// receivePackets reads packets until all have arrived, or until the duration t.Wait passes without a packet.
func receivePackets(
	ctx context.Context, from *net.TCPConn, t cluster.LinkTest, began time.Time,
) (all []arrival, last time.Duration) {
	stop := context.AfterFunc(ctx, func() { _ = from.SetReadDeadline(time.Unix(1, 0)) })
	defer stop()
	packet := make([]byte, t.Bytes)
	for len(all) < t.Packets {
		_ = from.SetReadDeadline(time.Now().Add(t.Wait))
		if ctx.Err() != nil {
			break
		}
		if _, err := io.ReadFull(from, packet); err != nil {
			break
		}
		last = time.Since(began)
		all = append(all, arrival{last, last - time.Duration(binary.BigEndian.Uint64(packet))})
	}
	return all, last
}

// connectedPair dials l and returns both ends of the connection.
func connectedPair(ctx context.Context, l net.Listener) (dialled, accepted *net.TCPConn, err error) {
	conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", l.Addr().String())
	if err != nil {
		return nil, nil, err
	}
	other, err := l.Accept()
	if err != nil {
		abort(conn.(*net.TCPConn))
		return nil, nil, err
	}
	return conn.(*net.TCPConn), other.(*net.TCPConn), nil
}
