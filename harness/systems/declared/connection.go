package declared

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
)

// connection is one client's connection to one node, in one protocol. It dials at the first request. It never
// repeats a request, because an operation could then take effect twice.
//
// A new protocol needs an implementation of connection, a field in Question, and a case in each of
// newConnection, Question.protocol and Question.fill.
type connection interface {
	// send returns the server's answer, or an error if there was none. The error wraps cluster.ErrNoEffect
	// if the request was never sent.
	send(ctx context.Context, r request) (response, error)
	close()
}

// newConnection returns a connection to address, without dialing yet. port is the description's name for the
// port, such as "client".
func (d *Description) newConnection(protocol, port, address string) connection {
	return d.newConnectionAs(credentials{}, protocol, port, address)
}

// newConnectionAs is like newConnection, but logs in as the given user, if there is one.
func (d *Description) newConnectionAs(login credentials, protocol, port, address string) connection {
	if login.user == "" {
		login.user, login.password = d.Clients.User.text, d.Clients.Password.text
	}
	login.database = d.Clients.Database.text
	switch protocol {
	case "http":
		return d.newHTTPConn(port, address)
	case "grpc":
		return d.newGRPCConn(port, address)
	case "redis":
		return &redisConn{address: address, user: login.user, password: login.password}
	case "postgres", "mysql":
		return newSQLConn(protocol, address, login)
	case "nats":
		return &natsConn{address: address, login: login}
	case "tcp":
		return tcpProbe(address)
	default:
		panic("declared: a description with the protocol " + protocol + " was not checked")
	}
}

// markDialError wraps a dial error with cluster.ErrNoEffect, because a request that could not connect was
// never sent. It returns other errors unchanged.
func markDialError(err error) error {
	if dial, ok := errors.AsType[*net.OpError](err); ok && dial.Op == "dial" {
		return markNoEffect(err)
	}
	return err
}

// summarize returns a short form of a response, for use in error messages and traces.
func summarize(a response) string {
	message := truncate(cmp.Or(a.serverError, a.text))
	if a.status != 0 {
		return fmt.Sprintf("%d %s", a.status, message)
	}
	return message
}

// quoteAnswer is like summarize, but puts the store's words in quotes, so that Senkei's can follow. It escapes nothing,
// because masking would then miss a secret.
func quoteAnswer(a response) string {
	quoted := `"` + truncate(strings.TrimSpace(cmp.Or(a.serverError, a.text))) + `"`
	if a.status == 0 {
		return quoted
	}
	return strings.TrimSuffix(fmt.Sprintf("%d %s", a.status, quoted), ` ""`)
}

// truncate shortens a long string, so that a message can quote it.
func truncate(message string) string {
	const most = 200
	if len(message) > most {
		message = strings.ToValidUTF8(message[:most], "") + "..."
	}
	return message
}

// tcpProbe is a connection that only checks whether its address accepts TCP connections. It sends no data.
type tcpProbe string

func (p tcpProbe) send(ctx context.Context, _ request) (response, error) {
	conn, err := dialSocket(ctx, string(p))
	if err != nil {
		return response{}, markDialError(err)
	}
	return response{text: "it accepts connections"}, conn.Close()
}

func (tcpProbe) close() {}
