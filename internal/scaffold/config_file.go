package scaffold

import (
	"cmp"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"senkei/internal/base/checkout"
	"senkei/internal/base/redact"
	"senkei/internal/base/textfmt"
	"senkei/internal/scaffold/gosource"
)

// This file finds the configuration file that a server reads, and copies the repository's example of it into the draft.

// A configFile is a server's configuration file. The zero value stands for none.
type configFile struct {
	name    string // its path in a node's data folder
	setting int    // the index of the setting that takes its path, or -1

	examples []string // paths from the module's folder: of one file, or of one for each node
	texts    []string // their contents; nil if they must not be copied
}

// The most bytes in an example that is copied, and the most folders between it and the module's.
const exampleSizeMax, exampleDepthMax = 8 << 10, 3

var usualConfigNames = []string{"config.json", "config.yaml", "config.yml", "config.toml"}

var (
	configSettingName = regexp.MustCompile(`(?i)(conf|config|configuration|cfg)[-_.]?(file|path)?$`)
	saysConfigFile    = regexp.MustCompile(`(?i)\bconfig\w* (file|path)`)
	// configPath matches the usual names of configuration files. Another name may be that of the server's data.
	configPath = regexp.MustCompile(`(?i)(conf|cfg|setting|cluster|topology|peer|node|server|host|member|replica)[\w./-]*` +
		`\.(json|ya?ml|toml|ini|txt|properties)$|\.(conf|cfg|config)$`)
	// exampleMark matches what tells an example's name from the real one, such as the 1 in "server1.yml".
	exampleMark = regexp.MustCompile(`[-_.]?(example|sample|\d+)[-_]?`)
)

// findConfigFile returns the server's configuration file, if the repository has an example of it.
func (p *startPlan) findConfigFile() configFile {
	root := cmp.Or(p.root, p.program.Dir)
	var files []string
	walkSource(os.DirFS(root), exampleDepthMax, func(name string) { files = append(files, name) })

	for i, setting := range p.settings {
		isKnown := slices.ContainsFunc(p.known, func(k knownSetting) bool { return k.index == i })
		if isKnown || !takesConfigFile(setting) {
			continue
		}
		for _, name := range slices.Concat([]string{setting.Default}, p.examples(setting), usualConfigNames) {
			if examples := examplesOf(name, files); examples != nil {
				base := exampleMark.ReplaceAllString(path.Base(examples[0]), "")
				return configFile{name: base, setting: i, examples: examples, texts: readExamples(root, examples)}
			}
		}
	}

	// A node starts in its data folder, so it finds a file there under a relative path.
	for _, name := range p.program.FileNames {
		if examples := examplesOf(name, files); examples != nil && configPath.MatchString(name) && filepath.IsLocal(name) {
			return configFile{name: path.Clean(name), setting: -1, examples: examples, texts: readExamples(root, examples)}
		}
	}
	return configFile{setting: -1}
}

func takesConfigFile(s gosource.Setting) bool {
	return s.Type == gosource.Text &&
		(configSettingName.MatchString(s.Name) || saysConfigFile.MatchString(s.Usage) || configPath.MatchString(s.Default))
}

// walkSource calls f for each regular file that lies within depth folders, in lexical order. It follows no links.
func walkSource(root fs.FS, depth int, f func(name string)) {
	_ = fs.WalkDir(root, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil || name == ".":
		case entry.IsDir() && (gosource.IsIgnoredFolder(entry.Name()) || strings.Count(name, "/") >= depth):
			return fs.SkipDir
		case entry.Type().IsRegular():
			f(name)
		}
		return nil
	})
}

var plainPath = regexp.MustCompile(`^\w[\w./-]*$`)

