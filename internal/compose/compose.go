package compose

import (
	"bytes"
	"embed"
	"fmt"
	"io"
	"runtime"
	"strings"
	"text/template"
)

// MaxNodes is the maximum number of nodes in a generated docker-compose.yml.
const MaxNodes = 9

// Mark appears in the first line of every file that Write produces, so that such a file can be recognized
// later.
const Mark = `written by "senkei compose"`

// templateFiles holds the current template, and those of the releases that it replaced. Before you change a released
// template, copy it to the folder "earlier", so that [Recognize] still knows its output.
//
//go:embed docker-compose.yml.tmpl earlier/*.tmpl
var templateFiles embed.FS

var templates = template.Must(template.ParseFS(templateFiles, "*.tmpl", "earlier/*.tmpl"))

// currentTemplate works with "docker compose", and with docker-compose 1.29. It omits the format version, which
// "docker compose" warns about and docker-compose does not need.
const currentTemplate = "docker-compose.yml.tmpl"

type node struct {
	Name string
	Port int // host port to which its client port is published
}

// binarySuffix returns the suffix that "make build" gives to the Linux executables for containers.
func binarySuffix() string {
	if runtime.GOOS == "linux" {
		return ""
	}
	return "-linux-" + runtime.GOARCH
}

// Write writes a docker-compose.yml for the given number of nodes, which must be from 1 to MaxNodes. The nodes are
// named node1, node2, and so on. Their client ports are published on 127.0.0.1, starting at 8001. The file must be
// saved next to the Dockerfile.
func Write(w io.Writer, nodes int) error {
	if nodes < 1 || nodes > MaxNodes {
		return fmt.Errorf("a compose file takes 1 to %d nodes, not %d", MaxNodes, nodes)
	}
	return render(w, templates.Lookup(currentTemplate), nodes, binarySuffix())
}

// Recognize reports whether text is a file that [Write] produced, in any release and on any system. If so, it returns the
// file's number of nodes. Only the line ends may differ, because Git converts them on Windows.
func Recognize(text []byte) (nodes int, isUnedited bool) {
	text = withUnixLineEnds(text)
	if _, err := fmt.Sscanf(string(text), "# %d senkei nodes", &nodes); err != nil || nodes < 1 || nodes > MaxNodes {
		return 0, false
	}

	for _, t := range templates.Templates() {
		for _, suffix := range []string{"", "-linux-amd64", "-linux-arm64", binarySuffix()} {
			var written bytes.Buffer
			if err := render(&written, t, nodes, suffix); err == nil && bytes.Equal(withUnixLineEnds(written.Bytes()), text) {
				return nodes, true
			}
		}
	}
	return 0, false
}

func withUnixLineEnds(text []byte) []byte {
	return bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n"))
}

// render executes a template for the given number of nodes, and a result of [binarySuffix].
func render(w io.Writer, t *template.Template, nodes int, suffix string) error {
	var all []node
	for i := 1; i <= MaxNodes; i++ {
		all = append(all, node{Name: fmt.Sprintf("node%d", i), Port: 8000 + i})
	}

	var peers []string
	for _, n := range all[:nodes] {
		peers = append(peers, fmt.Sprintf("%s=%s:7000", n.Name, n.Name))
	}

	// Compose leaves a container running if the file omits its service. Declaring only the volumes would not do either,
	// because "docker compose" ignores those that no service uses. So the surplus nodes are services without replicas.
	return t.Execute(w, struct {
		Nodes, Surplus []node
		Peers, On      string
	}{all[:nodes], all[nodes:], strings.Join(peers, ","), suffix})
}
