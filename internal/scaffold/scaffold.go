// Package scaffold writes a starter YAML description of a store, for `senkei system new`. The description is
// valid as written, and its comments say what to change. Its text is in description.yaml.tmpl.
package scaffold

import (
	"cmp"
	_ "embed"
	"encoding/json"
	"io"
	"regexp"
	"strings"
	"text/template"

	"senkei/internal/services"
)

//go:embed description.yaml.tmpl
var source string

// description is the parsed template. Its delimiters are <% and %>, because the generated YAML itself
// contains template actions in the usual double braces.
var description = template.Must(
	template.New("description").Delims("<%", "%>").Funcs(template.FuncMap{"quote": quote}).Parse(source))

// Input holds the facts from which [Write] generates a store's description.
type Input struct {
	File string // the name under which the description is saved
	Name string // the store's name
	// Compose is the path of the compose file, relative to the description file. It is empty if Project is
	// nil.
	Compose string
	Project *services.Project
	Known   []string // names of the known stores, on which a description can be based
}

// data is the template's view of an Input.
type data struct {
	Input
	Nodes []string
	Port  int    // the port that all nodes list first; 0 if there is no such port
	Like  string // the known store that the nodes run, if any
}

var unsafeInName = regexp.MustCompile(`[^\pL\pN_-]+`)

// Write writes a starter YAML file that tells Senkei how to run and test a store. If the input includes a
// compose project, Write guesses the store's nodes and client port from it.
func Write(w io.Writer, in Input) error {
	d := data{Input: in}
	d.Name = cmp.Or(strings.Trim(unsafeInName.ReplaceAllString(in.Name, "-"), "-"), "store")
	if in.Project != nil {
		if groups := in.Project.Groups("", 0); len(groups) > 0 {
			d.Nodes = groups[0].Names()
			d.Port = commonPort(groups[0].Services)
			d.Like = knownStore(groups[0].Services[0].Image, in.Known)
		}
	}
	return description.Execute(w, d)
}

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

// knownStore returns the name in `known` that matches a container image, or "" if none does. For example, it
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
