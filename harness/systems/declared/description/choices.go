package description

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/goccy/go-yaml/ast"
)

// These fields are read once for all seeds, so they cannot depend on a seed's choices. In particular, a process's package
// is built only once.
var (
	fixedFields        = []string{"system", "promise", "nodes", "quorum", "times", "endpoints", "compose"}
	fixedRoleFields    = []string{"count", "quorum", "like"}
	fixedProcessFields = []string{"package", "tags"}
)

var variableUse = regexp.MustCompile(`\.Vars\.(\w+)`)

// usedVariables returns the names of the variables in a tree that is not decoded yet. The tree may be nil.
func usedVariables(tree ast.Node) (names []string) {
	if tree == nil {
		return nil
	}
	for _, use := range variableUse.FindAllStringSubmatch(tree.String(), -1) {
		names = append(names, use[1])
	}
	return names
}

// fixedVariables maps each variable that a fixed field uses to that field. The trees must not be decoded yet, and may be
// nil.
func fixedVariables(trees ...ast.Node) map[string]string {
	fixed := map[string]string{}
	noteUses := func(mapping ast.Node, owner string, fields []string) {
		for _, field := range fields {
			for _, name := range usedVariables(fieldNode(mapping, field)) {
				fixed[name] = owner + field
			}
		}
	}

	for _, tree := range trees {
		noteUses(tree, "", fixedFields)
		processes := slices.Clone(rowsOf(fieldNode(tree, "processes")))
		for _, role := range rowsOf(fieldNode(tree, "roles")) {
			noteUses(role.Value, "a role's ", fixedRoleFields)
			processes = append(processes, rowsOf(fieldNode(role.Value, "processes"))...)
		}
		for _, process := range processes {
			noteUses(process.Value, "a process's ", fixedProcessFields)
		}
	}
	return fixed
}

// settleChoices validates the choices. It drops, with a warning, those for a fixed field of a role or process, because
// released descriptions may have them.
func (d *Description) settleChoices(vars variables, fixed map[string]string) error {
	var drawn Ordered[[]Scalar]
	for _, c := range d.Choices {
		field := fixed[c.Name.text]
		switch _, isVariable := vars[c.Name.text]; {
		case !isVariable:
			return c.Name.errorf("choices: %s is no variable: give it a default under vars", c.Name)
		case len(c.Value) == 0:
			return c.Name.errorf("choices: %s has no values: list some, such as [10, 100]", c.Name)
		case slices.Contains(fixedFields, field):
			return c.Name.errorf("choices: %s is used in %s, which is the same for all seeds: use --set", c.Name, field)
		case field != "":
			warning := fmt.Sprintf("No seed draws the choices of %s. It is used in %s, which is the same for all seeds: use --set.",
				c.Name, field)
			d.ignoredSettings = append(d.ignoredSettings, warning)
		default:
			drawn = append(drawn, c)
		}
	}

	d.Choices = drawn
	return nil
}

// logVariable matches the usual names of the settings that bound a replicated log.
var logVariable = regexp.MustCompile(`(?i)snap|trail|entries|retain|keep|threshold|margin|log_?(size|len|max)|(compact|log)(_every)?$`)

// ShortLog returns the settings that keep a replicated log shortest: the least choice of each such variable that set
// leaves open. A description does not say what its variables mean, so their names must tell.
func (d *Description) ShortLog(set []string, versions map[string]string) (settings []string) {
	byNumber := func(a, b Scalar) int { return cmp.Or(len(a.text)-len(b.text), cmp.Compare(a.text, b.text)) }
	for _, c := range d.Choices {
		name, least := c.Name.text, slices.MinFunc(c.Value, byNumber).text
		isSet := slices.ContainsFunc(set, func(pair string) bool { return strings.HasPrefix(pair, name+"=") })
		if logVariable.MatchString(name) && !isSet && !d.Lacks(name, least, versions) {
			settings = append(settings, name+"="+least)
		}
	}
	return settings
}
