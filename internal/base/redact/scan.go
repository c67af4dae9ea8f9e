package redact

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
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
	bareValue = regexp.MustCompile(`^(?:` + authScheme + `)?[^\s"'&;,<>(){}\[\]\\` + "`" + `]+`)
	// reference matches a value that only stands for another, as $TOKEN, ${TOKEN:-}, $(cat token) and %s do.
	reference = regexp.MustCompile(`^(?:` + authScheme + `)?(?:\$\w*$|\$[{(]|%[a-z]$|\{\w*\}$|[|>][-+]?$)`)
	// userInfo matches the password in a URL, in a data source name of MySQL, and in the flag --user of curl and etcdctl.
	userInfo = regexp.MustCompile(`://[^\s:/@]*:([^\s/]+)@|\w:([^\s/]+)@(?:tcp|unix)\(|(?:^|\s)(?:-u|--user)[ =]["']?[A-Za-z][\w.-]*:([^\s"']+)`)
	// identifiedBy is how MySQL names a password.
	identifiedBy = regexp.MustCompile(`(?i)\bidentified by\b`)
)

const authScheme = `(?i:basic|bearer|token|apikey) +`

// sourceExtensions are those of the languages in which a word without quotes is never a string.
var sourceExtensions = []string{
	".c", ".cjs", ".cpp", ".cs", ".ex", ".exs", ".go", ".java", ".js", ".kt", ".lua", ".mjs", ".php", ".pl", ".proto", ".py",
	".rb", ".rs", ".ts",
}

// Scan returns the settings in a URL, a body or a command whose names may be those of credentials. [IsCredential] decides.
func Scan(text string) []Setting { return scan(text, commandSyntax) }

// ScanFile is like [Scan], for the content of the named file.
func ScanFile(name, content string) []Setting {
	firstLine, _, _ := strings.Cut(content, "\n")
	isScript := strings.HasPrefix(firstLine, "#!")

	switch extension := filepath.Ext(name); {
	case slices.Contains(sourceExtensions, extension):
		return scan(content, sourceSyntax)
	case extension == ".sh", isScript && strings.Contains(firstLine, "sh"):
		return scan(content, commandSyntax)
	case isScript:
		return scan(content, sourceSyntax)
	case IsCredentialFile(name) && !strings.ContainsAny(strings.TrimSpace(content), " \n"):
		return []Setting{{"secret", strings.TrimSpace(content)}}
	}
	return scan(content, configSyntax)
}

// fileBytesMax is the size of the largest file that is taken for a configuration or a script.
const fileBytesMax = 1 << 20

// ScanPath is [ScanFile] for the file at path, which the named setting gives. It returns nil unless that is a text file
// which can be read.
func ScanPath(setting, path string) []Setting {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() || info.Size() == 0 || info.Size() > fileBytesMax {
		return nil
	}
	content, err := os.ReadFile(path)
	if err != nil || slices.Contains(content, 0) {
		return nil
	}

	if IsCredentialFile(setting) {
		path = setting
	}
	return ScanFile(path, string(content))
}

// ScanArgs is like [Scan], for the words of a command. A value may follow its flag in the next word.
func ScanArgs(args []string) (found []Setting) {
	for i, arg := range args {
		name, value, hasValue := strings.Cut(arg, "=")
		isName := settingName.FindString(name) == name
		switch {
		case isName && hasValue && classify(name) != harmlessName:
			found = append(found, Setting{name, value})
		case isName && !hasValue && i+1 < len(args) && !strings.HasPrefix(args[i+1], "--"):
			found = append(found, Setting{name, args[i+1]})
			found = append(found, scanUserInfo(name+" "+args[i+1])...)
		default:
			found = append(found, Scan(arg)...)
		}
	}
	return slices.DeleteFunc(found, func(s Setting) bool { return reference.MatchString(s.Value) })
}

func scan(text string, s syntax) (found []Setting) {
	for line := range strings.Lines(identifiedBy.ReplaceAllString(text, "password")) {
		line = strings.TrimPrefix(strings.Trim(line, " \t\r\n\ufeff"), "export ")
		for _, at := range settingName.FindAllStringIndex(line, -1) {
			name := line[at[0]:at[1]]
			if classify(name) == harmlessName {
				continue
			}
			beginsLine := strings.Trim(line[:at[0]], "-#; \t") == ""
			found = append(found, Setting{name, valueAfter(name, line[at[1]:], beginsLine, s)})
		}
		found = append(found, scanUserInfo(line)...)
	}
	return slices.DeleteFunc(found, func(s Setting) bool { return s.Value == "" || reference.MatchString(s.Value) })
}

// valueAfter returns the value that rest, the remainder of a line, gives to name. It returns "" if there is none.
func valueAfter(name, rest string, beginsLine bool, s syntax) string {
	between := separator.FindStringSubmatch(rest)
	if between == nil || between[1] == "==" {
		return ""
	}
	rest = rest[len(between[0]):]
	if quoted := quotedValue.FindStringSubmatch(rest); quoted != nil {
		return unescapeQuotes.Replace(quoted[1]) + strings.ReplaceAll(quoted[2], "''", "'") + quoted[3]
	}

	// Prose also has words after "password". So a mere space separates only a flag, or a directive with one argument.
	word := bareValue.FindString(rest)
	isDirective := beginsLine && !strings.ContainsAny(rest, " \t")
	switch {
	case between[1] == "" && !isDirective && !strings.HasPrefix(name, "-"):
		return ""
	case reference.MatchString(rest):
		return ""
	case s == sourceSyntax && !isWithinString(rest, word):
		return ""
	case s == configSyntax && beginsLine:
		value, _, _ := strings.Cut(rest, " #")
		return strings.TrimRight(value, " \t,;{[")
	}
	return word
}

var unescapeQuotes = strings.NewReplacer(`\"`, `"`, `\\`, `\`)

// isWithinString reports whether word, with which the rest of a line of source code begins, is part of a string literal
// such as "/kv?token=abc123". An odd number of quotes then follows it.
func isWithinString(rest, word string) bool {
	return strings.Count(rest, `"`)%2+strings.Count(rest, "'")%2 > 0 && LooksGenerated(word)
}

func scanUserInfo(text string) (found []Setting) {
	for _, m := range userInfo.FindAllStringSubmatch(text, -1) {
		found = append(found, Setting{"password", m[1] + m[2] + m[3]})
	}
	return found
}
