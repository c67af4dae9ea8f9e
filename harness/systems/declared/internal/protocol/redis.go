package protocol

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
)

// This file implements the Redis protocols RESP2 and RESP3. See
// redis.io/docs/latest/develop/reference/protocol-spec.

// maxRESPDepth bounds how deep a reply may be nested.
const maxRESPDepth = 32

// errBadRESP reports a reply that is not valid RESP or exceeds the size or depth limit.
var errBadRESP = errors.New("the reply is not in Redis' protocol")

// redisError is an error reply.
type redisError string

// respCommand encodes a command as an array of bulk strings.
func respCommand(words []string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "*%d\r\n", len(words))
	for _, w := range words {
		fmt.Fprintf(&b, "$%d\r\n%s\r\n", len(w), w)
	}
	return b.String()
}

// respReader reads replies.
type respReader struct {
	from      *bufio.Reader
	remaining int // how many bytes the current reply may still have
}

// next reads one reply. The result is a redisError, a RawText, a json.Number, a bool or nil, or else a list or map of
// such values.
func (r *respReader) next() (any, error) {
	r.remaining = MaxResponseBytes
	return r.value(0)
}

// respAside stands for a push message, or for the attributes of the next value.
type respAside struct{}

// value reads the next value, and skips the asides before it.
func (r *respReader) value(depth int) (any, error) {
	for {
		v, err := r.item(depth)
		if _, isAside := v.(respAside); !isAside {
			return v, err
		}
	}
}

func (r *respReader) item(depth int) (any, error) {
	line, err := r.line()
	if err != nil {
		return nil, err
	}
	if line == "" || depth > maxRESPDepth {
		return nil, errBadRESP
	}
	kind, rest := line[0], line[1:]
	switch kind {
	case '+':
		return RawText(rest), nil
	case '-':
		return redisError(rest), nil
	case ':', '(', ',':
		if kind == ',' && !json.Valid([]byte(rest)) { // inf and nan
			return RawText(rest), nil
		}
		return json.Number(strings.TrimPrefix(rest, "+")), nil
	case '#':
		return rest == "t", nil
	case '_':
		return nil, nil
	}
	size, err := strconv.Atoi(rest)
	if err != nil || size < -1 || size > r.remaining {
		return nil, fmt.Errorf("%w: %q", errBadRESP, Truncate(line))
	}
	if size == -1 { // RESP2 null
		return nil, nil
	}
	switch kind {
	case '$', '!', '=':
		return r.bulk(kind, size)
	case '*', '~':
		return r.list(size, depth)
	case '%':
		return r.mapping(size, depth)
	case '>', '|':
		if kind == '|' {
			size *= 2
		}
		if _, err := r.list(size, depth); err != nil {
			return nil, err
		}
		return respAside{}, nil
	default:
		return nil, fmt.Errorf("%w: %q", errBadRESP, Truncate(line))
	}
}

// bulk reads a bulk string, bulk error or verbatim string of size bytes.
func (r *respReader) bulk(kind byte, size int) (any, error) {
	r.remaining -= size
	var b strings.Builder // it grows with the bytes that arrive, whatever size was announced
	if n, err := io.CopyN(&b, r.from, int64(size+len("\r\n"))); err != nil {
		if n > 0 && errors.Is(err, io.EOF) {
			err = io.ErrUnexpectedEOF
		}
		return nil, err
	}
	message := b.String()[:size]
	switch kind {
	case '!':
		return redisError(message), nil
	case '=': // a verbatim string begins with its format, such as "txt:"
		_, message, _ = strings.Cut(message, ":")
	}
	return RawText(message), nil
}

func (r *respReader) list(size, depth int) (any, error) {
	all := []any{}
	for range size {
		one, err := r.value(depth + 1)
		if err != nil {
			return nil, err
		}
		all = append(all, one)
	}
	return all, nil
}

func (r *respReader) mapping(size, depth int) (any, error) {
	pairs, err := r.list(2*size, depth)
	if err != nil {
		return nil, err
	}
	all, list := map[string]any{}, pairs.([]any)
	for i := 0; i < len(list); i += 2 {
		all[FormatValue(list[i])] = list[i+1]
	}
	return all, nil
}

