package scaffold

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"

	"senkei/internal/base/grpc"
)

// This file finds a store's gRPC methods, in .proto files or by asking a server.

const (
	protoDepthMax  = 6 // how many folders deep FindProto looks
	reflectTimeout = 10 * time.Second
	replyBytesMax  = 16 << 20
)

// FindProto returns the first .proto file below a folder that defines a method for reading a key, or "". It
// passes over files that cannot be parsed, and the folders of dependencies.
func FindProto(folder string) (found string) {
	skipped := []string{"node_modules", "vendor", "third_party", "target", "build", "testdata"}
	_ = filepath.WalkDir(folder, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || path == folder {
			return nil
		}
		depth := strings.Count(path[len(folder):], string(filepath.Separator))
		isSkipped := strings.HasPrefix(entry.Name(), ".") || slices.Contains(skipped, entry.Name())
		if entry.IsDir() && (isSkipped || depth > protoDepthMax) {
			return filepath.SkipDir
		}
		if !entry.Type().IsRegular() || filepath.Ext(path) != ".proto" {
			return nil
		}
		methods, _ := ReadMethods([]string{path})
		for _, m := range methods {
			if _, reads := draftRead(m); reads && readMethod(m.Name()) {
				found = path
				return filepath.SkipAll
			}
		}
		return nil
	})
	return found
}

// ReadMethods returns the unary methods that the .proto files define.
func ReadMethods(paths []string) ([]protoreflect.MethodDescriptor, error) {
	schema, _, err := grpc.ReadFiles(paths, nil)
	if err != nil {
		return nil, err
	}
	return schema.Methods(), nil
}

// ReflectMethods asks the gRPC server at host:port for its unary methods, without TLS.
func ReflectMethods(ctx context.Context, address string) ([]protoreflect.MethodDescriptor, error) {
	ctx, cancel := context.WithTimeout(ctx, reflectTimeout)
	defer cancel()
	transport := &http.Transport{Protocols: new(http.Protocols)}
	transport.Protocols.SetUnencryptedHTTP2(true)
	defer transport.CloseIdleConnections()
	call := func(method string, message []byte) (grpc.Reply, error) {
		req, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+address+"/"+method,
			bytes.NewReader(grpc.Frame(message)))
		if err != nil {
			return grpc.Reply{}, err
		}
		req.Header.Set("Content-Type", grpc.ContentType)
		req.Header.Set("Te", "trailers")
		resp, err := transport.RoundTrip(req)
		if err != nil {
			return grpc.Reply{}, err
		}
		defer resp.Body.Close()
		body, err := io.ReadAll(io.LimitReader(resp.Body, replyBytesMax))
		if err != nil {
			return grpc.Reply{}, err
		}
		return grpc.ParseReply(resp, body)
	}
	services, err := grpc.ListServices(call)
	if err != nil {
		return nil, err
	}
	var methods []protoreflect.MethodDescriptor
	for _, service := range services {
		if strings.HasPrefix(service, "grpc.") { // reflection, health and the like
			continue
		}
		schema, err := grpc.Reflect(call, service)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", service, err)
		}
		methods = append(methods, slices.DeleteFunc(schema.Methods(), func(m protoreflect.MethodDescriptor) bool {
			return string(m.Parent().FullName()) != service
		})...)
	}
	return methods, nil
}
