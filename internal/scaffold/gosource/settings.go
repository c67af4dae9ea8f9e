package gosource

import (
	"cmp"
	"go/ast"
	"go/token"
	"go/types"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// This file recognizes the code with which a program reads its settings.

// A Setting is a value that a program takes from whoever starts it.
type Setting struct {
	Source  Source
	Name    string // for an argument, that of the variable that receives it, if any
	Command string // the subcommand that has it, such as "serve"; empty for the program itself
	Type    Type

	Default, Usage string // as far as they are constant

	IsRequired     bool // whether a library insists on it
	SplitsAtCommas bool // whether a library makes a list of it

	// Position is an argument's position, from 0. Arguments count from after the flags, except in os.Args.
	Position int
	IsRest   bool // whether it takes all arguments from Position on
	IsRaw    bool // whether it comes from os.Args

	place  token.Pos
	value  ast.Expr     // the expression that yields it, if any
	target types.Object // the variable that a library stores it in, if any
}

// A Source is a way to give a setting to a program.
type Source int

// The sources of settings.
const (
	Flag       Source = iota // --name=value
	ParsedFlag               // a flag that the program looks for in os.Args. Name has its dashes, and the value follows
	Env                      // an environment variable
	Argument                 // a positional argument
)

// A Type is the declared type of a setting.
type Type int

// The types of settings.
const (
	Text Type = iota // also lists, and types of the program's own
	Integer
	Bool
	Other // such as a duration
)

// typeNamed returns the type that a name such as "Uint64" or "string" stands for.
func typeNamed(name string) Type {
	switch name = strings.ToLower(name); {
	case name == "bool":
		return Bool
	case strings.HasPrefix(name, "int") || strings.HasPrefix(name, "uint"):
		return Integer
	case strings.Contains(name, "duration") || strings.HasPrefix(name, "float"):
		return Other
	}
	return Text
}

var settingName = regexp.MustCompile(`^-{0,2}[a-zA-Z][\w.-]*$`)

// add records a setting, unless the program has it already.
func (w *walker) add(s Setting) {
	if s.Source != Argument && !settingName.MatchString(s.Name) {
		return
	}

	s.place = w.place
	i := slices.IndexFunc(w.program.Settings, func(other Setting) bool {
		isSame := other.Name == s.Name
		if s.Source == Argument {
			isSame = other.Position == s.Position
		}
		return isSame && other.Source == s.Source && other.Command == s.Command
	})
	if i < 0 {
		w.program.Settings = append(w.program.Settings, s)
	} else if w.program.Settings[i].Name == "" { // an argument's first use was a test or a message
		w.program.Settings[i] = s
	}
}

// noteSettings records the settings that a node defines or reads, on behalf of a subcommand.
func (w *walker) noteSettings(node ast.Node, command string) {
	switch node := node.(type) {
	case *ast.CallExpr:
		w.noteFlagCall(node, command)
		w.noteEnvCall(node, command)
		if _, name := w.externalName(node.Fun); name == "Arg" && len(node.Args) == 1 {
			if position, ok := w.constantInt(node.Args[0]); ok {
				w.addArgument(Setting{Position: position, Command: command, value: node})
			}
		}
	case *ast.IndexExpr:
		w.noteArgument(node, node.X, node.Index, command)
	case *ast.SliceExpr:
		if node.High == nil {
			w.noteArgument(node, node.X, node.Low, command)
		}
	case *ast.CompositeLit:
		w.noteFlagLiteral(node, command)
	case *ast.Field:
		w.noteTags(node, command)
	case *ast.BinaryExpr, *ast.CaseClause:
		for _, text := range w.comparedTexts(node) {
			if strings.HasPrefix(text, "-") && w.rangesOverArguments(node) {
				w.add(Setting{Source: ParsedFlag, Name: text, Command: command, value: w.argumentReadAfter(node)})
			}
		}
	}
}

// flagFunc matches the functions that define a flag in packages flag and pflag. It captures the type, and the two
// suffixes that each add a parameter: a pointer to the variable, and a shorthand.
var flagFunc = regexp.MustCompile(
	`^(String(?:Slice|Array|ToString)?|U?[iI]nt\d*|Bool|Duration|Float\d+|IP|Text|Func|)(Var)?(P)?$`)

// requiringFunc matches the functions with which cobra makes a flag required.
var requiringFunc = regexp.MustCompile(`^Mark(Persistent)?FlagRequired$`)

func (w *walker) noteFlagCall(call *ast.CallExpr, command string) {
	pkg, function := w.externalName(call.Fun)
	match := flagFunc.FindStringSubmatch(function)
	if function == "" || match == nil || (pkg != "" && pkg != "flag" && pkg != "pflag") {
		return
	}

	// Bring the arguments into the order: name, default, usage.
	s := Setting{Type: typeNamed(match[1]), value: call}
	args := slices.Clone(call.Args)
	if match[2] != "" && len(args) > 0 {
		s.target, args = w.object(args[0]), args[1:]
	}
	if match[3] != "" && len(args) > 1 {
		args = slices.Delete(args, 1, 2)
	}
	switch {
	case match[1] == "" && len(args) == 2, match[1] == "Func" && len(args) == 3:
		args = []ast.Expr{args[0], nil, args[1]}
	case len(args) != 3:
		return
	}
	s.Name, s.Default, s.Usage = w.constantText(args[0]), w.constantText(args[1]), w.constantText(args[2])
	s.IsRequired = w.requiredFlags[s.Name]
	s.SplitsAtCommas = match[1] == "StringSlice"

	// A package's function defines a flag of the program itself, and a method one of its receiver.
	if pkg == "" {
		s.Command = command
		if owner := w.commandOf(ast.Unparen(call.Fun).(*ast.SelectorExpr).X); owner != nil {
			s.Command = w.commandPath(owner)
		}
	}
	w.add(s)
}

// noteFlagLiteral records a flag of urfave/cli.
func (w *walker) noteFlagLiteral(literal *ast.CompositeLit, command string) {
	pkg, typeName := w.externalName(literal.Type)
	if pkg != "cli" || !strings.HasSuffix(typeName, "Flag") {
		return
	}
	name, _, _ := strings.Cut(w.constantText(field(literal, "Name")), ",") // the first version lists aliases there
	w.add(Setting{
		Name:    name,
		Command: command,
		Type:    typeNamed(strings.TrimSuffix(typeName, "Flag")),
		Default: w.constantText(field(literal, "Value")),
		Usage:   w.constantText(field(literal, "Usage")),
		target:  w.object(field(literal, "Destination")),

		IsRequired: w.constantText(field(literal, "Required")) == "true",
	})
}

// noteTags records a field whose tag makes it a flag or an environment variable, as in go-flags and caarlos0/env.
func (w *walker) noteTags(f *ast.Field, command string) {
	if f.Tag == nil || len(f.Names) != 1 {
		return
	}
	text, _ := strconv.Unquote(f.Tag.Value) // the parser has checked it
	tag := reflect.StructTag(text)

	s := Setting{
		Name:    tag.Get("long"),
		Command: command,
		Type:    typeNamed(types.ExprString(f.Type)),
		Default: cmp.Or(tag.Get("default"), tag.Get("envDefault")),
		Usage:   tag.Get("description"),
		target:  w.object(f.Names[0]),

		IsRequired: tag.Get("required") == "true" || strings.Contains(tag.Get("env"), ",required"),
	}
	if s.Name == "" {
		s.Source = Env
		s.Name, _, _ = strings.Cut(tag.Get("env"), ",")
	}
	w.add(s)
}

var (
	viperGetter = regexp.MustCompile(`^Get(String|StringSlice|U?[iI]nt\d*|Bool|Duration)$`)
	envName     = regexp.MustCompile(`^[A-Z][A-Z\d_]*$`)
)

// noteEnvCall records a call that reads an environment variable.
func (w *walker) noteEnvCall(call *ast.CallExpr, command string) {
	if len(call.Args) == 0 {
		return
	}
	s := Setting{Source: Env, Name: w.constantText(call.Args[0]), Command: command, value: call}
	if s.Name == "" {
		return
	}

	_, function := w.externalName(call.Fun)
	if match := viperGetter.FindStringSubmatch(function); match != nil && w.readsEnvByViper {
		s.Name, s.Type = strings.ToUpper(s.Name), typeNamed(match[1])
		if envName.MatchString(s.Name) {
			w.add(s)
		}
		return
	}

	if !w.readsEnv(call.Fun, nestingMax) {
		return
	}
	if helper, ok := w.object(call.Fun).(*types.Func); ok && helper.Signature().Results().Len() > 0 {
		s.Type = typeNamed(helper.Signature().Results().At(0).Type().String())
	}
	if len(call.Args) == 2 {
		s.Default = w.constantText(call.Args[1])
	}
	w.add(s)
}

// readsEnv reports whether a function reads the environment variable that its first parameter names, through at most
// depth functions of the module.
func (c *code) readsEnv(function ast.Expr, depth int) bool {
	if name := c.qualifiedName(function); name == "os.Getenv" || name == "os.LookupEnv" {
		return true
	}
	helper, ok := c.object(function).(*types.Func)
	if !ok || depth == 0 || helper.Signature().Params().Len() == 0 || c.declarations[helper] == nil {
		return false
	}

	for node := range ast.Preorder(c.declarations[helper]) {
		call, ok := node.(*ast.CallExpr)
		passesName := ok && len(call.Args) > 0 && c.object(call.Args[0]) == helper.Signature().Params().At(0)
		if passesName && c.object(call.Fun) != helper && c.readsEnv(call.Fun, depth-1) {
			return true
		}
	}
	return false
}
