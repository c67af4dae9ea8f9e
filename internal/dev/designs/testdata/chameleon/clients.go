package main

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"time"
)

// A reply is an answer in the Redis protocol, without its final line break.
type reply string

const (
	replyOK      reply = "+OK"
	replyAbsent  reply = "+ABSENT"
	replyRefused reply = "-REFUSED the command is in no log"
	replyUnknown reply = "-UNKNOWN the command may still take effect"

	replyDenied    reply = "-DENIED the client may not delete"
	replyTombstone reply = "+GONE the key was deleted"
	replyGone      reply = "-GONE the key was deleted"
	replyReadOnly  reply = "-REFUSED a node is away, so nothing can be changed"
	replyBusy      reply = "-REFUSED the lock is held"
	replyFree      reply = "-REFUSED the lock is not held"

	noReply reply = "" // the client waits until it gives up
)

// latencyMin is the least time that an operation takes.
const latencyMin = 50 * time.Millisecond

func (n *node) serveClient(conn net.Conn) {
	var toLeader link
	defer toLeader.close()

	for lines := bufio.NewScanner(conn); ; {
		c, ok := readCommand(lines)
		if !ok {
			return
		}

		var answer reply
		if c.Op == "STATUS" {
			answer = n.status()
		} else {
			start := time.Now()
			answer = n.route(c, &toLeader)
			time.Sleep(latencyMin - time.Since(start))
		}

		if answer == noReply {
			continue
		}
		if _, err := io.WriteString(conn, string(answer)+"\r\n"); err != nil {
			return
		}
	}
}

// readCommand reads an array of up to four strings, none of which may contain a line break.
func readCommand(lines *bufio.Scanner) (c command, ok bool) {
	if !lines.Scan() {
		return c, false
	}
	fields := []*string{&c.Op, &c.Key, &c.Value, &c.Expect}
	count, err := strconv.Atoi(strings.TrimPrefix(lines.Text(), "*"))
	if err != nil || count < 1 || count > len(fields) {
		return c, false
	}

	for _, field := range fields[:count] {
		lines.Scan()
		length := lines.Text()
		if !lines.Scan() || length != "$"+strconv.Itoa(len(lines.Bytes())) {
			return c, false
		}
		*field = lines.Text()
	}
	return c, true
}

// route answers a client's command as the design prescribes.
func (n *node) route(c command, toLeader *link) reply {
	n.mu.Lock()
	leader, hasServed := n.leader, n.state.applied > 0
	ownAnswer, _ := n.state.evaluate(c)
	n.mu.Unlock()

	switch {
	case n.deletes == deletesDenied && c.Op == "DEL":
		return replyDenied
	case leader == n.self:
		return <-n.submit(c)
	case n.defect == followerReads && c.isRead():
		return ownAnswer
	case n.design == redirect:
		return reply("-REDIRECT " + nameOf(leader))
	case n.design == refuse:
		return replyRefused
	}

	answer := n.forward(c, leader, toLeader)
	hasFailed := answer == replyRefused || answer == replyUnknown
	if n.dropsWrites && hasServed && hasFailed && !c.isRead() {
		return noReply
	}
	return answer
}

// forward passes a command to the leader, and returns its answer.
func (n *node) forward(c command, leader int, toLeader *link) reply {
	if leader == nobody {
		return replyRefused
	}

	if toLeader.addr != n.peers[leader] {
		toLeader.close()
		toLeader.addr = n.peers[leader]
	}
	resp, err := toLeader.call(request{Kind: forwardRequest, Command: c})
	switch {
	case errors.Is(err, errNotSent):
		return replyRefused
	case err != nil:
		return replyUnknown
	}
	return resp.Reply
}

// status lists the leader, the term, the applied index and the checksum.
func (n *node) status() reply {
	n.mu.Lock()
	defer n.mu.Unlock()
	return reply(fmt.Sprintf("*4\r\n+%s\r\n:%d\r\n:%d\r\n:%d", nameOf(n.leader), n.term, n.state.applied, n.state.checksum))
}

func nameOf(node int) string {
	if node == nobody {
		return ""
	}
	return fmt.Sprint("n", node+1)
}
