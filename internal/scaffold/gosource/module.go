// Package gosource reads from the source of a Go module how its programs are started and what they serve: their flags,
// environment variables and arguments, their HTTP routes and their RPC methods.
//
// It needs neither Go nor the module's dependencies. It checks the types of the module's own packages, and treats every
// other package as empty. So it knows what the module's identifiers refer to, and recognizes libraries by name.
package gosource

import (
	"fmt"
	"go/ast"
	"go/constant"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// A Module is the source of a Go module, and of the modules in its subfolders. It reads each package once, when that is
// first needed.
type Module struct {
	Root string // the folder of go.mod

	files    *token.FileSet
	info     *types.Info
	packages map[string]*goPackage // by folder; nil for a folder without a package
	external map[string]*types.Package
}

// A goPackage is a package of the module.
type goPackage struct {
	name, path string
	mod        modFile
	imports    []string
	files      []*ast.File

	// These are set by [Module.check].
	types *types.Package
	deps  []*goPackage // the module's packages that it imports
}

// Open returns the module around dir, which must be absolute, or nil if there is none.
func Open(dir string) *Module {
	root := nearestModFile(dir).dir
	if root == "" {
		return nil
	}
	return newModule(root)
}

func newModule(root string) *Module {
	return &Module{
		Root:  root,
		files: token.NewFileSet(),
		info: &types.Info{
			Types: map[ast.Expr]types.TypeAndValue{},
			Defs:  map[*ast.Ident]types.Object{},
			Uses:  map[*ast.Ident]types.Object{},
		},
		packages: map[string]*goPackage{},
		external: map[string]*types.Package{},
	}
}

// A modFile is what a go.mod says about the folders of packages.
type modFile struct {
	dir, path string
	replaced  [][2]string // the path of each module that a folder replaces, and that folder
}

var (
	moduleLine  = regexp.MustCompile(`(?m)^\s*module\s+"?([^\s"]+)`)
	replaceLine = regexp.MustCompile(`(?m)^\s*(?:replace\s+)?(\S+)(?: v\S+)?\s+=>\s+(\.\S*)`)
)

// nearestModFile returns the go.mod at or above dir. Its folder is empty if there is none.
func nearestModFile(dir string) modFile {
	text, err := ReadRegularFile(filepath.Join(dir, "go.mod"))
	if err != nil {
		if dir == filepath.Dir(dir) {
			return modFile{}
		}
		return nearestModFile(filepath.Dir(dir))
	}

	mod := modFile{dir: dir}
	if match := moduleLine.FindStringSubmatch(string(text)); match != nil {
		mod.path = match[1]
	}
	for _, match := range replaceLine.FindAllStringSubmatch(string(text), -1) {
		mod.replaced = append(mod.replaced, [2]string{match[1], filepath.Join(dir, match[2])})
	}
	return mod
}

// folderOf returns the folder of an imported package, or "" unless it is in the module or in a folder that replaces
// another module.
func (mod modFile) folderOf(importPath string) (dir string) {
	longest := 0
	for _, m := range append(mod.replaced, [2]string{mod.path, mod.dir}) {
		if rest, ok := strings.CutPrefix(importPath+"/", m[0]+"/"); ok && len(m[0]) > longest {
			dir, longest = filepath.Join(m[1], rest), len(m[0])
		}
	}
	return dir
}

var ignoredFolder = regexp.MustCompile(`^([._].*|testdata|vendor|node_modules)$`)

// IsIgnoredFolder reports whether a folder with this name holds none of a module's own source.
func IsIgnoredFolder(name string) bool { return ignoredFolder.MatchString(name) }

// packageFolders returns the folders at or below top that hold a package.
func (m *Module) packageFolders(top string) (dirs []string) {
	_ = fs.WalkDir(os.DirFS(top), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() {
			return nil
		}
		if name != "." && IsIgnoredFolder(entry.Name()) {
			return fs.SkipDir
		}
		if dir := filepath.Join(top, name); m.parse(dir) != nil {
			dirs = append(dirs, dir)
		}
		return nil
	})
	return dirs
}

// parse returns the package in dir, without its tests, or nil if there is none.
func (m *Module) parse(dir string) *goPackage {
	if p, isParsed := m.packages[dir]; isParsed {
		return p
	}
	m.packages[dir] = nil

	listed, err := listPackage(dir, true)
	if err != nil {
		return nil
	}
	p := &goPackage{name: listed.Name, mod: nearestModFile(dir), imports: listed.Imports}
	p.path = path.Join(p.mod.path, filepath.ToSlash(dir[len(p.mod.dir):]))

	for _, name := range slices.Concat(listed.GoFiles, listed.CgoFiles) {
		file, err := parser.ParseFile(m.files, filepath.Join(dir, name), nil, parser.SkipObjectResolution)
		if err == nil { // otherwise the build will report it
			p.files = append(p.files, file)
		}
	}
	if len(p.files) == 0 {
		return nil
	}
	m.packages[dir] = p
	return p
}

