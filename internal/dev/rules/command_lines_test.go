package rules

import (
	"go/ast"
	"go/token"
	"regexp"
	"strconv"
	"testing"
)

// unquotedArgument matches a senkei command that takes an argument from a format's verb.
var unquotedArgument = regexp.MustCompile(
	`senkei (run|replay|shrink|check|view|sim|heal|lab|play|system|hunt|verify|convert|campaign|matrix|maelstrom)` +
		`( [\w./=-]+){0,3}[ /=]%`)

func TestPrintedCommandsComeFromOneBuilder(t *testing.T) {
	for _, s := range sources(t) {
		for n := range ast.Preorder(s.file) {
			if text := formatOf(n); unquotedArgument.MatchString(text) {
				t.Errorf("%s assembles a command in %q; use package cmdline, which quotes it", s.path, text)
			}
		}
	}
}

// formatOf returns the text of a string literal or of a concatenation, with "%s" for each operand that is no literal.
func formatOf(n ast.Node) string {
	switch n := n.(type) {
	case *ast.BasicLit:
		text, _ := strconv.Unquote(n.Value) // a number has no text
		return text
	case *ast.BinaryExpr:
		if n.Op == token.ADD {
			return formatOf(n.X) + formatOf(n.Y)
		}
	}
	return "%s"
}
