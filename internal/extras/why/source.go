package why

import (
	"cmp"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"senkei/internal/base/gostack"
)

// This file reads what a stack cannot tell from the store's sources: how much a function does, and which fields it sets.

// sourceFile is a file of the store. It is empty if the file cannot be read.
type sourceFile struct {
	lines       []string
	positions   *token.FileSet
	syntax      *ast.File // nil if the file cannot be parsed
	isGenerated bool
}

// fileOf returns the source of a frame's file.
func (c *code) fileOf(f gostack.Frame) *sourceFile {
	if c.files[f.File] == nil {
		var text []byte
		if folder := c.folders[path.Dir(f.File)]; folder != "" {
			text, _ = os.ReadFile(filepath.Join(folder, path.Base(f.File))) // without it, a frame only says less
		}
		c.files[f.File] = parseSource(text)
	}
	return c.files[f.File]
}

func parseSource(text []byte) *sourceFile {
	file := &sourceFile{lines: strings.Split(string(text), "\n"), positions: token.NewFileSet()}

	syntax, err := parser.ParseFile(file.positions, "", text, parser.ParseComments|parser.SkipObjectResolution)
	if err == nil {
		file.syntax = syntax
		file.isGenerated = ast.IsGenerated(syntax)
	}
	return file
}

// site is what the source says about the line of a frame.
type site struct {
	// function identifies the declared function around the line. Its function literals share that, unless they
	// are the handlers of routes.
	function string
	// statements measures the innermost function, which may be a literal; see [countStatements]. It is -1 if unknown.
	statements int
	isInLoop   bool     // of the innermost function
	uses       []string // the fields in the line's statement, and in the conditions that lead to it
	sets       []string // the fields that the innermost function assigns, deletes from or closes
	calls      []call   // that it makes
	setsState  bool     // it assigns a field of its receiver
	hasLoop    bool     // anywhere in it
	isInCase   bool     // the line's statement is in a case of a switch, a select or a test for a command, and in no loop within that
	truncation int      // the first line on which it cuts the end off a field, or 0
	origins    origins  // of the values in the line's statement
	// telling is a line nearby that says more about the function, if this one only takes a lock or sleeps. Otherwise it is 0.
	telling int
}

// call is a call of a function or a method, as the source has it.
type call struct {
	name string // without a package or a receiver
	line int
}

// siteOf describes the line of a frame.
func (c *code) siteOf(f gostack.Frame) site {
	s, isKnown := c.sites[f]
	if !isKnown {
		s = c.fileOf(f).describe(f)
		c.sites[f] = s
	}
	return s
}

func (file *sourceFile) describe(f gostack.Frame) site {
	const statementLinesMax = 10

	s := site{function: path.Dir(f.File) + " " + f.DeclaredName(), statements: -1}
	if file.syntax == nil {
		return s
	}

	// The walk enters only the nodes that span the line, so it meets the innermost function last.
	var body *ast.BlockStmt
	var receiver, parameters *ast.FieldList
	var control ast.Node   // the innermost loop or condition
	var statement ast.Node // the innermost, or the condition on the line
	ast.Inspect(file.syntax, func(n ast.Node) bool {
		if n == nil || f.Line < file.lineOf(n.Pos()) || file.lineOf(n.End()) < f.Line {
			return false
		}

		switch n := n.(type) {
		case *ast.FuncDecl:
			// An inlined literal is named after its caller, so only the position tells where it belongs.
			s.function = file.positions.PositionFor(n.Pos(), false).String() + " " + f.File
			body, receiver, parameters = n.Body, n.Recv, n.Type.Params
		case *ast.FuncLit:
			// On its first and last line, the frame may as well be that of the function which passes it on.
			isInside := file.lineOf(n.Pos()) < f.Line && f.Line < file.lineOf(n.End())
			if isInside || f.Name() != f.DeclaredName() {
				body, parameters, control = n.Body, n.Type.Params, nil
				s.isInLoop, s.isInCase = false, false
			}
		case *ast.CallExpr:
			if route := findRouteLiteral(n); route != nil && file.lineOf(route.Pos()) < f.Line && f.Line < file.lineOf(route.End()) {
				s.function = file.positions.PositionFor(route.Pos(), false).String() + " " + f.File
			}
		case *ast.ForStmt:
			control, statement, s.isInLoop, s.isInCase = n, n.Cond, true, false
		case *ast.RangeStmt:
			control, s.isInLoop, s.isInCase = n, true, false
		case *ast.BlockStmt:
			s.telling = cmp.Or(file.findTelling(n.List, f.Line, control), s.telling)
		case *ast.CaseClause:
			s.isInCase = true
			s.telling = cmp.Or(file.findTelling(n.Body, f.Line, n), s.telling)
		case *ast.CommClause:
			s.isInCase = true
			s.telling = cmp.Or(file.findTelling(n.Body, f.Line, n), s.telling)
		case *ast.IfStmt:
			control, statement = n, n.Cond
			s.isInCase = s.isInCase || testsCommand(n.Cond)
			s.uses = append(s.uses, fieldsUsedIn(n.Cond)...)
		case *ast.AssignStmt, *ast.ExprStmt, *ast.ReturnStmt, *ast.SendStmt, *ast.IncDecStmt:
			if file.lineOf(n.End())-file.lineOf(n.Pos()) < statementLinesMax { // a longer one holds a function
				s.uses = append(s.uses, fieldsUsedIn(n)...)
				statement = n
			}
		}
		return true
	})

	if body != nil {
		s.statements = countStatements(body)
		s.sets = fieldsSetIn(body, parameters)
		s.calls = file.callsIn(body)
		s.setsState = setsState(body, receiver)
		s.hasLoop = hasLoop(body)
		s.truncation = file.findTruncation(body)
	}
	if body != nil && statement != nil {
		s.origins = findOrigins(statement, body, parameters)
	}
	return s
}

