package gosource

import (
	"cmp"
	"go/ast"
	"go/token"
	"go/types"
	"regexp"
	"slices"
	"strconv"
)

// This file evaluates the ports that a program computes: from a node's ID, in a loop, or from another port.

// A PortOffset is a port that a program works out from another.
type PortOffset struct {
	Name     string // of the variables that hold the port and its address, if any
	Distance int
}

// distanceMax is the greatest distance between two ports that a description can have.
const distanceMax = 10000

// A linearValue is the integer constant + step*variable. With a step of 0, it is constant.
type linearValue struct {
	constant, step int
	variable       types.Object

	// If the variable counts a loop's rounds from first, constant is the value in the first round.
	isCounted bool
	first     int
}

var (
	portName     = regexp.MustCompile(`(?i)port`)
	basePortName = regexp.MustCompile(`(?i)base|start|first`)
	numeralFunc  = regexp.MustCompile(`^(strconv\.(Itoa|FormatInt|FormatUint)|fmt\.Sprint)$`)
	// anyHostAddress matches an address to listen on that other hosts can reach, and captures its port.
	anyHostAddress = regexp.MustCompile(`^(?:0\.0\.0\.0)?:([1-9]\d{1,3}|[1-5]\d{4})$`)
)

// noteComputedPort records how the port of an address, which node builds, follows from an ID or from another port.
func (w *walker) noteComputedPort(node ast.Node, address joinedAddress) {
	port, ok := w.evaluate(address.port, evaluationDepthMax)
	if address.digits != "" { // the value is the port's last digit
		if !ok || port.step == 0 {
			port, ok = linearValue{step: 1}, true
		}
		tens, _ := strconv.Atoi(address.digits) // the pattern has checked it
		port.constant += 10 * tens
	}
	if !ok || port.step <= 0 || port.constant == 0 {
		return
	}

	// In port+1000, the constant is only a distance.
	name := w.receiverOf(node)
	if !port.isCounted && address.digits == "" && portName.MatchString(port.variable.Name()) {
		isSame := func(other PortOffset) bool { return other.Distance == port.constant }
		if port.step == 1 && max(port.constant, -port.constant) <= distanceMax && !slices.ContainsFunc(w.program.PortOffsets, isSame) {
			w.program.PortOffsets = append(w.program.PortOffsets, PortOffset{name + w.variableIn(address.port), port.constant})
		}
		return
	}

	list := PortList{Name: cmp.Or(name, w.variableIn(address.port)), Base: port.constant, Step: port.step, IsCounted: port.isCounted}
	if port.isCounted && port.first <= 1 {
		list.FirstKey = strconv.Itoa(port.first)
	}
	if portMin <= list.Base && list.Base <= portMax && list.Step <= distanceMax {
		w.addPortList(list)
	}
}

// variableIn returns the name of the variable that e is, or that it passes to a function, or "".
func (c *code) variableIn(e ast.Expr) string {
	if call, ok := e.(*ast.CallExpr); ok && len(call.Args) > 0 {
		e = call.Args[0]
	}
	if variable := c.object(e); variable != nil {
		return variable.Name()
	}
	return ""
}

// evaluationDepthMax bounds the operations and variables through which a port is followed, since they may form a circle.
const evaluationDepthMax = 10

// evaluate returns the value of an integer expression, or of its numeral, if that is linear in at most one variable.
func (c *code) evaluate(e ast.Expr, depth int) (linearValue, bool) {
	if n, ok := c.constantInt(e); ok {
		return linearValue{constant: n}, true
	}
	if depth == 0 {
		return linearValue{}, false
	}

	switch e := ast.Unparen(e).(type) {
	case *ast.BinaryExpr:
		x, isXLinear := c.evaluate(e.X, depth-1)
		y, isYLinear := c.evaluate(e.Y, depth-1)
		if !isXLinear || !isYLinear {
			return linearValue{}, false
		}
		return combine(x, e.Op, y)

	case *ast.CallExpr:
		if len(e.Args) > 0 && (c.info.Types[e.Fun].IsType() || numeralFunc.MatchString(c.qualifiedName(e.Fun))) {
			return c.evaluate(e.Args[0], depth-1)
		}
		if function, ok := c.object(e.Fun).(*types.Func); ok {
			return c.evaluate(c.firstValue[function], depth-1)
		}

	default:
		if variable, ok := c.object(e).(*types.Var); ok {
			return c.evaluateVariable(variable, depth-1), true
		}
	}
	return linearValue{}, false
}