// line reads one line and strips its terminator.
func (r *respReader) line() (string, error) {
	var line []byte
	for {
		part, err := r.from.ReadSlice('\n')
		line = append(line, part...)
		r.remaining -= len(part)
		if r.remaining < 0 {
			return "", fmt.Errorf("%w: it is longer than %d bytes", errBadRESP, MaxResponseBytes)
		}
		if !errors.Is(err, bufio.ErrBufferFull) {
			return strings.TrimRight(string(line), "\r\n"), err
		}
	}
}

// RedisConn sends Redis commands over one connection. It reconnects only between operations, because the server forgets
// a MULTI or WATCH when the connection ends.
type RedisConn struct {
	address, user, password string

	conn    *socket // nil if not connected
	replies chan redisReply
	dropped chan struct{} // closed with the connection
}

// redisReply is a reply or a read error.
type redisReply struct {
	value any
	err   error
}

// Send implements [Conn].
func (c *RedisConn) Send(ctx context.Context, r Request) (Response, error) {
	select {
	case <-c.replies: // the server closed the connection or sent an unsolicited reply
		c.Close()
	default:
	}
	if c.conn == nil && r.Continues {
		return Response{}, MarkNoEffect(errConnectionLost)
	}
	if c.conn == nil {
		if err := c.connect(ctx); err != nil {
			return Response{}, err
		}
	}
	reply, err := c.exchange(ctx, r.Words)
	if err != nil {
		return Response{}, err
	}
	return RedisResponse(reply), nil
}

// RedisResponse converts a reply, or one element of the reply to EXEC, to a response.
func RedisResponse(reply any) Response {
	switch reply := reply.(type) {
	case redisError:
		return Response{ServerError: string(reply), Text: string(reply)}
	case nil:
		return Response{Text: "(nil)"}
	default:
		a := Response{Text: FormatValue(reply), Doc: reply}
		if message, found := nestedRedisError(reply); found { // part of an EXEC can fail while the rest takes effect
			a.Ambiguity = fmt.Errorf("one of its parts is the error %s", message)
		}
		return a
	}
}

// nestedRedisError returns the first error in a reply. It also searches nested lists.
func nestedRedisError(reply any) (redisError, bool) {
	list, _ := reply.([]any)
	for _, item := range list {
		if message, found := nestedRedisError(item); found {
			return message, true
		}
	}
	message, found := reply.(redisError)
	return message, found
}

func (c *RedisConn) connect(ctx context.Context) error {
	conn, err := dialSocket(ctx, c.address)
	if err != nil {
		return markDialError(err)
	}
	c.conn = conn
	c.replies = make(chan redisReply)
	c.dropped = make(chan struct{})
	go readReplies(conn, c.replies, c.dropped)
	if c.password == "" {
		return nil
	}
	login := []string{"AUTH", c.password}
	if c.user != "" {
		login = []string{"AUTH", c.user, c.password}
	}
	reply, err := c.exchange(ctx, login)
	if message, refused := reply.(redisError); refused {
		c.Close()
		err = fmt.Errorf("the server rejects clients: %s", message)
	}
	if err != nil {
		return MarkNoEffect(err) // the request itself was not sent
	}
	return nil
}

// readReplies forwards replies until a read fails or the connection is dropped. Because it reads
// continuously, it notices when the server closes the connection between two requests.
func readReplies(conn net.Conn, to chan<- redisReply, dropped <-chan struct{}) {
	r := respReader{from: bufio.NewReader(conn)}
	for {
		value, err := r.next()
		select {
		case to <- redisReply{value, err}:
		case <-dropped:
			return
		}
		if err != nil {
			return
		}
	}
}

// exchange sends a command and waits for the reply. If none comes, it drops the connection: a late reply would
// be mistaken for the reply to the next command.
func (c *RedisConn) exchange(ctx context.Context, words []string) (any, error) {
	conn := c.conn
	defer context.AfterFunc(ctx, conn.hangUp)()
	defer conn.answer.reset()
	before := conn.written()
	_, err := conn.Write([]byte(respCommand(words)))
	if err == nil {
		reply := <-c.replies
		if err = reply.err; err == nil {
			return reply.value, nil
		}
	}
	c.Close()
	return nil, conn.abandon(ctx, before, err)
}

// Close ends the connection, which discards any open transaction. The next operation connects again.
func (c *RedisConn) Close() {
	if c.conn == nil {
		return
	}
	close(c.dropped)
	_ = c.conn.Close() // no request is in flight
	c.conn, c.replies = nil, nil
}
