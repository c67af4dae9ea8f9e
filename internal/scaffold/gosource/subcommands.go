package gosource

import (
	"go/ast"
	"slices"
	"strings"
)

// This file finds a program's subcommands, such as "serve". Their flags exist only after the subcommand's name.

// A command is a command of cobra or urfave/cli, or a flag set.
type command struct {
	name      string
	parent    ast.Expr // nil for the program itself, and for a flag set
	isFlagSet bool
}

// nestingMax bounds the chains of subcommands and of variables that are followed, which may have cycles.
const nestingMax = 8

// indexCommand records the commands that a node creates.
func (c *code) indexCommand(node ast.Node) {
	switch node := node.(type) {
	case *ast.CallExpr:
		if _, name := c.externalName(node.Fun); name == "NewFlagSet" && len(node.Args) > 0 {
			c.commands[node] = &command{name: c.constantText(node.Args[0]), isFlagSet: true}
		}

	case *ast.CompositeLit:
		// The elements of a list need not repeat their type.
		literals, literalType := []ast.Expr{node}, node.Type
		if list, ok := node.Type.(*ast.ArrayType); ok {
			literals, literalType = node.Elts, list.Elt
		}
		if pointer, ok := literalType.(*ast.StarExpr); ok {
			literalType = pointer.X
		}

		nameField := map[string]string{"cobra.Command": "Use", "cli.Command": "Name"}[c.qualifiedName(literalType)]
		for _, e := range literals {
			if literal, ok := e.(*ast.CompositeLit); ok && nameField != "" {
				name, _, _ := strings.Cut(c.constantText(field(literal, nameField)), " ")
				c.commands[literal] = &command{name: name}
			}
		}
	}
}

// linkCommands records the parent of each command that a node adds to another.
func (c *code) linkCommands(node ast.Node) {
	var parent ast.Expr
	var children []ast.Expr
	switch node := node.(type) {
	case *ast.CallExpr:
		if selector, ok := node.Fun.(*ast.SelectorExpr); ok && selector.Sel.Name == "AddCommand" {
			parent, children = c.commandOf(selector.X), node.Args
			if parent == nil {
				parent = selector.X
			}
		}
	case *ast.CompositeLit:
		parent, children = node, slices.Concat(elements(field(node, "Commands")), elements(field(node, "Subcommands")))
	case *ast.AssignStmt:
		if selector, ok := node.Lhs[0].(*ast.SelectorExpr); ok && selector.Sel.Name == "Commands" {
			parent, children = selector.X, elements(node.Rhs[0])
		}
	}

	for _, child := range children {
		if created := c.commandOf(child); created != nil {
			c.commands[created].parent = parent
		}
	}
}

// elements returns the elements of a list literal, or the arguments of a call such as append.
func elements(e ast.Expr) []ast.Expr {
	switch e := e.(type) {
	case *ast.CompositeLit:
		return e.Elts
	case *ast.CallExpr:
		return e.Args
	}
	return nil
}

// commandOf returns the expression that created the command or flag set e, or nil if that is unknown.
func (c *code) commandOf(e ast.Expr) ast.Expr {
	for range nestingMax {
		if c.commands[e] != nil {
			return e
		}
		switch node := e.(type) {
		case *ast.UnaryExpr:
			e = node.X
		case *ast.CallExpr:
			e = node.Fun // a function stands for its result
			if _, name := c.externalName(e); strings.HasSuffix(name, "Flags") {
				e = ast.Unparen(e).(*ast.SelectorExpr).X
			}
		default:
			e = c.firstValue[c.object(e)]
		}
	}
	return nil
}

// onlyCommandIn returns the expression that creates a command within node, or nil unless there is exactly one.
func (c *code) onlyCommandIn(node ast.Node) (only ast.Expr) {
	for node := range ast.Preorder(node) {
		if e, ok := node.(ast.Expr); ok && c.commands[e] != nil {
			if only != nil {
				return nil
			}
			only = e
		}
	}
	return only
}

// commandPath returns the words that select a command, such as "server start". It is empty for the program itself.
func (c *code) commandPath(created ast.Expr) string {
	// A flag set is often named after the program. It is a subcommand only if the program looks for its name.
	if set := c.commands[created]; set.isFlagSet && c.keywords[set.name] {
		return set.name
	}

	var words []string
	for cmd := c.commands[created]; cmd != nil && cmd.parent != nil && len(words) < nestingMax; cmd = c.commands[cmd.parent] {
		words = slices.Insert(words, 0, cmd.name)
	}
	return strings.Join(words, " ")
}
