package declared

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// This file turns questions into requests. A Question consists of the templates for one request, and the
// rules that classify the response. Filling in the templates yields a request that is ready to send. In this
// file, the scope parameter is the data that the templates refer to, such as the operation's key.

// questions returns the templates of the requests that the operation sends, in order. There is only one, unless
// the operation has several steps.
func (o *Operation) questions() []*Question {
	if len(o.Steps) == 0 {
		return []*Question{&o.Question}
	}
	var all []*Question
	for i := range o.Steps {
		all = append(all, &o.Steps[i])
	}
	return all
}

// protocol returns the name of the question's protocol. It returns "" if the question sets no protocol field, or more
// than one.
func (q *Question) protocol() string {
	named := ""
	for _, p := range [...]struct {
		name  string
		isSet bool
	}{
		{"tcp", q.TCP.text != ""},
		{"http", q.HTTP.text != ""},
		{"grpc", q.GRPC.text != ""},
		{"redis", len(q.Redis) > 0},
		{"nats", q.NATS.text != ""},
		{"postgres", q.Postgres.text != ""},
		{"mysql", q.MySQL.text != ""},
		{"command", len(q.Command) > 0},
		{"program", q.Program.text != ""},
	} {
		if !p.isSet {
			continue
		}
		if named != "" {
			return ""
		}
		named = p.name
	}
	return named
}

// position returns the question's approximate source position, or the zero position if it is unknown.
func (q *Question) position() position {
	for _, w := range []Word{
		q.TCP, q.HTTP.Word, q.GRPC.Word, q.NATS.Word, q.Postgres.Word, q.MySQL.Word, q.Port, q.Body.Word,
	} {
		if w.line > 0 {
			return w.position
		}
	}
	for _, word := range slices.Concat(q.Redis, q.Command) {
		return word.position
	}
	for _, r := range q.Answers {
		return r.Is.position
	}
	return q.Program.position
}

// withPosition sets the position of err to p, if err is a positionError without a position. It returns err.
func withPosition(err error, p position) error {
	var f *positionError
	if errors.As(err, &f) && f.line == 0 {
		f.position = p
	}
	return err
}

// request is a request that is ready to send. It is the result of filling in the templates of a [Question].
type request struct {
	protocol  string
	words     []string // HTTP method and path, gRPC method, Redis command, NATS subject, or SQL arguments
	headers   [][2]string
	body      string
	statement string
	stream    *stream // nil unless the response is a stream
	// continues is true if an earlier request of the same operation used the same connection. The earlier
	// request may have left state on the connection, as MULTI or WATCH does. This request must then not be
	// sent over a new connection.
	continues bool
}

// String formats the request for traces.
func (r request) String() string {
	switch r.protocol {
	case "postgres", "mysql":
		return fmt.Sprintf("%s %q", r.statement, r.words)
	default:
		return strings.TrimSpace(strings.Join(r.words, " ") + " " + r.body)
	}
}

// fill expands the question's templates into a request.
func (q *Question) fill(scope any) (request, error) {
	r := request{protocol: q.protocol()}
	words := q.Redis
	var err error
	switch r.protocol {
	case "tcp", "program":
		return r, nil
	case "command":
		words = q.Command
	case "http":
		return q.fillHTTP(r, scope)
	case "grpc":
		return q.fillGRPC(r, scope)
	case "nats":
		subject, err := q.NATS.fill(scope)
		if err != nil {
			return r, err
		}
		r.words = []string{subject}
		return q.fillBody(r, scope)
	case "postgres":
		words = q.Args
		r.statement, err = q.Postgres.fill(scope)
	case "mysql":
		words = q.Args
		r.statement, err = q.MySQL.fill(scope)
	}
	if err != nil {
		return r, err
	}
	r.words, err = fillAll(words, scope)
	return r, err
}

func (q *Question) fillHTTP(r request, scope any) (request, error) {
	line, err := q.HTTP.fill(scope)
	if err != nil {
		return r, err
	}
	method, path, found := strings.Cut(line, " ")
	if !found || method != strings.ToUpper(method) || !strings.HasPrefix(path, "/") {
		return r, q.HTTP.errorf("%q is not a request: write a method and a path, such as GET /keys/{{.Key}}", line)
	}
	r.words = []string{method, path}
	r.stream, err = q.Stream.fill(scope)
	if err != nil {
		return r, err
	}
	return q.fillBody(r, scope)
}

// fillBody expands the request's headers and body.
func (q *Question) fillBody(r request, scope any) (_ request, err error) {
	r.headers, err = fillPairs(q.Headers, scope)
	if err != nil {
		return r, err
	}
	for i, h := range q.Headers {
		name := Text{Word: h.Name}
		if err := name.parse(); err != nil {
			return r, err
		}
		if r.headers[i][0], err = name.fill(scope); err != nil {
			return r, err
		}
	}
	r.body, err = q.Body.fill(scope)
	return r, err
}
