package labs

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/format"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"senkei/internal/base/checkout"
)

// workFile is the name of a working copy's metadata file. It records the lab, and the source tree that was
// copied.
const workFile = "lab.json"

// sheetFile is the name of the student's handout, which lists the functions to write and the questions to
// answer.
const sheetFile = "LAB.txt"

// Start copies the source tree at root to dir, and replaces the bodies of the lab's functions in the copy with stubs.
// dir must be empty or not exist yet. Start also writes the handout (see Work.Sheet) to LAB.txt in dir.
func (l Lab) Start(root, dir string) (Work, error) {
	root, err1 := filepath.Abs(root)
	dir, err2 := filepath.Abs(dir)
	if err := errors.Join(err1, err2); err != nil {
		return Work{}, err
	}
	if held, err := os.ReadDir(dir); err == nil && len(held) > 0 {
		return Work{}, fmt.Errorf("%s holds something already: name a new folder", dir)
	}
	if checkout.Contains(root, dir) {
		return Work{}, fmt.Errorf("%s lies in the source tree %s: name a folder outside", dir, root)
	}
	if err := copyTree(root, dir); err != nil {
		return Work{}, err
	}
	for _, f := range l.Functions {
		path := filepath.Join(dir, filepath.FromSlash(f.Path))
		source, err := os.ReadFile(path)
		if err != nil {
			return Work{}, err
		}
		if source, err = stubFunctions(f.Path, source, f.Names); err != nil {
			return Work{}, err
		}
		if err := os.WriteFile(path, source, 0o644); err != nil {
			return Work{}, err
		}
	}
	w := Work{Lab: l, Root: root, Dir: dir}
	text, err := json.MarshalIndent(workInfo{l.Name, root}, "", "  ")
	if err != nil {
		return Work{}, err
	}
	sheet, err := w.Sheet()
	return w, errors.Join(
		err,
		os.WriteFile(filepath.Join(dir, workFile), append(text, '\n'), 0o644),
		os.WriteFile(filepath.Join(dir, sheetFile), []byte(sheet), 0o644),
	)
}

// copyTree copies the source tree. It skips hidden directories, the binaries in ./bin and the saved runs in
// ./store.
func copyTree(from, to string) error {
	return filepath.WalkDir(from, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		below, err := filepath.Rel(from, path)
		if err != nil {
			return err
		}
		target := filepath.Join(to, below)
		skipped := strings.HasPrefix(d.Name(), ".") || below == "bin" || below == "store"
		switch {
		case d.IsDir() && below != "." && skipped:
			return fs.SkipDir
		case d.IsDir():
			return os.MkdirAll(target, 0o755)
		case !d.Type().IsRegular():
			return nil
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		return os.WriteFile(target, text, 0o644)
	})
}

// stubMarker is the prefix of the panic message in a stub, the placeholder body of a function that the student has
// yet to write.
const stubMarker = "yet to write: "

// stubFunctions replaces the bodies of the named functions with stubs, and removes the imports that become unused.
func stubFunctions(path string, source []byte, names []string) ([]byte, error) {
	found, err := parseFunctions(path, source)
	if err != nil {
		return nil, err
	}
	// Edit from the end, so that the offsets stay valid.
	slices.SortFunc(found, func(a, b function) int { return b.from - a.from })
	for _, f := range found {
		if slices.Contains(names, f.name) {
			body := fmt.Sprintf("\n\tpanic(%q)\n", stubMarker+f.name)
			source = slices.Replace(source, f.from, f.to, []byte(body)...)
			names = slices.DeleteFunc(slices.Clone(names), func(n string) bool { return n == f.name })
		}
	}
	if len(names) > 0 {
		return nil, fmt.Errorf("%s has no function %s", path, strings.Join(names, ", "))
	}
	return dropImports(path, source)
}

// function describes a function declaration in a source file: its name, and where its body lies.
type function struct {
	name     string // the function's name, or Type.method for a method
	from, to int    // byte offsets of the body, without its braces
	line     int
	results  bool
}

// parseFunctions returns the functions of a file.
func parseFunctions(path string, source []byte) ([]function, error) {
	set := token.NewFileSet()
	file, err := parser.ParseFile(set, path, source, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	var all []function
	for _, d := range file.Decls {
		f, ok := d.(*ast.FuncDecl)
		if !ok || f.Body == nil {
			continue
		}
		name := f.Name.Name
		if f.Recv != nil {
			receiver := f.Recv.List[0].Type
			if star, ok := receiver.(*ast.StarExpr); ok {
				receiver = star.X
			}
			name = fmt.Sprint(receiver, ".", name)
		}
		all = append(all, function{
			name, set.Position(f.Body.Lbrace).Offset + 1, set.Position(f.Body.Rbrace).Offset,
			set.Position(f.Pos()).Line, f.Type.Results != nil,
		})
	}
	return all, nil
}

var noImports = regexp.MustCompile(`(?m)^import \(\s*\)\n+`)

// dropImports removes the unused imports from a source file, which would not compile otherwise.
func dropImports(path string, source []byte) ([]byte, error) {
	set := token.NewFileSet()
	file, err := parser.ParseFile(set, path, source, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	used := map[string]bool{}
	ast.Inspect(file, func(n ast.Node) bool {
		if s, ok := n.(*ast.SelectorExpr); ok {
			used[fmt.Sprint(s.X)] = true
		}
		return true
	})
	for _, spec := range file.Imports {
		imported, err := strconv.Unquote(spec.Path.Value)
		if err != nil {
			return nil, err
		}
		// Assume that the package name is the last element of the import path, ignoring a /v2 suffix.
		name := filepath.Base(strings.TrimSuffix(imported, "/v2"))
		if !used[name] {
			source = bytes.Replace(source, []byte("import "+spec.Path.Value+"\n"), nil, 1)
			source = bytes.Replace(source, []byte("\t"+spec.Path.Value+"\n"), nil, 1)
		}
	}
	return format.Source(noImports.ReplaceAll(source, nil))
}
