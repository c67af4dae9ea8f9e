package bugs

import (
	"bytes"
	"fmt"
	"go/ast"
	"go/format"
	"go/parser"
	"go/token"
	"slices"
	"strconv"
	"strings"
)

// Every stands for all bugs in one program, where package chosen says which is in force: so a
// campaign over all of them needs one build.
const Every = "every"

// chosenPath is the import path of package chosen.
const chosenPath = "senkei/node/bugs/chosen"

// version is a file with one bug.
type version struct {
	number int // of the bug, from 1
	name   string
	text   []byte
}

// combine returns one file that behaves as any of its versions: a function that a bug changes
// stands there once more under another name, and the original begins by asking which bug is in
// force. So any number of bugs may change one function. A bug may add declarations, but of those
// that are there it may change functions alone.
func combine(path string, original []byte, versions []version) ([]byte, error) {
	base, err := parseSource(path, original)
	if err != nil {
		return nil, err
	}
	questions := map[string]*strings.Builder{} // by the functions that begin with them
	var added strings.Builder
	imports := base.imports()
	for _, v := range versions {
		with, err := parseSource(path, v.text)
		if err != nil {
			return nil, fmt.Errorf("with the bug %s: %w", v.name, err)
		}
		for _, spec := range with.imports() {
			if !slices.Contains(imports, spec) {
				imports = append(imports, spec)
			}
		}
		for _, name := range with.names {
			decl := with.declarations[name]
			before, known := base.declarations[name]
			if known && bytes.Equal(with.of(decl), base.of(before)) {
				continue
			}
			function, is := decl.(*ast.FuncDecl)
			switch {
			case !known:
				fmt.Fprintf(&added, "\n%s\n", with.of(decl))
				continue
			case !is:
				return nil, fmt.Errorf("the bug %s changes %s in %s, which is no function", v.name, name, path)
			}
			call, err := with.question(function, v.number)
			if err != nil {
				return nil, fmt.Errorf("the bug %s in %s: %w", v.name, path, err)
			}
			if questions[name] == nil {
				questions[name] = &strings.Builder{}
			}
			questions[name].WriteString(call)
			fmt.Fprintf(&added, "\n%s\n", with.renamed(function, v.number))
		}
	}
	return base.with(imports, questions, added.String())
}

// source is a parsed file.
type source struct {
	text         []byte
	set          *token.FileSet
	file         *ast.File
	declarations map[string]ast.Decl // by their names; methods as Type.Name
	names        []string            // of the declarations, as they stand there
}

func parseSource(path string, text []byte) (*source, error) {
	s := &source{text: text, set: token.NewFileSet(), declarations: map[string]ast.Decl{}}
	var err error
	if s.file, err = parser.ParseFile(s.set, path, text, 0); err != nil {
		return nil, err
	}
	for _, decl := range s.file.Decls {
		if name := s.nameOf(decl); name != "" {
			if name == "_" { // there may be many
				name = string(s.of(decl))
			}
			s.declarations[name] = decl
			s.names = append(s.names, name)
		}
	}
	return s, nil
}

// nameOf returns the first name that a declaration declares, or "" for imports.
func (s *source) nameOf(decl ast.Decl) string {
	switch d := decl.(type) {
	case *ast.FuncDecl:
		if d.Recv != nil {
			return strings.Trim(string(s.of(d.Recv.List[0].Type)), "*") + "." + d.Name.Name
		}
		return d.Name.Name
	case *ast.GenDecl:
		switch spec := d.Specs[0].(type) {
		case *ast.TypeSpec:
			return spec.Name.Name
		case *ast.ValueSpec:
			return spec.Names[0].Name
		}
	}
	return ""
}

func (s *source) offset(p token.Pos) int { return s.set.Position(p).Offset }

// of is the text of a part.
func (s *source) of(n ast.Node) []byte { return s.text[s.offset(n.Pos()):s.offset(n.End())] }

// imports are the file's, as they stand there.
func (s *source) imports() (specs []string) {
	for _, spec := range s.file.Imports {
		specs = append(specs, string(s.of(spec)))
	}
	return specs
}

// variant names the version of a function with a bug.
func variant(function string, bug int) string { return function + "WithBug" + strconv.Itoa(bug) }

// renamed is the text of a function under the name of its variant.
func (s *source) renamed(f *ast.FuncDecl, bug int) string {
	from, name, to := s.offset(f.Pos()), s.offset(f.Name.Pos()), s.offset(f.End())
	return string(s.text[from:name]) + variant(f.Name.Name, bug) + string(s.text[name+len(f.Name.Name):to])
}

// question is what a function begins with: where the bug is in force, its variant does the work.
func (s *source) question(f *ast.FuncDecl, bug int) (string, error) {
	var arguments []string
	for _, field := range f.Type.Params.List {
		if len(field.Names) == 0 {
			return "", fmt.Errorf("a parameter of %s has no name", f.Name.Name)
		}
		for _, name := range field.Names {
			argument := name.Name
			if _, variadic := field.Type.(*ast.Ellipsis); variadic {
				argument += "..."
			}
			arguments = append(arguments, argument)
		}
	}
	call := variant(f.Name.Name, bug) + "(" + strings.Join(arguments, ", ") + ")"
	if f.Recv != nil {
		if len(f.Recv.List[0].Names) == 0 {
			return "", fmt.Errorf("the receiver of %s has no name", f.Name.Name)
		}
		call = f.Recv.List[0].Names[0].Name + "." + call
	}
	if f.Type.Results == nil {
		return fmt.Sprintf("\nif chosen.Is(%d) {\n%s\nreturn\n}", bug, call), nil
	}
	return fmt.Sprintf("\nif chosen.Is(%d) {\nreturn %s\n}", bug, call), nil
}

// with returns the file with these imports, with questions at the beginning of functions, and
// with what is added at its end.
func (s *source) with(imports []string, questions map[string]*strings.Builder, added string) ([]byte, error) {
	var out bytes.Buffer
	fmt.Fprintf(&out, "package %s\n\nimport (\n%q\n%s\n)\n", s.file.Name.Name, chosenPath, strings.Join(imports, "\n"))
	for _, name := range s.names {
		decl := s.declarations[name]
		text := s.of(decl)
		if question := questions[name]; question != nil {
			body := s.offset(decl.(*ast.FuncDecl).Body.Lbrace) + 1 - s.offset(decl.Pos())
			text = slices.Concat(text[:body], []byte(question.String()+"\n"), text[body:])
		}
		fmt.Fprintf(&out, "\n%s\n", text)
	}
	out.WriteString(added)
	return format.Source(out.Bytes())
}
