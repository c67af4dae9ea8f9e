package description

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/goccy/go-yaml/ast"

	"senkei/internal/base/redact"
)

// This file finds the credentials that a description gives to its store: in its own text, in the variables that it uses
// as credentials, and in the files that it names. It works on the tree before that is decoded, while the templates still
// show which variables they use.

// fieldsWithoutCredentials hold paths, patterns and names, whatever their entries are called.
var fieldsWithoutCredentials = []string{"about", "allow", "answers", "fail", "ports", "promise", "stream", "tls"}

// A credentialFinder adds the credentials of one description to its secrets.
type credentialFinder struct {
	secrets  *secrets
	vars     variables
	defaults variables
	folder   string
	isKnown  bool     // the tree is of a known store, whose own credentials are public
	actions  []string // the templates' actions, each of which a placeholder replaces while a text is scanned
	named    []string // the paths below folder that the description names
}

var (
	// actionPlaceholder matches the word that stands for an action. No syntax gives a meaning to its private-use characters.
	actionPlaceholder = regexp.MustCompile("\ue000\\d+\ue001")
	controlAction     = regexp.MustCompile(`^\{\{-?\s*(if|else|end|range|with)\b`)
	folderAction      = regexp.MustCompile(`^\{\{-?\s*\.Folder\s*-?\}\}$`)
	// namedFile matches a word that may be the path of a file, and the name of the setting in front of it.
	namedFile     = regexp.MustCompile(`(?:([\w-]+)[=: ]+["']?)?([^\s"'=,;:]*[./][^\s"'=,;:]*)`)
	stringOperand = regexp.MustCompile(quotedText)
)

// findCredentials adds the credentials in the trees of d and of its base, which may be nil. defaults holds the values that
// d's own text gives to its variables.
func (d *Description) findCredentials(body, baseBody ast.Node, vars, defaults variables) {
	f := credentialFinder{secrets: &d.secrets, vars: vars, defaults: defaults, folder: d.folder, isKnown: d.isKnown}
	f.walk("", body)
	f.searchUsedFiles()

	f.isKnown = true
	f.walk("", baseBody)
}

// findCredentialsInComments adds the credentials that the text of a description has only in its comments. Most words
// after "token:" are prose there.
func (s *secrets) findCredentialsInComments(text string) {
	isProse := func(setting redact.Setting) bool { return !redact.LooksGenerated(setting.Value) }
	for line := range strings.Lines(text) {
		_, comment, _ := strings.Cut(" "+line, " #")
		s.values.Add(slices.DeleteFunc(redact.Scan(comment), isProse)...)
	}
}

// walk searches n, which is the value of the named field.
func (f *credentialFinder) walk(field string, n ast.Node) {
	if list, isList := n.(*ast.SequenceNode); isList {
		var words []string
		for _, item := range list.Values {
			if text, err := scalarText(item); err == nil {
				words = append(words, f.hideActions(text))
			} else {
				f.walk(field, item)
			}
		}
		f.add(redact.ScanArgs(words))
		f.searchFiles(strings.Join(words, " "))
		return
	}

	for _, row := range rowsOf(n) {
		name, _ := scalarText(row.Key)
		text, err := scalarText(row.Value)
		switch {
		case slices.Contains(fieldsWithoutCredentials, name):
		case err != nil:
			f.walk(name, row.Value)
		case strings.HasPrefix(text, secretPrefix), f.isKnown && !strings.Contains(text, ".Vars."):
		case field == "files":
			f.add(redact.ScanFile(name, f.hideActions(text)))
		default:
			text = f.hideActions(text)
			f.add([]redact.Setting{{Name: name, Value: text}})
			f.add(redact.Scan(text))
			f.searchFiles(name + "=" + text)
		}
	}
}

// hideActions replaces the actions in a template by placeholders, so that each counts as a part of one word.
func (f *credentialFinder) hideActions(text string) string {
	return templateAction.ReplaceAllStringFunc(text, func(action string) string {
		switch {
		case controlAction.MatchString(action):
			return ""
		case folderAction.MatchString(action):
			return "."
		}
		f.actions = append(f.actions, action)
		return fmt.Sprintf("\ue000%d\ue001", len(f.actions)-1)
	})
}

// actionOf returns the action that a placeholder replaces, or "" if the description itself has these characters.
func (f *credentialFinder) actionOf(placeholder string) string {
	i, _ := strconv.Atoi(strings.Trim(placeholder, "\ue000\ue001"))
	if i >= len(f.actions) {
		return ""
	}
	return f.actions[i]
}

// add adds the credentials among settings whose values may have placeholders.
func (f *credentialFinder) add(settings []redact.Setting) {
	for _, setting := range settings {
		literals := actionPlaceholder.Split(setting.Value, -1)
		for _, placeholder := range actionPlaceholder.FindAllString(setting.Value, -1) {
			action := f.actionOf(placeholder)
			for _, use := range variableUse.FindAllStringSubmatch(action, -1) {
				f.secrets.addFromVariable(use[1], redact.Setting{Name: setting.Name, Value: f.vars[use[1]]})
				if written := f.defaults[use[1]]; !strings.HasPrefix(written, secretPrefix) { // the run quotes it, even if unused
					f.secrets.values.Add(redact.Setting{Name: setting.Name, Value: written})
				}
			}
			for _, operand := range stringOperand.FindAllString(action, -1) {
				text, _ := strconv.Unquote(operand)
				_, password, _ := strings.Cut(text, ":") // as in {{base64 "user:password"}}
				literals = append(literals, text, password)
			}
		}

		// The text around an action is usually structure, such as "Bearer ".
		for _, literal := range literals {
			if !f.isKnown && (len(literals) == 1 || redact.LooksGenerated(literal)) {
				f.secrets.values.Add(redact.Setting{Name: setting.Name, Value: literal})
			}
		}
	}
}

// searchFiles adds the credentials in the files that text names, also through a variable.
func (f *credentialFinder) searchFiles(text string) {
	if f.isKnown {
		return
	}
	text = actionPlaceholder.ReplaceAllStringFunc(text, func(placeholder string) string {
		if use := variableUse.FindStringSubmatch(f.actionOf(placeholder)); use != nil {
			return f.vars[use[1]]
		}
		return placeholder
	})

	for _, m := range namedFile.FindAllStringSubmatch(text, -1) {
		setting, path := m[1], m[2]
		if !filepath.IsAbs(path) {
			path = filepath.Join(f.folder, path)
		}
		f.searchPath(setting, path)
	}
}

// hasCommands reports whether d runs programs or commands on this machine. Unlike nodes, they inherit its environment.
func (d *Description) hasCommands() bool {
	isCommand := func(q RequestTemplate) bool { return len(q.Command) > 0 }
	return len(d.userPrograms())+len(d.Faults)+len(d.Logs.Read) > 0 || containsValue(reflect.ValueOf(d), isCommand)
}

// addInheritedCredentials adds the credentials in this process's environment. Most are unrelated to the store, so it skips
// numbers, which the store's own numbers could equal.
func (s *secrets) addInheritedCredentials() {
	for _, variable := range slices.Sorted(slices.Values(os.Environ())) {
		name, value, _ := strings.Cut(variable, "=")
		if strings.ContainsFunc(value, unicode.IsLetter) {
			s.values.Add(redact.Setting{Name: name, Value: value})
		}
	}
}
