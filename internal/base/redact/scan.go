package redact

import (
	"regexp"
	"slices"
	"strings"

	"senkei/internal/base/textfile"
)

// This file finds the settings in a text whose syntax is not known, such as a URL, a request's body, a command or a
// configuration file. All of them write a name, a separator and a value.

// A Setting is a value with the name under which it was given.
type Setting struct{ Name, Value string }

// syntax says how far a value without quotes reaches.
type syntax int

const (
	commandSyntax syntax = iota // to the end of its word
	configSyntax                // to the end of its line, if its name begins the line
	sourceSyntax                // it is an expression, and no value
)

var (
	settingName = regexp.MustCompile(`-{0,2}[A-Za-z_][\w.-]*`)
	// separator matches what stands between a name and its value, as in a=b, "a": b, a => b, a b and <a>b.
	separator = regexp.MustCompile(`^(?:\\?["']\]?)?[ \t]*(:=|=>|==?|:|>)[ \t]*|^[ \t]+`)
	// quotedValue matches a string literal, which may itself stand in one.
	quotedValue = regexp.MustCompile(`^(?:"((?:[^"\\\n]|\\.)*)"|'((?:[^'\n]|'')*)'|\\"([^"\n]*)\\")`)
	// bareValue matches a word of a command or a query. An Authorization header has its scheme in front.
	bareValue = regexp.MustCompile(`^(?:` + authScheme + `)?` + bareWord)
	// bareList matches such words with commas between them.
	bareList = regexp.MustCompile(`^` + bareWord + `(?:,` + bareWord + `)*`)
	// inlineCollection matches a mapping or a list that fills the rest of a line.
	inlineCollection = regexp.MustCompile(`^(?:\{.*[:=] .*\}|\[.*,.*\]|\{\}|\[\]),?(?:\s+#.*)?$`)
	// reference matches a value that only stands for another, as $TOKEN, ${TOKEN:-}, $(cat token) and %s do.
	reference = regexp.MustCompile(`^(?:` + authScheme + `)?(?:\$\w*$|\$[{(]|%[a-z]$|\{\w*\}$|[|>][-+]?$)`)
	// environmentReference matches the references that configuration files usually have. There, $ecret is a password.
	environmentReference = regexp.MustCompile(`^(?:` + authScheme + `)?(?:\$[A-Z0-9_]*$|\$[{(]|[|>][-+]?$)`)
	// valueOnNextLine matches the end of a JSON name whose string follows after a line break.
	valueOnNextLine = regexp.MustCompile(`":\s*\[?\s*\n\s*"`)
	// listOverLines matches a list that has its strings on lines of their own.
	listOverLines = regexp.MustCompile(`\[\s*\n(?:\s*(?:` + stringLiteral + `),?(?:[ \t]*#.*)?)+`)
	// stringOrComment matches the parts of such a list.
	stringOrComment = regexp.MustCompile(stringLiteral + `|#.*`)
	// identifiedBy is how MySQL names a password.
	identifiedBy = regexp.MustCompile(`(?i)\bidentified by\b`)
)

// unnamedPasswords match the passwords that are known by their place, and not by a name.
var unnamedPasswords = []*regexp.Regexp{
	regexp.MustCompile(`://[^\s:/@]*:([^\s/,]+|\d*[A-Za-z+][\w+/=]*)@`),            // in a URL; only base64 has slashes, which else follow a port
	regexp.MustCompile(`\w:([^\s/]+)@(?:tcp|unix)\(`),                              // in a data source name of MySQL
	regexp.MustCompile(`(?:^|\s)(?:-u|--user)[ =]["']?[A-Za-z][\w.-]*:([^\s"']+)`), // for curl and etcdctl
	regexp.MustCompile(`\b(?:mysql|mariadb)[\w-]* (?:.* )?-p["']?([^\s"']+)`),
	regexp.MustCompile(`\bredis-cli (?:.* )?-a ["']?([^\s"']+)`),
	regexp.MustCompile(`(?i)^(?:acl set)?user \S+ (?:.* )?>(\S+)`), // in Redis' access control lists
	regexp.MustCompile(`\betcdctl (?:.* )?user add ["']?[\w.-]+:([^\s"']+)`),
	regexp.MustCompile(`^(?:(?:machine \S+\s+|default\s+)?login|machine) \S+\s+password\s+"?([^\s"]+)`), // in a .netrc
}

