package gosource

import (
	"cmp"
	"go/ast"
	"go/token"
	"go/types"
	"regexp"
	"slices"
	"strings"
)

// This file follows the value of a setting through a program, to learn its format from what the program does with it.
// It ignores the order of statements and the differences between calls, so its results are evidence, not proof.

// A Use is what a program does with the value of a setting.
type Use struct {
	IsInteger   bool // it is parsed as one
	IsPort      bool // it is appended to a colon
	RejectsZero bool // the program gives up if it is 0
	// RejectsNegative is true if the program gives up on a value below 0, which suggests that it counts from 0.
	RejectsNegative bool
	RejectsEmpty    bool // it gives up on an empty value, whatever the other settings are

	// IsIndex is true if the value selects an element of a list. The first element then belongs to the value Base.
	IsIndex bool
	Base    int

	// Separators holds the text at which the value is split, and then the text at which its parts are split.
	Separators [2]string
	// PartNames holds, by position, the names of the variables that receive the parts of a part, as far as there are any.
	PartNames []string
	// HasIntegerParts is true if a part of a part is parsed as an integer, as the 1 in "1=a,2=b".
	HasIntegerParts  bool
	RejectsZeroParts bool // the program gives up if such a part is 0
	HasPortParts     bool // a part is appended to a constant host, as the 8001 in "8001,8002"

	Choices []string // the constants that it is compared with
}

// UseOf returns what the program does with one of its settings.
func (p Program) UseOf(s Setting) Use {
	t := newTracer(p.code, s)
	for isGrowing := true; isGrowing; {
		isGrowing = false
		for _, a := range t.assignments {
			if _, isKnown := t.carriers[a.to]; isKnown {
				continue
			}
			if splits, ok := t.splits(a.from); ok {
				t.carriers[a.to], isGrowing = splits, true
			}
		}
	}

	use := Use{IsInteger: s.Type == Integer, PartNames: t.partNames()}
	t.inspect(func(node ast.Node) { t.noteUse(node, &use) })
	t.inspect(func(node ast.Node) { t.notePort(node, &use) }) // this needs the separators
	return use
}

// VariableOf returns the name of the variable that receives one of the program's settings, or "" if none does.
func (p Program) VariableOf(s Setting) string { return p.code.variableOf(s) }

func (c *code) variableOf(s Setting) string {
	if s.target != nil {
		return s.target.Name()
	}
	t := newTracer(c, s)
	for _, a := range c.assignments {
		if t.carries(a.from) {
			return a.to.Name()
		}
	}
	return ""
}

// A tracer knows which variables hold the value of a setting, or parts of it.
type tracer struct {
	*code
	setting  Setting
	carriers map[types.Object]int // how often the value was split on its way into each
}

func newTracer(c *code, s Setting) *tracer {
	t := &tracer{code: c, setting: s, carriers: map[types.Object]int{}}
	if s.target != nil {
		t.carriers[s.target] = 0
	}
	return t
}

var (
	splitFunc   = regexp.MustCompile(`^strings\.(Split|SplitN|SplitSeq|Cut|Index|IndexByte)$`)
	integerFunc = regexp.MustCompile(`^strconv\.(Atoi|ParseInt|ParseUint)$`)
	flagGetter  = regexp.MustCompile(`^(Get)?(String|U?[iI]nt\d*)$`)
)

// splits reports whether e has the setting's value or a part of it, and how often the value was split for that.
func (t *tracer) splits(e ast.Expr) (int, bool) {
	if e == t.setting.value && e != nil {
		return 0, true
	}

	switch e := e.(type) {
	case *ast.Ident, *ast.SelectorExpr:
		n, ok := t.carriers[t.object(e)]
		return n, ok
	case *ast.ParenExpr:
		return t.splits(e.X)
	case *ast.StarExpr:
		return t.splits(e.X)
	case *ast.IndexExpr:
		return t.splits(e.X)
	case *ast.CallExpr:
		return t.splitsOfResult(e)
	}
	return 0, false
}

func (t *tracer) splitsOfResult(call *ast.CallExpr) (int, bool) {
	if n, ok := t.splits(call.Fun); ok || len(call.Args) == 0 { // a function of the module that returns the value
		return n, ok
	}

	name := t.qualifiedName(call.Fun)
	_, method := t.externalName(call.Fun)
	switch {
	case types.ExprString(call.Fun) == "append":
		return t.splits(call.Args[len(call.Args)-1])
	case name == "strconv.Itoa":
		return t.splits(call.Args[0])
	case splitFunc.MatchString(name):
		n, ok := t.splits(call.Args[0])
		return n + 1, ok
	case t.info.Types[call.Fun].IsType() || integerFunc.MatchString(name) || strings.HasPrefix(name, "strings.Trim"):
		return t.splits(call.Args[0])
	case len(call.Args) == 1 && flagGetter.MatchString(method): // cobra, viper and urfave/cli find a flag by its name
		return 0, t.setting.Source == Flag && t.constantText(call.Args[0]) == t.setting.Name
	}
	return 0, false
}

// carries reports whether e has the setting's whole value.
func (t *tracer) carries(e ast.Expr) bool {
	n, ok := t.splits(e)
	return ok && n == 0
}

// partsMax is the most parts in a list's entry that are believed.
const partsMax = 8