// check resolves the identifiers and constants of the package in dir, and of the module's packages that it imports. It
// returns nil if dir is empty or has no package.
func (m *Module) check(dir string) *goPackage {
	if dir == "" {
		return nil
	}
	p := m.parse(dir)
	if p == nil || p.types != nil {
		return p
	}

	// The package counts as checked from here on, which ends a cycle of imports.
	p.types = types.NewPackage(p.path, p.name)
	config := types.Config{
		FakeImportC: true,
		Error:       func(error) {}, // every use of a dependency is an error
		Importer: importerFunc(func(importPath string) (*types.Package, error) {
			if dep := m.check(p.mod.folderOf(importPath)); dep != nil && dep.types.Complete() {
				p.deps = append(p.deps, dep)
				return dep.types, nil
			}
			return m.emptyPackage(importPath), nil
		}),
	}
	_ = types.NewChecker(&config, m.files, p.types, m.info).Files(p.files)
	return p
}

// versionSuffix matches the major version in import paths such as "github.com/urfave/cli/v2" and "gopkg.in/yaml.v3".
var versionSuffix = regexp.MustCompile(`[/.]v\d+$`)

// emptyPackage returns the stand-in for a package outside the module.
func (m *Module) emptyPackage(importPath string) *types.Package {
	if m.external[importPath] == nil {
		p := types.NewPackage(importPath, path.Base(versionSuffix.ReplaceAllString(importPath, "")))
		p.MarkComplete()
		m.external[importPath] = p
	}
	return m.external[importPath]
}

type importerFunc func(importPath string) (*types.Package, error)

func (f importerFunc) Import(importPath string) (*types.Package, error) { return f(importPath) }

// withDeps returns p and the module's packages that it imports, directly or not.
func (p *goPackage) withDeps() []*goPackage {
	all := []*goPackage{p}
	for i := 0; i < len(all); i++ {
		for _, dep := range all[i].deps {
			if !slices.Contains(all, dep) {
				all = append(all, dep)
			}
		}
	}
	return all
}

// funcs returns the package's functions and methods.
func (p *goPackage) funcs() (all []*ast.FuncDecl) {
	for _, file := range p.files {
		for _, decl := range file.Decls {
			if f, ok := decl.(*ast.FuncDecl); ok {
				all = append(all, f)
			}
		}
	}
	return all
}

// object returns the module's variable, field, function or type that e names, or nil.
func (m *Module) object(e ast.Expr) types.Object {
	switch e := ast.Unparen(e).(type) {
	case *ast.Ident:
		return m.info.ObjectOf(e)
	case *ast.SelectorExpr:
		return m.info.ObjectOf(e.Sel)
	case *ast.StarExpr:
		return m.object(e.X)
	case *ast.UnaryExpr:
		return m.object(e.X)
	}
	return nil
}

// externalName returns the two parts of a selector whose target is outside the module. pkg is the name under which a
// package declares itself, such as "flag", and is empty for a method or field. name is empty if e is anything else.
func (m *Module) externalName(e ast.Expr) (pkg, name string) {
	selector, ok := ast.Unparen(e).(*ast.SelectorExpr)
	if !ok || m.info.Uses[selector.Sel] != nil {
		return "", ""
	}
	if imported, ok := m.object(selector.X).(*types.PkgName); ok {
		pkg = imported.Imported().Name()
	}
	return pkg, selector.Sel.Name
}

// qualifiedName is like [Module.externalName], with a result such as "os.Getenv" or ".Flags".
func (m *Module) qualifiedName(e ast.Expr) string {
	pkg, name := m.externalName(e)
	return pkg + "." + name
}

// constantText returns the value of a constant of any type as text, or "" if e is not constant.
func (m *Module) constantText(e ast.Expr) string {
	value := m.info.Types[e].Value
	switch {
	case value == nil || value.Kind() == constant.Unknown:
		return ""
	case value.Kind() == constant.String:
		return constant.StringVal(value)
	}
	return fmt.Sprint(value)
}

// constantInt returns the value of an integer constant.
func (m *Module) constantInt(e ast.Expr) (int, bool) {
	value := m.info.Types[e].Value
	if value == nil || value.Kind() != constant.Int {
		return 0, false
	}
	n, isExact := constant.Int64Val(value)
	return int(n), isExact
}

// field returns the value that a composite literal gives to a field, or nil.
func field(literal *ast.CompositeLit, name string) ast.Expr {
	for _, element := range literal.Elts {
		if pair, ok := element.(*ast.KeyValueExpr); ok && types.ExprString(pair.Key) == name {
			return pair.Value
		}
	}
	return nil
}
