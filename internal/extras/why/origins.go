package why

import (
	"go/ast"
	"go/token"
	"slices"
)

// This file reads from a function's source where the values on one of its lines come from. It goes by names, without types
// and scopes.

// origins describes the values of a statement.
type origins struct {
	fields       []string // that they are computed from, through local variables
	hasParameter bool     // some come from the caller
	changed      string   // a local variable among them that the function changes after its declaration, if any
}

// findOrigins follows the variables of a statement back through the assignments of the function around it.
func findOrigins(statement ast.Node, body *ast.BlockStmt, parameters *ast.FieldList) (o origins) {
	variables := variablesIn(statement)
	for i := 0; i < len(variables); i++ {
		name := variables[i]
		if hasName(parameters, name) {
			o.hasParameter = true
			continue
		}

		isTarget := func(e ast.Expr) bool { return variableOf(e) == name }
		for n := range ast.Preorder(body) {
			switch n := n.(type) {
			case *ast.IncDecStmt:
				if isTarget(n.X) {
					o.changed = name
				}
			case *ast.AssignStmt:
				if !slices.ContainsFunc(n.Lhs, isTarget) || n.Pos() == statement.Pos() {
					continue
				}
				if n.Tok != token.DEFINE && n.Tok != token.ASSIGN {
					o.changed = name
				}

				for _, value := range n.Rhs {
					o.fields = append(o.fields, fieldsUsedIn(value)...)
					isKnown := func(variable string) bool { return slices.Contains(variables, variable) }
					variables = append(variables, slices.DeleteFunc(variablesIn(value), isKnown)...)
				}
			}
		}
	}
	return o
}

// variablesIn returns the names that n reads, apart from those that it selects.
func variablesIn(n ast.Node) (names []string) {
	ast.Inspect(n, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncLit:
			return false
		case *ast.AssignStmt:
			for _, target := range n.Lhs {
				if _, isVariable := target.(*ast.Ident); !isVariable {
					names = append(names, variablesIn(target)...)
				}
			}
			for _, value := range n.Rhs {
				names = append(names, variablesIn(value)...)
			}
			return false
		case *ast.SelectorExpr:
			names = append(names, variablesIn(n.X)...)
			return false
		case *ast.Ident:
			names = append(names, n.Name)
		}
		return true
	})
	return names
}

// variableOf returns the variable in an expression such as a or a[i], or else "".
func variableOf(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.IndexExpr:
		return variableOf(e.X)
	}
	return ""
}

func hasName(list *ast.FieldList, name string) bool {
	return list != nil && slices.ContainsFunc(list.List, func(p *ast.Field) bool {
		return slices.ContainsFunc(p.Names, func(n *ast.Ident) bool { return n.Name == name })
	})
}
