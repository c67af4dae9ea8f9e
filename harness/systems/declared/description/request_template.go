package description

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"senkei/harness/systems/declared/internal/protocol"
	"senkei/harness/systems/declared/known"
	"senkei/internal/base/grpc"
)

// This file turns request templates into requests. A RequestTemplate consists of the templates for one request, and the
// rules that classify the response. Filling in the templates yields a request that is ready to send. In this
// file, the scope parameter is the data that the templates refer to, such as the operation's key.

// Requests returns the templates of the requests that the operation sends, in order. There is only one, unless
// the operation has several steps.
func (o *Operation) Requests() []*RequestTemplate {
	if len(o.Steps) == 0 {
		return []*RequestTemplate{&o.RequestTemplate}
	}
	var all []*RequestTemplate
	for i := range o.Steps {
		all = append(all, &o.Steps[i])
	}
	return all
}

// Protocol returns the name of the request's protocol. It returns "" if q sets no protocol field, or more
// than one.
func (q *RequestTemplate) Protocol() string {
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

// position returns the template's approximate source position, or the zero position if it is unknown.
func (q *RequestTemplate) position() position {
	for _, w := range []Scalar{
		q.TCP, q.HTTP.Scalar, q.GRPC.Scalar, q.NATS.Scalar, q.Postgres.Scalar, q.MySQL.Scalar, q.Port, q.Body.Scalar,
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

// Where names the line of q for a message, as in "line 7".
func (q *RequestTemplate) Where() string { return q.position().Where() }

// withPosition sets the position of err to p, if err is a positionError without a position. It returns err.
func withPosition(err error, p position) error {
	var f *positionError
	if errors.As(err, &f) && f.line == 0 {
		f.position = p
	}
	return err
}

// Fill expands the templates of q into a request.
func (q *RequestTemplate) Fill(scope any) (protocol.Request, error) {
	r := protocol.Request{Protocol: q.Protocol()}
	words := q.Redis
	var err error
	switch r.Protocol {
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
		r.Words = []string{subject}
		return q.fillBody(r, scope)
	case "postgres":
		words = q.Args
		r.Statement, err = q.Postgres.fill(scope)
	case "mysql":
		words = q.Args
		r.Statement, err = q.MySQL.fill(scope)
	}
	if err != nil {
		return r, err
	}
	r.Words, err = fillAll(words, scope)
	return r, err
}

func (q *RequestTemplate) fillHTTP(r protocol.Request, scope any) (protocol.Request, error) {
	line, err := q.HTTP.fill(scope)
	if err != nil {
		return r, err
	}
	method, path, found := strings.Cut(line, " ")
	if !found || method != strings.ToUpper(method) || !strings.HasPrefix(path, "/") {
		return r, q.HTTP.errorf("%q is not a request: write a method and a path, such as GET /keys/{{.Key}}", line)
	}
	r.Words = []string{method, path}
	r.Stream, err = q.Stream.fill(scope)
	if err != nil {
		return r, err
	}
	return q.fillBody(r, scope)
}

// fillBody expands the request's headers and body.
func (q *RequestTemplate) fillBody(r protocol.Request, scope any) (_ protocol.Request, err error) {
	r.Headers, err = fillPairs(q.Headers, scope)
	if err != nil {
		return r, err
	}
	for i, h := range q.Headers {
		name := Text{Scalar: h.Name}
		if err := name.parse(); err != nil {
			return r, err
		}
		if r.Headers[i][0], err = name.fill(scope); err != nil {
			return r, err
		}
	}
	r.Body, err = q.Body.fill(scope)
	return r, err
}

func (q *RequestTemplate) fillGRPC(r protocol.Request, scope any) (protocol.Request, error) {
	method, err := q.GRPC.fill(scope)
	if err != nil {
		return r, err
	}
	if _, _, ok := grpc.SplitMethod(method); !ok {
		return r, q.GRPC.errorf("%q is not a method: write it as package.Service/Method", method)
	}
	r.Words = []string{method}
	return q.fillBody(r, scope)
}

// FileAndLine is like [RequestTemplate.Where], but also names the description's own file, or the description if it has
// none.
func (d *Description) FileAndLine(q *RequestTemplate) string {
	p := q.position()
	switch {
	case p.origin != "":
	case d.source == "":
		return p.Where() + " of the description of " + d.System.text
	case slices.Contains(known.Names(), d.source):
		p.origin = d.source
	default:
		return p.Where() + " of " + d.source
	}
	return p.Where()
}

// IsLasting reports whether s, which may be nil, stays open between operations.
func (s *Stream) IsLasting() bool { return s != nil && len(s.Until) == 0 }

// fill expands the stream's templates. It returns nil if s is nil.
func (s *Stream) fill(scope any) (*protocol.Stream, error) {
	if s == nil {
		return nil, nil
	}
	until, err := fillPairs(s.Until, scope)
	return &protocol.Stream{
		Items: s.Items.text, Until: until, Compacted: s.Compacted.text, Canceled: s.Canceled.text,
		Progress: s.Progress.text, Created: s.Created.text,
	}, err
}

// Port returns the name of the port for the request q. It takes the first that is set: q's own port, the port
// in the clients section, and the first port in the ports section.
func (d *Description) Port(q *RequestTemplate) string {
	return cmp.Or(q.TCP.text, q.Port.text, d.Clients.Port.text, d.Ports[0].Name.text)
}
