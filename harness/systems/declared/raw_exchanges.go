package declared

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"

	"senkei/harness/systems/declared/internal/protocol"
	"senkei/internal/base/exchange"
	"senkei/internal/base/redact"
)

// This file writes down requests and responses for the report of a violation.

// send sends r over conn, and notes the exchange for the run.
func (c *client) send(ctx context.Context, conn protocol.Conn, r protocol.Request) (protocol.Response, error) {
	a, err := conn.Send(ctx, r)
	if list := exchange.FromContext(ctx); list != nil {
		list.Add(c.rawRequest(r), rawResponse(a), err)
	}
	return a, err
}

// noteNextStep notes that the reply to the latest [client.send] leads to the operation's next step.
func noteNextStep(ctx context.Context) {
	if list := exchange.FromContext(ctx); list != nil {
		(*list)[len(*list)-1].Next = true
	}
}

func (c *client) rawRequest(r protocol.Request) string {
	if r.Statement != "" {
		return r.String()
	}
	words := slices.Clone(r.Words)
	for i, word := range words {
		if word == "" || strings.ContainsAny(word, " \n") {
			words[i] = strconv.Quote(exchange.Clip(word))
		}
	}
	text := exchange.Clip(strings.Join(words, " "))
	if r.Protocol == "http" || r.Protocol == "grpc" {
		for _, h := range c.s.commonHeaders(c.s.d, c.at.ID) {
			text += headerLine(h[0], h[1])
		}
	}
	for _, h := range r.Headers {
		text += headerLine(h[0], h[1])
	}
	return joinBody(text, r.Body)
}

// routineHeaders begin the names of the response headers that say nothing about the store.
var routineHeaders = []string{"Access-Control-", "Connection", "Content-Length", "Content-Type", "Date", "Grpc-Message", "Grpc-Status"}

func rawResponse(a protocol.Response) string {
	text := a.Code
	if a.Status != 0 {
		text = strconv.Itoa(a.Status)
	}
	for _, name := range slices.Sorted(maps.Keys(a.Headers)) {
		if !slices.ContainsFunc(routineHeaders, func(prefix string) bool { return strings.HasPrefix(name, prefix) }) {
			text += headerLine(name, strings.Join(a.Headers[name], ", "))
		}
	}
	return joinBody(text, cmp.Or(a.ServerError, a.Text))
}

func joinBody(head, body string) string { return strings.Trim(head+"\n"+exchange.Clip(body), "\n") }

// headerLine withholds a header that may hold a credential which nobody has declared, as a session's cookie does.
func headerLine(name, value string) string {
	if redact.MentionsCredential(name) {
		value = "(withheld)"
	}
	return "\n" + name + ": " + value
}
