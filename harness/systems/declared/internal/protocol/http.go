package protocol

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"senkei/harness/systems/declared/internal/sigv4"
)

// This file sends HTTP requests, and provides the HTTP/2 connection that gRPC uses. Each request must be sent at most
// once. Connecting and sending are separate phases, because an error counts as a definite failure only if no byte of
// the request was sent.

// MaxResponseBytes limits the size of one response.
const MaxResponseBytes = 16 << 20

// httpConn sends requests over a single HTTP connection. It avoids http.Client and http.Transport.RoundTrip, whose
// retries and redirects would not appear in the history.
type httpConn struct {
	address string
	tls     *tls.Config        // nil for plain text
	http2   bool               // speak HTTP/2 instead of HTTP/1.1
	headers func() [][2]string // see Config.Headers
	signer  *sigv4.Signer      // nil if requests are not signed

	conn   *http.ClientConn // nil if there is none
	socket *socket
}

func newHTTPConn(c Config) *httpConn {
	return &httpConn{address: c.Address, tls: c.TLS, headers: c.Headers, signer: c.Signer}
}

func (c *httpConn) Send(ctx context.Context, r Request) (Response, error) {
	req, err := c.newRequest(ctx, r.Words[0], r.Words[1], r.Headers, r.Body)
	if err != nil {
		return Response{}, MarkNoEffect(err)
	}
	resp, err := c.roundTrip(req)
	if err != nil {
		return Response{}, requestError(req, err)
	}
	defer c.socket.answer.reset()
	a, err := readHTTPResponse(resp, r.Stream)
	a.Headers = resp.Header
	_ = resp.Body.Close()
	if err != nil || resp.Close || r.Stream != nil {
		c.Close()
	}
	return a, err
}