const (
	authScheme = `(?i:basic|bearer|token|apikey) +`
	bareWord   = `[^\s"'&;,<>(){}\[\]\\` + "`" + `]+`
)

// Scan returns the settings in a URL, a body or a command whose names may be those of credentials. [IsCredential] decides.
func Scan(text string) []Setting { return scan(text, commandSyntax) }

// ScanArgs is like [Scan], for the words of a command. A value may follow its flag in the next word.
func ScanArgs(args []string) []Setting {
	found := append(scanWords(args), scanUnnamed(strings.Join(args, " "))...)

	// The script of a shell may begin like a single setting, as "TOKEN=abc exec store" does.
	if i := slices.Index(args, "-c"); i >= 0 && i+1 < len(args) {
		found = append(found, Scan(args[i+1])...)
	}
	return commandSyntax.literals(found)
}

// scanWords returns the settings that single words give, or a name and the word after it.
func scanWords(args []string) (found []Setting) {
	for i, arg := range args {
		name, value, hasValue := strings.Cut(arg, "=")
		isName := isSettingName(name)
		switch {
		case isName && hasValue && classify(name) != harmlessName:
			found = append(found, Setting{name, value})
		case isName && !hasValue && i+1 < len(args) && !strings.HasPrefix(args[i+1], "--"):
			found = append(found, Setting{name, args[i+1]})
		default:
			found = append(found, Scan(arg)...)
		}
	}
	return found
}

func isSettingName(word string) bool { return settingName.FindString(word) == word }

func scan(text string, s syntax) []Setting {
	text = string(textfile.Decode([]byte(text)))

	found := slices.Concat(scanLines(text, s), scanIdioms(fileIdioms(), text))
	if s == configSyntax {
		found = append(found, scanTables(text)...)
	} else {
		found = append(found, slices.DeleteFunc(scanIdioms(programIdioms(), text), isDefaultOfData)...)
	}
	if s == configSyntax || s == commandSyntax && mayBeDocument(text) {
		found = append(found, scanDocument(text)...)
	}
	return withoutRowKeys(s.literals(found))
}

// rowKeysMin is the number of distinct values with the mere name "key" from which they are taken for a store's data.
const rowKeysMin = 32

// withoutRowKeys drops the settings named "key" if they are the keys of many rows, as in a file of fixtures.
func withoutRowKeys(settings []Setting) []Setting {
	isKey := func(s Setting) bool { return strings.EqualFold(s.Name, "key") }
	keys := map[string]bool{}
	for _, setting := range settings {
		if isKey(setting) {
			keys[setting.Value] = true
		}
	}

	if len(keys) < rowKeysMin {
		return settings
	}
	return slices.DeleteFunc(settings, isKey)
}

// scanLines returns the settings whose value directly follows their name.
func scanLines(text string, s syntax) (found []Setting) {
	text = identifiedBy.ReplaceAllString(text, "password")
	text = valueOnNextLine.ReplaceAllString(text, `": "`)
	text = listOverLines.ReplaceAllStringFunc(text, joinList)
	for line := range strings.Lines(text) {
		line = strings.TrimPrefix(strings.Trim(line, " \t\r\n"), "export ")
		for _, at := range settingName.FindAllStringIndex(line, -1) {
			name := line[at[0]:at[1]]
			if classify(name) == harmlessName {
				continue
			}
			for _, value := range valuesAfter(line[:at[0]], name, line[at[1]:], s) {
				found = append(found, Setting{name, value})
			}
		}
		found = append(found, scanUnnamed(line)...)
		found = append(found, scanDefaults(line)...)
	}
	return found
}

