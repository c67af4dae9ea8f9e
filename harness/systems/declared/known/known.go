// Package known holds the descriptions that are built into Senkei, and the .proto file that one of them needs.
package known

import (
	"embed"
	"path"
	"strings"
	"sync"

	"senkei/internal/base/grpc"
)

//go:embed *.yaml
var files embed.FS

// Names returns the names of the built-in descriptions, in alphabetical order. Each is a file
// NAME.yaml, whose system field must be NAME. To add a built-in description, add such a file.
func Names() []string {
	entries, err := files.ReadDir(".")
	if err != nil {
		panic("known: " + err.Error())
	}
	var all []string
	for _, e := range entries {
		all = append(all, strings.TrimSuffix(e.Name(), ".yaml"))
	}
	return all
}

// Source returns the YAML text of a built-in description.
func Source(name string) ([]byte, error) {
	return files.ReadFile(path.Clean(name + ".yaml"))
}

//go:embed etcd.proto
var etcdProto []byte

var etcdSchema = sync.OnceValue(func() *grpc.Schema {
	schema, err := grpc.Parse("etcd.proto", etcdProto)
	if err != nil {
		panic("known: " + err.Error())
	}
	return schema
})

// Method returns the definition of a gRPC method that a built-in description calls, or nil for any other method.
// A built-in description has no folder for .proto files, and its store may lack reflection.
func Method(name string) *grpc.Method {
	method, _ := etcdSchema().Method(name) // nil if there is none
	return method
}