func (c *httpConn) newRequest(
	ctx context.Context, method, path string, headers [][2]string, body string,
) (*http.Request, error) {
	// Omit the default port (80 or 443) from the Host header. A SigV4 signature covers that header, so the
	// signature would become invalid if a proxy stripped the port.
	origin := "http://" + strings.TrimSuffix(c.address, ":80")
	if c.tls != nil {
		origin = "https://" + strings.TrimSuffix(c.address, ":443")
	}
	req, err := http.NewRequestWithContext(ctx, method, origin+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	if c.headers != nil {
		headers = slices.Concat(c.headers(), headers)
	}
	for _, h := range headers {
		req.Header.Set(h[0], h[1])
	}
	if host := req.Header.Get("Host"); host != "" {
		req.Host = host
	}
	if c.signer != nil {
		err = c.signer.Sign(req, []byte(body), time.Now())
	}
	return req, err
}

// roundTrip sends req once. The error wraps cluster.ErrNoEffect if no byte of the request was sent.
func (c *httpConn) roundTrip(req *http.Request) (*http.Response, error) {
	if err := c.connect(req.Context()); err != nil {
		return nil, MarkNoEffect(err)
	}
	before := c.socket.written()
	resp, err := c.conn.RoundTrip(req)
	if err != nil {
		defer c.Close()
		if errors.Is(err, io.EOF) {
			err = io.EOF // drop the text that net/http has put before the error
		}
		return nil, c.socket.abandon(req.Context(), before, err)
	}
	if resp.Uncompressed { // the socket sees only the compressed bytes
		resp.Body = meteredReader{resp.Body, &c.socket.answer}
	}
	return resp, nil
}

// requestError adds the request's method and URL to err, as http.Client does.
func requestError(req *http.Request, err error) error {
	return &url.Error{Op: req.Method[:1] + strings.ToLower(req.Method[1:]), URL: req.URL.String(), Err: err}
}

func readHTTPResponse(resp *http.Response, stream *Stream) (Response, error) {
	if stream != nil && resp.StatusCode == http.StatusOK {
		items, err := stream.read(resp.Body)
		return streamResponse(items), err
	}
	body, err := readBody(resp.Body)
	if err != nil {
		return Response{}, err
	}
	doc, ambiguity := ParseBody(body)
	isUnframed := resp.Close && resp.ContentLength < 0 && len(resp.TransferEncoding) == 0 && !resp.Uncompressed
	return Response{Status: resp.StatusCode, Text: string(body), Doc: doc, Ambiguity: ambiguity, isUnframed: isUnframed}, nil
}

// readBody reads the body of a response. One of more than MaxResponseBytes is an unclear answer.
func readBody(r io.Reader) ([]byte, error) {
	body, err := io.ReadAll(io.LimitReader(r, MaxResponseBytes+1))
	if err == nil && len(body) > MaxResponseBytes {
		return nil, errLongAnswer
	}
	return body, err
}

// usable reports whether the connection can take another request. Being open is not enough: after a GOAWAY frame, an
// HTTP/2 connection stays open but accepts no new requests.
func (c *httpConn) usable() bool {
	return c.conn != nil && c.conn.Err() == nil && (!c.http2 || c.conn.Available() > 0)
}

// connect opens a connection, unless the previous connection is still usable. It waits for the TLS and HTTP/2
// handshakes to finish, so that a failed handshake is never mistaken for a lost request.
func (c *httpConn) connect(ctx context.Context) (err error) {
	if c.usable() {
		return nil
	}
	c.Close()
	if c.socket, err = dialSocket(ctx, c.address); err != nil {
		return err
	}
	if err := c.handshake(ctx); err != nil {
		c.Close()
		return err
	}
	return nil
}

func (c *httpConn) handshake(ctx context.Context) (err error) {
	var conn net.Conn = c.socket
	if c.tls != nil {
		config := c.tls.Clone()
		if c.http2 {
			config.NextProtos = []string{"h2"}
		}
		encrypted := tls.Client(conn, config)
		if err := encrypted.HandshakeContext(ctx); err != nil {
			return fmt.Errorf("TLS handshake: %w", err)
		}
		conn = encrypted
	}
	// Hand the established connection to an http.Transport. Any TLS handshake is already done. So present the
	// connection as unencrypted, which keeps the Transport from negotiating a protocol itself.
	greeted := &greetedConn{Conn: conn, http2: c.http2, greeting: make(chan error, 1)}
	transport := &http.Transport{
		DialContext: func(context.Context, string, string) (net.Conn, error) { return greeted, nil },
		Protocols:   new(http.Protocols),
		// With compression, net/http would add an Accept-Encoding header after the request was signed. gRPC does not
		// use HTTP's compression at all.
		DisableCompression: c.http2 || c.signer != nil,
	}
	transport.Protocols.SetHTTP1(!c.http2)
	transport.Protocols.SetUnencryptedHTTP2(c.http2)
	if c.conn, err = transport.NewClientConn(ctx, "http", c.address); err != nil || !c.http2 {
		return err
	}
	select {
	case err = <-greeted.greeting:
	case <-ctx.Done():
		err = ctx.Err()
	}
	if err != nil {
		return fmt.Errorf("HTTP/2 handshake: %w", err)
	}
	return nil
}

// errNotHTTP2 reports that a server does not speak HTTP/2. An HTTP/2 server must begin with a SETTINGS frame,
// and this server sent something else.
var errNotHTTP2 = errors.New("the server answers in another protocol: check the port, and whether it needs tls")

// greetedConn is a connection that signals when the first bytes arrive from the server. It sends the result
// of its first Read (an error, or nil) to the greeting channel. httpConn.handshake uses this to wait for
// the preface with which an HTTP/2 server opens the connection.
type greetedConn struct {
	net.Conn
	http2    bool
	greeting chan error
	once     sync.Once
}

func (c *greetedConn) Read(p []byte) (int, error) {
	const typeOffset, settingsFrame = 3, 4 // RFC 9113, sections 4.1 and 6.5
	n, err := c.Conn.Read(p)
	c.once.Do(func() {
		if c.http2 && n > typeOffset && p[typeOffset] != settingsFrame {
			n, err = 0, errNotHTTP2 // net/http would only log it
		}
		c.greeting <- err
	})
	return n, err
}

func (c *httpConn) Close() {
	if c.socket != nil {
		c.socket.hangUp() // close the socket first: closing TLS writes to the peer, and could block
	}
	if c.conn != nil {
		_ = c.conn.Close()
	}
	c.conn, c.socket = nil, nil
}
