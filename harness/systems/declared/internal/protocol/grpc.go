package protocol

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"

	"senkei/harness/systems/declared/known"
	"senkei/internal/base/grpc"
)

// This file sends a description's gRPC requests. It uses the HTTP/2 connection of http.go, which never
// retries, and package grpc to convert messages between JSON and protobuf.

// GRPCSchemas finds the definitions of gRPC methods. It uses the description's .proto files if there are any, and
// server reflection otherwise.
type GRPCSchemas struct {
	Schema    *grpc.Schema // nil if the description has no .proto files
	Paths     []string     // the files that schema was read from
	reflected sync.Map     // maps the name of a service to its *grpc.Schema
	methods   sync.Map     // maps the name of a method to its *grpc.Method
}

// grpcConn makes unary gRPC calls over a single HTTP/2 connection.
type grpcConn struct {
	*httpConn
	schemas *GRPCSchemas
}

func newGRPCConn(c Config) *grpcConn {
	l := newHTTPConn(c)
	l.http2, l.signer = true, nil
	return &grpcConn{l, c.Schemas}
}

// Send makes one gRPC call. An error in looking up the method or in encoding the request is a definite failure, because
// the call has not been sent yet.
func (c *grpcConn) Send(ctx context.Context, r Request) (Response, error) {
	name := r.Words[0]
	method, err := c.method(ctx, name, r.Headers)
	if err != nil {
		return Response{}, MarkNoEffect(err)
	}
	message, err := method.Encode(r.Body)
	if err != nil {
		return Response{}, MarkNoEffect(&UnclearError{Why: "the body was not sent", Summary: err.Error()})
	}
	reply, err := c.call(ctx, name, r.Headers, message)
	if err != nil {
		return Response{}, err
	}
	a := Response{Code: reply.Code, Headers: reply.Metadata}
	if reply.Code != grpc.OK {
		a.Text = reply.Text
		a.ServerError = strings.TrimSuffix(reply.Code+": "+reply.Text, ": ")
		return a, nil
	}
	populated, complete, err := method.Decode(reply.Message)
	if err != nil {
		return Response{}, err
	}
	a.Text = string(populated)
	a.Doc, a.Ambiguity = ParseBody(complete)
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
	if method := known.Method(name); method != nil {
		return method, nil
	}
	service, _, _ := grpc.SplitMethod(name)
	schema := c.schemas.Schema
	if cached, ok := c.schemas.reflected.Load(service); ok {
		schema = cached.(*grpc.Schema)
	}
	if schema == nil {
		var err error
		schema, err = grpc.Reflect(func(method string, message []byte) (grpc.Reply, error) {
			return c.call(ctx, method, headers, message)
		}, service)
		if errors.Is(err, grpc.ErrNotReflected) {
			return nil, &UnclearError{Why: "name the .proto files under clients, as proto: [FILE]", Summary: err.Error()}
		}
		if err != nil {
			return nil, err
		}
		c.schemas.reflected.Store(service, schema)
	}
	method, err := schema.Method(name)
	if err != nil {
		return nil, &UnclearError{Why: "the method cannot be called", Summary: err.Error()}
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
		return grpc.Reply{}, MarkNoEffect(err)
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
		c.Close()
		return grpc.Reply{}, fmt.Errorf("%s: %w", method, err)
	}
	_ = resp.Body.Close()
	return grpc.ParseReply(resp, body)
}
