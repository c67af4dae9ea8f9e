package grpc

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"

	// These imports register protobuf's well-known types, such as google.protobuf.Timestamp, so that .proto
	// files can import them.
	_ "google.golang.org/protobuf/types/known/anypb"
	_ "google.golang.org/protobuf/types/known/durationpb"
	_ "google.golang.org/protobuf/types/known/emptypb"
	_ "google.golang.org/protobuf/types/known/fieldmaskpb"
	_ "google.golang.org/protobuf/types/known/structpb"
	_ "google.golang.org/protobuf/types/known/timestamppb"
	_ "google.golang.org/protobuf/types/known/wrapperspb"
)

// Schema holds the services and messages of a set of .proto files. It is safe for concurrent use.
type Schema struct {
	files   *protoregistry.Files
	missing []string // imports that were not found
}

// newSchema links the given files, which are keyed by name. It tolerates missing imports, because most
// imports only define options, which calls do not need. If a method uses a type from a missing import,
// Schema.Method reports the error.
func newSchema(files map[string]*descriptorpb.FileDescriptorProto) (*Schema, error) {
	s := &Schema{}
	set := &descriptorpb.FileDescriptorSet{}
	added := map[string]bool{}
	for _, file := range files {
		set.File = append(set.File, file)
	}
	for i := 0; i < len(set.File); i++ { // the loop appends the well-known files that are imported
		for _, name := range set.File[i].Dependency {
			if files[name] != nil || added[name] {
				continue
			}
			added[name] = true
			if known, ok := wellKnownFile(name); ok {
				set.File = append(set.File, protodesc.ToFileDescriptorProto(known))
			} else {
				s.missing = append(s.missing, name)
			}
		}
	}
	slices.Sort(s.missing)
	var err error
	s.files, err = protodesc.FileOptions{AllowUnresolvable: true}.NewFiles(set)
	return s, err
}

func wellKnownFile(name string) (protoreflect.FileDescriptor, bool) {
	file, err := protoregistry.GlobalFiles.FindFileByPath(name)
	return file, err == nil && strings.HasPrefix(name, "google/protobuf/")
}

// Method is a unary method of a service.
type Method struct {
	descriptor protoreflect.MethodDescriptor
	types      *dynamicpb.Types // resolves the types of messages inside a google.protobuf.Any
}

// SplitMethod splits a name such as etcdserverpb.KV/Range. ok reports whether it has that form.
func SplitMethod(name string) (service, method string, ok bool) {
	service, method, _ = strings.Cut(name, "/")
	return service, method, protoreflect.FullName(service).IsValid() && protoreflect.Name(method).IsValid()
}

// Method returns the method with a name such as etcdserverpb.KV/Range.
func (s *Schema) Method(name string) (*Method, error) {
	serviceName, methodName, _ := SplitMethod(name)
	found, _ := s.files.FindDescriptorByName(protoreflect.FullName(serviceName)) // nil if there is none
	service, ok := found.(protoreflect.ServiceDescriptor)
	if !ok {
		return nil, fmt.Errorf("there is no service %s; choose from [%s]", serviceName,
			strings.Join(s.serviceNames(), ", "))
	}
	m := service.Methods().ByName(protoreflect.Name(methodName))
	if m == nil {
		var names []string
		for i := range service.Methods().Len() {
			names = append(names, string(service.Methods().Get(i).Name()))
		}
		return nil, fmt.Errorf("%s has no method %s; choose from [%s]", serviceName, methodName,
			strings.Join(names, ", "))
	}
	if m.IsStreamingClient() || m.IsStreamingServer() {
		return nil, fmt.Errorf("%s is a streaming method: choose a unary one, or write a client program", name)
	}
	seen := map[protoreflect.FullName]bool{}
	for _, message := range []protoreflect.MessageDescriptor{m.Input(), m.Output()} {
		if undefined := undefinedType(message, seen); undefined != "" {
			return nil, fmt.Errorf("%s needs the type %s, which no file defines; the imports that were not found "+
				"are [%s]", name, strings.TrimPrefix(string(undefined), "*."), strings.Join(s.missing, ", "))
		}
	}
	return &Method{m, dynamicpb.NewTypes(s.files)}, nil
}

// Methods returns the methods that [Schema.Method] accepts, by service and then in the order of their definition.
func (s *Schema) Methods() []protoreflect.MethodDescriptor {
	var all []protoreflect.MethodDescriptor
	for _, name := range s.serviceNames() {
		service, _ := s.files.FindDescriptorByName(protoreflect.FullName(name))
		methods := service.(protoreflect.ServiceDescriptor).Methods()
		for i := range methods.Len() {
			if m, err := s.Method(name + "/" + string(methods.Get(i).Name())); err == nil {
				all = append(all, m.descriptor)
			}
		}
	}
	return all
}

func (s *Schema) serviceNames() []string {
	var names []string
	for file := range s.files.RangeFiles {
		for i := range file.Services().Len() {
			names = append(names, string(file.Services().Get(i).FullName()))
		}
	}
	slices.Sort(names)
	return names
}

// undefinedType returns the name of a type that message uses but that no file defines. It returns "" if all types are
// defined.
func undefinedType(message protoreflect.MessageDescriptor, seen map[protoreflect.FullName]bool) protoreflect.FullName {
	if message.IsPlaceholder() {
		return message.FullName()
	}
	if seen[message.FullName()] {
		return ""
	}
	seen[message.FullName()] = true
	for i := range message.Fields().Len() {
		field := message.Fields().Get(i)
		if enum := field.Enum(); enum != nil && enum.IsPlaceholder() {
			return enum.FullName()
		}
		if inner := field.Message(); inner != nil {
			if name := undefinedType(inner, seen); name != "" {
				return name
			}
		}
	}
	return ""
}

// Encode converts a request from JSON to the wire format. An empty text is the empty message.
func (m *Method) Encode(text string) ([]byte, error) {
	message := dynamicpb.NewMessage(m.descriptor.Input())
	if strings.TrimSpace(text) != "" {
		if err := (protojson.UnmarshalOptions{Resolver: m.types}).Unmarshal([]byte(text), message); err != nil {
			return nil, fmt.Errorf("it is no %s: %w", m.descriptor.Input().FullName(), err)
		}
	}
	return proto.MarshalOptions{Deterministic: true}.Marshal(message) // fields in order, as generated code sends them
}

// Decode converts a response from the wire format to compact JSON, with the field names of the .proto file.
// It returns two versions of the JSON. populated omits the fields that hold their default values, as the
// wire format does. complete includes those fields.
func (m *Method) Decode(encoded []byte) (populated, complete []byte, err error) {
	message := dynamicpb.NewMessage(m.descriptor.Output())
	if err := (proto.UnmarshalOptions{Resolver: m.types}).Unmarshal(encoded, message); err != nil {
		return nil, nil, fmt.Errorf("%w: it is no %s: %w", ErrMalformed, m.descriptor.Output().FullName(), err)
	}
	if populated, err = m.toJSON(message, false); err != nil {
		return nil, nil, err
	}
	complete, err = m.toJSON(message, true)
	return populated, complete, err
}

func (m *Method) toJSON(message proto.Message, withDefaults bool) ([]byte, error) {
	options := protojson.MarshalOptions{UseProtoNames: true, EmitDefaultValues: withDefaults, Resolver: m.types}
	options.AllowPartial = true // Decode has checked the required fields
	text, err := options.Marshal(message)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	var compact bytes.Buffer // protojson varies its spacing from build to build
	err = json.Compact(&compact, text)
	return compact.Bytes(), err
}
