package description

import (
	"path"
	"reflect"
	"strings"
)

// Compose is the compose section of a description. It names a Docker Compose file whose services are the
// nodes. A description with this section needs no processes section.
//
// Users write these YAML keys in their descriptions, so the keys must not change.
type Compose struct {
	File  Scalar   `yaml:"file" doc:"the compose file, or a folder that has one" must:"yes"`
	Nodes []Scalar `yaml:"nodes" doc:"the services that clients use; guessed from their names if absent"`
	Port  int      `yaml:"port" doc:"the number of the client port inside the containers; if absent, the first of ports, or else the first that each service publishes"`
	Data  Scalar   `yaml:"data" doc:"the folder in which a node keeps its data, inside its container; only disk faults need it"`
}

// ComposeFile returns the path of the description's compose file, or "" if it has none.
func (d *Description) ComposeFile() string {
	if d.Compose == nil {
		return ""
	}
	return d.path(d.Compose.File.text)
}

func (d *Description) checkCompose() error {
	c := d.Compose
	switch {
	case d.Start.text != "" && (c != nil || len(d.Endpoints.nodes) > 0):
		return d.Start.errorf("start orders the nodes of processes; a compose file has depends_on for that")
	case c == nil:
		return nil
	case len(d.Endpoints.nodes) > 0:
		return c.File.errorf("the nodes come from compose or from endpoints, not from both; omit one")
	case c.Port < 0 || c.Port > 65535:
		return c.File.errorf("compose.port: %d is not a port number", c.Port)
	case c.Data.text != "" && !path.IsAbs(c.Data.text):
		return c.Data.errorf("compose.data: write the whole path inside the container, such as /var/lib/store")
	}
	return nil
}

// AnnouncesAddresses reports whether a request tells a node the address of another, with {{.Announced}}. In containers
// that is an IP address, so the store is not to blame if it cannot follow a node to another one.
func (d *Description) AnnouncesAddresses() bool {
	return containsValue(reflect.ValueOf(d), func(t Text) bool { return strings.Contains(t.String(), ".Announced") })
}
