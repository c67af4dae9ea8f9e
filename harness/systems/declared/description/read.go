package description

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"

	"senkei/internal/base/schema"
	"senkei/internal/base/yamlread"
)

// This file reads a description. Read shows the stages: parse the YAML, decode it with its variables and
// inherited fields (tree.go, like.go), resolve the roles (roles.go), and validate the result (validate.go).

// Limits on a description's size, and on the depth of its brackets.
const (
	maxDescriptionBytes = 1 << 20
	maxDepth            = 16
)

// ReadFile reads the description in a file. Paths in it are relative to the file's folder. set overrides the
// default values of the description's variables.
func ReadFile(path string, set map[string]string) (*Description, error) {
	folder, err := filepath.Abs(filepath.Dir(path))
	if err != nil {
		return nil, err
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	text, err := io.ReadAll(io.LimitReader(file, maxDescriptionBytes+1)) // enough for parseTree to refuse it
	if err != nil {
		return nil, err
	}
	d := &Description{folder: folder, source: path, overrides: maps.Clone(set)}
	return d.read(text, path, set)
}

// Read parses and validates the YAML text that describes a store to Senkei. name is the file name for error
// messages, and relative paths are resolved against folder. An error gives the line and column of the problem,
// and says how to fix it. set overrides the default values of the description's variables.
func Read(text []byte, name, folder string, set map[string]string) (*Description, error) {
	d := &Description{folder: folder}
	return d.read(text, name, set)
}

// read is [Read] for a description of which only the origin is set. It returns d, or nil and an error.
func (d *Description) read(text []byte, name string, set map[string]string) (*Description, error) {
	body, err := parseTree(text)
	if err == nil {
		err = decodeWithBase(body, set, d)
	}
	if err == nil {
		err = d.resolveRoles()
	}
	if err == nil {
		err = d.validate()
	}
	if err != nil {
		d.secrets.update()
		return nil, fmt.Errorf("%s%w", name, d.RedactError(formatWithPosition(err)))
	}

	if !d.isKnown {
		d.secrets.findCredentialsInComments(string(text))
	}
	d.settleSecrets()
	return d, nil
}

// parseTree returns the YAML tree of a description.
func parseTree(text []byte) (ast.Node, error) {
	if len(text) > maxDescriptionBytes {
		return nil, fmt.Errorf("it is longer than %d bytes: shorten it", maxDescriptionBytes)
	}
	text, err := schema.Text(text)
	if err != nil {
		return nil, fmt.Errorf("%w: senkei system show NAME prints a description to begin with", err)
	}
	if composeServices.Match(text) {
		return nil, errors.New("this is a compose file: name it with --compose, and its store with --system")
	}
	file, err := yamlread.Parse(string(text), yamlread.Limits{Brackets: maxDepth, Plain: true})
	if err != nil {
		return nil, explainLimit(err)
	}
	if len(file.Docs) != 1 || file.Docs[0].Body == nil {
		return nil, fmt.Errorf("it holds %d YAML documents, not one: describe one store", len(file.Docs))
	}
	return file.Docs[0].Body, nil
}

// composeServices matches the top-level services field. Every compose file has this field, and no description does.
var composeServices = regexp.MustCompile(`(?m)^services:`)

// decodeTree decodes a description's tree into d.
func decodeTree(body ast.Node, vars variables, d *Description) error {
	if err := rejectStrayTemplates(body, reflect.TypeFor[Description](), ""); err != nil {
		return err
	}
	body, err := prepareTree(body, reflect.TypeFor[Description](), vars)
	if err != nil {
		return err
	}
	if err := yaml.NodeToValue(body, d, yaml.Strict()); err != nil {
		return err
	}
	return d.bindVersions(vars)
}

// explainLimit words an error of [yamlread.Parse] for a description.
func explainLimit(err error) error {
	exceeded, ok := errors.AsType[*yamlread.LimitError](err)
	if !ok || exceeded.Token == nil {
		return err
	}
	at := tokenPosition(exceeded.Token)
	switch exceeded.Excess {
	case yamlread.NotPlain:
		return at.errorf("%q is YAML that descriptions do not support: write it out", exceeded.Token.Value)
	case yamlread.TooDeep:
		return at.errorf("it is nested deeper than any description")
	}
	return at.errorf("%s", exceeded.Advice)
}

// formatWithPosition formats err as ":line:column: message", or ": message" if it has no position.
func formatWithPosition(err error) error {
	var known *positionError
	var library yaml.Error
	switch {
	case errors.As(err, &known):
		return errorAt(known.position, known.text)
	case errors.As(err, &library):
		return errorAt(tokenPosition(library.GetToken()), library.GetMessage())
	default:
		return fmt.Errorf(": %w", err)
	}
}

func errorAt(p position, text string) error {
	if p.line == 0 {
		return fmt.Errorf(": %s", text)
	}
	if p.origin != "" {
		return fmt.Errorf(": %s (%s)", text, p.Where())
	}
	return fmt.Errorf(":%d:%d: %s", p.line, p.column, text)
}

// Source returns the path of the description's file, or the name of a built-in description. It returns "" if the
// description was read from memory.
func (d *Description) Source() string { return d.source }

// Overrides returns the variables that were set for a file or a built-in description, as sorted NAME=VALUE pairs.
func (d *Description) Overrides() (set []string) {
	for _, name := range slices.Sorted(maps.Keys(d.overrides)) {
		set = append(set, name+"="+d.overrides[name])
	}
	return set
}
