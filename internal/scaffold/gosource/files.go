package gosource

import (
	"go/ast"
	"regexp"
	"slices"
)

// This file finds the files that a program names, and tells whether it may write any.

var fileName = regexp.MustCompile(`^[\w./-]*\w\.[a-z]{3,10}$`)

// noteFileName records a literal or a constant that looks like the path of a file.
func (w *walker) noteFileName(e ast.Expr) {
	if text := w.constantText(e); fileName.MatchString(text) && !slices.Contains(w.program.FileNames, text) {
		w.program.FileNames = append(w.program.FileNames, text)
	}
}

var (
	writeFunc = regexp.MustCompile(
		`^((os|ioutil)\.(Create|CreateTemp|OpenFile|OpenRoot|WriteFile|TempFile|Rename|Mkdir\w*)|(syscall|unix)\.(Open|Creat)\w*)$`)
	storageLibrary = regexp.MustCompile(`(?i)bolt|badger|pebble|rocks|bitcask|pogreb|diskv|db\b|sql|gorm|\bwal\b|` +
		`raft|dragonboat|etcd|redis|mongo|stor(e|age)|mmap|afero|renameio|atomicfile`)
)

// mayPersist reports whether the program's packages write a file, or import a library that may store data. It looks
// beyond the code that main reaches, because libraries call handlers and state machines.
func (c *code) mayPersist() (may bool) {
	for _, p := range c.packages {
		for _, path := range p.imports {
			if p.mod.folderOf(path) == "" && storageLibrary.MatchString(path) {
				return true
			}
		}
	}

	c.inspect(func(node ast.Node) {
		if selector, ok := node.(*ast.SelectorExpr); ok && writeFunc.MatchString(c.qualifiedName(selector)) {
			may = true
		}
	})
	return may
}
