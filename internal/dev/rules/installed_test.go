package rules

import (
	"go/ast"
	"io/fs"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei"
)

// checkoutFile matches a path that exists only in a checkout.
var checkoutFile = regexp.MustCompile(`(^|[\s("` + "`" + `])(docs|examples)/\w`)

// shownTexts returns the texts that an installed Senkei may show, by file: string literals, drafts and descriptions.
func shownTexts(t *testing.T) map[string][]string {
	texts := map[string][]string{}
	for _, s := range sources(t) {
		if strings.HasPrefix(s.dir, "internal/dev/") {
			continue
		}
		for n := range ast.Preorder(s.file) {
			if literal, ok := n.(*ast.BasicLit); ok {
				texts[s.path] = append(texts[s.path], formatOf(literal))
			}
		}
	}
	for _, pattern := range []string{"internal/scaffold/*.tmpl", "harness/systems/declared/known/*.yaml"} {
		paths, _ := fs.Glob(senkei.Source, pattern)
		require.NotEmpty(t, paths, pattern)
		for _, path := range paths {
			text, err := senkei.Source.ReadFile(path)
			require.NoError(t, err)
			texts[path] = []string{string(text)}
		}
	}
	return texts
}

func TestMessagesNameNoFileOfTheCheckout(t *testing.T) {
	for path, texts := range shownTexts(t) {
		for _, text := range texts {
			if checkoutFile.MatchString(text) {
				t.Errorf("%s names a file of the checkout in %q; write `senkei help PAGE`", path, text)
			}
		}
	}
}
