package scaffold

import (
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"senkei/internal/base/textfmt"
	"senkei/internal/run/usage"
	"senkei/internal/scaffold/gosource"
)

// This file tells the user what to do about Go source that Senkei cannot build from the description's folder.

// sourceDepthMax is the most folders between a description and the Go source that is looked for.
const sourceDepthMax = 3

// checkNoGoServer returns an error if folder, which is in no module, evidently holds a store in Go. A draft for another
// language would only be in the way. shown is the folder as the user has named it.
func checkNoGoServer(folder, shown string) error {
	var modules, packages []string
	walkSource(os.DirFS(folder), sourceDepthMax, func(name string) {
		if path.Base(name) == "go.mod" {
			modules = append(modules, path.Dir(name))
		} else if path.Ext(name) == ".go" && !slices.Contains(packages, path.Dir(name)) {
			packages = append(packages, path.Dir(name))
		}
	})
	enter := func(dir string) string {
		if dir = filepath.Join(shown, dir); dir == "." {
			return ""
		}
		return "cd " + textfmt.Escape(textfmt.ShellQuote(dir)) + " && "
	}

	// A store in another language may have a tool or a client library in Go, so only servers count.
	var commands []string
	for _, dir := range modules {
		if FindServer(filepath.Join(folder, dir)).Server != nil {
			commands = append(commands, "  "+enter(dir)+"senkei system new")
		}
	}
	if len(commands) > 0 {
		return usage.Errorf("this folder is in no Go module, but has a server in a module below it. Draft the description there:\n%s",
			strings.Join(commands, "\n"))
	}

	isLooseSource := func(dir string) bool {
		program, err := gosource.ReadProgram(filepath.Join(folder, dir))

		// Without a module, imports cannot be followed, so only its name tells a server from a tool.
		mayServe := err == nil && !toolName.MatchString(path.Base(dir)) && !helperName.MatchString(dir)
		return dir == "." || (mayServe && gosource.Open(program.Dir) == nil)
	}
	if slices.ContainsFunc(packages, isLooseSource) {
		return usage.Errorf("this Go source is in no module, so Senkei cannot build it. Create one, where NAME is the path "+
			"with which its packages import each other, or any word if they do not:\n  %sgo mod init NAME && go mod tidy", enter("."))
	}
	return nil
}

var requireLine = regexp.MustCompile(`(?m)^require\b`)

// lacksChecksums reports whether the module in root has dependencies, but neither a go.sum nor copies of them.
func lacksChecksums(root string) bool {
	exists := func(name string) bool {
		_, err := os.Stat(filepath.Join(root, name))
		return err == nil
	}
	text, _ := os.ReadFile(filepath.Join(root, "go.mod")) // the build reports an error
	return requireLine.Match(text) && !exists("go.sum") && !exists("vendor")
}
