package declared

import (
	"regexp"

	"github.com/goccy/go-yaml/ast"
)

// fixedFields are read once for all seeds, so they cannot depend on a seed's choices.
var fixedFields = []string{"system", "promise", "nodes", "quorum", "times", "endpoints", "compose"}

var variableUse = regexp.MustCompile(`\.Vars\.(\w+)`)

// fixedVariables maps each variable that one of the fixedFields uses to that field. The trees must not be decoded yet,
// and may be nil.
func fixedVariables(trees ...ast.Node) map[string]string {
	fixed := map[string]string{}
	for _, tree := range trees {
		for _, field := range fixedFields {
			if n := fieldNode(tree, field); n != nil {
				for _, use := range variableUse.FindAllStringSubmatch(n.String(), -1) {
					fixed[use[1]] = field
				}
			}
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
