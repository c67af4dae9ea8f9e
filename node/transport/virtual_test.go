package transport

import (
	"fmt"
	"log/slog"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/node/raft"
	"senkei/node/transport/transporttest"
)

// startVirtual starts n1 on virtual time. Its receiver is slow.
func startVirtual(t *testing.T, network *transporttest.Network, deliver func(frame string)) *Transport {
	n1, err := New(network.Listen("n1"), Config{
		ID: "n1", Dial: network.Dial, Deliver: func(_ raft.ID, frame []byte) { deliver(string(frame)) },
	})
	require.NoError(t, err)
	return n1
}

// sendFrames connects to n1 as n2 and sends frames.
func sendFrames(t *testing.T, network *transporttest.Network, frames ...string) net.Conn {
	conn, err := network.Dial(t.Context(), "n1")
	require.NoError(t, err)
	data := greeting(t)
	for _, f := range frames {
		data = append(data, frame([]byte(f))...)
	}
	_, err = conn.Write(data)
	require.NoError(t, err)
	return conn
}

func TestFramesOfANewConnectionWaitForThoseOfTheOldOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var network transporttest.Network
		var delivered []string
		n1 := startVirtual(t, &network, func(frame string) {
			if frame == "old" {
				time.Sleep(time.Second)
			}
			delivered = append(delivered, frame)
		})
		old := sendFrames(t, &network, "old")
		time.Sleep(time.Millisecond)
		synctest.Wait()
		fresh := sendFrames(t, &network, "new")
		time.Sleep(2 * time.Second)
		synctest.Wait()
		require.Equal(t, []string{"old", "new"}, delivered)
		require.NoError(t, n1.Close())
		require.NoError(t, old.Close())
		require.NoError(t, fresh.Close())
	})
}

func TestNothingIsDeliveredOnceATransportIsClosed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var network transporttest.Network
		var delivered []string
		n1 := startVirtual(t, &network, func(frame string) {
			time.Sleep(time.Second)
			delivered = append(delivered, frame)
		})
		conn := sendFrames(t, &network, "1", "2", "3")
		time.Sleep(1500 * time.Millisecond)
		synctest.Wait()
		require.NoError(t, n1.Close())
		atEnd := len(delivered)
		require.GreaterOrEqual(t, atEnd, 2, "the second was on its way")
		time.Sleep(time.Minute)
		synctest.Wait()
		require.Len(t, delivered, atEnd)
		require.NoError(t, conn.Close())
	})
}

// Bulk frames go out in consecutive small batches, and the frames for an absent peer go out as soon as it returns.
func TestFramesLeaveWithoutAnotherPush(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var network transporttest.Network
		var delivered []string
		n1 := startVirtual(t, &network, func(frame string) { delivered = append(delivered, strings.TrimLeft(frame, " ")) })
		n2, err := New(network.Listen("n2"), Config{ID: "n2", Dial: network.Dial, Peers: map[raft.ID]string{"n1": "n1"}, Deliver: func(raft.ID, []byte) {}})
		require.NoError(t, err)
		for round := range 3 {
			time.Sleep(time.Second)
			synctest.Wait()
			delivered = nil
			var want []string
			for i := range 20 {
				n2.SendBehind("n1", fmt.Appendf(nil, "%*d", bulkBatchBytes/2, i))
				want = append(want, fmt.Sprint(i))
			}
			time.Sleep(time.Millisecond)
			synctest.Wait()
			require.Equal(t, want, delivered, "round %d", round)
			network.Cut("n1")
			time.Sleep(time.Second)
			network.Mend("n1")
		}
		require.NoError(t, n2.Close())
		require.NoError(t, n1.Close())
	})
}

// n1 has an old address of n2, at which either nobody or another server listens.
func TestAMemberThatMovedIsDialledWhereItSaysItIs(t *testing.T) {
	for name, c := range map[string]struct{ mayMove, isAddrTaken, isCopy bool }{
		"the old address is dead":  {mayMove: true},
		"the old address is taken": {mayMove: true, isAddrTaken: true},
		"the old address is fixed": {},
		"only a copy has moved":    {mayMove: true, isCopy: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var network transporttest.Network
				var delivered atomic.Bool
				var log strings.Builder
				start := func(addr string, cfg Config) *Transport {
					cfg.PeerAddr, cfg.Dial = addr, network.Dial
					cfg.Deliver = func(raft.ID, []byte) { delivered.Store(true) }
					server, err := New(network.Listen(addr), cfg)
					require.NoError(t, err)
					return server
				}
				if c.isAddrTaken {
					defer start("old", Config{ID: "n3"}).Close()
				}
				defer start("new", Config{
					ID: "n2", Peers: map[raft.ID]string{"n1": "n1"},
					Remember: func(raft.ID) Memory { return Memory{AtListedAddr: !c.isCopy} },
				}).Close()
				n1 := start("n1", Config{
					ID: "n1", Peers: map[raft.ID]string{"n2": "old"}, MayMove: func(raft.ID) bool { return c.mayMove },
					Logger: slog.New(slog.NewTextHandler(&log, nil)),
				})

				time.Sleep(5 * time.Second)
				n1.Send("n2", []byte("answer"))
				time.Sleep(time.Second)
				require.NoError(t, n1.Close())

				require.Equal(t, c.mayMove && !c.isCopy, delivered.Load())
				require.Equal(t, !c.mayMove, strings.Count(log.String(), "correct --peers") == 1, log.String())
			})
		})
	}
}
