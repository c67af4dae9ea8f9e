package protocol

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/internal/sigv4"
)

// Conn is one client's connection to one node, in one protocol. It dials at the first request. It never
// repeats a request, because an operation could then take effect twice.
//
// A new protocol needs an implementation of Conn, and a case in [NewConn]. It also needs a field in
// description.RequestTemplate, and a case in that type's methods Protocol and Fill.
type Conn interface {
	// Send returns the server's answer, or an error if there was none. The error wraps cluster.ErrNoEffect
	// if the request was never sent.
	Send(ctx context.Context, r Request) (Response, error)
	Close()
}

// Config says where and how a connection is made. Each protocol uses the fields that apply to it.
type Config struct {
	Address string             // host:port
	Login   Credentials        // for Redis, NATS and SQL
	TLS     *tls.Config        // for HTTP and gRPC; nil for plain text
	Headers func() [][2]string // returns those of every request over HTTP and gRPC; may be nil
	Signer  *sigv4.Signer      // for HTTP; nil if requests are not signed
	Schemas *GRPCSchemas       // for gRPC
}

// NewConn returns a connection in the named protocol, without dialing yet.
func NewConn(protocol string, c Config) Conn {
	switch protocol {
	case "http":
		return newHTTPConn(c)
	case "grpc":
		return newGRPCConn(c)
	case "redis":
		return &RedisConn{address: c.Address, user: c.Login.User, password: c.Login.Password}
	case "postgres", "mysql":
		return newSQLConn(protocol, c.Address, c.Login)
	case "nats":
		return &natsConn{address: c.Address, login: c.Login}
	case "tcp":
		return tcpProbe(c.Address)
	default:
		panic("protocol: a description with the protocol " + protocol + " was not checked")
	}
}

// markDialError wraps a dial error with cluster.ErrNoEffect, because a request that could not connect was
// never sent. It returns other errors unchanged.
func markDialError(err error) error {
	if dial, ok := errors.AsType[*net.OpError](err); ok && dial.Op == "dial" {
		return MarkNoEffect(err)
	}
	return err
}

// tcpProbe is a connection that only checks whether its address accepts TCP connections. It sends no data.
type tcpProbe string

func (p tcpProbe) Send(ctx context.Context, _ Request) (Response, error) {
	conn, err := dialSocket(ctx, string(p))
	if err != nil {
		return Response{}, markDialError(err)
	}
	return Response{Text: "it accepts connections"}, conn.Close()
}

func (tcpProbe) Close() {}

// DropSessions closes the Redis and SQL connections of an operation that stopped partway through its steps.
// The operation may have sent a MULTI, WATCH or BEGIN, which would otherwise still be in effect for the next
// operation.
func DropSessions(lines map[Conn]bool) {
	for l := range lines {
		switch l := l.(type) {
		case *RedisConn:
			l.Close()
		case *SQLConn:
			if l.tx == nil { // an open sql.Tx is ended by the caller
				l.drop()
			}
		}
	}
}

// Credentials holds the login settings for a database.
type Credentials struct{ User, Password, Database string }

// MarkNoEffect wraps err with cluster.ErrNoEffect, which marks the operation as a definite failure.
func MarkNoEffect(err error) error {
	if errors.Is(err, cluster.ErrNoEffect) {
		return err
	}
	return fmt.Errorf("%w: %w", err, cluster.ErrNoEffect)
}
