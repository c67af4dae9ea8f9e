package description

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"

	"senkei/harness/cluster"
)

// This file reads and checks the ports of a node. A port is a number, or follows from another port, as in
// ports: {peer: 0, client: peer+1}. node_ports.go has the ports whose number differs from node to node.

// portSpanMax limits the distance between two ports that follow from each other. Local processes must find all of them
// free, below the ephemeral ports.
const portSpanMax = 10000

// portOffsetPattern is the regular expression for a port that follows from another.
const portOffsetPattern = `^(.*[^\s0-9+-].*?)\s*([+-])\s*([0-9]{1,9})$`

var portOffsetSyntax = regexp.MustCompile(portOffsetPattern)

// portOffset says which port another one follows from. It is zero for a port that is given as a number.
type portOffset struct {
	from Scalar
	by   int
}

// decodePort decodes a port into number, which points to an int, or into offset.
func decodePort(n ast.Node, number any, offset *portOffset) error {
	text, _ := scalarText(n) // the decoder reports other shapes
	if match := portOffsetSyntax.FindStringSubmatch(text); match != nil {
		by, _ := strconv.Atoi(match[2] + match[3]) // nine digits fit
		*offset = portOffset{Scalar{positionOf(n), match[1]}, by}
		return nil
	}

	if err := yaml.NodeToValue(n, number, yaml.Strict()); err != nil {
		return positionOf(n).errorf("a port is a number, 0 for any, a list with a number for each node, " +
			"or another port with a distance, such as peer+1")
	}
	return nil
}

// resolvePort follows the offsets from p to a port that is given as a number, and returns p for a runtime.
func resolvePort(ports Ordered[int], p Entry[int]) (cluster.Port, error) {
	resolved := cluster.Port{Name: p.Name.text}
	base := p
	for steps := 0; base.offset.from.text != ""; steps++ {
		from := base.offset.from
		i := slices.Index(ports.Names(), from.text)
		if i < 0 {
			return resolved, from.errorf("unknown port %q; choose one of %s", from, strings.Join(ports.Names(), ", "))
		}
		if steps == len(ports) {
			return resolved, p.Name.errorf("port %s follows from a circle of ports: give one of them a number, or 0", p.Name)
		}

		resolved.Base = from.text
		resolved.Offset += base.offset.by
		base = ports[i]
	}

	if base.Value == 0 {
		return resolved, nil
	}
	resolved.Number = base.Value + resolved.Offset
	if resolved.Number < 1 || resolved.Number > 65535 {
		return resolved, p.Name.errorf("port %s: %d is not a port number: write 0 for any port", p.Name, resolved.Number)
	}
	return resolved, nil
}

// checkPorts validates the ports of one node.
func checkPorts(ports Ordered[int]) error {
	var earlier []cluster.Port
	for _, p := range ports {
		resolved, err := resolvePort(ports, p)
		if err != nil {
			return err
		}

		members, offsets := cluster.PortGroup(earlier, resolved)
		for i, member := range members {
			other := earlier[member].Name
			switch distance := resolved.Offset - offsets[i]; {
			case distance == 0:
				return p.Name.errorf("the ports %s and %s are the same: omit one", other, p.Name)
			case distance > portSpanMax || distance < -portSpanMax:
				return p.Name.errorf("the ports %s and %s are more than %d apart: bring them closer", other, p.Name, portSpanMax)
			}
		}
		earlier = append(earlier, resolved)
	}
	return nil
}

// ClusterPorts returns the ports for a runtime.
func ClusterPorts(ports Ordered[int]) []cluster.Port {
	var all []cluster.Port
	for _, p := range ports {
		resolved, _ := resolvePort(ports, p) // checkPorts has reported any error
		all = append(all, resolved)
	}
	return all
}
