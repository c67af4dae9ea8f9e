package declared

import (
	"embed"
	"fmt"
	"maps"
	"path"
	"strings"
	"sync"

	"senkei/internal/base/grpc"
)

//go:embed known/*.yaml
var knownFiles embed.FS

// KnownNames returns the names of the built-in descriptions, in alphabetical order. Each is a file
// known/NAME.yaml, whose system field must be NAME. To add a built-in description, add such a file.
func KnownNames() []string {
	entries, err := knownFiles.ReadDir("known")
	if err != nil {
		panic("declared: " + err.Error())
	}
	var all []string
	for _, e := range entries {
		all = append(all, strings.TrimSuffix(e.Name(), ".yaml"))
	}
	return all
}

// Known returns the built-in descriptions in the order of KnownNames. They are parsed once.
var Known = sync.OnceValue(func() []*Description {
	var all []*Description
	for _, name := range KnownNames() {
		d, err := ReadKnown(name, nil)
		if err != nil || d.System.text != name {
			panic(fmt.Sprintf("declared: known/%s.yaml: the system is not named so, or %v", name, err))
		}
		all = append(all, d)
	}
	return all
})

// ReadKnown reads a built-in description. The set map overrides the default values of the description's
// variables.
func ReadKnown(name string, set map[string]string) (*Description, error) {
	text, err := Source(name)
	if err != nil {
		return nil, err
	}
	d := &Description{folder: ".", source: name, overrides: maps.Clone(set), isKnown: true}
	return d.read(text, name, set)
}

// Source returns the YAML text of a built-in description.
func Source(name string) ([]byte, error) {
	return knownFiles.ReadFile(path.Join("known", name+".yaml"))
}

//go:embed known/etcd.proto
var etcdProto []byte

var etcdSchema = sync.OnceValue(func() *grpc.Schema {
	schema, err := grpc.Parse("etcd.proto", etcdProto)
	if err != nil {
		panic("declared: " + err.Error())
	}
	return schema
})

// knownMethod returns the definition of a gRPC method that a built-in description calls, or nil for any other method.
// A built-in description has no folder for .proto files, and its store may lack reflection.
func knownMethod(name string) *grpc.Method {
	method, _ := etcdSchema().Method(name) // nil if there is none
	return method
}
