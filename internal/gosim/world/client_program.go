//go:build linux && !portable

package world

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"
	"syscall"
	"time"

	"senkei/internal/gosim/abi"
)

// This file runs client programs. Such a program lives on the driver's host, so the network treats it like the driver's
// own clients. It reads questions from its standard input, and writes answers to its standard output.

// ClientProgram is a process of [World.Client] whose standard input and output lead to the driver.
type ClientProgram struct {
	*Process

	stderr  io.Writer
	stdout  bytes.Buffer  // written by the program, and not yet read
	arrived chan struct{} // has a token if stdout may have grown
	pending int           // the memory taken by output that is on its way to stdout

	key         []byte // of the current question; see [ClientProgram.Ask]
	lastInput   time.Duration
	lastSent    time.Duration // when it last sent data to any socket
	lastRequest time.Duration // when it last sent data that had the key
	lastDial    time.Duration
	spun        *Unsupported // set if the watchdog has ended it
}

const (
	// clientStuckAfter takes the place of Config.StuckAfter. A client has little to compute.
	clientStuckAfter = 2 * time.Second
	// clientSpinsMax is how many client programs the watchdog ends before the world fails. Each one takes real time.
	clientSpinsMax = 3
	// unreadOutputMiB bounds the output that the driver has yet to read. A write never blocks, so a program that prints
	// in a loop would otherwise fill the driver's memory.
	unreadOutputMiB = 64
	// outputEventBytes is about the memory that a write takes besides its data, until the world has caught up with it.
	outputEventBytes = 128
	// inputSpacing is the least time between two inputs to any client programs. Libraries derive a client's ID from the
	// clock, so two programs must not wake in the same nanosecond.
	inputSpacing = 2 * time.Microsecond
)

// StartClientProgram starts a client program, and runs it until all its goroutines are blocked for the first time. The
// program can read the folder c.Dir, which is a real one. What it logs goes to stderr, and to the log of its host.
func (w *World) StartClientProgram(c Command, stderr io.Writer) (*ClientProgram, error) {
	program := &ClientProgram{stderr: stderr, arrived: make(chan struct{}, 1)}
	c.client = program
	if _, err := w.Client().Start(c); err != nil {
		return nil, err
	}
	return program, nil
}

// temporaryInput returns the entry for abi.Port.Inputs that keeps a host's temporary directories from hiding a real
// folder, if they would.
func temporaryInput(folder string) []string {
	for _, dir := range abi.TempDirs {
		if folder == dir.Path || strings.HasPrefix(folder, dir.Path+"/") {
			return []string{folder}
		}
	}
	return nil
}

// IsReading reports whether the program has begun to read its standard input.
func (c *ClientProgram) IsReading() bool { return !c.exited && c.port.ReadsInput }

// Ask sends a question to the program's standard input. It never blocks. key is the key of the operation, by which
// [ClientProgram.Traffic] tells its requests from other traffic, such as heartbeats. It may be empty.
func (c *ClientProgram) Ask(data []byte, key string) error {
	if c.exited {
		return io.ErrClosedPipe
	}

	c.key = append(c.key[:0], key...)

	w := c.host.world
	w.lastInput = max(w.now, w.lastInput) + inputSpacing
	c.lastInput = w.lastInput
	for chunk := range slices.Chunk(data, abi.ChunkMax) {
		c.mail = append(c.mail, letter{abi.Message{Op: abi.Input}, bytes.Clone(chunk)})
	}
	c.wakeBy(c.lastInput)
	return nil
}

// Read reads the program's standard output, which ends with the program. Unlike the other methods of this package, it
// blocks.
func (c *ClientProgram) Read(buffer []byte) (int, error) {
	for c.stdout.Len() == 0 {
		select {
		case <-c.arrived:
		case <-c.done:
			return c.stdout.Read(buffer)
		}
	}
	return c.stdout.Read(buffer)
}

// addOutput takes what the program has written to its standard output. The program may be ahead of the world, so the
// driver gets the data only once the world has caught up.
func (c *ClientProgram) addOutput(data []byte) {
	w := c.host.world
	if c.pending+c.stdout.Len() > unreadOutputMiB<<20 {
		u := c.unsupported(fmt.Sprintf("more than %d MiB of unread output", unreadOutputMiB), "")
		u.Place = "its writes to standard output"
		w.fail(u)
		_ = syscall.Kill(c.pid, syscall.SIGKILL) // it would never end its turn
		return
	}

	data = bytes.Clone(data)
	size := len(data) + outputEventBytes
	c.pending += size
	w.at(c.now, func() {
		c.pending -= size
		c.stdout.Write(data)
		select {
		case c.arrived <- struct{}{}:
		default:
		}
		w.driver.wakeBy(w.now)
	})
}

// noteTraffic takes note of a message of the program about the socket s.
func (c *ClientProgram) noteTraffic(s *socket, op abi.Op, data []byte) {
	switch op {
	case abi.Connect:
		c.lastDial = c.now
	case abi.Write, abi.SendTo:
		c.lastSent = c.now
		if len(c.key) > 0 && bytes.Contains(data, c.key) {
			c.lastRequest, s.openRequest = c.now, c.now
		}
	}
}

// Traffic says how a client program has used the network since its last question. Late means in the second half of that
// time.
type Traffic struct {
	// Asks is set if the program has sent the question's key, and has either got nothing back or sent it again late.
	Asks bool
	// Tries is set if it has sent any data, has dialled late, or has a connection that is still being made.
	Tries bool
}

// Traffic returns the program's use of the network since its last question.
func (c *ClientProgram) Traffic() Traffic {
	halfway := (c.lastInput + c.host.world.now) / 2
	t := Traffic{Asks: c.lastRequest >= halfway, Tries: c.lastSent >= c.lastInput || c.lastDial >= halfway}
	for s := range c.sockets.All {
		t.Asks = t.Asks || s.openRequest >= c.lastInput
		t.Tries = t.Tries || s.connecting
	}
	return t
}

// Spun returns nil unless the watchdog has ended the program, for a loop that never blocks or for its use of memory.
func (c *ClientProgram) Spun() *Unsupported { return c.spun }

// reportSpin records that the watchdog has ended the program. That only costs one operation, unless it keeps happening.
func (c *ClientProgram) reportSpin(u *Unsupported) {
	w := c.host.world
	c.spun = u
	w.clientSpins++
	if w.clientSpins == clientSpinsMax {
		w.fail(u)
	}
}