// findRouteLiteral returns the handler in a call such as HandleFunc("/get", func…), or nil.
func findRouteLiteral(call *ast.CallExpr) *ast.FuncLit {
	if len(call.Args) < 2 {
		return nil
	}
	if pattern, ok := call.Args[0].(*ast.BasicLit); !ok || !strings.Contains(pattern.Value, "/") {
		return nil
	}

	handler, _ := call.Args[len(call.Args)-1].(*ast.FuncLit)
	return handler
}

// findTelling returns the line to show for a statement of a block that only locks or sleeps, or else 0. For a lock, that
// is the first work under it. For a sleep, it is the loop or the condition that controls the block, if there is one.
func (file *sourceFile) findTelling(block []ast.Stmt, line int, control ast.Node) int {
	i := slices.IndexFunc(block, func(s ast.Stmt) bool { return file.lineOf(s.Pos()) == line })
	if i < 0 {
		return 0
	}

	switch name := calledBy(block[i]); {
	case name == "Sleep" && control != nil:
		if loop, ok := control.(*ast.ForStmt); !ok || loop.Cond != nil { // a bare "for" says nothing either
			return file.lineOf(control.Pos())
		}
	case name == "Lock" || name == "RLock":
		if next := slices.IndexFunc(block[i+1:], isWork); next >= 0 {
			return file.lineOf(block[i+1+next].Pos())
		}
	}
	return 0
}

// calledBy returns the name of the function that a statement calls, if it does nothing else.
func calledBy(s ast.Stmt) string {
	if s, ok := s.(*ast.ExprStmt); ok {
		if call, ok := s.X.(*ast.CallExpr); ok {
			return lastName(call.Fun)
		}
	}
	return ""
}

// chore matches the names of the functions that lock or log.
var chore = regexp.MustCompile(`(?i)^(r?(un)?lock|d?(print|debug|info|log)(f|ln)?)$`)

func isWork(s ast.Stmt) bool {
	switch s.(type) {
	case *ast.DeferStmt, *ast.DeclStmt:
		return false
	}
	return !chore.MatchString(calledBy(s))
}

func (file *sourceFile) lineOf(p token.Pos) int { return file.positions.PositionFor(p, false).Line }

func (file *sourceFile) callsIn(body *ast.BlockStmt) (calls []call) {
	for n := range ast.Preorder(body) {
		if n, ok := n.(*ast.CallExpr); ok {
			calls = append(calls, call{lastName(n.Fun), file.lineOf(n.Pos())})
		}
	}
	return calls
}

// countStatements counts the statements that do a function's work. Taking locks, declaring variables and passing on
// errors do not count.
func countStatements(body *ast.BlockStmt) (count int) {
	ast.Inspect(body, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.BlockStmt, *ast.DeclStmt:
		case *ast.DeferStmt:
			return false
		case *ast.IfStmt:
			if !testsError(n.Cond) {
				count++
				break
			}
			if n.Init != nil {
				count++
			}
			return false
		case *ast.ExprStmt:
			if !isLockCall(n.X) {
				count++
			}
		case ast.Stmt:
			count++
		}
		return true
	})
	return count
}

