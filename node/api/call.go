package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"senkei/internal/base/exchange"
	"senkei/node/replica"
)

// This file sends a client's requests and retries them. A failure is definite if the operation is known to have had no
// effect, and is in doubt otherwise. Once one attempt is in doubt, no later failure of the same operation may be
// reported as definite.

// call is the HTTP request for one operation.
type call struct {
	method, path, query, body string
	inSession                 bool // carries the session's name and sequence number
	// retryable is set if the call is safe to send again even after an attempt that may have taken effect.
	retryable bool
	noForward bool // ignores Options.Forward, so a follower never passes the call on
	onlyNew   bool // carries headerOnlyNew
}

const (
	retryWaitMin = 20 * time.Millisecond
	retryWaitMax = 500 * time.Millisecond
)

// doCall sends one operation's HTTP request, and decodes the reply as a T. If a retry might fix a failure, it
// retries up to Options.Retries times.
func doCall[T any](ctx context.Context, c *Client, call call) (T, error) {
	if c.options.Forward && !call.noForward {
		call.query = strings.TrimPrefix(call.query+"&forward=true", "&")
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	inDoubt := false // whether an earlier attempt may have taken effect
	wait := retryWaitMin
	for n := 0; ; n++ {
		reply, failure := attemptWithFallback[T](ctx, c, call)
		if failure != nil {
			// Report a definite failure only if neither this attempt nor an earlier one can have taken effect.
			// noEffect covers this attempt, and inDoubt covers the earlier ones.
			//
			// The server never marks SessionExpired as definite, because it cannot know about earlier attempts.
			// But the store rejects commands from unknown sessions, so this attempt certainly had no effect.
			noEffect := failure.Definite || failure.Code == replica.SessionExpired
			failure.Definite = !inDoubt && noEffect
			inDoubt = !failure.Definite
		}
		canRetry := failure != nil && n < c.options.Retries && failure.mayRetry()
		if inDoubt && !call.retryable {
			canRetry = false
		}
		final := !canRetry || !sleep(ctx, wait)
		if call.inSession && (final || failure.Code == replica.SessionExpired) {
			c.session.advance(failure)
		}
		switch {
		case failure == nil:
			return reply, nil
		case final:
			return reply, failure
		}
		c.redirect(failure)
		wait = min(2*wait, retryWaitMax)
	}
}

// getOnce sends a GET to the node that was passed to NewClient, without retries.
func getOnce[T any](ctx context.Context, c *Client, path string) (T, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.moveTo(c.home)
	reply, failure := attempt[T](ctx, c, call{method: http.MethodGet, path: path})
	if failure != nil {
		return reply, failure
	}
	return reply, nil
}

func attempt[T any](ctx context.Context, c *Client, call call) (T, *Error) {
	a, failure := c.send(ctx, call)
	if list := exchange.FromContext(ctx); list != nil {
		noteExchange(list, call, a, failure)
	}
	if failure != nil {
		var none T
		return none, failure
	}
	return decodeResponse[T](a)
}

// noteExchange adds an attempt to list. It leaves out the headers, which hold the token.
func noteExchange(list *exchange.List, call call, a rawResponse, failure *Error) {
	target := strings.TrimSuffix(call.path+"?"+call.query, "?")
	request := strings.TrimSpace(call.method + " " + target + "\n" + exchange.Clip(call.body))
	if failure != nil {
		list.Add(request, "", failure)
		return
	}
	list.Add(request, strings.TrimSpace(strconv.Itoa(a.status)+"\n"+exchange.Clip(a.body)), nil)
}

// sleep waits for the given time. It returns false if ctx ends first.
func sleep(ctx context.Context, wait time.Duration) bool {
	select {
	case <-time.After(wait):
		return true
	case <-ctx.Done():
		return false
	}
}

// mayRetry reports whether sending the request again can help.
func (e *Error) mayRetry() bool {
	switch e.Code {
	case replica.NotLeader, replica.NoLeader, replica.LeaderLost, replica.Timeout, replica.Overloaded,
		replica.ChangePending, Stopping, Unsent, Unanswered:
		return true
	case replica.SessionExpired:
		return e.Definite
	default:
		return false
	}
}

// redirect chooses the server for the next attempt. If the failure names a leader, the client switches to that leader.
// If the server did not answer, the client goes back to the node that was passed to NewClient.
func (c *Client) redirect(failure *Error) {
	switch {
	case failure.LeaderAddress != "":
		c.moveTo(failure.LeaderAddress)
	case failure.Code == Unsent || failure.Code == Unanswered:
		c.moveTo(c.home)
	}
}

func (c *Client) moveTo(addr string) {
	if addr != c.addr {
		c.disconnect()
		c.addr = addr
	}
}

func (c *Client) disconnect() {
	if c.conn != nil {
		_ = c.conn.Close() // no request is in flight, so the error is irrelevant
		c.conn = nil
	}
}

// send sends the request once. If the server has closed the current connection, send first opens a new connection.
func (c *Client) send(ctx context.Context, call call) (rawResponse, *Error) {
	if c.conn != nil && !c.conn.isReusable() {
		c.disconnect()
	}
	err := ctx.Err()
	if err == nil {
		err = validToken(c.options.Token)
	}
	if err == nil && c.conn == nil {
		c.conn, err = dial(ctx, c.addr, c.options.TLS)
	}
	if err != nil {
		return rawResponse{}, &Error{Code: Unsent, Definite: true,
			Message: fmt.Sprintf("%s was not asked: %v", c.addr, err), cause: err}
	}
	c.buffer = c.appendRequest(c.buffer[:0], call)
	a, keep, err := c.conn.exchange(ctx, c.buffer)
	if cap(c.buffer) > bufferBytesMax {
		c.buffer = nil
	}
	if !keep {
		c.disconnect()
	}
	if err != nil {
		return rawResponse{}, &Error{Code: Unanswered, Message: fmt.Sprintf("%s did not answer: %v", c.addr, err),
			cause: err}
	}
	return a, nil
}

// bufferBytesMax is the capacity of the largest request buffer that a client keeps for the next request. A
// larger buffer is discarded after use.
const bufferBytesMax = 64 << 10

// appendRequest appends the request in HTTP/1.1 wire format.
func (c *Client) appendRequest(b []byte, call call) []byte {
	b = append(append(append(b, call.method...), ' '), call.path...)
	if call.query != "" {
		b = append(append(b, '?'), call.query...)
	}
	b = append(append(b, " HTTP/1.1\r\nHost: "...), c.addr...)
	if c.options.Token != "" {
		b = append(append(b, "\r\nAuthorization: Bearer "...), c.options.Token...)
	}
	if call.inSession {
		b = append(append(b, "\r\n"+headerClient+": "...), c.session.client...)
		b = strconv.AppendUint(append(b, "\r\n"+headerSeq+": "...), c.session.seq, 10)
	}
	if call.onlyNew {
		b = append(b, "\r\n"+headerOnlyNew+": *"...)
	}
	if call.method != http.MethodGet {
		b = strconv.AppendInt(append(b, "\r\nContent-Length: "...), int64(len(call.body)), 10)
	}
	b = append(b, "\r\n\r\n"...)
	return append(b, call.body...)
}

// validToken returns an error unless the token is printable ASCII without spaces. Other characters, such as a
// newline, could end the Authorization header and start another.
func validToken(token string) error {
	for i := range len(token) {
		if c := token[i]; c <= ' ' || c > '~' {
			return errors.New("the token has characters that a header cannot carry")
		}
	}
	return nil
}

// decodeResponse returns the reply or the error that a response holds.
func decodeResponse[T any](a rawResponse) (reply T, failure *Error) {
	var none T
	var err error
	if a.status == http.StatusOK {
		if err = json.Unmarshal(a.body, &reply); err == nil {
			return reply, nil
		}
	} else {
		failure = &Error{}
		if err = json.Unmarshal(a.body, failure); err == nil && failure.Code != "" {
			return none, failure
		}
	}
	if err == nil {
		err = errors.New("it has no code")
	}
	return none, &Error{Code: Unanswered,
		Message: fmt.Sprintf("the answer with status %d is not understood: %v", a.status, err), cause: err}
}
