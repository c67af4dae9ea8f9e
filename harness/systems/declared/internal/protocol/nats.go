package protocol

import (
	"bytes"
	"context"
	"errors"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
)

// natsConn sends NATS requests over one connection, with automatic reconnection disabled.
// JetStream and its key-value buckets are accessed through the same requests.
type natsConn struct {
	address string
	login   Credentials
	conn    *nats.Conn
	socket  *socket
}

// natsDialer gives the NATS library a socket that is already open, and refuses all later dials. This keeps
// the library from trying the cluster's other servers after a failed handshake. If it connected to one, the
// history would record the wrong node.
type natsDialer struct{ socket *socket }

func (d *natsDialer) Dial(string, string) (net.Conn, error) {
	s := d.socket
	if s == nil {
		return nil, errRedial
	}
	d.socket = nil
	return &natsSocket{socket: s}, nil
}

// natsSocket cuts off a message that is announced as too long. The NATS library would allocate all of it at once.
type natsSocket struct {
	*socket
	line    []byte // the control line so far
	payload int    // the bytes of the current message that are still to come
}

func (s *natsSocket) Read(p []byte) (int, error) {
	n, err := s.socket.Read(p)
	for rest := p[:n]; len(rest) > 0; {
		skipped := min(s.payload, len(rest))
		s.payload -= skipped

		part, next, isEnd := bytes.Cut(rest[skipped:], []byte("\n"))
		s.line, rest = append(s.line, part...), next
		if !isEnd {
			break
		}

		s.payload, s.line = natsPayloadSize(string(s.line)), s.line[:0]
		if s.payload > MaxResponseBytes {
			s.answer.cutOff.Store(errLongAnswer)
			return 0, errLongAnswer
		}
	}
	return n, err
}

// natsPayloadSize returns the size of the message that a control line announces, or 0.
func natsPayloadSize(line string) int {
	words := strings.Fields(line)
	if len(words) == 0 || !strings.HasSuffix(strings.ToUpper(words[0]), "MSG") { // MSG, or HMSG with headers
		return 0
	}
	size, _ := strconv.Atoi(words[len(words)-1]) // the library rejects anything else
	return max(0, size)
}

func (c *natsConn) Send(ctx context.Context, r Request) (Response, error) {
	if err := c.connect(ctx); err != nil {
		return Response{}, MarkNoEffect(err)
	}
	m := &nats.Msg{Subject: r.Words[0], Data: []byte(r.Body), Header: nats.Header{}}
	for _, h := range r.Headers {
		m.Header.Set(h[0], h[1])
	}
	defer context.AfterFunc(ctx, c.socket.hangUp)()
	defer c.socket.answer.reset()
	name, before := c.conn.ConnectedServerName(), c.socket.written()
	reply, err := c.conn.RequestMsgWithContext(ctx, m)
	switch {
	case errors.Is(err, nats.ErrNoResponders):
		return Response{ServerError: err.Error(), Text: err.Error(), ServerName: name}, nil
	case err != nil:
		defer c.Close()
		return Response{}, c.socket.abandon(ctx, before, err)
	}
	doc, ambiguity := ParseBody(reply.Data)
	return Response{Text: string(reply.Data), Doc: doc, Ambiguity: ambiguity, ServerName: name}, nil
}

func (c *natsConn) connect(ctx context.Context) error {
	if c.conn != nil && c.conn.IsConnected() {
		return nil
	}
	c.Close()
	within := time.Second
	if end, ok := ctx.Deadline(); ok {
		within = max(time.Millisecond, time.Until(end))
	}
	s, err := dialSocket(ctx, c.address)
	if err != nil {
		return err
	}
	defer context.AfterFunc(ctx, s.hangUp)()
	conn, err := nats.Connect("nats://"+c.address, nats.NoReconnect(), nats.Timeout(within),
		nats.SetCustomDialer(&natsDialer{s}), nats.UserInfo(c.login.User, c.login.Password))
	if err != nil {
		s.hangUp()
		return err
	}
	c.conn, c.socket = conn, s
	return nil
}

func (c *natsConn) Close() {
	if c.conn != nil {
		c.conn.Close()
	}
	c.conn = nil
}
