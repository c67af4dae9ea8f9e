package protocol

import (
	"fmt"
	"strings"
)

// HasSpaceInQuery reports whether r is an HTTP request whose first line is malformed by a space, as each text of a workload
// has one. net/http escapes the path, but not the query.
func (r Request) HasSpaceInQuery() bool {
	if r.Protocol != "http" {
		return false
	}
	_, query, _ := strings.Cut(r.Words[1], "?")
	return strings.Contains(query, " ")
}

// Request is a request that is ready to send. It is the result of filling in the templates of a
// description.RequestTemplate.
type Request struct {
	Protocol  string
	Words     []string // HTTP method and path, gRPC method, Redis command, NATS subject, or SQL arguments
	Headers   [][2]string
	Body      string
	Statement string
	Stream    *Stream // nil unless the response is a stream
	// Continues is true if an earlier request of the same operation used the same connection. The earlier
	// request may have left state on the connection, as MULTI or WATCH does. This request must then not be
	// sent over a new connection.
	Continues bool
}

// String formats the request for traces.
func (r Request) String() string {
	switch r.Protocol {
	case "postgres", "mysql":
		return fmt.Sprintf("%s %q", r.Statement, r.Words)
	default:
		return strings.TrimSpace(strings.Join(r.Words, " ") + " " + r.Body)
	}
}
