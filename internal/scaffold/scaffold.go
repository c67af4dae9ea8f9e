// Package scaffold writes a starter YAML description of a store for "senkei system new", and a client program in Go if
// requests cannot describe the store's operations. Both are valid as written, and their comments say what to change.
// Their texts are in the files *.tmpl.
package scaffold

import (
	"cmp"
	_ "embed"
	"encoding/json"
	"io"
	"path"
	"regexp"
	"slices"
	"strings"
	"text/template"

	"google.golang.org/protobuf/reflect/protoreflect"

	"senkei/harness/cluster/compose/services"
)

//go:embed description.yaml.tmpl
var source string

// descriptionTemplate is the parsed template. Its delimiters are <% and %>, because the generated YAML itself
// contains template actions in the usual double braces.
var descriptionTemplate = template.Must(
	template.New("description").Delims("<%", "%>").Funcs(template.FuncMap{"quote": quote}).Parse(source))

// Input holds the facts from which [Write] generates a store's description.
type Input struct {
	File string // the name under which the description is saved
	Name string // the store's name
	// Compose is the path of the compose file, relative to the description file. If Project is nil, the draft
	// only mentions that file.
	Compose string
	Project *services.Project
	Known   []string // names of the known stores, on which a description can be based
	// Methods holds the store's gRPC methods. Without any, the description has HTTP requests.
	Methods []protoreflect.MethodDescriptor
	// Protos lists the files that define Methods, relative to the description. It is empty for reflection.
	Protos []string
	// Go is what the store's Go source says about its server. It is empty if Project is set.
	Go GoSource
	// Client is the folder of the client program, relative to the description. Without one, the description has
	// requests.
	Client string
	// SimulateWith is the command that drafts a description of the Go server beside Project, if there is one.
	SimulateWith string
}

// data is the template's view of an Input.
type data struct {
	Input
	Nodes []string
	Port  int    // the port that all nodes list first; 0 if there is no such port
	Like  string // the known store that the nodes run, if any
	Data  string // the folder in which every node keeps its data, if that is clear
	GRPC  *grpcDraft
	Start *startDraft
	Keys  string // the URL path that precedes a key

	IsUDPOnly bool // the nodes have no TCP port
}

var unsafeInName = regexp.MustCompile(`[^\pL\pN_-]+`)

// Write writes a starter YAML file that tells Senkei how to run and test a store. If the input includes a
// compose project, Write guesses the store's nodes, client port and data folder from it.
func Write(w io.Writer, in Input) error {
	d := data{Input: in, Keys: "/keys/"}
	d.Name = cmp.Or(strings.Trim(unsafeInName.ReplaceAllString(in.Name, "-"), "-"), "store")
	if in.Project != nil {
		if groups := in.Project.Groups("", 0); len(groups) > 0 {
			d.Nodes = groups[0].Names()
			d.Port = commonPort(groups[0].Services)
			d.IsUDPOnly = isUDPOnly(groups[0].Services)
			d.Data = dataFolder(groups[0].Services)
			d.Like = knownStore(groups[0].Services[0].Image, in.Known)
		}
	}
	if server := in.Go.Server; server != nil {
		usesHTTP := in.Client == "" && len(in.Methods) == 0
		d.Start = server.draftStart(usesHTTP)
		d.IsUDPOnly = d.Start.IsUDPOnly
		d.Start.Others = slices.DeleteFunc(slices.Clone(in.Go.Others), func(other string) bool {
			return d.Start.Coordinator != nil && other == d.Start.Coordinator.Package
		})
		d.Keys = cmp.Or(server.keyPrefix(), d.Keys)
	}
	if len(in.Methods) > 0 {
		d.GRPC = draftGRPC(in.Methods)
	}
	return descriptionTemplate.Execute(w, d)
}

// Role returns the ports, the processes and the checks of a node, indented as the fields of a role.
func (data) Role(start *startDraft) (string, error) {
	var text strings.Builder
	if err := descriptionTemplate.ExecuteTemplate(&text, "node", start); err != nil {
		return "", err
	}
	if !start.IsUDPOnly {
		text.WriteString("\nready: [{tcp: client}]")
	}
	return strings.ReplaceAll(text.String(), "\n", "\n    "), nil
}

// HasRoles reports whether the nodes have a coordinator.
func (d data) HasRoles() bool { return d.Start != nil && d.Start.Coordinator != nil }

// commonPort returns the port that all nodes list first, or 0 if they disagree. Nodes without ports are ignored.
func commonPort(nodes []*services.Service) int {
	port := 0
	for _, s := range nodes {
		if len(s.Ports) == 0 {
			continue
		}
		if port != 0 && port != s.Ports[0] {
			return 0
		}
		port = s.Ports[0]
	}
	return port
}

// isUDPOnly reports whether the first node that lists ports has only UDP ports.
func isUDPOnly(nodes []*services.Service) bool {
	i := slices.IndexFunc(nodes, func(s *services.Service) bool { return len(s.Ports) > 0 })
	return i >= 0 && nodes[i].IsUDPOnly
}

var (
	dataLike    = regexp.MustCompile(`(?i)data|db|stor|raft|wal|state|/var/lib/`)
	notDataLike = regexp.MustCompile(`(?i)^/(etc|run|var/run|var/log|tmp)(/|$)|/(logs?|conf\w*|certs?|src)$|\.\w+$`)
)

// dataFolder returns the writable folder that every node mounts. Among several, it takes the only one whose name
// suggests data. It returns "" if that leaves a doubt.
func dataFolder(nodes []*services.Service) string {
	var common []string
	for i, s := range nodes {
		var targets []string
		for _, m := range s.Mounts {
			target := path.Clean(m.Target)
			isCandidate := !m.ReadOnly && m.Kind != services.Tmpfs && !notDataLike.MatchString(target)
			if isCandidate && (i == 0 || slices.Contains(common, target)) {
				targets = append(targets, target)
			}
		}
		common = targets
	}
	if len(common) > 1 {
		common = slices.DeleteFunc(common, func(target string) bool { return !dataLike.MatchString(target) })
	}
	if len(common) != 1 {
		return ""
	}
	return common[0]
}

// knownStore returns the name in known that matches a container image, or "" if none does. For example, it
// returns "etcd" for bitnami/etcd:3.5.
func knownStore(image string, known []string) string {
	name := image[strings.LastIndex(image, "/")+1:]
	name, _, _ = strings.Cut(name, ":")
	for _, store := range known {
		if name == store || name+"ql" == store { // the image of PostgreSQL is named postgres
			return store
		}
	}
	return ""
}

// quote returns text as a YAML string. It uses JSON's syntax, because every JSON string is also a valid YAML string.
func quote(text string) (string, error) {
	quoted, err := json.Marshal(text)
	return string(quoted), err
}