// examplesOf returns the examples among files for the file with the given path: the best one, or a numbered series.
func examplesOf(name string, files []string) []string {
	unmarked := func(file string) string { return exampleMark.ReplaceAllString(path.Base(file), "") }
	files = slices.DeleteFunc(slices.Clone(files), func(file string) bool {
		return !plainPath.MatchString(file) || unmarked(file) != unmarked(name) || !fileExtension.MatchString(unmarked(file))
	})
	if len(files) == 0 {
		return nil
	}

	best := files[0]
	if i := slices.IndexFunc(files, func(file string) bool { return path.Base(file) == path.Base(name) }); i >= 0 {
		best = files[i]
	}
	if slices.Contains(files, path.Clean(name)) {
		best = path.Clean(name)
	}

	series := slices.DeleteFunc(files, func(file string) bool {
		return anyDigit.ReplaceAllString(file, "#") != anyDigit.ReplaceAllString(best, "#")
	})
	if len(series) < defaultNodes || len(series) > nodesMax {
		return []string{best}
	}
	return series
}

// readExamples returns the contents of the files, or nil unless all are short texts without secrets, which other
// users may read.
func readExamples(root string, names []string) (texts []string) {
	for _, name := range names {
		file := filepath.Join(root, name)
		if checkout.IsPrivate(file, root) {
			return nil
		}
		if info, err := os.Stat(file); err != nil || info.Size() > exampleSizeMax {
			return nil
		}

		content, err := os.ReadFile(file)
		text := strings.ReplaceAll(string(content), "\r\n", "\n")

		visible := strings.NewReplacer("\n", "", "\t", "").Replace(text)
		if err != nil || textfmt.Escape(visible) != visible || mayHoldSecret(text) {
			return nil
		}
		texts = append(texts, text)
	}
	return texts
}

var (
	// ambiguousWord matches the words that often name something other than a secret.
	ambiguousWord = regexp.MustCompile(`(?i)key|salt|\bpw\b`)
	// secretShape matches a PEM block, a password in a URL, and a long random text.
	secretShape = regexp.MustCompile(`-----BEGIN|:[^\s:@/"']+@|[A-Za-z0-9+/]{32}`)
	// harmlessWord matches a field whose value is empty, and the store's description of itself.
	harmlessWord = regexp.MustCompile(`(?im)[\w-]+["']?[ \t]*[:=][ \t]*(""|''|null|false)[ \t]*([,}]|$)|key[-/ ]value`)
)

// mayHoldSecret reports whether a configuration file may hold a key or a password. In doubt, it does.
func mayHoldSecret(text string) bool {
	words := harmlessWord.ReplaceAllString(text, "")
	return secretShape.MatchString(text) || redact.MentionsCredential(words) || ambiguousWord.MatchString(words)
}

// lines returns the file's entry under "files" as lines of YAML, or nil if it has no text.
func (c configFile) lines(hasFixedPorts bool) []string {
	if c.texts == nil {
		return nil
	}

	text := literalTemplate(c.texts[0])
	if len(c.texts) > 1 {
		text = ""
		for i, own := range c.texts {
			text += fmt.Sprintf("{{if eq .Number %d -}}\n%s{{end -}}\n", i+1, literalTemplate(own))
		}
	}

	header := "|"
	if !strings.HasSuffix(text, "\n") {
		header = "|-"
	}
	advice := `Put in the addresses from the ports above, and any ID of the node itself: see "senkei help go-client".`
	if hasFixedPorts {
		advice = "Its ports must be those above, and any ID of the node itself must be a template, such as {{.Number}}."
	}
	lines := []string{
		"# EDIT: copied from " + textfmt.Enumerate(c.examples) + ".",
		"# " + advice,
		settingValue{template: c.name}.line("") + ": " + header,
	}
	for line := range strings.Lines(text) {
		lines = append(lines, "  "+strings.TrimSuffix(line, "\n"))
	}
	return lines
}

// literalTemplate returns a template that yields text. It does not begin with white space, which YAML would take for
// indentation.
func literalTemplate(text string) string {
	text = strings.ReplaceAll(text, "{{", `{{"{{"}}`)
	if strings.HasSuffix(text, "{") { // an action may follow
		text = strings.TrimSuffix(text, "{") + `{{"{"}}`
	}
	if text == "" || strings.TrimLeft(text, " \t\n") != text {
		text = `{{""}}` + text
	}
	return text
}