// joinList puts a match of listOverLines on one line, without its comments.
func joinList(list string) string {
	isComment := func(item string) bool { return strings.HasPrefix(item, "#") }
	items := slices.DeleteFunc(stringOrComment.FindAllString(list, -1), isComment)
	return "[" + strings.Join(items, ", ")
}

// literals returns the settings whose values are written out. A reference to a variable counts as its default, if any.
func (s syntax) literals(settings []Setting) (found []Setting) {
	for _, setting := range settings {
		if variable, ok := leadingDefault(setting.Value); ok {
			setting.Value = variable.Value
		}
		if setting.Value != "" && !s.isReference(setting.Value) {
			found = append(found, setting)
		}
	}
	return found
}

func (s syntax) isReference(value string) bool {
	if s == configSyntax {
		return environmentReference.MatchString(value)
	}
	return reference.MatchString(value)
}

// valuesAfter returns the value, or the list of values, that rest gives to name. The line consists of before, name
// and rest.
func valuesAfter(before, name, rest string, s syntax) []string {
	between := separator.FindStringSubmatch(rest)
	if between == nil || !assigns(before, between[0], between[1]) {
		return nil
	}
	rest = rest[len(between[0]):]
	if values := leadingStrings(rest); values != nil {
		return values
	}
	if variable, ok := leadingDefault(rest); ok {
		return []string{variable.Value}
	}

	// Prose also has words after "password". So a mere space separates only a flag, or a directive with one argument.
	word := bareValue.FindString(rest)
	beginsLine := strings.TrimRight(before, "-#; \t") == ""
	isDirective := beginsLine && !strings.ContainsAny(rest, " \t")
	switch {
	case between[1] == "" && !isDirective && !strings.HasPrefix(name, "-"):
		return nil
	case s.isReference(rest), s == sourceSyntax && !isWithinString(rest, word):
		return nil
	case s == configSyntax && beginsLine:
		if inlineCollection.MatchString(rest) {
			return nil
		}
		value, _, _ := strings.Cut(rest, " #")
		return []string{strings.TrimRight(value, " \t,;{[")}
	case endsIn(name, collectionWords...):
		return []string{bareList.FindString(rest)}
	}
	return []string{word}
}

// assigns reports whether the separator after a name gives it a value. before is the line up to the name, and operator
// is the separator without its quotes and spaces.
func assigns(before, separator, operator string) bool {
	switch {
	case operator == "==", strings.HasSuffix(before, "${"):
		return false
	case strings.HasSuffix(before, "$"): // a shell uses the variable, whereas PHP and Perl may set it
		return operator == "="
	case operator == ">": // the end of a tag, or a redirection
		return strings.Contains(before, "<") && !strings.Contains(separator, " >")
	}
	return true
}

// leadingStrings returns the content of the string literal, or of the list of such literals, with which text begins.
func leadingStrings(text string) (values []string) {
	text, isList := strings.CutPrefix(text, "[")
	for isList || len(values) == 0 {
		text = strings.TrimLeft(text, ", ")
		quoted := quotedValue.FindStringSubmatch(text)
		if quoted == nil {
			break
		}
		values = append(values, unescapeQuotes.Replace(quoted[1])+strings.ReplaceAll(quoted[2], "''", "'")+quoted[3])
		text = text[len(quoted[0]):]
	}
	return values
}

var unescapeQuotes = strings.NewReplacer(`\"`, `"`, `\\`, `\`)

// isWithinString reports whether word, with which the rest of a line of source code begins, is part of a string literal
// such as "/kv?token=abc123". An odd number of quotes then follows it.
func isWithinString(rest, word string) bool {
	return strings.Count(rest, `"`)%2+strings.Count(rest, "'")%2 > 0 && LooksGenerated(word)
}

func scanUnnamed(text string) (found []Setting) {
	for _, pattern := range unnamedPasswords {
		for _, m := range pattern.FindAllStringSubmatch(text, -1) {
			found = append(found, Setting{"password", m[1]})
		}
	}
	return found
}
