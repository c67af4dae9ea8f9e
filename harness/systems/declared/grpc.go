package declared

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"

	"senkei/internal/base/grpc"
)

// This file sends a description's gRPC requests. It uses the HTTP/2 connection of http.go, which never
// retries, and package grpc to convert messages between JSON and protobuf.

// grpcSchemas finds the definitions of gRPC methods. It uses the description's .proto files if there are any, and
// server reflection otherwise.
type grpcSchemas struct {
	schema    *grpc.Schema // nil if the description has no .proto files
	paths     []string     // the files that schema was read from
	reflected sync.Map     // maps the name of a service to its *grpc.Schema
	methods   sync.Map     // maps the name of a method to its *grpc.Method
}

// loadProto reads the description's .proto files.
func (d *Description) loadProto() (err error) {
	d.grpc = &grpcSchemas{}
	if len(d.Clients.Proto) == 0 {
		return nil
	}
	paths := func(words []Word) (all []string) {
		for _, w := range words {
			all = append(all, d.path(w.text))
		}
		return all
	}
	d.grpc.schema, d.grpc.paths, err = grpc.ReadFiles(paths(d.Clients.Proto), paths(d.Clients.ProtoPath))
	if err != nil {
		return d.Clients.Proto[0].errorf("proto: %v", err)
	}
	return nil
}

// checkTransport checks that a request from the user's YAML file fits the file's TLS and gRPC settings. q is the
// request's template, and r is a sample request that was made from q. There are two checks:
//   - If the request's port uses TLS, then its protocol must support TLS.
//   - If the request is a gRPC call and the user has listed .proto files, then those files must define the method.
func (d *Description) checkTransport(q *Question, r request) error {
	isPlainText := slices.Contains([]string{"redis", "nats", "postgres", "mysql"}, r.protocol)
	if isPlainText && d.isEncrypted(d.port(q)) {
		return q.position().errorf("the port %s has tls, which only http and grpc can speak", d.port(q))
	}
	if r.protocol != "grpc" || d.grpc.schema == nil || knownMethod(r.words[0]) != nil {
		return nil
	}
	if _, err := d.grpc.schema.Method(r.words[0]); err != nil {
		return q.GRPC.errorf("%v", err)
	}
	return nil
}

func (q *Question) fillGRPC(r request, scope any) (request, error) {
	method, err := q.GRPC.fill(scope)
	if err != nil {
		return r, err
	}
	if _, _, ok := grpc.SplitMethod(method); !ok {
		return r, q.GRPC.errorf("%q is not a method: write it as package.Service/Method", method)
	}
	r.words = []string{method}
	return q.fillBody(r, scope)
}

// grpcConn makes unary gRPC calls over a single HTTP/2 connection.
type grpcConn struct {
	*httpConn
	schemas *grpcSchemas
}

func (d *Description) newGRPCConn(port, address string) *grpcConn {
	l := d.newHTTPConn(port, address)
	l.http2, l.signer = true, nil
	return &grpcConn{l, d.grpc}
}

// send makes one gRPC call. An error in looking up the method or in encoding the request is a definite failure, because
// the call has not been sent yet.
func (c *grpcConn) send(ctx context.Context, r request) (response, error) {
	name := r.words[0]
	method, err := c.method(ctx, name, r.headers)
	if err != nil {
		return response{}, markNoEffect(err)
	}
	message, err := method.Encode(r.body)
	if err != nil {
		return response{}, markNoEffect(&unclearError{why: "the body was not sent", answer: err.Error()})
	}
	reply, err := c.call(ctx, name, r.headers, message)
	if err != nil {
		return response{}, err
	}
	a := response{code: reply.Code, headers: reply.Metadata}
	if reply.Code != grpc.OK {
		a.text = reply.Text
		a.serverError = strings.TrimSuffix(reply.Code+": "+reply.Text, ": ")
		return a, nil
	}
	populated, complete, err := method.Decode(reply.Message)
	if err != nil {
		return response{}, err
	}
	a.text = string(populated)
	a.doc, a.ambiguity = parseBody(complete)
	return a, nil
}

// method is findMethod with a cache.
func (c *grpcConn) method(ctx context.Context, name string, headers [][2]string) (*grpc.Method, error) {
	if cached, ok := c.schemas.methods.Load(name); ok {
		return cached.(*grpc.Method), nil
	}
	method, err := c.findMethod(ctx, name, headers)
	if err == nil {
		c.schemas.methods.Store(name, method)
	}
	return method, err
}

// findMethod returns the definition of the named gRPC method. If the description lists no .proto files, it
// fetches the service's schema from the server through gRPC reflection, and caches the schema.
func (c *grpcConn) findMethod(ctx context.Context, name string, headers [][2]string) (*grpc.Method, error) {
	if method := knownMethod(name); method != nil {
		return method, nil
	}
	service, _, _ := grpc.SplitMethod(name)
	schema := c.schemas.schema
	if cached, ok := c.schemas.reflected.Load(service); ok {
		schema = cached.(*grpc.Schema)
	}
	if schema == nil {
		var err error
		schema, err = grpc.Reflect(func(method string, message []byte) (grpc.Reply, error) {
			return c.call(ctx, method, headers, message)
		}, service)
		if errors.Is(err, grpc.ErrNotReflected) {
			return nil, &unclearError{why: "name the .proto files under clients, as proto: [FILE]", answer: err.Error()}
		}
		if err != nil {
			return nil, err
		}
		c.schemas.reflected.Store(service, schema)
	}
	method, err := schema.Method(name)
	if err != nil {
		return nil, &unclearError{why: "the method cannot be called", answer: err.Error()}
	}
	return method, nil
}

// call sends one gRPC message and returns the reply.
//
// It deliberately does not send ctx's deadline to the server, because the server would then cancel the
// request at the deadline. Senkei's clients never cancel a request, since the history has no way to record a
// cancellation.
func (c *grpcConn) call(ctx context.Context, method string, headers [][2]string, message []byte) (grpc.Reply, error) {
	req, err := c.newRequest(ctx, http.MethodPost, "/"+method, headers, string(grpc.Frame(message)))
	if err != nil {
		return grpc.Reply{}, markNoEffect(err)
	}
	req.Header.Set("Content-Type", grpc.ContentType)
	req.Header.Set("Te", "trailers")
	resp, err := c.roundTrip(req)
	if err != nil {
		return grpc.Reply{}, fmt.Errorf("%s: %w", method, err)
	}
	defer c.socket.answer.reset()
	body, err := readBody(resp.Body)
	if err != nil {
		c.close()
		return grpc.Reply{}, fmt.Errorf("%s: %w", method, err)
	}
	_ = resp.Body.Close()
	return grpc.ParseReply(resp, body)
}
