package main

import (
	"encoding/gob"
	"errors"
	"net"
	"sync"
	"time"
)

const callTimeout = time.Second

var errNotSent = errors.New("the request was not sent")

type requestKind int

const (
	voteRequest requestKind = iota
	appendRequest
	forwardRequest
)

type request struct {
	Kind       requestKind
	Term, From int

	// The candidate's last entry, or the entry before Entries.
	LogIndex, LogTerm int

	Entries []entry
	Commit  int
	Command command // of a forwardRequest
}

type response struct {
	Term      int
	OK        bool
	RetryFrom int   // after a rejected append, the index of the first entry to resend
	Reply     reply // to a forwardRequest
}

// A link carries one request at a time to a peer.
type link struct {
	addr      string
	isPatient bool     // a call waits for longer than any run
	conn      net.Conn // nil before the first call, and after a failed one
	out       *gob.Encoder
	in        *gob.Decoder
}

// patientCall lets only one patient link make a call at a time.
var patientCall sync.Mutex

// call returns the peer's response. After any error but [errNotSent], the peer may still act on the request.
func (l *link) call(req request) (resp response, err error) {
	timeout := callTimeout
	if l.isPatient {
		timeout = time.Hour
		patientCall.Lock()
		defer patientCall.Unlock()
	}

	if l.conn == nil {
		l.conn, err = net.DialTimeout("tcp", l.addr, timeout)
		if err != nil {
			return resp, errNotSent
		}
		l.out, l.in = gob.NewEncoder(l.conn), gob.NewDecoder(l.conn)
	}

	exitOn(l.conn.SetDeadline(time.Now().Add(timeout)))
	err = l.out.Encode(req)
	if err == nil {
		err = l.in.Decode(&resp)
	}
	if err != nil {
		l.close()
	}
	return resp, err
}

func (l *link) close() {
	if l.conn != nil {
		l.conn.Close()
		l.conn = nil
	}
}

func (n *node) servePeer(conn net.Conn) {
	in, out := gob.NewDecoder(conn), gob.NewEncoder(conn)
	for {
		var req request
		if in.Decode(&req) != nil {
			return
		}

		var resp response
		switch req.Kind {
		case voteRequest:
			resp = n.handleVote(req)
		case appendRequest:
			resp = n.handleAppend(req)
		case forwardRequest:
			resp.Reply = <-n.submit(req.Command)
		}
		if out.Encode(resp) != nil {
			return
		}
	}
}

// sendTo sends the peer a request each time that [node.broadcast] asks for one.
func (n *node) sendTo(peer int) {
	l := link{addr: n.peers[peer], isPatient: n.defect == waitsForPeer}
	for range n.wake[peer] {
		req, ok := n.nextRequest(peer)
		if !ok {
			continue
		}

		// An idle connection may have broken unnoticed, which must not cost a whole election.
		if req.Kind == voteRequest {
			l.close()
		}
		if resp, err := l.call(req); err == nil {
			n.handleResponse(peer, req, resp)
		}
	}
}

func (n *node) broadcast() {
	for _, wake := range n.wake {
		select {
		case wake <- struct{}{}:
		default:
		}
	}
}
