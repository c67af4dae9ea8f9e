// Package composefile reads a compose file into a services.Project.
//
// The parser is compose-spec/compose-go, which Docker Compose uses too. It resolves variables, anchors,
// override files, extends, include, profiles and env_file. This package then handles each remaining setting
// in one of three ways. It honours the setting, or reports in Project.Notes that the setting has no effect,
// or refuses to load the project. It never drops a setting silently.
package composefile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/compose-spec/compose-go/v2/cli"
	"github.com/compose-spec/compose-go/v2/consts"
	"github.com/compose-spec/compose-go/v2/types"
	"github.com/sirupsen/logrus"

	"senkei/harness/cluster/compose/services"
	"senkei/internal/base/yamlread"
)

// Options says which files to load.
type Options struct {
	// Paths lists the compose files. Later files override earlier ones. A folder stands for the files that
	// Compose would use there: those in COMPOSE_FILE, or else the default compose file and its override file.
	Paths []string
	// Allow lists host paths that services may mount exactly as written (--compose-allow). Any other host
	// path is refused, copied, or mounted read-only; see mounts.go.
	Allow []string
}

// maxFileBytes bounds a compose file.
const maxFileBytes = 1 << 20

// Load reads a project. Its error names every setting that prevents a run, each with a remedy.
func Load(ctx context.Context, o Options) (*services.Project, error) {
	endWarnings := collectWarnings()
	files, env, err := findFiles(o.Paths)
	if err != nil {
		endWarnings()
		return nil, err
	}
	parsed, err := parse(ctx, files, env)
	warnings := endWarnings()
	if err == nil {
		c := converter{parsed: parsed, allow: o.Allow, mountPoints: hostMountPoints()}
		var project *services.Project
		project, err = c.project()
		if err == nil {
			project.Notes = append(warnings, project.Notes...)
			return project, nil
		}
		err = fmt.Errorf("%w%s", err, c.omissionAdvice())
	}
	lines := append(strings.Split(err.Error(), "\n"), warnings...)
	if len(lines) == 1 {
		return nil, fmt.Errorf("%s: %w", files[0], err)
	}
	return nil, fmt.Errorf("%s:\n  %s", files[0], strings.Join(lines, "\n  "))
}

// findFiles replaces each folder by its compose files. It also returns the variables that apply in the first folder.
func findFiles(paths []string) (files []string, env types.Mapping, err error) {
	for i, path := range paths {
		info, err := os.Stat(path)
		if err != nil {
			return nil, nil, err
		}
		if !info.IsDir() {
			files = append(files, path)
			continue
		}
		options, err := cli.NewProjectOptions(nil,
			cli.WithWorkingDirectory(path), cli.WithOsEnv, cli.WithEnvFiles(), cli.WithDotEnv)
		if err != nil {
			return nil, nil, err
		}
		if i == 0 {
			env = options.Environment
		}
		found := filesInFolder(path, options.Environment)
		if len(found) == 0 {
			return nil, nil, fmt.Errorf("the folder %s has no compose.yaml or docker-compose.yml", path)
		}
		files = append(files, found...)
	}
	if len(files) == 0 {
		return nil, nil, errors.New("no compose file is named")
	}
	return files, env, nil
}

// filesInFolder returns the files that Compose would use if it ran in folder, with the variables env.
func filesInFolder(folder string, env types.Mapping) []string {
	if list := env[consts.ComposeFilePath]; list != "" {
		files := strings.Split(list, cmp.Or(env[consts.ComposePathSeparator], string(os.PathListSeparator)))
		for i, file := range files {
			if !filepath.IsAbs(file) {
				files[i] = filepath.Join(folder, file)
			}
		}
		return files
	}
	main := firstExisting(folder, cli.DefaultFileNames)
	if main == "" {
		return nil
	}
	if override := firstExisting(folder, cli.DefaultOverrideFileNames); override != "" {
		return []string{main, override}
	}
	return []string{main}
}

// Exists reports whether a folder has a compose file under one of the default names.
func Exists(folder string) bool { return firstExisting(folder, cli.DefaultFileNames) != "" }

func firstExisting(folder string, names []string) string {
	for _, name := range names {
		path := filepath.Join(folder, name)
		if _, err := os.Stat(path); err == nil {
			return path
		}
	}
	return ""
}

// parseMu serializes parsing, because the parser reports warnings through a global logger.
var parseMu sync.Mutex

// collectWarnings collects the parser's warnings, such as that a variable is unset, until the returned function is
// called.
func collectWarnings() (end func() []string) {
	parseMu.Lock()
	var log warningLog
	logger := logrus.StandardLogger()
	out := logger.Out
	hooks := logger.ReplaceHooks(logrus.LevelHooks{logrus.WarnLevel: {&log}})
	logger.SetOutput(io.Discard)
	return func() []string {
		defer parseMu.Unlock()
		logger.ReplaceHooks(hooks)
		logger.SetOutput(out)
		slices.Sort(log.warnings)
		return slices.Compact(log.warnings)
	}
}

// parse runs the parser. The variables in env take precedence over the .env file beside the first file.
func parse(ctx context.Context, files []string, env types.Mapping) (*types.Project, error) {
	for _, file := range files {
		if err := checkLimits(file); err != nil {
			return nil, err
		}
	}
	options, err := cli.NewProjectOptions(files, cli.WithOsEnv, cli.WithEnv(env.Values()),
		cli.WithEnvFiles(), cli.WithDotEnv, cli.WithDefaultProfiles(), withFallbackName)
	if err != nil {
		return nil, err
	}
	return options.LoadProject(ctx)
}

// checkLimits returns an error if a compose file exceeds the limits for YAML. The files that it includes or extends are
// subject only to the parser's own limits on depth and aliases.
func checkLimits(path string) error {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return nil // the parser refuses it
	}
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()

	text, err := io.ReadAll(io.LimitReader(file, maxFileBytes+1))
	if err != nil {
		return err
	}
	if len(text) > maxFileBytes {
		return fmt.Errorf("%s is longer than %d bytes, so it is no compose file", path, maxFileBytes)
	}
	if err := yamlread.Check(string(text), yamlread.Limits{}); err != nil {
		return fmt.Errorf("in %s, %w", filepath.Base(path), err)
	}
	return nil
}

// withFallbackName names the project "project" if Compose cannot derive a name from its folder. That happens
// if the folder's name has no ASCII letter or digit, as with "試験".
func withFallbackName(o *cli.ProjectOptions) error {
	folder, err := o.GetWorkingDir()
	if err == nil && !strings.ContainsAny(strings.ToLower(filepath.Base(folder)), nameCharacters) {
		o.Name = "project"
	}
	return err
}

const nameCharacters = "abcdefghijklmnopqrstuvwxyz0123456789"

// warningLog is a logrus hook that collects the parser's warnings.
type warningLog struct{ warnings []string }

func (*warningLog) Levels() []logrus.Level { return []logrus.Level{logrus.WarnLevel} }

func (l *warningLog) Fire(e *logrus.Entry) error {
	if !strings.Contains(e.Message, "`version` is obsolete") { // most files have it, and it is harmless
		l.warnings = append(l.warnings, e.Message)
	}
	return nil
}
