package yamlread

import (
	"fmt"

	"github.com/goccy/go-yaml/ast"
)

// aliasBytesMax bounds how much longer a text would be with all its aliases written out. Without a bound, ten lines of
// the form "b: &b [*a, *a, *a, *a, *a, *a, *a, *a, *a]" would stand for billions of values.
const aliasBytesMax = 1 << 20

// expansion is an [ast.Visitor] that measures a text as if its aliases were written out.
//
// It also renames the anchors that are defined more than once. In YAML, an alias means the latest definition before it.
// The library may take a later one, which could be far larger than the one measured here.
type expansion struct {
	bytes    int                   // so far
	bytesMax int                   // the limit
	anchors  map[string]definition // by the name in the text: the latest definition whose value has ended
	taken    map[string]bool       // the unique names so far
	err      error
}

// definition is one definition of an anchor.
type definition struct {
	uniqueName string
	bytes      int // the expanded size of its value
}

// bindAliases makes each alias in a file refer to one definition. It returns an error if the aliases stand for too much
// for a text of the given length.
func bindAliases(file *ast.File, textBytes int) error {
	// Each node counts for a byte more than its token, so a text without aliases may measure a few times its length.
	e := &expansion{bytesMax: 4*textBytes + aliasBytesMax}
	for _, document := range file.Docs {
		e.anchors = map[string]definition{}
		e.taken = map[string]bool{}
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

	name := anchor.Name.GetToken().Value
	unique := name
	for e.taken[unique] {
		unique += fmt.Sprint("-", len(e.taken))
	}
	e.taken[unique] = true

	rename(anchor.Name, unique)
	e.anchors[name] = definition{unique, e.bytes - before}
	return nil
}

// rename changes the name of an anchor or alias. The excerpts in error messages keep the text's own name.
func rename(name ast.Node, to string) {
	name.GetToken().Value = to
	if text, ok := name.(*ast.StringNode); ok {
		text.Value = to
	}
}

func (e *expansion) expandAlias(alias *ast.AliasNode) error {
	name := alias.Value.GetToken().Value
	anchor, defined := e.anchors[name]
	if !defined {
		return fmt.Errorf("line %d: no anchor &%s ends before its alias: write the value out", alias.Start.Position.Line, name)
	}

	rename(alias.Value, anchor.uniqueName)
	e.bytes += anchor.bytes
	if e.bytes > e.bytesMax {
		return exceeds(TooComplex, alias.Start, "its aliases stand for more than %d bytes: use fewer", aliasBytesMax)
	}
	return nil
}