// partNames returns [Use.PartNames].
func (t *tracer) partNames() (names []string) {
	for _, a := range t.assignments {
		if n, ok := t.splits(a.from); !ok || n != 2 {
			continue
		}

		// The part may be trimmed or parsed on its way.
		from := a.from
		for call, ok := from.(*ast.CallExpr); ok && len(call.Args) > 0; call, ok = from.(*ast.CallExpr) {
			from = call.Args[0]
		}
		element, ok := from.(*ast.IndexExpr)
		if !ok {
			continue
		}
		n, _ := t.splits(element.X)
		if i, ok := t.constantInt(element.Index); ok && n == 2 && 0 <= i && i < partsMax {
			names = append(names, make([]string, max(0, i+1-len(names)))...)
			names[i] = cmp.Or(names[i], a.to.Name())
		}
	}
	return names
}

// noteUse adds to use what a node does with the value.
func (t *tracer) noteUse(node ast.Node, use *Use) {
	switch node := node.(type) {
	case *ast.CallExpr:
		t.noteCall(node, use)

	case *ast.IndexExpr:
		if _, isMap := t.info.TypeOf(node.X).(*types.Map); isMap {
			return
		}
		if t.carries(node.Index) {
			use.IsIndex = true
		}
		if difference, ok := node.Index.(*ast.BinaryExpr); ok && difference.Op == token.SUB && t.carries(difference.X) {
			use.IsIndex, use.Base = true, 1
		}

	case *ast.BinaryExpr:
		if node.Op == token.ADD && t.carries(node.Y) && strings.HasSuffix(t.constantText(node.X), ":") {
			use.IsPort = true
		}
		if t.carries(node.X) {
			use.Choices = append(use.Choices, t.comparedTexts(node)...)
		}

	case *ast.IfStmt:
		if slices.ContainsFunc(node.Body.List, t.givesUp) {
			t.noteRejection(node, node.Cond, use)
		}

	case *ast.SwitchStmt:
		if t.carries(node.Tag) {
			for _, clause := range node.Body.List {
				use.Choices = append(use.Choices, t.comparedTexts(clause)...)
			}
		}
	}
}

func (t *tracer) noteCall(call *ast.CallExpr, use *Use) {
	if len(call.Args) == 0 {
		return
	}
	n, ok := t.splits(call.Args[0])
	if !ok {
		return
	}

	switch name := t.qualifiedName(call.Fun); {
	case integerFunc.MatchString(name):
		use.IsInteger = use.IsInteger || n == 0
		use.HasIntegerParts = use.HasIntegerParts || n == 2
	case splitFunc.MatchString(name) && len(call.Args) > 1 && n < len(use.Separators) && use.Separators[n] == "":
		use.Separators[n] = t.constantText(call.Args[1])
		if character, ok := t.constantInt(call.Args[1]); ok {
			use.Separators[n] = string(rune(character))
		}
	}
}

// notePort adds to use whether a node takes the value, or a part of it, for the port of an address.
func (t *tracer) notePort(node ast.Node, use *Use) {
	address, ok := t.joinedAddress(node)
	if !ok || address.digits != "" || address.hasVariableHost {
		return
	}
	n, ok := t.splits(address.port)
	if !ok || n > len(use.Separators) {
		return
	}

	// A part that follows a colon is the port of a whole address, which the program has taken apart.
	if n == 0 {
		use.IsPort = true
	} else if use.Separators[n-1] != ":" {
		use.HasPortParts = true
	}
}

var givingUpFunc = regexp.MustCompile(`^(panic|os\.Exit|errors\.New|fmt\.Errorf|.*\.(Fatal|Panic)\w*)$`)

// givesUp reports whether a statement ends the program, or returns a new error.
func (c *code) givesUp(statement ast.Stmt) bool {
	var last ast.Expr
	switch statement := statement.(type) {
	case *ast.ExprStmt:
		last = statement.X
	case *ast.ReturnStmt:
		if n := len(statement.Results); n > 0 {
			last = statement.Results[n-1]
		}
	}
	call, ok := last.(*ast.CallExpr)
	return ok && givingUpFunc.MatchString(types.ExprString(call.Fun))
}

// noteRejection adds to use which values meet the condition, or a part of it, of a statement that gives up.
func (t *tracer) noteRejection(statement *ast.IfStmt, condition ast.Expr, use *Use) {
	test, ok := ast.Unparen(condition).(*ast.BinaryExpr)
	if !ok {
		return
	}
	if test.Op == token.LOR {
		t.noteRejection(statement, test.X, use)
		t.noteRejection(statement, test.Y, use)
		return
	}

	comparison := test.Op.String() + t.constantText(test.Y)
	if t.carries(test.X) {
		use.RejectsNegative = use.RejectsNegative || comparison == "<0"
		use.RejectsEmpty = use.RejectsEmpty || (test.Op == token.EQL && types.ExprString(test.Y) == `""` && t.alwaysRuns(statement))
	}
	if n, ok := t.splits(test.X); ok && (comparison == "==0" || comparison == "<=0" || comparison == "<1") {
		use.RejectsZero = use.RejectsZero || n == 0
		use.RejectsZeroParts = use.RejectsZeroParts || n == 2
	}
}

// alwaysRuns reports whether a statement stands directly in main, or in the function that defines the setting. Elsewhere
// it may belong to an optional feature, such as TLS.
func (t *tracer) alwaysRuns(statement ast.Stmt) bool {
	for _, p := range t.packages {
		for _, f := range p.funcs() {
			if f.Body != nil && slices.Contains(f.Body.List, statement) {
				return f.Name.Name == "main" || (f.Pos() <= t.setting.place && t.setting.place < f.End())
			}
		}
	}
	return false
}
