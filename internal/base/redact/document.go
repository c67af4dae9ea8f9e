package redact

import (
	"regexp"
	"strings"

	"github.com/goccy/go-yaml/ast"

	"senkei/internal/base/yamlread"
)

// This file finds the settings in a YAML or JSON document, where a value may be far from its name.

// mayBeDocument reports whether text has brackets or several lines. A single line with a colon is more often a command.
func mayBeDocument(text string) bool {
	text = strings.TrimSpace(text)
	return strings.HasPrefix(text, "{") || strings.HasPrefix(text, "[") || strings.Contains(text, "\n")
}

// scanDocument returns the settings in text, or nil if that is neither YAML nor JSON.
func scanDocument(text string) []Setting {
	file, err := yamlread.Parse(text, yamlread.Limits{})
	if err != nil {
		return nil
	}

	w := documentWalker{anchors: map[string]string{}}
	for _, document := range file.Docs {
		w.walk("", document.Body)
	}
	return w.found
}

// A documentWalker collects the scalars of a document under the names that apply to them.
type documentWalker struct {
	anchors map[string]string // the text of each anchored scalar so far
	found   []Setting
}

// walk searches n, which is a value of the given name.
func (w *documentWalker) walk(name string, n ast.Node) {
	switch n := n.(type) {
	case *ast.AnchorNode:
		w.anchors[n.Name.GetToken().Value] = w.text(n.Value)
		w.walk(name, n.Value)
	case *ast.TagNode:
		w.walk(name, n.Value)
	case *ast.SequenceNode:
		w.walkList(name, n.Values)
	case *ast.MappingNode:
		w.walkMapping(name, n.Values)
	default:
		if classify(name) != harmlessName {
			w.found = append(w.found, Setting{name, w.text(n)})
		}
	}
}

// secretLabel matches an item of the list "secrets" that only names a secret, as in a compose file.
var secretLabel = regexp.MustCompile(`^[a-z_-]+$`)

// walkList searches the items of a list. They share its name, unless they follow a flag.
func (w *documentWalker) walkList(name string, items []ast.Node) {
	previous := ""
	for _, item := range items {
		text := w.text(item)
		switch {
		case strings.HasPrefix(previous, "--") && isSettingName(previous) && !strings.HasPrefix(text, "--"):
			w.walk(previous, item)
		case name != "secrets" || !secretLabel.MatchString(text):
			w.walk(name, item)
		}
		previous = text
	}
}

// walkMapping searches the entries of a mapping, which may itself be a setting: {name: DB_PASSWORD, value: sesame}.
func (w *documentWalker) walkMapping(name string, entries []*ast.MappingValueNode) {
	for _, entry := range entries {
		key, value := w.text(entry.Key), w.text(entry.Value)
		isLabel := strings.EqualFold(key, "name") || strings.EqualFold(key, "key")
		if isLabel && isSettingName(value) && classify(value) == credentialName {
			w.found = append(w.found, Setting{value, w.valueEntry(entries)})
		}
		w.walk(memberName(name, key), entry.Value)
	}
}

// valueEntry returns the text of the entry "value", or "" if there is none.
func (w *documentWalker) valueEntry(entries []*ast.MappingValueNode) string {
	for _, entry := range entries {
		if strings.EqualFold(w.text(entry.Key), "value") {
			return w.text(entry.Value)
		}
	}
	return ""
}

// text returns the text of a scalar, or "" for any other node.
func (w *documentWalker) text(n ast.Node) string {
	switch n := n.(type) {
	case *ast.StringNode:
		return n.Value
	case *ast.LiteralNode:
		return strings.TrimSpace(n.Value.Value)
	case *ast.IntegerNode, *ast.FloatNode:
		return n.GetToken().Value
	case *ast.AliasNode:
		return w.anchors[n.Value.GetToken().Value]
	}
	return ""
}
