package main

import (
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"strings"
	"syscall"
	"time"

	"senkei/internal/gosim/trace"
	"senkei/internal/gosim/world"
)

func init() {
	// A trace makes the turns of a round follow each other. The test compares the two runs.
	scenarios["rounds"] = runGossip
	scenarios["traced rounds"] = runGossip
	probes["traced rounds"] = trace.Probe{Trace: true, Windows: []trace.Window{{To: time.Hour}}}
	roles["gossip"] = gossip

	roles["tick"] = func([]string) {
		fmt.Println(os.Getpid())
		for range time.Tick(time.Millisecond) {
		}
	}
	roles["kill-later"] = func(args []string) {
		var pid int
		must(fmt.Sscan(args[0], &pid))
		time.Sleep(rand.N(10 * time.Millisecond))
		check(syscall.Kill(pid, syscall.SIGKILL))
	}
}

// runGossip runs more nodes than the bell has bits. Meanwhile, processes of one host kill each other.
func runGossip() {
	var names []string
	var hosts []*world.Host
	for i := range 34 {
		names = append(names, fmt.Sprint("n", i))
		hosts = append(hosts, host(names[i]))
	}
	for _, h := range hosts {
		start(h, "gossip", names...)
	}
	h := host("killer")
	for range 10 {
		victim := start(h, "tick")
		output(h, "kill-later", h.Log()[len(h.Log())-1].Text)
		<-victim.Done()
	}
	time.Sleep(100 * time.Millisecond)
	for _, h := range hosts {
		heard := joined(h.Log())
		expect(strings.Count(heard, "\n") > 10, heard)
		fmt.Println(heard)
	}
}

// gossip sends the time to random peers, and logs when it hears from one, with an address in its heap. No datagram may
// arrive before it was sent.
func gossip(peers []string) {
	conn := must(net.ListenPacket("udp", ":7"))
	go func() {
		for ; ; time.Sleep(rand.N(20 * time.Millisecond)) {
			peer := must(net.ResolveUDPAddr("udp", peers[rand.IntN(len(peers))]+":7"))
			must(conn.WriteTo(fmt.Append(nil, time.Now().UnixNano()), peer))
		}
	}()
	for buffer := make([]byte, 100); ; {
		n, from, err := conn.ReadFrom(buffer)
		check(err)
		var sent int64
		must(fmt.Sscan(string(buffer[:n]), &sent))
		latency := time.Since(time.Unix(0, sent))
		expect(latency > 0, latency)
		fmt.Printf("%v %v %p\n", from, latency, new([1000]byte))
	}
}
