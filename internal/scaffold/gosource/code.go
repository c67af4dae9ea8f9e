package gosource

import (
	"go/ast"
	"go/token"
	"go/types"
)

// code is an index of the packages of one program.
type code struct {
	*Module
	packages []*goPackage

	declarations map[types.Object]ast.Node // functions, methods, and the initial values of packages' variables
	methods      map[string][]ast.Node     // by name
	inits        []*ast.FuncDecl
	initializers []ast.Expr // the initial values of packages' variables

	assignments []assignment
	firstValue  map[types.Object]ast.Expr // the first value that the source assigns to a variable
	keywords    map[string]bool           // the texts with which an argument is compared
	commands    map[ast.Expr]*command     // by the expression that creates each

	counters   map[types.Object]ast.Expr // the variables that count a loop's rounds, with their first values; nil for 0
	increments map[types.Object]int      // the constant that a statement adds to a variable
	addressed  map[types.Object]bool     // the variables whose address is taken, so that a library may set them

	requiredFlags   map[string]bool       // the names that cobra is told to insist on
	cobraArguments  map[types.Object]bool // the parameters in which cobra passes positional arguments
	readsEnvByViper bool                  // whether viper looks up its keys in the environment, under their own names
}

// An assignment is a flow of a value into a variable, field or parameter, or out of a function as its first result.
type assignment struct {
	to   types.Object
	from ast.Expr
}

func newCode(m *Module, packages []*goPackage) *code {
	c := &code{
		Module:       m,
		packages:     packages,
		declarations: map[types.Object]ast.Node{},
		methods:      map[string][]ast.Node{},
		firstValue:   map[types.Object]ast.Expr{},
		keywords:     map[string]bool{},
		commands:     map[ast.Expr]*command{},

		counters:   map[types.Object]ast.Expr{},
		increments: map[types.Object]int{},
		addressed:  map[types.Object]bool{},

		requiredFlags:  map[string]bool{},
		cobraArguments: map[types.Object]bool{},
	}
	for _, p := range packages {
		for _, file := range p.files {
			for _, decl := range file.Decls {
				c.indexDeclaration(decl)
			}
		}
	}

	called := map[string]bool{}
	c.inspect(func(node ast.Node) {
		c.indexAssignments(node)
		c.indexChanges(node)
		c.indexCobraArguments(node)
		if call, ok := node.(*ast.CallExpr); ok {
			_, name := c.externalName(call.Fun)
			called[name] = true
			if requiringFunc.MatchString(name) && len(call.Args) > 0 {
				c.requiredFlags[c.constantText(call.Args[len(call.Args)-1])] = true
			}
		}
	})
	c.readsEnvByViper = called["AutomaticEnv"] && !called["SetEnvPrefix"]

	// Each of these passes needs the results of those before it.
	c.inspect(c.indexKeywords)
	c.inspect(c.indexCommand)
	c.inspect(c.linkCommands)
	return c
}

// inspect calls f for every node of the program's packages.
func (c *code) inspect(f func(ast.Node)) {
	for _, p := range c.packages {
		for _, file := range p.files {
			for node := range ast.Preorder(file) {
				f(node)
			}
		}
	}
}

func (c *code) indexDeclaration(decl ast.Decl) {
	switch decl := decl.(type) {
	case *ast.FuncDecl:
		function := c.info.Defs[decl.Name]
		if function == nil {
			return
		}
		c.declarations[function] = decl
		if decl.Recv != nil {
			c.methods[decl.Name.Name] = append(c.methods[decl.Name.Name], decl)
		} else if decl.Name.Name == "init" {
			c.inits = append(c.inits, decl)
		}
		for node := range ast.Preorder(decl) {
			if result, ok := node.(*ast.ReturnStmt); ok && len(result.Results) > 0 {
				c.assign(function, result.Results[0])
			}
		}

	case *ast.GenDecl:
		for _, spec := range decl.Specs {
			switch spec := spec.(type) {
			case *ast.TypeSpec: // the tags of its fields may define settings
				if o := c.info.Defs[spec.Name]; o != nil {
					c.declarations[o] = spec
				}
			case *ast.ValueSpec:
				for i, value := range spec.Values[:min(len(spec.Values), len(spec.Names))] {
					if o := c.info.Defs[spec.Names[i]]; o != nil && decl.Tok == token.VAR {
						c.declarations[o] = value
						c.initializers = append(c.initializers, value)
					}
				}
			}
		}
	}
}

func (c *code) indexAssignments(node ast.Node) {
	switch node := node.(type) {
	case *ast.AssignStmt:
		for i := range min(len(node.Lhs), len(node.Rhs)) {
			c.assign(c.object(node.Lhs[i]), node.Rhs[i])
		}
	case *ast.ValueSpec:
		for i := range min(len(node.Names), len(node.Values)) {
			c.assign(c.object(node.Names[i]), node.Values[i])
		}
	case *ast.KeyValueExpr:
		if v, ok := c.object(node.Key).(*types.Var); ok && v.IsField() {
			c.assign(v, node.Value)
		}
	case *ast.RangeStmt:
		c.assign(c.object(node.Value), node.X)
	case *ast.CallExpr:
		if f, ok := c.object(node.Fun).(*types.Func); ok {
			params := f.Signature().Params()
			for i := range min(params.Len(), len(node.Args)) {
				c.assign(params.At(i), node.Args[i])
			}
		}
	}
}

func (c *code) assign(to types.Object, from ast.Expr) {
	if to == nil || to.Name() == "_" {
		return
	}
	c.assignments = append(c.assignments, assignment{to, from})
	if c.firstValue[to] == nil {
		c.firstValue[to] = from
	}
}

// comparedTexts returns the constants of a test for equality, or of a case.
func (c *code) comparedTexts(node ast.Node) (texts []string) {
	var operands []ast.Expr
	switch node := node.(type) {
	case *ast.BinaryExpr:
		if node.Op == token.EQL || node.Op == token.NEQ {
			operands = []ast.Expr{node.X, node.Y}
		}
	case *ast.CaseClause:
		operands = node.List
	}

	for _, operand := range operands {
		if text := c.constantText(operand); text != "" {
			texts = append(texts, text)
		}
	}
	return texts
}
