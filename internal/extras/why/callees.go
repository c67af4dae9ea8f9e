package why

import (
	"go/ast"
	"os"
	"path"
	"slices"
	"strings"

	"senkei/internal/base/gostack"
)

// This file finds the functions that a trace cannot show, because they neither lock, wait, log nor write. The one that
// applies a command to a map, or that trims a log, is often such a function.

// setter is a function that changes fields.
type setter struct {
	// stack begins in the function. For a silent one, it leads from its first line through the call, and whether that call
	// was made is not known.
	stack gostack.Stack
	sets  []string
}

// tracedSetters returns the functions on a stack as setters, the innermost first.
func (c *code) tracedSetters(stack gostack.Stack) (setters []setter) {
	for depth, f := range stack {
		setters = append(setters, setter{stack[depth:], c.siteOf(f).sets})
	}
	return setters
}

// silentSetters returns the setters among the silent callees of a stack.
func (c *code) silentSetters(stack gostack.Stack) (setters []setter) {
	for _, callee := range c.silentCallees(stack) {
		if sets := c.siteOf(callee[0]).sets; len(sets) > 0 {
			setters = append(setters, setter{callee, sets})
		}
	}
	return setters
}

// silentCallees returns a stack for each function that the innermost one of a stack calls in its own package, and that
// is in no stack of the trace.
func (c *code) silentCallees(stack gostack.Stack) (callees []gostack.Stack) {
	caller := stack[0]
	for _, call := range c.siteOf(caller).calls {
		if callee, ok := c.findDeclared(caller, call.name); ok && !c.roles.isTraced[callee.Function] {
			caller.Line = call.line
			callees = append(callees, slices.Concat(gostack.Stack{callee, caller}, stack[1:]))
		}
	}
	return callees
}

// findDeclared returns the first line of the function or method with the given name, in the package of a frame. Without
// types, it can only tell if the name is unique.
func (c *code) findDeclared(in gostack.Frame, name string) (_ gostack.Frame, ok bool) {
	dir := path.Dir(in.File)
	if c.declared[dir] == nil {
		c.declared[dir] = c.listDeclared(in)
	}

	if found := c.declared[dir][name]; len(found) == 1 {
		return found[0], true
	}
	return gostack.Frame{}, false
}

// listDeclared returns the functions and methods in the package of a frame, by their plain names.
func (c *code) listDeclared(in gostack.Frame) map[string][]gostack.Frame {
	parent, last := path.Split(in.Function)
	pkg, _, _ := strings.Cut(last, ".")

	declared := map[string][]gostack.Frame{}
	entries, _ := os.ReadDir(c.folders[path.Dir(in.File)]) // without sources, nothing is declared
	for _, entry := range entries {
		if !strings.HasSuffix(entry.Name(), ".go") || strings.HasSuffix(entry.Name(), "_test.go") {
			continue
		}
		f := gostack.Frame{File: path.Join(path.Dir(in.File), entry.Name())}
		file := c.fileOf(f)
		if file.syntax == nil {
			continue
		}

		for _, d := range file.syntax.Decls {
			if d, ok := d.(*ast.FuncDecl); ok {
				f.Function = parent + pkg + "." + receiverPrefix(d) + d.Name.Name
				f.Line = file.lineOf(d.Pos())
				declared[d.Name.Name] = append(declared[d.Name.Name], f)
			}
		}
	}
	return declared
}

// receiverPrefix returns the part of a method's name that a traceback has for its receiver, such as "(*Log).".
func receiverPrefix(d *ast.FuncDecl) string {
	if d.Recv == nil || len(d.Recv.List) == 0 {
		return ""
	}
	if pointer, ok := d.Recv.List[0].Type.(*ast.StarExpr); ok {
		return "(*" + lastName(pointer.X) + ")."
	}
	return lastName(d.Recv.List[0].Type) + "."
}
