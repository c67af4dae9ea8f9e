package gosource

import (
	"go/ast"
	"go/types"
	"regexp"
)

// This file recognizes the code with which a program reads its positional arguments.

// argumentList reports whether e is a list of the program's arguments. first is the position of its first element,
// which is -1 for the program's name. isRaw is true for a part of os.Args.
func (c *code) argumentList(e ast.Expr) (first int, isRaw, ok bool) {
	for range nestingMax {
		switch node := e.(type) {
		case *ast.SliceExpr:
			skipped, _ := c.constantInt(node.Low)
			first, e = first+skipped, node.X
		case *ast.CallExpr:
			return first, false, c.qualifiedName(node.Fun) == "flag.Args" || c.qualifiedName(node.Fun) == "pflag.Args"
		case *ast.SelectorExpr:
			return first - 1, true, c.qualifiedName(node) == "os.Args"
		case *ast.Ident:
			if c.cobraArguments[c.object(node)] {
				return first, false, true
			}
			e = c.firstValue[c.object(node)]
		}
	}
	return 0, false, false
}

// isArgument reports whether e is one of the program's arguments.
func (c *code) isArgument(e ast.Expr) bool {
	for range nestingMax {
		switch node := e.(type) {
		case *ast.IndexExpr:
			_, _, ok := c.argumentList(node.X)
			return ok
		case *ast.CallExpr:
			_, name := c.externalName(node.Fun)
			return name == "Arg"
		default:
			e = c.firstValue[c.object(e)]
		}
	}
	return false
}

// indexKeywords records the texts with which a node compares an argument.
func (c *code) indexKeywords(node ast.Node) {
	var texts []string
	switch node := node.(type) {
	case *ast.BinaryExpr:
		if c.isArgument(node.X) {
			texts = c.comparedTexts(node)
		}
	case *ast.SwitchStmt:
		if c.isArgument(node.Tag) {
			for _, clause := range node.Body.List {
				texts = append(texts, c.comparedTexts(clause)...)
			}
		}
	}

	for _, text := range texts {
		c.keywords[text] = true
	}
}

// indexCobraArguments records the second parameter of a function func(*cobra.Command, []string).
func (c *code) indexCobraArguments(node ast.Node) {
	f, ok := node.(*ast.FuncType)
	if !ok || len(f.Params.List) != 2 || len(f.Params.List[1].Names) != 1 {
		return
	}
	pointer, ok := f.Params.List[0].Type.(*ast.StarExpr)
	if ok && c.qualifiedName(pointer.X) == "cobra.Command" && types.ExprString(f.Params.List[1].Type) == "[]string" {
		c.cobraArguments[c.object(f.Params.List[1].Names[0])] = true
	}
}

// listOfNodes matches the names of variables that take the remaining arguments as they are. Others, such as "args", are
// only taken apart further.
var listOfNodes = regexp.MustCompile(`(?i)peer|node|member|server|replica|cluster|addr`)

// noteArgument records e, which is list[index] or list[index:], if list holds the program's arguments.
func (w *walker) noteArgument(e, list, index ast.Expr, command string) {
	offset, isConstant := w.constantInt(index)
	if !isConstant {
		return
	}
	first, isRaw, ok := w.argumentList(list)
	if !ok || first+offset < 0 {
		return
	}
	_, isRest := e.(*ast.SliceExpr)
	w.addArgument(Setting{Position: first + offset, IsRaw: isRaw, IsRest: isRest, Command: command, value: e})
}

// positionMax is the highest position of an argument that is believed.
const positionMax = 15

// addArgument names an argument after the variable that receives it, and records it.
func (w *walker) addArgument(s Setting) {
	s.Source = Argument
	s.Name = w.variableOf(s)
	if s.Position <= positionMax && (!s.IsRest || listOfNodes.MatchString(s.Name)) {
		w.add(s)
	}
}

// rangesOverArguments reports whether a comparison or a case lies in a loop of a function that uses os.Args. That is
// how a program without a library looks for its flags.
func (c *code) rangesOverArguments(comparison ast.Node) bool {
	for _, p := range c.packages {
		for _, f := range p.funcs() {
			if !encloses(f, comparison) {
				continue
			}

			var usesArguments, isInLoop bool
			for node := range ast.Preorder(f) {
				switch node := node.(type) {
				case *ast.ForStmt, *ast.RangeStmt:
					isInLoop = isInLoop || encloses(node, comparison)
				case ast.Expr:
					_, isRaw, ok := c.argumentList(node)
					usesArguments = usesArguments || (ok && isRaw)
				}
			}
			return usesArguments && isInLoop
		}
	}
	return false
}

// argumentReadAfter returns the argument that a program reads once a comparison or a case has found a flag, or nil.
func (c *code) argumentReadAfter(comparison ast.Node) ast.Expr {
	branch := comparison
	c.inspect(func(node ast.Node) {
		if statement, ok := node.(*ast.IfStmt); ok && encloses(statement.Cond, comparison) {
			branch = statement.Body
		}
	})

	for node := range ast.Preorder(branch) {
		if element, ok := node.(*ast.IndexExpr); ok && c.isArgument(element) {
			return element
		}
	}
	return nil
}

func encloses(outer, inner ast.Node) bool {
	return outer.Pos() <= inner.Pos() && inner.End() <= outer.End()
}
