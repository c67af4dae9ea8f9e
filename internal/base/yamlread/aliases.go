package yamlread

import (
	"fmt"

	"github.com/goccy/go-yaml/ast"
)

// aliasBytesMax bounds how much longer a text would be with all its aliases written out. Without a bound, ten lines of
// the form "b: &b [*a, *a, *a, *a, *a, *a, *a, *a, *a]" would stand for billions of values.
const aliasBytesMax = 1 << 20

// expansion is an [ast.Visitor] that measures a text as if its aliases were written out.
type expansion struct {
	bytes    int            // so far
	bytesMax int            // the limit
	anchors  map[string]int // the expanded size of each anchor whose value has ended
	err      error
}

// checkAliases returns an error if the aliases in a file, whose text has the given length, stand for too much.
func checkAliases(file *ast.File, textBytes int) error {
	// Each node counts for a byte more than its token, so a text without aliases may measure a few times its length.
	e := &expansion{bytesMax: 4*textBytes + aliasBytesMax}
	for _, document := range file.Docs {
		e.anchors = map[string]int{}
		ast.Walk(e, document)
	}
	return e.err
}

func (e *expansion) Visit(node ast.Node) ast.Visitor {
	if e.err != nil {
		return nil
	}
	switch node := node.(type) {
	case nil, *ast.DocumentNode:
	case *ast.AnchorNode:
		e.err = e.defineAnchor(node)
		return nil
	case *ast.AliasNode:
		e.err = e.expandAlias(node)
		return nil
	default:
		e.bytes++
		if t := node.GetToken(); t != nil {
			e.bytes += len(t.Value)
		}
	}
	return e
}

func (e *expansion) defineAnchor(anchor *ast.AnchorNode) error {
	before := e.bytes
	ast.Walk(e, anchor.Value)
	if e.err != nil {
		return e.err
	}

	// The library may resolve an alias to a later definition, which could be far larger than the one measured here.
	name := anchor.Name.GetToken().Value
	if _, defined := e.anchors[name]; defined {
		return fmt.Errorf("line %d: the anchor &%s is defined twice: rename one", anchor.Start.Position.Line, name)
	}
	e.anchors[name] = e.bytes - before
	return nil
}

func (e *expansion) expandAlias(alias *ast.AliasNode) error {
	name := alias.Value.GetToken().Value
	size, defined := e.anchors[name]
	if !defined {
		return fmt.Errorf("line %d: no anchor &%s ends before its alias: write the value out", alias.Start.Position.Line, name)
	}

	e.bytes += size
	if e.bytes > e.bytesMax {
		return exceeds(TooComplex, alias.Start, "its aliases stand for more than %d bytes: use fewer", aliasBytesMax)
	}
	return nil
}
