package declared

import (
	"regexp"
	"slices"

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

// fixedVariables maps each variable that a fixed field uses to that field. The trees must not be decoded yet, and may be
// nil.
func fixedVariables(trees ...ast.Node) map[string]string {
	fixed := map[string]string{}
	noteUses := func(mapping ast.Node, fields []string) {
		for _, field := range fields {
			if n := fieldNode(mapping, field); n != nil {
				for _, use := range variableUse.FindAllStringSubmatch(n.String(), -1) {
					fixed[use[1]] = field
				}
			}
		}
	}

	for _, tree := range trees {
		noteUses(tree, fixedFields)
		processes := slices.Clone(rowsOf(fieldNode(tree, "processes")))
		for _, role := range rowsOf(fieldNode(tree, "roles")) {
			noteUses(role.Value, fixedRoleFields)
			processes = append(processes, rowsOf(fieldNode(role.Value, "processes"))...)
		}
		for _, process := range processes {
			noteUses(process.Value, fixedProcessFields)
		}
	}
	return fixed
}

func (d *Description) checkChoices(vars variables, fixed map[string]string) error {
	for _, c := range d.Choices {
		switch _, isVariable := vars[c.Name.text]; {
		case !isVariable:
			return c.Name.errorf("choices: %s is no variable: give it a default under vars", c.Name)
		case len(c.Value) == 0:
			return c.Name.errorf("choices: %s has no values: list some, such as [10, 100]", c.Name)
		case fixed[c.Name.text] != "":
			return c.Name.errorf("choices: %s is used in %s, which is the same for all seeds: use --set",
				c.Name, fixed[c.Name.text])
		}
	}
	return nil
}
