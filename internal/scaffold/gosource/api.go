package gosource

import (
	"cmp"
	"go/ast"
	"go/types"
	"regexp"
	"slices"
	"strings"
)

// This file finds the ways in which Go code can talk to a store: its net/rpc methods and its client library.

// An RPCService is what a program can serve with net/rpc.
type RPCService struct {
	Dial    string // the function with which a client connects, such as "rpc.DialHTTP"
	Methods []RPCMethod
}

// An RPCMethod is a method that fits net/rpc.
type RPCMethod struct {
	Signature    string // it begins with the name that a client calls
	HasMainTypes bool   // whether a parameter's type belongs to package main, which a client cannot import
}

// rpcService returns what the program serves with net/rpc. It is empty unless the program uses that package.
func (c *code) rpcService() (service RPCService) {
	imports := func(path string) bool {
		return slices.ContainsFunc(c.packages, func(p *goPackage) bool { return slices.Contains(p.imports, path) })
	}
	if !imports("net/rpc") {
		return service
	}

	service.Dial = "rpc.Dial"
	registered := map[types.Object]string{} // the names that RegisterName gives to types
	c.inspect(func(node ast.Node) {
		call, ok := node.(*ast.CallExpr)
		if !ok {
			return
		}
		switch _, name := c.externalName(call.Fun); {
		case name == "HandleHTTP":
			service.Dial = "rpc.DialHTTP"
		case name == "RegisterName" && len(call.Args) == 2:
			if t := c.namedType(call.Args[1]); t != nil {
				registered[t] = c.constantText(call.Args[0])
			}
		}
	})
	if imports("net/rpc/jsonrpc") {
		service.Dial = "jsonrpc.Dial"
	}

	hasMainType := func(param *ast.Field) bool {
		t := c.namedType(param.Type)
		return t != nil && t.Pkg() != nil && t.Pkg().Name() == "main"
	}
	for _, p := range c.packages {
		for _, f := range p.funcs() {
			if fitsRPC(f) {
				name := cmp.Or(registered[c.namedType(f.Recv.List[0].Type)], receiverName(f))
				service.Methods = append(service.Methods, RPCMethod{signature(name, f), slices.ContainsFunc(f.Type.Params.List, hasMainType)})
			}
		}
	}
	return service
}

func fitsRPC(f *ast.FuncDecl) bool {
	params, results := f.Type.Params, f.Type.Results
	if f.Recv.NumFields() == 0 || !f.Name.IsExported() || params.NumFields() != 2 || results.NumFields() != 1 {
		return false
	}
	_, repliesByPointer := params.List[len(params.List)-1].Type.(*ast.StarExpr)
	return repliesByPointer && types.ExprString(results.List[0].Type) == "error"
}

// namedType returns the declared type that e has or points to, or nil.
func (c *code) namedType(e ast.Expr) types.Object {
	t := c.info.TypeOf(e)
	if pointer, ok := t.(*types.Pointer); ok {
		t = pointer.Elem()
	}
	if named, ok := t.(*types.Named); ok {
		return named.Obj()
	}
	return nil
}

// A Client is an exported type through which a Go program can read and write a store.
type Client struct {
	Package   string   // its import path
	Functions []string // the signatures of its constructors and methods
}

var (
	clientType    = regexp.MustCompile(`(Client|Clerk|Conn|Connection|Session)$`)
	clientPackage = regexp.MustCompile(`(client|clerk|lib|sdk)$`)
	readMethod    = regexp.MustCompile(`^(Get|Read|Lookup|Query)`)
)

// Clients returns the client types at or below dir.
func (m *Module) Clients(dir string) (clients []Client) {
	for _, dir := range m.packageFolders(dir) {
		p := m.parse(dir)
		if p.name == "main" { // it cannot be imported
			continue
		}

		var names []string
		for _, f := range p.funcs() {
			name := receiverName(f)
			hasClientName := clientType.MatchString(name) || clientPackage.MatchString(p.name)
			isClient := ast.IsExported(name) && hasClientName && readMethod.MatchString(f.Name.Name)
			if isClient && f.Type.Params.NumFields() > 0 && !slices.Contains(names, name) {
				names = append(names, name)
				clients = append(clients, Client{Package: p.path, Functions: p.functionsOf(name)})
			}
		}
	}
	return clients
}

// functionsOf returns the signatures of a type's exported constructors, and then those of its exported methods.
func (p *goPackage) functionsOf(typeName string) []string {
	var constructors, methods []string
	for _, f := range p.funcs() {
		switch {
		case !f.Name.IsExported():
		case receiverName(f) == typeName:
			methods = append(methods, signature(typeName, f))
		case f.Recv != nil || f.Type.Results.NumFields() == 0:
		case typeNameOf(f.Type.Results.List[0]) == typeName || f.Name.Name == "New"+typeName:
			constructors = append(constructors, signature(p.name, f))
		}
	}
	return slices.Concat(constructors, methods)
}

// receiverName returns the name of the type that has the method f, or "" for a function.
func receiverName(f *ast.FuncDecl) string {
	if f.Recv.NumFields() == 0 {
		return ""
	}
	return typeNameOf(f.Recv.List[0])
}

func typeNameOf(f *ast.Field) string { return strings.TrimPrefix(types.ExprString(f.Type), "*") }

// signature returns a text such as "Client.Get(key string) (string, error)".
func signature(qualifier string, f *ast.FuncDecl) string {
	return qualifier + "." + f.Name.Name + strings.TrimPrefix(types.ExprString(f.Type), "func")
}
