package gosource

import (
	"go/ast"
	"go/token"
	"regexp"
	"slices"
	"strconv"
)

// This file recognizes the code of a store that is written for one machine, whose nodes differ only in their ports.

// A PortList holds the ports of a cluster's nodes, as the source fixes them.
type PortList struct {
	Name string // of the variable that holds the list, if any

	// Either the source lists the ports, or it adds a multiple of a node's ID to a base.
	Ports      []int
	FirstKey   string // if the list is a map, or a loop counts the IDs
	Base, Step int
	IsCounted  bool // whether a loop makes the list, whose first port is then Base
}

// The ports that a store may choose for itself.
const portMin, portMax = 1024, 65000

var (
	// localAddress matches a whole address on this machine, and captures its port.
	localAddress = regexp.MustCompile(`^(?:\w+://)?(?:localhost|127\.0\.0\.1|0\.0\.0\.0)?:(\d{4,5})/?$`)
	// portPrefix matches the text before a port that the program fills in. It captures the host, and the digits that all
	// ports begin with.
	portPrefix = regexp.MustCompile(`^(?:\w+://)?(localhost|127\.0\.0\.1|0\.0\.0\.0|):(\d{3,4})?$`)
	firstVerb  = regexp.MustCompile(`^([^%]*)%[dsv](?:/.*)?$`)
	// hostAndPort matches a format whose first two values are a host and a port.
	hostAndPort = regexp.MustCompile(`^(?:\w+://)?%[sv]:%[dsv](?:/.*)?$`)
	portsName   = regexp.MustCompile(`(?i)ports?(list|map)?$`)
)

// A joinedAddress is an address that a program builds from a host and a variable port.
type joinedAddress struct {
	host   string // empty in ":8001"
	digits string // "800" in "localhost:800%d"
	port   ast.Expr

	hasVariableHost bool // host is then empty
}

// joinedAddress reports whether node builds an address that may be on this machine, as "localhost:"+port does.
func (c *code) joinedAddress(node ast.Node) (joinedAddress, bool) {
	var prefix string
	var port ast.Expr
	switch node := node.(type) {
	case *ast.BinaryExpr:
		if node.Op == token.ADD {
			prefix, port = c.constantText(node.X), node.Y
		}
	case *ast.CallExpr:
		if len(node.Args) < 2 {
			break
		}
		first := c.constantText(node.Args[0])
		switch name, format := c.qualifiedName(node.Fun), firstVerb.FindStringSubmatch(first); {
		case name == "net.JoinHostPort" && c.info.Types[node.Args[0]].Value == nil:
			return joinedAddress{port: node.Args[1], hasVariableHost: true}, true
		case name == "fmt.Sprintf" && hostAndPort.MatchString(first) && len(node.Args) > 2:
			return joinedAddress{port: node.Args[2], hasVariableHost: true}, true
		case name == "net.JoinHostPort":
			prefix, port = first+":", node.Args[1]
		case name == "fmt.Sprintf" && format != nil:
			prefix, port = format[1], node.Args[1]
		}
	}

	match := portPrefix.FindStringSubmatch(prefix)
	if match == nil || c.constantText(port) != "" {
		return joinedAddress{}, false
	}
	return joinedAddress{host: match[1], digits: match[2], port: port}, true
}

// noteAddresses records what a node shows about the addresses of the cluster.
func (w *walker) noteAddresses(node ast.Node) {
	if literal, ok := node.(*ast.CompositeLit); ok {
		w.notePortList(literal)
	}

	address, ok := w.joinedAddress(node)
	if !ok {
		return
	}
	if address.host == "localhost" || address.host == "127.0.0.1" {
		w.program.UsesLocalhost = true
	}
	w.noteComputedPort(node, address)
}

// notePortList records a list or a map whose elements are all addresses on this machine, or all ports.
func (w *walker) notePortList(literal *ast.CompositeLit) {
	switch literal.Type.(type) {
	case *ast.ArrayType, *ast.MapType:
	default:
		return
	}

	var list PortList
	hasBarePorts := false
	for i, element := range literal.Elts {
		if pair, ok := element.(*ast.KeyValueExpr); ok {
			element = pair.Value
			if i == 0 {
				list.FirstKey = w.constantText(pair.Key)
			}
		}

		text := w.constantText(element)
		if match := localAddress.FindStringSubmatch(text); match != nil {
			text = match[1]
		} else {
			hasBarePorts = true
		}
		port, err := strconv.Atoi(text)
		if err != nil || port < portMin || port > portMax {
			return
		}
		list.Ports = append(list.Ports, port)
	}
	if len(list.Ports) < 2 {
		return
	}

	// Only its name tells a list of ports from other numbers.
	list.Name = w.receiverOf(literal)
	if !hasBarePorts || portsName.MatchString(list.Name) {
		w.addPortList(list)
	}
}

func (w *walker) addPortList(list PortList) {
	isSame := func(other PortList) bool {
		return other.Base == list.Base && other.IsCounted == list.IsCounted && slices.Equal(other.Ports, list.Ports)
	}
	if !slices.ContainsFunc(w.program.PortLists, isSame) {
		w.program.PortLists = append(w.program.PortLists, list)
	}
}

// receiverOf returns the name of the variable, field or parameter to which the source assigns a value, or "".
func (c *code) receiverOf(value ast.Node) string {
	for _, a := range c.assignments {
		if a.from == value {
			return a.to.Name()
		}
	}
	return ""
}