// combine returns x op y, if that is linear in at most one variable.
func combine(x linearValue, op token.Token, y linearValue) (linearValue, bool) {
	if y.step != 0 && op != token.SUB {
		x, y = y, x
	}
	if y.step != 0 {
		return linearValue{}, false
	}

	switch op {
	case token.ADD:
		x.constant += y.constant
	case token.SUB:
		x.constant -= y.constant
	case token.MUL:
		x.constant *= y.constant
		x.step *= y.constant
	default:
		return linearValue{}, false
	}
	return x, true
}

func (c *code) evaluateVariable(variable *types.Var, depth int) linearValue {
	value := linearValue{step: 1, variable: variable}
	if start, isCounter := c.counters[variable]; isCounter {
		first, ok := c.evaluate(start, depth)
		if start == nil || (ok && first.step == 0) {
			value.constant, value.first, value.isCounted = first.constant, first.constant, true
		}
		return value
	}
	if increment := c.increments[variable]; increment != 0 {
		value.constant = increment
		return value
	}

	// A draft leaves the setting for a base port at its default.
	isBase := basePortName.MatchString(variable.Name())
	if n, ok := c.constantInt(c.flagDefault(c.firstValue[variable])); ok && isBase && n >= portMin {
		return linearValue{constant: n}
	}

	first, ok := c.evaluate(c.firstValue[variable], depth)
	switch {
	case !ok:
		return value
	case first.step == 0 && first.constant >= portMin && (isBase || c.isAssignedOnce(variable)):
		return first
	case first.isCounted && c.isAssignedOnce(variable), first.step != 0 && !first.isCounted && first.constant != 0:
		return first
	}
	return value
}

// isAssignedOnce reports whether a variable evidently keeps its first value. A field may be decoded from a file.
func (c *code) isAssignedOnce(variable *types.Var) bool {
	count := 0
	for _, a := range c.assignments {
		if a.to == variable {
			count++
		}
	}
	return count == 1 && !variable.IsField() && !c.addressed[variable]
}

// flagDefault returns the default of the flag whose pointer the call e returns, or nil if e is anything else.
func (c *code) flagDefault(e ast.Expr) ast.Expr {
	call, ok := e.(*ast.CallExpr)
	if !ok || len(call.Args) != 3 {
		return nil
	}
	if pkg, _ := c.externalName(call.Fun); pkg != "flag" && pkg != "pflag" {
		return nil
	}
	return call.Args[1]
}

// indexChanges records how a node changes a variable, other than by assigning a value to it.
func (c *code) indexChanges(node ast.Node) {
	switch node := node.(type) {
	case *ast.ForStmt:
		start, hasStart := node.Init.(*ast.AssignStmt)
		if post, ok := node.Post.(*ast.IncDecStmt); ok && hasStart && post.Tok == token.INC && c.object(post.X) == c.object(start.Lhs[0]) {
			c.counters[c.object(post.X)] = start.Rhs[0]
		}
	case *ast.RangeStmt:
		if over := c.info.TypeOf(node.X); over != nil && over != types.Typ[types.Invalid] {
			if _, isMap := over.Underlying().(*types.Map); !isMap {
				c.counters[c.object(node.Key)] = nil
			}
		}
	case *ast.IncDecStmt:
		if node.Tok == token.INC {
			c.increments[c.object(node.X)] = 1
		}
	case *ast.AssignStmt:
		if n, ok := c.constantInt(node.Rhs[0]); ok && node.Tok == token.ADD_ASSIGN {
			c.increments[c.object(node.Lhs[0])] = n
		}
	case *ast.UnaryExpr:
		if node.Op == token.AND {
			c.addressed[c.object(node.X)] = true
		}
	}
}

// noteConstantPort records the port of a call that listens, if no setting can change it.
func (w *walker) noteConstantPort(call *ast.CallExpr) {
	for _, e := range call.Args {
		if variable, ok := w.object(e).(*types.Var); ok && w.isAssignedOnce(variable) {
			e = w.firstValue[variable]
		}

		// A flag that is read at once, as in *flag.String(...), has not been parsed yet.
		if read, ok := e.(*ast.StarExpr); ok {
			e = w.flagDefault(read.X)
		}
		if match := anyHostAddress.FindStringSubmatch(w.constantText(e)); match != nil {
			w.program.ConstantPort, _ = strconv.Atoi(match[1]) // the pattern has checked it
		}
	}
}