// testsError reports whether a condition is "err != nil".
func testsError(condition ast.Expr) bool {
	test, ok := condition.(*ast.BinaryExpr)
	return ok && test.Op == token.NEQ && lastName(test.X) == "err" && lastName(test.Y) == "nil"
}

// testsCommand reports whether a condition compares something with a word, such as "GET" or http.MethodGet.
func testsCommand(condition ast.Expr) bool {
	test, ok := condition.(*ast.BinaryExpr)
	if !ok || test.Op != token.EQL {
		return false
	}

	word, isLiteral := test.Y.(*ast.BasicLit)
	return isLiteral && word.Kind == token.STRING && word.Value != `""` || strings.HasPrefix(lastName(test.Y), "Method")
}

func isLockCall(e ast.Expr) bool {
	call, ok := e.(*ast.CallExpr)
	return ok && slices.Contains([]string{"Lock", "Unlock", "RLock", "RUnlock"}, lastName(call.Fun))
}

// lastName returns the last name in an expression such as a.b[i], or "".
func lastName(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return e.Sel.Name
	case *ast.IndexExpr:
		return lastName(e.X)
	}
	return ""
}

// fieldsUsedIn returns the names that n selects, apart from those of methods and of loggers.
func fieldsUsedIn(n ast.Node) (fields []string) {
	called := map[ast.Node]bool{}
	ast.Inspect(n, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.CallExpr:
			called[n.Fun] = true
		case *ast.SelectorExpr:
			if !called[n] && !strings.EqualFold(n.Sel.Name, "logger") {
				fields = append(fields, n.Sel.Name)
			}
		}
		return true
	})
	return fields
}

// fieldsSetIn returns the fields that a function changes. Those of its parameters, such as a reply, do not count.
func fieldsSetIn(body *ast.BlockStmt, parameters *ast.FieldList) (fields []string) {
	isParameter := func(e ast.Expr) bool {
		name, ok := e.(*ast.Ident)
		return ok && hasName(parameters, name.Name)
	}
	add := func(target ast.Expr) {
		_, isVariable := target.(*ast.Ident)
		if field, ok := target.(*ast.SelectorExpr); !isVariable && !(ok && isParameter(field.X)) {
			fields = append(fields, lastName(target))
		}
	}

	ast.Inspect(body, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.AssignStmt:
			for _, target := range n.Lhs {
				add(target)
			}
		case *ast.IncDecStmt:
			add(n.X)
		case *ast.CallExpr:
			builtin, ok := n.Fun.(*ast.Ident)
			if ok && len(n.Args) > 0 && slices.Contains([]string{"delete", "clear", "close"}, builtin.Name) {
				add(n.Args[0])
			}
		}
		return true
	})
	return fields
}

// setsState reports whether a method assigns to a field of its receiver, or to a part of one.
func setsState(body *ast.BlockStmt, receiver *ast.FieldList) bool {
	isState := func(target ast.Expr) bool {
		_, isVariable := target.(*ast.Ident)
		names := variablesIn(target)
		return !isVariable && len(names) > 0 && hasName(receiver, names[0])
	}

	for n := range ast.Preorder(body) {
		if n, ok := n.(*ast.AssignStmt); ok && slices.ContainsFunc(n.Lhs, isState) {
			return true
		}
		if n, ok := n.(*ast.IncDecStmt); ok && isState(n.X) {
			return true
		}
	}
	return false
}

// findTruncation returns the first line that assigns a field its own beginning, as in "r.log = r.log[:n]", or else 0.
func (file *sourceFile) findTruncation(body *ast.BlockStmt) int {
	for n := range ast.Preorder(body) {
		assignment, ok := n.(*ast.AssignStmt)
		if !ok {
			continue
		}
		field, ok := assignment.Lhs[0].(*ast.SelectorExpr)
		if !ok {
			continue
		}

		for value := range ast.Preorder(assignment.Rhs[0]) {
			if cut, ok := value.(*ast.SliceExpr); ok && cut.High != nil && lastName(cut.X) == field.Sel.Name {
				return file.lineOf(assignment.Pos())
			}
		}
	}
	return 0
}

func hasLoop(body *ast.BlockStmt) bool {
	for n := range ast.Preorder(body) {
		switch n.(type) {
		case *ast.ForStmt, *ast.RangeStmt:
			return true
		}
	}
	return false
}
