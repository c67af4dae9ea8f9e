package gosource

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"os"
	"regexp"
	"slices"
)

// This file walks the code that a program's main function can reach. The rest of its packages does not count: a
// package that a server shares with a client may define the flags of both.

// A Program is a main package.
type Program struct {
	Dir string
	// Mains is the number of its main functions. With several, its files are meant for "go run FILE", and the package
	// does not build.
	Mains int

	Settings   []Setting // those of all subcommands, in the order of the source
	Listeners  int       // the number of calls that open a TCP port
	HasUDPPort bool
	Routes     []string   // the patterns of its HTTP handlers
	HasHandler bool       // whether it has an HTTP handler whose routes are unknown
	RPC        RPCService // what it can serve with net/rpc

	UsesLocalhost bool // whether it builds addresses from that host and a port
	PortLists     []PortList
	PortOffsets   []PortOffset
	ConstantPort  int // the number of a TCP port that it opens on all its addresses, whatever its settings are; or 0

	CgoPackage string // the import path of a package in it that seems to need cgo, if any

	FileNames  []string // the constants that look like paths of files
	MayPersist bool     // false if nothing shows that it writes to a disk

	code *code
}

// Programs returns the main packages at or below dir.
func (m *Module) Programs(dir string) (all []Program) {
	for _, dir := range m.packageFolders(dir) {
		if p, err := m.program(dir); err == nil {
			all = append(all, p)
		}
	}
	return all
}

// ReadProgram reads the main package in dir, which must be absolute.
func ReadProgram(dir string) (Program, error) {
	if _, err := os.Stat(dir); err != nil {
		return Program{}, err
	}
	return newModule(dir).program(dir)
}

func (m *Module) program(dir string) (Program, error) {
	var mains []*ast.FuncDecl
	if pkg := m.parse(dir); pkg != nil && pkg.name == "main" {
		mains = slices.DeleteFunc(pkg.funcs(), func(f *ast.FuncDecl) bool { return f.Name.Name != "main" || f.Recv != nil })
	}
	if len(mains) == 0 { // a plugin has the package name, but not the function
		return Program{}, fmt.Errorf("%s is not a main package", dir)
	}

	c := newCode(m, m.check(dir).withDeps())
	w := walker{
		code:    c,
		program: &Program{Dir: dir, Mains: len(mains), RPC: c.rpcService(), MayPersist: c.mayPersist(), code: c},
		visited: map[visit]bool{},
		calls:   map[*ast.CallExpr]bool{},
	}
	w.program.HasHandler = len(c.methods["ServeHTTP"]) > 0
	w.program.CgoPackage = m.cgoPackage(dir, map[string]bool{})

	// A variable that nothing refers to still defines its flag, so all are walked. They come last, because a
	// variable that lists flags belongs to the subcommand that refers to it.
	for _, f := range slices.Concat(c.inits, mains) {
		w.walkDeclaration(f, "")
	}
	for _, value := range c.initializers {
		if !w.visited[visit{node: value, isAny: true}] {
			w.walkDeclaration(value, "")
		}
	}

	slices.SortStableFunc(w.program.Settings, func(a, b Setting) int { return cmp.Compare(a.place, b.place) })
	return *w.program, nil
}

// A walker collects the facts of a program from the code that it reaches.
type walker struct {
	*code
	program *Program
	place   token.Pos // of the current node
	visited map[visit]bool
	calls   map[*ast.CallExpr]bool // those that noteService has seen
}

// A visit is a walk of a declaration on behalf of a subcommand, or of any subcommand.
type visit struct {
	node    ast.Node
	command string
	isAny   bool
}

// walkDeclaration walks a function, or the initial value of a package's variable, on behalf of a subcommand.
func (w *walker) walkDeclaration(node ast.Node, command string) {
	if own := w.onlyCommandIn(node); own != nil {
		command = w.commandPath(own)
	}
	if w.visited[visit{node: node, command: command}] {
		return
	}
	w.visited[visit{node: node, command: command}] = true
	w.visited[visit{node: node, isAny: true}] = true
	w.walk(node, command)
}

func (w *walker) walk(root ast.Node, command string) {
	ast.Inspect(root, func(node ast.Node) bool {
		if literal, ok := node.(*ast.CompositeLit); ok && node != root && w.commands[literal] != nil {
			w.walk(literal, w.commandPath(literal))
			return false
		}

		if node != nil {
			w.place = node.Pos()
		}
		w.noteSettings(node, command)
		w.noteAddresses(node)
		switch node := node.(type) {
		case *ast.CallExpr:
			w.noteService(node)
		case *ast.BasicLit:
			w.noteFileName(node)
		case *ast.Ident:
			w.noteFileName(node)
			for _, declaration := range w.declarationsOf(w.info.Uses[node]) {
				w.walkDeclaration(declaration, command)
			}
		}
		return true
	})
}

// declarationsOf returns the code that a reference to o may run.
func (c *code) declarationsOf(o types.Object) []ast.Node {
	if declaration := c.declarations[o]; declaration != nil {
		return []ast.Node{declaration}
	}
	if _, isInterfaceMethod := o.(*types.Func); isInterfaceMethod {
		return c.methods[o.Name()]
	}
	return nil
}

var (
	listenFunc   = regexp.MustCompile(`^Listen(TCP|AndServe\w*)?$`)
	routeFunc    = regexp.MustCompile(`^(Handle|HandleFunc|Get|GET|Put|PUT|Post|POST)$`)
	routePattern = regexp.MustCompile(`^((GET|PUT|POST) +)?/`)
)

// noteService records a call that opens a port or adds an HTTP route.
func (w *walker) noteService(call *ast.CallExpr) {
	if w.calls[call] { // another subcommand has reached it
		return
	}
	w.calls[call] = true

	_, name := w.externalName(call.Fun)
	var first string
	if len(call.Args) > 0 {
		first = w.constantText(call.Args[0])
	}

	switch {
	case name == "ListenUDP" || name == "ListenPacket":
		w.program.HasUDPPort = true
	case listenFunc.MatchString(name) && first != "unix":
		w.program.Listeners++
		w.noteConstantPort(call)
	case len(call.Args) >= 2 && routePattern.MatchString(first) && (routeFunc.MatchString(name) || first[0] != '/'):
		w.program.Routes = append(w.program.Routes, first) // with a method, it is a route even in a call of a helper
	case name == "HandlerFunc" || (name == "HandleFunc" && first == ""):
		w.program.HasHandler = true
	}
}
