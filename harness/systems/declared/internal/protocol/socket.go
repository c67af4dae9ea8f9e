package protocol

import (
	"context"
	"errors"
	"net"
	"sync"

	"senkei/harness/internal/openfiles"
)

// This file holds the TCP connection under the HTTP, gRPC, Redis, NATS and SQL clients. The connection tracks
// whether a failed request was ever sent. If it was not, it had no effect. If it was, its outcome is unknown.

// errConnectionLost is returned when a connection ends between two requests of one operation. The client
// cannot reconnect and carry on, because session state such as an open transaction is lost with the
// connection.
var errConnectionLost = errors.New("the connection ended in the middle of the operation")

// errRedial is returned to a client library that tries to open a connection by itself, for example to retry or cancel a
// request.
var errRedial = errors.New("clients open no connections that the history does not record")

// socket is a TCP connection that counts the bytes written to it. If a request fails before any of its bytes were
// written, the request had no effect, whatever error the client library reports.
type socket struct {
	net.Conn

	mu    sync.Mutex // held during each write
	count int64

	answer answerMeter // the owner resets it after each answer
}

func dialSocket(ctx context.Context, address string) (*socket, error) {
	var d net.Dialer
	conn, err := d.DialContext(ctx, "tcp", address)
	if err != nil {
		openfiles.Note(err)
		return nil, err
	}
	return &socket{Conn: conn}, nil
}

func (s *socket) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	n, err := s.Conn.Write(p)
	s.count += int64(n)
	return n, err
}

func (s *socket) Read(p []byte) (int, error) { return s.answer.read(s.Conn, p) }

func (s *socket) Close() error {
	s.answer.close()
	return s.Conn.Close()
}

// written returns the number of bytes written so far.
func (s *socket) written() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.count
}

func (s *socket) hangUp() { _ = s.Close() }

// abandon closes the socket after a request has failed with err, and returns the error to report. "before" is
// the value that s.written() had when the request began. If no bytes have been written since then, the
// request was never sent, and the returned error wraps cluster.ErrNoEffect.
func (s *socket) abandon(ctx context.Context, before int64, err error) error {
	s.hangUp() // close first, so that no library goroutine can send the request after the byte count is read
	if why := s.answer.cutOff.Load(); why != nil {
		err = why
	} else if ctx.Err() != nil {
		err = ctx.Err()
	}
	if s.written() == before {
		return MarkNoEffect(err)
	}
	return err
}
